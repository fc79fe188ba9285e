/** Reconciles overlapping statements of a simulated business in a random order, and checks each result. */
import { type Decisions } from '../../../src/books/reconciliation/reconciliation-types';
import { decimal } from '../../cli/ledger/import/random-statement';
import { type SeededRandom } from '../../support/seeded-random';
import { type BankEntry, type Business, centsOf, DAYS, FORMATS } from './simulated-business';

/** Applies and books, unless it is given decisions. Resolves to the result as the HTTP API has it. */
export type Reconcile = (file: string, decisions?: Decisions) => Promise<any>;

const MONTHS = [
  [0, 31],
  [31, 61],
  [61, DAYS],
] as const;

/** Checks that every line is listed, and that each match or booking is right. Returns the open lines by their keys. */
function check(business: Business, entries: BankEntry[], result: any, booked: Map<BankEntry, string>) {
  const keys = [...new Set<string>([...result.matched, ...result.only_at_bank].map(({ key }) => key))];
  keys.sort(new Intl.Collator('en', { numeric: true }).compare);
  expect([keys.length, result.refused]).toEqual([entries.length, []]);
  const open = new Map<string, BankEntry>();
  const bookedBefore = booked.size;
  for (const [i, entry] of entries.entries()) {
    const ids: string[] = result.matched.filter(({ key }) => key === keys[i]).map(({ transfer }) => transfer);
    if (ids.length === 0) open.set(keys[i]!, entry);
    else {
      if (entry.transfers.length === 0 && !booked.has(entry)) booked.set(entry, ids[0]!);
      const expected = booked.has(entry) ? [booked.get(entry)] : entry.transfers.map(({ id }) => id);
      expect({ entry, ids: ids.sort() }).toEqual({ entry, ids: expected });
    }
  }
  expect(result.applied.booked).toBe(booked.size - bookedBefore);
  const inTransit = outstanding(business, entries.at(-1)!.day).filter(({ day }) => day >= entries[0]!.day);
  expect(result.only_in_ledger.map(({ transfer }) => transfer)).toEqual(
    expect.arrayContaining(inTransit.map(({ id }) => id)),
  );
  return open;
}

/** Returns what the bank has not yet paid of each transfer at the end of a day. */
function outstanding({ bookings: [_capital, ...bookings], entries }: Business, lastDay: number) {
  return bookings
    .filter(({ day, isHold }) => day <= lastDay && !isHold)
    .map((booking) => {
      const paid = entries.filter(({ day, transfers }) => day <= lastDay && transfers.includes(booking));
      return {
        ...booking,
        cents: paid.some(({ transfers }) => transfers.length > 1) ? 0 : booking.cents - centsOf(paid),
      };
    })
    .filter(({ cents }) => cents !== 0);
}

/** Resolves to the number of lines, and to how many of them were matched or booked without a person. */
export async function playThreeMonths(business: Business, random: SeededRandom, reconcile: Reconcile) {
  const booked = new Map<BankEntry, string>();
  const automatic = new Set<BankEntry>();
  let turn = random.below(4);
  const nextFormat = () => FORMATS[turn++ % 4]!;
  const ranges = [...MONTHS, ...[random.below(30), 30 + random.below(25)].map((from) => [from, from + 35] as const)];
  while (ranges.length > 0) {
    const [from, to] = ranges.splice(random.below(ranges.length), 1)[0]!;
    const { entries, file } = business.statement(nextFormat(), from, to, random.chance(0.5));
    const open = [...check(business, entries, await reconcile(file), booked).values()];
    for (const entry of entries) if (!open.includes(entry)) automatic.add(entry);
  }
  const { entries, file } = business.statement(nextFormat(), 0, DAYS);
  const counts = { lines: entries.length, matched: automatic.size - booked.size, booked: booked.size };
  const open = [...check(business, entries, await reconcile(file), booked)].filter(
    ([, entry]) => !automatic.has(entry),
  );
  const match = open.flatMap(([line, { transfers }]) => transfers.map(({ id }) => ({ line, transfer: id })));
  const bookLines = open.filter(([, { transfers }]) => transfers.length === 0).map(([line]) => line);
  expect([
    ...check(business, entries, await reconcile(file, { match, bookLines, confirm: [], unmatch: [] }), booked),
  ]).toEqual([]);
  for (const [from, to] of MONTHS) {
    const month = business.statement(nextFormat(), from, to);
    const result = await reconcile(month.file);
    expect([...check(business, month.entries, result, booked)]).toEqual([]);
    const inTransit = outstanding(business, to - 1);
    expect(new Set(result.only_in_ledger.map(({ transfer }) => transfer))).toEqual(
      new Set(inTransit.map(({ id }) => id)),
    );
    expect(result.balances).toMatchObject({ only_in_ledger: decimal(centsOf(inTransit)), unexplained: '0.00' });
    expect(result.report.adjusted_bank).toBe(result.report.adjusted_ledger);
  }
  return counts;
}
