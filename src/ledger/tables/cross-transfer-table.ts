import { type TransactionPosition, type ReferringCommand, type TransferCommand } from '../commands/commands';
import { type ResultCode } from '../commands/result-codes';
import { TransferFlag } from '../codecs/transfer-fields';
import { IntegerMap } from '../containers/integer-map';
import { ProposalTable } from '../legacy/proposal-table';
import { TemporaryHolds } from './temporary-holds';

/** An id as four words. A plain array takes a third of the memory of a typed array, and is much faster to create. */
export type IdWords = readonly [number, number, number, number];

/** The id of an entry that is not a transfer. */
export const NO_ID: IdWords = [0, 0, 0, 0];

/** The decision on a cross-partition transfer, with the offset and time of the record that made it. */
export interface CrossTransferDecision {
  /** OK if the transfer was posted, and otherwise the reason for cancelling it. */
  readonly result: ResultCode;
  readonly offset: number;
  readonly time: number;
}

/**
 * The transaction that a cross-partition transfer belongs to. A transaction's records are consecutive, so `first` and
 * `size` identify all of its records.
 */
export interface TransactionRange {
  /** Offset of the record that started the transaction's first transfer. */
  readonly first: number;
  readonly size: number;
}

/** Additional data of a transfer that belongs to a multi-payer transaction. */
export interface MultiPayerInfo {
  /** SHA-256 hash of all transfers in the transaction. */
  readonly digest: Buffer;
  /** Id of the transaction, as text. */
  readonly id: string;
  /** The payer's partition. */
  readonly from: number;
}

/**
 * Besides the usual transfer kinds, there are three special ones:
 * - `increase`: an adjustment that adds to a hold, so the payee has to be checked. `adjust` is any other adjustment.
 * - `expiry`: a cross-partition hold has expired, and the payee's partition must release it too.
 * - `proposal`: this partition coordinates a multi-payer transaction. A proposal puts nothing on hold.
 */
export type CrossTransferKind =
  | 'plain'
  | 'pending'
  | 'post'
  | 'void'
  | 'reversal'
  | 'adjust'
  | 'increase'
  | 'expiry'
  | 'proposal';

/**
 * Whether a transfer of this kind uses an amount that is already on hold at the payee. If so, the payer's partition
 * decides the transfer alone.
 */
export function usesExistingHold(kind: CrossTransferKind): boolean {
  return kind === 'post' || kind === 'void' || kind === 'adjust' || kind === 'expiry';
}

/** Whether a transfer of this kind changes posted balances. */
export function movesMoney(kind: CrossTransferKind): boolean {
  return kind === 'plain' || kind === 'reversal' || kind === 'post';
}

/** Whether a transfer of this kind ends or changes a hold that another transfer has created. */
export function changesExistingHold(kind: CrossTransferKind): boolean {
  return kind === 'increase' || usesExistingHold(kind);
}

/** A cross-partition transfer in the payer's partition, from its `start_crossing` record until it is finished. */
export interface OpenCrossTransfer {
  /** Offset of the record that started the transfer. This offset identifies the transfer in both partitions. */
  readonly start: number;
  /** Time of the start record's batch, in microseconds. */
  readonly time: number;
  /** The payee's partition. */
  readonly to: number;
  /** Handles of the payer and of the in-transit account for the payee's partition. */
  readonly debit: number;
  readonly credit: number;
  /**
   * `amount` is the requested amount and `moved` is the amount on hold, both in minor units. The two differ for a
   * balancing transfer and for an adjustment. For an adjustment, `moved` is the increase of the hold, or 0 if there is
   * no increase.
   */
  readonly amount: bigint;
  readonly moved: bigint;
  /** Subject number of the caller that requested the transfer; see SubjectTable. */
  readonly subject: number;
  /** The id as four words. For a text id, the words are the hash of the text. */
  readonly id: IdWords;
  readonly kind: CrossTransferKind;
  /** The encoded `ledger.v1.TransferCommand`; empty for an expiry. */
  readonly transfer: Buffer;
  readonly group: TransactionRange | undefined;
  /** Number of the hold that the transfer created, posts or releases; 0 if there is none. */
  readonly hold: number;
  /**
   * The start offset of the pending transfer that this transfer refers to. For a proposed reversal, this field is the
   * start offset of the reversed transfer.
   */
  readonly holdStart: number;
  /** Row of the transfer that this one reverses; -1 if there is none. */
  readonly reversed: number;
  /** Undefined until the transfer is decided. */
  readonly decision: CrossTransferDecision | undefined;
  /**
   * Set for a proposal, and for a transfer that was started by a proposal. In the latter case, `group` is undefined.
   */
  readonly multiPayer?: MultiPayerInfo | undefined;
}

