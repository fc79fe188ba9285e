import { Fragment } from 'preact';
import { CallError } from '../api/http';
import { type ReportRow } from '../api/types';
import { monthRange } from '../format/time';
import { type Route, setQuery, useRoute } from '../shell/router';
import { Filter } from '../ui/fields';
import { Card } from '../ui/layout';
import { ExactEnd, rangeEndOf } from '../ui/range-end';
import { Empty, Loading, Notice, TaskButton } from '../ui/states';
import { type Column } from '../ui/table';
import { Amount, Badge } from '../ui/values';
import { TYPE_TITLES } from './account-types';
import { AppliedRates, ConversionChoice, conversionOf } from './base-currency';
import { Cells, TreeRows, TreeTable } from './name-tree';
import { exportReport, TRIAL_BALANCE_FIELDS } from './report-export';
import { summaryLines } from './report-summary';
import { type Levels, type Tree, useLevels } from './tree-levels';
import { shownZone, zoneParameter } from '../format/time-zone';

export const REPORT_TITLES = {
  'balance-sheet': 'Balance sheet',
  income: 'Income statement',
  'trial-balance': 'Trial balance',
};
export type ReportKind = keyof typeof REPORT_TITLES;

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
  const { from = '', to = '', before } = useRoute().query;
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
            aria-pressed={range.to === (to || (before ?? '')) && (isPointInTime || range.from === from)}
            onClick={() => setQuery({ ...range, before: '' })}
          >
            {title}
          </button>
        ))}
      </div>
      {!isPointInTime && <Filter label={`From date (${shownZone()})`} name="from" type="date" />}
      <Filter
        label={isPointInTime ? `At the end of (${shownZone()})` : `To date (${shownZone()})`}
        name="to"
        type="date"
      />
      {isPointInTime && <Filter label="Fiscal year starts (MM-DD)" name="year_start" placeholder="01-01" />}
      <ExactEnd />
    </div>
  );
}

function Sections({ tree, levels }: { tree: Tree; levels: Levels }) {
  const { types, total } = levels.report;
  if (tree.report === 'trial-balance') {
    return (
      <>
        <TreeRows tree={tree} levels={levels} />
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
          <TreeRows tree={tree} levels={levels} type={row.type} />
        </Fragment>
      ))}
      {summaryLines(levels.report).map(({ title, amount, isTotal }) => (
        <tr key={title} class={isTotal ? 'total' : 'group'}>
          <th scope="row">{title}</th>
          <Cells tree={tree} row={{ ...total, amount }} />
        </tr>
      ))}
    </>
  );
}

function treeOf(kind: ReportKind, ledger: string, codes: readonly string[], query: Route['query']): Tree {
  const [from, to] = [kind === 'balance-sheet' ? '' : query['from'], query['to'] ?? ''];
  return {
    ledger,
    report: kind,
    parameters: {
      from,
      to: rangeEndOf(query),
      ...zoneParameter(),
      accept: query['accept'],
      fiscal_year_start: kind === 'balance-sheet' ? query['year_start'] : '',
    },
    conversion: conversionOf(query, ledger, codes),
    columns: columnsOf(kind, ledger),
    accountQuery: { from, to, before: query['before'] },
  };
}

/** Returns what the user has to change in the rates, if that is why the report was refused. */
function rateProblemOf(error: Error | undefined): string | undefined {
  if (!(error instanceof CallError)) return undefined;
  // The first sentence names the ledgers. The rest can be advice for callers of the API.
  const [cause = ''] = error.message.split('. ');
  if (error.code === 'rate_missing') return `${cause}. Type their rates, or leave them out.`;
  if (error.code !== 'conversion_invalid') return undefined;
  return cause.endsWith(' is zero') ? `${cause}. Type a rate above zero, or leave the ledger out.` : error.message;
}

/** The causes that a refusal names in its last sentence are added to those that the user has accepted already. */
function IncompleteBooks({ message }: { message: string }) {
  const [problem, causes = ''] = message.split(' To see the report as it is, accept ');
  const accept = [useRoute().query['accept'] ?? [], causes.slice(0, -1).split(' and ')].flat().join();
  return (
    <Notice tone="warning">
      {problem} <button onClick={() => setQuery({ accept })}>Show it as it is</button>
    </Notice>
  );
}

export function ReportView({ kind, ledger, codes }: { kind: ReportKind; ledger: string; codes: readonly string[] }) {
  const { query } = useRoute();
  const tree = treeOf(kind, ledger, codes, query);
  const topLevel = useLevels(tree);
  const rateProblem = rateProblemOf(topLevel.error);
  const leftOut = codes.filter((code) => tree.conversion?.ledgers.includes(code) === false);
  const uncovered = topLevel.value?.report.uncovered;
  const aside = (
    <>
      {topLevel.value?.report.closed && <Badge tone="info">Closed period</Badge>}
      <TaskButton run={() => exportReport(tree, query, false)}>Export CSV</TaskButton>
      <TaskButton run={() => exportReport(tree, query, true)}>CSV with labels</TaskButton>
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
      {query['accept'] && <p class="muted">The profit may be wrong, because you have accepted {query['accept']}.</p>}
      {topLevel.error instanceof CallError && topLevel.error.code === 'books_incomplete' ? (
        <IncompleteBooks message={topLevel.error.message} />
      ) : rateProblem !== undefined ? (
        <Notice tone="warning">{rateProblem}</Notice>
      ) : (
        <Card title={REPORT_TITLES[kind]} aside={aside}>
          <Loading of={topLevel}>
            {(levels) =>
              levels.top.rows.length === 0 ? (
                emptyState
              ) : (
                <TreeTable tree={tree} label={REPORT_TITLES[kind]}>
                  <Sections tree={tree} levels={levels} />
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
