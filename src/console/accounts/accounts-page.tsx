import { OpenAccount } from '../actions/account-actions';
import { apiPath, isForbidden } from '../api/http';
import { type Account, type Accounts } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { usePages } from '../api/use-pages';
import { type IsDebitNormal, loadDebitNormal, onNormalSide } from '../books/account-signs';
import { loadLevel, type Tree, TreeRows, TreeTable } from '../books/name-tree';
import { sentenceCase } from '../format/text';
import { LedgerPage } from '../shell/ledger-choice';
import { setQuery, useRoute } from '../shell/router';
import { Filter, labelParameters } from '../ui/fields';
import { Card } from '../ui/layout';
import { Empty, Loading, LoadMore, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Labels } from '../ui/values';
import { AccountBadges } from './account-badges';

const PAGE_SIZE = 100;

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

function columnsFor(accounts: readonly Account[], isDebitNormal: IsDebitNormal): readonly Column<Account>[] {
  const hasLabels = accounts.some(({ labels }) => Object.keys(labels).length > 0);
  return [
    ...LIST_COLUMNS.filter(({ title }) => hasLabels || title !== 'Labels'),
    {
      title: 'Balance',
      isNumber: true,
      cell: ({ name, balance, ledger }) => (
        <Amount value={onNormalSide(balance.posted, isDebitNormal(name))} ledger={ledger} />
      ),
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
  const pages = usePages(
    apiPath(['accounts'], { ledger, prefix, overdrawn, page_size: pageSize, ...labelParameters(label) }),
    (page: Accounts) => page.accounts,
  );
  const signs = useAsync(ledger, () => loadDebitNormal(ledger));
  return (
    <Card title={title}>
      <Loading of={pages}>
        {({ items }) => (
          <Loading of={signs}>
            {(isDebitNormal) => (
              <Table
                label="Accounts"
                columns={columnsFor(items, isDebitNormal)}
                rows={items}
                hasRowLinks
                emptyState={<Empty title={overdrawn ? 'No overdrawn accounts found' : 'No accounts found'} />}
              />
            )}
          </Loading>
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
  const topLevel = useAsync(ledger, () => loadLevel(tree, ''));
  // Fall back to a plain list, which needs neither a projection nor the permission to read the whole ledger.
  if (topLevel.error)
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
          {(level) =>
            level.rows.length === 0 ? (
              <Empty title={`No accounts in ${ledger} yet`} />
            ) : (
              <TreeTable tree={tree} label="Accounts">
                <TreeRows tree={tree} level={level} />
              </TreeTable>
            )
          }
        </Loading>
      </Card>
      <p class="muted">Balances are credits minus debits, so assets and expenses are negative.</p>
    </>
  );
}

export function AccountsPage() {
  const { view, prefix, label } = useRoute().query;
  const isOverdrawn = view === 'overdrawn';
  const isList = view === 'list' || isOverdrawn || prefix !== undefined || label !== undefined;
  return (
    <LedgerPage title="Accounts" actions={(ledger) => <OpenAccount ledger={ledger} />}>
      {(ledger) => (
        <>
          <div class="filters compact">
            <div class="segments" role="group" aria-label="View">
              <button aria-pressed={!isList} onClick={() => setQuery({ view: '', prefix: '', label: '' })}>
                Tree
              </button>
              <button aria-pressed={isList && !isOverdrawn} onClick={() => setQuery({ view: 'list' })}>
                List
              </button>
              <button aria-pressed={isOverdrawn} onClick={() => setQuery({ view: 'overdrawn' })}>
                Overdrawn
              </button>
            </div>
            <Filter label="Name begins with" name="prefix" />
            <Filter label="Label" name="label" placeholder="key=value" />
          </div>
          {isList ? <AccountList ledger={ledger} /> : <AccountTree ledger={ledger} />}
        </>
      )}
    </LedgerPage>
  );
}
