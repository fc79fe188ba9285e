/**
 * Writes the log's files, in the order in which batches were appended and the log was truncated or reset. All waiting
 * batches are written together: one write and one fdatasync, called a flush. There is only one flush at a time, so the
 * presence of a flush on the disk proves that the previous flush is durable.
 */

import { DiskFullError } from '../platform/disk-space';
import type { RandomAccessFile } from '../platform/files';
import type { BatchHeader } from './batch';
import { countZeroSectors, FLUSH_MARK_BYTES, writeFlushMark } from './flush-mark';
import { LogFailedError, LogRemovedError } from './log-errors';
import { Segment } from './segment';
import type { SegmentFiles } from './segment-files';
import { messageOf } from '../platform/error-text';

/** Maximum size of a flush, so that a small batch does not have to wait until a long queue has been written. */
const MAX_FLUSH_BYTES = 8 * 1024 * 1024;

/** Limits the number of buffers in one write. */
const MAX_FLUSH_BATCHES = 1000;

/**
 * How often to check that the segment file still exists. After the file is removed, batches may still be acknowledged
 * for up to this long. That is acceptable, because removing the file loses earlier batches anyway. Checking after every
 * flush would noticeably slow down small flushes.
 */
const FILE_CHECK_INTERVAL_MS = 20;

/** The value of {@link ChangeStep.lastKeptIndex} for a change that drops no entries. */
export const NO_TRUNCATION = Number.MAX_SAFE_INTEGER;

interface AppendStep {
  readonly kind: 'append';
  readonly segment: Segment;
  readonly batch: Buffer;
  readonly header: BatchHeader;
}

/**
 * A change to the log's files, such as a truncation. The change must run after all earlier appends and before all later
 * appends.
 */
interface ChangeStep {
  readonly kind: 'change';
  readonly run: () => Promise<void>;
  /**
   * The change drops all entries after this index, so earlier appends must not report those entries as durable. The
   * value is negative if the change drops every entry.
   */
  readonly lastKeptIndex: number;
}

