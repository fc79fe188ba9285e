import { join } from 'node:path';
import { NodeError } from '../errors/node-error';
import { type GroupPosition, type RowsResult, type RowsRequest } from '../group/node-port';
import type { HistoryResultOf, AsOf, HistoryQuery } from '../ledger/history';
import { HistoryRefusal, type HistoryRefusalReason } from '../projection/history/history-service';
import type { ProjectionTarget } from '../projection/database';
import { ProjectionProcess } from '../projection/process';
import type { ProjectionStatus } from '../projection/source';
import { ReadRefusedError, type ReadResult, type ReadFailure, type ReadRequest } from '../projection/read-rows';
import type { EventLog } from '../platform/environment';
import type { NodeConfig } from './config/node-config';
import type { DataDirectory } from './data/data-directory';
import type { GroupRuntime } from '../group/group-runtime';
import { type Reason } from '../errors/catalogue';

export interface NodeProjection {
  view(): { readonly state: string; readonly lagRecords: number };
  /** Resolves when the rows reflect the batches at these positions. Rejects with ReadRefusedError. */
  reached(positions: readonly GroupPosition[], timeoutMs: number): Promise<void>;
  /** Rejects with ReadRefusedError. */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadResult>;
  /**
   * Runs a history query. Rejects with a NodeError.
   * @param partition the ledger partition to query
   */
  ask<Q extends HistoryQuery>(
    question: Q,
    needs: AsOf,
    deadlineMs: number,
    partition?: number,
  ): Promise<HistoryResultOf<Q>>;
  stop(): Promise<void>;
}

const REFUSALS: Record<HistoryRefusalReason, Reason> = {
  BEHIND: 'PROJECTION_BEHIND',
  PAUSED: 'PROJECTION_PAUSED',
  FAILED: 'PROJECTION_FAILED',
  BUSY: 'HISTORY_BUSY',
};
const RETRY_AFTER_MS = 250;

function toNodeError(error: unknown): unknown {
  if (!(error instanceof HistoryRefusal)) return error;
  return new NodeError(REFUSALS[error.reason], error.message, { retryAfterMs: RETRY_AFTER_MS, cause: error });
}

/** Returns a warning if the log may not reach back far enough to rebuild the projection. */
export function retentionWarning({
  database,
  retentionBytes,
  retentionAge,
}: Pick<NodeConfig, 'database' | 'retentionBytes' | 'retentionAge'>): string | undefined {
  if (database.kind !== 'embedded' || (retentionBytes === undefined && retentionAge === undefined)) return undefined;
  return (
    'the embedded database is made again from the log after a crash, and with --retention-bytes or --retention-age the log may ' +
    'not go back so far: use a Postgres server (--database-url), which keeps its rows'
  );
}

/** Retains the whole log until the projection is running and reports its position. */
export function expectProjection({ database }: NodeConfig, { unread }: Pick<GroupRuntime, 'unread'>): void {
  if (database.kind !== 'off') unread.setReader('projection', () => 1);
}

interface ProjectedGroup extends Pick<GroupRuntime, 'id' | 'unread' | 'projectionFeed'> {
  readonly machine: Pick<GroupRuntime['machine'], 'nextOffset'>;
}

interface ProjectionParts {
  readonly config: NodeConfig;
  readonly data: Pick<DataDirectory, 'clusterId' | 'partitions'>;
  /** Returns a ledger partition, or undefined while it is not open on this node. */
  readonly group: (partition: number) => ProjectedGroup | undefined;
  readonly events: EventLog;
}

/** Starts one projection process per ledger partition. Returns undefined with `--database-url off`. */
export function startProjection(parts: ProjectionParts): NodeProjection | undefined {
  const { config, data, events } = parts;
  if (config.database.kind === 'off') return undefined;
  const warning = retentionWarning(config);
  if (warning) events.warn({}, warning);
  const partitions = Array.from(
    { length: data.partitions },
    (_, partition) => new PartitionProjection(parts, partition),
  );
  for (const { process } of partitions) process.start();
  return new LedgerProjection(partitions);
}

/** Feeds the projection process of one partition, and logs its status. */
class PartitionProjection {
  readonly process: ProjectionProcess;
  private lastLogged = '';
  /** The group whose log is being retained for this projection. */
  private followed: ProjectedGroup | undefined;

  constructor(
    private readonly parts: ProjectionParts,
    readonly partition: number,
  ) {
    const { config, data, events } = parts;
    const { clusterId, partitions } = data;
    const target = targetOf(config);
    this.process = new ProjectionProcess({
      config: { clusterId, group: partition, partitions, projector: config.nodeName, target },
      source: { fetch: (fromIndex, maxBytes) => this.openGroup().projectionFeed.fetch(fromIndex, maxBytes) },
      onCrash: (stderr) => events.error({ ...this.logFields, stderr }, 'the process of the projection ended'),
      onStatus: (status) => this.logStatus(status),
    });
    if (parts.group(partition)) this.openGroup();
  }

