import { useState } from 'preact/hooks';
import { NewPayment } from '../actions/new-payment';
import { apiPath } from '../api/http';
import { type Transfer, type TransferPage } from '../api/types';
import { getPage, MAX_EMPTY_PAGES, usePageSource } from '../api/use-pages';
import { sentenceCase } from '../format/text';
import { dayAfter } from '../format/time';
import { type Route, useRoute } from '../shell/router';
import { Filter, labelParameters, SelectFilter } from '../ui/fields';
import { focusAfterRender } from '../ui/focus';
import { Card, Page } from '../ui/layout';
import { Empty, Loading, LoadMore, TaskButton } from '../ui/states';
import { getPageByTotal } from './amount-search';
import { EXPLANATIONS } from './refusal';
import { TransactionTable } from './transaction-table';
import { exportTransfers } from './transfer-export';
import { distinct, KIND_NAMES } from './transfer-groups';

const PAGE_SIZE = 100;
const EXPORT_PAGE_SIZE = 1_000;
/**
 * A filter value that the API does not support. When this value is selected, the page requests all holds and leaves out
 * the holds that have ended.
 */
export const OPEN_HOLDS_FILTER = 'open';

/** Converts the filters in the page's URL to a request for transfers. */
export function transfersPath(filters: Route['query'], pageSize: number): string {
  const { from, to = '', account, label, kind, result = 'any', min, max, ledger } = filters;
  const range = { by: 'effective', newest_first: true, from, to: dayAfter(to), page_size: pageSize };
  return apiPath(['transfers'], {
    ...range,
    account,
    ledger,
    kind: kind === OPEN_HOLDS_FILTER ? 'pending' : kind,
    result,
    min_amount: min,
    max_amount: max,
    ...labelParameters(label),
  });
}

function searchesTotals({ min, max, amounts }: Route['query']): boolean {
  return amounts !== 'transfers' && (min ?? max) !== undefined;
}

function pageLoader(filters: Route['query'], pageSize: number): (token: string) => Promise<TransferPage> {
  const { min = '', max = '', ...others } = filters;
  return searchesTotals(filters)
    ? (token) => getPageByTotal(transfersPath(others, EXPORT_PAGE_SIZE), token, min, max)
    : (token) => getPage(transfersPath(filters, pageSize), token);
}

function matchesOf({ kind }: Route['query'], { transfers }: TransferPage): readonly Transfer[] {
  return kind === OPEN_HOLDS_FILTER ? transfers.filter(({ hold }) => hold?.status === 'pending') : transfers;
}

function Filters() {
  const { result = '', ledger, ...others } = useRoute().query;
  // The filters can be collapsed, because on a phone they would push the list off the screen.
  const [isCollapsed, setCollapsed] = useState(Object.keys(others).every((name) => name === 'kind'));
  const reasons = distinct([...Object.keys(EXPLANATIONS), result]).filter(
    (name) => !['', 'ok', 'refused'].includes(name),
  );
  const results = [
    ['', 'All'],
    ['ok', 'Accepted'],
    ['refused', 'Refused'],
    ...reasons.map((name) => [name, sentenceCase(name)] as const),
  ] as const;
  const expand = (): void => {
    setCollapsed(false);
    focusAfterRender(() => document.querySelector('.filters > :nth-child(3)'));
  };
  return (
    <>
      <div class={isCollapsed ? 'filters collapsed' : 'filters'} role="group" aria-label="Filters">
        <SelectFilter label="Result" name="result" options={results} />
        <SelectFilter
          label="Kind"
          name="kind"
          options={[['', 'All'], ...Object.entries(KIND_NAMES), [OPEN_HOLDS_FILTER, 'Open hold']]}
        />
        <Filter label="From date (UTC)" name="from" type="date" />
        <Filter label="To date (UTC)" name="to" type="date" />
        <Filter label="Account" name="account" placeholder="Name" isAccount />
        <Filter label="Label" name="label" placeholder="key=value" />
        <Filter label="Min. amount" name="min" />
        <Filter label="Max. amount" name="max" />
        {(others['min'] ?? others['max']) !== undefined && (
          <SelectFilter
            label="Compare with"
            name="amounts"
            options={[
              ['', 'Whole transactions'],
              ['transfers', 'Single transfers (faster)'],
            ]}
          />
        )}
        {ledger !== undefined && <Filter label="Ledger" name="ledger" />}
      </div>
      {isCollapsed && (
        <button class="plain phone-only" onClick={expand}>
          More filters
        </button>
      )}
    </>
  );
}

export function TransactionsPage() {
  const { query } = useRoute();
  const itemsOf = (page: TransferPage): readonly Transfer[] => matchesOf(query, page);
  const pages = usePageSource(JSON.stringify(query), pageLoader(query, PAGE_SIZE), itemsOf, MAX_EMPTY_PAGES);
  const isByTotal = searchesTotals(query);
  const isFiltered = Object.keys(query).length > 0;
  const emptyState = isFiltered ? (
    <Empty title="No transactions match these filters">
      {pages.loadMore && 'Older transactions have yet to be searched.'}
    </Empty>
  ) : (
    <Empty title="No transactions yet">Payments, holds and refunds will appear here.</Empty>
  );
  const actions = (
    <>
      {isFiltered && <a href="#/transactions">Clear filters</a>}
      <TaskButton run={() => exportTransfers(pageLoader(query, EXPORT_PAGE_SIZE), itemsOf)}>Export CSV</TaskButton>
      <NewPayment />
    </>
  );
  return (
    <Page title="Transactions" actions={actions}>
      <Filters />
      {(isByTotal ? ['account'] : ['account', 'min', 'max']).some((name) => name in query) && (
        <p class="muted">
          Filters apply to single transfers, so each row sums only the matching transfers of its transaction.
        </p>
      )}
      <Card>
        <Loading of={pages}>
          {({ items }) => (
            <TransactionTable
              label="Transactions"
              transfers={items}
              hasMore={!isByTotal && pages.loadMore !== undefined}
              emptyState={emptyState}
            />
          )}
        </Loading>
        <LoadMore loadMore={pages.loadMore} />
      </Card>
    </Page>
  );
}
