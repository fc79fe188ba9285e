/** The page of an account together with all accounts below it. */
import { NewPayment } from '../actions/new-payment';
import { type Account } from '../api/types';
import { onNormalSide } from '../books/account-signs';
import { isZero, sum } from '../format/money';
import { countWithNoun, formatCount } from '../format/text';
import { type GrantRow, GrantTable } from '../grants/grant-table';
import { OpenGrant } from '../grants/open-grant';
import { SweepAdvice, unsweptAmountOf } from '../grants/sweep-advice';
import { link, setQuery, useRoute } from '../shell/router';
import { SelectFilter } from '../ui/fields';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Empty, Loading, Notice } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { AccountLink, Amount, Badge, CopyButton, Limit } from '../ui/values';
import { AccountBadges } from './account-badges';
import { type Customer, loadCustomer, MAX_ACCOUNTS } from './customer';
import { type Lists, useOneMoment } from './one-moment';
import { hasHolds, incomingFacts, OpenHolds } from './open-holds';
import { StatementCard, type Subject } from './statement-card';
import { useZoneOfLedger } from '../shell/zone-choice';

const REFRESH_MS = 15_000;

function isAllDebitNormal({ accounts, isDebitNormal }: Customer): boolean {
  return accounts.every(({ name }) => isDebitNormal(name));
}

/** A sum is shown only if it covers every account. With several owners, each row has its own spendable amount. */
function statsOf(customer: Customer, { holds }: Lists): Fact[] {
  const { accounts, ledger, coverage, spendable } = customer;
  const [owner] = spendable.size === 1 ? spendable.values() : [];
  const spendableFact: Fact = [
    'Spendable',
    typeof owner === 'object' && <Limit value={owner.spendable} ledger={ledger} />,
  ];
  if (coverage !== 'all') return [spendableFact];
  const totalOf = (field: 'posted' | 'debits_pending' | 'credits_pending'): string =>
    sum(accounts.map(({ balance }) => balance[field]));
  const renderAmount = (value: string) => <Amount value={value} ledger={ledger} />;
  const unswept = sum(accounts.flatMap((account) => unsweptAmountOf(account) ?? []));
  return [
    spendableFact,
    ['Total balance', renderAmount(onNormalSide(totalOf('posted'), isAllDebitNormal(customer)))],
    ['Of which expired', !isZero(unswept) && renderAmount(unswept)],
    ['Outgoing holds', renderAmount(totalOf('debits_pending'))],
    ...incomingFacts(totalOf('credits_pending'), ledger, holds),
  ];
}

function accountColumns({ ledger, isDebitNormal, spendable }: Customer): Column<Account>[] {
  const renderAmount = (value: string) => <Amount value={value} ledger={ledger} />;
  const renderSpendable = ({ name }: Account) => {
    const owner = spendable.get(name);
    if (spendable.size < 2 || typeof owner !== 'object') return null;
    return (
      <small>
        Spendable with grants: <Limit value={owner.spendable} ledger={ledger} />
      </small>
    );
  };
  return [
    {
      title: 'Account',
      cell: (account) => (
        <>
          <AccountLink name={account.name} /> <AccountBadges account={account} />
          {renderSpendable(account)}
        </>
      ),
    },
    {
      title: 'Outgoing holds',
      isNumber: true,
      isOptional: true,
      cell: (one) => renderAmount(one.balance.debits_pending),
    },
    {
      title: 'Available',
      isNumber: true,
      isOptional: true,
      cell: ({ balance }) => <Limit value={balance.available} ledger={ledger} />,
    },
    {
      title: 'Balance',
      isNumber: true,
      cell: ({ name, balance }) => renderAmount(onNormalSide(balance.posted, isDebitNormal(name))),
    },
  ];
}

/** Lists the unexpired grants of each owner in the order in which they are spent, and then the expired ones, newest first. */
function grantRows({ accounts, spendable }: Customer): GrantRow[] {
  const listed = [...spendable.values()].flatMap((owner) => (typeof owner === 'object' ? owner.grants : []));
  const offers = new Map(listed.map((grant) => [grant.account, grant.spendable]));
  const grants = accounts.flatMap((account) => (account.grant ? [{ ...account.grant, account }] : []));
  const expiryOf = (grant: (typeof grants)[number]): number => grant.expires_at ?? Number.MAX_SAFE_INTEGER;
  const unexpired = grants
    .filter(({ account }) => !account.grant_expired)
    .sort((a, b) => a.of.localeCompare(b.of) || a.priority - b.priority || expiryOf(a) - expiryOf(b));
  const expired = grants.filter(({ account }) => account.grant_expired).sort((a, b) => expiryOf(b) - expiryOf(a));
  return [...unexpired, ...expired].map(({ account, expires_at, priority }) => ({
    account: account.name,
    expires_at,
    priority,
    posted: account.balance.posted,
    spendable: offers.get(account.name),
    isExpired: account.grant_expired,
    badges: <AccountBadges account={account} isAmongGrants />,
  }));
}

function Grants({ customer }: { customer: Customer }) {
  const rows = grantRows(customer);
  if (rows.length === 0) return null;
  return (
    <Card title="Grants" aside={<span class="muted">In the order of spending</span>}>
      <GrantTable rows={rows} ledger={customer.ledger} />
      {customer.accounts.some(unsweptAmountOf) && (
        <p class="card-note">
          An expired grant still has money, which its owner cannot spend. <SweepAdvice />
        </p>
      )}
    </Card>
  );
}

