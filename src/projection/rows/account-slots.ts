import { type CachedAccount } from './cached-account';

const INITIAL_SLOTS = 1024;
/**
 * 2^32 divided by the golden ratio. Multiplying by this number scatters consecutive keys (Knuth, The Art of Computer
 * Programming, vol. 3, 6.4).
 */
const HASH_MULTIPLIER = 0x9e3779b1;

/**
 * A hash table of accounts by handle, with open addressing and a load factor of at most one half. Each row needs four
 * lookups. With a `Map`, those lookups would take longer than formatting the whole row. The handles are stored in a
 * separate array, so a lookup doesn't touch the account objects.
 */
export class AccountSlots {
  /** The handle in each slot, or 0 if the slot is free. */
  private handles = new Float64Array(INITIAL_SLOTS);
  private accounts: (CachedAccount | undefined)[] = Array.from({ length: INITIAL_SLOTS });
  /** For each slot, 1 if its account has been looked up. */
  private marks = new Uint8Array(INITIAL_SLOTS);
  private usedSlots = 0;
  private marked = 0;

  /** Number of accounts that have been looked up since the last {@link retainAccessed}. */
  get accessedCount(): number {
    return this.marked;
  }

  find(handle: number): CachedAccount | undefined {
    const slot = this.findSlot(handle);
    return slot < 0 ? undefined : this.accounts[slot];
  }

  has(handle: number): boolean {
    return this.findSlot(handle) >= 0;
  }

  /** Adds an account that is not in the table yet, and marks it as looked up. */
  add(account: CachedAccount): void {
    if (this.usedSlots * 2 >= this.handles.length) this.grow();
    this.put(account, 1);
    this.usedSlots++;
    this.marked++;
  }

  /** Returns a new table that contains only the accounts that have been looked up, with their marks cleared. */
  retainAccessed(): AccountSlots {
    const keptSlots = new AccountSlots();
    this.accounts.forEach((account, slot) => {
      if (account !== undefined && this.marks[slot] === 1) keptSlots.add(account);
    });
    keptSlots.marks.fill(0);
    keptSlots.marked = 0;
    return keptSlots;
  }

  /**
   * Finds a handle and marks it as looked up.
   * @returns the handle's slot, or -1 if the handle is not in the table
   */
  private findSlot(handle: number): number {
    const { handles, marks } = this;
    const mask = handles.length - 1;
    for (let slot = slotOf(handle, mask); ; slot = (slot + 1) & mask) {
      const occupantHandle = handles[slot] as number;
      if (occupantHandle === 0) return -1;
      if (occupantHandle !== handle) continue;
      if (marks[slot] === 0) {
        marks[slot] = 1;
        this.marked++;
      }
      return slot;
    }
  }

  private grow(): void {
    const { accounts, marks } = this;
    const slotCount = this.handles.length * 2;
    this.handles = new Float64Array(slotCount);
    this.marks = new Uint8Array(slotCount);
    this.accounts = Array.from({ length: slotCount });
    accounts.forEach((account, slot) => {
      if (account !== undefined) this.put(account, marks[slot] as number);
    });
  }

  private put(account: CachedAccount, marked: number): void {
    const { handles } = this;
    const mask = handles.length - 1;
    let slot = slotOf(account.handle, mask);
    while (handles[slot] !== 0) slot = (slot + 1) & mask;
    handles[slot] = account.handle;
    this.marks[slot] = marked;
    this.accounts[slot] = account;
  }
}

/** Handles are sequential, so their lower 32 bits are enough to distinguish them. */
function slotOf(handle: number, mask: number): number {
  return (Math.imul(handle, HASH_MULTIPLIER) >>> 8) & mask;
}
