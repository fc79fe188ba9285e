/**
 * Computes the expected columns of a row of `ledger.transfers` from the command in the log, the command's replayed
 * outcome, and the state after the command. This module deliberately shares no code with the row writer
 * (rows/transfer-rows.ts), so that the comparison can detect bugs in the writer.
 */
import { formatMinor, minorFromText } from '../../ledger/commands/amounts';
import { type AccountRef, type AmountSpec } from '../../ledger/codecs/command-codec';
import { formatAccountRef, formatId, normaliseId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type HoldView, type LedgerReader, type LedgerView } from '../../ledger/reader';
import { burnsId, ResultCode, resultName } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import { COLUMNS } from '../rows/table-rows';
import { type StepRow } from './cross-transfers';
import { type AnyTransfer, type DecidedRecord } from './records';
import { type ComparedTable } from './table';
import { amountOrNull, bytesText, type ExpectedValue, labelsText, numberOrNull, timeOrNull } from './text';
import { releasedAmount, type SideTotals } from './totals';

const STORED_COLUMNS = COLUMNS.transfers.filter((column) => column !== 'log_offset' && column !== 'labels');
const isTotalColumn = (column: string): boolean => /^paye[re]_/.test(column);
/** The columns in the order in which `transferColumns` returns them. The running totals come last. */
const TRANSFER_COLUMNS = [
  ...STORED_COLUMNS.filter((column) => !isTotalColumn(column)),
  ...STORED_COLUMNS.filter(isTotalColumn),
];
/** Columns of the hold that the transfer created or ended. */
const HOLD_COLUMNS = ['log_offset', 'debit_account', 'credit_account', 'ended_offset', 'late_post_offset'];

/** SQL for the labels that the row `t` had before any change to its labels. */
const FIRST_LABELS_SQL = `nullif(coalesce((SELECT coalesce(c.labels_before, '{}') FROM ledger.label_changes c
  WHERE c.kind = 'transfer' AND c.key = t.log_offset ORDER BY c.log_offset LIMIT 1), t.labels), '{}')`;

/** OFFSET 0 forces one lookup per hold. Without statistics, a join may read all holds for each transfer. */
export const TRANSFER_TABLE: ComparedTable = {
  rowNoun: 'transfer',
  name: 'compared_transfers',
  columns: [...TRANSFER_COLUMNS, ...HOLD_COLUMNS.map((column) => `holds.${column}`), 'labels'],
  select: `SELECT t.log_offset, ${TRANSFER_COLUMNS.map((column) => `t.${column}`).join(', ')}, ${HOLD_COLUMNS.map((column) => `h.${column}`).join(', ')},
                  ${FIRST_LABELS_SQL}
             FROM ledger.transfers t LEFT JOIN LATERAL (
               SELECT * FROM ledger.holds WHERE t.hold IS NOT NULL AND partition = t.partition AND number = t.hold OFFSET 0) h ON true`,
  partition: 't.partition',
  offset: 't.log_offset',
};

/** Maximum length of an amount's text. Longer amounts are never accepted and are not stored. */
const MAX_AMOUNT_LENGTH = 128;

/** The group and timestamp of a record. */
export interface RecordContext {
  readonly group: number;
  /** Returns the timestamp of an outcome, as Postgres prints it. */
  readonly timeOf: (outcome: OutcomeRow) => string;
}

/**
 * Returns the expected column values of a transfer's row.
 * @param totals the payer's and payee's totals after the record; undefined for an account that does not exist
 * @param step set if the record is a step of a cross-partition transfer
 */
export function transferColumns(
  { offset, outcome }: DecidedRecord,
  transfer: AnyTransfer | 'expiry',
  { group, timeOf }: RecordContext,
  reader: LedgerReader,
  totals: readonly [SideTotals | undefined, SideTotals | undefined],
  step?: StepRow,
): ExpectedValue[] {
  const visibleOutcome = step ? shownOutcome(step, outcome, reader) : outcome;
  const ledger = outcome.ledgerNumber === 0 ? undefined : reader.ledgerByNumber(outcome.ledgerNumber);
  const scale = ledger?.scale ?? 0;
  const [debit, credit] = [numberOrNull(outcome.debitHandle), numberOrNull(outcome.creditHandle)];
  const requested =
    transfer === 'expiry' ? formatMinor(outcome.amount, scale) : requestedAmount(transfer.amount, ledger, outcome);
  return [
    String(group),
    timeOf(outcome),
    ...identityColumns(transfer, outcome.result, () => spendsId(transfer, offset, outcome, reader), step?.role),
    debit,
    credit,
    ledger?.code ?? null,
    typeof requested === 'string' ? requested : null,
    formatMinor(outcome.amountMoved, scale),
    ...detailColumns(transfer, { ...outcome, ...(step && { [`${step.remote}Handle`]: 0 }) }),
    typeof requested === 'bigint' ? String(requested) : null,
    ...holdAmountColumns(visibleOutcome, scale, reader, step),
    ...(transfer === 'expiry' ? NO_OPTIONAL_COLUMNS : optionalColumns(transfer)),
    ...totalsColumns(totals[0]),
    ...totalsColumns(totals[1]),
    ...holdRowColumns(visibleOutcome, String(offset), debit, credit),
    latePostColumn(transfer, outcome, String(offset)),
    transfer === 'expiry' ? null : firstLabels(transfer, outcome),
  ];
}

