/**
 * Repairs a corrupt segment by combining its intact batches with entries from another node. A batch has the same bytes
 * on every node and contains the hash of the previous batch, so a batch that fits between two intact batches must be
 * the original.
 */

import { join } from 'node:path';
import { type FileSystem, readBytes } from '../../platform/files';
import { readSalvaged, type SalvagedFile, withSalvagedFile } from '../../platform/salvaged-file';
import { type BatchHeader, BATCH_HEADER_BYTES, readHeader, verifyBatch } from '../batch';
import { continuityViolation, boundaryAfter, INITIAL_BOUNDARY } from '../continuity';
import {
  FLUSH_MARK_BYTES,
  isAllZero,
  nextMarkPosition,
  readFlushMark,
  SEGMENT_ID_BYTES,
  wasFlushMark,
  writeFlushMark,
} from '../flush-mark';
import { type LogDamage, LogDamageError } from '../log-errors';
import type { LogBoundary } from '../log-store';
import { recordLoss } from '../lost-entries';
import { entriesCutOff } from './quarantine';
import { Segment } from '../segment';
import { SegmentFiles } from '../segment-files';
import {
  type SegmentHeader,
  decodeSegmentHeader,
  firstIndexOf,
  SEGMENT_HEADER_BYTES,
  segmentName,
} from '../segment-header';
import { intactBatches } from './segment-salvage';
import { scanSegment } from '../segment-scan';
import { SegmentWindow } from '../segment-window';
import { keepCopy } from '../torn-files';

/** Describes the new file for a complete segment of an open log. See `SegmentedLog.replaceSegment`. */
export interface SegmentReplacement {
  readonly path: string;
  readonly before: LogBoundary;
  readonly end: LogBoundary;
}

export interface RepairOptions {
  /** Required if the log is open. The damaged file then stays as it is. */
  readonly replacement?: SegmentReplacement | undefined;
  /** Folder of the log. */
  readonly dir: string;
  readonly files: FileSystem;
  readonly group: number;
  /** The corruption reported by the error from `SegmentedLog.open`. */
  readonly damage: LogDamage;
  /** The entries from `damage.fromIndex` to `damage.toIndex`, from another node. */
  readonly batches: readonly Buffer[];
  /**
   * End of the log before the segment. Needed only if the header is damaged and the segment does not begin with entry
   * 1.
   */
  readonly before?: LogBoundary | undefined;
  /**
   * The given entries are committed up to this index. An entry whose hash is not confirmed by an intact batch in this
   * log is used only if it is committed. An uncommitted entry could come from another leader, and could then replace an
   * entry that this node has acknowledged.
   */
  readonly committed: number;
}

export type RepairRefusal =
  /** The given entries don't match the rest of the log, so this log contains entries that were never committed. */
  | 'differs'
  /** There is no proof that the given entries are the original ones. */
  | 'unproven'
  /** The header is damaged and `before` was not given. */
  | 'boundary_unknown'
  /** The damaged file is not a segment. */
  | 'no_segment';

/** Thrown if the given entries cannot repair the segment, and more entries would not help. Nothing was changed. */
export class RepairRefusedError extends Error {
  override readonly name = 'RepairRefusedError';

  constructor(
    readonly reason: RepairRefusal,
    message: string,
  ) {
    super(message);
  }
}

/**
 * Repairs the segment and keeps a copy of its damaged bytes. The log can then be opened again, which may find more
 * damage. After a power loss, the segment is either unchanged or fully repaired.
 * @throws LogDamageError if more entries are needed; the error says which ones
 * @throws RepairRefusedError if the given entries cannot be the missing ones
 * @throws BatchFormatError if a given batch is itself corrupt
 */
export async function repairSegment(options: RepairOptions): Promise<void> {
  const files = new SegmentFiles(options.files, options.dir, options.group, 'repair-');
  try {
    await withSalvagedFile(options.files, options.damage.file, async (source) =>
      new SegmentRepair(files, options, source, await source.size()).run(),
    );
  } finally {
    await files.close();
  }
}

/** Verifies the new file of a segment, and returns the positions of its entries. */
export function readReplacement(files: FileSystem, { path, end }: SegmentReplacement): Promise<Segment> {
  return withSalvagedFile(files, path, async (file) => {
    const header = decodeSegmentHeader(await readBytes(file, 0, SEGMENT_HEADER_BYTES));
    if (typeof header !== 'string') {
      const segment = new Segment({ path, header, capacity: header.fileBytes });
      const onBatch = segment.index.add.bind(segment.index);
      const scan = await scanSegment({ file, size: header.fileBytes, header, hashes: true, onBatch });
      segment.recordFlush(scan.endPosition, 0, 0);
      if (scan.end.hash.equals(end.hash)) return segment;
    }
    throw new Error(`${path} does not contain the entries that were just written to it. Check the disk.`);
  });
}

