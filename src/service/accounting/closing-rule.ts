/**
 * Tells a closing entry from the other transfers between equity and income or expenses, such as a cost that an owner takes
 * over. The close, the reports and the import share this rule.
 */
import { type Sums } from './partition-sums';

/** A closing entry is among the largest such transfers, and examining one takes up to three reports. */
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

/**
 * Returns the flows that leave nothing of the income since the beginning, or of the last twelve months.
 * @param sumsIn sums all accounts of each type from one effective time up to, but not including, another
 */
export async function closingEntriesAmong(
  flows: readonly EquityFlow[],
  sumsIn: (from: number, to: number) => Promise<ProfitSums>,
): Promise<EquityFlow[]> {
  const sizeOf = ({ income, expense }: EquityFlow): bigint => (income > expense ? income : expense);
  const largest = flows.filter((flow) => sizeOf(flow) > 0n).sort((a, b) => Number(sizeOf(b) - sizeOf(a)));
  const examined = largest.slice(0, MAX_EXAMINED_FLOWS);
  // Under load, each query first waits for the projection, so the flows share those waits.
  const verdicts = await Promise.all(examined.map((flow) => isClosing(flow, sumsIn)));
  return examined.filter((_, i) => verdicts[i]).sort((a, b) => a.time - b.time);
}

async function isClosing(
  { time, income }: EquityFlow,
  sumsIn: (from: number, to: number) => Promise<ProfitSums>,
): Promise<boolean> {
  // The entry of a loss may touch equity only with its expenses.
  const types: ProfitType[] = income > 0n ? ['income'] : ['income', 'expense'];
  const atMoment = await sumsIn(time, time + 1);
  const taken = (type: ProfitType): bigint => (type === 'income' ? atMoment.income.debits : atMoment.expense.credits);
  const changeOf = (sums: ProfitSums, type: ProfitType): bigint =>
    onNormalSide(type, sums[type].credits - sums[type].debits);
  // The entry may share its moment with the last sales of the old year, or with the first ones of the new year.
  const isEmptied = (earlier: (type: ProfitType) => bigint): boolean =>
    types.every((type) => earlier(type) + changeOf(atMoment, type) === 0n || earlier(type) === taken(type));
  if (isEmptied((type) => onNormalSide(type, atMoment[type].opening))) return true;
  // Earlier years may have been imported without their closing entries.
  const start = yearBefore(time);
  for (const from of [start + 1, start]) {
    const year = await sumsIn(from, time);
    if (isEmptied((type) => changeOf(year, type))) return true;
  }
  return false;
}

function onNormalSide(type: ProfitType, credit: bigint): bigint {
  return type === 'income' ? credit : -credit;
}

function yearBefore(time: number): number {
  const date = new Date(Math.floor(time / 1000));
  return Math.max(1, date.setUTCFullYear(date.getUTCFullYear() - 1) * 1000 + (time % 1000));
}
