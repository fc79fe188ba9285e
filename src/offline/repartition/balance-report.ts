import { type AccountView, type BalanceView, type LedgerReader } from '../../ledger/reader';
import { formatMinor } from '../../ledger/commands/amounts';
import { invariant } from '../../ledger/invariant';
import { isReservedName } from '../../placement/account-placement';
import { StartupError } from '../../platform/startup-error';

const PAGE_SIZE = 1_000;

export interface LedgerReport {
  readonly ledger: string;
  readonly accounts: number;
  /** Sum of the positive balances. It equals the total owed by the accounts with negative balances. */
  readonly held: string;
  /** Total amount on hold. */
  readonly pending: string;
}

/**
 * Checks that repartitioning has left the limits, terms, metadata and balances of every account unchanged.
 * @throws StartupError if an account differs
 */
export function compareAccounts(before: LedgerReader, after: LedgerReader): readonly LedgerReport[] {
  const sums = new Map(before.ledgers().map(({ code }) => [code, { accounts: 0, held: 0n, pending: 0n }]));
  for (const account of accountsOf(before)) {
    const newAccount = after.account(account.name);
    const oldBalance = before.balance(account.handle);
    const balance = newAccount && after.balance(newAccount.handle);
    invariant(oldBalance !== undefined, 'Every account has a balance.');
    const expectedFingerprint = fingerprint(account, oldBalance);
    const actualFingerprint = newAccount && balance ? fingerprint(newAccount, balance) : 'missing';
    if (actualFingerprint !== expectedFingerprint) {
      const description = `the account "${account.name}" would be ${actualFingerprint} in the new partitions, but is ${expectedFingerprint} in the backup`;
      throw new StartupError(`${description}. Stop all writes, and make a new backup`, 1);
    }
    const sum = sums.get(account.ledger.code);
    if (!sum) continue;
    sum.accounts++;
    if (oldBalance.posted > 0n) sum.held += oldBalance.posted;
    sum.pending += oldBalance.debitsPending;
  }
  return before.ledgers().map(({ code, scale }) => {
    const { accounts, held, pending } = sums.get(code) ?? { accounts: 0, held: 0n, pending: 0n };
    return { ledger: code, accounts, held: formatMinor(held, scale), pending: formatMinor(pending, scale) };
  });
}

function* accountsOf(ledger: LedgerReader): Generator<AccountView> {
  for (let next = 1; ;) {
    const page = ledger.accountsFrom(next, PAGE_SIZE);
    yield* page.filter(({ name }) => !isReservedName(name));
    const last = page.at(-1);
    if (!last) return;
    next = last.handle + 1;
  }
}

/** Serializes the fields that repartitioning must preserve. The handle, offsets and balance version may change. */
function fingerprint(account: AccountView, balance: BalanceView): string {
  const { name, ledger, minBalance, maxBalance, closed, userData, metadata, importedTime, grant } = account;
  const { debitsPosted, creditsPosted, debitsPending, creditsPending } = balance;
  const amounts = [minBalance, maxBalance, debitsPosted, creditsPosted, debitsPending, creditsPending, userData];
  const controls = [
    account.frozen,
    account.freezeLocked,
    account.limitsLocked,
    account.spending?.isFromChart,
    account.spending?.limits,
  ];
  return JSON.stringify([
    name,
    ledger.code,
    amounts.map(String),
    closed,
    controls,
    metadata.toString('hex'),
    importedTime,
    grant && [grant.owner, grant.expiresAt, grant.priority],
  ]);
}