/** A queued removal of the oldest files of the log. */
interface Removal {
  /** The removal may run only after this many steps are done. */
  readonly after: number;
  readonly run: () => Promise<void>;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface Waiter {
  /** The waiter is resolved when this many steps are done. */
  readonly steps: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export interface WriterEvents {
  /** Called when all entries up to `index` are durable. */
  onDurable(index: number): void;
  /** Called once, with the first failure. */
  onFatal(error: LogFailedError): void;
}

export class LogWriter {
  failure: LogFailedError | DiskFullError | undefined;
  fsyncs = 0;
  batches = 0;
  bytes = 0;
  private steps: (AppendStep | ChangeStep)[] = [];
  private nextStepIndex = 0;
  private addedSteps = 0;
  private completedSteps = 0;
  private waiters: Waiter[] = [];
  private runningLoop: Promise<void> | undefined;
  private changeSteps: ChangeStep[] = [];
  /** The value that `completedSteps` will have when the most recent truncation or reset has completed. */
  private lastTruncationStep = 0;
  private removals: Removal[] = [];
  private removalInProgress: Promise<void> | undefined;
  private isWaitingForSpace = false;
  private readonly mark = Buffer.alloc(FLUSH_MARK_BYTES);
  private active: { readonly segment: Segment; readonly file: RandomAccessFile } | undefined;

  /**
   * Creates the writer of a log.
   * @param prepareNext prepares the file for the segment that follows the given segment, if it is time to do so
   */
  constructor(
    private readonly files: SegmentFiles,
    private readonly prepareNext: (segment: Segment) => void,
    private readonly largeFlushBytes: number,
    private readonly events: WriterEvents,
  ) {}

  append(segment: Segment, batch: Buffer, header: BatchHeader): void {
    this.add({ kind: 'append', segment, batch, header });
  }

  /**
   * Queues a change to the files, which runs after all earlier appends and before all later ones.
   * @param lastKeptIndex see {@link ChangeStep.lastKeptIndex}
   */
  change(run: () => Promise<void>, lastKeptIndex: number): Promise<void> {
    const step: ChangeStep = { kind: 'change', run, lastKeptIndex };
    this.changeSteps.push(step);
    this.add(step);
    if (lastKeptIndex < NO_TRUNCATION) this.lastTruncationStep = this.addedSteps;
    return this.settled();
  }

  /** Queues the removal of the log's oldest files. The removal runs after all steps that were queued earlier. */
  remove(run: () => Promise<void>): Promise<void> {
    return this.removeAfter(this.addedSteps, run);
  }

  /**
   * Removes the oldest files of the log before queued appends run, because those appends may be waiting for the disk
   * space that the removal frees. The removal waits only for truncations and resets, because the log on disk differs
   * from the log in memory until such a step is done.
   */
  removeEarly(run: () => Promise<void>): Promise<void> {
    return this.removeAfter(this.lastTruncationStep, run);
  }

  /**
   * Called when the current step has to wait for disk space and has not changed anything yet. Runs queued removals
   * meanwhile.
   */
  async runRemovalsWhileWaiting(space: Promise<void>): Promise<void> {
    this.isWaitingForSpace = true;
    try {
      void this.runRemovals();
      await space;
    } finally {
      this.isWaitingForSpace = false;
      await this.removalInProgress;
    }
    if (this.failure) throw this.failure;
  }

  /**
   * Resolves when all steps added before the call are done.
   * @throws LogFailedError, DiskFullError
   */
  settled(): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    if (this.completedSteps === this.addedSteps) return Promise.resolve();
    return new Promise<void>((resolve, reject) => this.waiters.push({ steps: this.addedSteps, resolve, reject }));
  }

  /** Opens an existing segment and continues writing to it. */
  async resumeSegment(segment: Segment): Promise<void> {
    this.active = { segment, file: await this.files.files.open(segment.path, 'update') };
  }

  /**
   * Puts the writer into its failed state if the active file was deleted or replaced. Flushes make the same check, but
   * this method is needed because an idle log does not flush.
   */
  checkFileStillExists(): void {
    const { active } = this;
    if (active && !active.file.isStillAtPath()) this.fail(new LogRemovedError(active.file.path));
  }

  /**
   * Creates the file of a new segment and continues writing there. The previous file is closed first, so that it can be
   * removed while this method waits for disk space.
   */
  async begin(segment: Segment): Promise<void> {
    await this.release();
    await this.adopt(segment, await this.files.create(segment.file));
  }

  /** Continues writing to a new segment whose file is already open. */
  async adopt(segment: Segment, file: RandomAccessFile): Promise<void> {
    await this.release();
    segment.isOnDisk = true;
    this.active = { segment, file };
    this.prepareNext(segment);
  }

  /** Closes the current file, so that it can be truncated or removed. */
  async release(): Promise<void> {
    const { active } = this;
    this.active = undefined;
    await active?.file.close();
  }

  /** Writes a final flush mark, which proves to recovery that all batches were durable, and closes the file. */
  async close(): Promise<void> {
    const { active } = this;
    if (!this.failure && active?.segment.needsClosingMark) {
      const { position, lastIndex, header } = active.segment;
      writeFlushMark(this.mark, header.id, {
        position,
        firstIndex: lastIndex + 1,
        bytes: 0,
        batches: 0,
        zeroSectors: 0,
      });
      await active.file.write([this.mark], position);
      await active.file.datasync();
    }
    await this.release();
  }

  private removeAfter(after: number, run: () => Promise<void>): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    return new Promise<void>((resolve, reject) => {
      this.removals.push({ after, run, resolve, reject });
      if (this.isWaitingForSpace) void this.runRemovals();
      else this.wake();
    });
  }

  private add(step: AppendStep | ChangeStep): void {
    this.steps.push(step);
    this.addedSteps += 1;
    this.wake();
  }

  private wake(): void {
    this.runningLoop ??= afterQueuedTicks().then(() => this.run());
  }

  private async run(): Promise<void> {
    try {
      while (this.nextStepIndex < this.steps.length || this.removals.length > 0) {
        if (this.removals.length > 0) await this.runRemovals();
        if (this.nextStepIndex < this.steps.length) await this.runStep(this.steps[this.nextStepIndex]!);
        if (this.nextStepIndex < this.steps.length) await afterQueuedTicks();
      }
    } catch (error) {
      this.fail(error);
    }
    this.runningLoop = undefined;
  }

  /** Runs the removals that are possible now, one after the other. Never rejects. */
  private runRemovals(): Promise<void> {
    this.removalInProgress ??= this.removeAll().finally(() => {
      this.removalInProgress = undefined;
    });
    return this.removalInProgress;
  }

  private async removeAll(): Promise<void> {
    for (let removal = this.removals[0]; removal && removal.after <= this.completedSteps; removal = this.removals[0]) {
      this.removals.shift();
      try {
        await removal.run();
        removal.resolve();
      } catch (error) {
        removal.reject(error);
        this.fail(error);
      }
    }
  }

  private async runStep(step: AppendStep | ChangeStep): Promise<void> {
    if (step.kind === 'append') {
      await this.flush(step.segment);
      return;
    }
    await step.run();
    this.changeSteps.shift();
    this.completeSteps(1);
  }

