import { type Timers } from '../environment';

/** A partition joins a round only with a batch of at least this size, so a light load is never delayed. */
const MIN_AWAITED_TRANSFERS = 64;
/** The longest time that a round lasts, even if no partition responds. */
const MAX_ROUND_MS = 1_000;

interface Round {
  readonly startedAt: number;
  readonly partitions: Set<number>;
  /** The partitions that have not yet responded to their batch of this round. */
  readonly awaitedPartitions: Set<number>;
  readonly timerCancellations: (() => void)[];
}

/**
 * Makes a busy client send the batches for all partitions at the same time. The callers that one response releases go
 * on to write to every partition. If each partition got its next batch as soon as it had responded, that batch would
 * miss the callers that the other partitions release a moment later. Batches would be about half as large, and every
 * batch costs a commit.
 *
 * A round ends when all its batches are answered. So that a slow partition does not stall the others, a round lasts at
 * most twice as long as half of its responses took, and later rounds do not wait for a batch that is left over.
 */
export class BatchRounds {
  private round: Round | undefined;
  private waitingFlushes: (() => void)[] = [];

  constructor(
    private readonly timers: Timers,
    private readonly now: () => number,
  ) {}

  /**
   * Runs `flush` at the end of the event loop iteration in which the current round ends, or of this iteration if the
   * partition takes part in no round.
   * @param goesFirst whether to run it before the flushes that are already waiting
   */
  schedule(partition: number, flush: () => void, goesFirst: boolean): void {
    if (this.round && !this.round.partitions.has(partition)) return this.timers.soon(flush);
    if (goesFirst) this.waitingFlushes.unshift(flush);
    else this.waitingFlushes.push(flush);
    if (!this.round && this.waitingFlushes.length === 1) this.timers.soon(() => this.flushAll());
  }

  /** Reports that a batch was sent to a partition that has no other batch in flight. */
  sent(partition: number, transfers: number): void {
    if (transfers < MIN_AWAITED_TRANSFERS) return;
    this.round ??= {
      startedAt: this.now(),
      partitions: new Set(),
      awaitedPartitions: new Set(),
      timerCancellations: [this.timers.after(MAX_ROUND_MS, () => this.endRound())],
    };
    this.round.partitions.add(partition);
    this.round.awaitedPartitions.add(partition);
  }

  /** Reports that a partition's batch was answered or has failed. */
  settled(partition: number): void {
    const { round } = this;
    if (!round?.awaitedPartitions.delete(partition)) return;
    if (round.awaitedPartitions.size === 0) this.endRound();
    else if (2 * round.awaitedPartitions.size <= round.partitions.size)
      round.timerCancellations.push(this.timers.after(this.now() - round.startedAt, () => this.endRound()));
  }

  private endRound(): void {
    for (const cancel of this.round?.timerCancellations ?? []) cancel();
    this.round = undefined;
    if (this.waitingFlushes.length > 0) this.timers.soon(() => this.flushAll());
  }

  private flushAll(): void {
    const { waitingFlushes } = this;
    this.waitingFlushes = [];
    for (const flush of waitingFlushes) flush();
  }
}
