import { type AccountView } from '../../ledger/reader';

const MAX_AGE_MS = 1_000;
/** Each account has two entries, by name and by handle. */
const MAX_ENTRIES = 100_000;

type Generation = Map<number, Map<string | number, AccountView>>;

/**
 * The open accounts of other nodes' partitions that were looked up a moment ago. A write is validated, authorized,
 * routed and answered with the same accounts, and this lets it ask for them once. Its effect is that of a replica that
 * lags. Missing and closed accounts are not kept, because a write is refused for them.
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

  /** @param key a name, or a handle that is local to the partition */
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
