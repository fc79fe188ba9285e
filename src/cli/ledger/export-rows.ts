/** The rows that `ledger transfers` and `ledger account list` print. */
import { type AccountPage, type TransferView } from '../../client';
import { type Cell, timeText } from './output';

export function kindOf({ kind, reverses }: TransferView): string {
  return reverses === '' ? kind : 'reversal';
}

/**
 * Returns the amount that a transfer moved or held, which can be less than `amount` for a balancing transfer. For a
 * refused transfer, returns the requested amount.
 */
function listedAmount({ amount, amountMoved, hold, kind, result }: TransferView): string | undefined {
  if (kind === 'void' || kind === 'expiry') return undefined;
  if (result !== 'ok') return amount || undefined;
  return kind === 'pending' ? (hold?.amount ?? amount) : amountMoved;
}

export function transferListRow(transfer: TransferView): Cell[] {
  const { creditAccount, debitAccount, id, ledger, offset, result, timestamp } = transfer;
  const amount = listedAmount(transfer);
  return [offset, timeText(timestamp), id, kindOf(transfer), debitAccount, creditAccount, amount, ledger, result];
}

export function transferExportRow(transfer: TransferView): Cell[] {
  const { effectiveTime, hold, importedTime, timeoutMs } = transfer;
  // If the hold has ended, a later row posts or voids it. Omit the timeout then, or the hold could expire before that
  // row is imported.
  const hasEnded = hold !== undefined && hold.status !== 'pending';
  return [
    ...transferListRow(transfer),
    transfer.pendingId || undefined,
    transfer.reverses || undefined,
    hasEnded || timeoutMs === 0 ? undefined : timeoutMs,
    transfer.transaction || undefined,
    transfer.code,
    transfer.userData,
    transfer.metadata.toString('base64') || undefined,
    effectiveTime === 0 ? undefined : timeText(effectiveTime),
    importedTime === 0 ? undefined : timeText(importedTime),
    transfer.balancing ? transfer.amount : undefined,
  ];
}

type ListedAccount = AccountPage['accounts'][number];

export function accountListRow({ account, balance }: ListedAccount): Cell[] {
  return [account.name, account.handle, account.ledger, balance.posted, balance.available ?? 'no limit'];
}

export function accountExportRow(listed: ListedAccount): Cell[] {
  const { closed, importedTime, maxBalance, metadata, minBalance, userData } = listed.account;
  return [
    ...accountListRow(listed),
    minBalance ?? 'none',
    maxBalance,
    closed,
    userData,
    metadata.toString('base64') || undefined,
    importedTime === 0 ? undefined : timeText(importedTime),
  ];
}
