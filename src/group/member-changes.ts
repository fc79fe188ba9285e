import { z } from 'zod';
import { NodeError } from '../errors/node-error';
import type { Configuration, ConfigurationChange, ConfigurationRefusal, CoreStatus, NodeId } from '../raft/core';
import type { Replica } from '../raft/replica/replica';
import { CallError } from '../raft/transport';
import { type CallMember, decodeBody, encodeJson, PEER_CALLS } from './peers/peer-calls';
import { leaderMayHaveActed, throwAsCallError, membershipRefusedError } from './peers/peer-errors';

type MemberChange = 'add' | 'remove';

interface MemberChangesOptions {
  readonly replica: Pick<Replica, 'isLeader' | 'status' | 'changeConfiguration'>;
  readonly call: CallMember;
  /** Transfers leadership to the most up-to-date voter. Called on the leader. */
  readonly handOver: (timeoutMs: number) => Promise<void>;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
  readonly pause: (ms: number) => Promise<void>;
}

const POLL_MS = 20;
/** A voter that does not respond within this time counts as down. */
const PROBE_TIMEOUT_MS = 2_000;
/** Refusals that are temporary, so the same change may succeed if it is retried soon. */
const TEMPORARY_REFUSALS: readonly ConfigurationRefusal[] = [
  'not_leader',
  'transferring',
  'leaving',
  'not_committed_in_term',
  'change_pending',
  'learner_not_caught_up',
];

interface Request {
  readonly change: MemberChange;
  readonly name: string;
  /** Whether a leader may have started the change already. */
  readonly began: boolean;
}

/** A change that has not completed yet, and the reason why it has not. */
interface PendingChange {
  readonly why: string;
  readonly began: boolean;
}

const PENDING_COMMIT: PendingChange = { why: 'the change is being committed', began: true };

/** The leader's next action for a change. */
type NextChangeStep = { readonly change: ConfigurationChange } | 'done' | 'hand_over';

const BEGAN_FIELD = z.boolean().default(false);
const CHANGE_REQUEST_SCHEMA = z.object({ change: z.enum(['add', 'remove']), name: z.string(), began: BEGAN_FIELD });
const CHANGE_RESPONSE_SCHEMA = z.object({ why: z.string().optional(), began: BEGAN_FIELD });

/**
 * Adds and removes members at an operator's request. Every node accepts these calls and forwards them to the leader.
 * The calls are idempotent, so a call whose response was lost can be retried.
 */
export class MemberChanges {
  constructor(private readonly options: MemberChangesOptions) {}

  /**
   * Adds or removes a member. Resolves when the change is committed. Rejects with NodeError, whose reason is
   * OUTCOME_UNKNOWN once a leader may have begun the change, because any later leader can still commit it.
   */
  async make(change: MemberChange, name: string, timeoutMs: number): Promise<void> {
    const { now, pause } = this.options;
    const deadline = now() + timeoutMs;
    let lastPendingChange: PendingChange = { why: 'no leader is known', began: false };
    while (now() < deadline) {
      const { began } = lastPendingChange;
      const outcome = await this.attempt({ change, name, began }, deadline - now()).catch((error: unknown) => {
        throw began && error instanceof NodeError ? unconfirmedChangeError(error.message, error) : error;
      });
      if (outcome === 'done') return;
      lastPendingChange = { why: outcome.why, began: began || outcome.began };
      await pause(POLL_MS);
    }
    if (lastPendingChange.began) throw unconfirmedChangeError(`${lastPendingChange.why}.`);
    const message = `The membership was not changed in time: ${lastPendingChange.why}. Check "ledger members", and try again.`;
    throw new NodeError('MEMBERSHIP_BUSY', message, { retryAfterMs: 500 });
  }

  /** Answers a peer's request to add or remove a member (PEER_CALLS.changeMember). */
  async serve(body: Buffer): Promise<Buffer> {
    const { replica } = this.options;
    if (!replica.isLeader) throw new CallError('UNAVAILABLE', 'NOT_LEADER', 'this node does not lead', { sent: true });
    const request = decodeBody(CHANGE_REQUEST_SCHEMA, body);
    try {
      const outcome = await this.stepOnLeader(request);
      return encodeJson(outcome === 'done' ? {} : outcome);
    } catch (error) {
      throwAsCallError(error);
    }
  }

  private async attempt(request: Request, timeoutMs: number): Promise<PendingChange | 'done'> {
    const { replica, call } = this.options;
    if (replica.isLeader) return this.stepOnLeader(request);
    const { leader } = replica.status();
    if (leader === '') return pendingBecause('no leader is known');
    try {
      const body = encodeJson(request);
      const { why, began } = decodeBody(
        CHANGE_RESPONSE_SCHEMA,
        await call(leader, PEER_CALLS.changeMember, body, Math.ceil(timeoutMs)),
      );
      return why === undefined ? 'done' : { why, began };
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (error.remote && (error.code === 'FAILED_PRECONDITION' || error.code === 'NOT_FOUND')) {
        throw membershipRefusedError(error.reason, error.message);
      }
      // The leader may have made the change, even though its response was lost.
      return { why: `the leader did not answer (${error.message})`, began: leaderMayHaveActed(error) };
    }
  }

