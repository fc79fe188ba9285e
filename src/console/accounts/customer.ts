/** Loads a customer: the account with a name, if there is one, and all accounts below that name, in one ledger. */
import { apiPath, CallError, get, getIfReadable, isForbidden } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Account, type Accounts, type Balances } from '../api/types';
import { getPage } from '../api/use-pages';
import { type IsDebitNormal, loadDebitNormal } from '../books/account-signs';
import { loadSpendable, type Spendable } from '../grants/grant-reads';
import { link } from '../shell/router';
import { distinct } from '../transactions/transfer-groups';

/** The limit of the API for a read with subaccounts. */
export const MAX_ACCOUNTS = 1_000;
/** Each owner of grants takes a request. Further owners show what they can spend on their own pages. */
const MAX_OWNERS = 20;
/** The names of this many accounts fit into a URL. */
const MAX_NAMES_IN_URL = 30;

export interface Customer {
  readonly name: string;
  readonly ledger: string;
  /** All ledgers in which the name has accounts. */
  readonly ledgers: readonly string[];
  /** The accounts that the caller may read, in the order of their opening. */
  readonly accounts: readonly Account[];
  /** Whether the accounts can be read together, or else why not. */
  readonly coverage: 'all' | 'forbidden' | 'no_projection';
  /** What the owners of grants can spend, by name. */
  readonly spendable: ReadonlyMap<string, Spendable>;
  readonly isDebitNormal: IsDebitNormal;
}

export function customerLink(name: string, ledger: string): string {
  return link(['accounts', name, 'subaccounts'], { ledger });
}

/** Stops as soon as it has more than `MAX_ACCOUNTS`. */
async function loadSubaccounts(name: string, ledger?: string): Promise<Account[]> {
  const path = apiPath(['accounts'], { prefix: `${name}:`, ledger, page_size: MAX_ACCOUNTS });
  const accounts: Account[] = [];
  let token = '';
  do {
    const page = await getPage<Accounts>(path, token);
    accounts.push(...page.accounts);
    token = page.next_page_token;
  } while (token !== '' && accounts.length <= MAX_ACCOUNTS);
  return accounts;
}

/** A list of accounts silently leaves out the unreadable ones, but a read with subaccounts is refused because of them. */
function coverageOf(name: string, ledger: string): Promise<Customer['coverage']> {
  return get(apiPath(['accounts', name, 'holds'], { subaccounts: true, ledger, page_size: 1 })).then(
    () => 'all',
    (error: unknown) => {
      if (isForbidden(error)) return 'forbidden';
      if (error instanceof CallError && error.code === 'no_projection') return 'no_projection';
      throw error;
    },
  );
}

/** The parent and its subaccounts were read separately, so a transfer between them could otherwise count twice. */
async function withBalancesOfOneMoment(accounts: readonly Account[]): Promise<readonly Account[]> {
  if (accounts.length > MAX_NAMES_IN_URL) return accounts;
  const { balances } = await get<Balances>(apiPath(['balances'], { account: accounts.map(({ name }) => name) }));
  return accounts.map((account, i) => {
    const balance = balances[i]!;
    return balance.posted === null ? account : { ...account, balance: balance as Account['balance'] };
  });
}

/** @param wantedLedger defaults to the ledger of the first account */
export async function loadCustomer(name: string, wantedLedger?: string): Promise<Customer | 'none' | 'too_many'> {
  const [parent, below] = await Promise.all([
    getIfReadable<Account>(apiPath(['accounts', name])),
    loadSubaccounts(name),
  ]);
  const ledgers = distinct([parent ?? [], below].flat().map(({ ledger }) => ledger));
  const ledger = wantedLedger ?? ledgers[0];
  if (ledger === undefined) return 'none';
  const candidates = [parent ?? [], below.length > MAX_ACCOUNTS ? await loadSubaccounts(name, ledger) : below].flat();
  const members = candidates.filter((account) => account.ledger === ledger);
  if (members.length === 0) return 'none';
  if (members.length > MAX_ACCOUNTS) return 'too_many';
  const names = members.map((account) => account.name);
  const owners = distinct(members.flatMap(({ grant }) => grant?.of ?? [])).filter((owner) => names.includes(owner));
  const [accounts, coverage, spendable, isDebitNormal] = await Promise.all([
    withBalancesOfOneMoment(members),
    coverageOf(name, ledger),
    inParallel(owners.slice(0, MAX_OWNERS), async (owner) => [owner, await loadSpendable(owner)] as const),
    loadDebitNormal(ledger, names),
  ]);
  const allLedgers = distinct([...ledgers, ledger]);
  return { name, ledger, ledgers: allLedgers, accounts, coverage, spendable: new Map(spendable), isDebitNormal };
}
