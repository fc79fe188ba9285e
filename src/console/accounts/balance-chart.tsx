import { apiPath, get } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Entry, type Statement } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { onNormalSide } from '../books/account-signs';
import { formatAmount } from '../format/money';
import { Chart } from '../ui/chart';
import { Empty, Loading } from '../ui/states';
import { type TimeBasis, timeBy } from './other-basis-notice';
import { zoneParameter } from '../format/time-zone';

/** The number of balances in the chart if the range has more than one page of entries. */
const SAMPLE_COUNT = 30;
/** Each sample takes a request, so they are not read again for each new entry. */
const SAMPLE_REFRESH_MS = 60_000;

type Point = readonly [ms: number, balance: string | null];

function pointOf(entry: Entry, by: TimeBasis): Point {
  return [timeBy(by, entry) / 1_000, entry.balance];
}

async function samplePoints({ account, entries }: Statement, from: string, by: TimeBasis): Promise<Point[]> {
  const oldestEntryPage = await get<Statement>(
    apiPath(['accounts', account, 'statement'], { by, from, ...zoneParameter(), page_size: 1 }),
  );
  const newestPoint = pointOf(entries[0]!, by);
  const start = pointOf(oldestEntryPage.entries[0] ?? entries[0]!, by)[0];
  const times = Array.from({ length: SAMPLE_COUNT }, (_, i) =>
    Math.ceil(start + ((newestPoint[0] - start) * i) / SAMPLE_COUNT),
  );
  return inParallel(times, async (ms): Promise<Point> => {
    const query = { by, at: new Date(ms).toISOString(), consistency: 'stale' };
    return [ms, (await get<{ posted: string }>(apiPath(['accounts', account, 'balance'], query))).posted];
  });
}

interface BalanceChartProps {
  readonly page: Statement;
  readonly entries: readonly Entry[];
  readonly from: string;
  readonly by: TimeBasis;
  readonly isDebitNormal: boolean;
}

/**
 * Charts the balance. If `entries` contains every entry of the range, the chart is exact. Otherwise the chart is drawn
 * from samples.
 */
export function BalanceChart({ page, entries, from, by, isDebitNormal }: BalanceChartProps) {
  const isComplete = page.next_page_token === '';
  const samples = useAsync(
    `${from} ${by} ${isComplete}`,
    async () => (isComplete || entries.length === 0 ? [] : samplePoints({ ...page, entries }, from, by)),
    SAMPLE_REFRESH_MS,
  );
  const known = (isComplete ? entries : entries.slice(0, 1)).map((entry) => pointOf(entry, by)).reverse();
  const points = isComplete
    ? { value: known, error: undefined }
    : { ...samples, value: samples.value && [...samples.value, ...known] };
  if (entries.length < 2) return <Empty title="Too few entries for a chart" />;
  return (
    <Loading of={points}>
      {(found) => (
        <Chart
          label="Balance over time"
          shape={isComplete ? 'steps' : 'area'}
          times={found.map(([ms]) => ms)}
          series={[
            { name: 'Balance', values: found.map(([, balance]) => balance && onNormalSide(balance, isDebitNormal)) },
          ]}
          format={(value) => `${formatAmount(value)} ${page.ledger}`}
        />
      )}
    </Loading>
  );
}
