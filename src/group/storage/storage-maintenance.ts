import type { FreeSpaceMonitor } from '../../platform/disk-space';
import { hasOwnRetention, type StreamRetention } from '../../ledger/metadata/stream-retention';
import { Scrub, type ScrubPass } from '../../log/repair/scrub';
import type { ScrubProgressFile } from '../../log/repair/scrub-progress';
import type { SegmentedLog } from '../../log/segmented-log';
import { AgeRetention } from '../../raft/replica/age-retention';
import { RESERVE_FILE_BYTES } from '../../platform/reserve-file';
import type { EventLog, Scheduler } from '../../platform/environment';
import type { Snapshotter } from '../../raft/replica/snapshotter';
import type { UnreadLog } from '../../raft/replica/unread-log';
import type { SnapshotStore } from '../../raft/snapshot';
import { COMPRESSION_INTERVAL_MS, type RunCompression } from '../../row-store/run-compression';

interface StorageMaintenanceOptions {
  readonly log: SegmentedLog;
  readonly snapshots: SnapshotStore;
  readonly snapshotter: Pick<Snapshotter, 'take' | 'runMaintenance' | 'isLogHeld'>;
  readonly appliedIndex: () => number;
  /** Maximum age of log entries in milliseconds. Undefined means no age limit. */
  readonly retentionAge?: number | undefined;
  /** Returns the limits that replace the node's retention flags for this group, if there are any. */
  readonly ownRetention?: (() => StreamRetention | undefined) | undefined;
  /** The parts of the log that retention must keep because a reader still needs them. */
  readonly unread?: UnreadLog | undefined;
  /** Returns the current log time, see Replica.logMicros. */
  readonly logMicros: () => number;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly scrubPasses?: readonly ScrubPass[];
  /** `now` returns milliseconds since the Unix epoch. */
  readonly scrubProgress?: { readonly file: ScrubProgressFile; readonly now: () => number };
  /** Replaces `scheduler` for the scrub. */
  readonly scrubScheduler?: Pick<Scheduler, 'every'> | undefined;
  /** It has its own scheduler, because it must not slow down while the group is quiescent. */
  readonly compression?: { readonly runs: RunCompression; readonly scheduler: Pick<Scheduler, 'every'> } | undefined;
  readonly events: EventLog;
  /** Creates the reserve file, which is deleted to free space when the node starts on a full disk. */
  readonly ensureReserveFile?: () => Promise<void>;
  readonly space?: Pick<FreeSpaceMonitor, 'hasSpaceFor'>;
}

/** Interval between scrub steps. A step reads up to 1 MiB, so the scrub normally reads at most 2 MiB per second. */
const SCRUB_INTERVAL_MS = 500;
const SNAPSHOT_RETRY_INTERVAL_MS = 1_000;
const RETENTION_INTERVAL_MS = 5_000;
const RESERVE_FILE_INTERVAL_MS = 1_000;
const DIRECTORY_CHECK_INTERVAL_MS = 1_000;

/**
 * Periodic storage maintenance: scrubbing, compressing runs, age-based retention, summaries of segments, creating the reserve file, and
 * retrying snapshots that failed on a full disk.
 */
export class StorageMaintenance {
  private readonly scrub: Scrub;
  private retentionRun: Promise<void> | undefined;
  private summaryRun: Promise<void> | undefined;
  private reserveFileCreation: Promise<void> | undefined;
  private timerCancellers: (() => void)[] = [];
  /** The log's batch count at the last call of `isBusy`. */
  private lastBatchCount = 0;

  constructor(private readonly options: StorageMaintenanceOptions) {
    this.scrub = new Scrub({
      passes: options.scrubPasses ?? [],
      busy: () => this.isBusy(),
      onFailed: (error) =>
        options.events.warn({ err: error }, 'the scrub could not read a file; continuing with the next one'),
      progress: options.scrubProgress && {
        ...options.scrubProgress,
        onFailed: (error) =>
          options.events.warn(
            { err: error },
            'the progress of the scrub was not loaded or saved, so it will repeat some reads',
          ),
      },
    });
  }

