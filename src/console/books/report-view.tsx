import { Fragment } from 'preact';
import { apiPath, CallError, get, getIfExists, saveAsDownload } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Account, type Report, type ReportRow } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { csvLine } from '../format/csv';
import { sum } from '../format/money';
import { decodeBase64 } from '../format/text';
import { dayAfter, monthRange } from '../format/time';
import { type Route, setQuery, useRoute } from '../shell/router';
import { Filter } from '../ui/fields';
import { Card } from '../ui/layout';
import { Empty, Loading, Notice, TaskButton } from '../ui/states';
import { type Column } from '../ui/table';
import { Amount, Badge } from '../ui/values';
import { TYPE_TITLES } from './account-types';
import { AppliedRates, ConversionChoice, conversionOf } from './base-currency';
import { Cells, type Level, loadLevel, reportPath, type Tree, TreeRows, TreeTable } from './name-tree';
import { TIME_ZONE, ZONE_PARAMETER } from '../format/time-zone';

export const REPORT_TITLES = {
  'balance-sheet': 'Balance sheet',
  income: 'Income statement',
  'trial-balance': 'Trial balance',
};
export type ReportKind = keyof typeof REPORT_TITLES;

const TRIAL_BALANCE_FIELDS = ['opening', 'debits', 'credits', 'closing'] as const;
const TRIAL_BALANCE_TITLES = { opening: 'Opening', debits: 'Debits', credits: 'Credits', closing: 'Closing' };

function columnsOf(kind: ReportKind, ledger: string): Column<ReportRow>[] {
  if (kind !== 'trial-balance')
    return [{ title: 'Amount', isNumber: true, cell: ({ amount }) => <Amount value={amount} ledger={ledger} /> }];
  return TRIAL_BALANCE_FIELDS.map((field) => ({
    title: TRIAL_BALANCE_TITLES[field],
    isNumber: true,
    isOptional: field !== 'closing',
    cell: (row) => <Amount value={row[field]} ledger={ledger} />,
  }));
}

function Period({ kind }: { kind: ReportKind }) {
  const { from = '', to = '' } = useRoute().query;
  const isPointInTime = kind === 'balance-sheet';
  const presets = isPointInTime
    ? { Now: { from: '', to: '' }, 'End of last month': monthRange(-1) }
    : { 'All time': { from: '', to: '' }, 'This month': monthRange(0), 'Last month': monthRange(-1) };
  return (
    <div class="filters compact">
      <div class="segments" role="group" aria-label="Period">
        {Object.entries(presets).map(([title, range]) => (
          <button
            key={title}
            aria-pressed={range.to === to && (isPointInTime || range.from === from)}
            onClick={() => setQuery(range)}
          >
            {title}
          </button>
        ))}
      </div>
      {!isPointInTime && <Filter label={`From date (${TIME_ZONE})`} name="from" type="date" />}
      <Filter label={isPointInTime ? `At the end of (${TIME_ZONE})` : `To date (${TIME_ZONE})`} name="to" type="date" />
      {isPointInTime && <Filter label="Fiscal year starts (MM-DD)" name="year_start" placeholder="01-01" />}
    </div>
  );
}

/** The lines of a balance sheet that belong to equity but to no account. Other reports have none. */
function earningsLines({ earnings }: Report): (readonly [title: string, amount: string])[] {
  return earnings
    ? [
        ['Retained earnings', earnings.retained],
        ['Net income of the fiscal year', earnings.current_year],
      ]
    : [];
}

function Sections({ tree, level }: { tree: Tree; level: Level }) {
  const { types, total, net_income: netIncome } = level.report;
  if (tree.report === 'trial-balance') {
    return (
      <>
        <TreeRows tree={tree} level={level} />
        <tr class="total">
          <th scope="row">Total</th>
          <Cells tree={tree} row={total} />
        </tr>
      </>
    );
  }
  return (
    <>
      {types.map((row) => (
        <Fragment key={row.name}>
          <tr class="group">
            <th scope="row">{TYPE_TITLES[row.type ?? 'none']}</th>
            <Cells tree={tree} row={row} />
          </tr>
          <TreeRows tree={tree} level={level} type={row.type} />
        </Fragment>
      ))}
      {(level.report.earnings ? earningsLines(level.report) : [['Net income', netIncome] as const]).map(
        ([title, amount]) => (
          <tr key={title} class={tree.report === 'income' ? 'total' : 'group'}>
            <th scope="row">{title}</th>
            <Cells tree={tree} row={{ ...total, amount }} />
          </tr>
        ),
      )}
      {tree.report === 'balance-sheet' && types.every(({ type }) => type !== null) && (
        <tr class="total">
          <th scope="row">Liabilities, equity and earnings</th>
          <Cells
            tree={tree}
            row={{
              ...total,
              amount: sum([netIncome, ...types.filter(({ type }) => type !== 'asset').map(({ amount }) => amount)]),
            }}
          />
        </tr>
      )}
    </>
  );
}