/**
 * The status of an incoming transfer. `cancelled` includes a transfer that was cancelled before its `reserve_crossing`
 * arrived.
 */
export type IncomingStatus = 'held' | 'refused' | 'posted' | 'cancelled';

/** A pending hold whose other account is in another partition. Both partitions have an entry with the same `start`. */
export interface CrossTransferHold {
  readonly hold: number;
  /** Whether the payer is in this partition. */
  readonly isPayerSide: boolean;
  /** The other partition. */
  readonly partition: number;
  /** Offset in the payer's partition at which the pending transfer started. */
  readonly start: number;
}

/** A cross-partition transfer in the payee's partition. */
export interface IncomingCrossTransfer {
  /** The payer's partition, and the offset of the `start_crossing` record in that partition. */
  readonly from: number;
  readonly start: number;
  readonly status: IncomingStatus;
  /** The reason if the transfer was refused, and otherwise OK. */
  readonly result: ResultCode;
  /** Handles of the in-transit account for the payer's partition and of the payee. 0 if nothing was put on hold. */
  readonly debit: number;
  readonly credit: number;
  /** Minor units. */
  readonly amount: bigint;
  readonly subject: number;
  /** The encoded `ledger.v1.TransferCommand` with its id as text; empty if nothing is on hold. */
  readonly transfer: Buffer;
}

type HoldChange = readonly [number: number, before: CrossTransferHold | undefined];

/**
 * The cross-partition transfers that are in progress. Entries are immutable and are replaced on update. The table stays
 * small because the leaders limit how many transfers they have in flight.
 */
export class CrossTransferTable {
  private holdChanges: HoldChange[] | undefined;
  private readonly openByStart = new IntegerMap<OpenCrossTransfer>();
  /** The undecided transfers, by the hash of their id. Two ids can have the same hash. */
  private readonly undecided = new IntegerMap<readonly OpenCrossTransfer[]>();
  private readonly incomingByPartition = new Map<number, IntegerMap<IncomingCrossTransfer>>();
  /**
   * For each partition, an offset. All transfers that the partition started before that offset have finished and can be
   * discarded here.
   */
  private readonly finishedBefore = new Map<number, number>();

  /** Pending holds by hold number, and the numbers of incoming holds by origin (partition and start offset). */
  private readonly holds = new Map<number, CrossTransferHold>();
  private readonly incomingHolds = new Map<string, number>();
  /** The numbers of the holds whose payer is in this partition, by start. */
  private readonly payerHolds = new Map<number, number>();
  /** Total amount of the undecided reversals of each transfer, keyed by the row of the reversed transfer. */
  private readonly undecidedReversals = new Map<number, bigint>();
  /** The open transfers that created a hold or are changing a hold, keyed by hold number. */
  private readonly openByHold = new Map<number, Set<OpenCrossTransfer>>();
  /** The number of incoming transfers that are on hold. Only rules versions 3 and 4 create them. */
  heldIncoming = 0;
  readonly proposals = new ProposalTable();
  /** The holds of the undecided transfers that started in this partition. */
  readonly outgoingHolds = new TemporaryHolds(() => [...this.open()].filter(isUndecidedTransfer));
  /** The reservations of the incoming transfers that are on hold. */
  readonly incomingReservations = new TemporaryHolds(() =>
    [...this.incoming()].filter(({ status }) => status === 'held'),
  );
  /**
   * For each partition, the highest seen offset among all steps that were applied here. A seen offset says how far the
   * step's sender had read that partition; see seen-offsets.ts.
   */
  readonly dependencies = new Map<number, number>();

  /** @param hashOf computes the hash of an id; see TransferTable */
  constructor(private readonly hashOf: (id: IdWords) => number) {}

