import { NewPayment } from '../actions/new-payment';
import { apiPath } from '../api/http';
import { type Transfer, type TransferPage } from '../api/types';
import { getPage, MAX_EMPTY_PAGES, usePageSource } from '../api/use-pages';
import { parseAmount } from '../format/money';
import { sentenceCase } from '../format/text';
import { dayAfter } from '../format/time';
import { type Route, useRoute } from '../shell/router';
import { Filter, labelParameters, SelectFilter } from '../ui/fields';
import { FilterGroup } from '../ui/filters';
import { Card, Page } from '../ui/layout';
import { Empty, Loading, LoadMore, TaskButton } from '../ui/states';
import { getPageByTotal } from './amount-search';
import { EXPLANATIONS } from './refusal';
import { getPageWithRefusedLegs } from './refused-legs';
import { TransactionTable } from './transaction-table';
import { exportTransfers } from './transfer-export';
import { distinct, KIND_NAMES } from './transfer-groups';
import { shownZone, zoneParameter } from '../format/time-zone';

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
  const range = {
    by: 'effective',
    newest_first: true,
    from,
    to: dayAfter(to),
    ...zoneParameter(),
    page_size: pageSize,
  };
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

/** Converts typed amounts to the API's notation. A currency after an amount selects the ledger, unless one is chosen. */
function withPlainAmounts(query: Route['query']): Route['query'] {
  const filters = { ...query };
  for (const name of ['min', 'max']) {
    const text = query[name];
    if (!text) continue;
    const parsed = parseAmount(text);
    if (!parsed) throw new Error(`"${text}" is not an amount. Write it like 1250.50.`);
    filters[name] = parsed.amount;
    if (parsed.ledger !== undefined) filters['ledger'] ??= parsed.ledger;
  }
  return filters;
}

/** Loads a page in which refused transactions are whole. That takes more requests only if a filter can split them. */
function getListPage(filters: Route['query'], pageSize: number, token: string): Promise<TransferPage> {
  const { result = 'refused', ...others } = filters;
  const maySplit = result !== 'refused' || Object.keys(others).length > 0;
  const path = transfersPath(filters, pageSize);
  return maySplit ? getPageWithRefusedLegs(path, token) : getPage(path, token);
}

function pageLoader(query: Route['query'], purpose: 'list' | 'export'): (token: string) => Promise<TransferPage> {
  return async (token) => {
    const filters = withPlainAmounts(query);
    const { min = '', max = '', ...others } = filters;
    if (searchesTotals(filters))
      return getPageByTotal((next) => getListPage(others, EXPORT_PAGE_SIZE, next), token, min, max);
    if (purpose === 'list') return getListPage(filters, PAGE_SIZE, token);
    return getPage<TransferPage>(transfersPath(filters, EXPORT_PAGE_SIZE), token);
  };
}

function matchesOf({ kind }: Route['query'], { transfers }: TransferPage): readonly Transfer[] {
  return kind === OPEN_HOLDS_FILTER ? transfers.filter(({ hold }) => hold?.status === 'pending') : transfers;
}

function Filters() {
  const { result = '', ledger, ...others } = useRoute().query;
  const reasons = distinct([...Object.keys(EXPLANATIONS), result]).filter(
    (name) => !['', 'ok', 'refused'].includes(name),
  );
  const results = [
    ['', 'All'],
    ['ok', 'Accepted'],
    ['refused', 'Refused'],
    ...reasons.map((name) => [name, sentenceCase(name)] as const),
  ] as const;
  return (
    <FilterGroup>
      <SelectFilter label="Result" name="result" options={results} />
      <SelectFilter
        label="Kind"
        name="kind"
        options={[['', 'All'], ...Object.entries(KIND_NAMES), [OPEN_HOLDS_FILTER, 'Open hold']]}
      />
      <Filter label={`From date (${shownZone()})`} name="from" type="date" />
      <Filter label={`To date (${shownZone()})`} name="to" type="date" />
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
    </FilterGroup>
  );
}

export function TransactionsPage() {
  const { query } = useRoute();
  const itemsOf = (page: TransferPage): readonly Transfer[] => matchesOf(query, page);
  const pages = usePageSource(JSON.stringify(query), pageLoader(query, 'list'), itemsOf, MAX_EMPTY_PAGES);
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
      <TaskButton run={() => exportTransfers(pageLoader(query, 'export'), itemsOf)}>Export CSV</TaskButton>
      <NewPayment />
    </>
  );
  return (
    <Page title="Transactions" actions={actions}>
      <Filters />
      {(isByTotal ? ['account'] : ['account', 'min', 'max']).some((name) => name in query) && (
        <p class="muted">
          Filters apply to single transfers, so each row sums only the matching transfers of its transaction. A refused
          transaction shows all that was requested.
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
