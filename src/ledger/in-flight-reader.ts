import { formatId, type TransferId } from './commands/identifiers';
import { ResultCode } from './commands/result-codes';
import { wordsOfDigest } from './commands/transaction-digest';
import { type IncomingCrossTransfer, type MultiPayerInfo, type OpenCrossTransfer } from './tables/cross-transfer-table';
import { type Tables } from './tables/tables';
import { idFieldsOf, type IdSource } from './codecs/transfer-fields';
import { type CrossTransferState, crossTransferState } from './cross-transfer-views';
import { hasOnlyClaimedIds } from './metadata/replication';
import { isCrossTransactionId } from './tables/id-kinds';
import { PARTITION_GUARANTEES_VERSION } from './commands/versions';

/** The accounts and the remaining amount of a hold, with partition-local handles. */
export interface HeldAmount {
  readonly debit: number;
  readonly credit: number;
  readonly amount: bigint;
}

/**
 * Read access to what one partition knows about ids and about cross-partition transfers in flight. src/partitions uses
 * this class to present several partitions as one ledger.
 */
export class InFlightReader {
  constructor(private readonly tables: Tables) {}

  /** Whether the active rules support claims of ids. */
  get supportsClaims(): boolean {
    return this.tables.rulesVersion >= PARTITION_GUARANTEES_VERSION;
  }

  /** Whether the cluster has the claims of all its ids. Only partition 0 knows this. */
  hasOnlyClaimedIds(clusterId: string): boolean {
    return hasOnlyClaimedIds(this.tables, clusterId);
  }

  /**
   * Maps each other partition to an offset. This partition's state depends only on the other partition's records before
   * that offset.
   */
  get dependencies(): ReadonlyMap<number, number> {
    return this.tables.crossTransfers.dependencies;
  }

  /** Whether a transfer or transaction has used up the id in this partition. */
  isUsed(transferId: TransferId, isTransaction: boolean): boolean {
    const { transactions, transfers } = this.tables;
    const { source, id } = fieldsOf(transferId);
    if (isTransaction) return transactions.find(source, id) >= 0 || isCrossTransactionId(this.tables, id);
    return transfers.find(transfers.hashOf(id.words, 0), source, id) >= 0;
  }

  /** Whether this partition has stored the refusal of the multi-payer transaction with this id and digest. */
  hasRefused(transactionId: TransferId, digest: Buffer): boolean {
    const { transactions } = this.tables;
    const { source, id } = fieldsOf(transactionId);
    const stored = transactions.find(source, id);
    return stored >= 0 && transactions.failed(stored) >= 0 && transactions.hasDigest(stored, wordsOfDigest(digest));
  }

  /** Whether an undecided transfer or transaction with this id has started in this partition. */
  isInFlight(transferId: TransferId, isTransaction: boolean): boolean {
    const { crossTransfers, transfers } = this.tables;
    if (!crossTransfers.hasOpen) return false;
    if (isTransaction) return crossTransfers.hasUndecidedTransaction(formatId(transferId));
    const { words } = idFieldsOf(transferId).id;
    const candidates = crossTransfers.undecidedWith(transfers.hashOf(words, 0));
    return candidates.some(({ id }) => id.every((word, i) => word === words[i]));
  }

  /** The undecided transfers that have started in this partition and involve the account. */
  outgoing(handle: number): Iterable<OpenCrossTransfer> {
    return this.tables.crossTransfers.outgoingHolds.of(handle).keys();
  }

  /** The incoming transfers that involve the account and wait for the decision of their transaction. */
  incoming(handle: number): Iterable<IncomingCrossTransfer> {
    return this.tables.crossTransfers.incomingReservations.of(handle).keys();
  }

  /** All unfinished transfers that have started in this partition. */
  open(): Iterable<OpenCrossTransfer> {
    return this.tables.crossTransfers.open();
  }

  openAt(start: number): OpenCrossTransfer | undefined {
    return this.tables.crossTransfers.openAt(start);
  }

  /**
   * Like `LedgerReader.crossTransfer`, but does not decode the transfer. Only this partition's driver uses this method.
   */
  stateAt(start: number): CrossTransferState | undefined {
    const open = this.openAt(start);
    return open && crossTransferState(this.tables, open);
  }

  incomingAt(from: number, start: number): IncomingCrossTransfer | undefined {
    return this.tables.crossTransfers.incomingAt(from, start);
  }

  /** Whether this partition has applied the last step of the transfer that started at `start` in partition `from`. */
  hasSettled(from: number, start: number): boolean {
    const status = this.incomingAt(from, start)?.status;
    return status === undefined ? this.tables.crossTransfers.isFinished(from, start) : status !== 'held';
  }

  /** Whether this partition coordinates the multi-payer transaction and has decided to post it. */
  hasCommitted({ id, digest }: MultiPayerInfo): boolean {
    const proposal = this.openAt(this.tables.crossTransfers.proposals.firstOf(id) ?? -1);
    return proposal?.decision?.result === ResultCode.OK && proposal.multiPayer?.digest.equals(digest) === true;
  }

  hold(number: number): HeldAmount {
    const { holds } = this.tables;
    return { debit: holds.debit(number), credit: holds.credit(number), amount: holds.amount(number) };
  }

  /** The pending hold of the incoming transfer that started at `start` in partition `from`. */
  incomingHold(from: number, start: number): HeldAmount | undefined {
    const number = this.tables.crossTransfers.findIncomingHold(from, start);
    return number === 0 ? undefined : this.hold(number);
  }
}

let lastId: { readonly id: TransferId; readonly fields: IdSource } | undefined;

/**
 * Converts an id to the form that the tables look up. The last result is cached, because the router asks every
 * partition about the same id.
 */
function fieldsOf(id: TransferId): IdSource {
  if (lastId?.id !== id) lastId = { id, fields: idFieldsOf(id) };
  return lastId.fields;
}