class SegmentRepair {
  private readonly scanWindow: SegmentWindow;
  private readonly readWindow: SegmentWindow;
  /** Positions of the good batches in the damaged file, by index. */
  private readonly intactPositions = new Map<number, number>();
  /** Further positions of intact batches with the same index. A misdirected write can leave those of another log. */
  private readonly rivalPositions = new Map<number, number[]>();
  /** The positions of the batches that directly follow a mark of another segment. */
  private readonly afterForeignMarks = new Set<number>();
  private readonly receivedBatchBytes = new Map<number, Buffer>();
  /**
   * What the flush marks say about the end of the segment. `durable` is the last index that was certainly durable, and
   * `possible` is the last index that may have been durable.
   */
  private flushMarkBounds = { durable: 0, possible: 0 };
  /**
   * An upper bound for the number of corrupt batches that follow a corrupt mark, if no valid mark follows them. No mark
   * accounts for these batches, but they may have been acknowledged.
   */
  private uncountedBatches = 0;

  constructor(
    private readonly files: SegmentFiles,
    private readonly options: RepairOptions,
    private readonly source: SalvagedFile,
    private readonly size: number,
  ) {
    this.scanWindow = new SegmentWindow(source, size, false);
    this.readWindow = new SegmentWindow(source, size, true);
    for (const batch of options.batches) this.receivedBatchBytes.set(verifyBatch(batch).index, batch);
  }

  async run(): Promise<void> {
    const before = await this.before();
    const { damage, replacement } = this.options;
    for await (const { header, position } of intactBatches(this.source)) {
      if (header.group !== this.options.group) continue;
      if (!this.intactPositions.has(header.index)) this.intactPositions.set(header.index, position);
      else this.rivalPositions.set(header.index, [...(this.rivalPositions.get(header.index) ?? []), position]);
    }
    // The marks only show where the segment ends, which an open log knows.
    if (!replacement) await this.findMarks();
    const last = await this.lastIndex(before);
    const requiredBytes = await this.checkBatchChain(before, last);
    const plannedSegment = this.files.plan(
      before,
      Math.max(this.size, SEGMENT_HEADER_BYTES + requiredBytes + FLUSH_MARK_BYTES),
    );
    await keepCopy(this.files, this.source, Math.min(damage.position, this.size), this.size);
    // The entries after `last` are lost, but the last flush mark shows that they may have been acknowledged. Record the
    // loss, so that this node takes it into account when it votes.
    const isLastSegment = (await this.firstIndexOfNextSegment(before)) === undefined;
    const unseen = isLastSegment ? this.uncountedBatches + (await entriesCutOff(this.source)) : 0;
    const possible = Math.max(last, this.flushMarkBounds.possible) + unseen;
    if (possible > last) await recordLoss(this.files, possible);
    await this.files.replace({ ...plannedSegment, path: replacement?.path ?? damage.file }, async (file) => {
      const mark = Buffer.alloc(FLUSH_MARK_BYTES);
      let position = SEGMENT_HEADER_BYTES;
      for (let index = before.index + 1; index <= last; index++) {
        const batch = (await this.batch(index))!;
        const flush = { position, firstIndex: index, bytes: batch.length, batches: 1, zeroSectors: 0 };
        writeFlushMark(mark, plannedSegment.header.id, flush);
        await file.write([mark, batch], position);
        position = nextMarkPosition(position + FLUSH_MARK_BYTES + batch.length);
      }
      // The final mark states that everything before the mark is durable. That will be true by the time the file gets
      // its final name.
      writeFlushMark(mark, plannedSegment.header.id, {
        position,
        firstIndex: last + 1,
        bytes: 0,
        batches: 0,
        zeroSectors: 0,
      });
      await file.write([mark], position);
    });
  }

  private async before(): Promise<LogBoundary> {
    if (this.options.replacement) return this.options.replacement.before;
    const header = await this.ownHeader();
    if (header) return header.before;
    if (this.options.before) return this.options.before;
    if (this.firstIndex === 1) return INITIAL_BOUNDARY;
    throw new RepairRefusedError(
      'boundary_unknown',
      `The header of ${this.options.damage.file} is damaged. To repair it, the end of the log before entry ${this.firstIndex} is needed.`,
    );
  }

