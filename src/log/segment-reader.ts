/**
 * Finds and reads batches in a segment. A search starts at a position from the sparse index, and then skips from one
 * batch header to the next. It follows the hash chain from there, because an intact batch may have been meant for another log.
 */
import type { FileSystem, RandomAccessFile } from '../platform/files';
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  BatchFormatError,
  type BatchHeader,
  checkBatch,
  MAX_PAYLOAD_BYTES,
  readHeader,
} from './batch';
import { boundaryAfter } from './continuity';
import { FLUSH_MARK_BYTES, nextMarkPosition, readFlushMark } from './flush-mark';
import { LogDamageError } from './log-errors';
import type { LogBoundary } from './log-store';
import { hashPrefixOf, type IndexedBatch, type Segment } from './segment';
import { SEGMENT_HEADER_BYTES } from './segment-header';
import { SegmentWindow } from './segment-window';

/**
 * The most bytes that a search has to scan to get from a position in the sparse index to the wanted batch. This
 * includes batch headers and a flush mark.
 */
const MAX_SEEK_BYTES = 65 * 1024;

export class SegmentReader {
  private readonly window: SegmentWindow;

  /**
   * Creates a reader for one segment.
   * @param expectedBytes approximate number of bytes that will be read
   */
  constructor(
    private readonly segment: Segment,
    file: RandomAccessFile,
    expectedBytes: number,
  ) {
    const step = Math.min(MAX_PAYLOAD_BYTES, expectedBytes) + MAX_SEEK_BYTES;
    this.window = new SegmentWindow(file, segment.position, true, step);
  }

  /**
   * Reads the batch at index `from`. Also reads the following batches, up to index `upTo`, as long as the total size
   * fits into `maxBytes`.
   * @returns views of memory that is not reused
   * @throws LogDamageError if the batches are not in the file as they were written
   */
  async read(from: number, upTo: number, maxBytes: number): Promise<Buffer[]> {
    const batches: Buffer[] = [];
    let bytes = 0;
    const chain = new ChainWalk(this.segment, this.segment.index.beforeIndex(from));
    let at = chain.start;
    for (let index = from; index <= upTo; index++) {
      const { header, position } = await this.find(
        at,
        chain.until((h) => h.index >= index),
        index,
      );
      bytes += header.length;
      if (batches.length > 0 && bytes > maxBytes) break;
      batches.push(await this.readVerified(position, header, index));
      at = position + header.length;
    }
    return batches;
  }

  /** Returns the header of the batch that contains the record, which must be in this segment. */
  async atOffset(offset: number): Promise<BatchHeader> {
    const chain = new ChainWalk(this.segment, this.segment.index.beforeOffset(offset));
    const isWanted = chain.until((h) => h.baseOffset + h.count > offset);
    const { header } = await this.find(chain.start, isWanted, this.segment.lastIndex);
    return header;
  }

  /** Returns the byte position at which the batch at `index` ends. */
  async endOf(index: number): Promise<number> {
    const chain = new ChainWalk(this.segment, this.segment.index.beforeIndex(index));
    const { header, position } = await this.find(
      chain.start,
      chain.until((h) => h.index >= index),
      index,
    );
    return position + header.length;
  }

  /** Finds the first batch at or after position `at` for which `test` is true. Such a batch must exist. */
  private async find(at: number, test: BatchTest, wantedIndex: number): Promise<FoundBatch> {
    for (let position = at; ;) {
      const bytes = await this.window.upTo(position, MAX_SEEK_BYTES);
      const found = withDamageContext(this.segment, position, wantedIndex, () =>
        walkToBatch(bytes, position, this.segment.header.id, test),
      );
      if ('header' in found) return found;
      if (found.position === position)
        throw damageError(this.segment, position, wantedIndex, 'The segment is too short.');
      position = found.position;
    }
  }

  private async readVerified(position: number, header: BatchHeader, wantedIndex: number): Promise<Buffer> {
    if (header.index !== wantedIndex) {
      const description = `Entry ${header.index} was found instead of entry ${wantedIndex}.`;
      throw damageError(this.segment, position, wantedIndex, description);
    }
    const batch = await this.window.view(position, header.length);
    if (!batch) throw damageError(this.segment, position, wantedIndex, 'The file ends within a batch.');
    withDamageContext(this.segment, position, wantedIndex, () => checkBatch(batch));
    return batch;
  }
}

