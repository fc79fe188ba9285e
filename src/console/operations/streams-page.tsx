import { clusterState } from '../api/cluster-monitor';
import { apiPath, get } from '../api/http';
import { useStore } from '../api/store';
import { type Consumers, type Sagas, type StreamDescription, type Streams } from '../api/types';
import { useAsync, useLoaded } from '../api/use-loaded';
import { formatCount, sentenceCase } from '../format/text';
import { link } from '../shell/router';
import { Card, Page } from '../ui/layout';
import { Empty, Loading } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Amount, Badge, Id, Time } from '../ui/values';

const REFRESH_MS = 2_000;

const STREAM_COLUMNS: readonly Column<Streams['streams'][number]>[] = [
  { title: 'Stream', cell: ({ name }) => <a href={link(['streams', name])}>{name}</a> },
  { title: 'Created', isOptional: true, cell: ({ created_at: at }) => <Time micros={at} /> },
  { title: 'Partitions', isNumber: true, cell: ({ partitions }) => partitions },
];

const PARTITION_COLUMNS: readonly Column<StreamDescription['partitions'][number]>[] = [
  { title: 'Partition', cell: ({ partition }) => partition },
  { title: 'Leader', cell: ({ leader }) => leader ?? 'Unknown' },
  { title: 'Nodes', isOptional: true, cell: ({ members }) => members.join(', ') },
  { title: 'Records', isNumber: true, cell: ({ next_offset: next }) => formatCount(next) },
];

const CONSUMER_COLUMNS: readonly Column<StreamDescription['positions'][number]>[] = [
  { title: 'Consumer', cell: ({ consumer }) => consumer },
  { title: 'Partition', isNumber: true, cell: ({ partition }) => partition },
  { title: 'Records behind', isNumber: true, cell: ({ lag }) => formatCount(lag) },
];

const SAGA_COLUMNS: readonly Column<Sagas['sagas'][number]>[] = [
  { title: 'Transfer', cell: ({ id }) => <Id id={id} /> },
  { title: 'Status', cell: ({ status }) => <Badge tone="warning">{sentenceCase(status)}</Badge> },
  { title: 'Started', isOptional: true, cell: ({ started_at: at }) => <Time micros={at} /> },
  { title: 'Amount', isNumber: true, cell: ({ amount, ledger }) => <Amount value={amount} ledger={ledger} /> },
];

const NO_CONSUMERS = <Empty title="No named consumers" />;

function CrossTransfers({ partitions }: { partitions: number }) {
  const load = (_: unknown, partition: number): Promise<Sagas> => get(apiPath(['sagas'], { partition }));
  const found = useAsync('sagas', () => Promise.all(Array.from({ length: partitions }, load)), REFRESH_MS);
  const title = 'Cross-partition transfers in progress';
  const rowsOf = (pages: readonly Sagas[]) =>
    pages.flatMap(({ sagas }) => sagas).filter(({ side }) => side === 'payer');
  return (
    <Card title={title}>
      <Loading of={found}>
        {(pages) => (
          <Table label={title} columns={SAGA_COLUMNS} rows={rowsOf(pages)} empty={<Empty title="None in progress" />} />
        )}
      </Loading>
    </Card>
  );
}

export function StreamsPage() {
  const streams = useLoaded<Streams>(apiPath(['streams']), REFRESH_MS);
  const consumers = useLoaded<Consumers>(apiPath(['consumers']), REFRESH_MS);
  const partitions = useStore(clusterState).cluster?.ledger_partitions ?? 1;
  const empty = (
    <Empty title="No streams">
      Create one with <code>ledger stream create</code>.
    </Empty>
  );
  return (
    <Page title="Streams">
      <Card title="Streams">
        <Loading of={streams}>
          {(found) => <Table label="Streams" columns={STREAM_COLUMNS} rows={found.streams} empty={empty} />}
        </Loading>
      </Card>
      <Card title="Consumers of the ledger's log">
        <Loading of={consumers}>
          {({ positions }) => (
            <Table label="Consumers" columns={CONSUMER_COLUMNS} rows={positions} empty={NO_CONSUMERS} />
          )}
        </Loading>
      </Card>
      {partitions > 1 && <CrossTransfers partitions={partitions} />}
    </Page>
  );
}

export function StreamPage({ name }: { name: string }) {
  const stream = useLoaded<StreamDescription>(apiPath(['streams', name]), REFRESH_MS);
  return (
    <Page title={name} above={<a href="#/streams">Streams</a>}>
      <Loading of={stream}>
        {({ partitions, positions }) => (
          <>
            <Card title="Partitions">
              <Table label="Partitions" columns={PARTITION_COLUMNS} rows={partitions} />
            </Card>
            <Card title="Consumers">
              <Table label="Consumers" columns={CONSUMER_COLUMNS} rows={positions} empty={NO_CONSUMERS} />
            </Card>
          </>
        )}
      </Loading>
    </Page>
  );
}
