import { setMaxListeners } from 'node:events';
import { type MessagePort } from 'node:worker_threads';
import { Backoff } from '../platform/backoff';
import { systemRandom } from '../platform/environment';
import { messageOf } from '../platform/error-text';
import { DEFAULT_READ_CONNECTIONS, hasIndexConnection, pageConnections, slowConnections } from './connection-budget';
import { refuseOriginalsDatabase } from './copy-guard';
import { type Database, DATABASE_FULL_HINT, DatabaseFullError } from './database';
import { type ConversionOptions, convertFolder } from './embedded/conversion';
import { EmbeddedFolder } from './embedded/embedded-folder';
import { EmbeddedOpener } from './embedded/embedded-opener';
import { type NodeChannel, NodeLink } from './node-link';
import { HistoryRefusal, HistoryService } from './history/history-service';
import { EmbeddedHistory } from './history/embedded-history';
import { ServerHistory } from './history/server-history';
import { PostgresDatabase } from './postgres/postgres-database';
import { PostgresPool } from './postgres/postgres-pool';
import { SqlReaderWatch } from './history/sql-reader-watch';
import { Projector } from './projector';
import { ReadRefusedError } from './read-rows';
import { EmbeddedReadService, type ReadService, ServerReadService } from './read-service';
import { ORPHAN_GRACE_MS, projectedPartitions, type ProjectionConfig } from './protocol';
import { NamedSchema } from './schema/named-schema';
import { DatabaseMultiplexer } from './schema/database-multiplexer';
import { schemaOf, createUnionViews } from './schema/union-schema';
import { CONVERSION_REASON, type ProjectionStatus, sourceOf } from './source';

/** Bounds of the backoff between projector retries. */
const MIN_RETRY_MS = 250;
const MAX_RETRY_MS = 15_000;

/** Opens a connection that does not rewrite schema names. */
type Connect = () => Promise<Database>;

/**
 * Projects the node's batches and answers its reads, until the node asks it to stop or is gone.
 * @param watchControlPipe gets the port to which it must forward the messages of the control pipe
 */
export async function serveNode(channel: NodeChannel, watchControlPipe: (port: MessagePort) => void): Promise<void> {
  const stopController = new AbortController();
  let service: ReadService | undefined;
  const notReadyError = new ReadRefusedError('unavailable', 'The projection is being started; try again soon.');
  const link = new NodeLink(
    channel,
    () => stopController.abort(),
    (request, signal) => (service ? service.read(request, signal) : Promise.reject(notReadyError)),
  );
  channel.once('disconnect', () => stopController.abort());
  watchControlPipe(link.cancellations.sender);

  const config = await link.configuration;
  const { target } = config;
  const { signal } = stopController;
  if (target.kind === 'postgres') {
    const connect = async (): Promise<Database> =>
      refuseOriginalsDatabase(await PostgresDatabase.connect(target.url), config.clusterId);
    const { readConnections: reads = DEFAULT_READ_CONNECTIONS } = config;
    const pool = new PostgresPool(target.url, reads - pageConnections(reads), {
      slowSize: slowConnections(reads),
      onRefused: (error) => error instanceof DatabaseFullError && link.reportServerFull(),
    });
    service = new ServerReadService(pool);
    const watch = new SqlReaderWatch(pool);
    link.findSqlReader = (durationMs) => watch.find(durationMs, signal);
    await projectAll(config, link, { connect, pool }, signal);
  } else {
    // The process from the node's last run may still be closing the database. If it takes too long, opening fails.
    await EmbeddedFolder.waitForRelease(target.dir, ORPHAN_GRACE_MS, signal);
    const { conversion, isTemporary, newVersion } = config;
    const opener = new EmbeddedOpener(target.dir, config.partitions, link, signal, { isTemporary, newVersion });
    if (conversion) await convert(target.dir, config, link, { ...conversion, signal });
    else if (!signal.aborted && (await opener.makeClean())) link.requestRestart();
    else {
      const sharedDatabase = new DatabaseMultiplexer(() => opener.open());
      service = new EmbeddedReadService(() => sharedDatabase.current);
      await projectAll(config, link, { connect: () => sharedDatabase.connect(), pool: undefined }, signal);
    }
  }
  await service?.close();
  if (channel.connected) channel.disconnect?.();
}

