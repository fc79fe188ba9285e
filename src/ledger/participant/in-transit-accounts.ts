import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from '../rules/apply-context';

/**
 * Manages the in-transit accounts. A cross-partition transfer credits an in-transit account in the payer's partition
 * and debits the matching account in the payee's partition, so the balances in each partition sum to zero. The two
 * accounts cancel out when no transfer is in progress.
 */
export class InTransitAccounts {
  /** A cache of the handles, by ledger and pair of partitions. Every step of a transfer looks up a handle. */
  private readonly handles = new Map<LedgerEntry, Map<number, number>>();

  constructor(private readonly tables: Tables) {}

  /**
   * Returns the handle of the in-transit account between this partition and another partition. The account is opened on
   * first use, without limits. Returns 0 if a user has already opened an account with the same name.
   */
  findOrOpen(localPartition: number, remotePartition: number, ledger: LedgerEntry, context: ApplyContext): number {
    let handles = this.handles.get(ledger);
    if (!handles) this.handles.set(ledger, (handles = new Map<number, number>()));
    const partitionPairKey = localPartition * 0x1_0000 + remotePartition;
    const cachedHandle = handles.get(partitionPairKey);
    if (cachedHandle !== undefined) return cachedHandle;
    const name = Buffer.from(inTransitAccountName(localPartition, remotePartition, ledger.code), 'utf8');
    const handle = this.findOrOpenByName(name, ledger, context);
    // A rollback may still remove the account, and its handle would then be given to another account.
    if (handle !== 0 && !this.tables.journal.isRecording) handles.set(partitionPairKey, handle);
    return handle;
  }

  /** Whether the account is known to exist. */
  isOpen(localPartition: number, remotePartition: number, ledger: LedgerEntry): boolean {
    const isCached = this.handles.get(ledger)?.has(localPartition * 0x1_0000 + remotePartition) === true;
    return (
      isCached ||
      this.tables.accounts.findText(inTransitAccountName(localPartition, remotePartition, ledger.code)) !== 0
    );
  }

  private findOrOpenByName(name: Buffer, ledger: LedgerEntry, context: ApplyContext): number {
    const { accounts, arena, limits } = this.tables;
    const existingHandle = accounts.findName(name, 0, name.length);
    if (existingHandle !== 0) return accounts.isInTransit(existingHandle) ? existingHandle : 0;
    const openedHandle = accounts.open({
      ledger: ledger.number,
      limits: limits.add(undefined, undefined),
      userDataLow: 0,
      userDataHigh: 0,
      openedAt: context.time,
      offset: context.offset,
      name: arena.store(name),
      metadata: 0,
      importedAt: 0,
    });
    accounts.setInTransit(openedHandle);
    return openedHandle;
  }
}

/**
 * Returns the name of the in-transit account for a pair of partitions.
 * @param localPartition the partition that contains the account
 */
export function inTransitAccountName(localPartition: number, remotePartition: number, ledger: string): string {
  return `in-transit:${localPartition}:${remotePartition}:${ledger}`;
}
