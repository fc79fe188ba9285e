import { join } from 'node:path';
import type { FreeSpaceMonitor } from '../platform/disk-space';
import { type FileSystem, unlinkIfExists } from '../platform/files';
import { type BatchHeader, readHeader } from './batch';
import { assertBoundary, assertContinues, boundaryAfter } from './continuity';
import { compactedError, DamageMonitor, DiskReads } from './disk-reads';
import { LogClosedError, LogContinuityError, LogDamageError, type LogFailedError } from './log-errors';
import type { LogBoundary, LogStats, LogStore } from './log-store';
import { NO_TRUNCATION, LogWriter } from './log-writer';
import { clearRecordedLoss } from './lost-entries';
import { type LogRecovery, type OpenedLog, recover } from './recovery';
import { checkAt, type Pace, pacedFile, type ScrubCheck } from './repair/scrub';
import type { Segment } from './segment';
import { readReplacement, type SegmentReplacement } from './repair/segment-repair';
import { SegmentFiles, SPARE_SUFFIX } from './segment-files';
import { SEGMENT_HEADER_BYTES } from './segment-header';
import { SegmentPlanner, SegmentList } from './segment-list';
import { readBoundarySync } from './segment-reader';
import { SegmentSummaries } from './segment-summary';
import { TailCache } from './tail-cache';
import type { TermRuns } from './term-runs';

export interface SegmentedLogOptions {
  /** Folder of the log. It is created if it does not exist, and must not be used for anything else. */
  readonly dir: string;
  readonly files: FileSystem;
  readonly group: number;
  /** Maximum segment size. Each segment is twice as large as the previous one until this size is reached. */
  readonly segmentBytes?: number;
  readonly firstSegmentBytes?: number;
  /**
   * The fraction of a segment that must be used before the file of the next segment is preallocated. The default is 0,
   * so the next file exists from the start, which helps when the disk fills up.
   */
  readonly usedBeforeNext?: number;
  /**
   * While most bytes are written in flushes of at least this size, the next segment is not filled with zeros in
   * advance. See `SegmentFiles.prepareSpare`.
   */
  readonly largeFlushBytes?: number;
  /** The newest batches are kept in memory up to this size. Batches that are not written yet are always kept. */
  readonly cacheBytes?: number;
  /**
   * Maximum time between the first batch of a segment and any later batch in that segment, in microseconds. See also
   * `rollBefore`.
   */
  readonly segmentAge?: number;
  /**
   * When the log is opened, every SHA-256 hash is verified in this many of the newest segments. In older segments, only
   * the CRCs and the hash chain are checked.
   */
  readonly hashedSegments?: number;
  /** This much of the newest log gets no summaries, so it is read and verified whenever the log is opened. */
  readonly scannedBytes?: number;
  /** If given, new segments wait while the disk is full. Otherwise a full disk is fatal, like any failed write. */
  readonly space?: FreeSpaceMonitor | undefined;
  /** Called when a write or fsync has failed. The process must exit. */
  readonly onFatal: (error: LogFailedError) => void;
}

export interface SegmentView {
  readonly path: string;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The log boundary before the segment's first entry. */
  readonly before: LogBoundary;
  readonly firstOffset: number;
  /** Time of the segment's last batch, in microseconds since the Unix epoch. */
  readonly lastTime: number;
  readonly bytes: number;
}

export function viewOf({ path, firstIndex, lastIndex, before, lastTime, file }: Segment): SegmentView {
  return { path, firstIndex, lastIndex, before, firstOffset: before.nextOffset, lastTime, bytes: file.capacity };
}

const MIB = 1024 * 1024;

/** Minimum segment size: enough for a header and a small batch. Only tests use segments this small. */
const MIN_SEGMENT_BYTES = 1024;

const DEFAULTS = {
  segmentBytes: 64 * MIB,
  usedBeforeNext: 0,
  largeFlushBytes: 48 * 1024,
  cacheBytes: 64 * MIB,
  segmentAge: Infinity,
  hashedSegments: 2,
  scannedBytes: 256 * MIB,
};

