import { apiPath, get } from '../api/http';
import { type LedgerEvent } from '../api/types';
import { reloadAll } from '../api/use-loaded';
import { usePageSource } from '../api/use-pages';
import { DAY_MS } from '../format/time';
import { type Route, useRoute } from '../shell/router';
import { Filter, SelectFilter } from '../ui/fields';
import { FilterGroup } from '../ui/filters';
import { Card, Page } from '../ui/layout';
import { Empty, Loading, LoadMore } from '../ui/states';
import { Table } from '../ui/table';
import { EVENT_COLUMNS } from './event-columns';

const PAGE_SIZE = 50;
/** Each empty page means that the node has scanned its log for over a second. */
const MAX_EMPTY_PAGES = 5;

const PERIODS = [
  ['minutes', 'Last 5 minutes', 300_000],
  ['hour', 'Last hour', 3_600_000],
  ['', 'Last 24 hours', DAY_MS],
  ['month', 'Last 30 days', 30 * DAY_MS],
  ['all', 'The whole log', undefined],
] as const;

const MONEY_ACTIONS = [
  '*',
  'posted',
  'held',
  'captured',
  'adjusted',
  'voided',
  'expired',
  'reversed',
  'refused',
  'labelled',
];
const TYPES = [
  ...['transfer', 'transaction'].flatMap((kind) => MONEY_ACTIONS.map((action) => `${kind}.${action}`)),
  'account.opened',
  'account.updated',
  'period.closed',
];

interface EventPage {
  readonly events: readonly LedgerEvent[];
  readonly next_cursor: string;
  readonly has_more: boolean;
}

async function loadPage({ period = '', type, account }: Route['query'], after: string) {
  const periodMs = PERIODS.find(([name]) => name === period)?.[2];
  const start = periodMs ? { from_time: new Date(Date.now() - periodMs).toISOString() } : {};
  const page = await get<EventPage>(
    apiPath(['events'], { ...start, after, newest_first: 'true', type, account, page_size: PAGE_SIZE }),
  );
  return { events: page.events, next_page_token: page.has_more ? page.next_cursor : '' };
}

export function EventsPage() {
  const { query } = useRoute();
  const pages = usePageSource(
    JSON.stringify(query),
    (after) => loadPage(query, after),
    ({ events }) => events,
    MAX_EMPTY_PAGES,
  );
  const emptyState = <Empty title="No events found">{pages.loadMore && 'Older events have yet to be searched.'}</Empty>;
  return (
    <Page title="Events" actions={<button onClick={reloadAll}>Refresh</button>}>
      <FilterGroup look="compact">
        <SelectFilter label="Period" name="period" options={PERIODS.map(([name, title]) => [name, title])} />
        <SelectFilter label="Type" name="type" options={[['', 'All'], ...TYPES.map((type) => [type, type] as const)]} />
        <Filter label="Account" name="account" placeholder="Name" isAccount />
        <p class="muted range">Newest first</p>
      </FilterGroup>
      <Card>
        <Loading of={pages}>
          {({ items }) => (
            <Table label="Events" columns={EVENT_COLUMNS} rows={items} hasRowLinks emptyState={emptyState} />
          )}
        </Loading>
        <LoadMore loadMore={pages.loadMore} />
      </Card>
    </Page>
  );
}
