/** The transfers of one row of the sums. The totals come with the list, so that its lines add up to them. */
import { apiPath } from '../api/http';
import { type SumEntryPage, type Sums } from '../api/types';
import { usePages } from '../api/use-pages';
import { negate } from '../format/money';
import { formatCount } from '../format/text';
import { link, useRoute } from '../shell/router';
import { Card, type Fact, Facts } from '../ui/layout';
import { Empty, Loading, LoadMore } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Id, Name, Time } from '../ui/values';
import { keysOf, parametersOf, rowTitle } from './sums-question';

type Entry = SumEntryPage['entries'][number];

export function sumFacts({ count, debits, credits, change }: Sums['total'], ledger: string): Fact[] {
  return [
    ['Change', <Amount value={change} ledger={ledger} />],
    ['Debits', <Amount value={debits} ledger={ledger} />],
    ['Credits', <Amount value={credits} ledger={ledger} />],
    ['Transfers', formatCount(count)],
  ];
}

function columnsOf(ledger: string): Column<Entry>[] {
  return [
    { title: 'Date', isOptional: true, cell: ({ time }) => <Time micros={time} /> },
    {
      title: 'Id',
      cell: ({ id, transaction }) => (
        <Id
          id={transaction ?? id}
          href={link(transaction === null ? ['transfers', id] : ['transactions', transaction])}
        />
      ),
    },
    { title: 'Account', isOptional: true, cell: ({ account }) => <AccountLink name={account} /> },
    { title: 'Other account', isOptional: true, cell: ({ other_account: name }) => <Name name={name} /> },
    {
      title: 'Change',
      isNumber: true,
      cell: ({ side, amount }) => (
        <Amount value={side === 'debit' ? negate(amount) : amount} ledger={ledger} isChange />
      ),
    },
  ];
}

export function SumEntries({ ledger }: { ledger: string }) {
  const { query } = useRoute();
  const path = apiPath(['sums', 'entries'], { ...parametersOf(ledger, query), values: query['row'] });
  const pages = usePages(path, (page: SumEntryPage) => page.entries);
  const row = pages.value && `: ${rowTitle(keysOf(query), pages.value.last.values)}`;
  const back = <a href={link(['books', 'sums'], { ...query, row: '' })}>All sums</a>;
  const emptyState = <Empty title="This row has no transfers" />;
  return (
    <Card title={`${query['pattern'] ?? ''}${row ?? ''}`} aside={back}>
      <Loading of={pages}>
        {({ items, last }) => (
          <>
            <Facts look="stats" facts={sumFacts(last.total, ledger)} />
            <Table label="Transfers" columns={columnsOf(ledger)} rows={items} hasRowLinks emptyState={emptyState} />
          </>
        )}
      </Loading>
      <LoadMore loadMore={pages.loadMore} />
    </Card>
  );
}
