/**
 * Defines the stored columns that a list reads for a transfer, and converts them to a transfer. A window returns all its
 * rows as one text, which is far cheaper to send and to parse than a field for each column. Whatever is not stored
 * in the row comes from row-details.ts.
 */
import { type PastHold, type PastTransfer, type StatementEntry } from '../../partitions/history';
import { formatMinor } from '../../ledger/commands/amounts';
import { subjectSql } from '../schema/migrations/callers';
import { netEntryOf } from './net-entry';
import { formatAtScale, parseMinorUnits, parseSafeInteger } from './number-parsing';
import { escapedSql, parseRows, rowsTextSql } from './row-text';
import { INFINITE_TIME } from './sql-fragments';
import { attributesByName, TRANSFER_ATTRIBUTES, withAttributes } from '../../ledger/commands/transfer-attributes';
import { type Labels } from '../../ledger/labels/labels';

const MICROS_PER_MS = 1000;
const ARRIVAL_PREFIX = 'arrival_';
/** Postgres counts from 1 January 2000. */
const POSTGRES_EPOCH_MICROS = 946_684_800_000_000;

/**
 * Strips the `arrival_` prefix, so that an incoming cross-partition transfer has the same kind as it has in the payer's
 * partition.
 */
export const KIND_SQL = `replace(t.kind, '${ARRIVAL_PREFIX}', '')`;

/** A time in its binary form, which depends on no setting and needs no decimal arithmetic. {@link timeIn} reads it. */
function timeSql(column: string): string {
  return `encode(timestamptz_send(${column}), 'hex')`;
}

function postedSql(account: string): string {
  return `CASE WHEN t.debit_account = ${account} THEN t.payer_credits - t.payer_debits
                ELSE t.payee_credits - t.payee_debits END`;
}

/** Postgres checks this once for a statement, which saves a ledger without authentication an index search for each row. */
const HAS_CALLERS_SQL = '(SELECT true FROM ledger.callers ORDER BY partition DESC, last_offset DESC LIMIT 1)';

/** The SQL for the values that are sent for every row `t`. The handle 0 means that the row has no such account. */
const COMMON_COLUMNS = {
  offset: 't.log_offset',
  time: timeSql('t.time'),
  id: `coalesce(${escapedSql('t.id')}, '')`,
  debitHandle: 'coalesce(t.debit_account, 0)',
  creditHandle: 'coalesce(t.credit_account, 0)',
  ledger: `coalesce(t.ledger, '')`,
  amount: `coalesce(coalesce(t.amount, t.unscaled_amount)::text, '')`,
  moved: 't.amount_moved',
  group: `coalesce(${escapedSql('t.group_id')}, '')`,
  posted: '0',
  subject: `coalesce(CASE WHEN ${HAS_CALLERS_SQL} THEN ${escapedSql(subjectSql('t'))} END, '')`,
  labels: `''`,
};

const RARE_COLUMNS = {
  ...attributesByName(({ name }) => timeSql(`t.${name}`)),
  expiresAt: timeSql('t.expires_at'),
  kind: 't.kind',
  result: 't.result',
  debitName: escapedSql('t.unknown_debit'),
  creditName: escapedSql('t.unknown_credit'),
  held: 't.amount_held',
  released: 't.amount_released',
  hold: 't.hold',
  code: 't.code',
  userData: 't.user_data',
  metadata: `encode(t.metadata, 'hex')`,
  balancing: 't.balancing',
  force: 't.force',
  refersTo: escapedSql('t.refers_to'),
};

type RareColumn = keyof typeof RARE_COLUMNS;

/** The rare values of an ordinary payment. All others are null. */
const USUAL_VALUES: Partial<Record<RareColumn, string>> = {
  kind: 'plain',
  result: 'ok',
  code: '0',
  userData: '0',
  balancing: 'f',
};

function isUsualSql(): string {
  const columns = Object.entries(RARE_COLUMNS).map(([name, sql]) => ({
    column: /\bt\.\w+/.exec(sql)![0],
    usual: USUAL_VALUES[name as RareColumn],
  }));
  const nulls = columns.filter(({ usual }) => usual === undefined).map(({ column }) => column);
  const equalities = columns.flatMap(({ column, usual }) => (usual === undefined ? [] : `${column} = '${usual}'`));
  return [`num_nonnulls(${nulls.join(', ')}) = 0`, ...equalities].join(' AND ');
}

const COLUMN_NAMES = [...Object.keys(COMMON_COLUMNS), ...Object.keys(RARE_COLUMNS)];
const COMMON_COUNT = Object.keys(COMMON_COLUMNS).length;
const USUAL_ROW = COLUMN_NAMES.map((name) => USUAL_VALUES[name as RareColumn] ?? null);

