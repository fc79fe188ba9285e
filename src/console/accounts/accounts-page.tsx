import { OpenAccount } from '../actions/account-actions';
import { apiPath, isForbidden } from '../api/http';
import { type Account, type Accounts } from '../api/types';
import { getPage, MAX_EMPTY_PAGES, usePageSource } from '../api/use-pages';
import { loadDebitNormal, onNormalSide } from '../books/account-signs';
import { TreeRows, TreeTable } from '../books/name-tree';
import { type Tree, useLevels } from '../books/tree-levels';
import { sentenceCase } from '../format/text';
import { SweepAdvice } from '../grants/sweep-advice';
import { LedgerPage } from '../shell/ledger-choice';
import { setQuery, useRoute } from '../shell/router';
import { Filter, labelParameters } from '../ui/fields';
import { Card } from '../ui/layout';
import { Empty, Loading, LoadMore, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Labels } from '../ui/values';
import { AccountBadges } from './account-badges';
import { BalanceList } from './balance-list';

const PAGE_SIZE = 100;
const EMPTY_TITLES: Readonly<Record<string, string>> = {
  overdrawn: 'No overdrawn accounts found',
  unswept: 'No expired grants with money found',
};

const LIST_COLUMNS: readonly Column<Account>[] = [
  {
    title: 'Account',
    cell: (account) => (
      <>
        <AccountLink name={account.name} /> <AccountBadges account={account} />
      </>
    ),
  },
  { title: 'Labels', isOptional: true, cell: ({ labels }) => <Labels labels={labels} page="accounts" /> },
  {
    title: 'Available',
    isNumber: true,
    isOptional: true,
    cell: ({ balance: { available }, ledger }) =>
      available === null ? <span class="muted">No limit</span> : <Amount value={available} ledger={ledger} />,
  },
];

type ListedAccount = Account & { readonly normalBalance: string };

async function loadAccounts(ledger: string, path: string, token: string) {
  const page = await getPage<Accounts>(path, token);
  const isDebitNormal = await loadDebitNormal(
    ledger,
    page.accounts.map(({ name }) => name),
  );
  const accounts = page.accounts.map((account): ListedAccount => ({
    ...account,
    normalBalance: onNormalSide(account.balance.posted, isDebitNormal(account.name)),
  }));
  return { ...page, accounts };
}

function columnsFor(accounts: readonly Account[]): readonly Column<ListedAccount>[] {
  const hasLabels = accounts.some(({ labels }) => Object.keys(labels).length > 0);
  return [
    ...LIST_COLUMNS.filter(({ title }) => hasLabels || title !== 'Labels'),
    {
      title: 'Balance',
      isNumber: true,
      cell: ({ normalBalance, ledger }) => <Amount value={normalBalance} ledger={ledger} />,
    },
  ];
}

export function AccountList({
  ledger,
  title,
  pageSize = PAGE_SIZE,
}: {
  ledger: string;
  title?: string;
  pageSize?: number;
}) {
  const { view, prefix, label } = useRoute().query;
  const overdrawn = view === 'overdrawn' || undefined;
  const unswept = view === 'unswept' || undefined;
  const filters = { ledger, prefix, overdrawn, unswept, ...labelParameters(label) };
  const path = apiPath(['accounts'], { ...filters, page_size: pageSize });
  const pages = usePageSource(
    path,
    (token) => loadAccounts(ledger, path, token),
    (page) => page.accounts,
    MAX_EMPTY_PAGES,
  );
  return (
    <Card title={title}>
      <Loading of={pages}>
        {({ items }) => (
          <Table
            label="Accounts"
            columns={columnsFor(items)}
            rows={items}
            hasRowLinks
            emptyState={<Empty title={EMPTY_TITLES[view ?? ''] ?? 'No accounts found'} />}
          />
        )}
      </Loading>
      <LoadMore loadMore={pages.loadMore} />
    </Card>
  );
}

function AccountTree({ ledger }: { ledger: string }) {
  const columns: Tree['columns'] = [
    { title: 'Type', isOptional: true, cell: ({ type }) => <span class="muted">{sentenceCase(type ?? '')}</span> },
    { title: 'Balance', isNumber: true, cell: ({ amount }) => <Amount value={amount} ledger={ledger} /> },
  ];
  const tree: Tree = {
    ledger,
    report: 'trial-balance',
    parameters: { by: 'posting' },
    columns,
    accountQuery: {},
    withUnused: true,
  };
  const topLevel = useLevels(tree);
  // Fall back to a plain list, which needs neither a projection nor the permission to read the whole ledger.
  if (topLevel.error && !topLevel.value)
    return (
      <>
        <Notice tone="info">
          {isForbidden(topLevel.error)
            ? 'These are the accounts that you may read. The tree with totals needs the permission to read the whole ledger.'
            : `The tree with totals is not available. ${topLevel.error.message}`}
        </Notice>
        <AccountList ledger={ledger} />
      </>
    );
  return (
    <>
      <Card>
        <Loading of={topLevel}>
          {(levels) =>
            levels.top.rows.length === 0 ? (
              <Empty title={`No accounts in ${ledger} yet`} />
            ) : (
              <TreeTable tree={tree} label="Accounts">
                <TreeRows tree={tree} levels={levels} />
              </TreeTable>
            )
          }
        </Loading>
      </Card>
      <p class="muted">
        Assets and expenses are debits minus credits. All other balances, and groups of several types, are credits minus
        debits.
      </p>
    </>
  );
}

export function AccountsPage() {
  const { view, prefix, label } = useRoute().query;
  const isOverdrawn = view === 'overdrawn';
  const isUnswept = view === 'unswept';
  const isByBalance = view === 'balances';
  const hasOwnButton = isOverdrawn || isUnswept || isByBalance;
  const isList = view === 'list' || hasOwnButton || prefix !== undefined || label !== undefined;
  return (
    <LedgerPage title="Accounts" actions={(ledger) => <OpenAccount ledger={ledger} />}>
      {(ledger) => (
        <>
          <div class="filters compact">
            <div class="segments" role="group" aria-label="View">
              <button aria-pressed={!isList} onClick={() => setQuery({ view: '', prefix: '', label: '' })}>
                Tree
              </button>
              <button aria-pressed={isList && !hasOwnButton} onClick={() => setQuery({ view: 'list' })}>
                List
              </button>
              <button aria-pressed={isByBalance} onClick={() => setQuery({ view: 'balances' })}>
                By balance
              </button>
              <button aria-pressed={isOverdrawn} onClick={() => setQuery({ view: 'overdrawn' })}>
                Overdrawn
              </button>
              <button aria-pressed={isUnswept} onClick={() => setQuery({ view: 'unswept' })}>
                Unswept
              </button>
            </div>
            <Filter label="Name begins with" name="prefix" />
            <Filter label="Label" name="label" placeholder="key=value" />
          </div>
          {isUnswept && (
            <p class="muted">
              These grants have expired and still have money. <SweepAdvice />
            </p>
          )}
          {isByBalance && <BalanceList ledger={ledger} />}
          {!isByBalance && (isList ? <AccountList ledger={ledger} /> : <AccountTree ledger={ledger} />)}
        </>
      )}
    </LedgerPage>
  );
}
