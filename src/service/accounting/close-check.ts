/** Refuses a close or a report whose profit would be wrong, unless the caller accepts each cause. */
import { DEFAULT_LIMITS } from '../../group/limits';
import { decideClose } from '../../ledger/accounting/accounting-rules';
import { type StoredChart } from '../../ledger/accounting/accounting-table';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type Ledger } from '../../partitions/ledger';
import { systemClock } from '../../platform/environment';
import { definedFields } from '../../platform/values';
import { STANDBY_REASON } from '../../projection/source';
import { CLOSE_CAUSES, type CloseCause } from '../../proto/close-causes';
import { fullAccess } from '../../security/access';
import { type Backend } from '../backend';
import { type CallContext } from '../call-context';
import { withoutDeadline } from '../deadline';
import { ApiError, invalid } from '../errors';
import { readAccountPage } from '../ledger/account-pages';
import { catchUp, readAt } from '../ledger/reads';
import { type ClosingScope, findClosingEntries } from './closing-entries';
import { addSums, isInTransit, NO_SUMS } from './partition-sums';
import { mayReadNames } from './readable-names';
import { type TypedSums } from './report-rows';
import { typeSums } from './type-sums';
import { type Consistency } from '../../group/node-port';
import { dividedDayOf, type RangeEnd } from './divided-days';

export interface CloseRequest {
  readonly code: string;
  readonly before: number;
  readonly accept: readonly string[];
}

/** The count must not make the call time out. */
const MAX_COUNTED_GRANTS = 100_000;
const MAX_NAMED_EXAMPLES = 5;

const ADVICE: Readonly<Record<CloseCause, string>> = {
  uncovered_accounts:
    'Accounts outside the chart would stay outside the profit. Complete the chart; `ledger report trial-balance` shows them without a type.',
  unswept_grants: 'Expired grants would be booked in a later period. Run `ledger sweep`.',
  divided_day: 'Use the time zone in which the transfers were dated.',
  closing_entries:
    'A closing entry empties the income accounts into equity, so the profit would be zero. Reverse it with the same effective time.',
};
const UNCHECKED_ENTRIES_ADVICE =
  'Without a running projection, this node cannot rule out a closing entry. Use a node that has one.';

/** What one cause has found. */
interface Finding {
  readonly count: number;
  /** Names or ids. */
  readonly examples?: readonly string[];
  readonly advice?: string;
}

type Checks = Partial<Record<CloseCause, () => Finding | Promise<Finding>>>;

export function checkedCauses(accept: readonly string[]): readonly string[] {
  if (accept.every((name) => CLOSE_CAUSES.some((cause) => cause === name))) return accept;
  throw invalid('accept', 'FLAGS_INVALID', `accept can have only these causes: ${CLOSE_CAUSES.join(', ')}.`);
}

/** Rejects with BOOKS_INCOMPLETE. A repeat, and a close that the rules will refuse, are left to the rules. */
export async function requireCompleteBooks(
  { ledger, cluster }: Backend,
  { code, before, accept }: CloseRequest,
  context: CallContext,
): Promise<void> {
  checkedCauses(accept);
  const { value } = await readAt(ledger.ofSettings([]), { level: 'LINEARIZABLE' }, context.budget, (reader) => ({
    view: reader.ledger(code),
    books: reader.books(code),
  }));
  const { view, books } = value;
  if (!view || decideClose(books.periods, before, systemClock.wallMicros()) !== ResultCode.OK) return;
  // The check must see all accounts, also if the caller may close the ledger without reading it.
  const own = { ...context, access: fullAccess(context.caller) };
  const { chart, periods } = books;
  const scope = { code, scale: view.scale, chart, closedBefore: periods.at(-1)?.before ?? 0, to: before };
  const { projection } = cluster.status();
  const hasRows = projection === 'running' || projection.endsWith(STANDBY_REASON);
  const checks: Checks = {
    uncovered_accounts: async () => {
      if (hasRows) return { count: await countUncovered(ledger, scope, own) };
      return { count: (await surveyAccounts(ledger, code, chart, own)).uncovered };
    },
    unswept_grants: async () => ({ count: await countUnsweptGrants(ledger, { code, before }, own) }),
    closing_entries: async () => {
      if (!hasRows && !(await surveyAccounts(ledger, code, chart, own)).mayHaveClosingEntry) return { count: 0 };
      if (!hasRows && projection !== 'starting') return { count: 1, advice: UNCHECKED_ENTRIES_ADVICE };
      await catchUp(ledger, own.budget);
      return closingFinding(ledger, scope, own);
    },
    divided_day: async () => {
      if (!hasRows && projection !== 'starting') return { count: 0 };
      return dayFinding(await dividedDayOfClose(ledger, code, before, own));
    },
  };
  const frame = ['The period was not closed.', 'To close it as it is'] as const;
  await requireNoCause(checks, accept, frame, mayReadNames(context.access, code, ''));
}