/** The values of a row as text. `COLUMN` has their positions. */
export type StoredRow = readonly (string | null)[];
export const COLUMN = Object.fromEntries(COLUMN_NAMES.map((name, i) => [name, i])) as Readonly<
  Record<keyof typeof COMMON_COLUMNS | RareColumn, number>
>;

const ATTRIBUTE_COLUMNS = TRANSFER_ATTRIBUTES.map(({ name }) => COLUMN[name]);

/**
 * Returns an aggregate of the rows `t`, as {@link parseStoredRows} reads it.
 * @param account the parameter with the account of the list, whose posted balance each row gets
 */
export function storedRowsSql(account: string, labels = 't.labels::text'): string {
  const common = { ...COMMON_COLUMNS, posted: `coalesce(${postedSql(account)}, 0)`, labels: `coalesce(${labels}, '')` };
  return rowsTextSql({ common: Object.values(common), rare: Object.values(RARE_COLUMNS), isUsual: isUsualSql() });
}

export function parseStoredRows(text: string | null | undefined): StoredRow[] {
  return parseRows(text ?? '', COMMON_COUNT, USUAL_ROW);
}

/** Does the same as {@link KIND_SQL}. */
export function kindOf(row: StoredRow): PastTransfer['kind'] {
  const kind = row[COLUMN.kind] ?? '';
  return (kind.startsWith(ARRIVAL_PREFIX) ? kind.slice(ARRIVAL_PREFIX.length) : kind) as PastTransfer['kind'];
}

/** Up to this many digits, the value is exact at every step. */
const MAX_QUICK_DIGITS = 15;

/** Like `parseSafeInteger`. `Number` would call into V8's runtime for each of the short values of a page. */
export function integerIn(row: StoredRow, column: number): number {
  const text = row[column];
  if (!text || text.length > MAX_QUICK_DIGITS) return parseSafeInteger(text);
  let value = 0;
  for (let at = 0; at < text.length; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) return parseSafeInteger(text);
    value = 10 * value + digit;
  }
  return value;
}

/** Returns a time of the row in microseconds since the Unix epoch, or 0 if it is null. */
export function timeIn(row: StoredRow, column: number): number {
  const hex = row[column];
  if (!hex) return 0;
  return Math.min(INFINITE_TIME, int32At(hex, 0) * 2 ** 32 + (int32At(hex, 8) >>> 0) + POSTGRES_EPOCH_MICROS);
}

function int32At(hex: string, start: number): number {
  let value = 0;
  for (let at = start; at < start + 8; at++) {
    const code = hex.charCodeAt(at);
    value = (value << 4) | (code < 0x61 ? code - 0x30 : code - 0x61 + 10);
  }
  return value;
}

export interface StoredHold extends Pick<PastHold, 'number' | 'amount' | 'status'> {
  readonly expiresAt: number | undefined;
  readonly resolvedBy: string | undefined;
  /** For an expiry: the pending transfer's id, transaction and labels, and the name of an account that the partition lacks. */
  readonly pendingId: string | undefined;
  readonly pendingGroup: string | undefined;
  readonly pendingLabels: string | undefined;
  readonly debitName: string | undefined;
  readonly creditName: string | undefined;
}

/** What a transfer needs from other rows. */
export interface RowDetails {
  nameOf(handle: number): string;
  holdOf(row: StoredRow): StoredHold | undefined;
  /** The requested amount of a row without a ledger. */
  amountOf(row: StoredRow): string;
}

type Side = StatementEntry['side'];

export type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** @param isGrouped whether an expiry counts as a part of the transaction that made its hold */
export function transferOf(
  row: StoredRow,
  reversedBy: readonly string[],
  details: RowDetails,
  isGrouped = false,
): Mutable<PastTransfer> {
  const timestamp = timeIn(row, COLUMN.time);
  const expiresAt = timeIn(row, COLUMN.expiresAt);
  const hold = details.holdOf(row);
  const ledger = row[COLUMN.ledger];
  const [debitHandle, creditHandle] = [integerIn(row, COLUMN.debitHandle), integerIn(row, COLUMN.creditHandle)];
  const transfer: Mutable<PastTransfer> = {
    offset: integerIn(row, COLUMN.offset),
    timestamp,
    id: row[COLUMN.id] ?? '',
    kind: kindOf(row),
    debitHandle,
    creditHandle,
    debitAccount: hold?.debitName ?? row[COLUMN.debitName] ?? details.nameOf(debitHandle),
    creditAccount: hold?.creditName ?? row[COLUMN.creditName] ?? details.nameOf(creditHandle),
    ledger: ledger ?? '',
    amount: ledger === null ? details.amountOf(row) : (row[COLUMN.amount] ?? ''),
    moved: row[COLUMN.moved] ?? '',
    result: row[COLUMN.result] ?? '',
    code: integerIn(row, COLUMN.code),
    userData: row[COLUMN.userData] ?? '',
    metadata: row[COLUMN.metadata] ?? '',
    balancing: row[COLUMN.balancing] === 't',
    timeoutMs: expiresAt === 0 ? 0 : (expiresAt - timestamp) / MICROS_PER_MS,
    subject: row[COLUMN.subject] ?? '',
    reversedBy,
  };
  const group = row[COLUMN.group] ?? (isGrouped ? hold?.pendingGroup : undefined);
  const labels = row[COLUMN.labels] ?? (isGrouped ? hold?.pendingLabels : undefined);
  const refersTo = hold?.pendingId ?? row[COLUMN.refersTo];
  if (group) transfer.group = group;
  if (labels) transfer.labels = parseLabels(labels);
  if (row[COLUMN.force] === 't') transfer.forced = true;
  if (refersTo) transfer.refersTo = refersTo;
  if (hold && transfer.kind !== 'expiry') Object.assign(transfer, holdFields(row, hold));
  return withAttributes(transfer, (_, i) => timeIn(row, ATTRIBUTE_COLUMNS[i]!));
}

