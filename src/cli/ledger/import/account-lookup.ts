import { type AccountView, type BalanceView, type LedgerClient, LedgerError } from '../../../client';
import { type AccountType } from '../../../ledger/accounting/chart';
import { PatternList } from '../../../ledger/accounting/name-pattern';

const NAMES_PER_CALL = 1000;
const CONCURRENT_LOOKUPS = 100;
const NO_HISTORY_PATTERN = /^(?:NO_PROJECTION|PROJECTION_PAUSED|PROJECTION_FAILED|HISTORY_RETIRED)$/;

/** Returns a balance for each name. That of an account that does not exist has no ledger, and empty amounts. */
export async function balancesOf(
  client: LedgerClient<'return'>,
  names: readonly string[],
): Promise<Map<string, BalanceView>> {
  const balances = await inParts(names, NAMES_PER_CALL, async (part) => (await client.balances(part)).balances);
  return new Map(balances.map((balance, i) => [names[i]!, balance]));
}

export async function existingNames(client: LedgerClient<'return'>, names: readonly string[]): Promise<Set<string>> {
  return new Set((await inParts(names, NAMES_PER_CALL, (part) => client.accountHandles(part))).map(({ name }) => name));
}

/** Returns an account's type, which is `outside` if the chart lacks it, and undefined if the ledger has no chart. */
export type TypeLookup = (account: string) => AccountType | 'outside' | undefined;

/** Returns undefined if the caller may not read the chart, or with `account`, that account's entry in it. */
export async function readChart(
  client: LedgerClient<'return'>,
  ledger: string,
  account?: string,
): Promise<TypeLookup | undefined> {
  try {
    const { accounts: entries } = await client.accounting.chart(ledger, account === undefined ? {} : { account });
    const patterns = new PatternList(entries.map(({ pattern }) => pattern));
    return (name) =>
      entries[patterns.indexOf(name.normalize('NFC'))]?.type ?? (entries.length > 0 ? 'outside' : undefined);
  } catch (error) {
    if (error instanceof LedgerError && error.code === 'PERMISSION_DENIED') return undefined;
    if (error instanceof LedgerError && error.code === 'NOT_FOUND') return () => undefined;
    throw error;
  }
}

/** Returns the accounts that exist and may be read. */
export async function lookUpAccounts(
  client: LedgerClient<'return'>,
  names: readonly string[],
): Promise<Map<string, AccountView>> {
  const found = await inGroups(names, (name) => unlessDenied(client.account(name)));
  return new Map(found.flatMap((one, i) => (one ? [[names[i]!, one.account]] : [])));
}

/** Returns undefined if the object does not exist, the caller may not read it, or no node can provide a history. */
export function ifReadable<T>(response: Promise<T>, otherCodes: readonly string[] = []): Promise<T | undefined> {
  return response.catch((error: unknown) => {
    if (!(error instanceof LedgerError)) throw error;
    if (['NOT_FOUND', 'PERMISSION_DENIED', ...otherCodes].includes(error.code)) return undefined;
    if (NO_HISTORY_PATTERN.test(error.reason)) return undefined;
    throw error;
  });
}

/** Like `ifReadable`, for a name from the file, which may be invalid. The import then assumes the worst case. */
export function unlessDenied<T>(response: Promise<T>): Promise<T | undefined> {
  return ifReadable(response, ['INVALID_ARGUMENT']);
}

/** Makes one call for each part of a list, one after the other, and joins the answers. */
export async function inParts<Item, Result>(
  items: readonly Item[],
  size: number,
  call: (part: Item[]) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let i = 0; i < items.length; i += size) results.push(...(await call(items.slice(i, i + size))));
  return results;
}

/** Makes a call for each item, with a limited number in flight. */
export function inGroups<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  return inParts(items, CONCURRENT_LOOKUPS, (part) => Promise.all(part.map(call)));
}
