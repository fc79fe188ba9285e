import { AccountActions } from '../actions/account-actions';
import { NewPayment } from '../actions/new-payment';
import { apiPath, get } from '../api/http';
import { type Account, type Accounts, type Statement } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { loadDebitNormal, onNormalSide } from '../books/account-signs';
import { decodeBase64 } from '../format/text';
import { hasGrants, loadSpendable, type Spendable } from '../grants/grant-reads';
import { Expiry, GrantTable } from '../grants/grant-table';
import { OpenGrant } from '../grants/open-grant';
import { hasDebt, SweepAdvice, unsweptAmountOf } from '../grants/sweep-advice';
import { link, useRoute } from '../shell/router';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Loading, Notice } from '../ui/states';
import { AccountLink, Amount, CopyButton, Labels, Limit, Time } from '../ui/values';
import { AccountBadges } from './account-badges';
import { BalanceChart } from './balance-chart';
import { customerLink } from './customer';
import { type Lists, type PageSource, useOneMoment } from './one-moment';
import { hasHolds, incomingFacts, OpenHolds } from './open-holds';
import { SpendingLimits } from './spending-limits';
import { basisOf, StatementCard } from './statement-card';
import { useZoneOfLedger } from '../shell/zone-choice';

const REFRESH_MS = 5_000;

function factsOf(
  { ledger, balance, labels, min_balance: min, max_balance: max, ...account }: Account,
  isDebitNormal: boolean,
): Fact[] {
  // Limits are set as credits minus debits, whatever the type.
  const unit = isDebitNormal ? ' of credits − debits' : '';
  return [
    [`Minimum${unit}`, <Limit value={min} ledger={ledger} />],
    [`Maximum${unit}`, <Limit value={max} ledger={ledger} />],
    ['Total credits', <Amount value={balance.credits_posted} ledger={ledger} />],
    ['Total debits', <Amount value={balance.debits_posted} ledger={ledger} />],
    ['Opened', <Time micros={account.imported_time ?? account.opened_at} />],
    ['Labels', Object.keys(labels).length > 0 && <Labels labels={labels} page="accounts" />],
    ['User data', account.user_data !== '0' && account.user_data],
    ['Metadata', decodeBase64(account.metadata)],
  ];
}

function GrantTerms({ account }: { account: Account }) {
  const { grant, grant_expired: isExpired, ledger } = account;
  if (!grant) return null;
  const unswept = unsweptAmountOf(account);
  const terms: Fact[] = [
    ['Owner', <AccountLink name={grant.of} />],
    [isExpired ? 'Expired' : 'Expires', <Expiry micros={grant.expires_at} />],
    ['Priority', grant.priority],
  ];
  return (
    <Card title="Terms of the grant">
      <Facts facts={terms} />
      {unswept !== undefined && (
        <p class="card-note">
          The grant still has <Amount value={unswept} ledger={ledger} />, which its owner cannot spend. <SweepAdvice />
        </p>
      )}
      {hasDebt(account) && (
        <p class="card-note">
          The grant is below zero. <code class="command">npx ledger sweep</code> moves that debt to its owner.
        </p>
      )}
    </Card>
  );
}

function OwnedGrants({ account: { name, ledger }, spendable: value }: Figures) {
  if (value === 'hidden')
    return <Notice tone="info">This account has grants that you may not read, so it may be able to spend more.</Notice>;
  if (!hasGrants(value)) return null;
  return (
    <Card title="Grants" aside={<a href={customerLink(name, ledger)}>Include expired grants</a>}>
      <GrantTable rows={value.grants} ledger={ledger} />
    </Card>
  );
}

/** Returns the name of the customer that an account belongs to: its owner, itself if it has subaccounts, or its parent. */
async function customerOf({ name, ledger, grant }: Account): Promise<string> {
  if (grant) return grant.of;
  const { accounts } = await get<Accounts>(apiPath(['accounts'], { ledger, prefix: `${name}:`, page_size: 1 }));
  return accounts.length > 0 ? name : name.split(':').slice(0, -1).join(':');
}

