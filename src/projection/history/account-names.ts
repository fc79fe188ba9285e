/** Remembers the names and scales of a partition's accounts, which never change, so that a page need not look them up. */
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { Parameters } from './sql-parameters';

export interface NamedAccount {
  readonly name: string;
  readonly scale: number;
}

/** At most twice as many accounts are kept, which takes about 20 MB with names of the usual length. */
const ACCOUNTS_PER_GENERATION = 50_000;

const PARAMETERS = new Parameters<readonly number[]>();
const HANDLES = PARAMETERS.declare('handles', 'bigint[]', (handles) => handles);
const ACCOUNTS_QUERY = {
  name: 'history account names',
  isShort: true,
  ...PARAMETERS.build(`
SELECT a.handle::text, a.name, (SELECT l.scale::text FROM ledger.ledgers l WHERE l.code = a.ledger) AS scale
  FROM unnest(${HANDLES}) wanted, LATERAL (SELECT * FROM ledger.accounts WHERE handle = wanted OFFSET 0) a`),
} satisfies HistoryStatement;

export class AccountNames {
  private recent = new Map<number, NamedAccount>();
  private older = new Map<number, NamedAccount>();
  private clusterId: string | undefined;

  /** Forgets all accounts if the rows are another cluster's, as they are until a restored cluster has adopted them. */
  useCluster(clusterId: string): void {
    if (clusterId === this.clusterId) return;
    this.clusterId = clusterId;
    this.recent.clear();
    this.older.clear();
  }

  /** Returns the accounts with these handles, as far as the projection has them. */
  async read(database: HistoryDatabase, handles: Iterable<number>): Promise<ReadonlyMap<number, NamedAccount>> {
    const accounts = new Map<number, NamedAccount>();
    const missing: number[] = [];
    for (const handle of handles) {
      const account = this.recent.get(handle) ?? this.keep(handle, this.older.get(handle));
      if (account) accounts.set(handle, account);
      else missing.push(handle);
    }
    if (missing.length === 0) return accounts;
    const { clusterId } = this;
    for (const row of await database.rows(ACCOUNTS_QUERY, ACCOUNTS_QUERY.valuesOf(missing))) {
      const [handle, account] = [
        parseSafeInteger(row['handle']),
        { name: row['name'] ?? '', scale: parseSafeInteger(row['scale']) },
      ];
      accounts.set(handle, account);
      if (clusterId === this.clusterId) this.keep(handle, account);
    }
    return accounts;
  }

  private keep(handle: number, account: NamedAccount | undefined): NamedAccount | undefined {
    if (!account) return undefined;
    if (this.recent.size >= ACCOUNTS_PER_GENERATION)
      [this.older, this.recent] = [this.recent, new Map<number, NamedAccount>()];
    this.recent.set(handle, account);
    return account;
  }
}
