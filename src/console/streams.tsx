import { Loading, useLoaded } from './loading';
import { type Cluster, type Streams } from './api-types';
import { Table, Time } from './table';

interface Description {
  readonly partitions: readonly {
    readonly partition: number;
    readonly leader: string;
    readonly members: readonly string[];
    readonly next_offset: number;
  }[];
  readonly positions?: readonly { readonly consumer: string; readonly partition: number; readonly lag: number }[];
}

interface Sagas {
  readonly sagas: readonly { readonly id: string; readonly status: string; readonly amount: string }[];
}

export function StreamList({ cluster }: { cluster: Cluster }) {
  const streams = useLoaded<Streams>('/api/v1/streams', 2_000);
  const sagas = useLoaded<Sagas>('/api/v1/sagas', 2_000);
  return (
    <>
      <h1>Streams and partitions</h1>
      <Loading of={streams}>
        {({ streams: found }) => (
          <Table
            caption="Streams"
            head={['Name', 'Partitions#', 'Created']}
            rows={found.map(({ name, partitions, created_at }) => [
              <a href={`#/streams/${encodeURIComponent(name)}`}>{name}</a>,
              partitions,
              <Time micros={created_at} />,
            ])}
          />
        )}
      </Loading>
      <Table
        caption="Raft groups on this node"
        head={['Group#', 'Role', 'Leader', 'Term#', 'Records#']}
        rows={cluster.groups.map((one) => [one.group, one.role, one.leader, one.term, one.next_offset])}
      />
      <Loading of={sagas}>
        {({ sagas: found }) => (
          <Table
            caption="Cross-partition transfers in progress"
            head={['Id', 'Status', 'Amount#']}
            rows={found.map(({ id, status, amount }) => [id, status, amount])}
            empty="None."
          />
        )}
      </Loading>
    </>
  );
}

export function StreamView({ name }: { name: string }) {
  const stream = useLoaded<Description>(`/api/v1/streams/${encodeURIComponent(name)}`, 2_000);
  return (
    <>
      <h1>{name}</h1>
      <Loading of={stream}>
        {({ partitions, positions = [] }) => (
          <>
            <Table
              caption="Partitions"
              head={['Partition#', 'Leader', 'Nodes', 'Records#']}
              rows={partitions.map((one) => [one.partition, one.leader, one.members.join(', '), one.next_offset])}
            />
            <Table
              caption="Consumers"
              head={['Consumer', 'Partition#', 'Records behind#']}
              rows={positions.map(({ consumer, partition, lag }) => [consumer, partition, lag])}
            />
          </>
        )}
      </Loading>
    </>
  );
}
