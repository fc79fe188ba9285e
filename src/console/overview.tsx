import { Chart, type Line } from './chart';
import { writeLatencyMs } from './latency';
import { type Sample, type MonitorState } from './samples';
import { type Cluster } from './api-types';
import { Table } from './table';

const GIBIBYTE = 2 ** 30;
const formatMs = (value: number): string => `${value.toFixed(1)} ms`;

export function Overview({ samples }: MonitorState) {
  const cluster = samples.findLast((sample) => sample.cluster)?.cluster;
  if (!cluster) return <p>Loading…</p>;
  const gaps = samples.filter((sample, at) => !sample.cluster && samples[at - 1]?.cluster).length;
  const shared = { times: samples.map(({ time }) => time), gaps };
  const line = (value: (sample: Sample, before: Sample | undefined) => number | undefined, name = ''): Line => ({
    name,
    values: samples.map((sample, at) => value(sample, samples[at - 1]) ?? null),
  });
  const linePerNode = (value: (node: Cluster, sample: Sample) => number | undefined): Line[] =>
    cluster.members.map(({ name }) =>
      line((sample) => {
        const node = sample.nodes.find((one) => one.node.name === name);
        return node && value(node, sample);
      }, name),
    );
  return (
    <>
      <h1>Overview</h1>
      <p>{summaryOf(cluster)}</p>
      <Warnings cluster={cluster} />
      <div class="charts">
        <Chart title="Records a second" {...shared} lines={[line(recordsPerSecond)]} />
        <Chart
          title="Write latency"
          {...shared}
          lines={[
            line((sample, before) => writeLatencyMs(sample, before, 0.5), 'median'),
            line((sample, before) => writeLatencyMs(sample, before, 0.99), 'p99'),
          ]}
          format={formatMs}
        />
        <Chart title="Linearizable read latency" {...shared} lines={[line(({ readMs }) => readMs)]} format={formatMs} />
        <Chart title="Entries still to apply" {...shared} lines={linePerNode(entriesBehind)} />
        <Chart
          title="Free disk space"
          {...shared}
          lines={linePerNode(({ disk }) => disk?.free_bytes)}
          format={(value) => `${(value / GIBIBYTE).toFixed(1)} GiB`}
        />
      </div>
      <Table
        caption="Nodes"
        head={['Name', 'Role', 'State', 'Address']}
        rows={cluster.members.map((member) => [
          member.name,
          member.is_leader ? 'leads' : member.suffrage,
          member.liveness,
          member.rpc_addr,
        ])}
      />
    </>
  );
}

function summaryOf({ leader, node, projection }: Cluster): string {
  const rows = projection.state === 'off' ? '' : ` Rows in Postgres: ${projection.lag_records} records behind.`;
  return `${leader === null ? 'No node leads' : `${leader} leads`}; this page is from ${node.name}.${rows}`;
}

/** Warns about conditions that stop writes or soon could. Writes need a majority of the voters. */
function Warnings({ cluster: { members, disk, leader } }: { cluster: Cluster }) {
  const voters = members.filter(({ suffrage }) => suffrage === 'voter');
  const alive = voters.filter(({ liveness }) => liveness === 'alive').length;
  const majority = Math.floor(voters.length / 2) + 1;
  const warnings = [
    ...(leader === null ? ['No node leads, so nothing can be written.'] : []),
    ...(voters.length > 1 && alive === majority ? ['If one more node is lost, writes stop.'] : []),
    ...(disk?.full ? ['The disk of this node is full.'] : []),
  ];
  return (
    <>
      {warnings.map((warning) => (
        <p key={warning} role="alert" class="warning">
          {warning}
        </p>
      ))}
    </>
  );
}

function recordsPerSecond(sample: Sample, before: Sample | undefined): number | undefined {
  const [current, previous] = [sample.cluster?.groups[0]?.next_offset, before?.cluster?.groups[0]?.next_offset];
  if (before === undefined || current === undefined || previous === undefined) return undefined;
  return Math.max(0, Math.round((current - previous) / (sample.time - before.time)));
}

/** Returns how many entries the node has yet to apply, relative to the highest commit index of any node. */
function entriesBehind(node: Cluster, { nodes }: Sample): number | undefined {
  const own = node.groups[0];
  return own && Math.max(...nodes.map(({ groups }) => groups[0]?.commit_index ?? 0)) - own.applied_index;
}
