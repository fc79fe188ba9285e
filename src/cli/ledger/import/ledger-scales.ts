/** Looks up how many decimal places the ledgers of some rows have. */
import { type LedgerClient, uuidV7 } from '../../../client';
import { type AmountOwner } from '../../../books/import-files/formats/amount-format';
import { lookUp } from './known-ids';
import { unlessDenied } from './account-lookup';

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
