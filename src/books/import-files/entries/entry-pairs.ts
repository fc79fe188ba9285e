/**
 * Pairs the entries of one transaction into transfers. The transfers' ids come from their positions, so the result must
 * depend neither on the order of the rows nor on the release: a repeated import would be refused.
 */
import { type Decimal } from 'decimal.js';
import { RowError } from '../row-values';
import { formatDecimal, ZERO } from '../statement/exact';
import { type AccountAmount } from './entry-table';
import { type CopiesChoice } from '../profiles/import-profile';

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

// Finds the entries that a file has twice, as happens when overlapping exports are joined or a query repeats rows.

export interface PlacedEntry extends AccountAmount {
  readonly line: number;
  readonly id: string | undefined;
  /** Consecutive rows of one transaction have the same number. */
  readonly run: number;
  /** Equal for identical rows. */
  readonly checksum: number;
}

/**
 * Returns the entries of one transaction without their copies. Throws RowError if entries without ids look like a second
 * copy of the transaction and `choice` is undefined, because only the user knows whether they are.
 * @param entries those whose amount is not zero
 */
export function withoutCopies<Entry extends PlacedEntry>(
  entries: readonly Entry[],
  choice: CopiesChoice | undefined,
): readonly Entry[] {
  if (entries.length < 3) return entries;
  const ids = new Set(entries.map(({ id }) => id));
  // An id that all entries share is that of the transaction, and says nothing about copies.
  if (ids.size > 1 && !ids.has(undefined)) {
    if (ids.size === entries.length) return entries;
    return [...new Map(entries.map((entry) => [`${entry.id}\n${contentOf(entry)}`, entry])).values()];
  }
  if (choice === 'take' || entries.length < 4) return entries;
  const originals = withoutRepeatedRows(withoutRepeatedRuns(entries));
  if (choice === 'skip' || originals.length === entries.length) return originals;
  const kept = new Set(originals);
  throw new RowError({
    problem: `appears again in line ${entries.find((entry) => !kept.has(entry))?.line}`,
    choices: { '--copies skip': 'to count it once', '--copies take': 'if all its entries are payments' },
  });
}

/** Removes balanced copies that are elsewhere in the file. Another export may describe them differently. */
function withoutRepeatedRuns<Entry extends PlacedEntry>(entries: readonly Entry[]): readonly Entry[] {
  if (entries[0]?.run === entries.at(-1)?.run) return entries;
  const seen = new Set<string>();
  return groupsOf(entries, ({ run }) => run).flatMap((run) => {
    if (!run.reduce((sum, { amount }) => sum.plus(amount), ZERO).isZero()) return run;
    const content = run.map(contentOf).sort().join('\n');
    if (seen.has(content)) return [];
    seen.add(content);
    return run;
  });
}

/** Removes adjacent copies. They show in that every row of the transaction is repeated, down to its last cell. */
function withoutRepeatedRows<Entry extends PlacedEntry>(entries: readonly Entry[]): readonly Entry[] {
  if (new Set(entries.map(({ checksum }) => checksum)).size * 2 > entries.length) return entries;
  const groups = groupsOf(entries, (entry) => `${entry.checksum} ${contentOf(entry)}`);
  const copies = groups.map(({ length }) => length).reduce(greatestCommonDivisor);
  return copies === 1 ? entries : groups.flatMap((group) => group.slice(0, group.length / copies));
}

function groupsOf<Entry>(entries: readonly Entry[], keyOf: (entry: Entry) => string | number): Entry[][] {
  const groups = new Map<string | number, Entry[]>();
  for (const entry of entries) {
    const key = keyOf(entry);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(entry);
  }
  return [...groups.values()];
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}

function contentOf({ account, ledger, amount }: AccountAmount): string {
  return JSON.stringify([account, ledger, amount.toFixed()]);
}
