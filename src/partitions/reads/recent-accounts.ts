import { type AccountView } from '../../ledger/reader';

/** How long a partition's accounts are kept without a confirmation that they are unchanged. */
const MAX_AGE_MS = 1_000;
/** Maximum size of the cache. Each account takes two entries: one by name and one by handle. */
const MAX_ENTRIES = 100_000;

interface CachedPartition {
  readonly accounts: Map<string | number, AccountView>;
  /** The next offset of the oldest state that one of the accounts was read from. */
  nextOffset: number;
  confirmedAt: number;
}

/**
 * A cache of open accounts in partitions on other nodes. A write needs the same accounts for validation, authorization,
 * routing and its response, and later writes often need them again. Reading from the cache is like reading from a
 * lagging replica. Missing, closed and provisional accounts are not cached, because a stale entry would refuse a valid write.
 */
export class RecentAccounts {
  private readonly partitions = new Map<number, CachedPartition>();
  private now = 0;

  /**
   * Creates an empty cache.
   * @param isUnchanged whether no account of the partition has changed since its next offset had the given value
   */
  constructor(private readonly isUnchanged: (partition: number, nextOffset: number) => boolean) {}

  /** Forgets the accounts that may be outdated, and all accounts if there are too many. */
  expire(now: number): void {
    this.now = now;
    let entryCount = 0;
    for (const [partition, cached] of this.partitions) {
      entryCount += cached.accounts.size;
      if (now - cached.confirmedAt < MAX_AGE_MS) continue;
      if (this.isUnchanged(partition, cached.nextOffset)) cached.confirmedAt = now;
      else this.partitions.delete(partition);
    }
    if (entryCount >= MAX_ENTRIES) this.clear();
  }

  /**
   * Returns a cached account, or undefined if it is not in the cache.
   * @param key a name, or a handle that is local to the partition
   */
  find(partition: number, key: string | number): AccountView | undefined {
    return this.partitions.get(partition)?.accounts.get(key);
  }

  /** @param nextOffset the next offset of the state that the account was read from */
  add(partition: number, account: AccountView, nextOffset: number): void {
    if (account.closed || account.isProvisional) return;
    const cached = this.partitions.get(partition) ?? {
      accounts: new Map<string | number, AccountView>(),
      nextOffset,
      confirmedAt: this.now,
    };
    cached.nextOffset = Math.min(cached.nextOffset, nextOffset);
    cached.accounts.set(account.name, account).set(account.handle, account);
    this.partitions.set(partition, cached);
  }

  clear(): void {
    this.partitions.clear();
  }
}
