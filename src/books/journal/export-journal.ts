/** Exports the transfers of a ledger as a journal for hledger or Beancount, in the order of effective time. */
import { type Consistency } from '../../group/node-port';
import { DAY_MICROS } from '../../text/calendar';
import { checkedZone, fiscalYearStart } from '../../service/accounting/calendar';
import { requireOwnPeriods, writtenStartOf } from '../../service/accounting/divided-days';
import { existingLedger } from '../../service/accounting/ledger-lookup';
import { authorizeNames } from '../../service/accounting/readable-names';
import { type Report } from '../../service/accounting/report-rows';
import { chartOfRange, readReport } from '../../service/accounting/reports';
import { type Backend } from '../../service/backend';
import { remainingWorkMs, withoutDeadline } from '../../service/deadline';
import { ApiError, invalid } from '../../service/errors';
import { withRetries, transferPages } from '../jobs/history-pages';
import { type Job, type JobContext, withJob } from '../jobs/job';
import { atLeast, readAt } from '../../service/ledger/reads';
import { JOURNAL_FORMATS } from './journal-format';
import { type JournalWriter } from './journal-writer';
import { zoneOfRequest } from '../../service/accounting/ledger-zones';

export interface JournalRequest {
  readonly ledger: string;
  readonly format: string;
  readonly from: number | undefined;
  readonly to: number | undefined;
  /** The zone in which entries are dated. Empty for that of the ledger. */
  readonly timeZone: string;
  /** The month and day on which the fiscal year begins. Empty for the default. */
  readonly fiscalYearStart: string;
  readonly consistency: Consistency;
}

/** Yields the journal's text in parts. A request that cannot be served fails before the first part. */
export async function* exportJournal(node: Backend, request: JournalRequest, call: JobContext): AsyncGenerator<string> {
  // An export outlasts the deadline of an ordinary call, so each of its queries gets the whole time.
  const context = { ...call, budget: withoutDeadline(call.budget) };
  const { ledger: code, from, to } = request;
  authorizeNames(context.access, code, '');
  const format = JOURNAL_FORMATS.find((name) => name === request.format);
  if (format === undefined)
    throw invalid('format', 'FILTER_INVALID', `format must be ${JOURNAL_FORMATS.join(' or ')}.`);
  if (from !== undefined && to !== undefined && from > to)
    throw invalid('from', 'FILTER_INVALID', '"from" is later than "to".');
  const timeZone =
    request.timeZone || (await zoneOfRequest(node.ledger, { ledgers: [code] }, context, request.consistency));
  const firstDay = yearStartOf({ ...request, timeZone });
  const { value: setup, position } = await readAt(node.ledger, request.consistency, context.budget, (reader) => ({
    format,
    code,
    scale: existingLedger(reader, code).scale,
    timeZone,
    chart: chartOfRange(reader.books(code), to).chart?.entries ?? [],
  }));
  const consistency = atLeast(position.token);
  const scope = { code, consistency: request.consistency };
  await withRetries(context, () =>
    requireOwnPeriods(node.ledger, scope, { from, to, timeZone, period: 'day' }, context),
  );
  const yearStart = await withRetries(context, () => writtenStartOf(node.ledger, scope, firstDay, context));
  const trialBalance = (end: number | undefined): Promise<Report | undefined> =>
    trialBalanceAt(node, { ledger: code, to: end, consistency }, context);
  const opening = from === undefined ? undefined : await trialBalance(from);
  const earlierYears = opening && yearStart !== from ? await trialBalance(yearStart) : opening;
  if (from !== undefined && earlierYears === undefined) {
    throw invalid(
      'from',
      'REPORT_TOO_LARGE',
      'The ledger has too many accounts for opening balances. Leave out "from".',
    );
  }
  const labelsAt = await node.ledger.lookUp(remainingWorkMs(context.budget), () => closeOffsets(node, code, to));
  yield* withJob(node, 'journal', context, async function* (job) {
    let text = await job.call('begin', setup);
    if (earlierYears) await job.call('retainEarnings', earlierYears.rows);
    if (opening) text += await job.call('openingBalances', { time: from ?? 0, rows: opening.rows });
    const filter = { ledger: code, fromTime: from, toTime: to, labelsAt };
    for await (const page of transferPages(node.ledger, filter, consistency, context)) {
      await job.call('add', page);
      if (text !== '') yield text;
      while ((text = await job.call('entries', { isEnd: false })) !== '') yield text;
    }
    while ((text = await job.call('entries', { isEnd: true })) !== '') yield text;
    yield await comparisonComment(job, await trialBalance(to));
    while ((text = await job.call('assertions', undefined)) !== '') yield text;
  });
}

/** Returns the start of the fiscal year in which a journal begins. */
function yearStartOf({ from = 0, to = Infinity, fiscalYearStart: firstDay, timeZone }: JournalRequest): number {
  const zone = checkedZone(timeZone);
  const isOneYear = [365, 366].includes(Math.round((to - from) / DAY_MICROS));
  return firstDay === '' && isOneYear ? from : fiscalYearStart(from + 1, firstDay, zone);
}

/** Returns where each partition closed the period in which a journal ends. Later changes of labels are left out. */
function closeOffsets({ ledger }: Backend, code: string, to = Infinity): number[] {
  return Array.from({ length: ledger.partitionCount }, (_, partition) => {
    const { periods } = ledger.readerOf(partition).books(code);
    return periods.find(({ before }) => to <= before)?.offset ?? Number.MAX_SAFE_INTEGER;
  });
}

/** Resolves to the trial balance, or to undefined if the ledger has too many accounts for one report. */
async function trialBalanceAt(
  { ledger }: Backend,
  request: Pick<JournalRequest, 'ledger' | 'to' | 'consistency'>,
  context: JobContext,
): Promise<Report | undefined> {
  const report = { ...request, kind: 'trial-balance', from: undefined, by: 'effective', depth: 0, prefix: '' } as const;
  try {
    return (await withRetries(context, () => readReport(ledger, report, request.consistency, context))).value;
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'REPORT_TOO_LARGE') return undefined;
    throw error;
  }
}

/**
 * Compares the sums of the exported transfers with the trial balance, because the journal's assertions are meaningful
 * only if the two agree. Returns an empty string if they agree. Otherwise returns a comment to add to the journal.
 */
async function comparisonComment(job: Job<JournalWriter>, report: Report | undefined): Promise<string> {
  if (report === undefined)
    return '; The ledger has too many accounts for one trial balance, so these sums were not compared with it.\n';
  const differingAccount = await job.call('differingAccount', report.rows);
  if (differingAccount === undefined) return '';
  // The sums may legitimately differ if money is in transit at the end of the range. The journal then includes a
  // transfer whose payee was credited just after the range ended.
  if (report.closed && !report.rows.some(({ name }) => name === 'in-transit')) {
    throw new ApiError('JOURNAL_DIFFERS', `The journal and the trial balance differ for ${differingAccount}.`);
  }
  return '; Balances changed during the export, so these are the sums of the exported transfers.\n';
}
