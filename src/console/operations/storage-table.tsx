/** Shows the projection, the archive and the disk of each node. */
import { type ClusterState } from '../api/cluster-monitor';
import { type Cluster } from '../api/types';
import { countWithNoun, formatBytes, formatCount, sentenceCase } from '../format/text';
import { type Column, Table } from '../ui/table';
import { Badge, Time } from '../ui/values';

/**
 * Shows the state and the lag of a background task.
 * @param state `off`, `starting`, `running`, or a problem and its reason, such as `failing: …`
 */
function Progress({ state, lag }: { state: string; lag: string }) {
  const [name = '', ...reason] = state.split(': ');
  if (name === 'off') return <span class="muted">Off</span>;
  return (
    <>
      <Badge tone={reason.length > 0 ? 'bad' : name === 'running' ? 'good' : 'neutral'}>{sentenceCase(name)}</Badge>
      <small>{[`${lag} behind`, reason.join(': ')].filter(Boolean).join('. ')}</small>
    </>
  );
}

function Snapshot({ snapshot }: { snapshot: Cluster['groups'][number]['snapshot'] | undefined }) {
  if (!snapshot) return <span class="muted">None</span>;
  return (
    <>
      <Time micros={snapshot.time} />
      <small>{formatBytes(snapshot.bytes)}</small>
    </>
  );
}

const COLUMNS: readonly Column<Cluster>[] = [
  { title: 'Node', cell: ({ node }) => <span class="node">{node.name}</span> },
  {
    title: 'Archive',
    cell: ({ archive }) => (
      <Progress state={archive.state} lag={`${formatCount(Math.round(archive.lag_ms / 1_000))} s`} />
    ),
  },
  {
    title: 'Projection',
    cell: ({ projection }) => (
      <Progress state={projection.state} lag={countWithNoun(projection.lag_records, 'record')} />
    ),
  },
  { title: 'Newest snapshot', isOptional: true, cell: ({ groups }) => <Snapshot snapshot={groups[0]?.snapshot} /> },
  {
    title: 'Free disk space',
    isNumber: true,
    isOptional: true,
    cell: ({ disk }) => disk && formatBytes(disk.free_bytes),
  },
];

export function StorageTable({ state: { nodes } }: { state: ClusterState }) {
  const rows = [...nodes.values()].flatMap(({ cluster, isAnswering }) => (isAnswering ? [cluster] : []));
  rows.sort((a, b) => a.node.name.localeCompare(b.node.name));
  return <Table label="Storage" columns={COLUMNS} rows={rows} />;
}