  /** Returns the start offsets of the open transfers, oldest first. */
  starts(): readonly number[] {
    return Array.from(this.openByStart, ([start]) => start);
  }

  get hasOpen(): boolean {
    return this.openByStart.size > 0;
  }

  /** Start offset of the oldest open transfer. */
  get oldest(): number | undefined {
    return this.openByStart.first?.start;
  }

  /** Returns the open transfers in the order in which they started. */
  open(): IterableIterator<OpenCrossTransfer> {
    return this.openByStart.values();
  }

  openAt(start: number): OpenCrossTransfer | undefined {
    return this.openByStart.get(start);
  }

  /** Whether any undecided transfer has an id with this hash. Cheap enough to call for every transfer. */
  hasUndecided(hash: number): boolean {
    return this.undecided.size > 0 && this.undecided.has(hash);
  }

  /**
   * Returns the undecided transfers whose id has this hash. Once a transfer is decided, its id is either in
   * TransferTable or free again.
   */
  undecidedWith(hash: number): readonly OpenCrossTransfer[] {
    return this.undecided.get(hash) ?? NO_CROSS_TRANSFERS;
  }

  /** Adds an open transfer, or replaces the one with the same start offset. */
  putOpen(crossTransfer: OpenCrossTransfer): void {
    const { start, id, kind } = crossTransfer;
    this.unindex(this.openByStart.get(start));
    this.openByStart.set(start, crossTransfer);
    this.indexHold(crossTransfer);
    if (kind === 'proposal' && crossTransfer.group?.first === start)
      this.proposals.begin(crossTransfer.multiPayer?.id ?? '', start);
    if (!isUndecidedTransfer(crossTransfer)) return;
    this.countReversal(crossTransfer, 1n);
    this.outgoingHolds.add(crossTransfer);
    const hash = this.hashOf(id);
    const transfersWithHash = this.undecided.get(hash);
    this.undecided.set(hash, transfersWithHash ? [...transfersWithHash, crossTransfer] : [crossTransfer]);
  }

  private indexHold(crossTransfer: OpenCrossTransfer): void {
    const { hold } = crossTransfer;
    if (hold !== 0)
      this.openByHold.set(hold, (this.openByHold.get(hold) ?? new Set<OpenCrossTransfer>()).add(crossTransfer));
  }

  /** Whether an unfinished transfer has created the hold or is changing the hold. */
  isHoldInFlight(hold: number): boolean {
    return this.openByHold.has(hold);
  }

  /**
   * Whether an unfinished multi-payer transaction changes the hold. Another partition decides that transaction.
   * Until the transaction has finished, the hold does not expire, and other transfers cannot change the hold.
   */
  isLocked(hold: number): boolean {
    for (const crossTransfer of this.openByHold.get(hold) ?? NO_CROSS_TRANSFERS)
      if (locksHold(crossTransfer)) return true;
    return false;
  }

  private unindex(crossTransfer: OpenCrossTransfer | undefined): void {
    if (crossTransfer !== undefined && crossTransfer.hold !== 0) {
      const transfersOnHold = this.openByHold.get(crossTransfer.hold);
      if (transfersOnHold?.delete(crossTransfer) === true && transfersOnHold.size === 0)
        this.openByHold.delete(crossTransfer.hold);
    }
    if (crossTransfer === undefined || !isUndecidedTransfer(crossTransfer)) return;
    this.countReversal(crossTransfer, -1n);
    this.outgoingHolds.remove(crossTransfer);
    const hash = this.hashOf(crossTransfer.id);
    const transfersWithSameHash = this.undecidedWith(hash);
    if (transfersWithSameHash.length === 1) this.undecided.delete(hash);
    else
      this.undecided.set(
        hash,
        transfersWithSameHash.filter((other) => other !== crossTransfer),
      );
  }

  /**
   * Whether the transaction has an undecided transfer or an open proposal in this partition.
   * @param id the canonical id of a transaction
   */
  hasUndecidedTransaction(id: string): boolean {
    return this.outgoingHolds.hasTransaction(id) || this.proposals.firstOf(id) !== undefined;
  }

  addDependency(partition: number, nextOffset: number): void {
    this.dependencies.set(partition, Math.max(nextOffset, this.dependencies.get(partition) ?? 0));
  }

