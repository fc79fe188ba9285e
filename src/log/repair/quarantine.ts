/**
 * Quarantines segments that cannot be repaired. They are renamed rather than deleted, because some of their contents
 * may still be useful.
 */
import { join } from 'node:path';
import { type FileSystem, type ReadableFile, listIfExists, readBytes } from '../../platform/files';
import { withSalvagedFile } from '../../platform/salvaged-file';
import { BATCH_HEADER_BYTES, BATCH_MAGIC } from '../batch';
import { FLUSH_MARK_BYTES, FLUSH_MARK_MAGIC, isAllZero, readFlushMark, SEGMENT_ID_BYTES } from '../flush-mark';
import { recordedLoss, recordLoss } from '../lost-entries';
import { OUTCOMES_SUFFIX, RESET_MARKER_FILE, SegmentFiles } from '../segment-files';
import { decodeSegmentHeader, firstIndexOf, SEGMENT_HEADER_BYTES } from '../segment-header';
import { intactBatchAt, SegmentWindow } from '../segment-window';

export const QUARANTINED_NAME_PATTERN = /\.damaged-(\d+)$/;

export interface QuarantineOptions {
  /** Folder of the log, which must not be open. */
  readonly dir: string;
  readonly files: FileSystem;
  readonly group: number;
  /** First index of the first segment to quarantine. All later segments are quarantined too. */
  readonly fromIndex: number;
  /** Entries up to this index may have been acknowledged and are lost now. See `highestIndexIn`. */
  readonly lostIndex: number;
}

/**
 * Renames the segments to `<segment>.damaged-<n>`, which shortens the log. The possible loss is recorded first. If a
 * crash interrupts this, some of the segments are still in place and the call can be repeated.
 * @returns the new names, newest segment first
 */
export async function quarantineSegments(options: QuarantineOptions): Promise<string[]> {
  const { dir, files, group, fromIndex, lostIndex } = options;
  const segments = new SegmentFiles(files, dir, group);
  await recordLoss(segments, lostIndex);
  const names = await files.list(dir);
  const namesToQuarantine = names.filter(
    (name) => name === RESET_MARKER_FILE || (firstIndexOf(name) ?? 0) >= fromIndex,
  );
  return renameSegments(segments, namesToQuarantine.sort(byFirstIndex).reverse(), names);
}

/**
 * Renames the segments up to a damaged one, oldest first, if a snapshot at `coveredIndex` covers them all. That loses
 * nothing that the node has acknowledged.
 * @returns the new names, or none if the snapshot does not cover the damaged segment
 */
export async function quarantineCoveredSegments(
  { dir, files, group }: Pick<QuarantineOptions, 'dir' | 'files' | 'group'>,
  damagedFirstIndex: number,
  coveredIndex: number,
): Promise<string[]> {
  const names = await files.list(dir);
  const nextFirstIndex = names.map(firstIndexOf).find((index) => index !== undefined && index > damagedFirstIndex);
  if (nextFirstIndex === undefined || nextFirstIndex > coveredIndex + 1) return [];
  const segments = new SegmentFiles(files, dir, group);
  const covered = names.filter((name) => (firstIndexOf(name) ?? Infinity) < nextFirstIndex);
  return renameSegments(segments, covered, names);
}

/** @param names all files in the folder */
async function renameSegments(
  segments: SegmentFiles,
  namesToQuarantine: readonly string[],
  names: readonly string[],
): Promise<string[]> {
  const dir = segments.directory;
  const number = Math.max(0, ...names.map((name) => Number(QUARANTINED_NAME_PATTERN.exec(name)?.[1] ?? 0))) + 1;
  const quarantinedNames: string[] = [];
  for (const name of namesToQuarantine) {
    // Rename the segment's outcomes file too. Otherwise it could be mistaken for the outcomes file of a later segment
    // with the same name.
    const quarantinedName = `${name}.damaged-${number}`;
    if (names.includes(name + OUTCOMES_SUFFIX))
      await segments.rename(join(dir, name + OUTCOMES_SUFFIX), join(dir, quarantinedName + OUTCOMES_SUFFIX));
    await segments.rename(join(dir, name), join(dir, quarantinedName));
    quarantinedNames.push(quarantinedName);
  }
  await segments.close();
  return quarantinedNames;
}

/**
 * Orders segment files by their first index. The new segment of an interrupted reset sorts as the newest file. Once
 * that segment is removed, the old segments form the log again.
 */
