/** Computes a trial balance of any size from one position of the log, with only a page of its rows in memory. */
import { SEPARATOR } from '../../ledger/accounting/name-pattern';
import { type Ledger } from '../../partitions/ledger';
import { definedFields } from '../../platform/values';
import { compareNames } from '../../proof/period-seal';
import { accountPages, type PagedQuery, type QueryRunner } from './account-pages';
import { addConverted, NO_EXACT_SUMS, roundedRows, roundingRows } from './converted-sums';
import { type AccountSums, isInTransit } from './partition-sums';
import { buildReport, mergeRows, type ReportRow, type TypedSums } from './report-rows';
import { IN_TRANSIT_ROW, type ReportedLedger, type ReportQuery, typedSums, withRetainedEarnings } from './reports';
import { RETAINED_EARNINGS } from './retained-earnings';

const KIND = 'trial-balance';
/** The accounts of any page can add to these rows. */
const LAST_ROWS = [IN_TRANSIT_ROW, RETAINED_EARNINGS];

export interface TrialBalancePlan {
  readonly query: ReportQuery;
  /** All rows are converted to `scale`, at the rate 1 if the report has no base currency. */
  readonly ledgers: readonly (ReportedLedger & { readonly rate: string; readonly visibleOffsets: readonly number[] })[];
  readonly scale: number;
  /** Whose share of the projection the queries use. */
  readonly caller: string;
  readonly accountsPerPage: number;
}

/**
 * Yields the rows that `readReport` or `readConvertedReport` would return, in the order of their accounts' names. The rows
 * for money in transit, retained earnings and rounding come last. Pages may be empty.
 */
export async function* trialBalancePages(
  ledger: Ledger,
  plan: TrialBalancePlan,
  run: QueryRunner,
): AsyncGenerator<ReportRow[]> {
  const { query, scale } = plan;
  const byType = (rows: readonly TypedSums[]): TypedSums[] => mergeRows(rows, ({ type }) => String(type));
  let unfinished: TypedSums[] = [];
  let exactTypes: TypedSums[] = [];
  let roundedTypes: TypedSums[] = [];
  for await (const { rows, end } of exactPages(ledger, plan, run)) {
    const merged = mergeRows([...unfinished, ...rows], ({ name, type }) => `${type} ${name}`);
    const { finished = [], open = [] } = Object.groupBy(merged, ({ name }) =>
      end !== undefined && mayGrow(name, query.depth, end) ? 'open' : 'finished',
    );
    unfinished = open;
    const sums = inOrderOfAccounts(roundedRows(KIND, finished, scale), query.depth);
    exactTypes = byType([...exactTypes, ...finished]);
    roundedTypes = byType([...roundedTypes, ...sums]);
    const rounding =
      end === undefined ? roundingRows(KIND, { sums: exactTypes, retained: 0n }, roundedTypes, scale) : [];
    yield buildReport({ kind: KIND }, { sums, rounding, retained: 0n, scale }).rows;
  }
}

/** Yields what each page of accounts adds to the rows, before rounding. */
async function* exactPages(
  ledger: Ledger,
  plan: TrialBalancePlan,
  run: QueryRunner,
): AsyncGenerator<{ rows: TypedSums[]; end: string | undefined }> {
  const { ledgers, query } = plan;
  const hasYear = query.yearStart !== undefined;
  // Only their net amounts count, so the few in-transit accounts are summed together.
  const inTransit = ledgers.map((): AccountSums[] => []);
  for await (const { sums, end } of accountPages(ledger, queriesOf(plan), run, plan.accountsPerPage)) {
    const rows = ledgers.flatMap(({ chart, scale, rate }, i) => {
      const [inRange = [], earlier = []] = hasYear ? sums.slice(2 * i, 2 * i + 2) : [sums[i]];
      const grouped = (accounts: readonly AccountSums[]): AccountSums[] =>
        accounts.flatMap((one) =>
          isInTransit(ledger, one.name) ? [] : { ...one, name: rowName(one.name, query.depth) },
        );
      inTransit[i]!.push(...inRange.filter(({ name }) => isInTransit(ledger, name)));
      const typed = typedSums(ledger, [...grouped(inRange), ...(end === undefined ? inTransit[i]! : [])], chart);
      const own = hasYear ? withRetainedEarnings(typed, typedSums(ledger, grouped(earlier), chart)) : typed;
      return addConverted(NO_EXACT_SUMS, { sums: own, retained: 0n, scale }, rate).sums;
    });
    yield { rows, end };
  }
}

/** Returns the query of each ledger, followed by that for its earlier years if the report has a fiscal year. */
function queriesOf({ query: { from, to, yearStart, by, prefix }, ledgers, caller }: TrialBalancePlan): PagedQuery[] {
  const ranges = [definedFields({ from, to }), ...(yearStart === undefined ? [] : [{ to: yearStart }])];
  return ledgers.flatMap(({ code, scale, chart, visibleOffsets }) => {
    const patterns = chart?.entries.map(({ pattern }) => pattern) ?? [];
    const query = { ledger: code, by, prefix, chart: patterns, withPostings: true, visibleOffsets, caller };
    return ranges.map((range) => ({ query: { ...query, ...range }, scale }));
  });
}

function rowName(account: string, depth: number): string {
  return depth === 0 ? account : account.split(SEPARATOR, depth).join(SEPARATOR);
}

function isGroup(row: string, depth: number): boolean {
  return depth > 0 && row.split(SEPARATOR).length === depth;
}

/**
 * Whether an account after `end` can belong to a row. `a-b` sorts between `a` and `a:b`, so several groups can be open
 * at once. But each one's name is a beginning of `end`, which limits their number.
 */
function mayGrow(row: string, depth: number, end: string): boolean {
  if (LAST_ROWS.includes(row)) return true;
  const below = row + SEPARATOR;
  return isGroup(row, depth) && (end.startsWith(below) || compareNames(end, below) < 0);
}

/** A group stands where its subaccounts do, so that the order does not depend on where the pages end. */
function inOrderOfAccounts(rows: readonly TypedSums[], depth: number): TypedSums[] {
  const keyed = rows.map((row) => ({
    row,
    rank: LAST_ROWS.indexOf(row.name),
    key: isGroup(row.name, depth) ? row.name + SEPARATOR : row.name,
  }));
  return keyed.sort((a, b) => a.rank - b.rank || compareNames(a.key, b.key)).map(({ row }) => row);
}
