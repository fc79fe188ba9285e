/**
 * Recognizes delayed funds (docs/recipes.md). A delay is a hold that points back against a payment of its transaction.
 * It keeps the payee from spending the money, and is meant to expire. Capturing it would take the money back.
 */
import { type Transfer } from '../api/types';

export function isPayment({ kind }: Transfer): boolean {
  return kind === 'plain' || kind === 'post' || kind === 'reversal';
}

export function isOpenHold({ hold }: Transfer): boolean {
  return hold?.status === 'pending';
}

/** Returns the delays among a transaction's transfers. The money may have reached the payee through other accounts. */
export function delaysOf(transfers: readonly Transfer[]): Transfer[] {
  const holds = transfers.filter(({ hold }) => hold);
  if (holds.length === 0) return [];
  const payees = new Map<string, string[]>();
  for (const { from, to } of transfers.filter(isPayment)) if (!payees.get(from)?.push(to)) payees.set(from, [to]);
  const reachedFrom = (payer: string): Set<string> => {
    const reached = new Set([payer]);
    for (const account of reached) for (const payee of payees.get(account) ?? []) reached.add(payee);
    return reached;
  };
  const reached = new Map([...new Set(holds.map(({ to }) => to))].map((payer) => [payer, reachedFrom(payer)]));
  return holds.filter(({ from, to }) => reached.get(to)!.has(from));
}