let lastLabels = { text: '{}', labels: {} as Labels };

/** Consecutive rows usually belong to one transaction, and have the same labels. */
function parseLabels(text: string): Labels {
  if (text !== lastLabels.text) lastLabels = { text, labels: JSON.parse(text) as Labels };
  return lastLabels.labels;
}

function holdFields(
  row: StoredRow,
  { number, amount, status, expiresAt, resolvedBy }: StoredHold,
): Pick<PastTransfer, 'hold' | 'held' | 'changedHold' | 'afterExpiry'> {
  // Postgres keeps the decimal places with which an amount was written, which are those of its ledger.
  const scale = row[COLUMN.moved]?.split('.')[1]?.length ?? 0;
  const hold = {
    number,
    amount: formatAtScale(amount, scale),
    status,
    ...(expiresAt !== undefined && { expiresAt }),
    ...(resolvedBy !== undefined && { resolvedBy }),
  };
  if (kindOf(row) === 'pending') return { hold, held: formatAtScale(row[COLUMN.held], scale) };
  if (row[COLUMN.result] !== 'ok') return {};
  const afterExpiry = row[COLUMN.force] === 't' && kindOf(row) === 'post' && !/[1-9]/.test(row[COLUMN.released] ?? '');
  return { changedHold: hold, ...(afterExpiry && { afterExpiry }) };
}

/**
 * Builds the statement entry of a transfer for one of its accounts.
 * @param scale that of the account's own ledger, since a refused transfer between two ledgers belongs to neither
 * @param hasBalance whether to include the row's posted balance, which is the one after the transfer in log order
 */
export function entryOf(row: StoredRow, account: number, scale: number, hasBalance: boolean): Mutable<StatementEntry> {
  const entry = entryOfSide(row, integerIn(row, COLUMN.debitHandle) === account ? 'debit' : 'credit', scale);
  if (hasBalance) entry.balance = formatAtScale(row[COLUMN.posted], scale);
  return entry;
}

/**
 * Builds the entry of a transfer for a tree of accounts. If both sides belong to the tree, they cancel out.
 * @param listedSide the side to show in that case
 */
export function treeEntryOf(
  row: StoredRow,
  { debitAccount, creditAccount }: PastTransfer,
  isInTree: Readonly<Record<Side, boolean>>,
  scale: number,
  listedSide: Side = 'debit',
): StatementEntry {
  const ofSide = (side: Side): StatementEntry =>
    Object.assign(entryOfSide(row, side, scale), { accounts: [side === 'debit' ? debitAccount : creditAccount] });
  if (!isInTree.debit || !isInTree.credit) return ofSide(isInTree.debit ? 'debit' : 'credit');
  return netEntryOf([ofSide(listedSide), ofSide(listedSide === 'debit' ? 'credit' : 'debit')]);
}

/** The text of zero at each scale. */
const ZEROS: string[] = [];

function entryOfSide(row: StoredRow, side: Side, scale: number): Mutable<StatementEntry> {
  const isOk = row[COLUMN.result] === 'ok';
  const zero = (ZEROS[scale] ??= formatMinor(0n, scale));
  const moved = isOk ? formatAtScale(row[COLUMN.moved], scale) : zero;
  const [held, released] = [row[COLUMN.held], row[COLUMN.released]];
  const changesHold = isOk && (held ?? released) !== null;
  return {
    side,
    change: side === 'debit' && moved !== zero ? `-${moved}` : moved,
    pendingChange: changesHold
      ? formatMinor(parseMinorUnits(held, scale) - parseMinorUnits(released, scale), scale)
      : zero,
  };
}
