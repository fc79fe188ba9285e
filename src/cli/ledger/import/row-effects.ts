/** Finds the ids and accounts through which a row can affect the results of other rows. */
import { type Decimal } from 'decimal.js';
import { type LedgerClient } from '../../../client';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { type ImportRow, type NamedTransfer } from '../../../books/import-files/import-row';
import { parseExact, ZERO } from '../../../books/import-files/statement/exact';
import { type Side } from '../../../books/import-files/statement/money-in';
import { canonicalId, lookUp } from './known-ids';

export interface Payment {
  readonly kind: 'payment';
  readonly accounts: Readonly<Record<Side, string>>;
  /** The most that the row takes from the room of its accounts. */
  readonly amount: Decimal;
  /** Without the coordinator, only the plain payments of one payer are recorded in the order of their call. */
  readonly plainPayer: string | undefined;
}

export type RowEffect = { readonly row: ImportRow; readonly ids: readonly string[] } & (
  | Payment
  // No limit refuses a post or a void, and neither takes room from an account.
  | { readonly kind: 'settlement' }
  | { readonly kind: 'none' | 'unknown' }
);

type Original = Pick<NamedTransfer, 'debitAccount' | 'creditAccount' | 'amount'>;

/** @param isHistory whether the accounts of posts and voids matter too */
export async function effectsOf(
  client: LedgerClient,
  rows: readonly ImportRow[],
  isHistory: boolean,
): Promise<RowEffect[]> {
  const effects = rows.map((row) => effectOf(row, isHistory));
  const originalIds = [...new Set(effects.flatMap(({ kind, ids }) => (kind === 'unknown' ? ids.slice(1) : [])))];
  if (originalIds.length === 0) return effects;
  const originals = new Map<string | undefined, Original>();
  // If two rows have one id, either may become the transfer.
  for (const {
    ids: [id],
    row: { transfer },
  } of effects)
    if (transfer) originals.set(id, originals.has(id) || transfer.pendingId ? {} : transfer);
  for (const [i, view] of (await lookUp(client, originalIds)).entries())
    if (view?.result === 'ok') originals.set(originalIds[i], { ...view, amount: view.hold ? '' : view.amountMoved });
  return effects.map((one) => (one.kind === 'unknown' ? effectOf(one.row, isHistory, originals.get(one.ids[1])) : one));
}

function effectOf(row: ImportRow, isHistory: boolean, original: Original = {}): RowEffect {
  if (!row.transfer) return { row, ids: [], kind: 'none' };
  const { id, pendingId, reverses, kind, force } = row.transfer;
  const ids = [id, pendingId, reverses].flatMap((one) => (one === undefined ? [] : canonicalId(one)));
  const isSettlement = pendingId !== undefined && !force && kind !== 'adjust';
  if (isSettlement && !isHistory) return { row, ids, kind: 'settlement' };
  const inherited = [original.debitAccount, original.creditAccount];
  const [from = '', to = ''] = reverses === undefined ? inherited : inherited.reverse();
  const { debitAccount = from, creditAccount = to } = row.transfer;
  const [debit, credit] = [debitAccount, creditAccount].map(normaliseName);
  const impliedAmount = kind === 'adjust' ? '0' : reverses && original.amount;
  const amount = isSettlement ? ZERO : parseExact(row.transfer.amount ?? impliedAmount ?? '');
  if (!debit || !credit || !amount?.gte(0)) return { row, ids, kind: 'unknown' };
  const plainPayer = force || ids.length > 1 ? undefined : debit;
  return { row, ids, kind: 'payment', accounts: { debit, credit }, amount, plainPayer };
}