export interface ReportScope extends ClosingScope {
  readonly prefix: string;
  readonly accept: readonly string[];
}

/**
 * Rejects with BOOKS_INCOMPLETE if a close would, as far as the accounts of the report are concerned. Call this after the
 * report's barrier and permission check.
 * @param sums the report's sums, if it has read them already
 */
export async function requireCompleteReport(
  ledger: Ledger,
  scope: ReportScope,
  sums: readonly TypedSums[] | undefined,
  context: CallContext,
): Promise<void> {
  const { code, prefix, to = Infinity, closedBefore } = scope;
  // Its close has passed the check or accepted the causes, and nothing could be corrected any more.
  if (to <= closedBefore) return;
  const grants = { code, prefix, before: Math.min(to, systemClock.wallMicros()), isStale: true };
  const checks: Checks = {
    uncovered_accounts: async () => {
      if (!sums) return { count: await countUncovered(ledger, scope, context) };
      const rows = sums.filter(({ type, accounts }) => type === undefined && accounts > 0);
      return { count: rows.reduce(addSums, NO_SUMS).accounts, examples: rows.map(({ name }) => name) };
    },
    unswept_grants: async () => ({ count: await countUnsweptGrants(ledger, grants, context) }),
    closing_entries: () => closingFinding(ledger, scope, context),
  };
  await requireNoCause(
    checks,
    scope.accept,
    [`The profit of ${code} would be wrong.`, 'To see the report as it is'],
    true,
  );
}

/**
 * Rejects with BOOKS_INCOMPLETE if an end of a report divides a day that was given in another zone. Unlike the other
 * causes, this also concerns a trial balance, and a range within closed periods.
 */
export async function requireWholeDays(
  ledger: Ledger,
  code: string,
  { ends, accept }: { readonly ends: readonly RangeEnd[]; readonly accept: readonly string[] },
  consistency: Consistency,
  context: CallContext,
): Promise<void> {
  const { periods } = ledger.reader.books(code);
  for (const end of ends.filter(({ time }) => !periods.some(({ before }) => before === time))) {
    const check = async (): Promise<Finding> =>
      dayFinding(await dividedDayOf(ledger, { code, consistency }, end, context));
    const frame = [`The report of ${code} would be wrong.`, 'To see the report as it is'] as const;
    await requireNoCause({ divided_day: check }, accept, frame, true);
  }
}

export function dividedDayOfClose(
  ledger: Ledger,
  code: string,
  time: number,
  context: CallContext,
): Promise<string | undefined> {
  return dividedDayOf(ledger, { code, consistency: { level: 'LINEARIZABLE' } }, { time, isMidnight: true }, context);
}

function dayFinding(problem: string | undefined): Finding {
  return problem === undefined ? { count: 0 } : { count: 1, advice: `${problem} ${ADVICE.divided_day}` };
}

