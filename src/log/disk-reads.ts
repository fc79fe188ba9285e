import { type FileSystem, FileSystemError, isMissing, type RandomAccessFile } from '../platform/files';
import { OpenFiles } from '../platform/open-files';
import type { BatchHeader } from './batch';
import { type LogDamage, LogDamageError, LogRangeError } from './log-errors';
import type { Segment } from './segment';
import { SEGMENT_HEADER_BYTES } from './segment-header';
import { SegmentReader } from './segment-reader';
import { type Scan, scanSegment } from './segment-scan';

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
   * @param throttle awaited before each step; a step reads 1 MiB, or one batch if that is larger
   * @throws LogDamageError
   */
  async verify(segment: Segment, durableIndex: number, throttle: () => Promise<void>): Promise<void> {
    const { firstIndex } = segment;
    const lastIndex = Math.min(segment.lastIndex, durableIndex);
    try {
      await this.trackRead(segment, firstIndex, async (activeRead) => {
        const scan = await this.openFiles.use(segment, (file) => scanThrottled(segment, file, throttle));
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
      const result = await use(activeRead);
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
 * Converts a read I/O error to a LogDamageError, because an unreadable sector loses data just as a corrupt one does.
 */
function asDamage(error: unknown, segment: Segment, from: number): unknown {
  if (!(error instanceof FileSystemError) || error.code !== 'EIO' || error.operation !== 'read') return error;
  const position = segment.index.positionOfIndex(from) ?? SEGMENT_HEADER_BYTES;
  return new LogDamageError({ file: segment.path, position, fromIndex: from, toIndex: from }, error.message);
}

async function scanThrottled(segment: Segment, file: RandomAccessFile, throttle: () => Promise<void>): Promise<Scan> {
  const read = async (into: Buffer, position: number): Promise<number> => {
    await throttle();
    return file.read(into, position);
  };
  return scanSegment({
    file: { path: file.path, read },
    size: segment.file.capacity,
    header: segment.header,
    hashes: false,
    onBatch: () => undefined,
  });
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
