/** The CSV output of `ledger used-ids`: the requests that used up an id and made no transfer. */
import { UsageError } from '../../../errors/command-errors';
import { normaliseId } from '../../../ledger/commands/identifiers';
import { unescapeFormula } from '../../../text/spreadsheet-text';
import { calendarMicros } from '../../../text/time-text';
import { csvFields } from '../formats/csv-fields';
import { type InputText } from '../import-input';
import { type InputRecord, RecordSplitter, splitRecords } from '../input-records';

export const USED_ID_COLUMNS = ['used_id', 'kind', 'result', 'time'];

/** The first row has no id, and says up to which time the list is complete. */
const MOMENT_PATTERN = /^,as_of,,(\S+)$/;

export function momentRow(time = new Date(0).toISOString()): (string | undefined)[] {
  return [undefined, 'as_of', undefined, time];
}

/** Returns undefined for a list of 0.7, which lacks that row. */
export function momentOf({ text }: InputText): number | undefined {
  const time = MOMENT_PATTERN.exec(text.split(/\r?\n/, 2)[1] ?? '')?.[1];
  return time === undefined ? undefined : calendarMicros(time);
}

export interface UsedId {
  readonly id: string;
  /** Transfers and transactions have separate ids. */
  readonly kind: 'transfer' | 'transaction';
  /** A refusal, or `ok` for a transaction that had nothing to move. */
  readonly result: string;
}

export function isUsedIdList({ text }: InputText): boolean {
  return /^[^\r\n]*/.exec(text)?.[0] === USED_ID_COLUMNS.join(',');
}

/** Yields the rows in pieces. Throws a UsageError at the first invalid one. */
export async function* readUsedIds(input: InputText): AsyncGenerator<UsedId[]> {
  const firstLine = momentOf(input) === undefined ? 2 : 3;
  for await (const records of splitRecords(input.open().stream, new RecordSplitter(true)))
    yield records.filter(({ line, bytes }) => line >= firstLine && bytes.length > 0).map(usedIdOf);
}

function usedIdOf({ bytes, line }: InputRecord): UsedId {
  const cells = csvFields(bytes.toString('utf8'));
  const [cell = '', kind, result = ''] =
    typeof cells !== 'string' && cells.length === USED_ID_COLUMNS.length ? cells : [];
  const id = unescapeFormula(cell);
  const isKnownKind = kind === 'transaction' || (kind === 'transfer' && result !== 'ok');
  if (isKnownKind && normaliseId(id) !== undefined && result !== '') return { id, kind, result };
  throw new UsageError(`import: line ${line} is not a row of \`ledger used-ids\`; nothing was done`);
}