async function requireNoCause(
  checks: Checks,
  accept: readonly string[],
  [refusal, wayOut]: readonly [string, string],
  showsDetails: boolean,
): Promise<void> {
  const problems = new Map<CloseCause, string>();
  for (const cause of CLOSE_CAUSES.filter((name) => !accept.includes(name))) {
    const { count, examples = [], advice } = (await checks[cause]?.()) ?? { count: 0 };
    const named = examples.length > 0 ? `: ${examples.slice(0, MAX_NAMED_EXAMPLES).join(', ')}` : '';
    const details = showsDetails && advice === undefined ? ` (${count}${named})` : '';
    if (count > 0) problems.set(cause, `${cause}${details}: ${advice ?? ADVICE[cause]}`);
  }
  if (problems.size === 0) return;
  const causes = [...problems.keys()];
  const message = `${refusal} ${[...problems.values()].join(' ')} ${wayOut}, accept ${causes.join(' and ')}.`;
  throw new ApiError('BOOKS_INCOMPLETE', message, { details: { causes: causes.join(',') } });
}

async function closingFinding(ledger: Ledger, scope: ClosingScope, context: CallContext): Promise<Finding> {
  const entries = await findClosingEntries(ledger, scope, context);
  return { count: entries.length, examples: entries.map(({ id }) => id) };
}

async function countUncovered(
  ledger: Ledger,
  { code, chart, scale, prefix, to, by = 'effective' }: ClosingScope,
  context: CallContext,
): Promise<number> {
  const sumsOf = await typeSums(ledger, { ledger: code, by, ...definedFields({ prefix, to }), chart, scale }, context);
  return sumsOf(undefined).accounts;
}

/** Only the history has the dates and the other sides of postings, so this also counts those after the period. */
async function surveyAccounts(
  ledger: Ledger,
  code: string,
  chart: StoredChart | undefined,
  context: CallContext,
): Promise<{ uncovered: number; mayHaveClosingEntry: boolean }> {
  const pageContext = { ...context, budget: withoutDeadline(context.budget) };
  const postedSides = new Set<string>();
  let [uncovered, token] = [0, ''];
  do {
    const request = { size: DEFAULT_LIMITS.pageItems, ledger: code, prefix: '', token };
    const { value } = await readAccountPage(ledger, DEFAULT_LIMITS, request, { level: 'LINEARIZABLE' }, pageContext);
    for (const { account, balance } of value.accounts.filter((one) => !isInTransit(ledger, one.account.name))) {
      const type = chart?.entryOf(account.name)?.type;
      if (balance.debitsPosted > 0n) postedSides.add(`${type} debit`);
      if (balance.creditsPosted > 0n) postedSides.add(`${type} credit`);
      if (balance.debitsPosted + balance.creditsPosted > 0n && type === undefined) uncovered++;
    }
    token = value.nextToken;
  } while (token !== '');
  const hasBoth = (one: string, other: string): boolean => postedSides.has(one) && postedSides.has(other);
  const mayHaveClosingEntry = hasBoth('income debit', 'equity credit') || hasBoth('equity debit', 'expense credit');
  return { uncovered, mayHaveClosingEntry };
}

interface GrantScope {
  readonly code: string;
  readonly before: number;
  readonly prefix?: string;
  /** Whether the caller has already waited for the state that it needs. */
  readonly isStale?: boolean;
}

export async function countUnsweptGrants(
  ledger: Ledger,
  { code, before, prefix = '', isStale }: GrantScope,
  context: CallContext,
): Promise<number> {
  const filter = { size: DEFAULT_LIMITS.pageItems, ledger: code, prefix, unsweptAt: before };
  const consistency = isStale ? ({ level: 'STALE', maxStalenessMs: 0 } as const) : ({ level: 'LINEARIZABLE' } as const);
  let [count, token] = [0, ''];
  do {
    const page = await readAccountPage(ledger, DEFAULT_LIMITS, { ...filter, token }, consistency, context);
    count += page.value.accounts.length;
    token = page.value.nextToken;
  } while (token !== '' && count < MAX_COUNTED_GRANTS);
  return Math.min(count, MAX_COUNTED_GRANTS);
}