  /** Returns undefined if the header is damaged, or is that of another segment. */
  private async ownHeader(): Promise<SegmentHeader | undefined> {
    const header = decodeSegmentHeader(await this.readWindow.upTo(0, SEGMENT_HEADER_BYTES));
    if (typeof header === 'string') return undefined;
    return header.group === this.options.group && header.before.index + 1 === this.firstIndex ? header : undefined;
  }

  private get firstIndex(): number {
    const index = firstIndexOf(this.options.damage.file.split(/[/\\]/).at(-1)!);
    if (index !== undefined) return index;
    throw new RepairRefusedError('no_segment', `${this.options.damage.file} is not a segment of a log.`);
  }

  /**
   * Finds the flush marks outside of batches. If the header is damaged, the segment's id is unknown, so a mark with any
   * id is accepted. A mark of another segment can then only make the segment seem longer than it was.
   */
  private async findMarks(): Promise<void> {
    const batches = [...this.intactPositions.values()].sort((a, b) => a - b);
    let next = 0;
    let batchEnd = 0;
    const header = await this.ownHeader();
    let segmentId = header && Buffer.from(header.id);
    let followsCorruptMark = false;
    for (let at = SEGMENT_HEADER_BYTES; at + FLUSH_MARK_BYTES <= this.size; at += FLUSH_MARK_BYTES) {
      for (; next < batches.length && batches[next]! <= at; next++) batchEnd = await this.endOfBatch(batches[next]!);
      const bytes = await this.scanWindow.view(at, FLUSH_MARK_BYTES);
      if (at < batchEnd || !bytes || isAllZero(bytes, 0, FLUSH_MARK_BYTES)) continue;
      const id = bytes.subarray(8, 8 + SEGMENT_ID_BYTES);
      const mark = readFlushMark(bytes, 0, id, at);
      if (!mark) {
        // An unreadable sector may have held a mark.
        followsCorruptMark ||= this.source.isUnreadableAt(at);
        if (segmentId && wasFlushMark(bytes, 0, segmentId, at)) followsCorruptMark = true;
        // A batch is longer than a mark, so no two batches begin within these bytes.
        else if (followsCorruptMark) this.uncountedBatches += 1;
        continue;
      }
      if (header && !segmentId?.equals(id)) {
        // This write may have replaced the segment's own marks and batches.
        followsCorruptMark = true;
        this.afterForeignMarks.add(at + FLUSH_MARK_BYTES);
        continue;
      }
      segmentId ??= Buffer.from(id);
      followsCorruptMark = false;
      this.uncountedBatches = 0;
      this.flushMarkBounds.durable = Math.max(this.flushMarkBounds.durable, mark.firstIndex - 1);
      this.flushMarkBounds.possible = Math.max(this.flushMarkBounds.possible, mark.firstIndex + mark.batches - 1);
    }
  }

  private async endOfBatch(at: number): Promise<number> {
    const head = await this.readWindow.view(at, BATCH_HEADER_BYTES);
    return at + (head ? readHeader(head).length : 0);
  }

  /**
   * Returns the last index of the segment. A segment ends where the next one begins. The last segment ends with the
   * last entry that is known to have been durable.
   */
  private async lastIndex(before: LogBoundary): Promise<number> {
    const next = await this.firstIndexOfNextSegment(before);
    if (next !== undefined) return next - 1;
    return Math.max(
      this.options.damage.toIndex,
      this.flushMarkBounds.durable,
      highest([...this.intactPositions.keys()]),
    );
  }

  /** Returns the first index of the next segment, or undefined if there is none. */
  private async firstIndexOfNextSegment(before: LogBoundary): Promise<number | undefined> {
    if (this.options.replacement) return this.options.replacement.end.index + 1;
    const names = await this.files.files.list(this.files.directory);
    return names.map(firstIndexOf).find((index) => index !== undefined && index > before.index + 1);
  }

  /**
   * Checks that the entries form a continuous log.
   * @returns the number of bytes that they need in a segment
   */
  private async checkBatchChain(before: LogBoundary, last: number): Promise<number> {
    let end = before;
    let requiredBytes = 0;
    for (let index = before.index + 1; index <= last; index++) {
      await this.dropForeignBatches(end);
      const batch = await this.batch(index);
      if (!batch) throw this.stillDamagedError(index, last, `Entry ${index} is missing.`);
      const header = readHeader(batch);
      const violation = continuityViolation(end, header, this.options.group);
      if (violation && this.options.replacement && before.index === 0 && index > 1 && !this.receivedBatchBytes.has(1)) {
        // Every log begins with the same hash, so only the entries that follow can reveal the start of another log.
        const { file, position } = this.options.damage;
        throw new LogDamageError(
          { file, position, fromIndex: 1, toIndex: index - 1 },
          'The first entries may be foreign.',
        );
      }
      if (violation) throw new RepairRefusedError('differs', `Entry ${index} cannot be repaired: ${violation}.`);
      requiredBytes += Segment.spaceFor(header.length);
      end = boundaryAfter(header);
    }
    await this.checkEnd(before, end);
    return requiredBytes;
  }

