/**
 * Monitors the free space of a disk, so that a full disk does not terminate the process. When space runs low, an alarm
 * is raised. While the alarm is on, new writes are refused, and writes that need a new file wait here until there is
 * space. The alarm is raised before the disk is completely full, because votes and already accepted writes need the
 * remaining space (the reserve).
 */

import type { FileSystem } from './files';

/** The disk monitor's interface for code that writes files. */
export interface FreeSpaceMonitor {
  /** Measures the free space now. Call this before large writes, in addition to the regular checks. Never rejects. */
  refresh(): Promise<void>;
  /**
   * Whether the reserve would still be free after writing this many bytes. Intended for writes that can be postponed.
   */
  hasSpaceFor(bytes: number): boolean;
  /**
   * The part of the reserve that new segments must not use. This space is kept for the writes that must happen before
   * old segments can be removed, such as a snapshot.
   */
  readonly cleanupHeadroomBytes: number;
  /**
   * Call this after a write has failed because the disk is full. Resolves when it is worth trying again.
   * @throws DiskFullError if the process shuts down before that
   */
  waitForSpace(bytes: number): Promise<void>;
}

/** A handle to the disk monitor. Each user of the monitor has its own handle. */
export interface WatchedDisk extends FreeSpaceMonitor {
  /** Whether the alarm is raised and new writes must be refused. */
  readonly full: boolean;
  /** Free space at the last check. */
  readonly freeBytes: number;
  /** Returns another handle to the same disk, which can be closed independently. */
  share(): WatchedDisk;
  /** Rejects the writes that are waiting through this handle. */
  close(): void;
}

interface DiskSpaceOptions {
  readonly files: Pick<FileSystem, 'freeBytes'>;
  /** Any folder on the disk. */
  readonly directory: string;
  /**
   * The alarm is raised when the free space falls below this many bytes, and is cleared when the free space is 25%
   * above that level.
   */
  readonly reserveBytes: number;
  /** Runs a task at regular intervals until the returned function is called. */
  readonly every: (intervalMs: number, task: () => void) => () => void;
  /** Called when the alarm is raised or cleared. */
  readonly onChange?: (full: boolean, freeBytes: number) => void;
  /**
   * Called when measuring the free space starts to fail, and not again until a measurement has succeeded. The last
   * known value is used in the meantime.
   */
  readonly onMeasureError?: (error: unknown) => void;
}

interface Waiter {
  readonly bytes: number;
  /** The write may not be retried until the free-space check with this sequence number has run. */
  readonly notBefore: number;
  readonly resolve: () => void;
  readonly reject: (error: DiskFullError) => void;
}

const CHECK_INTERVAL_MS = 1_000;

/**
 * If writes fail although there seems to be free space (because of a quota or a lack of inodes), the number of checks
 * between retries doubles up to this limit.
 */
const MAX_BACKOFF_CHECKS = 32;

/**
 * Returns the size of the reserve: enough for two log segments and for {@link FreeSpaceMonitor.cleanupHeadroomBytes}.
 */
export function reserveBytesFor(segmentBytes: number): number {
  return 2 * segmentBytes + CLEANUP_HEADROOM_BYTES;
}

/** Enough space for outcomes, the LevelDB store and a snapshot of a small ledger. */
const CLEANUP_HEADROOM_BYTES = 4 * 1024 * 1024;

export class DiskSpace implements WatchedDisk {
  private lastFreeBytes = Infinity;
  private isAlarmRaised = false;
  private checkCount = 0;
  /** Number of writes that have failed because of a full disk since the alarm was raised. */
  private failedWrites = 0;
  private waiters: Waiter[] = [];
  private pendingCheck: Promise<void> | undefined;
  private stopChecking: (() => void) | undefined;
  private hasMeasureFailed = false;
  private closed = false;

  private constructor(private readonly options: DiskSpaceOptions) {}

  /** Starts monitoring. The disk is checked immediately, and once a second after that. */
  static async open(options: DiskSpaceOptions): Promise<DiskSpace> {
    if (!(options.reserveBytes >= 0))
      throw new RangeError(`A reserve of ${options.reserveBytes} bytes is not possible.`);
    const space = new DiskSpace(options);
    await space.refresh();
    space.stopChecking = options.every(CHECK_INTERVAL_MS, () => void space.refresh());
    return space;
  }

  get full(): boolean {
    return this.isAlarmRaised;
  }

  get freeBytes(): number {
    return this.lastFreeBytes;
  }

