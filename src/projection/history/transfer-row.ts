/** Defines the columns that a history query selects for a transfer, and converts the resulting row to a transfer. */
import { type PastHold, type PastTransfer, type StatementEntry } from '../../ledger/history';
import { formatMinor } from '../../ledger/commands/amounts';
import { type TextRow } from '../database';
import { subjectSql } from '../schema/callers';
import { remoteAccountNameSql } from '../schema/cross-transfers';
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

/** The columns selected from `t` and {@link JOINS}. Anything after offset $6 is treated as if it had not happened. */
export const COLUMNS = `
       t.log_offset::text AS log_offset, ${microsSql('t.time')} AS time, ${ATTRIBUTE_COLUMNS.join(', ')},
       ${microsSql('t.expires_at')} AS expires_at, t.id, ${KIND_SQL} AS kind, t.result,
       t.debit_account::text AS debit_handle, t.credit_account::text AS credit_handle,
       coalesce(${remoteAccountNameSql('t', 'debit')}, d.name) AS debit_account,
       coalesce(${remoteAccountNameSql('t', 'credit')}, c.name) AS credit_account,
       t.ledger, l.scale::text AS scale, dl.scale::text AS payer_scale, cl.scale::text AS payee_scale,
       coalesce(t.amount, t.unscaled_amount)::text AS amount,
       t.amount_moved::text AS amount_moved, t.amount_held::text AS amount_held,
       t.amount_released::text AS amount_released, t.code::text AS code, t.user_data::text AS user_data,
       encode(t.metadata, 'hex') AS metadata, t.balancing::text AS balancing, t.force::text AS force, t.group_id, t.labels::text AS labels,
       (CASE WHEN ${KIND_SQL} <> 'expiry' THEN t.refers_to ELSE (
          SELECT p.id FROM ledger.holds e JOIN ledger.transfers p ON p.partition = e.partition AND p.log_offset = e.log_offset
           WHERE e.partition = t.partition AND e.number = t.hold) END) AS refers_to,
       t.payer_debits::text AS payer_debits, t.payer_credits::text AS payer_credits,
       t.payee_debits::text AS payee_debits, t.payee_credits::text AS payee_credits,
       h.number::text AS hold_number, h.amount::text AS hold_amount, ${microsSql('h.expires_at')} AS hold_expires_at,
       (CASE WHEN h.ended_offset <= $6::text::bigint THEN CASE WHEN h.late_post_offset > $6::text::bigint THEN 'expired' ELSE h.status END
             ELSE 'pending' END) AS hold_status,
       (SELECT r.id FROM ledger.transfers r WHERE r.partition = t.partition AND r.log_offset = coalesce(h.late_post_offset, h.ended_offset)
          AND coalesce(h.late_post_offset, h.ended_offset) <= $6::text::bigint) AS resolved_by,
       (SELECT json_agg(r.id ORDER BY r.log_offset)::text FROM ledger.transfers r
         WHERE r.refers_to = t.id AND t.result = 'ok' AND ${kindSql('r')} = 'reversal' AND r.result = 'ok'
           AND r.log_offset <= $6::text::bigint) AS reversed_by,
       ${subjectSql('t')} AS subject`;

export const JOINS = `
      LEFT JOIN ledger.accounts d ON d.handle = t.debit_account
      LEFT JOIN ledger.accounts c ON c.handle = t.credit_account
      LEFT JOIN ledger.ledgers l ON l.code = t.ledger
      LEFT JOIN ledger.ledgers dl ON dl.code = d.ledger
      LEFT JOIN ledger.ledgers cl ON cl.code = c.ledger
      LEFT JOIN ledger.holds h ON h.partition = t.partition AND h.number = t.hold AND ${KIND_SQL} <> 'expiry'`;

export function transferOf(row: TextRow): PastTransfer {
  const text = (column: string): string => row[column] ?? '';
  const timestamp = parseSafeInteger(row['time']);
  const scale = row['scale'] === null ? 0 : parseSafeInteger(row['scale']);
  const expiresAt = optionalInteger(row['expires_at']);
  const labels = row['earlier_labels'] ?? row['labels'];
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
    ...(row['force'] === 'true' && { forced: true }),
    timeoutMs: expiresAt === undefined ? 0 : (expiresAt - timestamp) / MICROS_PER_MS,
    ...(row['refers_to'] !== null && { refersTo: text('refers_to') }),
    ...(row['group_id'] !== null && { group: text('group_id') }),
    ...(row['hold_number'] !== null && holdFields(row, scale)),
    subject: text('subject'),
    ...(labels && { labels: JSON.parse(labels) as Labels }),
    reversedBy: row['reversed_by'] === null ? [] : (JSON.parse(text('reversed_by')) as string[]),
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
  const expiresAt = optionalInteger(row['hold_expires_at']);
  const resolvedBy = row['resolved_by'] ?? undefined;
  return {
    number: parseSafeInteger(row['hold_number']),
    amount: formatAtScale(row['hold_amount'], scale),
    status: (row['hold_status'] ?? 'pending') as PastHold['status'],
    ...(expiresAt !== undefined && { expiresAt }),
    ...(resolvedBy !== undefined && { resolvedBy }),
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
  const side = isPayer ? 'payer' : 'payee';
  // Use the scale of the account's own ledger, since a refused transfer between two ledgers belongs to neither ledger.
  const scale = parseSafeInteger(row[`${side}_scale`]);
  const minorUnitsOf = (column: string): bigint => (row['result'] === 'ok' ? parseMinorUnits(row[column], scale) : 0n);
  const moved = minorUnitsOf('amount_moved');
  return {
    side: isPayer ? 'debit' : 'credit',
    change: isPayer ? -moved : moved,
    pendingChange: minorUnitsOf('amount_held') - minorUnitsOf('amount_released'),
    posted: parseMinorUnits(row[`${side}_credits`], scale) - parseMinorUnits(row[`${side}_debits`], scale),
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
