import { formatMinor } from '../../ledger/commands/amounts';
import { type ChangedBalance } from './balance-updates';
import { type CachedAccount } from './cached-account';
import { type CopyRows } from './copy-rows';

/** The accounts that one change set modifies. Each row is updated once, however many records touch it. */
export class ChangedAccounts {
  private readonly accounts: CachedAccount[] = [];
  private readonly withChangedSettings: CachedAccount[] = [];
  private changed: ChangedBalance[] = [];
  private settings: string[] = [];

  get settingsUpdateCount(): number {
    return this.withChangedSettings.length;
  }

  /** Must be called before the account is changed. */
  touch(account: CachedAccount): void {
    if (account.changedIn === this) return;
    account.changedIn = this;
    account.versionBefore = account.version;
    this.accounts.push(account);
  }

  /** Registers a new account, which has no row yet. */
  open(account: CachedAccount): void {
    this.touch(account);
    account.openedIn = this;
  }

  markSettingsChanged(account: CachedAccount): void {
    if (account.settingsChangedIn === this) return;
    account.settingsChangedIn = this;
    this.withChangedSettings.push(account);
  }

  /**
   * Captures the current values of the accounts, since the next change set may modify them further.
   * @param balances receives the balance rows of the newly opened accounts
   */
  end(balances: CopyRows): void {
    this.copyOpened(balances);
    this.changed = this.accounts.filter((account) => account.openedIn !== this).map(balanceOf);
    this.settings = this.buildSettingsArrays();
  }

  /** The new balances of accounts that already had a row. Only valid after {@link end}. */
  get balances(): readonly ChangedBalance[] {
    return this.changed;
  }

  /** Array literals of handle, minimum, maximum and closed for the updated accounts. Only valid after {@link end}. */
  settingsArrays(): readonly string[] {
    return this.settings;
  }

  private copyOpened(balances: CopyRows): void {
    for (const account of this.accounts) {
      if (account.openedIn !== this) continue;
      const { scale } = account.ledger;
      balances.row();
      balances.int8(account.handle);
      balances.numeric(account.debits, scale);
      balances.numeric(account.credits, scale);
      balances.numeric(account.debitsPending, scale);
      balances.numeric(account.creditsPending, scale);
      balances.int8(account.version);
      balances.int8(account.lastOffset);
    }
  }

  private buildSettingsArrays(): string[] {
    const columns: (string | number)[][] = [[], [], [], []];
    for (const { handle, ledger, settings } of this.withChangedSettings) {
      columns[0]?.push(handle);
      columns[1]?.push(limitText(settings.min, ledger.scale) ?? 'NULL');
      columns[2]?.push(limitText(settings.max, ledger.scale) ?? 'NULL');
      columns[3]?.push(String(settings.closed));
    }
    return columns.map((column) => `{${column.join(',')}}`);
  }
}

function balanceOf(account: CachedAccount): ChangedBalance {
  const { credits, creditsPending, debits, debitsPending, handle, lastOffset, ledger, version, versionBefore } =
    account;
  const totals = { debits, credits, debitsPending, creditsPending };
  return { handle, scale: ledger.scale, versionBefore, version, ...totals, lastOffset };
}

function limitText(limit: bigint | undefined, scale: number): string | undefined {
  return limit === undefined ? undefined : formatMinor(limit, scale);
}
