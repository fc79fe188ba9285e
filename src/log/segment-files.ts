/**
 * Creates and removes the files of a log. Crash safety depends on the order of these operations:
 * - A segment is preallocated, given its header and synced under a temporary name. Its unwritten part reads as zeros.
 *   It is then renamed, so a `.log` file is always complete.
 * - Every change to the directory is synced before the next one, so a power loss preserves a prefix of the changes.
 * - A reset is committed by a single rename. If the reset is interrupted after that rename, the reset is completed when
 *   the log is opened.
 * - If the disk is full, creating a segment waits for free space. Nothing depends on the file until it has its final
 *   name, so after an error the file is deleted and created again.
 */

import { randomBytes } from 'node:crypto';
import { basename, join } from 'node:path';
import type { FreeSpaceMonitor } from '../platform/disk-space';
import {
  allocate,
  type FileSystem,
  FileSystemError,
  isDiskFull,
  type RandomAccessFile,
  readBytes,
  unlinkIfExists,
  withFile,
} from '../platform/files';
import { SEGMENT_ID_BYTES } from './flush-mark';
import { LogDamageError } from './log-errors';
import type { LogBoundary } from './log-store';
import type { Segment, SegmentFile } from './segment';
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  firstIndexOf,
  SEGMENT_HEADER_BYTES,
  SEGMENT_SUFFIX,
  segmentName,
} from './segment-header';

/**
 * Suffix of a file that is preallocated for the next segment. Leftover files with this suffix are deleted when the log
 * is opened.
 */
export const SPARE_SUFFIX = '.spare';

/** Temporary name of the new segment during a reset. Once a file has this name, the old segments must be removed. */
export const RESET_MARKER_FILE = 'reset.pending';

export const OUTCOMES_SUFFIX = '.outcomes';
export const SUMMARY_SUFFIX = '.summary';

interface Spare {
  readonly file: RandomAccessFile;
  readonly bytes: number;
}

export class SegmentFiles {
  /** The number of fsyncs, not counting the fsyncs that make appended batches durable. */
  syncs = 0;
  private spare: Promise<Spare | undefined> | undefined;
  private spareCount = 0;
  private stopped = false;
  private space: FreeSpaceMonitor | undefined;
  private runWhileWaitingForSpace = (spaceAvailable: Promise<void>): Promise<void> => spaceAvailable;

  constructor(
    readonly files: FileSystem,
    readonly directory: string,
    private readonly group: number,
    /** Keeps the temporary files of a repair apart from those of the open log. */
    private readonly sparePrefix = '',
  ) {}

  /**
   * Makes the creation of new segments wait while the disk is full. Before this call, while the log is being opened, a
   * full disk is an error.
   * @param runWhileWaitingForSpace called with the promise of each wait; must resolve when the wait is over
   */
  enableWaitingForSpace(
    space: FreeSpaceMonitor | undefined,
    runWhileWaitingForSpace: (spaceAvailable: Promise<void>) => Promise<void>,
  ): void {
    this.space = space;
    this.runWhileWaitingForSpace = runWhileWaitingForSpace;
  }

  /** Describes a new segment that begins after `before`. Does not create its file yet. */
  plan(before: LogBoundary, capacity: number): SegmentFile {
    const path = join(this.directory, segmentName(before.index + 1));
    return {
      path,
      header: { group: this.group, id: randomBytes(SEGMENT_ID_BYTES), before, fileBytes: capacity },
      capacity,
    };
  }

  /**
   * Starts preallocating a file for the next segment, unless that would use the disk's reserve. Errors are ignored,
   * because the file is created again when it is needed, and by then the cause of the error may be gone.
   * @param forLargeBatches reserve the space without writing zeros. Small writes to such a file take twice as long, but
   * with large batches, writing the zeros would be half of the total work.
   */
  prepareSpare(bytes: number, forLargeBatches = false): void {
    if (this.spare || this.stopped) return;
    this.spare = this.createSpareIfSpace(bytes, forLargeBatches);
    this.spare.catch(() => undefined);
  }

  /** Creates the file of a segment and opens it for writing. Replaces an empty segment of the same name. */
  async create(segment: SegmentFile): Promise<RandomAccessFile> {
    await this.install(segment, segment.path);
    return this.files.open(segment.path, 'update');
  }

  /** Atomically replaces a segment's file. After a power loss, the file has either its old or its new contents. */
  async replace(segment: SegmentFile, fill: (file: RandomAccessFile) => Promise<void>): Promise<void> {
    await this.install(segment, segment.path, fill);
  }