export type CompleteLogOptions = Required<SegmentedLogOptions>;

/**
 * Validates the options and fills in the defaults.
 * @throws RangeError if an option is invalid
 */
export function withDefaults(userOptions: SegmentedLogOptions): CompleteLogOptions {
  const segmentBytes = userOptions.segmentBytes ?? DEFAULTS.segmentBytes;
  const options = { ...DEFAULTS, firstSegmentBytes: Math.min(MIB, segmentBytes), space: undefined, ...userOptions };
  const { firstSegmentBytes, cacheBytes, segmentAge } = options;
  if (!(firstSegmentBytes >= MIN_SEGMENT_BYTES && segmentBytes >= firstSegmentBytes)) {
    throw new RangeError(
      `The first segment would have ${firstSegmentBytes} bytes and the others up to ${segmentBytes}.` +
        ` Segments need at least ${MIN_SEGMENT_BYTES} bytes, and the first must not be larger than the others.`,
    );
  }
  if (!(cacheBytes >= 0 && segmentAge > 0)) {
    throw new RangeError(`A cache of ${cacheBytes} bytes or a segment age of ${segmentAge} µs is not possible.`);
  }
  return options;
}

/** The log of a Raft group, stored as segment files in one folder. See docs/internals/log.md. */
export class SegmentedLog implements LogStore {
  /** The problems that were found and repaired when the log was opened. */
  readonly recovery: LogRecovery;
  /** Reports damage that is found while the log is open. */
  readonly damage = new DamageMonitor();
  private readonly segments: SegmentList;
  private readonly terms: TermRuns;
  private readonly cache: TailCache;
  private readonly writer: LogWriter;
  private readonly reads: DiskReads;
  private readonly planner: SegmentPlanner;
  private readonly summaries: SegmentSummaries;
  private end: LogBoundary;
  private lastDurableIndex: number;
  private closing: Promise<void> | undefined;

  private constructor(
    private readonly options: CompleteLogOptions,
    private readonly files: SegmentFiles,
    opened: OpenedLog,
  ) {
    this.recovery = opened.recovery;
    this.segments = new SegmentList(opened.segments);
    this.terms = opened.terms;
    this.end = opened.end;
    this.lastDurableIndex = opened.end.index;
    this.cache = new TailCache(options.cacheBytes, opened.end.index + 1);
    this.summaries = new SegmentSummaries(options.files, this.segments, this.terms, opened.summarized);
    this.reads = new DiskReads(options.files, (error, segment) => {
      this.damage.report(error);
      return this.summaries.onDamage(segment);
    });
    this.planner = new SegmentPlanner(files, options);
    this.writer = new LogWriter(files, (segment) => this.planner.prepareAfter(segment), options.largeFlushBytes, {
      onDurable: (index) => this.onIndexDurable(index),
      onFatal: options.onFatal,
    });
  }

  /**
   * Opens the log and runs recovery.
   * @throws LogDamageError if durable entries cannot be read, in which case nothing was changed
   * @throws LogVersionError if a newer version of the program wrote the log
   */
  static async open(userOptions: SegmentedLogOptions): Promise<SegmentedLog> {
    const options = withDefaults(userOptions);
    await options.files.makeDirectory(options.dir);
    const files = new SegmentFiles(options.files, options.dir, options.group);
    const log = new SegmentedLog(options, files, await recover(files, options));
    const { last } = log.segments;
    files.enableWaitingForSpace(options.space, (spaceAvailable) => log.writer.runRemovalsWhileWaiting(spaceAvailable));
    if (!last.isClosed) await log.writer.resumeSegment(last);
    log.planner.prepareAfter(last);
    return log;
  }

  /** Changes the cache limit that was set by the option `cacheBytes`. */
  limitCache(maxBytes: number): void {
    this.cache.limitTo(maxBytes, this.lastDurableIndex);
  }

  get firstIndex(): number {
    return this.segments.first.firstIndex;
  }

