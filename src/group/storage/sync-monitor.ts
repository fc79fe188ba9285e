import type { Clock, EventLog } from '../../platform/environment';
import { WriteTimes } from '../write-times';

/**
 * A write that this many checks have found pending has waited at least three seconds. Checks are counted instead of
 * time, so that a pause of the process is not mistaken for a pause of the disk.
 */
const CHECKS_UNTIL_STALLED = 4;

export const STALLED_DISK_TEXT = 'the disk is stalled: a sync has not finished for more than 3 seconds';

/** Measures how long the groups of a node wait for their entries and votes to be durable, and detects a hung disk. */
export class SyncMonitor {
  readonly times = new WriteTimes();
  /** Each group limits the number of its own pending writes. */
  private readonly pendingWrites = new Set<{ checks: number }>();
  private isStalled = false;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly events: EventLog,
  ) {}

  get stalled(): boolean {
    return this.isStalled;
  }

  /** Reports that a write begins. Call the returned function when the write is durable or has failed. */
  begin(): () => void {
    const startedAt = this.clock.monotonicMs();
    const write = { checks: 0 };
    this.pendingWrites.add(write);
    return () => {
      this.pendingWrites.delete(write);
      this.times.add((this.clock.monotonicMs() - startedAt) / 1_000);
    };
  }

  /**
   * Updates `stalled`. Call this once a second.
   * @param isDiskFull if true, writes may be waiting for free space, which has an alarm of its own
   */
  check(isDiskFull: boolean): void {
    let isStalled = false;
    for (const write of this.pendingWrites) {
      write.checks = isDiskFull ? 0 : write.checks + 1;
      isStalled ||= write.checks >= CHECKS_UNTIL_STALLED;
    }
    if (isStalled === this.isStalled) return;
    this.isStalled = isStalled;
    if (isStalled) this.events.error({}, `${STALLED_DISK_TEXT}; check the disk, or replace this node`);
    else this.events.info({}, 'the disk is no longer stalled');
  }
}
