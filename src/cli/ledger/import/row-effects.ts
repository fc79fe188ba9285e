/** Finds the ids and accounts through which a row or a transaction can affect the results of others. */
import { type Decimal } from 'decimal.js';
import { type LedgerClient } from '../../../client';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { type NamedTransfer, transfersOf } from '../../../books/import-files/import-row';
import { parseExact, ZERO } from '../../../books/import-files/statement/exact';
import { type Side } from '../../../books/import-files/statement/money-in';
import { type RowUnit } from './input-chunks';
import { canonicalId, lookUp } from './known-ids';

export interface Payment {
  readonly accounts: Readonly<Record<Side, string>>;
  /** The most that the row takes from the room of its accounts. */
  readonly amount: Decimal;
  /** Without the coordinator, only the plain payments of one payer are recorded in the order of their call. */
  readonly plainPayer: string | undefined;
  readonly isForced: boolean;
}

interface Effect {
  /** No limit refuses a settlement, which is a post or a void, and it takes no room from an account. */
  readonly kind: 'payment' | 'settlement' | 'none' | 'unknown';
  readonly ids: readonly string[];
  readonly payments: readonly Payment[];
}

export interface RowEffect extends Effect {
  readonly unit: RowUnit;
}

type Original = Pick<NamedTransfer, 'debitAccount' | 'creditAccount' | 'amount'>;

/** @param isHistory whether the accounts of posts and voids matter too */
export async function effectsOf(
  client: LedgerClient,
  units: readonly RowUnit[],
  isHistory: boolean,
): Promise<RowEffect[]> {
  const transfers = units.flatMap(({ rows }) => rows.flatMap(transfersOf));
  const effects = await effectsOfTransfers(client, transfers, isHistory);
  let next = 0;
  return units.map((unit) => {
    const legs = effects.slice(next, (next += unit.rows.flatMap(transfersOf).length));
    const kind = legs[0]?.kind ?? 'none';
    const payments = legs.flatMap((leg) => leg.payments);
    return {
      unit,
      kind: legs.every((leg) => leg.kind === kind) ? kind : 'unknown',
      ids: legs.flatMap(({ ids }) => ids),
      // A transaction may go to the coordinator whoever pays, so it counts as a payer of its own.
      payments:
        unit.transaction === ''
          ? payments
          : payments.map((one) => ({ ...one, plainPayer: one.plainPayer && `\0${unit.transaction}` })),
    };
  });
}

async function effectsOfTransfers(
  client: LedgerClient,
  transfers: readonly NamedTransfer[],
  isHistory: boolean,
): Promise<Effect[]> {
  const effects = transfers.map((transfer) => effectOf(transfer, isHistory));
  const originalIds = [...new Set(effects.flatMap(({ kind, ids }) => (kind === 'unknown' ? ids.slice(1) : [])))];
  if (originalIds.length === 0) return effects;
  const originals = new Map<string | undefined, Original>();
  for (const transfer of transfers) {
    const id = canonicalId(transfer.id);
    // If two rows have one id, either may become the transfer.
    originals.set(id, originals.has(id) || transfer.pendingId ? {} : transfer);
  }
  for (const [i, view] of (await lookUp(client, originalIds)).entries())
    if (view?.result === 'ok') originals.set(originalIds[i], { ...view, amount: view.hold ? '' : view.amountMoved });
  return effects.map((one, i) =>
    one.kind === 'unknown' ? effectOf(transfers[i]!, isHistory, originals.get(one.ids[1])) : one,
  );
}

function effectOf(transfer: NamedTransfer, isHistory: boolean, original: Original = {}): Effect {
  const { id, pendingId, reverses, kind, force = false, balancing } = transfer;
  const ids = [id, pendingId, reverses].flatMap((one) => (one === undefined ? [] : canonicalId(one)));
  const isSettlement = pendingId !== undefined && !force && kind !== 'adjust';
  if (isSettlement && !isHistory) return { ids, kind: 'settlement', payments: [] };
  const inherited = [original.debitAccount, original.creditAccount];
  const [from = '', to = ''] = reverses === undefined ? inherited : inherited.reverse();
  const { debitAccount = from, creditAccount = to } = transfer;
  const [debit, credit] = [debitAccount, creditAccount].map(normaliseName);
  const impliedAmount = kind === 'adjust' ? '0' : reverses && original.amount;
  const amount = isSettlement ? ZERO : parseExact(transfer.amount ?? impliedAmount ?? '');
  if (!debit || !credit || !amount?.gte(0)) return { ids, kind: 'unknown', payments: [] };
  const plainPayer = force || ids.length > 1 ? undefined : debit;
  const isForced = force && !balancing;
  return { ids, kind: 'payment', payments: [{ accounts: { debit, credit }, amount, plainPayer, isForced }] };
}