  /** Removes segments one by one in the given order, so that there is never a gap between the remaining segments. */
  async remove(segments: readonly Segment[]): Promise<void> {
    for (const { path } of segments) await this.removeSegment(path);
  }

  /**
   * Removes the oldest segments, in order. A snapshot covers their records, so a replay would not write the outcomes of
   * those records again. Each outcomes file is therefore removed after its segment. If power is lost in between,
   * recovery removes the orphaned outcomes file.
   */
  async removeOldest(segments: readonly Pick<Segment, 'path'>[]): Promise<void> {
    for (const { path } of segments) {
      await this.removeFile(path);
      await this.removeOutcomes(path);
    }
  }

  /**
   * Frees space for a reset on a full disk, by removing the segments that the snapshot covers. The last segment is
   * always kept.
   */
  private async removeCoveredSegments(upTo: number): Promise<void> {
    const names = (await this.files.list(this.directory)).filter((name) => firstIndexOf(name) !== undefined);
    const isCovered = (_: string, at: number): boolean => (firstIndexOf(names[at + 1] ?? '') ?? Infinity) <= upTo + 1;
    await this.removeOldest(names.filter(isCovered).map((name) => ({ path: join(this.directory, name) })));
  }

  /**
   * Truncates a segment to `bytes`, durably. The new size is written to the header first. The order matters because
   * opening the log truncates a file that is longer than its header says, but treats a shorter file as damaged.
   */
  async truncate(path: string, bytes: number): Promise<void> {
    await withFile(this.files, path, 'update', async (file) => {
      const header = decodeSegmentHeader(await readBytes(file, 0, SEGMENT_HEADER_BYTES));
      if (typeof header === 'string') throw headerDamageError(path);
      if (header.fileBytes !== bytes) {
        await file.write([encodeSegmentHeader({ ...header, fileBytes: bytes })], 0);
        await file.datasync();
        this.syncs += 1;
      }
      await file.truncate(bytes);
      await file.sync();
      this.syncs += 1;
    });
  }

  /**
   * Replaces all segments with `segment`. After a power loss, the disk holds either the old segments or the new
   * segment. If the disk was full, all old segments except the last may already have been removed.
   */
  async restart(segment: SegmentFile): Promise<RandomAccessFile> {
    const path = join(this.directory, RESET_MARKER_FILE);
    await this.install(segment, path, undefined, () => this.removeCoveredSegments(segment.header.before.index));
    await this.finishReset(segment.path);
    return this.files.open(segment.path, 'update');
  }

  /** Completes a reset, once the new segment's file has been renamed to {@link RESET_MARKER_FILE}. */
  async finishReset(path: string): Promise<void> {
    for (const name of await this.files.list(this.directory)) {
      if (firstIndexOf(name) !== undefined) await this.removeSegment(join(this.directory, name));
    }
    await this.rename(join(this.directory, RESET_MARKER_FILE), path);
  }

  /** Stops preparing files. */
  async close(): Promise<void> {
    this.stopped = true;
    const spare = await this.spare?.catch(() => undefined);
    await spare?.file.close();
  }

  async removeFile(path: string): Promise<void> {
    // Retention can reach a deleted segment before its repair does.
    await unlinkIfExists(this.files, path);
    await this.syncDirectory();
  }

  async rename(from: string, to: string): Promise<void> {
    await this.files.rename(from, to);
    await this.syncDirectory();
  }

  async syncDirectory(): Promise<void> {
    this.syncs += 1;
    await this.files.syncDirectory(this.directory);
  }

  /**
   * Removes a segment and its outcomes. The outcomes are removed first, because they could otherwise be mistaken for
   * the outcomes of a later segment with the same name.
   */
  private async removeSegment(path: string): Promise<void> {
    await this.removeOutcomes(path);
    await this.removeFile(path);
  }

  private async removeOutcomes(path: string): Promise<void> {
    const outcomesPath = path + OUTCOMES_SUFFIX;
    if (await this.files.exists(outcomesPath)) await this.removeFile(outcomesPath);
  }

  /** Creates a complete segment under its final name. If the disk is full, waits for free space. */
  private async install(
    segment: SegmentFile,
    path: string,
    fill?: (file: RandomAccessFile) => Promise<void>,
    freeSpace?: () => Promise<void>,
  ): Promise<void> {
    while (!(await this.tryInstall(segment, path, fill))) {
      await freeSpace?.();
      const space = this.space!;
      await this.runWhileWaitingForSpace(space.waitForSpace(segment.capacity + space.cleanupHeadroomBytes));
    }
    await this.syncDirectory();
  }

