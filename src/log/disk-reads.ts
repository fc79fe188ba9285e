import { type FileSystem, isMissing, isUnreadable, type ReadableFile, readBytes } from '../platform/files';
import { messageOf } from '../platform/error-text';
import { OpenFiles } from '../platform/open-files';
import type { BatchHeader } from './batch';
import { type LogDamage, LogDamageError, LogRangeError } from './log-errors';
import type { Segment } from './segment';
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from './segment-header';
import { SegmentReader } from './segment-reader';
import { scanSegment } from './segment-scan';

const MAX_OPEN_FILES = 16;

/** Maximum size of a single read. */
const MAX_READ_BYTES = 16 * 1024 * 1024;

/** Tracks which entries are dropped from the log while a read is in progress. */
interface ActiveRead {
  /** Entries after this index were truncated. */
  lastIndex: number;
  /** Entries before this index were dropped because a snapshot covers them. */
  firstIndex: number;
}

/**
 * Reads from segment files, which may be truncated or removed concurrently. A read either returns entries that were in
 * the log when the read began, or fails.
 */
export class DiskReads {
  private readonly openFiles: OpenFiles;
  private readonly activeReads = new Set<ActiveRead>();
  private replacement: { readonly segment: Segment; readonly done: Promise<unknown> } | undefined;

  /**
   * Creates the reader of a log's segments.
   * @param onDamage awaited whenever corruption is found, before the error is thrown and may end the process
   */
  constructor(
    files: FileSystem,
    private readonly onDamage: (error: LogDamageError, segment: Segment) => Promise<void>,
  ) {
    this.openFiles = new OpenFiles(files, MAX_OPEN_FILES);
  }

  /**
   * Reads batches from one segment, starting at index `from` and ending no later than index `upTo`.
   * @throws LogRangeError, LogDamageError
   */
  read(segment: Segment, from: number, upTo: number, maxBytes: number): Promise<Buffer[]> {
    const byteLimit = Math.min(maxBytes, MAX_READ_BYTES);
    return this.trackRead(segment, from, async (activeRead) => {
      for (;;) {
        const last = Math.min(upTo, activeRead.lastIndex);
        try {
          const batches = await this.openFiles.use(segment, (file) =>
            new SegmentReader(segment, file, byteLimit).read(from, last, byteLimit),
          );
          return batches.slice(0, Math.max(0, activeRead.lastIndex - from + 1));
        } catch (error) {
          // If a concurrent truncation removed only the end of the requested range, read the remaining part again.
          if (activeRead.lastIndex < from || activeRead.lastIndex >= last) throw error;
        }
      }
    });
  }

  /**
   * Searches a segment for a batch.
   * @throws LogRangeError, LogDamageError
   */
  async find<T extends Pick<BatchHeader, 'index'>>(
    segment: Segment,
    search: (reader: SegmentReader) => Promise<T>,
  ): Promise<T> {
    return this.trackRead(segment, segment.firstIndex, async (activeRead) => {
      const found = await this.openFiles.use(segment, (file) => search(new SegmentReader(segment, file, 0)));
      if (found.index > activeRead.lastIndex) throw truncatedError(found.index);
      return found;
    });
  }

  /**
   * Verifies all flush marks, all checksums and the hash chain of a complete segment. Does nothing if the segment has
   * been dropped.
   * @param file the segment's file, whose reads set the speed
   * @throws LogDamageError
   */
  async verify(segment: Segment, durableIndex: number, file: ReadableFile): Promise<void> {
    const { firstIndex } = segment;
    const lastIndex = Math.min(segment.lastIndex, durableIndex);
    try {
      await this.trackRead(segment, firstIndex, async (activeRead) => {
        const { header, position: size } = segment;
        const stored = decodeSegmentHeader(await readBytes(file, 0, SEGMENT_HEADER_BYTES));
        if (typeof stored === 'string' || !stored.id.equals(header.id)) {
          const damage = { file: segment.path, position: 0, fromIndex: firstIndex, toIndex: firstIndex };
          throw new LogDamageError(damage, 'The header of a segment cannot be read.');
        }
        const scan = await scanSegment({ file, size, header, hashes: false, onBatch: () => undefined });
        const { index } = scan.end;
        if (index >= Math.min(lastIndex, activeRead.lastIndex)) return;
        throw new LogDamageError(
          { file: segment.path, position: scan.endPosition, fromIndex: index + 1, toIndex: lastIndex },
          scan.problem ?? `The segment ends with entry ${index} instead of ${lastIndex}.`,
        );
      });
    } catch (error) {
      if (!(error instanceof LogRangeError)) throw error;
    }
  }

  /**
   * Finds the end of a batch.
   * @returns where the batch ends in the file, in bytes
   */
  endOf(segment: Segment, index: number): Promise<number> {
    return this.openFiles.use(segment, (file) => new SegmentReader(segment, file, 0).endOf(index));
  }

