/** Exports a trial balance of any size as CSV. */
import { type Consistency } from '../../group/node-port';
import { formatMinor } from '../../ledger/commands/amounts';
import { type Ledger } from '../../partitions/ledger';
import { lastOffsetsOf } from '../../partitions/reads/committed-view';
import { ACCOUNTS_PER_PAGE, type QueryRunner } from '../../service/accounting/account-pages';
import { requireCompleteReport } from '../../service/accounting/close-check';
import { type Conversion } from '../../service/accounting/conversion';
import { readRatedLedgers } from '../../service/accounting/converted-reports';
import { type ReportRow } from '../../service/accounting/report-rows';
import { readReportedLedger, type ReportRequest, showsProfit } from '../../service/accounting/reports';
import { type TrialBalancePlan, trialBalancePages } from '../../service/accounting/trial-balance-pages';
import { remainingTimeoutMs, remainingWorkMs, withoutDeadline, withTimeout } from '../../service/deadline';
import { invalid } from '../../service/errors';
import { readAt } from '../../service/ledger/reads';
import { csvRow, type CsvValue } from '../../text/csv-cell';
import { descriptionOf } from '../../text/description';
import { endRowName } from '../../text/end-row';
import { formatRates } from '../../text/rates';
import { withRetries } from '../jobs/history-pages';
import { type JobContext } from '../jobs/job';

const COLUMNS = ['account', 'type', 'opening', 'debits', 'credits', 'closing'];
const ACCOUNTS_PER_LOOKUP = 500;

export interface TrialBalanceRequest {
  readonly report: ReportRequest;
  readonly conversion: Conversion | undefined;
  /** Adds each account's description and current labels. */
  readonly details: boolean;
  readonly consistency: Consistency;
}

/**
 * Yields the file in parts of whole lines, which may be empty. A request that cannot be served fails before the first part.
 * The last line marks the end and counts the rows. Its amounts are zero, so it changes the sum of no column.
 */
export async function* exportTrialBalance(
  ledger: Ledger,
  request: TrialBalanceRequest,
  call: JobContext,
  accountsPerPage = ACCOUNTS_PER_PAGE,
): AsyncGenerator<string> {
  // An export outlasts the deadline of an ordinary call, so each of its queries gets the whole time.
  const context = { ...call, budget: withoutDeadline(call.budget) };
  const { budget } = context;
  const { conversion, details } = request;
  const plan = { ...(await planOf(ledger, request, context)), caller: context.quotaOwner, accountsPerPage };
  const run: QueryRunner = (query) =>
    withRetries(context, () => withTimeout(query(remainingWorkMs(budget)), remainingTimeoutMs(budget), 'read'));
  const rates = formatRates(plan.ledgers.map(({ code, rate }) => ({ ledger: code, rate })));
  const line = (cells: readonly CsvValue[], [description, labels]: readonly CsvValue[] = []): string =>
    `${csvRow([...cells, ...(details ? [description, labels] : []), ...(conversion ? [conversion.base, rates] : [])])}\n`;
  let text = `${csvRow([...COLUMNS, ...(details ? ['description', 'labels'] : []), ...(conversion ? ['base', 'rates'] : [])])}\n`;
  let count = 0;
  for await (const rows of trialBalancePages(ledger, plan, run)) {
    const described = details ? await detailsOf(ledger, plan, rows, request.consistency, run) : [];
    for (const [i, { name, type, opening, debits, credits, closing }] of rows.entries())
      text += line([name, type ?? undefined, opening, debits, credits, closing], described[i]);
    count += rows.length;
    yield text;
    text = '';
  }
  const zero = formatMinor(0n, plan.scale);
  yield line([endRowName(count), undefined, zero, zero, zero, zero]);
}

async function planOf(
  ledger: Ledger,
  { report, conversion, consistency }: TrialBalanceRequest,
  context: JobContext,
): Promise<Pick<TrialBalancePlan, 'query' | 'ledgers' | 'scale'>> {
  if (report.kind !== 'trial-balance')
    throw invalid('kind', 'FILTER_INVALID', 'Only a trial balance can be exported as CSV.');
  if (report.expand?.length) throw invalid('expand', 'FILTER_INVALID', 'CSV has no branches. Leave out "expand".');
  const { value } = conversion
    ? await readRatedLedgers(ledger, report, conversion, consistency, context)
    : await readReportedLedger(ledger, report, consistency, context);
  const { query, scale } = value;
  const ledgers = 'rated' in value ? value.rated : [{ ...value, rate: '1' }];
  for (const each of showsProfit(query) ? ledgers : [])
    await withRetries(context, () => requireCompleteReport(ledger, { ...each, ...query }, undefined, context));
  // The first offsets may be older than the close, with which this node has caught up since.
  const visibleOffsets = ledgers.some(({ closed }) => closed)
    ? (await readAt(ledger, consistency, context.budget, lastOffsetsOf)).value
    : value.lastOffsets;
  return { query, scale, ledgers: ledgers.map((each) => ({ ...each, visibleOffsets })) };
}

/** Returns the description and the labels for each row that stands for the account of its name. */
async function detailsOf(
  ledger: Ledger,
  { query, ledgers }: TrialBalancePlan,
  rows: readonly ReportRow[],
  consistency: Consistency,
  run: QueryRunner,
): Promise<CsvValue[][]> {
  const cells: CsvValue[][] = [];
  for (let i = 0; i < rows.length; i += ACCOUNTS_PER_LOOKUP) {
    const some = rows.slice(i, i + ACCOUNTS_PER_LOOKUP);
    // A name that the depth has made shorter than the prefix may be an account that the caller must not read.
    const isAccount = ({ name, accounts }: ReportRow): boolean => accounts === 1 && name.startsWith(query.prefix);
    const { value: accounts } = await run((timeoutMs) =>
      ledger.read(consistency, timeoutMs, (reader) =>
        some.map((row) => (isAccount(row) ? reader.account(row.name) : undefined)),
      ),
    );
    for (const account of accounts) {
      const isCovered = account !== undefined && ledgers.some(({ code }) => code === account.ledger.code);
      cells.push(
        isCovered
          ? [descriptionOf(account.metadata) || undefined, account.labels && JSON.stringify(account.labels)]
          : [],
      );
    }
  }
  return cells;
}