  /**
   * Probes all voters except `name`, and returns the voters that respond. The replica's status is not enough, because
   * it may be two election timeouts old. The status could list a voter that has died since, and without that voter the
   * change might never commit.
   */
  private async liveVoters(name: string): Promise<NodeId[]> {
    const { replica, call } = this.options;
    const { id: self, configuration } = replica.status();
    const namedId = serverNamed(configuration, name)?.id;
    if (namedId === undefined) return [];
    const probedVoters = configuration.voters.filter((id) => id !== namedId);
    const hasRespondedByVoter = await Promise.all(
      probedVoters.map(async (id) => {
        if (id === self) return true;
        try {
          await call(id, PEER_CALLS.identify, encodeJson({}), PROBE_TIMEOUT_MS);
          return true;
        } catch (error) {
          if (error instanceof CallError) return false;
          throw error;
        }
      }),
    );
    return probedVoters.filter((_, i) => hasRespondedByVoter[i]);
  }

  /** Performs the next step of the change. Runs on the leader. */
  private async stepOnLeader({ change, name, began }: Request): Promise<PendingChange | 'done'> {
    const { replica, handOver } = this.options;
    const aliveVoters = change === 'remove' ? await this.liveVoters(name) : [];
    const status = replica.status();
    const step = change === 'add' ? nextAddStep(status, name, began) : nextRemoveStep(status, name, aliveVoters);
    // A configuration takes effect before it is committed, but until it is committed it may still be overwritten.
    if (step === 'done') return status.commit >= status.configurationIndex ? 'done' : PENDING_COMMIT;
    if (step === 'hand_over') {
      await handOver(0);
      return pendingBecause('leadership is being handed over first');
    }
    const refusal = replica.changeConfiguration(step.change);
    if (refusal === undefined) return PENDING_COMMIT;
    if (TEMPORARY_REFUSALS.includes(refusal)) return pendingBecause(refusal.replaceAll('_', ' '));
    throw membershipRefusedError(refusal.toUpperCase(), `"${name}": ${refusal.replaceAll('_', ' ')}.`);
  }
}

function unconfirmedChangeError(lastObstacle: string, cause?: NodeError): NodeError {
  const message = `The change of membership may have begun, and may still take effect. Check "ledger members". The last obstacle was: ${lastObstacle}`;
  return new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 500, cause });
}

function pendingBecause(why: string): PendingChange {
  return { why, began: false };
}

/**
 * Returns the next step for adding a member.
 * @param began whether an earlier attempt may have readmitted the node. A readmitted node is not in the configuration
 *   until it joins
 */
function nextAddStep({ configuration }: CoreStatus, name: string, began: boolean): NextChangeStep {
  const server = serverNamed(configuration, name);
  if (server && configuration.learners.includes(server.id)) return { change: { type: 'promote', id: server.id } };
  if (server) return 'done';
  if (configuration.removed?.some((removed) => removed.name === name)) return { change: { type: 'readmit', name } };
  if (began) return 'done';
  throw unknownMemberError(name, 'Nodes join by themselves: start the node with --start-join-addrs.');
}

function nextRemoveStep(status: CoreStatus, name: string, aliveVoters: readonly NodeId[]): NextChangeStep {
  const { configuration } = status;
  const server = serverNamed(configuration, name);
  if (!server) {
    if (configuration.removed?.some((removed) => removed.name === name)) return 'done';
    throw unknownMemberError(name, 'See the members with "ledger members".');
  }
  const change = { change: { type: 'remove', id: server.id, forGood: true } } as const;
  if (!configuration.voters.includes(server.id)) return change;
  const remainingVoters = configuration.voters.filter((id) => id !== server.id);
  if (remainingVoters.length === 0) {
    const message = `"${name}" is the only voter. Without it, nothing could be committed.`;
    throw new NodeError('LAST_VOTER', message);
  }
  assertQuorumRemains(name, remainingVoters, aliveVoters);
  return server.id === status.id ? 'hand_over' : change;
}

/** Throws unless a majority of the remaining voters is alive, like etcd's strict reconfiguration check. */
function assertQuorumRemains(name: string, remainingVoters: readonly NodeId[], live: readonly NodeId[]): void {
  const aliveVoters = remainingVoters.filter((id) => live.includes(id));
  const quorumSize = Math.floor(remainingVoters.length / 2) + 1;
  if (aliveVoters.length >= quorumSize) return;
  const message =
    `Without "${name}" there would be ${remainingVoters.length} voters. Writes need ${quorumSize} of them, but only ${aliveVoters.length} answer. ` +
    'Start the others again first, or remove those that are gone.';
  throw new NodeError('QUORUM_AT_RISK', message);
}

function serverNamed(configuration: Configuration, name: string): Configuration['servers'][number] | undefined {
  return configuration.servers.find((server) => server.name === name || server.id === name);
}

function unknownMemberError(name: string, advice: string): NodeError {
  return new NodeError('MEMBER_NOT_FOUND', `No member is named "${name}". ${advice}`);
}