/**
 * Returns the labels that a row should have when it is first written. Returns undefined if the labels were inherited
 * from another transfer of this partition, because the record does not contain inherited labels. labels.ts compares the
 * inherited labels.
 */
function firstLabels({ labels, inheritedLabels }: AnyTransfer, { inheritsLabels }: OutcomeRow): ExpectedValue {
  return inheritsLabels ? undefined : labelsText(inheritedLabels ? { ...inheritedLabels, ...labels } : labels);
}

/**
 * Returns the outcome as a step's row shows it. The rows of the transfer itself hide the temporary hold that the
 * cross-partition protocol uses. The row of a pending transfer shows the hold that an earlier step has already made.
 */
function shownOutcome({ role }: StepRow, outcome: OutcomeRow, reader: LedgerReader): OutcomeRow {
  const { effect, hold, result } = outcome;
  if (role === 'crossing') return outcome;
  if (hold === 0) return { ...outcome, effect: 'none' };
  if (result !== ResultCode.OK || effect !== 'none' || outcome.amountMoved > 0n) return outcome;
  return { ...outcome, effect: 'held', amount: reader.hold(hold)?.amount ?? 0n };
}

/** Returns the columns id, kind, result and spends_id. */
function identityColumns(
  transfer: AnyTransfer | 'expiry',
  result: ResultCode,
  isSpent: () => boolean,
  role: StepRow['role'] = 'own',
): ExpectedValue[] {
  const prefix = role === 'arrival' ? 'arrival_' : '';
  if (transfer === 'expiry') return [null, `${prefix}expiry`, 'ok', 'f'];
  const kind = role === 'crossing' ? role : prefix + kindOf(transfer);
  return [formatId(transfer.id), kind, resultName(result), role === 'own' && isSpent() ? 't' : 'f'];
}

