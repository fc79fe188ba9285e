import { createHash } from 'node:crypto';
import { type Readable } from 'node:stream';
import { type FilePasses } from '../../../books/import-files/import-input';
import { type ImportRow } from '../../../books/import-files/import-row';
import { type InputRecord } from '../../../books/import-files/input-records';
import { type ReaderOptions, recordsOf, RowReader } from '../../../books/import-files/row-reader';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { UsageError } from '../terminal';

/**
 * Limits of one chunk. The server accepts 8,190 items per batch. The limit on input text is chosen so that a chunk fits
 * in one message.
 */
const MAX_ROWS = MAX_BATCH_ITEMS;
const MAX_BYTES = 512 * 1024;

/** A single row, or the rows of one transaction. */
export interface RowUnit {
  readonly transaction: string;
  readonly rows: readonly ImportRow[];
}

/** A consecutive part of the input that consists of complete units, in order. */
export interface Chunk {
  readonly units: readonly RowUnit[];
  /** Position in the input just after this chunk. */
  readonly place: InputPosition;
  /** Whether this chunk is the entire input. */
  readonly isWholeInput: boolean;
}

export interface InputPosition {
  readonly bytes: number;
  /** Number of the next line. */
  readonly line: number;
  /** SHA-256 of the input up to this position, in hexadecimal. */
  readonly sha256: string;
}

/** Groups rows into chunks without splitting a transaction. Holds at most one chunk and one transaction in memory. */
class ChunkBuilder {
  private readonly hash = createHash('sha256');
  private units: RowUnit[] = [];
  private rows = 0;
  private rowBytes = 0;
  /** The unit that the next row may join. `transaction` is undefined while the unit has only unreadable rows. */
  private openUnit: { transaction: string | undefined; rows: ImportRow[] } | undefined;
  /** Input that follows the last complete unit and has not been hashed yet. */
  private unhashedBuffers: Buffer[] = [];
  private bytes = 0;
  private line = 1;
  /** Whether a chunk has already been returned. */
  private hasEmittedChunk = false;

  /**
   * Adds a record. `row` is undefined if the record produces no row.
   * @returns the previous chunk, if that chunk is full and this record starts a new chunk
   */
  add(record: InputRecord, row: ImportRow | undefined): Chunk | undefined {
    let fullChunk: Chunk | undefined;
    if (row && !this.joinsOpenUnit(row)) {
      this.closeUnit(record.line);
      if (this.rows >= MAX_ROWS || this.rowBytes >= MAX_BYTES) fullChunk = this.emitChunk(false);
    }
    this.unhashedBuffers.push(record.raw);
    if (row) this.append(row);
    return fullChunk;
  }

  /** Returns the last chunk, whose position is the end of the input. */
  finish(): Chunk {
    this.closeUnit(this.line);
    return this.emitChunk(!this.hasEmittedChunk);
  }

  /**
   * Returns whether the row belongs to the open unit. An unreadable row might be part of the adjacent transaction, so
   * the row is added to that transaction's unit. This prevents the transaction from being applied without the row.
   */
  private joinsOpenUnit({ transaction }: ImportRow): boolean {
    const { openUnit } = this;
    if (!openUnit || openUnit.transaction === '' || transaction === '') return false;
    // No transaction has this many rows, so stop adding unreadable rows to the unit. The whole input may be unreadable.
    if (openUnit.transaction === undefined && openUnit.rows.length >= MAX_ROWS) return false;
    return openUnit.transaction === undefined || transaction === undefined || openUnit.transaction === transaction;
  }

  private append(row: ImportRow): void {
    this.openUnit ??= { transaction: row.transaction, rows: [] };
    this.openUnit.transaction ??= row.transaction;
    this.openUnit.rows.push(row);
    if (this.openUnit.rows.length > MAX_ROWS) {
      throw new UsageError(
        `import: the transaction at line ${this.openUnit.rows[0]?.record.line} has more than ${MAX_ROWS} rows`,
      );
    }
  }

  private closeUnit(nextLine: number): void {
    for (const raw of this.unhashedBuffers) {
      this.hash.update(raw);
      this.bytes += raw.length;
    }
    this.unhashedBuffers = [];
    this.line = nextLine;
    if (!this.openUnit) return;
    const { transaction = '', rows } = this.openUnit;
    // Unreadable rows with no adjacent transaction each become a separate unit.
    if (transaction === '') for (const row of rows) this.units.push({ transaction, rows: [row] });
    else this.units.push({ transaction, rows });
    this.rows += rows.length;
    for (const row of rows) this.rowBytes += row.record.raw.length;
    this.openUnit = undefined;
  }

  private emitChunk(isWholeInput: boolean): Chunk {
    this.hasEmittedChunk = true;
    const { units, bytes, line } = this;
    this.units = [];
    this.rows = this.rowBytes = 0;
    return { units, place: { bytes, line, sha256: this.hash.copy().digest('hex') }, isWholeInput };
  }
}

/** Yields the chunks of an input in order. The last chunk, which may be empty, ends at the end of the input. */
export async function* chunksOf(
  input: Readable,
  options: ReaderOptions,
  reader = new RowReader(options),
): AsyncGenerator<Chunk> {
  const builder = new ChunkBuilder();
  for await (const records of recordsOf(input, options)) {
    for (const record of records) {
      const fullChunk = builder.add(record, reader.read(record));
      if (fullChunk) yield fullChunk;
    }
  }
  yield builder.finish();
}

/** Makes one pass over a checked file, and closes it however the pass ends. */
export async function* chunksOfFile({ file, reader }: FilePasses): AsyncGenerator<Chunk> {
  const { stream } = file.open();
  try {
    yield* withReadAhead(chunksOf(stream, reader));
  } finally {
    stream.destroy();
  }
}

/** Reads the next chunk while the current one is being sent. At most two chunks are in memory. */
export async function* withReadAhead(chunks: AsyncGenerator<Chunk>): AsyncGenerator<Chunk> {
  let next = chunks.next();
  for (;;) {
    const result = await next;
    if (result.done === true) return;
    next = chunks.next();
    // Avoid an unhandled rejection. The error is thrown when the promise is awaited in the next iteration.
    next.catch(() => undefined);
    yield result.value;
  }
}
