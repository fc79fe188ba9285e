/** The rows that `ledger transfers` and `ledger account list` print. */
import { type AccountPage, type Labels, type ListedTransfer, type TransferView } from '../../client';
import { type Lock } from '../../books/import-files/row-columns';
import { type Calendar } from '../../text/calendar';
import { descriptionOf } from '../../text/description';
import { jsonCell } from '../../text/spreadsheet-text';
import { type Cell, timeText } from './output';

export const DETAILS_OPTION = ['--details', 'include descriptions and labels in CSV output', false] as const;

export function kindOf({ kind, reverses }: TransferView): string {
  return reverses === '' ? kind : 'reversal';
}

/**
 * Returns the amount that a transfer moved or held. For a balancing transfer, this can be less than `amount`. For a
 * refused transfer, returns the requested amount.
 */
function listedAmount({
  amount,
  amountHeld,
  amountMoved,
  hold,
  keepRest,
  kind,
  result,
}: ListedTransfer): string | undefined {
  if (kind === 'expiry' || (kind === 'void' && !keepRest)) return undefined;
  if (result !== 'ok') return amount || undefined;
  // An adjustment that only sets a timeout has an amount of zero.
  if (kind === 'void' || kind === 'adjust') return /[1-9]/.test(amount) ? amount : undefined;
  return kind === 'pending' ? (amountHeld ?? hold?.amount ?? amount) : amountMoved;
}

/**
 * Returns a hold's timeout if it still applies. An outdated timeout is not exported. If it were, the hold could expire
 * while the export is being imported, before the row that ends the hold or changes its timeout.
 */
function currentTimeout({ changedHold, hold = changedHold, timeoutMs, timestamp }: ListedTransfer): number | undefined {
  const isTimeoutCurrent =
    hold === undefined || (hold.status === 'pending' && hold.expiresAt === timestamp + timeoutMs * 1000);
  return isTimeoutCurrent && timeoutMs !== 0 ? timeoutMs : undefined;
}

function labelsCell(labels: Labels | undefined): Cell {
  return labels && jsonCell(labels);
}

export function transferListRow(transfer: ListedTransfer, zone?: Calendar): Cell[] {
  const { creditAccount, debitAccount, id, ledger, offset, result, timestamp } = transfer;
  const amount = listedAmount(transfer);
  const time = zone ? zone.textAt(timestamp) : timeText(timestamp);
  return [offset, time, id, kindOf(transfer), debitAccount, creditAccount, amount, ledger, result];
}

export function transferExportRow(transfer: ListedTransfer, withDetails: boolean, spendingUsed: Cell): Cell[] {
  const { effectiveTime, importedTime } = transfer;
  return [
    ...transferListRow(transfer),
    transfer.pendingId || undefined,
    transfer.reverses || undefined,
    currentTimeout(transfer),
    transfer.transaction || undefined,
    transfer.code,
    transfer.userData,
    transfer.metadata.toString('base64') || undefined,
    effectiveTime === 0 ? undefined : timeText(effectiveTime),
    importedTime === 0 ? undefined : timeText(importedTime),
    transfer.balancing ? transfer.amount : undefined,
    labelsCell(transfer.labels),
    transfer.keepRest,
    transfer.force,
    transfer.afterExpiry,
    ...(withDetails ? [descriptionOf(transfer.metadata) || undefined] : []),
    spendingUsed,
    transfer.wholeTransaction || undefined,
  ];
}

type ListedAccount = AccountPage['accounts'][number];

export function accountListRow({ account, balance }: ListedAccount): Cell[] {
  return [account.name, account.handle, account.ledger, balance.posted, balance.available ?? 'no limit'];
}

/** Returns the account's own spending limits, in the form of the HTTP API. */
function spendingCell({ spendingLimits, spendingLimitsFromChart }: ListedAccount['account']): Cell {
  if (!spendingLimits || spendingLimitsFromChart) return undefined;
  return JSON.stringify(
    spendingLimits.map(({ amount, count, per, timeZone }) => ({ amount, count, per, time_zone: timeZone })),
  );
}

function lockCell({ freezeLocked, limitsLocked }: ListedAccount['account']): Lock | undefined {
  if (freezeLocked) return limitsLocked ? 'all' : 'freeze';
  return limitsLocked && 'limits';
}

export function accountExportRow(listedAccount: ListedAccount, withDetails: boolean, withGrants: boolean): Cell[] {
  const { closed, grant, importedTime, maxBalance, metadata, minBalance, userData } = listedAccount.account;
  return [
    ...accountListRow(listedAccount),
    // Older rules stored other minimums, which no longer apply and which an import would be refused for.
    grant && Number(minBalance) !== 0 ? '0' : (minBalance ?? 'none'),
    maxBalance,
    closed,
    userData,
    metadata.toString('base64') || undefined,
    importedTime === 0 ? undefined : timeText(importedTime),
    labelsCell(listedAccount.account.labels),
    listedAccount.account.frozen,
    spendingCell(listedAccount.account),
    ...(withDetails ? [descriptionOf(metadata) || undefined] : []),
    lockCell(listedAccount.account),
    ...(withGrants ? [grant?.of, grant?.expiresAt ? timeText(grant.expiresAt) : undefined, grant?.priority] : []),
  ];
}
