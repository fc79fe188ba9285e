/**
 * Rewrites the CSV of `ledger transfers` or `ledger account list` as NDJSON for the import. We know how these files are
 * written, so none of the import's guesses about other systems' tables (decimal marks, totals, quotes) may apply.
 */
import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { unescapeFormula } from '../../../api/spreadsheet-text';
import { csvFields } from '../import/csv-fields';
import { type InputRecord, RecordSplitter } from '../import/input-records';
import { UsageError } from '../terminal';
import { ACCOUNT_EXPORT_COLUMNS, TRANSFER_EXPORT_COLUMNS } from './export-rows';

type Row = Readonly<Record<string, string>>;

const ACCOUNT_FIELDS = ['ledger', 'min_balance', 'max_balance', 'user_data', 'metadata', 'imported_time'];
/** The other columns say what became of a transfer in the old ledger. */
const TRANSFER_FIELDS = TRANSFER_EXPORT_COLUMNS.filter(
  (name) => !['offset', 'time', 'result', 'balancing_limit'].includes(name),
);
const IN_TRANSIT = /^in-transit:\d+:\d+:[\w.-]+$/;
/** The rows of a transaction over several partitions are at most seconds apart. */
const MAX_REMEMBERED_TRANSACTIONS = 100_000;

/** @returns the columns if the text begins with the header of an export */
export function exportColumnsOf(head: string): readonly string[] | undefined {
  const header = /^\ufeff?([^\r\n]*)/.exec(head)?.[1];
  return [TRANSFER_EXPORT_COLUMNS, ACCOUNT_EXPORT_COLUMNS].find((columns) => columns.join(',') === header);
}

/** Every row keeps its line number, so that the import's messages name the lines of the export. */
export async function writeExportAsJson(
  columns: readonly string[],
  input: Readable,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const splitter = new RecordSplitter(true);
  const converter = new ExportConverter(columns);
  async function* convert(parts: AsyncIterable<Buffer>): AsyncGenerator<string> {
    for await (const part of parts) yield converter.convert(splitter.push(part));
    yield converter.convert(splitter.end());
  }
  await pipeline(input, convert, createWriteStream(path), { signal });
}

class ExportConverter {
  private line = 1;
  private time = '';
  private transaction = '';
  private readonly endedTransactions = new Set<string>();

  constructor(private readonly columns: readonly string[]) {}

  convert(records: readonly InputRecord[]): string {
    let text = '';
    for (const record of records) {
      if (record.line === 1 || record.bytes.length === 0) continue;
      const row = this.rowOf(record);
      const item = this.columns === ACCOUNT_EXPORT_COLUMNS ? accountOf(row) : this.transferOf(row, record.line);
      if (!item) continue;
      text += `${'\n'.repeat(record.line - this.line)}${JSON.stringify(item)}\n`;
      this.line = record.line + 1;
    }
    return text;
  }

  private rowOf({ bytes, line }: InputRecord): Row {
    const cells = csvFields(bytes.toString('utf8'));
    if (typeof cells === 'string' || cells.length !== this.columns.length) {
      const what = typeof cells === 'string' ? cells : `${cells.length} fields, the header ${this.columns.length}`;
      throw new UsageError(`import: line ${line} of the export has ${what}; nothing was done`);
    }
    return Object.fromEntries(this.columns.map((name, i) => [name, unescapeFormula(cells[i] ?? '')]));
  }

  /** Undefined for a transfer that was refused. */
  private transferOf(row: Row, line: number): Row | undefined {
    const { kind, pending_id: hold = '', result = '', time = '' } = row;
    if (result === '') throw new UsageError(`import: line ${line} of the export has no result; write ok there`);
    if (result !== 'ok') return undefined;
    if (time !== '' && time < this.time) {
      const advice = 'export it again without --newest-first and --by effective';
      throw new UsageError(`import: line ${line} of the export is older than the line before it; ${advice}`);
    }
    this.time = time || this.time;
    const transaction = this.transactionOf(row['transaction'] ?? '');
    if (kind === 'expiry') return { id: expiryId(hold), kind: 'void', pending_id: hold };
    return picked({ ...row, transaction, kind: kind === 'reversal' ? 'plain' : (kind ?? '') }, TRANSFER_FIELDS);
  }

  /** Other transfers can come between the rows of a transaction over several partitions. The later rows then go alone. */
  private transactionOf(id: string): string {
    const { endedTransactions: ended, transaction: previous } = this;
    if (id !== previous && previous !== '') {
      if (ended.size >= MAX_REMEMBERED_TRANSACTIONS) ended.clear();
      ended.add(previous);
    }
    this.transaction = id;
    return ended.has(id) ? '' : id;
  }
}

/** Undefined for the accounts between partitions, which every cluster opens for itself. */
function accountOf(row: Row): Row | undefined {
  const { account: name = '' } = row;
  return IN_TRANSIT.test(name) ? undefined : { name, ...picked(row, ACCOUNT_FIELDS) };
}

function picked(row: Row, names: readonly string[]): Row {
  return Object.fromEntries(Object.entries(row).filter(([name, text]) => text !== '' && names.includes(name)));
}

/** An expiry has no id. The void that stands for it gets the same one in every import. */
function expiryId(hold: string): string {
  return `expiry-${createHash('sha256').update(hold).digest('hex').slice(0, 32)}`;
}