  /** Number of records that the projection does not reflect yet. */
  get lagRecords(): number {
    const nextOffset = this.parts.group(this.partition)?.machine.nextOffset ?? 0;
    return Math.max(0, nextOffset - 1 - this.process.status().checkpointOffset);
  }

  private get logFields(): { readonly partition?: number } {
    return this.parts.data.partitions > 1 ? { partition: this.partition } : {};
  }

  private openGroup(): ProjectedGroup {
    const group = this.parts.group(this.partition);
    if (!group) throw new Error(`Partition ${this.partition} of the ledger is not open on this node yet.`);
    if (group !== this.followed) group.unread.setReader('projection', () => this.process.status().checkpointIndex + 1);
    this.followed = group;
    return group;
  }

  private logStatus(status: ProjectionStatus): void {
    const line = `${status.state} ${status.why}`;
    if (line === this.lastLogged) return;
    this.lastLogged = line;
    const { events } = this.parts;
    const fields = { ...this.logFields, state: status.state, checkpointOffset: status.checkpointOffset };
    if (status.state === 'paused') events.warn({ ...fields, why: status.why }, 'the projection is paused');
    else events.info(fields, 'the projection');
  }
}

function targetOf({ database, dataDir }: NodeConfig): ProjectionTarget {
  return database.kind === 'postgres'
    ? { kind: 'postgres', url: database.url }
    : { kind: 'embedded', dir: join(dataDir, 'projection') };
}

/**
 * The projection processes of all partitions, which write to one database. If one of them fails, the others continue.
 */
class LedgerProjection implements NodeProjection {
  constructor(private readonly partitions: readonly PartitionProjection[]) {}

  view(): ReturnType<NodeProjection['view']> {
    const lagRecords = this.partitions.reduce((sum, partition) => sum + partition.lagRecords, 0);
    const statuses = this.partitions.map(({ partition, process }) => ({ partition, ...process.status() }));
    const paused = statuses.find(({ state }) => state === 'paused');
    if (paused) {
      const where = this.partitions.length > 1 ? `partition ${paused.partition}: ` : '';
      return { state: `paused: ${where}${paused.why}`, lagRecords };
    }
    return { state: statuses.every(({ state }) => state === 'running') ? 'running' : 'starting', lagRecords };
  }

  async reached(positions: readonly GroupPosition[], timeoutMs: number): Promise<void> {
    await Promise.all(positions.map(({ group, index }) => this.processOf(group).waitForIndex(index, timeoutMs)));
  }

  /** Every process can read the rows of all partitions. */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadResult> {
    const running = this.partitions.find(({ process }) => process.status().state === 'running');
    return (running?.process ?? this.processOf(0)).read(request, signal);
  }

  async ask<Q extends HistoryQuery>(
    question: Q,
    needs: AsOf,
    deadlineMs: number,
    partition = 0,
  ): Promise<HistoryResultOf<Q>> {
    try {
      return await this.processOf(partition).queryHistory(question, needs, deadlineMs);
    } catch (error) {
      throw toNodeError(error);
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.partitions.map(({ process }) => process.stop()));
  }

  private processOf(partition: number): ProjectionProcess {
    const found = this.partitions[partition];
    if (!found) throw new Error(`The ledger has ${this.partitions.length} partitions, and no partition ${partition}.`);
    return found.process;
  }
}

/** Maps each read failure to the reason that the caller gets. */
const READ_ERRORS: Readonly<Record<ReadFailure, Reason>> = {
  refused: 'SQL_REFUSED',
  late: 'SQL_TIMEOUT',
  busy: 'OVERLOADED',
  unavailable: 'PROJECTION_UNAVAILABLE',
};

/**
 * Reads rows from the projection once it reflects the batches at these positions.
 * @throws NodeError
 */
export async function readProjection(
  projection: NodeProjection | undefined,
  { sql, parameters = [], maxRows, signal }: RowsRequest,
  positions: readonly GroupPosition[],
  deadlineMs: number,
): Promise<RowsResult> {
  if (!projection) {
    throw new NodeError('PROJECTION_UNAVAILABLE', 'This node keeps no rows, or has just started.');
  }
  const deadline = performance.now() + deadlineMs;
  try {
    await projection.reached(positions, deadlineMs);
    const timeoutMs = Math.max(1, deadline - performance.now());
    return await projection.read({ sql, parameters, maxRows, timeoutMs }, signal);
  } catch (error) {
    if (!(error instanceof ReadRefusedError)) throw error;
    throw new NodeError(READ_ERRORS[error.reason], error.message, { cause: error });
  }
}