  hasSpaceFor(bytes: number): boolean {
    return !this.isAlarmRaised && this.lastFreeBytes - bytes >= this.options.reserveBytes;
  }

  get cleanupHeadroomBytes(): number {
    return Math.min(CLEANUP_HEADROOM_BYTES, this.options.reserveBytes);
  }

  waitForSpace(bytes: number): Promise<void> {
    if (this.closed) return Promise.reject(shutdownError());
    const backoffChecks = Math.min(MAX_BACKOFF_CHECKS, 2 ** this.failedWrites);
    this.failedWrites += 1;
    const waiting = new Promise<void>((resolve, reject) => {
      this.waiters.push({ bytes, notBefore: this.checkCount + backoffChecks, resolve, reject });
    });
    this.updateAlarm();
    return waiting;
  }

  refresh(): Promise<void> {
    this.pendingCheck ??= this.measure().finally(() => {
      this.pendingCheck = undefined;
    });
    return this.pendingCheck;
  }

  share(): WatchedDisk {
    return new DiskHandle(this);
  }

  /** Stops checking, and rejects all waiting writes. */
  close(): void {
    this.closed = true;
    this.stopChecking?.();
    for (const waiter of this.waiters.splice(0)) waiter.reject(shutdownError());
  }

  private async measure(): Promise<void> {
    try {
      this.lastFreeBytes = await this.options.files.freeBytes(this.options.directory);
      this.hasMeasureFailed = false;
    } catch (error) {
      if (!this.hasMeasureFailed) this.options.onMeasureError?.(error);
      this.hasMeasureFailed = true;
      return;
    }
    if (this.closed) return;
    this.checkCount += 1;
    this.updateAlarm();
    const ready = this.waiters.filter((waiter) => this.mayRetry(waiter));
    // The waiting callers retry their writes now. The alarm stays on until the next check, in case those writes fail
    // again.
    this.waiters = this.waiters.filter((waiter) => !ready.includes(waiter));
    for (const waiter of ready) waiter.resolve();
  }

  private mayRetry({ bytes, notBefore }: Waiter): boolean {
    return this.checkCount >= notBefore && this.lastFreeBytes >= bytes;
  }

  private updateAlarm(): void {
    const { reserveBytes, onChange } = this.options;
    const requiredBytes = this.isAlarmRaised ? reserveBytes + reserveBytes / 4 : reserveBytes;
    const full = this.waiters.length > 0 || this.lastFreeBytes < requiredBytes;
    if (!full) this.failedWrites = 0;
    if (full === this.isAlarmRaised) return;
    this.isAlarmRaised = full;
    onChange?.(full, this.lastFreeBytes);
  }
}

class DiskHandle implements WatchedDisk {
  private readonly waiting = new Set<() => void>();
  private closed = false;

  constructor(private readonly disk: DiskSpace) {}

  get full(): boolean {
    return this.disk.full;
  }

  get freeBytes(): number {
    return this.disk.freeBytes;
  }

  get cleanupHeadroomBytes(): number {
    return this.disk.cleanupHeadroomBytes;
  }

  hasSpaceFor(bytes: number): boolean {
    return this.disk.hasSpaceFor(bytes);
  }

  refresh(): Promise<void> {
    return this.disk.refresh();
  }

  waitForSpace(bytes: number): Promise<void> {
    if (this.closed) return Promise.reject(shutdownError());
    return new Promise((resolve, reject) => {
      const rejectOnShutdown = (): void => reject(shutdownError());
      this.waiting.add(rejectOnShutdown);
      void this.disk
        .waitForSpace(bytes)
        .then(resolve, reject)
        .finally(() => this.waiting.delete(rejectOnShutdown));
    });
  }

  share(): WatchedDisk {
    return this.disk.share();
  }

  close(): void {
    this.closed = true;
    for (const rejectOnShutdown of this.waiting) rejectOnShutdown();
  }
}

function shutdownError(): DiskFullError {
  return new DiskFullError('this process is shutting down and no longer waits for free space.');
}

/**
 * Thrown if a write could not be completed because the disk is full. Nothing that depends on the write was
 * acknowledged. The write was either refused or can be repeated.
 */
export class DiskFullError extends Error {
  override readonly name = 'DiskFullError';

  constructor(detail: string, options?: ErrorOptions) {
    super(`The disk is full: ${detail} Writing resumes automatically when there is free space again.`, options);
  }
}