  /** Writes the next batches of a segment, as many as fit into one flush. */
  private async flush(segment: Segment): Promise<void> {
    if (this.active?.segment !== segment) await this.begin(segment);
    const { file } = this.active!;
    const flush = this.collectBatches(segment);
    const { parts, bytes, count } = flush;
    const { position, header } = segment;
    const start = position + FLUSH_MARK_BYTES;
    const zeroSectors = countZeroSectors(parts, start);
    const firstIndex = flush.lastIndex - count + 1;
    writeFlushMark(this.mark, header.id, { position, firstIndex, bytes, batches: count, zeroSectors });
    parts.unshift(this.mark);
    await file.write(parts, position);
    await file.datasync();
    if (!file.isStillAtPath(FILE_CHECK_INTERVAL_MS)) throw new LogRemovedError(file.path);
    this.fsyncs += 1;
    this.batches += count;
    this.bytes += bytes;
    this.indexFlush(segment, start, count);
    segment.recordFlush(start + bytes, flush.space, count, FLUSH_MARK_BYTES + bytes >= this.largeFlushBytes);
    this.prepareNext(segment);
    const lastKeptIndex = this.changeSteps.reduce(
      (min, change) => Math.min(min, change.lastKeptIndex),
      flush.lastIndex,
    );
    if (lastKeptIndex >= 0) this.events.onDurable(lastKeptIndex);
    this.completeSteps(count);
  }

  private collectBatches(segment: Segment): {
    parts: Buffer[];
    bytes: number;
    count: number;
    space: number;
    lastIndex: number;
  } {
    const parts: Buffer[] = [];
    let bytes = 0;
    let space = 0;
    let lastIndex = 0;
    for (let i = this.nextStepIndex; i < this.steps.length; i++) {
      const step = this.steps[i]!;
      if (step.kind !== 'append' || step.segment !== segment) break;
      if (parts.length === MAX_FLUSH_BATCHES || (parts.length > 0 && bytes + step.batch.length > MAX_FLUSH_BYTES))
        break;
      parts.push(step.batch);
      bytes += step.batch.length;
      space += Segment.spaceFor(step.batch.length);
      lastIndex = step.header.index;
    }
    return { parts, bytes, count: parts.length, space, lastIndex };
  }

  private indexFlush(segment: Segment, start: number, count: number): void {
    let position = start;
    for (let i = this.nextStepIndex; i < this.nextStepIndex + count; i++) {
      const step = this.steps[i]!;
      if (step.kind !== 'append') throw new Error('A flush must not contain a change of the files.');
      segment.index.add(step.header, position);
      position += step.batch.length;
    }
  }

  private completeSteps(steps: number): void {
    this.nextStepIndex += steps;
    this.completedSteps += steps;
    if (this.nextStepIndex === this.steps.length) {
      this.steps = [];
      this.nextStepIndex = 0;
    } else if (this.nextStepIndex > MAX_FLUSH_BATCHES) {
      this.steps = this.steps.slice(this.nextStepIndex);
      this.nextStepIndex = 0;
    }
    let readyCount = 0;
    while (readyCount < this.waiters.length && this.waiters[readyCount]!.steps <= this.completedSteps) readyCount += 1;
    for (const waiter of this.waiters.splice(0, readyCount)) waiter.resolve();
  }

  /**
   * Stops the writer after an I/O error. Nothing is retried, because the contents of the disk are unknown and another
   * fsync would not show whether the data was written.
   */
  private fail(cause: unknown): void {
    if (this.failure) return;
    // The process is shutting down while a segment waits for disk space. The segment's batches are definitely not
    // durable.
    if (cause instanceof DiskFullError) {
      this.stopWithError(cause);
      return;
    }
    const failure = cause instanceof LogFailedError ? cause : writeFailed(cause);
    this.stopWithError(failure);
    this.events.onFatal(failure);
  }

  /** Stops writing permanently and rejects all waiting callers. */
  private stopWithError(failure: LogFailedError | DiskFullError): void {
    this.failure = failure;
    this.steps = [];
    this.nextStepIndex = 0;
    for (const { reject } of [...this.waiters.splice(0), ...this.removals.splice(0)]) reject(failure);
  }
}

/**
 * Waits for the `process.nextTick` callbacks that are already queued. Batches that are appended together are then
 * written together, and these batches are sent to followers before this node starts its own disk write.
 */
function afterQueuedTicks(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}

function writeFailed(cause: unknown): LogFailedError {
  const causeMessage = messageOf(cause);
  return new LogFailedError(
    `The log could not be written: ${causeMessage} It is unknown what is on the disk now.` +
      ' Stop the process, check the disk and start it again. Opening the log recovers everything that is durable.',
    { cause },
  );
}
