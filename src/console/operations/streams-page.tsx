import { clusterState } from '../api/cluster-monitor';
import { apiPath, get } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { useStore } from '../api/store';
import { type Consumers, type Sagas, type StreamDescription, type Streams } from '../api/types';
import { useAccess } from '../api/use-access';
import { useAsync, useLoaded } from '../api/use-loaded';
import { formatCount, sentenceCase } from '../format/text';
import { link } from '../shell/router';
import { Card, Page } from '../ui/layout';
import { Empty, Loading } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { Amount, Badge, Id, Time } from '../ui/values';
import { ConsumerTable } from './consumer-table';

const REFRESH_MS = 2_000;
/**
 * Each webhook reads the log as a consumer whose name has this prefix. The Webhooks page shows the lag of these
 * consumers.
 */
const WEBHOOK_PREFIX = 'webhook.';

const STREAM_COLUMNS: readonly Column<Streams['streams'][number]>[] = [
  { title: 'Stream', cell: ({ name }) => <a href={link(['streams', name])}>{name}</a> },
  { title: 'Created', isOptional: true, cell: ({ created_at: at }) => <Time micros={at} /> },
  { title: 'Partitions', isNumber: true, cell: ({ partitions }) => partitions },
];

const PARTITION_COLUMNS: readonly Column<StreamDescription['partitions'][number]>[] = [
  { title: 'Partition', cell: ({ partition }) => partition },
  { title: 'Leader', cell: ({ leader }) => leader ?? 'Unknown' },
  {
    title: 'Nodes',
    isOptional: true,
    cell: ({ members }) => (
      <span class="labels">
        {members.map((name) => (
          <Badge key={name} tone="neutral">
            {name}
          </Badge>
        ))}
      </span>
    ),
  },
  { title: 'Records', isNumber: true, cell: ({ next_offset: next }) => formatCount(next) },
];

const SAGA_COLUMNS: readonly Column<Sagas['sagas'][number]>[] = [
  { title: 'Transfer', cell: ({ id }) => <Id id={id} /> },
  { title: 'Status', cell: ({ status }) => <Badge tone="warning">{sentenceCase(status)}</Badge> },
  { title: 'Started', isOptional: true, cell: ({ started_at: at }) => <Time micros={at} /> },
  { title: 'Amount', isNumber: true, cell: ({ amount, ledger }) => <Amount value={amount} ledger={ledger} /> },
];

function CrossTransfers({ partitions }: { partitions: number }) {
  const paths = Array.from({ length: partitions }, (_, partition) => apiPath(['sagas'], { partition }));
  const loadedSagas = useAsync('sagas', () => inParallel(paths, get<Sagas>), REFRESH_MS);
  const title = 'Cross-partition transfers in progress';
  const rowsOf = (pages: readonly Sagas[]) =>
    pages.flatMap(({ sagas }) => sagas).filter(({ side }) => side === 'payer');
  return (
    <Card title={title}>
      <Loading of={loadedSagas}>
        {(pages) => (
          <LongTable
            label={title}
            columns={SAGA_COLUMNS}
            rows={rowsOf(pages)}
            emptyState={<Empty title="None in progress" />}
          />
        )}
      </Loading>
    </Card>
  );
}

export function StreamsPage() {
  const streams = useLoaded<Streams>(apiPath(['streams']), REFRESH_MS);
  const consumers = useLoaded<Consumers>(apiPath(['consumers']), REFRESH_MS);
  const partitions = useStore(clusterState).cluster?.ledger_partitions ?? 1;
  const { everywhere = [] } = useAccess() ?? {};
  const emptyState = (
    <Empty title="No streams">
      Create one with <code>ledger stream create</code>.
    </Empty>
  );
  return (
    <Page title="Streams">
      <Card title="Streams">
        <Loading of={streams}>
          {(loadedSagas) => (
            <LongTable
              label="Streams"
              columns={STREAM_COLUMNS}
              rows={loadedSagas.streams}
              hasRowLinks
              emptyState={emptyState}
            />
          )}
        </Loading>
      </Card>
      <Card title="Consumers of the ledger's log">
        <Loading of={consumers}>
          {({ positions }) => (
            <ConsumerTable positions={positions.filter(({ consumer }) => !consumer.startsWith(WEBHOOK_PREFIX))} />
          )}
        </Loading>
      </Card>
      {partitions > 1 && everywhere.includes('read') && <CrossTransfers partitions={partitions} />}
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
              <LongTable label="Partitions" columns={PARTITION_COLUMNS} rows={partitions} />
            </Card>
            <Card title="Consumers">
              <ConsumerTable positions={positions} />
            </Card>
          </>
        )}
      </Loading>
    </Page>
  );
}
