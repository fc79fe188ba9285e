import type { Proposal, ProposalQueue } from './proposal-queue';

/** With less than either of these waiting, a delay comes from a fault or a pause, and refusing writes would not help. */
const LONG_BACKLOG = { writes: 16, bytes: 256 << 10 };
/** Refusals shorten the backlog, but the writes that remain are still nearly late, and the refused ones come back. */
const OVERLOAD_MEMORY_MS = 3_000;
/** The next batch may take longer than the last one. */
const SAFETY_FACTOR = 2;

interface ProposedBatch {
  readonly index: number;
  readonly proposedAt: number;
  readonly writes: number;
  readonly bytes: number;
}

/** Tracks the batches that a leader has proposed but not applied, to tell which further writes would be too late. */
export class Backlog {
  private batches: ProposedBatch[] = [];
  private writes = 0;
  private bytes = 0;
  /** How long the last batch took from its proposal until it was applied, or 0 if the leader has been idle since. */
  private lastBatchMs = 0;
  private overloadedUntil = -Infinity;

  /** @param roundTripMs returns the time that a forwarded write and its answer spend between nodes */
  constructor(
    private readonly queue: Pick<ProposalQueue, 'size' | 'queuedBytes'>,
    private readonly roundTripMs: () => number,
  ) {}

  proposed(index: number, proposals: readonly Pick<Proposal, 'chunk'>[], now: number): void {
    const bytes = proposals.reduce((sum, { chunk }) => sum + chunk.length, 0);
    this.batches.push({ index, proposedAt: now, writes: proposals.length, bytes });
    this.writes += proposals.length;
    this.bytes += bytes;
  }

  applied(index: number, now: number): void {
    for (let batch = this.batches[0]; batch && batch.index <= index; batch = this.batches[0]) {
      this.batches.shift();
      this.writes -= batch.writes;
      this.bytes -= batch.bytes;
      this.lastBatchMs = now - batch.proposedAt;
    }
    if (this.writes + this.queue.size === 0) this.lastBatchMs = 0;
  }

  /** The batches of a lost term say nothing about the next one. */
  clear(): void {
    this.batches = [];
    this.writes = this.bytes = this.lastBatchMs = 0;
    this.overloadedUntil = -Infinity;
  }

  /** Returns when a write that is proposed now can expect its answer, or undefined if there is no overload. */
  answerAt(now: number): number | undefined {
    const { size, queuedBytes } = this.queue;
    // Retries that arrive together are combined into few writes, so their number does not end an overload.
    const hasManyWrites = now < this.overloadedUntil || this.writes + size >= LONG_BACKLOG.writes;
    if (hasManyWrites && this.bytes + queuedBytes >= LONG_BACKLOG.bytes)
      this.overloadedUntil = now + OVERLOAD_MEMORY_MS;
    if (now >= this.overloadedUntil) return undefined;
    return (
      now + this.roundTripMs() + SAFETY_FACTOR * Math.max(this.lastBatchMs, now - (this.batches[0]?.proposedAt ?? now))
    );
  }
}
