import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from './apply-context';

/**
 * Manages the in-transit accounts. A cross-partition transfer credits an in-transit account in the payer's partition
 * and debits the matching account in the payee's partition, so the balances in each partition sum to zero. The two
 * accounts cancel out when no transfer is in progress.
 */
export class InTransitAccounts {
  /**
   * A cache of the encoded account names, by ledger and pair of partitions. Every step of a transfer looks up a name.
   */
  private readonly names = new Map<LedgerEntry, Map<number, Buffer>>();

  constructor(private readonly tables: Tables) {}

  /**
   * Returns the handle of the in-transit account between this partition and another partition. The account is opened on
   * first use, without limits. Returns 0 if a user has already opened an account with the same name.
   */
  findOrOpen(localPartition: number, remotePartition: number, ledger: LedgerEntry, context: ApplyContext): number {
    const { accounts, arena, limits } = this.tables;
    const name = this.nameOf(localPartition, remotePartition, ledger);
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

  private nameOf(localPartition: number, remotePartition: number, ledger: LedgerEntry): Buffer {
    let names = this.names.get(ledger);
    if (!names) this.names.set(ledger, (names = new Map<number, Buffer>()));
    const partitionPairKey = localPartition * 0x1_0000 + remotePartition;
    let name = names.get(partitionPairKey);
    if (!name)
      names.set(
        partitionPairKey,
        (name = Buffer.from(inTransitAccountName(localPartition, remotePartition, ledger.code), 'utf8')),
      );
    return name;
  }
}

/**
 * Returns the name of the in-transit account for a pair of partitions.
 * @param localPartition the partition that contains the account
 */
export function inTransitAccountName(localPartition: number, remotePartition: number, ledger: string): string {
  return `in-transit:${localPartition}:${remotePartition}:${ledger}`;
}