  get lastIndex(): number {
    return this.end.index;
  }

  get lastTerm(): number {
    return this.end.term;
  }

  get nextOffset(): number {
    return this.end.nextOffset;
  }

  get firstOffset(): number {
    return this.segments.first.before.nextOffset;
  }

  get lastTime(): number {
    return this.end.time;
  }

  get lastHash(): Buffer {
    return this.end.hash;
  }

  get durableIndex(): number {
    return this.lastDurableIndex;
  }

  termAt(index: number): number | undefined {
    return this.terms.termAt(index);
  }

  append(batch: Buffer): void {
    this.assertOpen('to append');
    if (this.writer.failure) throw this.writer.failure;
    const header = readHeader(batch);
    if (header.length !== batch.length) {
      throw new LogContinuityError(`Batch ${header.index} has ${header.length} bytes, but ${batch.length} were given.`);
    }
    assertContinues(this.end, header, this.options.group);
    const segment = this.segmentFor(header);
    segment.reserve(header);
    this.end = boundaryAfter(header);
    this.terms.append(header.index, header.term);
    this.cache.append(batch, this.lastDurableIndex);
    this.writer.append(segment, batch, header);
  }

  async sync(): Promise<number> {
    this.assertOpen('to sync');
    await this.writer.settled();
    return this.lastDurableIndex;
  }

  async truncateSuffix(from: number): Promise<void> {
    this.assertOpen('to truncate');
    if (from < this.firstIndex) {
      throw new LogContinuityError(
        `Entries from ${from} on cannot be dropped: the log begins with ${this.firstIndex}.`,
      );
    }
    if (from > this.lastIndex) return;
    const last = from - 1;
    const end = this.boundaryAt(last);
    const droppedSegments = this.segments.takeSuffix(from);
    const lastKeptSegment = this.segments.last;
    const truncatesFile = lastKeptSegment.lastIndex > last;
    lastKeptSegment.truncateSuffix(end);
    this.end = end;
    this.lastDurableIndex = Math.min(this.lastDurableIndex, last);
    this.terms.truncateSuffix(from);
    this.cache.truncateSuffix(from);
    this.reads.truncatedTo(last);
    await this.writer.change(async () => {
      await this.writer.release();
      await this.reads.drop(droppedSegments);
      await this.files.remove(droppedSegments);
      if (truncatesFile) await this.truncateFile(lastKeptSegment, last);
    }, last);
  }

  async truncatePrefix(upTo: number): Promise<void> {
    this.assertOpen('to truncate');
    const droppedSegments = this.segments.takePrefix(upTo);
    if (droppedSegments.length === 0) return;
    const { before, firstIndex } = this.segments.first;
    this.terms.truncatePrefix(before.index);
    this.cache.truncatePrefix(firstIndex);
    this.reads.compactedTo(firstIndex);
    // Remove a segment only once a later segment exists on disk. Otherwise the log could be empty at the next start.
    const hasSuccessorOnDisk = (_: Segment, at: number): boolean =>
      (droppedSegments[at + 1] ?? this.segments.first).isOnDisk;
    const removableNow = droppedSegments.filter(hasSuccessorOnDisk);
    const removableLater = droppedSegments.slice(removableNow.length);
    const removals = [this.writer.removeEarly(() => this.removeOldest(removableNow))];
    if (removableLater.length > 0) removals.push(this.writer.remove(() => this.removeOldest(removableLater)));
    await Promise.all(removals);
  }

  async reset(at: LogBoundary): Promise<void> {
    this.assertOpen('to reset it');
    assertBoundary(at);
    const before = { ...at, hash: Buffer.from(at.hash) };
    const segment = this.planner.first(before);
    const droppedSegments = this.segments.replaceAll(segment);
    this.end = before;
    this.lastDurableIndex = before.index;
    this.terms.restart(before.index, before.term);
    this.cache.restart(segment.firstIndex);
    this.reads.truncatedTo(0);
    await this.writer.change(async () => {
      await this.writer.release();
      await this.reads.drop(droppedSegments);
      await this.writer.adopt(segment, await this.files.restart(segment.file));
    }, -1);
  }

