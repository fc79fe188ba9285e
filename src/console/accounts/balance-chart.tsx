import { apiPath, get } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Entry, type Statement } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { formatAmount } from '../format/money';
import { Chart } from '../ui/chart';
import { Empty, Loading } from '../ui/states';

/** The number of balances in the chart if the range has more than one page of entries. */
const SAMPLE_COUNT = 30;

type Point = readonly [ms: number, balance: string | null];

function pointOf({ effective_time: micros, balance }: Entry): Point {
  return [micros / 1_000, balance];
}

async function samplePoints({ account, entries }: Statement, from: string): Promise<Point[]> {
  const oldestEntryPage = await get<Statement>(
    apiPath(['accounts', account, 'statement'], { by: 'effective', from, page_size: 1 }),
  );
  const newestPoint = pointOf(entries[0]!);
  const start = (oldestEntryPage.entries[0]?.effective_time ?? 0) / 1_000;
  const times = Array.from({ length: SAMPLE_COUNT }, (_, i) =>
    Math.ceil(start + ((newestPoint[0] - start) * i) / SAMPLE_COUNT),
  );
  const points = await inParallel(times, async (ms): Promise<Point> => {
    const query = { by: 'effective', at: new Date(ms).toISOString(), consistency: 'stale' };
    return [ms, (await get<{ posted: string }>(apiPath(['accounts', account, 'balance'], query))).posted];
  });
  return [...points, newestPoint];
}

/**
 * Charts the balance. If `entries` contains every entry of the range, the chart is exact. Otherwise the chart is drawn
 * from samples.
 */
export function BalanceChart({ page, entries, from }: { page: Statement; entries: readonly Entry[]; from: string }) {
  const isComplete = page.next_page_token === '';
  const points = useAsync(`${from} ${entries[0]?.offset} ${isComplete}`, async () =>
    isComplete ? entries.map(pointOf).reverse() : samplePoints({ ...page, entries }, from),
  );
  if (entries.length < 2) return <Empty title="Too few entries for a chart" />;
  return (
    <Loading of={points}>
      {(found) => (
        <Chart
          label="Balance over time"
          shape={isComplete ? 'steps' : 'area'}
          times={found.map(([ms]) => ms)}
          series={[{ name: 'Balance', values: found.map(([, balance]) => balance) }]}
          format={(value) => `${formatAmount(value)} ${page.ledger}`}
        />
      )}
    </Loading>
  );
}