async function descriptionAndLabels({ name, accounts }: ReportRow): Promise<string[]> {
  const account = accounts === 1 ? await getIfExists<Account>(apiPath(['accounts', name])) : undefined;
  return account ? [decodeBase64(account.metadata), JSON.stringify(account.labels)] : ['', ''];
}

/** Saves the report as a file with a line for each account. */
async function exportReport(tree: Tree, withDetails: boolean): Promise<void> {
  const { report: kind, ledger } = tree;
  const report = await get<Report>(reportPath(tree));
  const fields = [
    'name',
    'type',
    ...(kind === 'trial-balance' ? TRIAL_BALANCE_FIELDS : (['amount'] as const)),
  ] as const;
  const detailColumns = withDetails ? ['description', 'labels'] : [];
  const details = withDetails ? await inParallel(report.rows, descriptionAndLabels) : [];
  const rates = report.conversion?.rates.map((one) => `${one.ledger}:${one.rate}`).join();
  const [unitColumns, unit] =
    rates === undefined
      ? [['ledger'], [ledger]]
      : [
          ['base', 'rates'],
          [ledger, rates],
        ];
  const lines = [
    csvLine([...fields, ...unitColumns, ...detailColumns]),
    ...report.rows.map((row, i) => csvLine([...fields.map((field) => row[field]), ...unit, ...(details[i] ?? [])])),
    ...earningsLines(report).map(([title, amount]) =>
      csvLine([title, 'equity', amount, ...unit, ...detailColumns.map(() => '')]),
    ),
  ];
  saveAsDownload(new Blob(lines, { type: 'text/csv' }), `${kind}.csv`);
}

function treeOf(kind: ReportKind, ledger: string, codes: readonly string[], query: Route['query']): Tree {
  const [from, to] = [kind === 'balance-sheet' ? '' : query['from'], query['to'] ?? ''];
  return {
    ledger,
    report: kind,
    parameters: {
      from,
      to: dayAfter(to),
      ...ZONE_PARAMETER,
      fiscal_year_start: kind === 'balance-sheet' ? query['year_start'] : '',
    },
    conversion: conversionOf(query, ledger, codes),
    columns: columnsOf(kind, ledger),
    accountQuery: { from, to },
  };
}

/** Returns what the user has to change in the rates, if that is why the report was refused. */
function rateProblemOf(error: Error | undefined): string | undefined {
  if (!(error instanceof CallError)) return undefined;
  // The first sentence names the ledgers. The rest is advice for callers of the API.
  if (error.code === 'rate_missing') return `${error.message.split('. ')[0]}. Type their rates, or leave them out.`;
  return error.code === 'conversion_invalid' ? error.message : undefined;
}

export function ReportView({ kind, ledger, codes }: { kind: ReportKind; ledger: string; codes: readonly string[] }) {
  const tree = treeOf(kind, ledger, codes, useRoute().query);
  const topLevel = useAsync(reportPath(tree), () => loadLevel(tree, ''));
  const rateProblem = rateProblemOf(topLevel.error);
  const leftOut = codes.filter((code) => tree.conversion?.ledgers.includes(code) === false);
  const uncovered = topLevel.value?.report.uncovered;
  const aside = (
    <>
      {topLevel.value?.report.closed && <Badge tone="info">Closed period</Badge>}
      <TaskButton run={() => exportReport(tree, false)}>Export CSV</TaskButton>
      <TaskButton run={() => exportReport(tree, true)}>CSV with labels</TaskButton>
    </>
  );
  const emptyState = (
    <Empty title="Nothing to report">
      {kind === 'income'
        ? 'No account of the type income or expense has postings. The chart of accounts sets the types.'
        : 'No account has postings up to this date.'}
    </Empty>
  );
  return (
    <>
      <Period kind={kind} />
      <ConversionChoice base={ledger} codes={codes} />
      {rateProblem !== undefined ? (
        <Notice tone="warning">{rateProblem}</Notice>
      ) : (
        <Card title={REPORT_TITLES[kind]} aside={aside}>
          <Loading of={topLevel}>
            {(level) =>
              level.rows.length === 0 ? (
                emptyState
              ) : (
                <TreeTable tree={tree} label={REPORT_TITLES[kind]}>
                  <Sections tree={tree} level={level} />
                </TreeTable>
              )
            }
          </Loading>
          {topLevel.value && <AppliedRates report={topLevel.value.report} leftOut={leftOut} />}
        </Card>
      )}
      {uncovered && uncovered.accounts > 0 && (
        <p class="muted">
          The chart does not cover some accounts ({uncovered.accounts} in all), so the net income leaves them out. Their
          names begin with: {uncovered.names.join(', ')}.
        </p>
      )}
      {kind === 'trial-balance' && (
        <p class="muted">Balances are credits minus debits, so assets and expenses are negative.</p>
      )}
    </>
  );
}
