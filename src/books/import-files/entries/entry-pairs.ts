/**
 * Pairs the entries of one transaction into transfers. The transfers' ids come from their positions, so the result must
 * depend neither on the order of the rows nor on the release: a repeated import would be refused.
 */
import { type Decimal } from 'decimal.js';
import { RowError } from '../row-values';
import { formatDecimal, ZERO } from '../statement/exact';
import { type AccountAmount } from './entry-table';

export interface EntryPair<Entry> {
  readonly payer: Entry;
  readonly payee: Entry;
  readonly amount: Decimal;
}

interface Net<Entry> {
  readonly entry: Entry;
  rest: Decimal;
}

/** Throws RowError if the entries of a ledger do not add up to zero. */
export function pairEntries<Entry extends AccountAmount>(entries: readonly Entry[]): EntryPair<Entry>[] {
  const ledgers = [...new Set(entries.map(({ ledger }) => ledger))].sort();
  return ledgers.flatMap((ledger) => {
    const nets = netsOf(entries.filter((entry) => entry.ledger === ledger));
    const surplus = nets.reduce((sum, { rest }) => sum.plus(rest), ZERO);
    if (surplus.isZero()) return pairsOf(nets);
    const sides = surplus.isPositive() ? 'credits exceed its debits' : 'debits exceed its credits';
    const amount = `${formatDecimal(surplus.abs())} ${ledger ?? ''}`.trim();
    const advice =
      ledgers.length > 1 ? '; each currency must balance, so book an exchange through an account in each' : '';
    throw new RowError(`does not balance: its ${sides} by ${amount}${advice}`);
  });
}

/** An account cannot pay itself, so its entries are added up. The largest one stands for them all. */
function netsOf<Entry extends AccountAmount>(entries: Entry[]): Net<Entry>[] {
  entries.sort((a, b) => (a.account === b.account ? b.amount.comparedTo(a.amount) : a.account < b.account ? -1 : 1));
  const nets: Net<Entry>[] = [];
  for (const entry of entries) {
    const last = nets.at(-1);
    if (last?.entry.account === entry.account) last.rest = last.rest.plus(entry.amount);
    else nets.push({ entry, rest: entry.amount });
  }
  return nets.filter(({ rest }) => !rest.isZero());
}

function pairsOf<Entry>(nets: readonly Net<Entry>[]): EntryPair<Entry>[] {
  const payees = nets.filter(({ rest }) => rest.isPositive());
  const pairs: EntryPair<Entry>[] = [];
  let next = 0;
  for (const { entry: payer, rest } of nets.filter((net) => net.rest.isNegative())) {
    for (let owed = rest.negated(); !owed.isZero();) {
      const payee = payees[next]!;
      const amount = owed.lt(payee.rest) ? owed : payee.rest;
      pairs.push({ payer, payee: payee.entry, amount });
      owed = owed.minus(amount);
      payee.rest = payee.rest.minus(amount);
      if (payee.rest.isZero()) next++;
    }
  }
  return pairs;
}
