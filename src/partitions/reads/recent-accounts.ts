import { type AccountView } from '../../ledger/reader';

const MAX_AGE_MS = 1_000;
/** Maximum size of the cache. Each account takes two entries: one by name and one by handle. */
const MAX_ENTRIES = 100_000;

type Generation = Map<number, Map<string | number, AccountView>>;

/**
 * A short-lived cache of open accounts in partitions on other nodes. A write needs the same accounts for validation,
 * authorization, routing and its response, and the cache lets the write fetch each account only once. Reading from the
 * cache is like reading from a lagging replica. Missing and closed accounts are not cached, because a stale entry would
 * refuse a valid write.
 */
export class RecentAccounts {
  private current: Generation = new Map();
  private previous: Generation = new Map();
  private entryCount = 0;
  private startedAt = -Infinity;

  /** Forgets the accounts that are too old. */
  expire(now: number): void {
    const ageMs = now - this.startedAt;
    if (ageMs < MAX_AGE_MS && this.entryCount < MAX_ENTRIES) return;
    this.previous = ageMs < 2 * MAX_AGE_MS ? this.current : (new Map() as Generation);
    this.current = new Map();
    this.entryCount = 0;
    this.startedAt = now;
  }

  /**
   * Returns a cached account, or undefined if it is not in the cache.
   * @param key a name, or a handle that is local to the partition
   */
  find(partition: number, key: string | number): AccountView | undefined {
    return this.current.get(partition)?.get(key) ?? this.previous.get(partition)?.get(key);
  }

  add(partition: number, account: AccountView): void {
    if (account.closed) return;
    const accounts = this.current.get(partition) ?? new Map<string | number, AccountView>();
    this.current.set(partition, accounts.set(account.name, account).set(account.handle, account));
    this.entryCount += 2;
  }

  clear(): void {
    this.current = new Map();
    this.previous = new Map();
  }
}
