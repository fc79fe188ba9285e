/**
 * Compact storage of outcomes. A packed transfer is called derivable if it succeeds exactly as submitted and both
 * accounts belong to the same ledger. Most packed transfers are derivable, so their outcomes follow from the log. If
 * all transfers of a large chunk are derivable, only the first outcome row is stored, with the flag FOR_CHUNK.
 */
import {
  FRESH_OK_WORD,
  firstCorruptOutcome,
  isOutcomeRowSet,
  OUTCOME_ROW_BYTES,
  OUTCOME_ROW_WORDS,
  OutcomeFlag,
  writeOutcomeChecksums,
} from '../../ledger/records/outcome-row';
import { PACKED_ROW_BYTES, PACKED_ROW_WORDS, PACKED_FLAGS_AT } from '../../ledger/codecs/packed-rows';
import { highWord, lowWord, word, wordsOf } from '../../ledger/codecs/words';
import { BatchKind, payloadOf, readHeader } from '../../log/batch';
import { type Chunk, chunksIfValid, RecordType } from '../../log/chunk';
import { firstForeignOutcome } from './foreign-outcomes';

/**
 * Minimum number of rows in a chunk for compact storage. For a smaller chunk, it is faster to write all rows together
 * with the rows of the next chunk than to make a separate write.
 */
const MIN_ROWS = 256;

/** Outcome rows as they are stored. */
export interface StoredRows {
  /** Offset of the first record. */
  readonly offset: number;
  readonly rows: Buffer;
}

interface PackedChunk {
  /** Offset of the first record. */
  readonly offset: number;
  readonly count: number;
  readonly body: Buffer;
}

/**
 * Returns the outcome rows that have to be stored for a batch.
 * @param rows the sealed outcome rows of all records in the batch
 */
export function rowsToStore(batch: Buffer, rows: Buffer): readonly StoredRows[] {
  const { baseOffset } = readHeader(batch);
  const storedRuns: StoredRows[] = [];
  let handledBytes = 0;
  const storeRowsBefore = (at: number): void => {
    if (at > handledBytes)
      storedRuns.push({ offset: baseOffset + handledBytes / OUTCOME_ROW_BYTES, rows: rows.subarray(handledBytes, at) });
  };
  for (const chunk of packedChunks(batch)) {
    const at = (chunk.offset - baseOffset) * OUTCOME_ROW_BYTES;
    const end = at + chunk.count * OUTCOME_ROW_BYTES;
    if (!isDerivable(chunk, rows.subarray(at, end))) continue;
    storeRowsBefore(at);
    storedRuns.push({ offset: chunk.offset, rows: chunkSummaryRow(rows.subarray(at, end), chunk.offset) });
    handledBytes = end;
  }
  storeRowsBefore(rows.length);
  return storedRuns;
}

/**
 * Reads stored rows, and reconstructs the rows that compact storage omitted.
 * @param batches all batches that have records in this range
 * @param read returns stored rows, with zeros in place of missing rows
 */
export async function readExpandedRows(
  offset: number,
  count: number,
  batches: readonly Buffer[],
  read: (offset: number, count: number) => Promise<Buffer>,
): Promise<Buffer> {
  const rows = await read(offset, count);
  for (const batch of batches) {
    for (const chunk of packedChunks(batch)) {
      const from = Math.max(offset, chunk.offset);
      const to = Math.min(offset + count, chunk.offset + chunk.count);
      const at = (from - offset) * OUTCOME_ROW_BYTES;
      if (from >= to || (isOutcomeRowSet(rows, at) && !isChunkSummaryRow(rows, at))) continue;
      const summaryRow =
        from === chunk.offset ? rows.subarray(at, at + OUTCOME_ROW_BYTES) : await read(chunk.offset, 1);
      // Leave a corrupt row as it is, so that the caller reports it.
      if (!isChunkSummaryRow(summaryRow) || firstCorruptOutcome(summaryRow, chunk.offset) >= 0) continue;
      const reconstructedRows = derivedRows(chunk, summaryRow);
      reconstructedRows.copy(
        rows,
        at,
        (from - chunk.offset) * OUTCOME_ROW_BYTES,
        (to - chunk.offset) * OUTCOME_ROW_BYTES,
      );
    }
  }
  return rows;
}

/**
 * Returns the stored rows of a batch if all its records are in derivable chunks. Returns undefined for any other batch.
 */