/** Returns whose holds and statement are shown: those of all accounts, or else those of the chosen one. */
function historyOf(customer: Customer, chosen: string | undefined) {
  const { name, ledger, accounts, coverage } = customer;
  const account = accounts.find((one) => one.name === chosen) ?? accounts[0]!;
  const [subject, covered]: [Subject, readonly Account[]] =
    coverage === 'all' ? [{ name, ledger, subaccounts: true }, accounts] : [account, [account]];
  const hasStatement = coverage !== 'no_projection';
  return {
    holds: (!hasStatement || covered.some(hasHolds)) && subject,
    statement: hasStatement && subject,
    isDebitNormal: covered.every((one) => customer.isDebitNormal(one.name)),
  };
}

function History({ customer, lists }: { customer: Customer; lists: Lists }) {
  const { holds, statement, isDebitNormal } = historyOf(customer, useRoute().query['account']);
  const options = customer.accounts.map(({ name }, i) => [i === 0 ? '' : name, name] as const);
  return (
    <>
      {customer.coverage !== 'all' && (
        <div class="choice">
          <SelectFilter
            label={`Show the holds${statement ? ' and the statement' : ''} of`}
            name="account"
            options={options}
          />
        </div>
      )}
      {holds && <OpenHolds subject={holds} pages={lists.holds} />}
      {statement && <StatementCard subject={statement} pages={lists.statement} isDebitNormal={isDebitNormal} />}
    </>
  );
}

function CustomerDetails({ customer, lists }: { customer: Customer; lists: Lists }) {
  const { name, accounts, coverage } = customer;
  useZoneOfLedger(customer.ledger);
  const stats = statsOf(customer, lists).filter(([, value]) => value);
  const ordinary = accounts.filter(({ grant }) => !grant);
  const isDebitNormal = isAllDebitNormal(customer);
  const hasMixedSigns = !isDebitNormal && accounts.some((account) => customer.isDebitNormal(account.name));
  return (
    <>
      {coverage !== 'all' && (
        <Notice tone="info">
          {coverage === 'forbidden'
            ? `You may read only ${countWithNoun(accounts.length, 'account')} of ${name}, so there are no totals and no combined statement.`
            : 'This node has no projection, so there are no totals and no statements.'}
        </Notice>
      )}
      {stats.length > 0 && <Facts look="stats" facts={stats} />}
      {lists.notice}
      {coverage === 'all' && hasMixedSigns && (
        <p class="muted">The accounts have different types, so the total and the statement are credits minus debits.</p>
      )}
      {ordinary.length > 0 && (
        <Card title="Accounts">
          <LongTable label="Accounts" columns={accountColumns(customer)} rows={ordinary} hasRowLinks />
        </Card>
      )}
      <Grants customer={customer} />
      <History customer={customer} lists={lists} />
    </>
  );
}

function CustomerActions({ customer: { name, ledger, ledgers, accounts, spendable } }: { customer: Customer }) {
  const [onlyOwner] = spendable.size === 1 ? spendable.keys() : [];
  const payer = accounts.find((account) => account.name === (onlyOwner ?? name));
  return (
    <>
      {ledgers.length > 1 && (
        <select
          aria-label="Ledger"
          value={ledger}
          onChange={(event) => setQuery({ ledger: event.currentTarget.value, account: '' })}
        >
          {ledgers.map((code) => (
            <option key={code}>{code}</option>
          ))}
        </select>
      )}
      {payer && <OpenGrant owner={payer} />}
      {payer && !payer.closed && <NewPayment from={payer.name} withGrants={payer.name === onlyOwner} />}
    </>
  );
}

function NoCustomer({ name, reason }: { name: string; reason: 'none' | 'too_many' }) {
  const { ledger } = useRoute().query;
  return (
    <Card>
      {reason === 'none' ? (
        <Empty title="No accounts found">
          You can read no account {ledger && `in ${ledger} `}that has this name or is below it.
        </Empty>
      ) : (
        <Empty title={`${name} has more than ${formatCount(MAX_ACCOUNTS)} accounts`}>
          <a href={link(['accounts'], { ledger, prefix: `${name}:` })}>List them page by page</a>
        </Empty>
      )}
    </Card>
  );
}

export function CustomerPage({ name }: { name: string }) {
  const { ledger, account } = useRoute().query;
  const loaded = useOneMoment({
    key: `${name} ${ledger}`,
    refreshMs: REFRESH_MS,
    load: () => loadCustomer(name, ledger),
    stateOf: (found) => (typeof found === 'object' ? found.accounts.map(({ balance }) => balance) : found),
    listsOf: (found) => (typeof found === 'object' ? historyOf(found, account) : {}),
  });
  const customer = typeof loaded.value === 'object' ? loaded.value : undefined;
  return (
    <Page
      title={`${name} with subaccounts`}
      heading={
        <>
          {name} <Badge tone="neutral">With subaccounts</Badge>
        </>
      }
      above={
        <>
          <a href={link(['accounts'], { ledger: customer?.ledger })}>Accounts</a> /{' '}
          <span class="id">
            {name}
            <CopyButton text={name} />
          </span>
        </>
      }
      actions={customer && <CustomerActions customer={customer} />}
    >
      <Loading of={loaded}>
        {(found) =>
          typeof found === 'object' ? (
            <CustomerDetails customer={found} lists={loaded} />
          ) : (
            <NoCustomer name={name} reason={found} />
          )
        }
      </Loading>
    </Page>
  );
}
