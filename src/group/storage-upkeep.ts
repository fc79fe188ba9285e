import type { RoomOnDisk } from '../platform/disk-space';
import type { LogScrub } from '../log/log-scrub';
import type { SegmentedLog } from '../log/segmented-log';
import { AgeRetention } from '../raft/replica/age-retention';
import { BALLAST_BYTES } from '../platform/ballast';
import type { EventLog, Scheduler } from '../platform/environment';
import type { Snapshotter } from '../raft/replica/snapshotter';
import type { UnreadLog } from '../raft/replica/unread-log';
import type { SnapshotStore } from '../raft/snapshot';

interface StorageUpkeepOptions {
  readonly log: SegmentedLog;
  readonly snapshots: SnapshotStore;
  readonly snapshotter: Pick<Snapshotter, 'take' | 'upkeep' | 'isLogHeld'>;
  readonly appliedIndex: () => number;
  /** Maximum age of log entries in milliseconds. Undefined means no age limit. */
  readonly retentionAge: number | undefined;
  /** The parts of the log that retention must keep because a reader still needs them. */
  readonly unread?: UnreadLog | undefined;
  /** Returns the current log time, see Replica.logMicros. */
  readonly logMicros: () => number;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly events: EventLog;
  /** Creates the reserve file, which is deleted to free space when the node starts on a full disk. */
  readonly keepBallast?: () => Promise<void>;
  readonly space?: Pick<RoomOnDisk, 'hasRoomFor'>;
}

/** Interval between scrub steps. A step reads up to 1 MiB, so the scrub reads at most 2 MiB per second. */
const SCRUB_MILLIS = 500;
const RETRY_MILLIS = 1_000;
const AGE_MILLIS = 5_000;
const BALLAST_MILLIS = 1_000;
const PLACE_MILLIS = 1_000;

/**
 * Periodic storage maintenance: scrubbing, age-based retention, creating the reserve file, and retrying snapshots that
 * failed on a full disk.
 */
export class StorageUpkeep {
  private readonly age: AgeRetention | undefined;
  private readonly scrub: LogScrub;
  private ageing: Promise<void> | undefined;
  private ballast: Promise<void> | undefined;
  private stops: (() => void)[] = [];
  /** The log's batch count at the last call of `isBusy`. */
  private lastBatches = 0;

  constructor(private readonly options: StorageUpkeepOptions) {
    const { log, snapshots: store, snapshotter, appliedIndex, retentionAge, unread, events } = options;
    const takeSnapshot = (): Promise<number> => snapshotter.take();
    const isHeld = (): boolean => snapshotter.isLogHeld;
    if (retentionAge !== undefined) {
      this.age = new AgeRetention({
        log,
        store,
        takeSnapshot,
        appliedIndex,
        age: retentionAge * 1_000,
        isHeld,
        unread,
      });
    }
    this.scrub = log.scrub(
      () => this.isBusy(),
      (error) => events.warn({ err: error }, 'the scrub could not read a segment; continuing with the next one'),
    );
    log.damage.subscribe((damage, error) =>
      events.error(
        { ...damage, err: error },
        'the log is damaged: reads use the peers instead, and the next start of this node repairs it',
      ),
    );
  }

  start(): void {
    const { scheduler, snapshotter } = this.options;
    this.stops = [
      scheduler.every(SCRUB_MILLIS, () => this.scrub.tick()),
      scheduler.every(RETRY_MILLIS, () => snapshotter.upkeep()),
      scheduler.every(AGE_MILLIS, () => this.enforceAge()),
      scheduler.every(BALLAST_MILLIS, () => this.makeBallast()),
      scheduler.every(PLACE_MILLIS, () => this.options.log.checkPlace()),
    ];
  }

  /** Resolves when the current work has finished. */
  async stop(): Promise<void> {
    for (const stop of this.stops.splice(0)) stop();
    this.scrub.stop();
    await this.ageing;
    await this.ballast;
  }

  private enforceAge(): void {
    const { logMicros, events } = this.options;
    if (!this.age || this.ageing) return;
    this.ageing = this.age
      .enforce(logMicros())
      .catch((error: unknown) => {
        events.warn({ err: error }, 'old segments were not dropped; trying again');
      })
      .finally(() => {
        this.ageing = undefined;
      });
  }

  /**
   * Creates the reserve file. Once is enough, because it is deleted only at startup. It is not needed while the log is
   * smaller than the reserve.
   */
  private makeBallast(): void {
    const { log, space, keepBallast, events } = this.options;
    if (this.ballast || !keepBallast || !space?.hasRoomFor(BALLAST_BYTES)) return;
    if (log.segmentViews().reduce((sum, { bytes }) => sum + bytes, 0) < BALLAST_BYTES) return;
    this.ballast = keepBallast().catch((error: unknown) => {
      events.warn({ err: error }, 'the reserve file (ballast) was not created: starting on a full disk may fail');
    });
  }

  private isBusy(): boolean {
    const { batches } = this.options.log.stats();
    const written = batches !== this.lastBatches;
    this.lastBatches = batches;
    return written;
  }
}
