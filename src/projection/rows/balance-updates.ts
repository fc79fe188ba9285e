import { formatMinor } from '../../ledger/commands/amounts';
import { type Quantity } from './exact-sum';

/** The new balance of an account that already has a row. */
export interface ChangedBalance {
  readonly handle: number;
  readonly scale: number;
  /** The version that is currently stored in the database. */
  readonly versionBefore: number;
  readonly version: number;
  readonly debits: Quantity;
  readonly credits: Quantity;
  readonly debitsPending: Quantity;
  readonly creditsPending: Quantity;
  readonly lastOffset: number;
}

/** The balances that a database transaction changes. Each row is updated once, however many change sets touch it. */
export class BalanceUpdates {
  private readonly changed = new Map<number, ChangedBalance>();

  get size(): number {
    return this.changed.size;
  }

  /** Merges in the balances of the next change set. */
  add(balances: readonly ChangedBalance[]): void {
    for (const balance of balances) {
      const earlier = this.changed.get(balance.handle);
      this.changed.set(balance.handle, earlier ? { ...balance, versionBefore: earlier.versionBefore } : balance);
    }
  }

  clear(): void {
    this.changed.clear();
  }

  /**
   * Returns one Postgres array literal per column, sorted by handle. The columns are handle, previous version, debits,
   * credits, pending debits, pending credits, version, and offset of the last change.
   */
  arrays(): string[] {
    const sorted = [...this.changed.values()].sort((a, b) => a.handle - b.handle);
    const columns: (string | number)[][] = [[], [], [], [], [], [], [], []];
    for (const { scale, ...balance } of sorted) {
      const text = (quantity: Quantity): string => formatMinor(BigInt(quantity), scale);
      columns[0]?.push(balance.handle);
      columns[1]?.push(balance.versionBefore);
      columns[2]?.push(text(balance.debits));
      columns[3]?.push(text(balance.credits));
      columns[4]?.push(text(balance.debitsPending));
      columns[5]?.push(text(balance.creditsPending));
      columns[6]?.push(balance.version);
      columns[7]?.push(balance.lastOffset);
    }
    return columns.map((column) => `{${column.join(',')}}`);
  }
}
