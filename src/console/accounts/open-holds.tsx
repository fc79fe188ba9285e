import { apiPath } from '../api/http';
import { type Account, type Transfer, type TransferPage } from '../api/types';
import { getPage, type Items, loadItems, type Pages } from '../api/use-pages';
import { isZero, negate, sum } from '../format/money';
import { delayIdsAmong } from '../transactions/payment';
import { requestLink } from '../transactions/transfer-groups';
import { Card, type Fact } from '../ui/layout';
import { Empty, Loading, LoadMore } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Id, Time } from '../ui/values';
import { type Subject, subjectParameters } from './statement-card';

const PAGE_SIZE = 100;

/** A delay points to this account, but is meant to expire. It keeps a payee from spending what this account has paid. */
export type Hold = Transfer & { readonly isIncomingDelay: boolean };

function isOwnOf({ name, subaccounts }: Subject): (account: string) => boolean {
  return (account) => account === name || (!!subaccounts && account.startsWith(`${name}:`));
}

export async function loadHolds(subject: Subject, token: string): Promise<Items<TransferPage, Hold>> {
  const path = apiPath(['accounts', subject.name, 'holds'], { ...subjectParameters(subject), page_size: PAGE_SIZE });
  const loadPage = (next: string): Promise<TransferPage> => getPage(path, next);
  const { items, last } = await loadItems(loadPage, ({ transfers }) => transfers, token);
  const isOwn = isOwnOf(subject);
  const delays = await delayIdsAmong(items.filter(({ to }) => isOwn(to)));
  return { last, items: items.map((hold) => ({ ...hold, isIncomingDelay: delays.has(hold.request_id) })) };
}

/** Divides the total of the holds that point to the accounts, if the list has all of them. */
export function incomingFacts(total: string, ledger: string, { value, loadMore }: Pages<TransferPage, Hold>): Fact[] {
  const renderAmount = (amount: string) => <Amount value={amount} ledger={ledger} />;
  const delays = value?.items.filter(({ isIncomingDelay }) => isIncomingDelay) ?? [];
  if (delays.length === 0) return [['Incoming holds', renderAmount(total)]];
  const delayed = sum(delays.map(({ hold }) => hold!.amount));
  const rest = sum([total, negate(delayed)]);
  if (loadMore || rest.startsWith('-')) return [['Incoming holds and delays', renderAmount(total)]];
  return [
    ['Incoming holds', renderAmount(rest)],
    ['Delayed at payees', renderAmount(delayed)],
  ];
}

export function hasHolds({ balance }: Account): boolean {
  return !(isZero(balance.debits_pending) && isZero(balance.credits_pending));
}

function columnsOf(subject: Subject): Column<Hold>[] {
  const { subaccounts } = subject;
  const isOwn = isOwnOf(subject);
  const directionOf = ({ from, to, isIncomingDelay }: Hold): string => {
    if (isOwn(from)) return isOwn(to) ? 'Between own accounts' : 'Outgoing';
    return isIncomingDelay ? 'Delays the payee’s funds' : 'Incoming';
  };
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

export function OpenHolds({ subject, pages }: { subject: Subject; pages: Pages<TransferPage, Hold> }) {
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