  cached(from: number, maxBytes: number): Buffer[] | undefined {
    return from > this.lastIndex ? [] : this.cache.range(from, maxBytes);
  }

  async read(from: number, maxBytes: number, awaitsRepair = false): Promise<Buffer[]> {
    this.assertOpen('to read');
    if (from < this.firstIndex) throw compactedError(from, this.firstIndex);
    const inMemory = this.cached(from, maxBytes);
    if (inMemory) return inMemory;
    // The entry must be on the disk, because batches are removed from memory only after they are durable.
    const segment = this.segments.ofIndex(from)!;
    try {
      return await this.reads.read(segment, from, Math.min(segment.lastIndex, this.lastDurableIndex), maxBytes);
    } catch (error) {
      if (!awaitsRepair || !(error instanceof LogDamageError) || !(await this.damage.awaitRepair(segment.path)))
        throw error;
      return this.read(from, maxBytes);
    }
  }

  async indexOfOffset(offset: number): Promise<number | undefined> {
    this.assertOpen('to search');
    if (offset < this.firstOffset || offset >= this.nextOffset) return undefined;
    const oldestCachedBatch = this.cache.get(this.cache.oldestIndex);
    if (oldestCachedBatch && readHeader(oldestCachedBatch).baseOffset <= offset) {
      return this.cache.firstWhere((batch) => {
        const { baseOffset, count } = readHeader(batch);
        return baseOffset + count > offset;
      });
    }
    const { index } = await this.reads.find(this.segments.ofOffset(offset)!, (reader) => reader.atOffset(offset));
    return index;
  }

  /**
   * Starts a new segment if the last segment contains an entry from before `time`, in microseconds since the Unix
   * epoch. The last segment is never dropped, so without this an idle log could not drop its old entries.
   */
  async rollBefore(time: number): Promise<void> {
    this.assertOpen('to begin a segment');
    const { end, planner, segments, writer } = this;
    if (!segments.last.hasEntryBefore(time)) return;
    const segment = planner.forAge(end, segments.last);
    segments.push(segment);
    await writer.change(
      () => writer.begin(segment),
      // Starting a new segment drops no entries.
      NO_TRUNCATION,
    );
  }

  /** The scrub's pass over the segments and their summaries. Damaged segments are reported to `damage`. */
  *scrubPass(pace: Pace): Iterable<ScrubCheck> {
    for (const segment of [...this.segments.all()]) {
      // The segment may have been dropped since the pass began.
      if (!this.segments.has(segment) || segment.firstIndex > Math.min(segment.lastIndex, this.lastDurableIndex))
        continue;
      yield checkAt(segment.firstIndex, async () => {
        try {
          await this.reads.verify(segment, this.lastDurableIndex, pacedFile(this.options.files, segment.path, pace));
        } catch (error) {
          if (!(error instanceof LogDamageError)) throw error;
        }
        await this.summaries.verify(segment);
      });
    }
  }

  /**
   * Gives a damaged segment a new file, once that file is durable and verified. Appends continue in another segment.
   * Does nothing if the segment has been dropped. Calls must not overlap.
   * @param write writes the new file; see `repairSegment`
   */
  async replaceSegment(file: string, write: (replacement: SegmentReplacement) => Promise<void>): Promise<void> {
    const { segments, options } = this;
    if (segments.last.path === file) await this.rollBefore(Infinity);
    await this.sync();
    const at = segments.all().findIndex(({ path }) => path === file);
    const [segment, next] = [segments.all()[at], segments.all()[at + 1]];
    if (!segment || segment.isEmpty) return this.damage.forget(file);
    const truncated = new Error(`The log was truncated while ${file} was being repaired.`);
    if (!next) throw truncated;
    const replacement = {
      path: join(options.dir, `repaired${SPARE_SUFFIX}`),
      before: segment.before,
      end: next.before,
    };
    try {
      await write(replacement);
      const repaired = await readReplacement(options.files, replacement);
      await this.writer.change(async () => {
        if (!segments.has(segment) || segment.lastIndex !== replacement.end.index) return;
        await this.reads.replacing(segment, async () => {
          await options.files.rename(replacement.path, file);
          segment.adoptLayout(repaired);
        });
        await this.files.syncDirectory();
      }, NO_TRUNCATION);
      if (segment.header !== repaired.header) throw truncated;
    } finally {
      await unlinkIfExists(options.files, replacement.path);
    }
    await this.summaries.onRepaired(segment);
    this.damage.forget(file);
  }

