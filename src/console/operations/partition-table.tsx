/** Shows which nodes have each partition of the ledger. The partitions of a stream are on the stream's page. */
import { type ClusterState } from '../api/cluster-monitor';
import { type Cluster } from '../api/types';
import { formatCount } from '../format/text';
import { Empty } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { Badge } from '../ui/values';
import { nextOffsetOf, nodeStatus } from './health';

/** Shows a node's name and, if the node has a problem, the problem. */
function NodeBadge({ state, name }: { state: ClusterState; name: string }) {
  const member = state.cluster?.members.find((candidate) => candidate.name === name);
  const status = member && nodeStatus(state, member);
  if (status?.tone !== 'bad' && status?.tone !== 'warning') return <Badge tone="neutral">{name}</Badge>;
  return (
    <Badge tone={status.tone}>
      {name}: {status.text.toLowerCase()}
    </Badge>
  );
}

export function PartitionTable({ state }: { state: ClusterState }) {
  const columns: Column<Cluster['partitions'][number]>[] = [
    { title: 'Partition', cell: ({ partition }) => partition },
    {
      title: 'Leader',
      cell: ({ leader }) =>
        leader === null ? <Badge tone="warning">Unknown</Badge> : <span class="node">{leader}</span>,
    },
    {
      title: 'Nodes',
      cell: ({ nodes, moving }) => (
        <span class="labels">
          {nodes.toSorted().map((name) => (
            <NodeBadge key={name} state={state} name={name} />
          ))}
          {moving && <Badge tone="info">Moving</Badge>}
        </span>
      ),
    },
    {
      title: 'Records',
      isNumber: true,
      isOptional: true,
      cell: ({ partition }) => {
        const count = nextOffsetOf(state, partition);
        return count === undefined ? '–' : formatCount(count);
      },
    },
  ];
  return (
    <LongTable
      label="Partitions"
      columns={columns}
      rows={state.cluster?.partitions ?? []}
      emptyState={<Empty title="This node does not know the partitions yet" />}
    />
  );
}