  /**
   * Makes one attempt to create a complete segment under its final name.
   * @returns false if the disk is full, in which case nothing was changed
   */
  private async tryInstall(
    segment: SegmentFile,
    path: string,
    fill?: (file: RandomAccessFile) => Promise<void>,
  ): Promise<boolean> {
    let prepared: string | undefined;
    try {
      prepared = await this.prepared(segment, fill);
      await this.files.rename(prepared, path);
      return true;
    } catch (error) {
      if (!this.space || !isDiskFull(error)) throw error;
      if (prepared !== undefined) await this.files.unlink(prepared);
      return false;
    }
  }

  /**
   * Creates a complete segment under a temporary name.
   * @returns the temporary path
   */
  private async prepared(segment: SegmentFile, fill?: (file: RandomAccessFile) => Promise<void>): Promise<string> {
    const { file } = await this.takeSpare(segment.capacity);
    return this.removeOnDiskFull(file, async () => {
      try {
        await file.write([encodeSegmentHeader(segment.header)], 0);
        await fill?.(file);
        await file.datasync();
        this.syncs += 1;
      } finally {
        await file.close();
      }
      return file.path;
    });
  }

  /** Runs `make`. If `make` fails because the disk is full, deletes the file to free its space. */
  private async removeOnDiskFull<T>(file: RandomAccessFile, make: () => Promise<T>): Promise<T> {
    try {
      return await make();
    } catch (error) {
      if (isDiskFull(error)) await this.files.unlink(file.path);
      throw error;
    }
  }

  /** Returns the preallocated spare file if there is one and its size is suitable. Otherwise creates a new file. */
  private async takeSpare(bytes: number): Promise<Spare> {
    const prepared = this.spare;
    this.spare = undefined;
    // If preallocation failed, the file is created again below, and this time errors are reported.
    const spare = await prepared?.catch(() => undefined);
    if (spare && spare.bytes >= bytes && spare.bytes <= 2 * bytes) return spare;
    if (spare) {
      await spare.file.close();
      await this.removeFile(spare.file.path);
    }
    await this.checkCleanupHeadroom(bytes);
    return this.createSpare(bytes);
  }

  /**
   * Checks that there is space for a new segment.
   * @throws FileSystemError with code ENOSPC if a new segment would use the headroom that is needed to remove old
   * segments
   */
  private async checkCleanupHeadroom(bytes: number): Promise<void> {
    const { space, directory } = this;
    if (!space || space.hasSpaceFor(bytes)) return;
    const availableBytes = await this.files.freeBytes(directory);
    if (availableBytes - bytes < space.cleanupHeadroomBytes)
      throw new FileSystemError('make a segment in', directory, 'ENOSPC');
  }

  /**
   * Creates a spare file if there is enough space. The log grows segment by segment, so this is a good time to measure
   * the free space.
   */
  private async createSpareIfSpace(bytes: number, forLargeBatches: boolean): Promise<Spare | undefined> {
    await this.space?.refresh();
    return this.space?.hasSpaceFor(bytes) === false ? undefined : this.createSpare(bytes, forLargeBatches);
  }

  private async createSpare(bytes: number, forLargeBatches = false): Promise<Spare> {
    this.spareCount += 1;
    const path = join(this.directory, `${this.sparePrefix}${this.spareCount}${SPARE_SUFFIX}`);
    await unlinkIfExists(this.files, path);
    const file = await this.files.open(path, 'create');
    return this.removeOnDiskFull(file, async () => {
      try {
        if (forLargeBatches && (await this.files.reserve?.(path, bytes))) {
          await file.sync();
          this.syncs += 1;
        } else this.syncs += await allocate(file, 0, bytes, () => this.stopped);
        return { file, bytes };
      } catch (error) {
        await file.close();
        throw error;
      }
    });
  }
}

/** Whether a file contains the outcomes or the summary of a segment that no longer exists. */
export function isOrphan(name: string, names: ReadonlySet<string>): boolean {
  return [OUTCOMES_SUFFIX, SUMMARY_SUFFIX].some(
    (suffix) => name.endsWith(SEGMENT_SUFFIX + suffix) && !names.has(name.slice(0, -suffix.length)),
  );
}

function headerDamageError(file: string): LogDamageError {
  const first = firstIndexOf(basename(file)) ?? 0;
  const description = 'A segment cannot be truncated, because its header cannot be read.';
  return new LogDamageError({ file, position: 0, fromIndex: first, toIndex: first }, description);
}
