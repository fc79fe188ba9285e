/**
 * Tells a closing entry from the other transfers between equity and income or expenses, such as a cost that an owner takes
 * over. The close, the reports and the import share this rule.
 */
import { type Calendar, calendarOf, DAY_MICROS, midnightOf } from '../../text/calendar';
import { type Sums } from './partition-sums';

/** A closing entry is among the largest such transfers, and examining one takes up to five reports. */
export const MAX_EXAMINED_FLOWS = 4;

/** What has gone from income and from expenses to equity at one effective time, less what came back, in minor units. */
export interface EquityFlow {
  readonly time: number;
  /** The id of one of the transactions or transfers. */
  readonly id: string;
  readonly income: bigint;
  readonly expense: bigint;
}

export type ProfitType = 'income' | 'expense';
export type ProfitSums = Readonly<Record<ProfitType, Omit<Sums, 'accounts'>>>;

type SumsIn = (from: number, to: number) => Promise<ProfitSums>;

/** The days on which a quarter ends, and those on which one begins. Nearly all fiscal years turn there. */
const LAST_DAY_PATTERN = /-(?:03-31|06-30|09-30|12-31)$/;
const FIRST_DAY_PATTERN = /-(?:01|04|07|10)-01$/;

/**
 * Returns the flows that take income to equity at the turn of a quarter, whatever they leave, and those of other days that
 * leave nothing of the income since the beginning, or of the last twelve months.
 * @param timeZone that of the ledger
 * @param sumsIn sums all accounts of each type from one effective time up to, but not including, another
 */
export async function closingEntriesAmong(
  flows: readonly EquityFlow[],
  timeZone: string,
  sumsIn: SumsIn,
): Promise<EquityFlow[]> {
  const sizeOf = ({ income, expense }: EquityFlow): bigint => (income > expense ? income : expense);
  const largest = flows.filter((flow) => sizeOf(flow) > 0n).sort((a, b) => Number(sizeOf(b) - sizeOf(a)));
  const examined = largest.slice(0, MAX_EXAMINED_FLOWS);
  // Under load, each query first waits for the projection, so the flows share those waits.
  const verdicts = await Promise.all(
    // A day that was written before the ledger got its zone is a midnight in UTC.
    examined.map((flow) => isClosing(flow, calendarOf(flow.time % DAY_MICROS === 0 ? 'UTC' : timeZone), sumsIn)),
  );
  return examined.filter((_, i) => verdicts[i]).sort((a, b) => a.time - b.time);
}

async function isClosing(flow: EquityFlow, zone: Calendar, sumsIn: SumsIn): Promise<boolean> {
  const { time, income } = flow;
  const endOfDay = zone.timeAt(midnightOf(zone.localTime(time)) + DAY_MICROS);
  const atMoment = await sumsIn(time, time + 1);
  const day = zone.dateAt(time);
  const endsQuarter = LAST_DAY_PATTERN.test(day) || (FIRST_DAY_PATTERN.test(day) && atMoment.income.opening > 0n);
  if (endsQuarter && takesIncome(flow, atMoment)) return true;
  const restOfDay = await sumsIn(time, endOfDay);
  // The entry of a loss may touch equity only with its expenses.
  const types: ProfitType[] = income > 0n ? ['income'] : ['income', 'expense'];
  const taken = (type: ProfitType): bigint => (type === 'income' ? atMoment.income.debits : atMoment.expense.credits);
  const changeOf = (sums: ProfitSums, type: ProfitType): bigint =>
    onNormalSide(type, sums[type].credits - sums[type].debits);
  // The entry may come before the last sales of the old year, or share its moment with the first ones of the new year.
  const isEmptied = (earlier: (type: ProfitType) => bigint): boolean =>
    types.every((type) => [-changeOf(atMoment, type), -changeOf(restOfDay, type), taken(type)].includes(earlier(type)));
  if (isEmptied((type) => onNormalSide(type, atMoment[type].opening))) return true;
  // Earlier years may have been imported without their closing entries.
  for (const from of new Set([Math.min(time, yearBefore(endOfDay)), yearBefore(time) + 1, yearBefore(time)])) {
    const year = await sumsIn(from, time);
    if (isEmptied((type) => changeOf(year, type))) return true;
    // The other starts lie in the same day, and differ from the beginning only if something is older.
    if (types.every((type) => year[type].opening === 0n)) break;
    // Equity has only taken over a cost, and the year's income is still there.
    if (atMoment.income.debits === 0n && changeOf(year, 'income') > 0n) break;
  }
  return false;
}

/** Whether income goes to equity, or, as with a loss, to the expenses whose rest equity takes over. */
function takesIncome({ income, expense }: EquityFlow, atMoment: ProfitSums): boolean {
  const { debits } = atMoment.income;
  return income > 0n || (debits > 0n && atMoment.expense.credits - expense >= debits);
}

function onNormalSide(type: ProfitType, credit: bigint): bigint {
  return type === 'income' ? credit : -credit;
}

function yearBefore(time: number): number {
  const date = new Date(Math.floor(time / 1000));
  return Math.max(1, date.setUTCFullYear(date.getUTCFullYear() - 1) * 1000 + (time % 1000));
}