function kindOf(transfer: AnyTransfer): string {
  if (transfer.kind === 'transfer') return (transfer.flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
  return transfer.action === 'reverse' ? 'reversal' : transfer.action;
}

/**
 * Returns whether this record used up the transfer id. For a refused transfer, the state knows which record used up the
 * id.
 */
function spendsId(
  transfer: AnyTransfer | 'expiry',
  offset: number,
  { result }: OutcomeRow,
  reader: LedgerReader,
): boolean {
  if (transfer === 'expiry') return false;
  if (result === ResultCode.OK) return true;
  return burnsId(result) && reader.transferById(transfer.id)?.offset === offset;
}

/** Returns the columns code, user_data, balancing, unknown_debit and unknown_credit. */
function detailColumns(transfer: AnyTransfer | 'expiry', { creditHandle, debitHandle }: OutcomeRow): ExpectedValue[] {
  if (transfer === 'expiry') return ['0', '0', 'f', null, null];
  const { code, credit, debit, kind, userData } = transfer;
  const isBalancing = kind === 'transfer' && (transfer.flags & TransferFlag.BALANCING) !== 0;
  const unknownAccountText = (handle: number, accountRef: AccountRef | undefined): string | null =>
    handle !== 0 || accountRef === undefined ? null : formatAccountRef(accountRef);
  return [
    String(code),
    String(userData),
    isBalancing ? 't' : 'f',
    unknownAccountText(debitHandle, debit),
    unknownAccountText(creditHandle, credit),
  ];
}

/**
 * Returns the requested amount as decimal text. If the ledger is unknown, the scale is unknown too, so the amount is
 * returned in minor units. Returns undefined if the column should be NULL.
 */
export function requestedAmount(
  requested: AmountSpec | undefined,
  ledger: Pick<LedgerView, 'scale' | 'rounding'> | undefined,
  { amount, result }: Pick<OutcomeRow, 'amount' | 'result'>,
): string | bigint | undefined {
  if (requested === undefined)
    return ledger && result === ResultCode.OK ? formatMinor(amount, ledger.scale) : undefined;
  if ('minor' in requested) return ledger ? formatMinor(requested.minor, ledger.scale) : requested.minor;
  if (requested.text.length > MAX_AMOUNT_LENGTH) return undefined;
  const [integerPart = '', fraction = ''] = requested.text.split('.');
  const accountsFound = result !== ResultCode.DEBIT_ACCOUNT_NOT_FOUND && result !== ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
  if (ledger?.rounding === 'half_up' && accountsFound && fraction.length > ledger.scale) {
    const rounded = minorFromText(requested.text, ledger.scale, 'half_up');
    if ('minor' in rounded) return formatMinor(rounded.minor, ledger.scale);
  }
  const decimals = fraction.padEnd(ledger?.scale ?? 0, '0');
  return (integerPart.replace(/^0+(?=\d)/, '') || '0') + (decimals === '' ? '' : `.${decimals}`);
}

/** Returns the columns amount_held, amount_released, hold and expires_at. */
function holdAmountColumns(outcome: OutcomeRow, scale: number, reader: LedgerReader, step?: StepRow): ExpectedValue[] {
  const { amount, effect, hold, keepsHold } = outcome;
  if (effect !== 'held')
    return [
      null,
      amountOrNull(releasedAmount(outcome, reader), scale),
      numberOrNull(hold),
      keepsHold ? undefined : null,
    ];
  // For a cross-partition hold, only the first step records the amount of an increase.
  const isIncrease = typeof step?.transfer === 'object' && step.transfer.kind === 'refer';
  if (isIncrease)
    return [step.role === 'crossing' ? amountOrNull(amount, scale) : undefined, null, numberOrNull(hold), undefined];
  // Only the payer's partition expires a hold. For a hold that was changed, the state has only the latest expiry time.
  const view = reader.hold(hold);
  const expiresAt =
    step?.role === 'arrival' || (view && wasChanged(view, reader)) ? undefined : timeOrNull(view?.expiresAt);
  return [amountOrNull(amount, scale), null, numberOrNull(hold), expiresAt];
}

function wasChanged({ transferId }: HoldView, reader: LedgerReader): boolean {
  const id = normaliseId(transferId);
  return id !== undefined && reader.transferById(id, { limit: 1 })?.hold?.changedBy !== undefined;
}

const NO_OPTIONAL_COLUMNS: readonly ExpectedValue[] = [null, null, null, null, null, null, null, null];

/** Returns the columns metadata, effective_time, imported_time, refers_to, group_id, group_index, group_size and force. */
function optionalColumns(transfer: AnyTransfer): ExpectedValue[] {
  const { effectiveTime, group, importedTime, metadata } = transfer;
  return [
    metadata.length === 0 ? null : bytesText(metadata),
    timeOrNull(effectiveTime),
    timeOrNull(importedTime),
    transfer.kind === 'refer' ? formatId(transfer.to) : null,
    ...(group === undefined ? [null, null, null] : [formatId(group.id), String(group.index), String(group.size)]),
    transfer.force ? 't' : null,
  ];
}

/** Returns one party's columns debits, credits, debits_pending and credits_pending. */
function totalsColumns(side: SideTotals | undefined): ExpectedValue[] {
  if (side === undefined) return [null, null, null, null];
  const { credits, creditsPending, debits, debitsPending, scale } = side;
  return [
    formatMinor(debits, scale),
    formatMinor(credits, scale),
    amountOrNull(debitsPending, scale),
    amountOrNull(creditsPending, scale),
  ];
}

/** Returns the columns log_offset, debit_account, credit_account and ended_offset of the hold's row. */
function holdRowColumns(
  { effect, hold, keepsHold }: OutcomeRow,
  offset: string,
  debit: ExpectedValue,
  credit: ExpectedValue,
): ExpectedValue[] {
  if (hold === 0) return [null, null, null, null];
  if (effect === 'none') return [undefined, undefined, undefined, undefined];
  if (keepsHold) return [undefined, debit, credit, undefined];
  return effect === 'held' ? [offset, debit, credit, undefined] : [undefined, debit, credit, offset];
}

/** Returns the column late_post_offset of the hold's row, if the transfer has posted that hold for good. */
function latePostColumn(
  transfer: AnyTransfer | 'expiry',
  { effect, hold, keepsHold }: OutcomeRow,
  offset: string,
): ExpectedValue {
  if (transfer === 'expiry' || kindOf(transfer) !== 'post' || hold === 0 || keepsHold) return undefined;
  return transfer.force && effect === 'none' ? offset : null;
}
