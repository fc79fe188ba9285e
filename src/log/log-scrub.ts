import type { DiskReads } from './disk-reads';
import { LogDamageError } from './log-errors';
import type { Segment } from './segment';

export interface LogScrubOptions {
  /** Returns the segments that have durable entries, oldest first. */
  readonly segments: () => readonly Segment[];
  readonly durableIndex: () => number;
  readonly reads: Pick<DiskReads, 'verify'>;
  /** Whether the disk is needed for reads and writes at the moment. */
  readonly busy: () => boolean;
  /** Called when a read fails for a reason other than corruption. The scrub continues with the next segment. */
  readonly onFailed: (error: unknown) => void;
}

/**
 * Maximum number of consecutive ticks to skip. If the disk is always busy, the scrub runs at a tenth of its normal
 * speed.
 */
const MAX_SKIPPED_TICKS = 9;

/**
 * The number of ticks from the start of one scrub pass to the start of the next. At two ticks a second, this is one
 * hour.
 */
const TICKS_BETWEEN_PASSES = 7_200;

/**
 * Regularly reads all durable entries and checks their flush marks, checksums and hash chain, so that bit rot is
 * found before the entries are needed. Each tick reads one step of at most 1 MiB, so the caller controls the speed.
 * Corruption is reported to the log's DamageMonitor.
 */
export class LogScrub {
  /** Number of completed passes, and number of read steps so far. */
  passes = 0;
  steps = 0;
  private resume: (() => void) | undefined;
  private skippedTicks = 0;
  private ticksLeft = 0;
  private running = false;
  private stopped = false;

  constructor(private readonly options: LogScrubOptions) {}

  /** Lets the scrub take its next step. Must be called regularly. */
  tick(): void {
    this.ticksLeft -= 1;
    if (this.stopped || (this.options.busy() && this.skippedTicks < MAX_SKIPPED_TICKS)) {
      this.skippedTicks += 1;
      return;
    }
    this.skippedTicks = 0;
    const { resume } = this;
    this.resume = undefined;
    if (resume) resume();
    else if (!this.running && this.ticksLeft <= 0) this.begin();
  }

  /** Ends the current pass. */
  stop(): void {
    this.stopped = true;
    this.resume?.();
  }

  private begin(): void {
    this.running = true;
    this.ticksLeft = TICKS_BETWEEN_PASSES;
    void this.runPass().finally(() => {
      this.running = false;
    });
  }

  private async runPass(): Promise<void> {
    for (const segment of [...this.options.segments()]) {
      if (this.stopped) return;
      // The segment may have been dropped since the pass began.
      if (!this.options.segments().includes(segment)) continue;
      try {
        await this.options.reads.verify(segment, this.options.durableIndex(), () => this.waitForTick());
      } catch (error) {
        if (error instanceof ScrubStopped) return;
        // Damage has already been reported by `verify`.
        if (!(error instanceof LogDamageError)) this.options.onFailed(error);
      }
    }
    this.passes += 1;
  }

  /** Resolves at the next tick at which the disk is not busy. */
  private async waitForTick(): Promise<void> {
    await new Promise<void>((resolve) => (this.resume = resolve));
    if (this.stopped) throw new ScrubStopped();
    this.steps += 1;
  }
}

class ScrubStopped extends Error {}
