import { NodeError } from '../errors/node-error';
import { type Consistency } from './node-port';
import { ReplicaError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';
import { decodeToken, invalidTokenError } from '../placement/consistency-token';
import { nodeErrorOf } from './write';

/** Maximum time that a stale read waits for a nearby leader when this node's state is older than the read allows. */
const REFRESH_TIMEOUT_MS = 500;
/** A follower asks the leader, which asks a majority. The follower may then still lack the newest entries. */
const REFRESH_ROUND_TRIPS = 3;
const IDLE_CONFIRMATION_MS = 30_000;

/** Waits until this node's applied state is as recent as a read requires. */
export class ReadBarrier {
  constructor(
    private readonly replica: Pick<Replica, 'linearizable' | 'waitApplied' | 'staleness' | 'isIdleAndApplied'>,
    private readonly group: number,
    private readonly clusterId: () => string,
    private readonly network: { readonly longestRoundTripMs: number } = { longestRoundTripMs: 0 },
  ) {}

  /** Resolves when the applied state satisfies the consistency level. Rejects with NodeError. */
  async wait(consistency: Consistency, timeoutMs: number): Promise<void> {
    switch (consistency.level) {
      case 'LINEARIZABLE':
        return this.linearizable(timeoutMs);
      case 'AT_LEAST':
        return this.atLeast(consistency.token, timeoutMs);
      case 'STALE':
        return this.stale(consistency.maxStalenessMs, timeoutMs);
    }
  }

  /**
   * Resolves if a waiting reader is missing nothing. An idle group is seldom woken for that, because a node may have a
   * thousand, and a replica wakes by itself when its connection to the leader falls silent.
   */
  async confirmCurrent(timeoutMs: number): Promise<void> {
    if (!this.replica.isIdleAndApplied || this.replica.staleness() > IDLE_CONFIRMATION_MS)
      await this.linearizable(timeoutMs);
  }

  private async linearizable(timeoutMs: number): Promise<void> {
    try {
      await this.replica.linearizable(timeoutMs);
    } catch (error) {
      throw error instanceof ReplicaError ? nodeErrorOf(error) : error;
    }
  }

  private async atLeast(token: string, timeoutMs: number): Promise<void> {
    const position = decodeToken(this.clusterId(), token);
    if (typeof position === 'string') {
      throw invalidTokenError('consistency.token', `The AT_LEAST read is impossible: ${position}.`);
    }
    if (position.group !== this.group) {
      throw invalidTokenError(
        'consistency.token',
        `The token belongs to group ${position.group}, which does not exist.`,
      );
    }
    try {
      await this.replica.waitApplied(position.index, timeoutMs);
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      if (error.reason !== 'NO_LEADER') throw nodeErrorOf(error);
      throw new NodeError('STALE_READ', error.message, { retryAfterMs: REFRESH_TIMEOUT_MS });
    }
  }

  private async stale(maxStalenessMs: number, timeoutMs: number): Promise<void> {
    if (maxStalenessMs <= 0 || this.replica.staleness() <= maxStalenessMs) return;
    try {
      const refreshMs = REFRESH_TIMEOUT_MS + REFRESH_ROUND_TRIPS * this.network.longestRoundTripMs;
      await this.replica.linearizable(Math.min(timeoutMs, refreshMs));
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      const age = this.replica.staleness();
      const durationText = Number.isFinite(age) ? `for ${Math.round(age)} ms` : 'since it started';
      throw new NodeError(
        'STALE_READ',
        `This node has not heard ${durationText} how far the log is committed, and the read allows ${maxStalenessMs} ms. ` +
          'Ask another node, or allow more.',
        { retryAfterMs: REFRESH_TIMEOUT_MS },
      );
    }
  }
}
