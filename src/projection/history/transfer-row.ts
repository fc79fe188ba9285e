/** Defines the columns that a history query selects for a transfer, and converts the resulting row to a transfer. */
import { type PastHold, type PastTransfer, type StatementEntry } from '../../ledger/history';
import { formatMinor } from '../../ledger/commands/amounts';
import { type TextRow } from '../database';
import { subjectSql } from '../schema/migrations/callers';
import { formatAtScale, parseMinorUnits, parseSafeInteger } from './number-parsing';
import { microsSql } from './sql-fragments';
import { TRANSFER_ATTRIBUTES, withAttributes } from '../../ledger/commands/transfer-attributes';
import { type Labels } from '../../ledger/labels/labels';

const MICROS_PER_MS = 1000;

/**
 * Strips the `arrival_` prefix, so that an incoming cross-partition transfer has the same kind as it has in the payer's
 * partition.
 */
function kindSql(row: string): string {
  return `replace(${row}.kind, 'arrival_', '')`;
}

export const KIND_SQL = kindSql('t');

const ATTRIBUTE_COLUMNS = TRANSFER_ATTRIBUTES.map(({ name }) => `${microsSql(`t.${name}`)} AS ${name}`);

const IS_EXPIRY_SQL = `t.kind IN ('expiry', 'arrival_expiry')`;
/** As a subquery, the parameter is parsed once instead of for each row. */
const VISIBLE_SQL = '(SELECT $6::text::bigint)';

/** A row names an account that the partition lacks. For an expiry, that name is in the row of the pending transfer. */
function accountNameSql(side: 'debit' | 'credit'): string {
  return `coalesce(CASE WHEN ${IS_EXPIRY_SQL} THEN h.unknown_${side} ELSE t.unknown_${side} END,
                   (SELECT a.name FROM ledger.accounts a WHERE a.handle = t.${side}_account))`;
}

/**
 * The columns selected from `t` and {@link JOINS}. Anything after offset $6 is treated as if it had not happened. $9 is
 * the account of the list, if it has one.
 */
export const COLUMNS = `
       t.log_offset::text AS log_offset, ${microsSql('t.time')} AS time, ${ATTRIBUTE_COLUMNS.join(', ')},
       ${microsSql('t.expires_at')} AS expires_at, t.id, ${KIND_SQL} AS kind, t.result,
       t.debit_account::text AS debit_handle, t.credit_account::text AS credit_handle,
       ${accountNameSql('debit')} AS debit_account, ${accountNameSql('credit')} AS credit_account,
       t.ledger, (SELECT l.scale::text FROM ledger.ledgers l WHERE l.code = t.ledger) AS scale,
       (SELECT l.scale::text FROM ledger.ledgers l
         WHERE l.code = (SELECT a.ledger FROM ledger.accounts a WHERE a.handle = $9::text::bigint)) AS account_scale,
       coalesce(t.amount, t.unscaled_amount)::text AS amount,
       t.amount_moved::text AS amount_moved, t.amount_held::text AS amount_held,
       t.amount_released::text AS amount_released, t.code::text AS code, t.user_data::text AS user_data,
       encode(t.metadata, 'hex') AS metadata, t.balancing::text AS balancing, t.force::text AS force, t.group_id,
       (CASE WHEN ${IS_EXPIRY_SQL} THEN h.other_id ELSE t.refers_to END) AS refers_to,
       (CASE WHEN t.debit_account = $9::text::bigint THEN coalesce(t.payer_credits, 0) - coalesce(t.payer_debits, 0)
             ELSE coalesce(t.payee_credits, 0) - coalesce(t.payee_debits, 0) END)::text AS posted,
       (CASE WHEN NOT ${IS_EXPIRY_SQL} THEN h.fields END) AS hold,
       array_to_json(nullif(ARRAY(
         SELECT r.id FROM ledger.transfers r
          WHERE r.refers_to = t.id AND t.result = 'ok' AND ${kindSql('r')} = 'reversal' AND r.result = 'ok'
            AND r.log_offset <= ${VISIBLE_SQL} ORDER BY r.log_offset), '{}'))::text AS reversed_by,
       ${subjectSql('t')} AS subject`;

/**
 * Joins the row's hold and one other transfer: for an expiry the pending one, and otherwise the one that ended the hold.
 * They share a lookup, because Postgres prepares each lookup for every part of the table, even if no row needs it.
 */
export const JOINS = `
      LEFT JOIN LATERAL (
        SELECT o.id AS other_id, o.unknown_debit, o.unknown_credit,
               json_build_array(h.number::text, h.amount::text, ${microsSql('h.expires_at')}, o.id,
                 CASE WHEN h.ended_offset <= $6::text::bigint THEN CASE WHEN h.late_post_offset > $6::text::bigint THEN 'expired' ELSE h.status END
                      ELSE 'pending' END)::text AS fields
          FROM ledger.holds h
          LEFT JOIN LATERAL (
            SELECT o.id, o.unknown_debit, o.unknown_credit FROM ledger.transfers o
             WHERE o.partition = h.partition AND o.log_offset =
               CASE WHEN ${IS_EXPIRY_SQL} THEN h.log_offset
                    WHEN coalesce(h.late_post_offset, h.ended_offset) <= $6::text::bigint THEN coalesce(h.late_post_offset, h.ended_offset) END
            OFFSET 0) o ON true
         WHERE t.hold IS NOT NULL AND h.partition = t.partition AND h.number = t.hold OFFSET 0) h ON true`;

