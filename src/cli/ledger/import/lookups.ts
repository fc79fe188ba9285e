/** Looks up accounts, transfers and ledgers for an import. Nothing here writes, or uses up an id. */
import { type AmountOwner } from '../../../books/import-files/formats/amount-format';
import { type NamedTransfer } from '../../../books/import-files/import-row';
import { ZERO } from '../../../books/import-files/statement/exact';
import {
  type AccountView,
  type BalanceView,
  type DryRunOutcome,
  type LedgerClient,
  LedgerError,
  type TransferView,
  uuidV7,
  whyUnsendable,
} from '../../../client';
import { type AccountType } from '../../../ledger/accounting/chart';
import { PatternList } from '../../../ledger/accounting/name-pattern';
import { formatId, normaliseId } from '../../../ledger/commands/identifiers';

export const NAMES_PER_CALL = 1000;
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

export function hasTransfers(balance: BalanceView | undefined): balance is BalanceView {
  return balance !== undefined && /[1-9]/.test(balance.debitsPosted + balance.creditsPosted);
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

/** A dry run blocks the node, so requests stay well below its limits of 8,190 items and 1 MiB. */
export const MAX_TRIED_ITEMS = 1000;

/** Normalizes an id, so that different spellings of a UUID compare equal. */
export function canonicalId(text: string): string {
  const id = text === '' ? undefined : normaliseId(text);
  return id === undefined ? text : formatId(id);
}

export function tryTransfers(
  client: LedgerClient<'return'>,
  probes: readonly NamedTransfer[],
): Promise<DryRunOutcome['transfers']> {
  return inParts(probes, MAX_TRIED_ITEMS, async (transfers) => (await client.dryRun({ transfers })).transfers);
}

/**
 * Returns the ids that the ledger already knows. They are checked with dry runs, many at a time.
 * @param probes transfers between accounts that the caller may use
 */
export async function knownIds(client: LedgerClient<'return'>, probes: readonly NamedTransfer[]): Promise<Set<string>> {
  // The second use of an id within one dry run would look like a replay.
  const distinct = new Map(probes.map(({ metadata: _metadata, labels: _labels, ...probe }) => [probe.id, probe]));
  const all = [...distinct.values()].filter((probe) => whyUnsendable(probe) === undefined);
  const outcomes = await tryTransfers(client, all);
  return new Set(
    outcomes.flatMap(({ result, replayed }, i) => (replayed || result.startsWith('exists') ? all[i]!.id : [])),
  );
}

/**
 * Looks up transfers and returns them in the order of the ids. An element is undefined if the transfer doesn't exist or
 * the caller may not read its accounts.
 */
export async function lookUp(
  client: LedgerClient<'return'>,
  ids: readonly string[],
): Promise<(TransferView | undefined)[]> {
  return inGroups(ids, async (id) => (normaliseId(id) === undefined ? undefined : ifReadable(client.getTransfer(id))));
}

/** Returns each item with the transfer that it names. */
export function withTransfers<Item>(
  client: LedgerClient<'return'>,
  items: readonly Item[],
  idOf: (item: Item) => string | undefined,
): Promise<(readonly [Item, TransferView | undefined])[]> {
  return inGroups(items, async (item) => [item, (await lookUp(client, [idOf(item) ?? '']))[0]]);
}

/** Returns the reversals that undo a transfer. A partial reversal is a refund, and undoes nothing. */
export async function reversalsInForce(
  client: LedgerClient<'return'>,
  transfer: TransferView,
): Promise<TransferView[]> {
  const inForce: TransferView[] = [];
  for (const reversal of await completeReversals(client, transfer)) {
    const restorations = await completeReversals(client, reversal);
    if (restorations.length === 0) inForce.push(reversal);
    for (const restoration of restorations) inForce.push(...(await reversalsInForce(client, restoration)));
  }
  return inForce;
}

async function completeReversals(
  client: LedgerClient<'return'>,
  { reversedBy, amountMoved }: TransferView,
): Promise<TransferView[]> {
  if (reversedBy.length === 0) return [];
  const reversals = (await lookUp(client, reversedBy)).filter((view) => view !== undefined);
  return reversals.reduce((sum, view) => sum.plus(view.amountMoved), ZERO).equals(amountMoved) ? reversals : [];
}

/**
 * Whether the error means that the dry run is not available. A dry run that spans several requests needs broad
 * permissions and a node that can copy its state.
 */
export function isDryRunUnavailable(error: unknown): error is LedgerError {
  if (!(error instanceof LedgerError)) return false;
  return error.code === 'PERMISSION_DENIED' || error.reason.startsWith('DRY_RUN_');
}

/**
 * Returns whether all these rows belong to ledgers with at least three decimal places. In such a ledger, `1.500` means
 * one and a half.
 */
export async function haveThreeDecimals(
  client: LedgerClient<'return'>,
  owners: readonly AmountOwner[],
): Promise<boolean> {
  const names = [...new Set(owners.flatMap(({ account }) => account ?? []))];
  const handles = names.length === 0 ? [] : await client.accountHandles(names);
  const scales = handles.map(({ scale }) => scale);
  const unresolvedOwners = owners.filter(({ account }) => !handles.some(({ name }) => name === account));
  const ledgers = [...new Set(unresolvedOwners.flatMap(({ ledger }) => ledger ?? []))];
  if (ledgers.length > 0) {
    const { balances } = await client.dryRun({ accounts: ledgers.map((ledger) => ({ name: uuidV7(), ledger })) });
    scales.push(...balances.filter(({ ledger }) => ledger !== '').map(({ posted }) => decimalsOf(posted)));
  }
  const referencedTransferIds = unresolvedOwners.flatMap(({ transfer }) => transfer ?? []);
  for (const view of await lookUp(client, referencedTransferIds)) if (view) scales.push(decimalsOf(view.amountMoved));
  return scales.length > 0 && scales.every((scale) => scale >= 3);
}

function decimalsOf(amount: string): number {
  return amount.split('.')[1]?.length ?? 0;
}

/** Returns the decimal places of each ledger that the caller may read. */
export async function scalesOfLedgers(client: LedgerClient<'return'>): Promise<ReadonlyMap<string, number>> {
  const ledgers = (await unlessDenied(client.accounting.ledgers())) ?? [];
  return new Map(ledgers.map(({ code, scale }) => [code, scale]));
}