/** Checks that the batches of a search continue from the indexed batch at which it begins. */
class ChainWalk {
  readonly start: number;
  private previousHash: Buffer | undefined;

  constructor(
    segment: Segment,
    private readonly first: IndexedBatch | undefined,
  ) {
    this.start = first?.position ?? SEGMENT_HEADER_BYTES;
    this.previousHash = first ? undefined : segment.before.hash;
  }

  /** Returns a test for `walkToBatch` that throws BrokenWalkError for a batch outside the chain. */
  until(isWanted: (header: BatchHeader) => boolean): BatchTest {
    return (header, position) => {
      const belongs = this.previousHash?.equals(header.previousHash) ?? hashPrefixOf(header) === this.first?.hashPrefix;
      if (!belongs)
        throw new BrokenWalkError(position, `The batch at byte ${position} does not continue the hash chain.`);
      this.previousHash = header.hash;
      return isWanted(header);
    };
  }
}

type BatchTest = (header: BatchHeader, position: number) => boolean;

/**
 * Returns the log boundary after entry `index`. The function is synchronous, because a truncation must take effect
 * immediately. It reads at most {@link MAX_SEEK_BYTES} bytes, and is needed only if the entry is no longer in memory.
 */
export function readBoundarySync(files: FileSystem, segment: Segment, index: number): LogBoundary {
  const chain = new ChainWalk(segment, segment.index.beforeIndex(index));
  const { start } = chain;
  const buffer = Buffer.alloc(MAX_SEEK_BYTES);
  const bytes = buffer.subarray(0, files.readSync(segment.path, buffer, start));
  const found = withDamageContext(segment, start, index, () =>
    walkToBatch(
      bytes,
      start,
      segment.header.id,
      chain.until((h) => h.index >= index),
    ),
  );
  if ('header' in found && found.header.index === index) return boundaryAfter(found.header);
  throw damageError(segment, start, index, 'The header of the entry was not found.');
}

/** Converts a format error into a LogDamageError that names the file and the entry. */
function withDamageContext<T>(segment: Segment, position: number, wantedIndex: number, operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    if (error instanceof BrokenWalkError) throw damageError(segment, error.position, wantedIndex, error.message);
    if (error instanceof BatchFormatError) throw damageError(segment, position, wantedIndex, error.message);
    throw error;
  }
}

function damageError(segment: Segment, position: number, wantedIndex: number, description: string): LogDamageError {
  return new LogDamageError(
    { file: segment.path, position, fromIndex: wantedIndex, toIndex: wantedIndex },
    description,
  );
}

export interface FoundBatch {
  readonly header: BatchHeader;
  /** Position in the file, in bytes. */
  readonly position: number;
}

/** The search ran out of data and needs more bytes, starting at `position`. */
export interface PausedWalk {
  readonly position: number;
}

/** Thrown if there should be a batch or a flush mark of this log at `position`, but there is none. */
export class BrokenWalkError extends Error {
  override readonly name = 'BrokenWalkError';

  constructor(
    readonly position: number,
    message = `There is neither a batch nor a flush mark at byte ${position}.`,
  ) {
    super(message);
  }
}

/**
 * Searches for a batch by skipping from header to header.
 * @param bytes the contents of the file from `start` on. `start` must be the start of a batch or a flush mark, or the
 * end of a flush.
 * @param test true for the wanted batch and all later ones
 * @throws BrokenWalkError, BatchFormatError
 */
export function walkToBatch(bytes: Buffer, start: number, segmentId: Buffer, test: BatchTest): FoundBatch | PausedWalk {
  let at = 0;
  for (;;) {
    // Batches are contiguous within a flush. The end of a flush is followed by zero padding and the next flush mark.
    if (bytes.length - at < BATCH_HEADER_BYTES) return { position: start + at };
    if (bytes.readUInt32LE(at) === BATCH_MAGIC) {
      const header = readHeader(bytes, at);
      if (test(header, start + at)) return { header, position: start + at };
      at += header.length;
    } else {
      const markAt = nextMarkPosition(start + at) - start;
      if (bytes.length - markAt < FLUSH_MARK_BYTES) return { position: start + at };
      if (!readFlushMark(bytes, markAt, segmentId, start + markAt)) throw new BrokenWalkError(start + markAt);
      at = markAt + FLUSH_MARK_BYTES;
    }
  }
}
