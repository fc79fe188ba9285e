import { AccountActions } from '../actions/account-actions';
import { NewPayment } from '../actions/new-payment';
import { apiPath, downloadPages, type Parameters } from '../api/http';
import { type Account, type Entry, type Statement } from '../api/types';
import { useAsync, useLoaded } from '../api/use-loaded';
import { type Pages, usePages } from '../api/use-pages';
import { loadDebitNormal, onNormalSide } from '../books/account-signs';
import { isZero } from '../format/money';
import { decodeBase64 } from '../format/text';
import { dayAfter } from '../format/time';
import { link, type Route, useRoute } from '../shell/router';
import { Parties } from '../transactions/transaction-table';
import { kindName } from '../transactions/transfer-groups';
import { Filter, SelectFilter } from '../ui/fields';
import { FilterGroup } from '../ui/filters';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Empty, Loading, LoadMore, TaskButton } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Amount, CopyButton, Id, Labels, Time } from '../ui/values';
import { AccountBadges } from './account-badges';
import { BalanceChart } from './balance-chart';
import { OpenHolds } from './open-holds';
import { OtherBasisNotice, type TimeBasis, timeBy } from './other-basis-notice';
import { SpendingLimits } from './spending-limits';
import { TIME_ZONE, ZONE_PARAMETER } from '../format/time-zone';

const PAGE_SIZE = 100;
const REFRESH_MS = 5_000;

function entryLink({ request_id: id, transaction }: Entry) {
  if (transaction !== null) return <Id id={transaction} href={link(['transactions', transaction])} />;
  return id !== null && <Id id={id} href={link(['transfers', id])} />;
}

/** Holds on both sides are not netted, because later rows may end them one by one. */
function heldChangesOf(entry: Entry): { readonly amount: string; readonly text: string }[] {
  const { pending_change: net, debits_pending_change: debits = '0', credits_pending_change: credits = '0' } = entry;
  if (isZero(debits) || isZero(credits)) return isZero(net) ? [] : [{ amount: net, text: 'on hold' }];
  return [
    { amount: credits, text: 'on hold (in)' },
    { amount: debits, text: 'on hold (out)' },
  ];
}

