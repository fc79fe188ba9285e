import { z } from 'zod';
import { NodeError } from '../errors/node-error';
import type { CoreStatus, NodeId } from '../raft/core';
import type { Replica } from '../raft/replica/replica';
import { CallError } from '../raft/transport';
import { rankSuccessors } from './handover/successors';
import { type CallMember, decodeBody, encodeJson, PEER_CALLS } from './peers/peer-calls';
import { leaderMayHaveActed, throwAsCallError, membershipRefusedError } from './peers/peer-errors';

interface LeadershipOptions {
  readonly replica: Pick<Replica, 'isLeader' | 'status' | 'transferLeadership'>;
  readonly call: CallMember;
  /** How unfit a voter was when it last answered. A leader that is stopping has no time to ask again. */
  readonly severityOf: (voter: NodeId) => number;
}

/** Transfers leadership to another voter, at an operator's request or before the leader stops. */
export class Leadership {
  constructor(private readonly options: LeadershipOptions) {}

  /**
   * Starts transferring leadership to the voter called `name`, or to the best successor if `name` is empty. A follower
   * forwards the call to the leader.
   */
  async handOver(name: string, timeoutMs: number): Promise<void> {
    const { replica, call, severityOf } = this.options;
    const status = replica.status();
    if (replica.isLeader) {
      const target = name === '' ? rankSuccessors(status, severityOf)[0]?.id : voterNamed(status, name);
      if (target === status.id) return;
      const refusal = target === undefined ? 'not_a_voter' : replica.transferLeadership(target);
      if (refusal !== undefined && refusal !== 'already_leader') throw transferRefusedError(name, refusal);
      return;
    }
    if (status.leader === '') {
      throw new NodeError('NO_LEADER', 'There is no known leader that could hand over.', {
        retryAfterMs: 500,
      });
    }
    try {
      await call(status.leader, PEER_CALLS.transferLeadership, encodeJson({ name }), timeoutMs);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (error.remote && error.code === 'FAILED_PRECONDITION')
        throw membershipRefusedError(error.reason, error.message);
      if (leaderMayHaveActed(error)) {
        const message = `The leader may be handing over, but did not confirm it: ${error.message}`;
        throw new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 500 });
      }
      throw new NodeError('NO_LEADER', `The leader did not answer: ${error.message}`, {
        retryAfterMs: 500,
      });
    }
  }

  /** Answers a peer's request to transfer leadership (PEER_CALLS.transferLeadership). */
  async serve(body: Buffer): Promise<Buffer> {
    if (!this.options.replica.isLeader) {
      throw new CallError('UNAVAILABLE', 'NOT_LEADER', 'this node does not lead', { sent: true });
    }
    try {
      await this.handOver(decodeBody(z.object({ name: z.string() }), body).name, 0);
    } catch (error) {
      throwAsCallError(error);
    }
    return encodeJson({});
  }
}

function voterNamed(status: CoreStatus, name: string): NodeId | undefined {
  const server = status.configuration.servers.find((member) => member.name === name || member.id === name);
  return server && status.configuration.voters.includes(server.id) ? server.id : undefined;
}

function transferRefusedError(name: string, refusal: string): NodeError {
  const to = name === '' ? 'another voter' : `"${name}"`;
  const hasNoCandidate = name === '' && refusal === 'not_a_voter';
  const explanation = hasNoCandidate ? 'no other voter has answered recently' : refusal.replaceAll('_', ' ');
  return new NodeError(
    refusal === 'not_leader' ? 'NOT_LEADER' : 'NOT_A_VOTER',
    `Leadership cannot be handed over to ${to} (${explanation}); see the voters with "ledger members".`,
  );
}
