import { AccountActions } from '../actions/account-actions';
import { NewPayment } from '../actions/new-payment';
import { apiPath, downloadPages, type Parameters } from '../api/http';
import { type Account, type Entry, type Statement } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { type Pages, usePages } from '../api/use-pages';
import { isZero } from '../format/money';
import { decodeBase64 } from '../format/text';
import { dayAfter } from '../format/time';
import { link, type Route, useRoute } from '../shell/router';
import { kindName } from '../transactions/transfer-groups';
import { Filter } from '../ui/fields';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Empty, Loading, LoadMore, TaskButton } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, CopyButton, Id, Labels, Time } from '../ui/values';
import { AccountBadges } from './account-badges';
import { BalanceChart } from './balance-chart';
import { OpenHolds } from './open-holds';
import { SpendingLimits } from './spending-limits';

const PAGE_SIZE = 100;
const REFRESH_MS = 5_000;

function entryLink({ request_id: id, transaction }: Entry) {
  if (transaction !== null) return <Id id={transaction} href={link(['transactions', transaction])} />;
  return id !== null && <Id id={id} href={link(['transfers', id])} />;
}

function statementColumns(ledger: string): Column<Entry>[] {
  const renderChange = (entry: Entry) =>
    isZero(entry.change) ? (
      <span class="muted">
        <Amount value={entry.pending_change} ledger={ledger} /> on hold
      </span>
    ) : (
      <Amount value={entry.change} ledger={ledger} isChange />
    );
  const balance = (entry: Entry) => entry.balance !== null && <Amount value={entry.balance} ledger={ledger} />;
  return [
    {
      title: 'Transaction',
      cell: (entry) => (
        <>
          {entryLink(entry)}
          <small>{kindName(entry)}</small>
          <small class="phone-only">
            <Time micros={entry.effective_time} />
          </small>
        </>
      ),
    },
    { title: 'Other account', isOptional: true, cell: (entry) => <AccountLink name={entry.other_account} /> },
    {
      title: 'Date',
      isOptional: true,
      cell: (entry) => (
        <span class="muted">
          <Time micros={entry.effective_time} />
        </span>
      ),
    },
    {
      title: 'Change',
      isNumber: true,
      cell: (entry) => (
        <>
          {renderChange(entry)}
          <small class="phone-only">{balance(entry)}</small>
        </>
      ),
    },
    { title: 'Balance', isNumber: true, isOptional: true, cell: balance },
  ];
}

function factsOf({ ledger, balance, labels, min_balance: min, max_balance: max, ...account }: Account): Fact[] {
  const renderLimit = (value: string | null) =>
    value === null ? 'No limit' : <Amount value={value} ledger={ledger} />;
  return [
    ['Minimum', renderLimit(min)],
    ['Maximum', renderLimit(max)],
    ['Total credits', <Amount value={balance.credits_posted} ledger={ledger} />],
    ['Total debits', <Amount value={balance.debits_posted} ledger={ledger} />],
    ['Opened', <Time micros={account.imported_time ?? account.opened_at} />],
    ['Labels', Object.keys(labels).length > 0 && <Labels labels={labels} page="accounts" />],
    ['User data', account.user_data !== '0' && account.user_data],
    ['Metadata', decodeBase64(account.metadata)],
  ];
}

function statementPath(name: string, { from, to = '' }: Route['query'], parameters: Parameters): string {
  return apiPath(['accounts', name, 'statement'], { by: 'effective', from, to: dayAfter(to), ...parameters });
}

function AccountDetails({ account, pages }: { account: Account; pages: Pages<Statement, Entry> }) {
  const { name, ledger, balance } = account;
  const { query } = useRoute();
  const { from = '' } = query;
  const csvPath = statementPath(name, query, { format: 'csv', details: 'true', page_size: 1_000 });
  const { opening, closing } = pages.value?.last ?? {};
  const renderAmount = (value: string) => <Amount value={value} ledger={ledger} />;
  const stats: Fact[] = [
    ['Balance', renderAmount(balance.posted)],
    ['Available', balance.available === null ? 'No limit' : renderAmount(balance.available)],
    ['Outgoing holds', renderAmount(balance.debits_pending)],
    ['Incoming holds', renderAmount(balance.credits_pending)],
  ];
  return (
    <>
      <Facts look="stats" facts={stats} />
      <div class="columns even-height">
        <Card title="Balance over time">
          <Loading of={pages}>{({ items, last }) => <BalanceChart page={last} entries={items} from={from} />}</Loading>
        </Card>
        <Card title="Details">
          <Facts facts={factsOf(account)} />
        </Card>
      </div>
      <SpendingLimits account={account} />
      {!(isZero(balance.debits_pending) && isZero(balance.credits_pending)) && <OpenHolds account={account} />}
      <Card
        title="Statement"
        aside={
          <>
            <a href={link(['events'], { account: name })}>View events</a>
            <a href={link(['books', 'reconcile'], { account: name })}>Reconcile</a>
            <TaskButton run={() => downloadPages(csvPath, `${name}.csv`)}>Export CSV</TaskButton>
          </>
        }
      >
        <div class="filters compact inset">
          <Filter label="From date (UTC)" name="from" type="date" />
          <Filter label="To date (UTC)" name="to" type="date" />
          {opening && closing && (
            <p class="muted range">
              Opening {renderAmount(opening.posted)} · Closing {renderAmount(closing.posted)}
            </p>
          )}
        </div>
        <Loading of={pages}>
          {({ items }) => (
            <Table
              label="Statement"
              columns={statementColumns(ledger)}
              rows={items}
              hasRowLinks
              emptyState={<Empty title="No entries in this period" />}
            />
          )}
        </Loading>
        <LoadMore loadMore={pages.loadMore} />
      </Card>
    </>
  );
}

export function AccountPage({ name }: { name: string }) {
  const accountLoad = useLoaded<Account>(apiPath(['accounts', name]), REFRESH_MS);
  const path = statementPath(name, useRoute().query, { newest_first: true, page_size: PAGE_SIZE });
  const pages = usePages(path, (page: Statement) => page.entries);
  const account = accountLoad.value;
  return (
    <Page
      title={name}
      heading={
        <>
          {name} {account && <AccountBadges account={account} />}
        </>
      }
      above={
        <>
          <a href={link(['accounts'], { ledger: account?.ledger })}>Accounts</a> /{' '}
          <span class="id">
            {name}
            <CopyButton text={name} />
          </span>
        </>
      }
      actions={
        account && (
          <>
            <AccountActions account={account} />
            {!account.closed && <NewPayment from={name} />}
          </>
        )
      }
    >
      <Loading of={accountLoad}>{(found) => <AccountDetails account={found} pages={pages} />}</Loading>
    </Page>
  );
}
