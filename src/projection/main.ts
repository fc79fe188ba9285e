/**
 * Entry point of the projection process, which the node starts through {@link ProjectionProcess}. The process
 * communicates only with the node and the database, and exits when the node is gone.
 *
 * It keeps the node's priority. Under a steady load, a node spends all free processor time on smaller batches, so a
 * projection with a lower priority would fall behind even at a modest rate.
 */
import { setMaxListeners } from 'node:events';
import { Backoff } from '../platform/backoff';
import { systemRandom } from '../platform/environment';
import { type Database } from './database';
import { EmbeddedDatabase } from './embedded/embedded-database';
import { EmbeddedFolder } from './embedded/embedded-folder';
import { NodeLink } from './node-link';
import { HistoryService } from './history/history-service';
import { EmbeddedHistory } from './history/embedded-history';
import { ServerHistory } from './history/server-history';
import { exitWithNode } from './orphan-watch';
import { PostgresDatabase } from './postgres/postgres-database';
import { Projector } from './projector';
import { ReadRefusedError } from './read-rows';
import { EmbeddedReadService, type ReadService, ServerReadService } from './read-service';
import { ORPHAN_GRACE_MS, projectedPartitions, type ProjectionConfig } from './protocol';
import { NamedSchema } from './schema/named-schema';
import { DatabaseMultiplexer } from './schema/database-multiplexer';
import { schemaOf, dropOutdatedUnionViews, createUnionViews } from './schema/union-schema';
import { type MigrationSteps } from './session';
import { sourceOf } from './source';

/** Bounds of the backoff between projector retries. */
const MIN_RETRY_MS = 250;
const MAX_RETRY_MS = 15_000;

/** Opens a connection that does not rewrite schema names. */
type Connect = () => Promise<Database>;

async function main(): Promise<void> {
  const stopController = new AbortController();
  let service: ReadService | undefined;
  const notReadyError = new ReadRefusedError('unavailable', 'The projection is being started; try again soon.');
  const link = new NodeLink(
    () => stopController.abort(),
    (request, signal) => (service ? service.read(request, signal) : Promise.reject(notReadyError)),
  );
  // Ctrl-C and service managers send signals to this process too. Ignore those signals, because the node decides when
  // this process exits.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
  process.once('disconnect', () => stopController.abort());
  // The argument is missing if this process was started by an older node that kept running after this version was
  // installed.
  const [, , controlPipe] = process.argv;
  if (controlPipe !== undefined) {
    exitWithNode({
      controlPipe: Number(controlPipe),
      graceMs: ORPHAN_GRACE_MS,
      cancellations: link.cancellations.sender,
    });
  }

  const config = await link.configuration;
  if (config.target.kind === 'embedded') {
    // The process from the node's last run may still be closing the database. If it takes too long, opening fails.
    await EmbeddedFolder.waitForRelease(config.target.dir, ORPHAN_GRACE_MS, stopController.signal);
  }
  if (stopController.signal.aborted) {
    link.close();
  } else if (config.target.kind === 'embedded' && !(await EmbeddedFolder.isClean(config.target.dir))) {
    await (await EmbeddedDatabase.open(config.target.dir)).close();
    link.requestRestart();
  } else {
    const { target } = config;
    let connect: Connect;
    if (target.kind === 'postgres') {
      connect = () => PostgresDatabase.connect(target.url);
      service = new ServerReadService(target.url);
    } else {
      const sharedDatabase = new DatabaseMultiplexer(() => EmbeddedDatabase.open(target.dir, link));
      connect = () => sharedDatabase.connect();
      service = new EmbeddedReadService(() => sharedDatabase.current);
    }
    await projectAll(config, link, connect, stopController.signal);
    await service.close();
  }
  if (process.connected) process.disconnect();
}

async function projectAll(
  config: ProjectionConfig,
  link: NodeLink,
  connect: Connect,
  signal: AbortSignal,
): Promise<void> {
  const groups = projectedPartitions(config);
  const projections = new Map(groups.map((group) => [group, partitionProjection({ ...config, group }, link, connect)]));
  // Each projector listens for the signal while it waits.
  setMaxListeners(0, signal);
  link.setHistoryHandler((group, query, needs, deadlineMs) => {
    const projection = projections.get(group);
    if (!projection) throw new Error(`This process does not project partition ${group}.`);
    return projection.service.execute(query, needs, deadlineMs);
  });
  try {
    await Promise.all([...projections.values()].map(({ run }) => run(signal)));
  } finally {
    link.close();
  }
}

interface PartitionProjection {
  readonly service: HistoryService;
  readonly run: (signal: AbortSignal) => Promise<void>;
}

function partitionProjection(config: ProjectionConfig, link: NodeLink, connect: Connect): PartitionProjection {
  const { group, partitions, target } = config;
  const schema = schemaOf(group, partitions);
  const embeddedHistory = new EmbeddedHistory();
  const history = target.kind === 'postgres' ? new ServerHistory(target.url, schema) : embeddedHistory;
  const service = new HistoryService(history, config, () => performance.now());
  const connectToSchema: Connect = async () =>
    schema === 'ledger' ? connect() : new NamedSchema(await connect(), schema);
  const projector = new Projector({
    identity: config,
    openDatabase: async () => {
      const database = await connectToSchema();
      embeddedHistory.use(database);
      return database;
    },
    openExtraConnection: target.kind === 'postgres' ? connectToSchema : undefined,
    onMigration: partitions > 1 ? unionViewSteps(connect, partitions) : undefined,
    source: sourceOf(link, group),
    onStatus: (status) => {
      link.updateStatus(group, status);
      service.onStatus(status);
    },
    monotonic: () => performance.now(),
    backoff: new Backoff(systemRandom, MIN_RETRY_MS, MAX_RETRY_MS, 0.25),
  });
  return { service, run: (signal) => projector.run(signal).finally(() => history.close()) };
}

/**
 * Returns migration hooks for the views that combine all partitions. The hooks drop these views before a migration and
 * recreate them afterwards.
 */
function unionViewSteps(connect: Connect, partitions: number): MigrationSteps {
  const withConnection = async (work: (database: Database) => Promise<void>): Promise<void> => {
    const database = await connect();
    await work(database).finally(() => database.close());
  };
  return {
    before: () => withConnection(dropOutdatedUnionViews),
    after: () => withConnection((database) => createUnionViews(database, partitions)),
  };
}

main().catch((error: unknown) => {
  // The node logs this output, and reports the message as the reason for the crash.
  process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
  process.exit(1);
});
