import { decodeTransferCommand } from '../commands/command-codec';
import { formatId } from '../commands/identifiers';

/** The side of a cross-partition transfer that is in this partition. */
interface Side {
  /** Account handles; one of them is that of an in-transit account. */
  readonly debit: number;
  readonly credit: number;
  /** The encoded `ledger.v1.TransferCommand`. */
  readonly transfer: Buffer;
}

const NONE: ReadonlyMap<never, string> = new Map<never, string>();

/**
 * Finds the undecided cross-partition transfers of an account or of a transaction. This is an index over
 * CrossTransferTable, so it is neither in snapshots nor in the state's hash.
 */
export class TemporaryHolds<T extends Side> {
  private readonly byAccount = new Map<number, Map<T, string>>();
  private readonly countByTransaction = new Map<string, number>();

  /** Returns the transfers that involve the account, each with the id of its transaction or an empty string. */
  of(handle: number): ReadonlyMap<T, string> {
    return this.byAccount.get(handle) ?? NONE;
  }

  hasTransaction(id: string): boolean {
    return this.countByTransaction.has(id);
  }

  /** @param isInTransaction false to avoid decoding a transfer that is known to stand alone */
  add(side: T, isInTransaction: boolean): void {
    const group = isInTransaction ? decodeTransferCommand(side.transfer, 0, side.transfer.length)?.group : undefined;
    const transaction = group ? formatId(group.id) : '';
    for (const handle of [side.debit, side.credit]) {
      this.byAccount.set(handle, (this.byAccount.get(handle) ?? new Map<T, string>()).set(side, transaction));
    }
    this.countTransaction(transaction, 1);
  }

  /** Does nothing if the transfer is not in the index. */
  remove(side: T | undefined): void {
    const transaction = side && this.of(side.debit).get(side);
    if (side === undefined || transaction === undefined) return;
    for (const handle of [side.debit, side.credit]) {
      const sides = this.byAccount.get(handle);
      sides?.delete(side);
      if (sides?.size === 0) this.byAccount.delete(handle);
    }
    this.countTransaction(transaction, -1);
  }

  clear(): void {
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
