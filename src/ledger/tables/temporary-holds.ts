import { decodeTransfer } from '../codecs/transfer-codec';
import { TransferFields } from '../codecs/transfer-fields';
import { WireReader } from '../codecs/wire';

/** The side of a cross-partition transfer that is in this partition. */
interface LocalTransferSide {
  /** Account handles. One of the two accounts is an in-transit account. */
  readonly debit: number;
  readonly credit: number;
  /** The encoded `ledger.v1.TransferCommand`. */
  readonly transfer: Buffer;
}

const NO_HOLDS: ReadonlyMap<never, string> = new Map<never, string>();
/**
 * After this many new transfers without a lookup, the index is dropped. The number exceeds the limit of transfers in
 * flight, so rebuilding the index costs no more than maintaining it would have.
 */
export const MAX_ADDITIONS_WITHOUT_LOOKUP = 65_536;
const scratch = { reader: new WireReader(), fields: new TransferFields() };

/**
 * Finds the undecided cross-partition transfers of an account or of a transaction. This is an index over
 * CrossTransferTable, so it is neither in snapshots nor in the state's hash.
 */
export class TemporaryHolds<T extends LocalTransferSide> {
  private readonly byAccount = new Map<number, Map<T, string>>();
  private readonly countByTransaction = new Map<string, number>();
  /**
   * The transfers that are not indexed yet. Indexing is lazy, because most transfers are removed again before any
   * lookup.
   */
  private readonly unindexedSides = new Set<T>();
  /** The number of transfers that may be added before the index is dropped. It is 0 while there is no index. */
  private remainingAdditions = 0;

  /** @param currentSides returns all transfers that belong in the index */
  constructor(private readonly currentSides: () => Iterable<T>) {}

  /** Returns the transfers that involve the account, each with the id of its transaction or an empty string. */
  of(handle: number): ReadonlyMap<T, string> {
    this.indexNewSides();
    return this.byAccount.get(handle) ?? NO_HOLDS;
  }

  hasTransaction(id: string): boolean {
    this.indexNewSides();
    return this.countByTransaction.has(id);
  }

  add(side: T): void {
    if (this.remainingAdditions === 0) return;
    if (--this.remainingAdditions === 0) this.clear();
    else this.unindexedSides.add(side);
  }

  private indexNewSides(): void {
    if (this.remainingAdditions === 0) for (const side of this.currentSides()) this.index(side);
    this.remainingAdditions = MAX_ADDITIONS_WITHOUT_LOOKUP;
    if (this.unindexedSides.size === 0) return;
    for (const side of this.unindexedSides) this.index(side);
    this.unindexedSides.clear();
  }

  private index(side: T): void {
    const { reader, fields } = scratch;
    const transaction = decodeTransfer(reader, fields, side.transfer, 0, side.transfer.length)
      ? fields.transactionId
      : '';
    for (const handle of [side.debit, side.credit]) {
      this.byAccount.set(handle, (this.byAccount.get(handle) ?? new Map<T, string>()).set(side, transaction));
    }
    this.countTransaction(transaction, 1);
  }

  /** Removes a transfer. Does nothing if it is not in the index. */
  remove(side: T | undefined): void {
    if (side === undefined || this.remainingAdditions === 0 || this.unindexedSides.delete(side)) return;
    const transaction = this.byAccount.get(side.debit)?.get(side);
    if (transaction === undefined) return;
    for (const handle of [side.debit, side.credit]) {
      const sides = this.byAccount.get(handle);
      sides?.delete(side);
      if (sides?.size === 0) this.byAccount.delete(handle);
    }
    this.countTransaction(transaction, -1);
  }

  /** Drops the index. The next lookup rebuilds it. */
  clear(): void {
    this.remainingAdditions = 0;
    this.unindexedSides.clear();
    this.byAccount.clear();
    this.countByTransaction.clear();
  }

  private countTransaction(id: string, change: number): void {
    if (id === '') return;
    const count = (this.countByTransaction.get(id) ?? 0) + change;
    if (count === 0) this.countByTransaction.delete(id);
    else this.countByTransaction.set(id, count);
  }
}
