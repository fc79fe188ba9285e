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
  readonly firstEffective: number;
}

/**
 * The balances that a database transaction changes. Each row is updated only once, even if several change sets touch
 * it.
 */
export class BalanceUpdates {
  private readonly changedBalances = new Map<number, ChangedBalance>();

  get size(): number {
    return this.changedBalances.size;
  }

  /** Adds the balances of the next change set to these updates. */
  add(balances: readonly ChangedBalance[]): void {
    for (const balance of balances) {
      const previous = this.changedBalances.get(balance.handle);
      this.changedBalances.set(
        balance.handle,
        previous ? { ...balance, versionBefore: previous.versionBefore } : balance,
      );
    }
  }

  clear(): void {
    this.changedBalances.clear();
  }

  /**
   * Returns one Postgres array literal per column, sorted by handle. The columns are handle, previous version, debits,
   * credits, pending debits, pending credits, version, offset of the last change, and earliest effective time.
   */
  arrays(): string[] {
    const sorted = [...this.changedBalances.values()].sort((a, b) => a.handle - b.handle);
    const arrayLiteral = (valueOf: (balance: ChangedBalance) => string | number): string =>
      `{${sorted.map(valueOf).join()}}`;
    const zeros: string[] = [];
    const formatQuantity = (quantity: Quantity, scale: number): string =>
      quantity === 0 ? (zeros[scale] ??= formatMinor(0n, scale)) : formatMinor(BigInt(quantity), scale);
    return [
      arrayLiteral(({ handle }) => handle),
      arrayLiteral(({ versionBefore }) => versionBefore),
      arrayLiteral(({ debits, scale }) => formatQuantity(debits, scale)),
      arrayLiteral(({ credits, scale }) => formatQuantity(credits, scale)),
      arrayLiteral(({ debitsPending, scale }) => formatQuantity(debitsPending, scale)),
      arrayLiteral(({ creditsPending, scale }) => formatQuantity(creditsPending, scale)),
      arrayLiteral(({ version }) => version),
      arrayLiteral(({ lastOffset }) => lastOffset),
      arrayLiteral(({ firstEffective }) => (Number.isSafeInteger(firstEffective) ? firstEffective : 'NULL')),
    ];
  }
}
