import { formatMinor } from '../../ledger/commands/amounts';
import { type ChangedBalance } from './balance-updates';
import { type CachedAccount } from './cached-account';
import { type CopyRows } from './copy-rows';
import type { UpdateRow } from './update-rows';

let lastInstanceNumber = 0;

/** The accounts that one change set modifies. Each row is updated only once, even if many records touch it. */
export class ChangedAccounts {
  private readonly number = ++lastInstanceNumber;
  private readonly accounts: CachedAccount[] = [];
  private readonly accountsWithNewSettings: CachedAccount[] = [];
  private changedBalances: ChangedBalance[] = [];
  private settings: UpdateRow[] = [];

  get size(): number {
    return this.accounts.length;
  }

  /** Registers an account that is about to be changed. Call this before making the change. */
  touch(account: CachedAccount): void {
    if (account.changedIn === this.number) return;
    account.changedIn = this.number;
    account.versionBefore = account.version;
    this.accounts.push(account);
  }

  /** Registers a new account, which has no row yet. */
  open(account: CachedAccount): void {
    this.touch(account);
    account.openedIn = this.number;
  }

  markSettingsChanged(account: CachedAccount): void {
    if (account.settingsChangedIn === this.number) return;
    account.settingsChangedIn = this.number;
    this.accountsWithNewSettings.push(account);
  }

  /**
   * Captures the current values of the accounts, since the next change set may modify the accounts further.
   * @param balances receives the balance rows of the newly opened accounts
   */
  end(balances: CopyRows): void {
    this.copyOpenedBalances(balances);
    this.changedBalances = this.accounts.filter((account) => account.openedIn !== this.number).map(balanceOf);
    this.settings = this.accountsWithNewSettings.map(settingsOf);
  }

  /** The new balances of accounts that already had a row. Only valid after {@link end}. */
  get balances(): readonly ChangedBalance[] {
    return this.changedBalances;
  }

  /** Returns the handle, limits and closed flag of each account whose settings changed. Call it after `end`. */
  settingsUpdates(): readonly UpdateRow[] {
    return this.settings;
  }

  private copyOpenedBalances(balances: CopyRows): void {
    for (const account of this.accounts) {
      if (account.openedIn !== this.number) continue;
      const { scale } = account.ledger;
      balances.row();
      balances.int8(account.handle);
      balances.numeric(account.debits, scale);
      balances.numeric(account.credits, scale);
      balances.numeric(account.debitsPending, scale);
      balances.numeric(account.creditsPending, scale);
      balances.int8(account.version);
      balances.int8(account.lastOffset);
      balances.int4(account.nameGroup);
      balances.timestamptzOrNull(Number.isSafeInteger(account.firstEffective) ? account.firstEffective : undefined);
    }
  }
}

function balanceOf(account: CachedAccount): ChangedBalance {
  return {
    handle: account.handle,
    scale: account.ledger.scale,
    versionBefore: account.versionBefore,
    version: account.version,
    debits: account.debits,
    credits: account.credits,
    debitsPending: account.debitsPending,
    creditsPending: account.creditsPending,
    lastOffset: account.lastOffset,
    firstEffective: account.firstEffective,
  };
}

function settingsOf({ handle, ledger, settings: { min, max, closed } }: CachedAccount): UpdateRow {
  const limitText = (limit: bigint | undefined): string =>
    limit === undefined ? 'NULL' : formatMinor(limit, ledger.scale);
  return [handle, limitText(min), limitText(max), closed];
}