  private countReversal(crossTransfer: OpenCrossTransfer, sign: bigint): void {
    if (crossTransfer.reversed < 0) return;
    const sum = this.undecidedReversalTotal(crossTransfer.reversed) + sign * crossTransfer.moved;
    if (sum === 0n) this.undecidedReversals.delete(crossTransfer.reversed);
    else this.undecidedReversals.set(crossTransfer.reversed, sum);
  }

  /** Returns the total, in minor units, of the undecided reversals of the transfer in `row`. */
  undecidedReversalTotal(row: number): bigint {
    return this.undecidedReversals.get(row) ?? 0n;
  }

  /** Returns the pending cross-partition holds, ordered by hold number. */
  pendingHolds(): IterableIterator<CrossTransferHold> {
    return this.holds.values();
  }

  get holdCount(): number {
    return this.holds.size;
  }

  findHold(number: number): CrossTransferHold | undefined {
    return this.holds.get(number);
  }

  /** Returns the number of the local hold created by an incoming pending transfer, or 0 if that hold is not pending. */
  findIncomingHold(partition: number, start: number): number {
    return this.incomingHolds.get(`${partition} ${start}`) ?? 0;
  }

  get hasIncomingHolds(): boolean {
    return this.incomingHolds.size > 0;
  }

  hasPayerHold(start: number): boolean {
    return this.payerHolds.has(start);
  }

  putHold(hold: CrossTransferHold): void {
    this.holdChanges?.push([hold.hold, this.holds.get(hold.hold)]);
    this.holds.set(hold.hold, hold);
    if (!hold.isPayerSide) this.incomingHolds.set(`${hold.partition} ${hold.start}`, hold.hold);
    else this.payerHolds.set(hold.start, hold.hold);
  }

  /** Removes a hold after it has been posted or released. */
  endHold(number: number): void {
    const hold = this.holds.get(number);
    this.holdChanges?.push([number, hold]);
    this.holds.delete(number);
    if (hold?.isPayerSide === false) this.incomingHolds.delete(`${hold.partition} ${hold.start}`);
    else if (hold) this.payerHolds.delete(hold.start);
  }

  /** Returns a function that undoes the later calls of `putHold` and `endHold`. Unlike `checkpoint`, this copies nothing. */
  recordHolds(): () => void {
    const changes: HoldChange[] = (this.holdChanges = []);
    return () => {
      this.stopRecordingHolds();
      for (const [number, before] of changes.reverse()) {
        this.endHold(number);
        if (before) this.putHold(before);
      }
      // Snapshots list the holds in the order of the map.
      refill(
        this.holds,
        [...this.holds].sort(([a], [b]) => a - b),
      );
    };
  }

  stopRecordingHolds(): void {
    this.holdChanges = undefined;
  }

  /** Removes a transfer that has been decided. */
  finish(start: number): void {
    const open = this.openByStart.get(start);
    if (open?.kind === 'proposal' && open.group?.first === start) this.proposals.end(open.multiPayer?.id ?? '');
    this.unindex(open);
    this.openByStart.delete(start);
  }

  /**
   * Yields the incoming transfers by partition, and then in log order. The partitions are sorted because their
   * insertion order can differ between nodes, since a snapshot omits partitions without entries.
   */
  *incoming(): Generator<IncomingCrossTransfer> {
    const partitions = [...this.incomingByPartition.keys()].sort((a, b) => a - b);
    for (const from of partitions) yield* this.incomingByPartition.get(from)?.values() ?? [];
  }

  incomingAt(from: number, start: number): IncomingCrossTransfer | undefined {
    return this.incomingByPartition.get(from)?.get(start);
  }

  putIncoming(crossTransfer: IncomingCrossTransfer): void {
    let rows = this.incomingByPartition.get(crossTransfer.from);
    if (!rows) this.incomingByPartition.set(crossTransfer.from, (rows = new IntegerMap()));
    const earlier = rows.get(crossTransfer.start);
    this.heldIncoming += Number(crossTransfer.status === 'held') - Number(earlier?.status === 'held');
    this.incomingReservations.remove(earlier);
    if (crossTransfer.status === 'held') this.incomingReservations.add(crossTransfer);
    rows.set(crossTransfer.start, crossTransfer);
  }

