/** The sums by label and by period. The chart and the table show one response. */
import { apiPath } from '../api/http';
import { type Sums } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { formatCount } from '../format/text';
import { shownZone } from '../format/time-zone';
import { link, useRoute } from '../shell/router';
import { Filter, SelectFilter } from '../ui/fields';
import { Card, Facts } from '../ui/layout';
import { ExactEnd } from '../ui/range-end';
import { Empty, Loading } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { Amount } from '../ui/values';
import { SumEntries, sumFacts } from './sum-entries';
import { SumsChart } from './sums-chart';
import { keysOf, parametersOf, rowTitle, type SumRow, valueText } from './sums-question';

const PERIODS = [
  ['', 'Month'],
  ['day', 'Day'],
  ['week', 'Week'],
  ['quarter', 'Quarter'],
  ['year', 'Year'],
  ['none', 'Whole range'],
] as const;
const SUBACCOUNTS = [
  ['', 'Left out'],
  ['true', 'Included'],
] as const;

function SumsTable({ sums: { ledger, rows } }: { sums: Sums }) {
  const { query } = useRoute();
  const keys = keysOf(query);
  const amount = (title: string, field: 'debits' | 'credits' | 'change'): Column<SumRow> => ({
    title,
    isNumber: true,
    isOptional: field !== 'change',
    cell: (row) => <Amount value={row[field]} ledger={ledger} />,
  });
  const columns: Column<SumRow>[] = [
    ...keys.map((key, i): Column<SumRow> => ({
      title: key.title,
      cell: ({ values }) => {
        const value = values[i] ?? null;
        const text = <bdi class={value ? 'sum-value' : 'absent'}>{valueText(key, value)}</bdi>;
        const href = link(['books', 'sums'], { ...query, ledger, row: JSON.stringify(values) });
        return i > 0 ? (
          text
        ) : (
          <a href={href} aria-label={rowTitle(keys, values)}>
            {text}
          </a>
        );
      },
    })),
    { title: 'Transfers', isNumber: true, isOptional: true, cell: ({ count }) => formatCount(count) },
    amount('Debits', 'debits'),
    amount('Credits', 'credits'),
    amount('Change', 'change'),
  ];
  return <LongTable label="Sums" columns={columns} rows={rows} hasRowLinks />;
}

function Result({ path }: { path: string }) {
  const keys = keysOf(useRoute().query);
  return (
    <Loading of={useLoaded<Sums>(path)}>
      {(sums) =>
        sums.rows.length === 0 ? (
          <Empty title="Nothing to sum">No money has moved in these accounts within this range.</Empty>
        ) : (
          <>
            <Facts look="stats" facts={sumFacts(sums.total, sums.ledger)} />
            <SumsChart sums={sums} keys={keys} />
            <SumsTable sums={sums} />
          </>
        )
      }
    </Loading>
  );
}

export function SumsView({ ledger }: { ledger: string }) {
  const { query } = useRoute();
  if (query['row'] !== undefined) return <SumEntries ledger={ledger} />;
  const path = apiPath(['sums'], parametersOf(ledger, query));
  return (
    <>
      <div class="filters compact" role="group" aria-label="Filters">
        <Filter label="Accounts" name="pattern" placeholder="income:*" isAccount />
        <SelectFilter label="Subaccounts" name="subaccounts" options={SUBACCOUNTS} />
        <Filter label="Sum by labels" name="labels" placeholder="product, region" />
        <SelectFilter label="Period" name="period" options={PERIODS} />
        <Filter label={`From date (${shownZone()})`} name="from" type="date" />
        <Filter label={`To date (${shownZone()})`} name="to" type="date" />
        <Filter label="Only with label" name="label" placeholder="key=value" />
        <ExactEnd />
      </div>
      <Card title="Sums">
        {query['pattern'] === undefined ? (
          <Empty title="Choose the accounts">Type a name, or a pattern in which * stands for one segment.</Empty>
        ) : keysOf(query).length === 0 ? (
          <Empty title="Choose what to sum by">Type the key of a label, or choose a period.</Empty>
        ) : (
          <Result key={path} path={path} />
        )}
      </Card>
      <p class="muted">Only posted money counts. The change is credits minus debits.</p>
    </>
  );
}
