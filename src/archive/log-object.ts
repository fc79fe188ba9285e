/**
 * A log object holds consecutive committed entries. Its name is `<last index>-<first index>-<next offset>-<last time>`,
 * so that a listing alone finds the object with a given index, offset or time. Its content is
 *
 *   u32 length, JSON: the offsets in other partitions that all earlier entries depend on
 *   for each entry: the batch; u32 number of runs of outcomes; for each run u32 first record, u32 rows, the rows
 *
 * As on disk, outcomes are left out if they can be derived from the batch itself.
 */
import { z } from 'zod';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { type SeenOffset } from '../ledger/codecs/seen-offsets';
import { readExpandedRows } from '../group/storage/derivable-outcomes';
import { type StoredEntry } from '../group/storage/stored-entries';
import { type BatchHeader, readHeader, verifyBatch } from '../log/batch';
import { boundaryAfter, continuityViolation } from '../log/continuity';
import { type FetchedBatch } from '../log/fetched-batches';

/** The fields encoded in the name of a log object. Times are in microseconds since the Unix epoch. */
export interface LogObjectName {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly nextOffset: number;
  readonly lastTime: number;
}

export interface ArchivedEntry {
  readonly header: BatchHeader;
  readonly batch: Buffer;
  /** The stored runs of outcome rows, by the position of their first record in the batch. */
  readonly runs: ReadonlyMap<number, Buffer>;
}

export interface LogObject {
  readonly earlierDependencies: readonly SeenOffset[];
  readonly entries: readonly [ArchivedEntry, ...ArchivedEntry[]];
}

export const COUNT_SCHEMA = z.number().int().min(0);
export const SEEN_OFFSETS_SCHEMA = z.array(z.object({ partition: COUNT_SCHEMA, nextOffset: COUNT_SCHEMA }));
const INDEX_DIGITS = 16;

/** Pads an index with zeros, so that names sort by it. */
export function paddedIndex(index: number): string {
  return String(index).padStart(INDEX_DIGITS, '0');
}

export function formatLogObjectName({ firstIndex, lastIndex, nextOffset, lastTime }: LogObjectName): string {
  return `${paddedIndex(lastIndex)}-${firstIndex}-${nextOffset}-${lastTime}`;
}

export function parseLogObjectName(name: string): LogObjectName | undefined {
  const [, last, first, offset, time] = /^(\d{16})-(\d+)-(\d+)-(\d+)$/.exec(name) ?? [];
  if (last === undefined) return undefined;
  return { firstIndex: Number(first), lastIndex: Number(last), nextOffset: Number(offset), lastTime: Number(time) };
}

export function encodeLogObjectStart(earlierDependencies: readonly SeenOffset[]): Buffer[] {
  const json = Buffer.from(JSON.stringify(earlierDependencies));
  const paddedJson = Buffer.concat([json, Buffer.alloc(-json.length & 3, ' ')]);
  return [encodeUint32s(paddedJson.length), paddedJson];
}

export function encodeEntry({ batch, runs }: StoredEntry): Buffer[] {
  const { baseOffset } = readHeader(batch);
  // The rows are copied, because a view would keep all the outcomes of the batch in memory.
  const encodedRuns = runs.map(({ offset, rows }) =>
    Buffer.concat([encodeUint32s(offset - baseOffset, rows.length / OUTCOME_ROW_BYTES), rows]),
  );
  return [batch, encodeUint32s(runs.length), ...encodedRuns];
}

/** Verifies each batch, the hash chain, and that the content matches the name. Throws if anything is wrong. */
export function decodeLogObject(content: Buffer, name: LogObjectName, group: number): LogObject {
  let at = 0;
  const readBytes = (length: number): Buffer => {
    if (at + length > content.length) throw new Error('it ends within an entry');
    return content.subarray(at, (at += length));
  };
  const readUint32 = (): number => readBytes(4).readUInt32LE(0);
  const earlierDependencies = SEEN_OFFSETS_SCHEMA.parse(JSON.parse(readBytes(readUint32()).toString('utf8')));
  const entries: ArchivedEntry[] = [];
  while (at < content.length) {
    const batch = readBytes(readHeader(content, at).length);
    const header = verifyBatch(batch);
    const previous = entries.at(-1);
    const problem = previous && continuityViolation(boundaryAfter(previous.header), header, group);
    if (problem) throw new Error(`entry ${header.index} does not continue the log: ${problem}`);
    const runs = new Map<number, Buffer>();
    for (let remainingRuns = readUint32(); remainingRuns > 0; remainingRuns--)
      runs.set(readUint32(), readBytes(readUint32() * OUTCOME_ROW_BYTES));
    entries.push({ header, batch, runs });
  }
  const [first, ...rest] = entries;
  if (first?.header.index !== name.firstIndex || entries.at(-1)?.header.index !== name.lastIndex) {
    throw new Error('it does not have the entries that its name promises');
  }
  return { earlierDependencies, entries: [first, ...rest] };
}

/** Returns the entry with an outcome row for each of its records. */
export async function withOutcomes({ header, batch, runs }: ArchivedEntry): Promise<FetchedBatch> {
  const { baseOffset, count } = header;
  const storedOutcomes = Buffer.alloc(count * OUTCOME_ROW_BYTES);
  for (const [record, rows] of runs) rows.copy(storedOutcomes, record * OUTCOME_ROW_BYTES);
  const read = (offset: number, rows: number): Promise<Buffer> => {
    const from = (offset - baseOffset) * OUTCOME_ROW_BYTES;
    return Promise.resolve(storedOutcomes.subarray(from, from + rows * OUTCOME_ROW_BYTES));
  };
  return { batch, outcomes: await readExpandedRows(baseOffset, count, [batch], read) };
}

function encodeUint32s(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, i) => bytes.writeUInt32LE(value, 4 * i));
  return bytes;
}
