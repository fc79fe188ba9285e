import { type ProjectionStatus, STANDBY_REASON } from '../projection/source';
import { StallClock } from './stall-clock';

/** A shorter interval would measure single transactions, whose durations vary widely. */
const MIN_INTERVAL_MS = 2_000;

interface Sample {
  readonly index: number;
  readonly offset: number;
  readonly lagRecords: number;
  readonly at: number;
}

/**
 * Estimates how long one partition's projection needs to catch up. Only an interval in which it never ran out of records
 * shows how fast it can write, so there is no estimate without a lasting backlog. Times are monotonic milliseconds.
 */
export class CatchUpForecast {
  private intervalStart: Sample | undefined;
  private latest: Sample | undefined;
  private pace: { readonly msPerEntry: number; readonly msPerRecord: number } | undefined;
  private readonly stall = new StallClock();

  /** How long records have waited without any being written. A start or a pause does not count. */
  get stalledMs(): number {
    return this.stall.stalledMs;
  }

  /** Call this regularly, because a projection that is blocked reports no status. */
  sampleStall(status: ProjectionStatus, lagRecords: number, now: number): void {
    this.stall.sample(status.checkpointIndex, isWritten(status) ? lagRecords : 0, now);
  }

  onStatus(status: ProjectionStatus, lagRecords: number, now: number): void {
    const { checkpointIndex: index, checkpointOffset: offset } = status;
    this.sampleStall(status, lagRecords, now);
    if (!isWritten(status) || lagRecords === 0 || offset < (this.latest?.offset ?? -1)) {
      this.intervalStart = this.latest = this.pace = undefined;
      return;
    }
    if (offset === this.latest?.offset) return;
    this.latest = { index, offset, lagRecords, at: now };
    const start = (this.intervalStart ??= this.latest);
    const [elapsedMs, records] = [now - start.at, offset - start.offset];
    if (records >= start.lagRecords) this.pace = undefined;
    else if (elapsedMs < MIN_INTERVAL_MS) return;
    else this.pace = { msPerEntry: elapsedMs / (index - start.index), msPerRecord: elapsedMs / records };
    this.intervalStart = this.latest;
  }

  /** Returns the time until the projection reaches a Raft index, or 0 if it has done so or there is no estimate. */
  msUntil(index: number, now: number): number {
    const { latest, pace } = this;
    if (!latest || !pace) return 0;
    // Entries differ in size, and a read may need only some of the records, so either figure alone can be far too high.
    const totalMs = Math.min((index - latest.index) * pace.msPerEntry, latest.lagRecords * pace.msPerRecord);
    return Math.max(0, totalMs - (now - latest.at));
  }
}

function isWritten({ state, why }: ProjectionStatus): boolean {
  return state === 'running' || why === STANDBY_REASON;
}
