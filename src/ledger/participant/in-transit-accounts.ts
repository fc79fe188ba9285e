import { RESERVED_NAMES_VERSION } from '../commands/versions';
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
   * first use, without limits. If a user's account has its name, it gets a substitute name. Older rules return 0 then.
   */
  findOrOpen(localPartition: number, remotePartition: number, ledger: LedgerEntry, context: ApplyContext): number {
    let handles = this.handles.get(ledger);
    if (!handles) this.handles.set(ledger, (handles = new Map<number, number>()));
    const partitionPairKey = localPartition * 0x1_0000 + remotePartition;
    const cachedHandle = handles.get(partitionPairKey);
    if (cachedHandle !== undefined) return cachedHandle;
    const name = this.nameOf(localPartition, remotePartition, ledger);
    const handle = this.findOrOpenByName(Buffer.from(name, 'utf8'), ledger, context);
    // A rollback may still remove a new account, and its handle would then be given to another account.
    const { accounts, isDryRun, journal, nextOffset } = this.tables;
    if (handle !== 0 && (!journal.isRecording || (!isDryRun && accounts.offset(handle) < nextOffset)))
      handles.set(partitionPairKey, handle);
    return handle;
  }

  private nameOf(localPartition: number, remotePartition: number, ledger: LedgerEntry): string {
    const { accounts, rulesVersion } = this.tables;
    const isTaken = (name: string): boolean => {
      const handle = accounts.findText(name);
      return handle !== 0 && !accounts.isInTransit(handle);
    };
    const name = inTransitAccountName(localPartition, remotePartition, ledger.code);
    return rulesVersion < RESERVED_NAMES_VERSION ? name : freeInTransitName(name, isTaken);
  }

  /** Whether the account is known to exist. */
  isOpen(localPartition: number, remotePartition: number, ledger: LedgerEntry): boolean {
    const isCached = this.handles.get(ledger)?.has(localPartition * 0x1_0000 + remotePartition) === true;
    return isCached || this.tables.accounts.findText(this.nameOf(localPartition, remotePartition, ledger)) !== 0;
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

/**
 * Under rules version 6, a forced post could give a user's account the name of an in-transit account. That account keeps
 * its name and its money, and the in-transit account takes the first free name with the suffix `:2`, `:3` and so on.
 */
export function freeInTransitName(usualName: string, isTaken: (name: string) => boolean): string {
  let name = usualName;
  for (let suffix = 2; isTaken(name); suffix++) name = `${usualName}:${suffix}`;
  return name;
}

/** The inverse of `freeInTransitName`. A ledger's code has no colon. */
export function usualInTransitName(name: string): string {
  return name.split(':', 4).join(':');
}
