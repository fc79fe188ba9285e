import { z } from 'zod';
import { compareText } from '../../platform/values';
import type { NodeId, Server } from '../../raft/core';
import { BOOTSTRAP_PLAN_SCHEMA, type BootstrapPlan } from './bootstrap-plan';

/*
 * Nodes that bootstrap a cluster together have no log and no leader yet. They use single-decree Paxos (Lamport: Paxos
 * Made Simple, 2001) to agree on the cluster's id and initial members. The validation of the flags ensures that any two
 * quorums overlap. So the nodes can never decide on two different clusters, even if some nodes are paused or restarted.
 */

/** A Paxos ballot number, which identifies and orders attempts. */
export const BALLOT_SCHEMA = z.object({ round: z.int(), proposer: z.string() });
export type Ballot = z.infer<typeof BALLOT_SCHEMA>;
export const NO_BALLOT: Ballot = { round: 0, proposer: '' };

/** A bootstrap plan with the ballot in which it is proposed. */
export const PROPOSED_PLAN_SCHEMA = z.object({ ballot: BALLOT_SCHEMA, founding: BOOTSTRAP_PLAN_SCHEMA });

/** A node's promise and accepted proposal. The record must be durable before the node responds. */
export const VOTE_RECORD_SCHEMA = z.object({ promised: BALLOT_SCHEMA, accepted: PROPOSED_PLAN_SCHEMA.optional() });
export type VoteRecord = z.infer<typeof VOTE_RECORD_SCHEMA>;

const REJECTION_SCHEMA = z.object({ ok: z.literal(false), promised: BALLOT_SCHEMA });
export const PROMISE_ANSWER_SCHEMA = z
  .object({ ok: z.literal(true), accepted: PROPOSED_PLAN_SCHEMA.optional() })
  .or(REJECTION_SCHEMA);
export type PromiseAnswer = z.infer<typeof PROMISE_ANSWER_SCHEMA>;
export const ACCEPT_ANSWER_SCHEMA = z.object({ ok: z.literal(true) }).or(REJECTION_SCHEMA);
export type AcceptAnswer = z.infer<typeof ACCEPT_ANSWER_SCHEMA>;

export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || compareText(a.proposer, b.proposer);
}

/** The vote of one node: a Paxos acceptor. */
export class BootstrapVote {
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private record: VoteRecord,
    /** Saves the record, and resolves when it is durable. */
    private readonly save: (record: VoteRecord) => Promise<void>,
  ) {}

  /**
   * Returns a new ballot. This node first stores a promise for the ballot, so that the node cannot use the same ballot
   * again after a crash.
   */
  newBallot(proposer: NodeId, afterRound: number): Promise<Ballot> {
    return this.runInOrder(async () => {
      const { promised, accepted } = this.record;
      const ballot = { round: Math.max(afterRound, promised.round) + 1, proposer };
      await this.replace({ promised: ballot, accepted });
      return ballot;
    });
  }

  promise(ballot: Ballot): Promise<PromiseAnswer> {
    return this.runInOrder(async () => {
      const { promised, accepted } = this.record;
      if (compareBallots(ballot, promised) < 0) return { ok: false, promised };
      await this.replace({ promised: ballot, accepted });
      return { ok: true, accepted };
    });
  }

  accept(ballot: Ballot, founding: BootstrapPlan): Promise<AcceptAnswer> {
    return this.runInOrder(async () => {
      const { promised } = this.record;
      if (compareBallots(ballot, promised) < 0) return { ok: false, promised };
      await this.replace({ promised: ballot, accepted: { ballot, founding } });
      return { ok: true };
    });
  }

  private async replace(record: VoteRecord): Promise<void> {
    await this.save(record);
    this.record = record;
  }

  /** Handles requests one at a time, because each request depends on what the previous request has stored. */
  private runInOrder<T>(work: () => Promise<T>): Promise<T> {
    const result = this.queue.then(work);
    this.queue = result.catch(() => undefined);
    return result;
  }
}

/** A local or remote voter. Its methods reject if there is no response. */
export interface Voter {
  readonly server: Server;
  promise(ballot: Ballot): Promise<PromiseAnswer>;
  accept(ballot: Ballot, founding: BootstrapPlan): Promise<AcceptAnswer>;
}

export type Attempt =
  | { readonly decided: BootstrapPlan }
  /** The attempt did not get enough votes. The next attempt must use a round later than `round`. */
  | { readonly decided: undefined; readonly round: number };

export interface Proposal {
  readonly self: Server;
  readonly vote: BootstrapVote;
  readonly otherVoters: readonly Voter[];
  readonly quorum: number;
  /** Round of the last failed attempt, or 0 if there was none. */
  readonly afterRound: number;
  /** Creates the plan for a new cluster with these members. */
  readonly newPlan: (members: readonly Server[]) => BootstrapPlan;
}

/**
 * Makes one attempt to agree on a new cluster. If an earlier attempt may have decided on a plan, that plan is proposed
 * again.
 */
export async function proposeBootstrap(proposal: Proposal): Promise<Attempt> {
  const { self, vote, otherVoters, quorum, afterRound, newPlan } = proposal;
  const ballot = await vote.newBallot(self.id, afterRound);
  const voters: Voter[] = [
    {
      server: self,
      promise: (requested) => vote.promise(requested),
      accept: (requested, founding) => vote.accept(requested, founding),
    },
    ...otherVoters,
  ];
  const promises = await collectResponses(voters, (voter) => voter.promise(ballot));
  const grantedPromises = promises.filter(({ answer }) => answer.ok);
  if (grantedPromises.length < quorum) return { decided: undefined, round: latestRound(ballot, promises) };
  const accepted = grantedPromises.flatMap(({ answer }) => (answer.ok && answer.accepted ? [answer.accepted] : []));
  const latestProposal = accepted.sort((a, b) => compareBallots(a.ballot, b.ballot)).at(-1);
  const founding = latestProposal?.founding ?? newPlan(grantedPromises.map(({ voter }) => voter.server));
  const votes = await collectResponses(
    grantedPromises.map(({ voter }) => voter),
    (voter) => voter.accept(ballot, founding),
  );
  if (votes.filter(({ answer }) => answer.ok).length >= quorum) return { decided: founding };
  return { decided: undefined, round: latestRound(ballot, votes) };
}

async function collectResponses<T>(voters: readonly Voter[], request: (voter: Voter) => Promise<T>) {
  const settled = await Promise.allSettled(voters.map(request));
  return settled.flatMap((outcome, i) =>
    outcome.status === 'fulfilled' ? [{ voter: voters[i]!, answer: outcome.value }] : [],
  );
}

function latestRound(ballot: Ballot, answers: readonly { readonly answer: PromiseAnswer | AcceptAnswer }[]): number {
  return Math.max(ballot.round, ...answers.map(({ answer }) => (answer.ok ? 0 : answer.promised.round)));
}
