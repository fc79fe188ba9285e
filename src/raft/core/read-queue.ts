import type { NodeId } from './types';

/** Maximum number of reads that await confirmation. Further reads are refused. */
export const MAX_PENDING_READS = 65_536;

/** Maximum number of rounds in progress. At this limit, new reads are queued for the next round. */
const MAX_ROUNDS = 8;

/** A read requested by the leader itself or by a follower. */
export interface PendingRead {
  readonly from: NodeId;
  readonly context: number;
}

/**
 * A set of reads that are confirmed together. `ReadRound` also holds the log index that must be applied before these
 * reads are answered.
 */
interface ReadRound {
  readonly round: number;
  readonly index: number;
  readonly reads: readonly PendingRead[];
}

/**
 * The linearizable reads that a leader has yet to confirm (6.4). Each read is confirmed by a round of heartbeats that
 * started after the read arrived, so a read never joins a round in progress. Rounds are numbered, and confirming a
 * round also confirms all earlier rounds.
 */
export class ReadQueue {
  private unassignedReads: PendingRead[] = [];
  private rounds: ReadRound[] = [];
  private waitingCount = 0;
  private lastRound = 0;

  get pending(): number {
    return this.waitingCount;
  }

  /** The number of the newest unconfirmed round, or 0 if all rounds are confirmed. Heartbeats carry this number. */
  get newestRound(): number {
    return this.rounds.at(-1)?.round ?? 0;
  }

  /** Whether the newest unconfirmed round has a read of this node. */
  isInNewestRound(node: NodeId): boolean {
    return this.rounds.at(-1)?.reads.some(({ from }) => from === node) ?? false;
  }

  /** Queues a read. Returns false if too many reads are waiting. */
  add(read: PendingRead): boolean {
    if (this.waitingCount >= MAX_PENDING_READS) return false;
    this.unassignedReads.push(read);
    this.waitingCount += 1;
    return true;
  }

  /**
   * Starts a round for all new reads. Returns false if there are no new reads, or if too many rounds are in progress.
   */
  startRound(commit: number): boolean {
    if (this.unassignedReads.length === 0 || this.rounds.length >= MAX_ROUNDS) return false;
    this.lastRound += 1;
    this.rounds.push({ round: this.lastRound, index: commit, reads: this.unassignedReads });
    this.unassignedReads = [];
    return true;
  }

  /** Removes and returns the rounds with numbers up to `upTo`. Call this once a quorum has confirmed round `upTo`. */
  confirmed(upTo: number): readonly ReadRound[] {
    const count = this.rounds.findIndex((round) => round.round > upTo);
    const confirmedRounds = this.rounds.splice(0, count < 0 ? this.rounds.length : count);
    for (const round of confirmedRounds) this.waitingCount -= round.reads.length;
    return confirmedRounds;
  }

  /** Removes and returns all reads. */
  drain(): PendingRead[] {
    const allReads = [...this.rounds.flatMap((round) => round.reads), ...this.unassignedReads];
    this.unassignedReads = [];
    this.rounds = [];
    this.waitingCount = 0;
    return allReads;
  }
}
