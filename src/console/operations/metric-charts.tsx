import { clusterState } from '../api/cluster-monitor';
import { apiPath, getFrom } from '../api/http';
import { type MetricsHistory } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { formatCount } from '../format/text';
import { Chart } from '../ui/chart';
import { Card } from '../ui/layout';
import { Empty, Loading } from '../ui/states';
import { sampleTimes } from './sample-times';

const REFRESH_MS = 5_000;

type Sample = MetricsHistory['samples'][number];

const CHARTS: readonly (readonly [title: string, field: keyof Sample, format: (value: number) => string])[] = [
  ['Records per second', 'records_per_second', formatCount],
  ['Median write time in ms', 'write_p50_ms', (value) => `${value.toFixed(1)} ms`],
  ['p99 write time in ms', 'write_p99_ms', (value) => `${value.toFixed(1)} ms`],
  ['Entries still to apply', 'unapplied_entries', formatCount],
  ['Records not yet in Postgres', 'projection_lag_records', formatCount],
  ['Free disk space in GiB', 'free_bytes', (value) => `${value.toFixed(1)} GiB`],
];

function valueOf(sample: Sample | undefined, field: keyof Sample): number | null {
  const value = sample?.[field] ?? null;
  return value !== null && field === 'free_bytes' ? value / 2 ** 30 : value;
}

/**
 * Loads the metrics history of each node. A node that does not answer is left out of the charts. The table of nodes
 * reports such a node.
 */
async function loadHistories(): Promise<MetricsHistory[]> {
  const urls = [...clusterState.value.nodes.values()].filter(({ isAnswering }) => isAnswering).map(({ url }) => url);
  const answers = await Promise.allSettled(
    urls.map((url) => getFrom<MetricsHistory>(url, apiPath(['cluster', 'history']), REFRESH_MS)),
  );
  const fetchedHistories = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  if (fetchedHistories.length === 0 && answers[0]?.status === 'rejected') throw answers[0].reason;
  return fetchedHistories.sort((a, b) => a.node.localeCompare(b.node));
}

function Charts({ histories }: { histories: readonly MetricsHistory[] }) {
  // All nodes round their sample times in the same way, so that the samples line up.
  const times = sampleTimes(histories.flatMap(({ samples }) => samples.map(({ time }) => time)));
  if (times.length < 2)
    return (
      <Card>
        <Empty title="Collecting metrics">The first values appear a few seconds after a node has started.</Empty>
      </Card>
    );
  const nodeSamplesByTime = histories.map(({ node, samples }) => ({
    node,
    samples: new Map(samples.map((sample) => [sample.time, sample])),
  }));
  return (
    <div class="charts">
      {CHARTS.map(([title, field, format]) => {
        const series = nodeSamplesByTime.map(({ node, samples }) => ({
          name: node,
          values: times.map((time) => valueOf(samples.get(time), field)),
        }));
        const isEmpty = series.every(({ values }) => values.every((value) => value === null));
        if (isEmpty && field === 'projection_lag_records') return null;
        return (
          <Card key={field} title={title}>
            {isEmpty ? (
              <Empty title="No values in the last hour" />
            ) : (
              <Chart
                label={title}
                height={140}
                times={times.map((time) => time / 1_000)}
                series={series}
                format={(value) => format(Number(value))}
              />
            )}
          </Card>
        );
      })}
    </div>
  );
}

/** Charts the metrics of the last hour. Each node keeps these metrics in memory. */
export function MetricCharts() {
  const histories = useAsync('metrics', loadHistories, REFRESH_MS);
  return <Loading of={histories}>{(fetchedHistories) => <Charts histories={fetchedHistories} />}</Loading>;
}
