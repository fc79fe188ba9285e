import { type AccountView, type BalanceView, type LedgerClient, LedgerError } from '../../../client';

const NAMES_PER_CALL = 1000;
const CONCURRENT_LOOKUPS = 100;
const NO_HISTORY_PATTERN = /^(?:NO_PROJECTION|PROJECTION_PAUSED|PROJECTION_FAILED|HISTORY_RETIRED)$/;

/** Returns a balance for each name. That of an account that does not exist has no ledger, and empty amounts. */
export async function balancesOf(
  client: LedgerClient<'return'>,
  names: readonly string[],
): Promise<Map<string, BalanceView>> {
  const byName = new Map<string, BalanceView>();
  for (let i = 0; i < names.length; i += NAMES_PER_CALL) {
    const { balances } = await client.balances(names.slice(i, i + NAMES_PER_CALL));
    for (const [n, balance] of balances.entries()) byName.set(names[i + n]!, balance);
  }
  return byName;
}

export async function existingNames(
  client: LedgerClient<'return'>,
  names: readonly string[],
): Promise<ReadonlySet<string>> {
  const found = new Set<string>();
  for (let i = 0; i < names.length; i += NAMES_PER_CALL)
    for (const { name } of await client.accountHandles(names.slice(i, i + NAMES_PER_CALL))) found.add(name);
  return found;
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

/** Calls the ledger for each item, with a limited number of calls in flight. */
export async function inGroups<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let i = 0; i < items.length; i += CONCURRENT_LOOKUPS)
    results.push(...(await Promise.all(items.slice(i, i + CONCURRENT_LOOKUPS).map(call))));
  return results;
}