  /** Returns each partition together with the offset before which its transfers have finished. */
  finished(): IterableIterator<[number, number]> {
    return this.finishedBefore.entries();
  }

  isFinished(from: number, start: number): boolean {
    return start < (this.finishedBefore.get(from) ?? 0);
  }

  /**
   * Returns a function that restores the table to its current state. Entries are immutable, so only the maps are
   * copied.
   */
  checkpoint(): () => void {
    const { incomingByPartition, finishedBefore, openByStart, undecided, holds, incomingHolds, undecidedReversals } =
      this;
    const [savedHolds, savedIncomingHolds, savedReversals] = [[...holds], [...incomingHolds], [...undecidedReversals]];
    const [open, savedUndecided, finished] = [[...openByStart], [...undecided], [...finishedBefore]];
    const { heldIncoming } = this;
    const savedPayerHolds = [...this.payerHolds];
    const restoreProposals = this.proposals.checkpoint();
    const incoming = [...incomingByPartition].map(([from, rows]) => [from, new IntegerMap(rows)] as const);
    return () => {
      refill(openByStart, open);
      refill(undecided, savedUndecided);
      refill(holds, savedHolds);
      refill(this.payerHolds, savedPayerHolds);
      refill(incomingHolds, savedIncomingHolds);
      refill(undecidedReversals, savedReversals);
      refill(finishedBefore, finished);
      refill(incomingByPartition, incoming);
      restoreProposals();
      this.heldIncoming = heldIncoming;
      this.openByHold.clear();
      for (const crossTransfer of this.open()) this.indexHold(crossTransfer);
      this.outgoingHolds.clear();
      this.incomingReservations.clear();
    };
  }

  /**
   * Discards the transfers that partition `from` started before `oldest`. The stored offset never decreases, because
   * messages can arrive late.
   */
  finishBefore(from: number, oldest: number): void {
    if (oldest > (this.finishedBefore.get(from) ?? -1)) {
      this.finishedBefore.set(from, oldest);
      // This call visits every stored response, so it is made only when the offset has advanced.
      this.proposals.finishBefore(from, oldest);
    }
    const rows = this.incomingByPartition.get(from);
    if (rows === undefined) return;
    // The entries are almost sorted, so stop at the first entry that must stay. A later call removes any finished
    // entries that follow that entry. Until then, `isFinished` already reports those entries as finished.
    for (
      let first = rows.first;
      first && first.status !== 'held' && this.isFinished(from, first.start);
      first = rows.first
    )
      rows.delete(first.start);
  }
}

/**
 * Whether this is an undecided transfer other than a proposal. A proposal holds no amount and does not reserve the
 * transfer's id, because the payer's partition does both.
 */
function isUndecidedTransfer({ decision, kind }: OpenCrossTransfer): boolean {
  return decision === undefined && kind !== 'proposal';
}

export function locksHold({ multiPayer, kind }: OpenCrossTransfer): boolean {
  return multiPayer !== undefined && changesExistingHold(kind);
}

const NO_CROSS_TRANSFERS: readonly OpenCrossTransfer[] = [];
/** Field values for a transfer that refers to neither a hold nor an earlier transfer. */
export const NO_REFERENCES = { hold: 0, holdStart: 0, reversed: -1 } as const;

/**
 * Returns the kind of a cross-partition transfer.
 * @param transfer undefined for an expiry
 */
export function kindOf(
  transfer: TransferCommand | ReferringCommand | undefined,
): Exclude<CrossTransferKind, 'proposal' | 'increase'> {
  if (transfer === undefined) return 'expiry';
  if (transfer.kind === 'refer') return transfer.action === 'reverse' ? 'reversal' : transfer.action;
  return (transfer.flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
}

function refill<Key, Value>(
  map: { clear(): void; set(key: Key, value: Value): unknown },
  entries: Iterable<readonly [Key, Value]>,
): void {
  map.clear();
  for (const [key, value] of entries) map.set(key, value);
}

/**
 * Returns the range of the transfer's transaction, or undefined if the transfer is not in a transaction.
 * @param start offset of the record that started the transfer
 */
export function transactionRangeOf(
  start: number,
  position: TransactionPosition | undefined,
): TransactionRange | undefined {
  return position && { first: start - position.index, size: position.size };
}