function statementColumns(ledger: string, by: TimeBasis, isDebitNormal: boolean): Column<Entry>[] {
  const renderChange = (entry: Entry) => {
    const held = heldChangesOf(entry);
    return (
      <>
        {(held.length === 0 || !isZero(entry.change)) && (
          <Amount value={onNormalSide(entry.change, isDebitNormal)} ledger={ledger} isChange />
        )}
        {held.map(({ amount, text }) => (
          <div key={text} class="muted">
            <Amount value={amount} ledger={ledger} /> {text}
          </div>
        ))}
      </>
    );
  };
  const renderOthers = ({ other_account: name, other_accounts: names = [name] }: Entry) =>
    names.length > 0 && <Parties names={names} />;
  const balance = (entry: Entry) =>
    entry.balance !== null && <Amount value={onNormalSide(entry.balance, isDebitNormal)} ledger={ledger} />;
  return [
    {
      title: 'Transaction',
      cell: (entry) => (
        <>
          {entryLink(entry)}
          <small>{kindName(entry)}</small>
          <small class="phone-only">{renderOthers(entry)}</small>
          <small class="phone-only">
            <Time micros={timeBy(by, entry)} />
          </small>
        </>
      ),
    },
    {
      title: 'Other account',
      isOptional: true,
      cell: renderOthers,
    },
    {
      title: 'Date',
      isOptional: true,
      cell: (entry) => (
        <span class="muted">
          <Time micros={timeBy(by, entry)} />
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

function factsOf(
  { ledger, balance, labels, min_balance: min, max_balance: max, ...account }: Account,
  isDebitNormal: boolean,
): Fact[] {
  // Limits are set as credits minus debits, whatever the type.
  const unit = isDebitNormal ? ' of credits − debits' : '';
  const renderLimit = (value: string | null) =>
    value === null ? 'No limit' : <Amount value={value} ledger={ledger} />;
  return [
    [`Minimum${unit}`, renderLimit(min)],
    [`Maximum${unit}`, renderLimit(max)],
    ['Total credits', <Amount value={balance.credits_posted} ledger={ledger} />],
    ['Total debits', <Amount value={balance.debits_posted} ledger={ledger} />],
    ['Opened', <Time micros={account.imported_time ?? account.opened_at} />],
    ['Labels', Object.keys(labels).length > 0 && <Labels labels={labels} page="accounts" />],
    ['User data', account.user_data !== '0' && account.user_data],
    ['Metadata', decodeBase64(account.metadata)],
  ];
}

function basisOf({ by }: Route['query']): TimeBasis {
  return by === 'posting' ? by : 'effective';
}

function statementPath(name: string, query: Route['query'], parameters: Parameters): string {
  const { from, to = '', rows } = query;
  const group = rows === 'transfers' ? undefined : 'transaction';
  return apiPath(['accounts', name, 'statement'], {
    by: basisOf(query),
    group,
    from,
    to: dayAfter(to),
    ...ZONE_PARAMETER,
    ...parameters,
  });
}

interface AccountProps {
  readonly account: Account;
  readonly pages: Pages<Statement, Entry>;
  readonly isDebitNormal: boolean;
}

function AccountDetails({ account, pages, isDebitNormal }: AccountProps) {
  const { ledger, balance } = account;
  const { query } = useRoute();
  const chart = { from: query['from'] ?? '', by: basisOf(query), isDebitNormal };
  const renderAmount = (value: string) => <Amount value={value} ledger={ledger} />;
  const stats: Fact[] = [
    ['Balance', renderAmount(onNormalSide(balance.posted, isDebitNormal))],
    ['Available', balance.available === null ? 'No limit' : renderAmount(balance.available)],
    ['Outgoing holds', renderAmount(balance.debits_pending)],
    ['Incoming holds', renderAmount(balance.credits_pending)],
  ];
  return (
    <>
      <Facts look="stats" facts={stats} />
      <div class="columns even-height">
        <Card title="Balance over time">
          <Loading of={pages}>{({ items, last }) => <BalanceChart page={last} entries={items} {...chart} />}</Loading>
        </Card>
        <Card title="Details">
          <Facts facts={factsOf(account, isDebitNormal)} />
        </Card>
      </div>
      <SpendingLimits account={account} />
      {!(isZero(balance.debits_pending) && isZero(balance.credits_pending)) && <OpenHolds account={account} />}
      <StatementCard account={account} pages={pages} isDebitNormal={isDebitNormal} />
    </>
  );
}

function StatementCard({ account: { name, ledger }, pages, isDebitNormal }: AccountProps) {
  const { query } = useRoute();
  const by = basisOf(query);
  const exportCsv = (parameters?: Parameters): Promise<void> => {
    const path = statementPath(name, query, { format: 'csv', details: 'true', page_size: 1_000, ...parameters });
    return downloadPages(path, `${name}.csv`);
  };
  const pathBy = (basis: TimeBasis): string => statementPath(name, query, { by: basis, page_size: PAGE_SIZE });
  const shown = pages.value && { ...pages.value.last, entries: pages.value.items };
  const { opening, closing } = shown ?? {};
  const renderAmount = (value: string) => <Amount value={onNormalSide(value, isDebitNormal)} ledger={ledger} />;
  return (
    <Card
      title="Statement"
      aside={
        <>
          <a href={link(['events'], { account: name })}>View events</a>
          <a href={link(['books', 'reconcile'], { account: name })}>Reconcile</a>
          <TaskButton run={() => exportCsv()}>Export CSV</TaskButton>
          {TIME_ZONE !== 'UTC' && (
            <TaskButton run={() => exportCsv({ local_times: 'true' })}>CSV in local time</TaskButton>
          )}
        </>
      }
    >
      <FilterGroup look="compact inset">
        <Filter label={`From date (${TIME_ZONE})`} name="from" type="date" />
        <Filter label={`To date (${TIME_ZONE})`} name="to" type="date" />
        <SelectFilter
          label="Dates"
          name="by"
          options={[
            ['', 'Effective'],
            ['posting', 'Posting'],
          ]}
        />
        <SelectFilter
          label="Rows"
          name="rows"
          options={[
            ['', 'Transactions'],
            ['transfers', 'Single transfers'],
          ]}
        />
        {opening && closing && (
          <p class="muted range">
            Opening {renderAmount(opening.posted)} · Closing {renderAmount(closing.posted)}
          </p>
        )}
      </FilterGroup>
      {shown && <OtherBasisNotice by={by} shown={shown} pathBy={pathBy} />}
      <Loading of={pages}>
        {({ items }) => (
          <Table
            label="Statement"
            columns={statementColumns(ledger, by, isDebitNormal)}
            rows={items}
            hasRowLinks
            emptyState={<Empty title="No entries in this period" />}
          />
        )}
      </Loading>
      <LoadMore loadMore={pages.loadMore} />
    </Card>
  );
}

export function AccountPage({ name }: { name: string }) {
  const accountLoad = useLoaded<Account>(apiPath(['accounts', name]), REFRESH_MS);
  const path = statementPath(name, useRoute().query, { newest_first: true, page_size: PAGE_SIZE });
  const pages = usePages(path, (page: Statement) => page.entries);
  const account = accountLoad.value;
  const sign = useAsync(
    `${account?.ledger} ${account?.name}`,
    async () => account && { isDebitNormal: (await loadDebitNormal(account.ledger, [account.name]))(account.name) },
  );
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
      <Loading of={accountLoad}>
        {(found) => (
          <Loading of={sign}>
            {(loaded) => (
              <AccountDetails account={found} pages={pages} isDebitNormal={loaded?.isDebitNormal === true} />
            )}
          </Loading>
        )}
      </Loading>
    </Page>
  );
}