  /**
   * Keeps only the local batch that continues the chain after `end`, so that the entry is fetched if there is none.
   * The batches that continue a foreign batch are foreign too.
   */
  private async dropForeignBatches(end: LogBoundary): Promise<void> {
    const index = end.index + 1;
    const first = this.intactPositions.get(index);
    if (first === undefined || this.receivedBatchBytes.has(index)) return;
    for (const position of [first, ...(this.rivalPositions.get(index) ?? [])]) {
      if (!(await this.headerAt(position)).previousHash.equals(end.hash)) continue;
      this.intactPositions.set(index, position);
      return;
    }
    const chain = await this.chainFrom(first);
    // After an entry of a peer, it may be the peer's log that differs. An open log knows its end, which decides that.
    const isCertain =
      !this.receivedBatchBytes.has(end.index) ||
      this.options.replacement !== undefined ||
      chain.some(({ position }) => this.afterForeignMarks.has(position));
    if (isCertain) for (const batch of chain) this.intactPositions.delete(batch.index);
  }

  /** Returns the batch at a position, and the local batches that continue its hash chain. */
  private async chainFrom(position: number): Promise<{ readonly index: number; readonly position: number }[]> {
    let header = await this.headerAt(position);
    const chain = [{ index: header.index, position }];
    for (
      let at = this.intactPositions.get(header.index + 1);
      at !== undefined;
      at = this.intactPositions.get(header.index + 1)
    ) {
      const next = await this.headerAt(at);
      if (!next.previousHash.equals(header.hash)) break;
      header = next;
      chain.push({ index: header.index, position: at });
    }
    return chain;
  }

  private async headerAt(position: number): Promise<BatchHeader> {
    return readHeader((await this.readWindow.view(position, BATCH_HEADER_BYTES))!);
  }

  /**
   * Checks that the last entry is known to be the original. Any of three things confirms that: a later intact batch on
   * this node, the header of the next segment, or the entry being committed.
   */
  private async checkEnd(before: LogBoundary, end: LogBoundary): Promise<void> {
    const lastOwnIndex = highest(
      [...this.intactPositions.keys()].filter((index) => !this.receivedBatchBytes.has(index)),
    );
    if (lastOwnIndex >= end.index || end.index === before.index) return;
    const next = await this.boundaryOfNextSegment(before);
    if (next?.index === end.index && next.hash.equals(end.hash)) return;
    // If the given entry is committed, then the entries in later segments were never committed, and must be removed as
    // well.
    if (next) {
      throw new RepairRefusedError('differs', `The next segment does not continue after the given entry ${end.index}.`);
    }
    if (end.index <= this.options.committed) return;
    throw new RepairRefusedError(
      'unproven',
      `Entry ${end.index} cannot be used for ${this.options.damage.file}: it is not committed, and no later entry confirms it.`,
    );
  }

  private async boundaryOfNextSegment(before: LogBoundary): Promise<LogBoundary | undefined> {
    if (this.options.replacement) return this.options.replacement.end;
    const firstIndex = await this.firstIndexOfNextSegment(before);
    if (firstIndex === undefined) return undefined;
    const path = join(this.files.directory, segmentName(firstIndex));
    const header = decodeSegmentHeader(await readSalvaged(this.files.files, path, 0, SEGMENT_HEADER_BYTES));
    return typeof header === 'string' ? undefined : header.before;
  }

  private stillDamagedError(index: number, last: number, description: string): LogDamageError {
    let toIndex = index;
    while (toIndex < last && !this.intactPositions.has(toIndex + 1)) toIndex += 1;
    const { file, position } = this.options.damage;
    return new LogDamageError({ file, position, fromIndex: index, toIndex }, description);
  }

  private async batch(index: number): Promise<Buffer | undefined> {
    const receivedBatchBytes = this.receivedBatchBytes.get(index);
    if (receivedBatchBytes) return receivedBatchBytes;
    const at = this.intactPositions.get(index);
    if (at === undefined) return undefined;
    const head = await this.readWindow.view(at, BATCH_HEADER_BYTES);
    return head && this.readWindow.view(at, readHeader(head).length);
  }
}

/** A segment can have more entries than `Math.max` takes arguments. */
function highest(indexes: readonly number[]): number {
  return indexes.reduce((a, b) => Math.max(a, b), 0);
}