  /** See Scrub.ageMs. */
  get scrubAgeMs(): number {
    return this.scrub.ageMs;
  }

  start(): void {
    const { scheduler, scrubScheduler = scheduler, snapshotter } = this.options;
    this.timerCancellers = [
      scrubScheduler.every(SCRUB_INTERVAL_MS, () => this.scrub.tick()),
      scheduler.every(SNAPSHOT_RETRY_INTERVAL_MS, () => snapshotter.runMaintenance()),
      scheduler.every(RETENTION_INTERVAL_MS, () => {
        this.enforceRetention();
        this.summarize();
      }),
      scheduler.every(RESERVE_FILE_INTERVAL_MS, () => this.createReserveFile()),
      scheduler.every(DIRECTORY_CHECK_INTERVAL_MS, () => this.options.log.checkFileStillExists()),
    ];
    const { compression, appliedIndex, space } = this.options;
    if (!compression) return;
    let lastIndex = appliedIndex();
    const compress = (): void => {
      compression.runs.tick(appliedIndex() !== lastIndex, space);
      lastIndex = appliedIndex();
    };
    this.timerCancellers.push(compression.scheduler.every(COMPRESSION_INTERVAL_MS, compress));
  }

  /** Stops maintenance, and resolves when the current work has finished. */
  async stop(): Promise<void> {
    for (const stop of this.timerCancellers.splice(0)) stop();
    await this.scrub.stop();
    await this.retentionRun;
    await this.summaryRun;
    await this.reserveFileCreation;
  }

  private enforceRetention(): void {
    const { log, snapshots: store, snapshotter, appliedIndex, unread, logMicros, events } = this.options;
    const limits = this.options.ownRetention?.() ?? { retentionMs: this.options.retentionAge };
    if (!hasOwnRetention(limits) || this.retentionRun) return;
    const retention = new AgeRetention({
      log,
      store,
      takeSnapshot: () => snapshotter.take(),
      appliedIndex,
      age: (limits.retentionMs ?? Infinity) * 1_000,
      maxBytes: limits.retentionBytes,
      isHeld: () => snapshotter.isLogHeld,
      unread,
    });
    this.retentionRun = retention
      .enforce(logMicros())
      .catch((error: unknown) => {
        events.warn({ err: error }, 'old segments were not dropped; trying again');
      })
      .finally(() => {
        this.retentionRun = undefined;
      });
  }

  private summarize(): void {
    const { log, space, events } = this.options;
    if (this.summaryRun || space?.hasSpaceFor(0) === false) return;
    this.summaryRun = log
      .summarize()
      .catch((error: unknown) => events.warn({ err: error }, 'old segments were not summarized; trying again'))
      .finally(() => (this.summaryRun = undefined));
  }

  /**
   * Creates the reserve file. Creating it once is enough, because the file is deleted only at startup. The file is not
   * needed while the log is smaller than the reserve.
   */
  private createReserveFile(): void {
    const { log, space, ensureReserveFile, events } = this.options;
    if (this.reserveFileCreation || !ensureReserveFile || !space?.hasSpaceFor(RESERVE_FILE_BYTES)) return;
    if (log.segmentViews().reduce((sum, { bytes }) => sum + bytes, 0) < RESERVE_FILE_BYTES) return;
    this.reserveFileCreation = ensureReserveFile().catch((error: unknown) => {
      events.warn({ err: error }, 'the reserve file (ballast) was not created: starting on a full disk may fail');
    });
  }

  private isBusy(): boolean {
    const { batches } = this.options.log.stats();
    const hasNewBatches = batches !== this.lastBatchCount;
    this.lastBatchCount = batches;
    return hasNewBatches;
  }
}