export async function readDerivableRows(
  batch: Buffer,
  readRow: (offset: number) => Promise<Buffer>,
): Promise<readonly StoredRows[] | undefined> {
  const chunks = packedChunks(batch);
  if (chunks.reduce((sum, { count }) => sum + count, 0) !== readHeader(batch).count) return undefined;
  const storedRuns: StoredRows[] = [];
  for (const { offset } of chunks) {
    const rows = await readRow(offset);
    if (!isChunkSummaryRow(rows) || firstCorruptOutcome(rows, offset) >= 0) return undefined;
    if (firstForeignOutcome(rows, offset, [batch]) >= 0) return undefined;
    storedRuns.push({ offset, rows });
  }
  return storedRuns;
}

/**
 * Returns the chunks of packed rows that are large enough for compact storage, which stores one outcome row per chunk.
 */
function packedChunks(batch: Buffer): readonly PackedChunk[] {
  const { kind, baseOffset, count } = readHeader(batch);
  if (kind !== BatchKind.Records || count < MIN_ROWS) return [];
  const matchingChunks: PackedChunk[] = [];
  let offset = baseOffset;
  for (const { type, width, count: records, body } of chunksOf(batch)) {
    const isPacked = type === RecordType.Ledger && width === PACKED_ROW_BYTES && records >= MIN_ROWS;
    if (isPacked && offset + records <= baseOffset + count) matchingChunks.push({ offset, count: records, body });
    offset += records;
  }
  return matchingChunks;
}

/**
 * Returns the chunks of a batch, or no chunks if the batch is malformed. A malformed batch is reported later, when its
 * records are read.
 */
export function chunksOf(batch: Buffer): readonly Chunk[] {
  return chunksIfValid(payloadOf(batch));
}

/**
 * Whether `derivedRows` would reproduce all of these rows. A transfer with flags is never derivable, since flags can
 * change its amount.
 */
function isDerivable({ count, body }: PackedChunk, rows: Buffer): boolean {
  const words = wordsOf(rows, rows.length);
  const ledger = word(words, 1);
  for (let i = 0; i < count; i++) {
    const at = i * OUTCOME_ROW_WORDS;
    if (words[at] !== FRESH_OK_WORD || words[at + 1] !== ledger) return false;
    if (body.readUInt32LE(i * PACKED_ROW_BYTES + PACKED_FLAGS_AT) !== 0) return false;
  }
  return true;
}

function isChunkSummaryRow(rows: Buffer, at = 0): boolean {
  return (rows.readUInt16LE(at + 2) & OutcomeFlag.FOR_CHUNK) !== 0;
}

function chunkSummaryRow(rows: Buffer, offset: number): Buffer {
  const row = Buffer.alloc(OUTCOME_ROW_BYTES);
  rows.copy(row, 0, 0, OUTCOME_ROW_BYTES);
  row.writeUInt16LE(row.readUInt16LE(2) | OutcomeFlag.FOR_CHUNK, 2);
  writeOutcomeChecksums(row, offset);
  return row;
}

/**
 * Reconstructs the outcome rows of a derivable chunk.
 * @param summaryRow the single row that is stored for the chunk
 */
function derivedRows({ offset, count, body }: PackedChunk, summaryRow: Buffer): Buffer {
  const summaryRowWords = wordsOf(summaryRow, OUTCOME_ROW_BYTES);
  const packedWords = wordsOf(body, body.length);
  const rows = Buffer.alloc(count * OUTCOME_ROW_BYTES);
  const words = wordsOf(rows, rows.length);
  for (let i = 0; i < count; i++) {
    const at = i * OUTCOME_ROW_WORDS;
    const from = i * PACKED_ROW_WORDS;
    words[at] = FRESH_OK_WORD;
    words[at + 1] = word(summaryRowWords, 1);
    words[at + 2] = word(packedWords, from + 4);
    words[at + 4] = word(packedWords, from + 6);
    words[at + 6] = lowWord(offset + i);
    words[at + 7] = highWord(offset + i);
    for (let wordIndex = 8; wordIndex < 12; wordIndex++) words[at + wordIndex] = word(packedWords, from + wordIndex);
    for (let wordIndex = 12; wordIndex < 15; wordIndex++) words[at + wordIndex] = word(summaryRowWords, wordIndex);
  }
  writeOutcomeChecksums(rows, offset);
  return rows;
}
