import { apiPath } from '../api/http';
import { type Account, type Transfer, type TransferPage } from '../api/types';
import { usePages } from '../api/use-pages';
import { isZero } from '../format/money';
import { requestLink } from '../transactions/transfer-groups';
import { Card } from '../ui/layout';
import { Empty, Loading, LoadMore } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Id, Time } from '../ui/values';
import { type Subject, subjectParameters } from './statement-card';

const PAGE_SIZE = 100;

export function hasHolds({ balance }: Account): boolean {
  return !(isZero(balance.debits_pending) && isZero(balance.credits_pending));
}

function columnsOf({ name, subaccounts }: Subject): Column<Transfer>[] {
  const isOwn = (account: string): boolean => account === name || (!!subaccounts && account.startsWith(`${name}:`));
  const directionOf = ({ from, to }: Transfer): string =>
    isOwn(from) ? (isOwn(to) ? 'Between own accounts' : 'Outgoing') : 'Incoming';
  const renderOwn = ({ from, to }: Transfer) => <AccountLink name={isOwn(from) ? from : to} />;
  const renderOther = ({ from, to }: Transfer) => <AccountLink name={isOwn(from) ? to : from} />;
  return [
    {
      title: 'Hold',
      cell: (hold) => (
        <>
          <Id id={hold.transaction ?? hold.request_id} href={requestLink(hold)} />
          <small>{directionOf(hold)}</small>
          {subaccounts && <small class="phone-only">In {renderOwn(hold)}</small>}
          <small class="phone-only">{renderOther(hold)}</small>
        </>
      ),
    },
    ...(subaccounts ? [{ title: 'Account', isOptional: true, cell: renderOwn }] : []),
    { title: 'Other account', isOptional: true, cell: renderOther },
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

export function OpenHolds({ subject }: { subject: Subject }) {
  const path = apiPath(['accounts', subject.name, 'holds'], { ...subjectParameters(subject), page_size: PAGE_SIZE });
  const pages = usePages(path, (page: TransferPage) => page.transfers);
  const emptyState = <Empty title="No open holds" />;
  return (
    <Card title="Open holds">
      <Loading of={pages}>
        {({ items }) => (
          <Table label="Open holds" columns={columnsOf(subject)} rows={items} hasRowLinks emptyState={emptyState} />
        )}
      </Loading>
      <LoadMore loadMore={pages.loadMore} />
    </Card>
  );
}