export function transferOf(row: TextRow): PastTransfer {
  const text = (column: string): string => row[column] ?? '';
  const timestamp = parseSafeInteger(row['time']);
  const scale = row['scale'] === null ? 0 : parseSafeInteger(row['scale']);
  const expiresAt = optionalInteger(row['expires_at']);
  const labels = row['labels'];
  const transfer: PastTransfer = {
    offset: parseSafeInteger(row['log_offset']),
    timestamp,
    id: text('id'),
    kind: text('kind') as PastTransfer['kind'],
    debitHandle: optionalInteger(row['debit_handle']) ?? 0,
    creditHandle: optionalInteger(row['credit_handle']) ?? 0,
    debitAccount: text('debit_account'),
    creditAccount: text('credit_account'),
    ledger: text('ledger'),
    amount: text('amount'),
    moved: formatAtScale(row['amount_moved'], scale),
    result: text('result'),
    code: parseSafeInteger(row['code']),
    userData: text('user_data'),
    metadata: text('metadata'),
    balancing: row['balancing'] === 'true',
    timeoutMs: expiresAt === undefined ? 0 : (expiresAt - timestamp) / MICROS_PER_MS,
    subject: text('subject'),
    reversedBy: row['reversed_by'] === null ? [] : (JSON.parse(text('reversed_by')) as string[]),
    ...(row['group_id'] !== null && { group: text('group_id') }),
    ...(labels && { labels: JSON.parse(labels) as Labels }),
    ...(row['force'] === 'true' && { forced: true }),
    ...(row['refers_to'] !== null && { refersTo: text('refers_to') }),
    ...(row['hold'] !== null && holdFields(row, scale)),
  };
  return withAttributes(transfer, ({ name }) => optionalInteger(row[name]));
}

function holdFields(row: TextRow, scale: number): Pick<PastTransfer, 'hold' | 'held' | 'changedHold' | 'afterExpiry'> {
  const hold = holdOf(row, scale);
  if (row['kind'] === 'pending') return { hold, held: formatAtScale(row['amount_held'], scale) };
  if (row['result'] !== 'ok') return {};
  // A post has no hold of its own if that hold was unknown, voided or already posted.
  const afterExpiry =
    hold !== undefined &&
    row['force'] === 'true' &&
    row['kind'] === 'post' &&
    !/[1-9]/.test(row['amount_released'] ?? '');
  return { changedHold: hold, ...(afterExpiry && { afterExpiry }) };
}

function holdOf(row: TextRow, scale: number): PastHold {
  const [number, amount, expiresAt, resolvedBy = null, status] = JSON.parse(row['hold']!) as (string | null)[];
  return {
    number: parseSafeInteger(number),
    amount: formatAtScale(amount, scale),
    status: status as PastHold['status'],
    ...(expiresAt !== null && { expiresAt: parseSafeInteger(expiresAt) }),
    ...(resolvedBy !== null && { resolvedBy }),
  };
}

/** The effect of a transfer on one of its accounts, in minor units of the account's ledger. */
export interface Effect {
  readonly side: 'debit' | 'credit';
  readonly change: bigint;
  readonly pendingChange: bigint;
  /** The posted balance stored in the row, which is the balance after the transfer in log order. */
  readonly posted: bigint;
  readonly scale: number;
}

export function effectOn(row: TextRow, account: number): Effect {
  const isPayer = row['debit_handle'] === String(account);
  // Use the scale of the account's own ledger, since a refused transfer between two ledgers belongs to neither ledger.
  const scale = parseSafeInteger(row['account_scale']);
  const minorUnitsOf = (column: string): bigint => (row['result'] === 'ok' ? parseMinorUnits(row[column], scale) : 0n);
  const moved = minorUnitsOf('amount_moved');
  return {
    side: isPayer ? 'debit' : 'credit',
    change: isPayer ? -moved : moved,
    pendingChange: minorUnitsOf('amount_held') - minorUnitsOf('amount_released'),
    posted: parseMinorUnits(row['posted'], scale),
    scale,
  };
}

/**
 * Builds the statement entry for a transfer's effect on an account.
 * @param posted the balance after the transfer; undefined if it is not known for this list order
 */
export function entryOf({ side, change, pendingChange, scale }: Effect, posted: bigint | undefined): StatementEntry {
  return {
    side,
    change: formatMinor(change, scale),
    pendingChange: formatMinor(pendingChange, scale),
    ...(posted !== undefined && { balance: formatMinor(posted, scale) }),
  };
}

function optionalInteger(text: string | null | undefined): number | undefined {
  return text === null || text === undefined ? undefined : parseSafeInteger(text);
}