function byFirstIndex(a: string, b: string): number {
  return (firstIndexOf(a) ?? Infinity) - (firstIndexOf(b) ?? Infinity);
}

const STEP_BYTES = 64 * 1024;
const ALIGNMENT = 8;
const MARK_ID_AT = 8;
/** The size that is assumed for a segment whose header is cut off. */
const MAX_SEGMENT_BYTES = 2 ** 32;

/**
 * Estimates the highest index that a damaged log may have contained.
 * @returns an upper bound for the index of the log's last entry: the index of the last intact batch or flush mark, plus
 * the number of batches that would fit into the unreadable bytes after it; 0 if there are no entries
 */
export async function highestIndexIn(files: FileSystem, directory: string): Promise<number> {
  const names = await listIfExists(files, directory);
  const segments = names.flatMap((name) => {
    const firstIndex = firstIndexOf(name);
    return firstIndex === undefined ? [] : [{ path: join(directory, name), firstIndex }];
  });
  const last = segments.sort((a, b) => a.firstIndex - b.firstIndex).at(-1);
  const recordedLostIndex = recordedLoss(names) ?? 0;
  if (!last) return recordedLostIndex;
  // All earlier segments were complete before the last one was created.
  return withSalvagedFile(files, last.path, async (file) =>
    Math.max(
      recordedLostIndex,
      (await new HighestIndexScanner(file, await file.size(), last.firstIndex - 1).highest()) +
        (await entriesCutOff(file)),
    ),
  );
}

/** Returns an upper bound for the number of entries in the missing end of a segment's file, or 0 if it has its full size. */
export async function entriesCutOff(file: ReadableFile): Promise<number> {
  const size = await file.size();
  if (size < SEGMENT_HEADER_BYTES) return Math.ceil(MAX_SEGMENT_BYTES / BATCH_HEADER_BYTES);
  const header = decodeSegmentHeader(await readBytes(file, 0, SEGMENT_HEADER_BYTES));
  return typeof header === 'string' ? 0 : Math.ceil(Math.max(0, header.fileBytes - size) / BATCH_HEADER_BYTES);
}

class HighestIndexScanner {
  private readonly scanWindow: SegmentWindow;
  private readonly candidateWindow: SegmentWindow;
  /** Position after the last good batch or mark. */
  private validEnd = SEGMENT_HEADER_BYTES;
  private nonZeroEnd = 0;

  constructor(
    file: ReadableFile,
    private readonly size: number,
    private index: number,
  ) {
    this.scanWindow = new SegmentWindow(file, size, false);
    this.candidateWindow = new SegmentWindow(file, size, false, STEP_BYTES);
  }

  async highest(): Promise<number> {
    for (let start = 0; start < this.size; start += STEP_BYTES) {
      const bytes = await this.scanWindow.upTo(start, STEP_BYTES);
      if (isAllZero(bytes, 0, bytes.length)) continue;
      this.nonZeroEnd = start + findEndOfNonZeroBytes(bytes);
      for (let at = 0; at + 4 <= bytes.length; at += ALIGNMENT) {
        if (start + at < this.validEnd) continue;
        const magic = bytes.readUInt32LE(at);
        if (magic === BATCH_MAGIC) await this.visitBatch(start + at);
        else if (magic === FLUSH_MARK_MAGIC) this.visitMark(bytes, at, start + at);
      }
    }
    const unreadableBytes = Math.max(0, this.nonZeroEnd - this.validEnd);
    return this.index + Math.ceil(unreadableBytes / BATCH_HEADER_BYTES);
  }

  private async visitBatch(at: number): Promise<void> {
    const header = await intactBatchAt(this.candidateWindow, at);
    if (!header) return;
    this.index = Math.max(this.index, header.index);
    this.validEnd = at + header.length;
  }

  /**
   * Checks for a flush mark at this position. A mark says how many entries follow it, even if those entries are
   * unreadable. A mark with any segment id is accepted.
   */
  private visitMark(bytes: Buffer, at: number, position: number): void {
    const id = bytes.subarray(at + MARK_ID_AT, at + MARK_ID_AT + SEGMENT_ID_BYTES);
    const mark = bytes.length - at < FLUSH_MARK_BYTES ? undefined : readFlushMark(bytes, at, id, position);
    if (!mark) return;
    this.index = Math.max(this.index, mark.firstIndex + mark.batches - 1);
    this.validEnd = position + FLUSH_MARK_BYTES;
  }
}

/** Returns the position after the last byte that is not zero. */
function findEndOfNonZeroBytes(bytes: Buffer): number {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return end;
}