  /**
   * Tells reads in progress that the entries after `lastIndex` were truncated. New entries may have replaced the
   * truncated entries.
   */
  truncatedTo(lastIndex: number): void {
    for (const activeRead of this.activeReads) activeRead.lastIndex = Math.min(activeRead.lastIndex, lastIndex);
  }

  /** Tells reads in progress that the log now begins with `firstIndex`. */
  compactedTo(firstIndex: number): void {
    for (const activeRead of this.activeReads) activeRead.firstIndex = Math.max(activeRead.firstIndex, firstIndex);
  }

  /** Runs `replace`, which gives a segment a new file and a new header. Reads that overlap with it are repeated. */
  async replacing(segment: Segment, replace: () => Promise<void>): Promise<void> {
    const done = replace().then(() => this.openFiles.drop(segment));
    this.replacement = { segment, done: Promise.allSettled([done]) };
    await done.finally(() => (this.replacement = undefined));
  }

  /** Repeats a read that may have combined the positions in one file with the bytes of its replacement. */
  private async withOneLayout<T>(segment: Segment, read: () => Promise<T>): Promise<T> {
    for (;;) {
      if (this.replacement?.segment === segment) await this.replacement.done;
      const { header } = segment;
      const result = read();
      await Promise.allSettled([result]);
      if (segment.header === header && this.replacement?.segment !== segment) return result;
    }
  }

  async drop(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) await this.openFiles.drop(segment);
  }

  close(): Promise<void> {
    return this.openFiles.dropAll();
  }

  private async trackRead<T>(segment: Segment, from: number, use: (activeRead: ActiveRead) => Promise<T>): Promise<T> {
    const activeRead: ActiveRead = { lastIndex: Number.MAX_SAFE_INTEGER, firstIndex: 0 };
    this.activeReads.add(activeRead);
    try {
      const result = await this.withOneLayout(segment, () => use(activeRead));
      if (activeRead.lastIndex < from) throw truncatedError(from);
      return result;
    } catch (error) {
      if (activeRead.lastIndex < from) throw truncatedError(from, error);
      if (activeRead.firstIndex > from) throw compactedError(from, activeRead.firstIndex, error);
      if (isMissing(error) && activeRead.lastIndex < Number.MAX_SAFE_INTEGER) throw truncatedError(from, error);
      const damage = asDamage(error, segment, from);
      if (damage instanceof LogDamageError) await this.onDamage(damage, segment);
      throw damage;
    } finally {
      this.activeReads.delete(activeRead);
    }
  }
}

/**
 * Converts the error for an unreadable sector or a missing file to a LogDamageError.
 */
function asDamage(error: unknown, segment: Segment, from: number): unknown {
  if (!isUnreadable(error) && !isMissing(error)) return error;
  const position = segment.index.positionOfIndex(from) ?? SEGMENT_HEADER_BYTES;
  return new LogDamageError({ file: segment.path, position, fromIndex: from, toIndex: from }, messageOf(error));
}

export function compactedError(from: number, firstIndex: number, cause?: unknown): LogRangeError {
  return new LogRangeError('compacted', `Entry ${from} was dropped: the log begins with ${firstIndex}.`, { cause });
}

function truncatedError(from: number, cause?: unknown): LogRangeError {
  return new LogRangeError('truncated', `Entry ${from} was truncated while it was read.`, { cause });
}

/**
 * Maximum number of corrupt locations to remember. A remembered location is reported only once. Beyond this limit, some
 * locations are reported more than once.
 */
const MAX_KNOWN_LOCATIONS = 1024;

export type DamageListener = (damage: LogDamage, error: LogDamageError) => void;

/**
 * Collects the corruption that is found while the log is open, whether by readers, by replication or by the scrub (the
 * background check of the log).
 */
export class DamageMonitor {
  /** Waits for the repair of a segment, and resolves to whether it succeeded. */
  awaitRepair: (file: string) => Promise<boolean> = () => Promise.resolve(false);
  private locationCount = 0;
  private readonly knownLocations = new Set<string>();
  private readonly listeners = new Set<DamageListener>();

  /** Number of corrupt locations found since the log was opened. */
  get count(): number {
    return this.locationCount;
  }

  /**
   * Calls the listener once for each corrupt location.
   * @returns a function that ends the subscription
   */
  subscribe(listener: DamageListener): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Lets new damage at the same places of a repaired file be reported. */
  forget(file: string): void {
    for (const location of this.knownLocations)
      if (location.startsWith(`${file}:`)) this.knownLocations.delete(location);
  }

  report(error: LogDamageError): void {
    const { damage } = error;
    const location = `${damage.file}:${damage.position}:${damage.fromIndex}`;
    if (this.knownLocations.has(location)) return;
    if (this.knownLocations.size >= MAX_KNOWN_LOCATIONS) this.knownLocations.clear();
    this.knownLocations.add(location);
    this.locationCount += 1;
    for (const listener of this.listeners) listener(damage, error);
  }
}
