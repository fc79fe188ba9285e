/** Lists cross-partition transfers, so that operators can see why a transfer is taking long. */
import { type Consistency } from '../../group/node-port';
import { formatMinor } from '../../ledger/commands/amounts';
import { type CrossTransferRequest } from '../../ledger/commands/commands';
import { formatId, normaliseId, type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type IncomingTransferView, type CrossTransferView } from '../../ledger/cross-transfer-views';
import { type LedgerReader, type CrossTransferLocation, type TransferView } from '../../ledger/reader';
import { type Budget } from '../deadline';
import { invalid } from '../errors';
import { type Read, readAt } from './reads';
import { type Ledger } from '../../partitions/ledger';
import { type Saga } from '../../proto/generated/ledger-v1';
import { NO_PARTS } from '../../ledger/transfer-parts';

/** Maximum number of entries listed for each side, payer and payee. */
const MAX_SAGAS = 1_000;

interface SagaSelector {
  /** The partition whose transfers are listed. Ignored if `id` is given. */
  readonly partition: number;
  /** Id of one transfer; empty for all transfers. */
  readonly id: string;
}

/**
 * Lists the cross-partition transfers in progress in one partition. If an id is given, lists both sides of that
 * transfer from all partitions instead, even if the transfer has ended. Throws a NodeError if there is no such
 * partition.
 */
export async function sagasOf(
  ledger: Ledger,
  { partition, id }: SagaSelector,
  consistency: Consistency,
  budget: Budget,
): Promise<Read<Saga<number>[]>> {
  if (id === '') {
    // This throws if there is no such partition.
    ledger.partition(partition);
    return readAt(ledger.readsOf(partition), consistency, budget, () => {
      const hasEnded = createHasEndedCheck(ledger);
      return sagasInProgress(ledger.readerOf(partition), partition).filter(
        (saga) => saga.side === 'payer' || !hasEnded(saga),
      );
    });
  }
  const transferId = normaliseId(id);
  if (transferId === undefined) throw invalid('id', 'ID_INVALID', 'This is not a valid transfer id.');
  const count = ledger.partitionCount;
  return readAt(ledger, consistency, budget, () => {
    const readers = Array.from({ length: count }, (_, number) => ledger.readerOf(number));
    return sidesOf(readers, transferId);
  });
}

/**
 * Returns a predicate that tells whether an entry on the payee's side is obsolete. The payee's partition keeps an ended
 * transfer until it learns that the payer's partition has dropped the transfer. That news arrives only with the next
 * transfer.
 */
function createHasEndedCheck(ledger: Ledger): (saga: Saga<number>) => boolean {
  const openStarts = new Map<number, ReadonlySet<number>>();
  return ({ from, start, status }) => {
    if (status === 'held' || from >= ledger.partitionCount) return false;
    const payers = ledger.readerOf(from);
    const open = openStarts.getOrInsertComputed(from, () => new Set(payers.crossTransferStarts()));
    return start < payers.nextOffset && !open.has(start);
  };
}

function sagasInProgress(reader: LedgerReader, partition: number): Saga<number>[] {
  const payers = reader.crossTransfers().map((crossTransfer) => payerSide(crossTransfer, partition));
  const payeeSides = reader.incomingTransfers().map((arrival) => payeeSide(arrival, partition));
  return [payers, payeeSides].flatMap((side) => side.slice(0, MAX_SAGAS));
}

/**
 * Finds the payer's and the payee's side of one cross-partition transfer.
 * @param readers the readers of all partitions, indexed by partition number
 */
function sidesOf(readers: readonly LedgerReader[], transferId: TransferId): Saga<number>[] {
  const id = formatId(transferId);
  const payers = readers.flatMap((reader, partition) => {
    const open = sagasInProgress(reader, partition).filter((saga) => saga.side === 'payer' && saga.id === id);
    const ended = open.length === 0 ? reader.transferById(transferId, NO_PARTS) : undefined;
    return ended?.crossTransfer ? [endedSide('payer', ended, partition, ended.crossTransfer)] : open;
  });
  const isOneOf = (sides: readonly Saga<number>[], { from, start }: Saga<number>): boolean =>
    sides.some((side) => side.from === from && side.start === start);
  const ended = payers.flatMap(({ from, start, to }) => {
    const view = readers[to]?.incomingTransfer(from, start, id, NO_PARTS);
    return view ? [endedSide('payee', view, to, { partition: from, start })] : [];
  });
  const payeeSides = readers.flatMap((reader, partition) =>
    sagasInProgress(reader, partition).filter(
      (saga) => saga.side === 'payee' && !isOneOf(ended, saga) && (saga.id === id || isOneOf(payers, saga)),
    ),
  );
  return [...payers, ...payeeSides, ...ended];
}

/** Describes one side of a transfer that has finished. The transfer is kept for as long as its id is remembered. */
function endedSide(
  side: 'payer' | 'payee',
  view: TransferView,
  partition: number,
  { partition: other, start }: CrossTransferLocation,
): Saga<number> {
  const { id, debitAccount, creditAccount, ledger, amount, timestamp, subject, result, hold } = view;
  const [from, to] = side === 'payer' ? [partition, other] : [other, partition];
  return {
    side,
    from,
    start,
    to,
    started_at: timestamp,
    subject,
    out_of_order: false,
    id,
    status: result === ResultCode.OK ? statusOf(hold) : 'cancelled',
    reason: reasonOf(result),
    debit_account: debitAccount,
    credit_account: creditAccount,
    ledger: ledger?.code ?? '',
    amount,
  };
}

/**
 * Returns the status of a successful transfer.
 * @param hold the hold that the transfer created, if any
 */
function statusOf(hold: TransferView['hold']): string {
  if (hold === undefined) return 'posted';
  return hold.status === 'pending' ? 'held' : hold.status;
}

function payerSide(crossTransfer: CrossTransferView, from: number): Saga<number> {
  const { start, time, to, transfer, ledger, scale, amount, subject, decision } = crossTransfer;
  return {
    side: 'payer',
    from,
    start,
    to,
    started_at: time,
    subject,
    out_of_order: false,
    ...phaseOf(decision?.result),
    ...contentOf(transfer),
    ledger,
    amount: formatMinor(amount, scale),
  };
}

function phaseOf(decided: ResultCode | undefined): Pick<Saga, 'status' | 'reason'> {
  if (decided === undefined) return { status: 'trying', reason: '' };
  return { status: decided === ResultCode.OK ? 'posting' : 'cancelling', reason: reasonOf(decided) };
}

function payeeSide(arrival: IncomingTransferView, to: number): Saga<number> {
  const { from, start, status, result, isOutOfOrder, transfer, ledger, scale, amount } = arrival;
  return {
    side: 'payee',
    from,
    start,
    to,
    started_at: 0,
    subject: '',
    out_of_order: isOutOfOrder,
    status,
    reason: reasonOf(result),
    ...contentOf(transfer),
    ledger,
    amount: ledger === '' ? '' : formatMinor(amount, scale),
  };
}

function reasonOf(result: ResultCode): string {
  return result === ResultCode.OK ? '' : resultName(result);
}

function contentOf(transfer: CrossTransferRequest | undefined): Pick<Saga, 'id' | 'debit_account' | 'credit_account'> {
  if (transfer === undefined) return { id: '', debit_account: '', credit_account: '' };
  const { id, debit, credit } = transfer;
  return {
    id: formatId(id),
    debit_account: 'name' in debit ? debit.name : '',
    credit_account: 'name' in credit ? credit.name : '',
  };
}
