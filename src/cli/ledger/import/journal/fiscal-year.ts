/**
 * Accounting programs begin each fiscal year with zero in the accounts of income and expenses, and show the profit of
 * earlier years as retained earnings. Their journals have no entry for that, so the ledger keeps the whole sums.
 */
import { type Decimal } from 'decimal.js';
import { ZERO } from '../../../../books/import-files/statement/exact';
import { type BalanceView, type LedgerClient } from '../../../../client';
import { type Calendar } from '../../../../text/calendar';
import { ifReadable, inGroups, readChart } from '../account-lookup';
import { lateTransfers } from './late-entries';

/** Each of these accounts takes a query of the history for each month that is tried. */
const MAX_PROFIT_ACCOUNTS = 2000;
const RETAINED_PATTERN = /retained/i;

/** The change of each account in each month, as `monthOf` numbers them. */
export type MonthlyChanges = Map<string, Map<number, Decimal>>;

export interface PlannedBooks {
  readonly ledgers: ReadonlySet<string>;
  /** The balances before and after the import, and what it changes. */
  readonly balances: ReadonlyMap<string, BalanceView>;
  readonly planned: ReadonlyMap<string, Decimal>;
  readonly changes: MonthlyChanges;
  readonly calendar: Calendar;
  readonly lastTime: number;
}

export function monthOf(calendar: Calendar, time: number): number {
  const date = new Date(calendar.localTime(time) / 1000);
  return date.getUTCFullYear() * 12 + date.getUTCMonth();
}

export function addToMonth(changes: MonthlyChanges, account: string, month: number, amount: Decimal): void {
  const months = changes.getOrInsertComputed(account, () => new Map<number, Decimal>());
  months.set(month, amount.plus(months.get(month) ?? ZERO));
}

export function sumBefore(changes: MonthlyChanges, account: string, end: number): Decimal {
  return [...(changes.get(account) ?? [])].reduce((sum, [month, part]) => (month < end ? sum.plus(part) : sum), ZERO);
}

/**
 * Yields the planned balances as such a program would show them, for each month in which its year may have begun.
 * @param differing the accounts that differ from the trial balance, of which one must be that of retained earnings
 */
export async function* fiscalYearReadings(
  client: LedgerClient<'return'>,
  books: PlannedBooks,
  differing: readonly string[],
): AsyncGenerator<ReadonlyMap<string, Decimal>> {
  const { planned, changes, calendar, lastTime } = books;
  const [ledger, otherLedger] = books.ledgers;
  if (ledger === undefined || otherLedger !== undefined || !Number.isFinite(lastTime)) return;
  const typeOf = await readChart(client, ledger);
  if (!typeOf) return;
  const retained =
    differing.find((name) => RETAINED_PATTERN.test(name)) ?? differing.find((name) => typeOf(name) === 'equity');
  const names = [...planned.keys()].filter(
    (name) => name !== retained && ['income', 'expense'].includes(typeOf(name) ?? ''),
  );
  if (retained === undefined || names.length === 0 || names.length > MAX_PROFIT_ACCOUNTS) return;
  const startOf = (month: number): number => calendar.timeAt(Date.UTC(Math.floor(month / 12), month % 12) * 1000);
  const lastMonth = monthOf(calendar, lastTime);
  const firstMonth = Math.max(lastMonth - 11, 1970 * 12 + 3);
  // A late transfer moves its amount from the month in which the ledger has it to that of the source.
  const moved: MonthlyChanges = new Map();
  for (const { view, time } of await lateTransfers(client, ledger, startOf(firstMonth)))
    for (const [account, sign] of [
      [view.debitAccount, -1],
      [view.creditAccount, 1],
    ] as const) {
      const amount = ZERO.plus(view.amountMoved || 0).times(sign);
      addToMonth(moved, account, monthOf(calendar, time), amount);
      addToMonth(moved, account, monthOf(calendar, view.effectiveTime), amount.negated());
    }
  for (let month = lastMonth; month >= firstMonth; month--) {
    const before = { time: startOf(month), by: 'effective' } as const;
    const posted = await ifReadable(
      inGroups(names, async (name) =>
        books.balances.get(name)?.ledger ? (await client.balance(name, { before })).posted : '0',
      ),
    );
    if (!posted) return;
    const reading = new Map(planned);
    for (const [i, name] of names.entries()) {
      const earlier = sumBefore(changes, name, month)
        .plus(sumBefore(moved, name, month))
        .plus(posted[i] || 0);
      reading.set(name, planned.get(name)!.minus(earlier));
      reading.set(retained, reading.get(retained)!.plus(earlier));
    }
    yield reading;
  }
}
