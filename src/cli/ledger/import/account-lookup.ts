import { type AccountView, type BalanceView, type LedgerClient, LedgerError } from '../../../client';

const CONCURRENT_LOOKUPS = 100;
const NAMES_PER_CALL = 1000;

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
  const accounts = new Map<string, AccountView>();
  const lookUp = async (name: string): Promise<void> => {
    const found = await unlessDenied(client.account(name));
    if (found) accounts.set(name, found.account);
  };
  for (let i = 0; i < names.length; i += CONCURRENT_LOOKUPS)
    await Promise.all(names.slice(i, i + CONCURRENT_LOOKUPS).map(lookUp));
  return accounts;
}

/** Returns undefined if the object is missing or may not be read. The import then assumes the worst case. */
export async function unlessDenied<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof LedgerError && ['NOT_FOUND', 'PERMISSION_DENIED', 'INVALID_ARGUMENT'].includes(error.code))
      return undefined;
    throw error;
  }
}
