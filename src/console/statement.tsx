/** An account's statement and balance chart, optionally limited to a date range. */
import { useEffect, useState } from 'preact/hooks';
import { downloadPages, get } from './api';
import { Chart } from './chart';
import { ErrorAlert, useLoaded } from './loading';
import { type Account, type Entry, type Statement as Page } from './api-types';
import { AccountLink, Table, Time, TransferLink } from './table';

const PAGE_SIZE = 100;
/** Number of balance samples in the chart when the range has more than one page of entries. */
const SAMPLE_COUNT = 40;
const DAY_MS = 86_400_000;

interface DateRange {
  /** Dates such as `2026-01-31`, or empty for no limit. Both ends are inclusive. */
  readonly from: string;
  readonly to: string;
}

export function Statement({ account }: { account: Account }) {
  const [range, setRange] = useState<DateRange>({ from: '', to: '' });
  const accountPath = `/api/v1/accounts/${encodeURIComponent(account.name)}`;
  const filter = `&from=${range.from}&to=${range.to === '' ? '' : dayAfter(range.to)}`;
  const path = `${accountPath}/statement?newest_first=true&page_size=${PAGE_SIZE}${filter}`;
  const first = useLoaded<Page>(path, 2_000);
  const [extraPages, setExtraPages] = useState<{ path: string; pages: readonly Page[] }>({ path, pages: [] });
  const [error, setError] = useState<Error>();
  const [statusText, setStatusText] = useState('');
  if (!first.value) return <ErrorAlert error={first.error} retry={first.reload} />;
  const pages = extraPages.path === path ? extraPages.pages : [];
  const shown = pages.length > 0 ? pages : [first.value];
  const next = shown.at(-1)!.next_page_token;
  const loadMore = async (): Promise<void> => {
    // Keep the current first page from now on, so that it stays consistent with the pages that follow it.
    const page = await get<Page>(`${path}&page_token=${encodeURIComponent(next)}`);
    setExtraPages({ path, pages: [...shown, page] });
  };
  const save = (): Promise<void> =>
    downloadPages(`${accountPath}/statement?format=csv&page_size=1000${filter}`, `${account.name}.csv`, (count) =>
      setStatusText(`${count} pages…`),
    ).then(() => setStatusText('Saved.'));
  const change = (end: keyof DateRange) => (event: InputEvent) =>
    setRange({ ...range, [end]: (event.currentTarget as HTMLInputElement).value });
  return (
    <>
      <ErrorAlert error={error ?? first.error} retry={first.reload} />
      <p>
        <label>
          From <input type="date" value={range.from} onInput={change('from')} />
        </label>{' '}
        <label>
          to <input type="date" value={range.to} onInput={change('to')} />
        </label>
      </p>
      <Balance account={account} range={range} newest={first.value} />
      <Table
        caption="Statement, newest first"
        head={['Time', 'Transfer', 'Other account', 'Change#', 'Balance#']}
        rows={shown
          .flatMap(({ entries }) => entries)
          .map((entry) => [
            <Time micros={entry.timestamp} />,
            entry.request_id === null ? entry.kind : <TransferLink id={entry.request_id} />,
            <AccountLink name={entry.other_account} />,
            entry.change,
            entry.balance,
          ])}
      />
      <p class="actions">
        {next !== '' && <button onClick={() => void loadMore().catch(setError)}>More</button>}
        <button onClick={() => void save().catch(setError)}>Export as CSV</button>
        <span role="status">{statusText}</span>
      </p>
    </>
  );
}

interface Points {
  readonly times: readonly number[];
  readonly values: readonly (number | null)[];
}

interface BalanceProps {
  readonly account: Account;
  readonly range: DateRange;
  readonly newest: Page;
}

/** Charts the balance: exactly if all entries fit on one page, otherwise approximately from samples. */
function Balance({ account, range, newest }: BalanceProps) {
  const [points, setPoints] = useState<Points>({ times: [], values: [] });
  const hasAllEntries = newest.next_page_token === '';
  useEffect(() => {
    if (hasAllEntries) return undefined;
    let isMounted = true;
    void sampleBalances(account, range, () => isMounted).then((found) => {
      if (isMounted) setPoints(found);
    });
    return () => {
      isMounted = false;
    };
  }, [account.name, range, hasAllEntries]);
  const { times, values } = hasAllEntries ? pointsOf(newest.entries) : points;
  if (times.length < 2) return null;
  return (
    <Chart
      title="Balance"
      times={times}
      lines={[{ name: '', values }]}
      format={(value) => value.toFixed(2)}
      isStepped={hasAllEntries}
    />
  );
}

function pointsOf(entries: readonly Entry[]): Points {
  const oldestFirst = entries.toReversed();
  return {
    times: oldestFirst.map(({ timestamp }) => timestamp / 1_000_000),
    values: oldestFirst.map(({ balance }) => Number(balance)),
  };
}

/** Fetches the samples one at a time, so that the page's other requests are not queued behind them. */
async function sampleBalances(
  { name, opened_at }: Account,
  { from, to }: DateRange,
  isWanted: () => boolean,
): Promise<Points> {
  const opened = opened_at / 1_000;
  const start = Math.max(opened, from === '' ? 0 : Date.parse(from));
  const end = Math.min(Date.now(), to === '' ? Infinity : Date.parse(to) + DAY_MS);
  const times = Array.from({ length: SAMPLE_COUNT }, (_, i) => start + ((end - start) * (i + 1)) / SAMPLE_COUNT);
  const values: (number | null)[] = [];
  for (const time of times) {
    if (isWanted()) values.push(await balanceAt(name, time));
  }
  return { times: times.map((time) => time / 1_000), values };
}

/** Resolves to null if the request fails. The chart then has a gap, and the statement shows the error. */
async function balanceAt(name: string, time: number): Promise<number | null> {
  const at = new Date(time).toISOString();
  const path = `/api/v1/accounts/${encodeURIComponent(name)}/balance?consistency=stale&at=${at}`;
  return get<{ posted: string }>(path).then(
    ({ posted }) => Number(posted),
    () => null,
  );
}

function dayAfter(day: string): string {
  return new Date(Date.parse(day) + DAY_MS).toISOString().slice(0, 10);
}