  /** Updates the summaries of old segments. A call must end before the next one, and before the log is closed. */
  summarize(): Promise<void> {
    return this.summaries.update(this.options.scannedBytes);
  }

  /** Calls `onFatal` if the files of the log were deleted or replaced. Call this about once a second. */
  checkFileStillExists(): void {
    if (!this.closing) this.writer.checkFileStillExists();
  }

  /** Returns the segments that exist on the disk, oldest first. Retention uses this list to decide what to drop. */
  segmentViews(): SegmentView[] {
    return this.segments
      .all()
      .filter(({ isOnDisk }) => isOnDisk)
      .map(viewOf);
  }

  /**
   * Returns the segment that holds the record at `offset`. The segment is known as soon as the record is appended. See
   * OutcomeSegments.
   */
  segmentOfOffset(offset: number): Segment | undefined {
    return offset < this.nextOffset ? this.segments.ofOffset(offset) : undefined;
  }

  hasSegment(segment: Segment): boolean {
    return this.segments.has(segment);
  }

  /**
   * Clears {@link LogRecovery.lostAcknowledged} once Raft no longer has to take the loss into account, so that the loss
   * is not reported the next time the log is opened.
   */
  async clearRecordedLoss(): Promise<void> {
    this.assertOpen('to settle a loss');
    await this.writer.change(() => clearRecordedLoss(this.files), NO_TRUNCATION);
  }

  close(): Promise<void> {
    this.closing ??= this.closeFiles();
    return this.closing;
  }

  stats(): LogStats {
    const { fsyncs, batches, bytes } = this.writer;
    return { fsyncs, maintenanceFsyncs: this.files.syncs, batches, bytes, segments: this.segments.count };
  }

  private async closeFiles(): Promise<void> {
    try {
      await this.writer.settled();
    } finally {
      await this.writer.close();
      await this.reads.close();
      await this.files.close();
    }
  }

  private async removeOldest(segments: readonly Segment[]): Promise<void> {
    await this.reads.drop(segments);
    await this.files.removeOldest(segments);
  }

  private segmentFor(batch: BatchHeader): Segment {
    const { last } = this.segments;
    if (last.accepts(batch, this.options.segmentAge)) return last;
    const segment = this.planner.forBatch(this.end, last, batch);
    this.segments.push(segment);
    return segment;
  }

  private async truncateFile(segment: Segment, lastIndex: number): Promise<void> {
    const isEmpty = lastIndex < segment.firstIndex;
    const end = isEmpty ? SEGMENT_HEADER_BYTES : await this.reads.endOf(segment, lastIndex);
    await this.files.truncate(segment.path, end);
    segment.recordFileTruncation(lastIndex, end);
  }

  private onIndexDurable(index: number): void {
    this.lastDurableIndex = Math.max(this.lastDurableIndex, index);
    this.cache.shrink(this.lastDurableIndex);
  }

  /**
   * Returns the log boundary after entry `index`. The method is synchronous, because a truncation must take effect
   * immediately.
   */
  private boundaryAt(index: number): LogBoundary {
    const { before } = this.segments.first;
    if (index === before.index) return before;
    const inMemory = this.cache.get(index);
    return inMemory
      ? boundaryAfter(readHeader(inMemory))
      : readBoundarySync(this.options.files, this.segments.ofIndex(index)!, index);
  }

  private assertOpen(action: string): void {
    if (this.closing) throw new LogClosedError(action);
  }
}