/** The rest of the page does not wait for this link, and works without it. */
function CustomerLink({ account }: { account: Account }) {
  const { value: name } = useAsync(account.name, () => customerOf(account));
  if (!name) return null;
  return (
    <span class="related">
      <a href={customerLink(name, account.ledger)}>All accounts of {name}</a>
    </span>
  );
}

interface Figures {
  readonly account: Account;
  readonly spendable: Spendable;
}

async function loadFigures(name: string): Promise<Figures> {
  const [account, spendable] = await Promise.all([get<Account>(apiPath(['accounts', name])), loadSpendable(name)]);
  return { account, spendable };
}

/** What grants offer has no history, so an owner's figures cannot be read for a past position. */
async function figuresAt({ account, spendable }: Figures, { offset }: Statement): Promise<Figures | undefined> {
  if (hasGrants(spendable)) return undefined;
  const past = await get<Account['balance']>(apiPath(['accounts', account.name, 'balance'], { at: offset }));
  return { account: { ...account, balance: { ...account.balance, ...past } }, spendable };
}

function sourceOf(name: string): PageSource<Figures> {
  return {
    key: name,
    refreshMs: REFRESH_MS,
    load: () => loadFigures(name),
    stateOf: ({ account, spendable }) => [account.balance, hasGrants(spendable) && spendable.grants],
    listsOf: ({ account }) => ({ holds: hasHolds(account) && account, statement: account }),
    atStatement: figuresAt,
  };
}

function AccountDetails({
  account,
  spendable,
  lists,
  isDebitNormal,
}: Figures & { lists: Lists; isDebitNormal: boolean }) {
  const pages = lists.statement;
  const { ledger, balance } = account;
  useZoneOfLedger(ledger);
  const { query } = useRoute();
  const chart = { from: query['from'] ?? '', by: basisOf(query), isDebitNormal };
  const renderAmount = (value: string) => <Amount value={value} ledger={ledger} />;
  const stats: Fact[] = [
    ['Balance', renderAmount(onNormalSide(balance.posted, isDebitNormal))],
    ['Available', <Limit value={balance.available} ledger={ledger} />],
    ['Spendable', hasGrants(spendable) && <Limit value={spendable.spendable} ledger={ledger} />],
    ['Outgoing holds', renderAmount(balance.debits_pending)],
    ...incomingFacts(balance.credits_pending, ledger, lists.holds),
  ];
  return (
    <>
      <Facts look="stats" facts={stats} />
      {lists.notice}
      <GrantTerms account={account} />
      <OwnedGrants account={account} spendable={spendable} />
      <div class="columns even-height">
        <Card title="Balance over time">
          <Loading of={pages}>{({ items, last }) => <BalanceChart page={last} entries={items} {...chart} />}</Loading>
        </Card>
        <Card title="Details" aside={<OpenGrant owner={account} />}>
          <Facts facts={factsOf(account, isDebitNormal)} />
        </Card>
      </div>
      <SpendingLimits account={account} />
      {hasHolds(account) && <OpenHolds subject={account} pages={lists.holds} />}
      <StatementCard subject={account} pages={pages} isDebitNormal={isDebitNormal} />
    </>
  );
}

export function AccountPage({ name }: { name: string }) {
  const moment = useOneMoment(sourceOf(name));
  const { account, spendable } = moment.value ?? {};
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
          {account && <CustomerLink account={account} />}
        </>
      }
      actions={
        account && (
          <>
            <AccountActions account={account} />
            {account.grant && !account.grant_expired && !account.closed && <NewPayment label="Fund" to={name} />}
            {!account.closed && <NewPayment from={name} withGrants={spendable === 'hidden' || hasGrants(spendable)} />}
          </>
        )
      }
    >
      <Loading of={moment}>
        {(found) => (
          <Loading of={sign}>
            {(loaded) => <AccountDetails {...found} lists={moment} isDebitNormal={loaded?.isDebitNormal === true} />}
          </Loading>
        )}
      </Loading>
    </Page>
  );
}
