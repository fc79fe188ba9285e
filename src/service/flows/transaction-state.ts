/** Looks up a transaction, including later posts, voids and reversals of its transfers. */
import { normaliseId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { formatMinor } from '../../ledger/commands/amounts';
import { type LedgerReader, type TransactionView, type TransferView } from '../../ledger/reader';
import { sumOf } from '../../ledger/splits/shares';
import { type Access } from '../../security/access';
import { type ApiError, notFound } from '../errors';
import { mayReadTransfer } from '../ledger/readable';
import { fieldError } from './split-request';

/** The total amounts of a transaction, as decimals at the ledger's scale. */
export interface Totals {
  /** The amount that is still on hold. */
  readonly held: string;
  /** The amount that was moved, directly or by posting a hold. Reversals do not reduce it. */
  readonly posted: string;
  readonly reversed: string;
}

export interface TransactionState extends Omit<TransactionView, 'members' | 'size'> {
  readonly transfers: readonly { readonly transfer: TransferView; readonly totals: Totals | undefined }[];
  /** The total amounts. Undefined unless all transfers that moved or hold money are in the same ledger. */
  readonly totals: Totals | undefined;
}

/**
 * Looks up a transaction and returns only the transfers that the caller may read. If the caller may read none of them,
 * throws NOT_FOUND, just as for an unknown id.
 */
export function readableTransaction(reader: LedgerReader, access: Access, text: string): TransactionState {
  const id = normaliseId(text);
  if (id === undefined) throw fieldError('id_invalid', 'id');
  const mayReadAll = access.grants.allowsAll('read');
  const storedTransaction = reader.transactionById(id);
  const visibleMembers =
    storedTransaction?.members
      .map(({ transfer }) => transfer)
      .filter((transfer) => mayReadTransfer(reader, access, transfer)) ?? [];
  if (storedTransaction === undefined || (visibleMembers.length === 0 && !mayReadAll)) throw transactionNotFound();
  const { result, labels, offset, timestamp } = storedTransaction;
  const transfers = visibleMembers.map((transfer) => ({ transfer, totals: totalsOf(reader, [transfer]) }));
  return {
    id: storedTransaction.id,
    result,
    labels,
    offset,
    timestamp,
    transfers,
    totals: totalsOf(reader, visibleMembers),
  };
}

export function transactionNotFound(): ApiError {
  return notFound(
    'TRANSACTION_NOT_FOUND',
    'No transaction with this id was completed or permanently refused on the accounts that you may use.',
  );
}

/**
 * Returns the transfers that actually moved the money of `transfer`. For a hold, these are its posts. Otherwise it is
 * just `transfer` itself.
 */
export function paymentsOf(reader: LedgerReader, transfer: TransferView): TransferView[] {
  const { hold } = transfer;
  const ids = [...(hold?.changedBy ?? []), ...(hold?.resolvedBy === undefined ? [] : [hold.resolvedBy])];
  return [transfer, ...transfersWithIds(reader, ids)].filter(({ moved }) => moved > 0n);
}

export function reversedAmountOf(reader: LedgerReader, payment: TransferView): bigint {
  return sumOf(transfersWithIds(reader, payment.reversedBy).map(({ moved }) => moved));
}

function transfersWithIds(reader: LedgerReader, ids: readonly string[]): TransferView[] {
  return ids.flatMap((text) => {
    const id = normaliseId(text);
    return (id && reader.transferById(id)) ?? [];
  });
}

function totalsOf(reader: LedgerReader, transfers: readonly TransferView[]): Totals | undefined {
  const ledger = transfers[0]?.ledger;
  const isComparable = (transfer: TransferView): boolean =>
    transfer.result === ResultCode.OK && transfer.ledger?.code === ledger?.code;
  if (ledger === undefined || !transfers.every(isComparable)) return undefined;
  const payments = transfers.flatMap((transfer) => paymentsOf(reader, transfer));
  const format = (amounts: readonly bigint[]): string => formatMinor(sumOf(amounts), ledger.scale);
  return {
    held: format(transfers.map(({ hold }) => (hold?.status === 'pending' ? hold.amount : 0n))),
    posted: format(payments.map(({ moved }) => moved)),
    reversed: format(payments.map((payment) => reversedAmountOf(reader, payment))),
  };
}
