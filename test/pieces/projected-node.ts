/**
 * A node whose serving code all runs in the test's process, where the small sizes apply: in-memory partitions, their
 * projection in a real Postgres, the auditor and both APIs.
 */
import { Client } from 'pg';
import { Auditor } from '../../src/audit/auditor';
import { type AuditContext } from '../../src/audit/audit-context';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { BatchKind } from '../../src/log/batch';
import { type Ledger } from '../../src/partitions/ledger';
import { systemTimeouts } from '../../src/platform/timers';
import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';
import { HistoryRefusal, HistoryService } from '../../src/projection/history/history-service';
import { ServerHistory } from '../../src/projection/history/server-history';
import { readRows } from '../../src/projection/read-rows';
import { NamedSchema } from '../../src/projection/schema/named-schema';
import { createUnionViews, schemaOf } from '../../src/projection/schema/union-schema';
import { recordedEvents } from '../node/recorded-events';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { NumberedPort } from '../partitions/numbered-port';
import { compared } from '../projection/compared';
import { makeTestDatabase, type TestDatabase } from '../projection/databases';
import { History } from '../projection/history';
import { RunningProjector } from '../projection/running-projector';
import { GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { type SingleNodePort } from '../support/single-node-port';
import { retiredHistoryError } from '../../src/node/projection';
import { type SessionOptions } from '../../src/projection/session';

export const PARTITIONS = 2;
const TIMEOUT_MS = 240_000;

/** Returns a name with this prefix that lies in the given partition. */
export function nameIn(partition: number, prefix: string): string {
  const names = Array.from({ length: 64 }, (_, i) => `${prefix}.${i}`);
  return names.find((name) => partitionOfKey(name, PARTITIONS) === partition)!;
}

class ProjectedPartition {
  readonly history: HistoryService;
  readonly log: History;
  readonly projector: RunningProjector;
  private readonly queries: ServerHistory;

  constructor(
    private readonly port: SingleNodePort,
    group: number,
    place: TestDatabase,
    options: SessionOptions,
  ) {
    const [{ clusterId }, schema] = [port.info, schemaOf(group, PARTITIONS)];
    this.log = new History(group);
    this.log['time'] = 0;
    this.log.switchRules();
    const open = async () => new NamedSchema(await place.open(), schema);
    this.projector = new RunningProjector({ open }, this.log, clusterId, 'one', group, options);
    this.queries = new ServerHistory(place.server!.url, schema);
    this.history = new HistoryService(this.queries, { clusterId, group }, () => performance.now());
  }

  catchUp(): Promise<void> {
    const { log } = this;
    for (const { kind, time, payload, outcomes } of this.port.batches.slice(log.lastIndex - 1)) {
      if (kind === 'system') log.append(BatchKind.System, [payload], 0, time);
      else log.append(BatchKind.Records, [payload], outcomes.length / OUTCOME_ROW_BYTES, time);
    }
    return this.projector.reaches(log.lastIndex);
  }

  async stop(): Promise<void> {
    await this.projector.stop();
    await this.queries.close();
  }
}

/** A database with the rows of all partitions. */
export class Projection {
  private constructor(
    readonly place: TestDatabase,
    readonly reads: Database,
    readonly partitions: readonly ProjectedPartition[],
  ) {}

  static async start(
    { groups }: InMemoryPartitions,
    optionsOf = (_partition: number): SessionOptions => ({}),
  ): Promise<Projection> {
    const place = await makeTestDatabase('postgres');
    const partitions = groups.map((port, group) => new ProjectedPartition(port, group, place, optionsOf(group)));
    const projection = new Projection(place, await place.open(), partitions);
    await projection.catchUp();
    await createUnionViews(projection.reads, PARTITIONS);
    return projection;
  }

  async catchUp(): Promise<void> {
    await Promise.all(this.partitions.map((partition) => partition.catchUp()));
  }

  async close(): Promise<void> {
    await Promise.all([...this.partitions.map((partition) => partition.stop()), this.reads.close()]);
    await this.place.remove();
  }
}

export class ProjectedNode {
  readonly context: AuditContext;
  readonly grpc: GrpcTestServer;
  readonly http: HttpTestServer;
  client!: LedgerClient<'return'>;

  private constructor(
    readonly partitions: InMemoryPartitions,
    /** The database that answers. A test may put another one here, and then has to close that one itself. */
    public projection: Projection,
    /** A connection that ignores foreign keys, for tests that spoil rows. */
    readonly sql: Client,
  ) {
    const { groups, ledger } = this.partitions;
    const first = groups[0]!;
    Object.assign(ledger, this.projectionReads());
    const audited = {
      ledger,
      time: systemTimeouts,
      leaderTime: () => undefined,
      projection: () => ({ clusterId: first.info.clusterId, state: 'available' }) as const,
    };
    this.context = { ...audited, isFull: true, pause: async () => undefined, onProgress: () => undefined };
    const auditor = new Auditor({
      ...audited,
      guard: undefined,
      intervalMs: Infinity,
      wallMicros: () => 0,
      events: recordedEvents(),
      isReady: () => true,
    });
    const status = first.status.bind(first);
    Object.assign(first, {
      backend: { ledger, streams: first, cluster: first },
      auditor,
      status: () => ({ ...status(), projection: 'running' }),
      servers: () => [{ id: 'node-1', rpcAddr: this.grpc.address, isLeader: true }],
    });
    [this.grpc, this.http] = [new GrpcTestServer(first), new HttpTestServer(first)];
  }

  /** @param time the time of the first record, in microseconds */
  static async start(time = Date.now() * 1_000): Promise<ProjectedNode> {
    const partitions = new InMemoryPartitions(PARTITIONS, undefined, (number) => new NumberedPort(number));
    // Lists of several partitions are in the order of time, and periods are closed by it.
    for (const group of partitions.groups)
      Object.defineProperty(group, 'time', { get: () => time, set: (next: number) => (time = next) });
    const projection = await Projection.start(partitions);
    const node = new ProjectedNode(partitions, projection, new Client(projection.place.server!.url));
    await Promise.all([node.sql.connect(), node.grpc.listen(), node.http.listen()]);
    await node.sql.query('SET session_replication_role = replica');
    const timeouts = { timeoutMs: TIMEOUT_MS, attemptTimeoutMs: TIMEOUT_MS };
    node.client = await LedgerClient.connect({ addresses: [node.grpc.address], ...timeouts, refusals: 'return' });
    return node;
  }

  catchUp(): Promise<void> {
    return this.projection.catchUp();
  }

  /** Compares the rows of partition 0 with its log, as `verify --projection` does. */
  verify(): Promise<readonly string[]> {
    return new NamedSchema(this.projection.reads, schemaOf(0, PARTITIONS)).transaction(async (queries) => {
      await queries.script(COMPARISON_SETUP_SQL);
      return compared(queries, this.projection.partitions[0]!.log, 0, PARTITIONS);
    });
  }

  async close(): Promise<void> {
    await this.client.close();
    await Promise.all([this.grpc.close(), this.http.close(), this.partitions.finish()]);
    await this.sql.end();
    await this.projection.close();
    const { partitions, grpc, http } = this;
    expect([...partitions.errors, ...grpc.unexpectedErrors.errors, ...http.unexpectedErrors.errors]).toEqual([]);
  }

  private projectionReads(): Pick<Ledger, 'history' | 'retiredBefore' | 'readRows'> {
    return {
      retiredBefore: (partition) => this.projection.partitions[partition]!.projector.status?.retirement?.before ?? 0,
      history: async (partition, query, needs, timeoutMs) => {
        await this.catchUp();
        return this.projection.partitions[partition]!.history.execute(query, needs, timeoutMs).catch(
          (error: unknown) => {
            throw error instanceof HistoryRefusal && error.reason === 'RETIRED' ? retiredHistoryError(error) : error;
          },
        );
      },
      readRows: async ({ parameters = [], ...request }, _token, timeoutMs) => {
        await this.catchUp();
        const limits = {
          deadline: performance.now() + timeoutMs,
          signal: new AbortController().signal,
          isOnServer: true,
        };
        return readRows(this.projection.reads, { ...request, parameters, timeoutMs }, limits);
      },
    };
  }
}
