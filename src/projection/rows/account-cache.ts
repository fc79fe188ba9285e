import { AccountSlots } from './account-slots';
import { type Queries, type TextRow } from '../database';
import { toQuantity, type Quantity } from './exact-sum';
import { CachedAccount } from './cached-account';
import { datedUntilSql } from './dated-totals';
import { type LedgerCache, minorUnits } from './ledger-cache';

/** The approximate heap size of a cached account, including its hash table slots. */
export const ACCOUNT_BYTES = 320;
/**
 * The target size of the cache. The cache can grow larger, because the accounts that unfinished change sets use must
 * stay cached.
 */
const MAX_BYTES = 64 * 1024 * 1024;
const IN_TRANSIT_NAME = /^in-transit:[0-9]{1,2}:[0-9]{1,2}:/;

/**
 * A cache of recently used accounts. When the cache is full, it evicts the accounts that have not been used since the
 * last eviction.
 */
export class AccountCache {
  private slots = new AccountSlots();
  /** The names of all accounts that look like in-transit accounts. They are complete once `load` has missed an account. */
  readonly inTransitNames = new Set<string>();
  private hasLoadedNames = false;

  constructor(private readonly maxBytes = MAX_BYTES) {}

  find(handle: number): CachedAccount | undefined {
    return this.slots.find(handle);
  }

  has(handle: number): boolean {
    return this.slots.has(handle);
  }

  /**
   * Returns a cached account.
   * @throws Error if the account was neither loaded from the database nor opened by an earlier record
   */
  get(handle: number): CachedAccount {
    const account = this.find(handle);
    if (account === undefined) {
      throw new Error(
        `An outcome names account ${handle}, which no earlier record of the log opened and the database does not have.`,
      );
    }
    return account;
  }

  add(account: CachedAccount): void {
    if (this.find(account.handle))
      throw new Error(`Account ${account.handle} is opened by the log for the second time.`);
    this.slots.add(account);
  }

  /** Whether it is time to evict unused accounts. */
  get needsEviction(): boolean {
    return this.slots.accessedCount * ACCOUNT_BYTES >= this.maxBytes / 2;
  }

  /**
   * Evicts the accounts that have not been used since the last eviction. Call this only after their balances have been
   * written to the database.
   */
  evictUnused(): void {
    if (!this.needsEviction) return;
    this.slots = this.slots.retainAccessed();
  }

  /** Loads the given accounts from the database, skipping accounts that are already cached or have no row. */
  async load(database: Queries, handles: Iterable<number>, ledgers: LedgerCache): Promise<void> {
    const missingHandles: number[] = [];
    for (const handle of handles) if (this.find(handle) === undefined) missingHandles.push(handle);
    if (missingHandles.length === 0) return;
    const { rows } = await database.query(
      `SELECT a.handle, a.ledger, a.min_balance, a.max_balance, a.closed::text, b.debits_posted, b.credits_posted,
              b.debits_pending, b.credits_pending, b.version, b.as_of_offset, b.name_group,
              ${datedUntilSql('a.handle')} AS dated_until
         FROM unnest($1::text::bigint[]) AS wanted (handle)
         JOIN ledger.accounts a ON a.handle = wanted.handle
         JOIN ledger.balances b ON b.account = wanted.handle`,
      [`{${missingHandles.join(',')}}`],
    );
    for (const row of rows) this.add(accountOf(row, ledgers));
    if (!this.hasLoadedNames && rows.length < missingHandles.length) await this.loadInTransitNames(database);
  }

  noteName(name: string): void {
    if (IN_TRANSIT_NAME.test(name)) this.inTransitNames.add(name);
  }

  private async loadInTransitNames(database: Queries): Promise<void> {
    const { rows } = await database.query('SELECT name FROM ledger.accounts WHERE name ~ $1', [IN_TRANSIT_NAME.source]);
    for (const row of rows) this.inTransitNames.add(row['name'] ?? '');
    this.hasLoadedNames = true;
  }
}

function accountOf(row: TextRow, ledgers: LedgerCache): CachedAccount {
  const code = row['ledger'] ?? '';
  const ledger = ledgers.find(code);
  if (!ledger) throw new Error(`The database has account ${row['handle']} of ledger "${code}", but no such ledger.`);
  const settings = {
    min: minorUnits(row['min_balance']),
    max: minorUnits(row['max_balance']),
    closed: row['closed'] === 'true',
  };
  const account = new CachedAccount(Number(row['handle']), ledger, settings, Number(row['name_group']));
  account.debits = parseQuantity(row['debits_posted']);
  account.credits = parseQuantity(row['credits_posted']);
  account.debitsPending = parseQuantity(row['debits_pending']);
  account.creditsPending = parseQuantity(row['credits_pending']);
  account.version = Number(row['version']);
  account.lastOffset = Number(row['as_of_offset']);
  if (row['dated_until'] !== null) account.datedRange = { first: -Infinity, last: Number(row['dated_until']) };
  return account;
}

/** Parses a total. Postgres keeps the decimal places of the summed values, so the text is at the ledger's scale. */
function parseQuantity(text: string | null | undefined): Quantity {
  return toQuantity(minorUnits(text) ?? 0n);
}