/** Whatever the outcome, the next process opens the folder. History queries are refused, so that they go to another node. */
async function convert(
  dir: string,
  config: ProjectionConfig,
  link: NodeLink,
  options: ConversionOptions,
): Promise<void> {
  const why = CONVERSION_REASON;
  link.setHistoryHandlers({
    execute: () => Promise.reject(new HistoryRefusal('PAUSED', `The projection is paused: ${why}.`)),
    onOtherStatus: () => undefined,
    onProjected: () => undefined,
  });
  // With this position, retention keeps the log.
  const status = { state: 'paused', why, checkpointIndex: 0, checkpointOffset: -1, rowsPerSecond: 0 } as const;
  for (const group of projectedPartitions(config)) link.updateStatus(group, status);
  link.reportConversion(await convertFolder(dir, options).then(() => undefined, messageOf));
  link.requestRestart();
}

interface Connections {
  readonly connect: Connect;
  /** The connections for reads, or undefined for the embedded Postgres. */
  readonly pool: PostgresPool | undefined;
}

/** The history queries of one partition. */
interface PartitionHistory {
  readonly service: HistoryService;
  /** Must be called with each connection that the partition's projector opens. */
  readonly onOpen: (database: Database) => void;
  readonly onStatus: (status: ProjectionStatus) => void;
}

async function projectAll(
  config: ProjectionConfig,
  link: NodeLink,
  { connect, pool }: Connections,
  signal: AbortSignal,
): Promise<void> {
  const histories = Array.from({ length: config.partitions }, (_, group) =>
    partitionHistory({ ...config, group }, pool),
  );
  const historyOf = (group: number): PartitionHistory => {
    const history = histories[group];
    if (!history) throw new Error(`The ledger has no partition ${group}.`);
    return history;
  };
  link.setHistoryHandlers({
    execute: (group, query, needs, timeoutMs) => historyOf(group).service.execute(query, needs, timeoutMs),
    onOtherStatus: (group, status) => historyOf(group).onStatus(status),
    onProjected: (group, position) => historyOf(group).service.onProjected(position),
  });
  // Each projector listens for the signal while it waits.
  setMaxListeners(0, signal);
  try {
    await Promise.all(
      projectedPartitions(config).map((group) =>
        partitionProjector({ ...config, group }, link, connect, historyOf(group)).run(signal),
      ),
    );
  } finally {
    link.close();
  }
}

function partitionHistory(config: ProjectionConfig, pool: PostgresPool | undefined): PartitionHistory {
  const embeddedHistory = new EmbeddedHistory();
  const database = pool ? new ServerHistory(pool, schemaOf(config.group, config.partitions)) : embeddedHistory;
  const service = new HistoryService(database, config, () => performance.now());
  return {
    service,
    onOpen: (opened) => {
      embeddedHistory.use(opened);
      if (!pool) service.forgetHorizon();
    },
    onStatus: (status) => {
      service.onStatus(status);
      // The server allows fewer connections than the budget, and writing comes first.
      if (status.why.endsWith(DATABASE_FULL_HINT)) void pool?.makeRoom();
    },
  };
}

function partitionProjector(
  config: ProjectionConfig,
  link: NodeLink,
  connect: Connect,
  history: PartitionHistory,
): Projector {
  const { group, partitions, target } = config;
  const schema = schemaOf(group, partitions);
  let connection: Database;
  return new Projector({
    identity: config,
    openDatabase: async () => {
      connection = await connect();
      const database = schema === 'ledger' ? connection : new NamedSchema(connection, schema);
      history.onOpen(database);
      return database;
    },
    openExtraConnection: target.kind === 'postgres' && hasIndexConnection(partitions) ? connect : undefined,
    onMigrated: partitions > 1 ? () => createUnionViews(connection, partitions) : undefined,
    source: sourceOf(link, group),
    retirement: { ...link.retirementOf(group), onMoving: () => history.service.forgetHorizon() },
    onStatus: (status) => {
      link.updateStatus(group, status);
      history.onStatus(status);
    },
    monotonic: () => performance.now(),
    backoff: new Backoff(systemRandom, MIN_RETRY_MS, MAX_RETRY_MS, 0.25),
  });
}
