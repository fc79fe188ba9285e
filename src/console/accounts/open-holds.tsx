import { apiPath } from '../api/http';
import { type Account, type Transfer, type TransferPage } from '../api/types';
import { usePages } from '../api/use-pages';
import { link } from '../shell/router';
import { Card } from '../ui/layout';
import { Empty, Loading, LoadMore } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Id, Time } from '../ui/values';

const PAGE_SIZE = 100;

function columnsOf(name: string): Column<Transfer>[] {
  return [
    {
      title: 'Hold',
      cell: ({ request_id: id, transaction, from, to }) => (
        <>
          <Id
            id={transaction ?? id}
            href={link(transaction === null ? ['transfers', id] : ['transactions', transaction])}
          />
          <small>{from === name ? 'Outgoing' : 'Incoming'}</small>
          <small class="phone-only">
            <AccountLink name={from === name ? to : from} />
          </small>
        </>
      ),
    },
    {
      title: 'Other account',
      isOptional: true,
      cell: ({ from, to }) => <AccountLink name={from === name ? to : from} />,
    },
    {
      title: 'Expires',
      isOptional: true,
      cell: ({ hold }) => <span class="muted">{hold?.expires_at ? <Time micros={hold.expires_at} /> : 'Never'}</span>,
    },
    {
      title: 'Still on hold',
      isNumber: true,
      cell: ({ hold, ledger }) => hold && <Amount value={hold.amount} ledger={ledger} />,
    },
  ];
}

export function OpenHolds({ account: { name } }: { account: Account }) {
  const path = apiPath(['accounts', name, 'holds'], { page_size: PAGE_SIZE });
  const pages = usePages(path, (page: TransferPage) => page.transfers);
  const emptyState = <Empty title="No open holds" />;
  return (
    <Card title="Open holds">
      <Loading of={pages}>
        {({ items }) => (
          <Table label="Open holds" columns={columnsOf(name)} rows={items} hasRowLinks emptyState={emptyState} />
        )}
      </Loading>
      <LoadMore loadMore={pages.loadMore} />
    </Card>
  );
}
