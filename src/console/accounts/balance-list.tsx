/** The accounts of a ledger in the order of their balances, with the totals of a pattern. */
import { apiPath } from '../api/http';
import { type Account, type Accounts, type PatternTotals } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { usePages } from '../api/use-pages';
import { countWithNoun } from '../format/text';
import { useRoute } from '../shell/router';
import { Filter, labelParameters, SelectFilter } from '../ui/fields';
import { Card, Facts } from '../ui/layout';
import { Empty, Loading, LoadMore } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount } from '../ui/values';
import { AccountBadges } from './account-badges';

const PAGE_SIZE = 100;
const DEFAULT_ORDER = '-available';
const ORDERS = [
  ['', 'Most available'],
  ['available', 'Least available'],
  ['-posted', 'Highest balance'],
  ['posted', 'Lowest balance'],
] as const;
const GRANT_CHOICES = [
  ['', 'As accounts'],
  ['true', 'With their owners'],
] as const;

function columnsOf(ordered: 'posted' | 'available'): readonly Column<Account>[] {
  const amount = (title: string, field: typeof ordered): Column<Account> => ({
    title,
    isNumber: true,
    isOptional: field !== ordered,
    cell: ({ funds, ledger }) => <Amount value={funds![field]} ledger={ledger} />,
  });
  return [
    {
      title: 'Account',
      cell: (account) => (
        <>
          <AccountLink name={account.name} /> <AccountBadges account={account} />
        </>
      ),
    },
    amount('Balance', 'posted'),
    amount('Available', 'available'),
  ];
}

export function BalanceList({ ledger }: { ledger: string }) {
  const { prefix, label, pattern, min, max, grants, order = DEFAULT_ORDER } = useRoute().query;
  const field = order.endsWith('posted') ? 'posted' : 'available';
  const filters = { prefix, pattern, [`min_${field}`]: min, [`max_${field}`]: max, grants, ...labelParameters(label) };
  const path = apiPath(['accounts'], { ledger, ...filters, order, page_size: PAGE_SIZE });
  const pages = usePages(path, (page: Accounts) => page.accounts);
  const compared = field === 'posted' ? 'Balance' : 'Available';
  return (
    <>
      <div class="filters">
        <Filter label="Pattern" name="pattern" placeholder="sellers:*:payable" />
        <SelectFilter label="First" name="order" options={ORDERS} />
        <Filter label={`${compared} at least`} name="min" />
        <Filter label={`${compared} at most`} name="max" />
        <SelectFilter label="Grants" name="grants" options={GRANT_CHOICES} />
      </div>
      <Card>
        <Loading of={pages}>
          {({ items }) => (
            <Table
              label="Accounts by balance"
              columns={columnsOf(field)}
              rows={items}
              hasRowLinks
              emptyState={<Empty title="No accounts found" />}
            />
          )}
        </Loading>
        <LoadMore loadMore={pages.loadMore} />
      </Card>
      <p class="muted">
        A balance is credits minus debits. The available amount is the balance less outgoing holds, without any
        overdraft.
      </p>
      {pattern !== undefined && pages.value && <TotalsOfPattern ledger={ledger} pattern={pattern} />}
    </>
  );
}

function TotalsOfPattern({ ledger, pattern }: { ledger: string; pattern: string }) {
  const { value: totals, error } = useLoaded<PatternTotals>(apiPath(['totals'], { ledger, pattern }));
  // Unlike the list, totals need a projection and the permission to read every match.
  if (error) return <p class="muted">There are no totals for this pattern. {error.message}</p>;
  if (!totals) return null;
  const amount = (value: string | undefined) => value && <Amount value={value} ledger={ledger} />;
  return (
    <Card title={`All of ${pattern} (${countWithNoun(totals.accounts, 'account')})`}>
      <Facts
        look="amounts"
        facts={[
          ['Balance', amount(totals.posted)],
          ['Outgoing holds', amount(totals.debits_pending)],
          ['Available', amount(totals.available)],
          ['Incoming holds', amount(totals.credits_pending)],
        ]}
      />
    </Card>
  );
}
