/** Finds the closing entries in the open periods of a ledger. They would make the profit of their year zero. */
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { type Chart } from '../../ledger/accounting/chart';
import { type TimeBasis } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { IN_TRANSIT_PREFIX } from '../../placement/account-placement';
import { definedFields } from '../../platform/values';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withoutDeadline, withTimeout } from '../deadline';
import { queryEveryPartition } from '../history/every-partition';
import { closingEntriesAmong, type EquityFlow, MAX_EXAMINED_FLOWS } from './closing-rule';
import { isIncomeOrExpense } from './retained-earnings';
import { typeSums } from './type-sums';

export interface ClosingScope {
  readonly code: string;
  readonly scale: number;
  readonly chart: Chart | undefined;
  /** The end of the last closed period, or 0. */
  readonly closedBefore: number;
  /** Only entries of the income and expense accounts with this prefix count. */
  readonly prefix?: string;
  readonly by?: TimeBasis;
  readonly from?: number | undefined;
  readonly to: number | undefined;
}

type Context = Pick<CallContext, 'budget' | 'quotaOwner'>;

export async function findClosingEntries(ledger: Ledger, scope: ClosingScope, call: Context): Promise<EquityFlow[]> {
  const { code, scale, chart, prefix = '', by = 'effective', to } = scope;
  if (!chart?.entries.some(isIncomeOrExpense)) return [];
  // In a large ledger each query may need most of the default time.
  const context = {
    budget: call.budget.isDefault ? withoutDeadline(call.budget) : call.budget,
    quotaOwner: call.quotaOwner,
  };
  const horizon = Math.max(...Array.from({ length: ledger.partitionCount }, (_, i) => ledger.retiredBefore?.(i) ?? 0));
  const from = Math.max(scope.from ?? 0, scope.closedBefore, horizon);
  if (from >= (to ?? Infinity)) return [];
  const flows = await equityFlows(ledger, { ...scope, from }, chart, context);
  return closingEntriesAmong(flows, zoneOfBooks(ledger.reader.books(code)), async (start, end) => {
    const range = { from: Math.min(Math.max(start, horizon), end), to: end };
    const sumsOf = await typeSums(ledger, { ledger: code, by, prefix, ...range, chart, scale }, context);
    return { income: sumsOf('income'), expense: sumsOf('expense') };
  });
}

async function equityFlows(
  ledger: Ledger,
  { code, scale, prefix = '', by = 'effective', from, to }: ClosingScope,
  { entries }: Chart,
  { budget, quotaOwner }: Context,
): Promise<EquityFlow[]> {
  const query = {
    kind: 'equityFlows',
    caller: quotaOwner,
    ledger: code,
    chart: entries.map(({ pattern, type }) => ({ pattern, type })),
    otherPrefix: prefix,
    by,
    ...definedFields({ from: from || undefined, to }),
    ...(ledger.partitionCount > 1 && { inTransitPrefix: IN_TRANSIT_PREFIX }),
    patterns: entries.filter(({ type }) => type === 'equity').map(({ pattern }) => pattern),
    keys: [],
    closes: [],
    zone: { changes: [], offsets: [0] },
    limit: MAX_EXAMINED_FLOWS,
  } as const;
  if (query.patterns.length === 0) return [];
  const read = queryEveryPartition(ledger, query, remainingWorkMs(budget));
  const parts = await withTimeout(read, remainingTimeoutMs(budget), 'read');
  const byTime = new Map<number, EquityFlow>();
  for (const { time, id, income, expense } of parts.flatMap(({ flows }) => flows)) {
    const sum = byTime.get(time) ?? { time, id, income: 0n, expense: 0n };
    byTime.set(time, {
      ...sum,
      income: sum.income + parseMinorUnits(income, scale),
      expense: sum.expense + parseMinorUnits(expense, scale),
    });
  }
  return [...byTime.values()];
}
