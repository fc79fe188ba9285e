import { apiPath, get, getIfReadable, isForbidden } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Account, type GrantBalance } from '../api/types';
import { useAsync } from '../api/use-loaded';

/** What an owner can spend. It is `hidden` if the caller may not read all unexpired grants, and absent while it loads. */
export type Spendable =
  | { readonly spendable: string | null; readonly grants: readonly GrantBalance[] }
  | 'hidden'
  | undefined;

export function loadSpendable(owner: string): Promise<Spendable> {
  return get<Spendable>(apiPath(['accounts', owner, 'balance'], { grants: true })).catch((error: unknown) => {
    if (isForbidden(error)) return 'hidden';
    throw error;
  });
}

export function useSpendable(owner: string) {
  return useAsync(owner, () => loadSpendable(owner));
}

export function hasGrants(spendable: Spendable): spendable is Exclude<Spendable, 'hidden' | undefined> {
  return typeof spendable === 'object' && spendable.grants.length > 0;
}

/** Returns those of the named accounts that are grants, as far as the caller may read them. */
export async function loadGrantsAmong(names: readonly string[]): Promise<Account[]> {
  // The name of a grant begins with that of its owner and a colon.
  const candidates = [...new Set(names)].filter((name) => name.includes(':'));
  const accounts = await inParallel(candidates, (name) => getIfReadable<Account>(apiPath(['accounts', name])));
  return accounts.flatMap((account) => (account?.grant ? [account] : []));
}

/** An account never becomes a grant or stops being one, so a page that refreshes itself asks only once. */
const isGrantByName = new Map<string, boolean>();
const MAX_REMEMBERED_NAMES = 10_000;

/** Like `loadGrantsAmong`, for accounts that are known to exist. Returns only the names. */
export async function grantNamesAmong(names: readonly string[]): Promise<string[]> {
  if (isGrantByName.size > MAX_REMEMBERED_NAMES) isGrantByName.clear();
  const known = names.filter((name) => isGrantByName.get(name));
  const unknown = names.filter((name) => !isGrantByName.has(name));
  const found = (await loadGrantsAmong(unknown)).map(({ name }) => name);
  for (const name of unknown) isGrantByName.set(name, found.includes(name));
  return [...known, ...found];
}
