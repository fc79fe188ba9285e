import { join } from 'node:path';
import {
  type GroupPosition,
  NodeError,
  type NodeErrorCode,
  type RowsAnswer,
  type RowsRequest,
} from '../group/node-port';
import type { AnswerTo, AsOf, HistoryQuestion } from '../ledger/history';
import { HistoryRefusal, type HistoryRefusalReason } from '../projection/history/history-desk';
import type { ProjectionTarget } from '../projection/database';
import { ProjectionProcess } from '../projection/process';
import type { ProjectionStatus } from '../projection/source';
import { ReadRefusedError, type ReadAnswer, type ReadFailure, type ReadRequest } from '../projection/read-rows';
import type { EventLog } from '../platform/environment';
import type { NodeConfig } from './config/node-config';
import type { DataDirectory } from './data/data-directory';
import type { GroupRuntime } from '../group/group-runtime';

export interface NodeProjection {
  view(): { readonly state: string; readonly lagRecords: number };
  /** Resolves when the rows reflect the batches at these positions. Rejects with ReadRefusedError. */
  reached(positions: readonly GroupPosition[], timeoutMs: number): Promise<void>;
  /** Rejects with ReadRefusedError. */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadAnswer>;
  /**
   * Runs a history query. Rejects with a NodeError.
   * @param partition the ledger partition to query
   */
  ask<Q extends HistoryQuestion>(
    question: Q,
    needs: AsOf,
    deadlineMs: number,
    partition?: number,
  ): Promise<AnswerTo<Q>>;
  stop(): Promise<void>;
}

const REFUSALS: Record<HistoryRefusalReason, readonly [NodeErrorCode, string]> = {
  BEHIND: ['UNAVAILABLE', 'PROJECTION_BEHIND'],
  PAUSED: ['UNAVAILABLE', 'PROJECTION_PAUSED'],
  FAILED: ['UNAVAILABLE', 'PROJECTION_FAILED'],
  BUSY: ['RESOURCE_EXHAUSTED', 'HISTORY_BUSY'],
};
const RETRY_MILLIS = 250;

function refused(error: unknown): unknown {
  if (!(error instanceof HistoryRefusal)) return error;
  const [code, reason] = REFUSALS[error.reason];
  return new NodeError(code, reason, error.message, { retryAfterMs: RETRY_MILLIS, cause: error });
}

/** Returns a warning if the log may not reach back far enough to rebuild the projection. */
export function doubtOf({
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
  const doubt = doubtOf(config);
  if (doubt) events.warn({}, doubt);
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
  private told = '';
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
      onCrash: (stderr) => events.error({ ...this.named, stderr }, 'the process of the projection ended'),
      onStatus: (status) => this.tell(status),
    });
    if (parts.group(partition)) this.openGroup();
  }

  /** Number of records that the projection does not reflect yet. */
  get lagRecords(): number {
    const nextOffset = this.parts.group(this.partition)?.machine.nextOffset ?? 0;
    return Math.max(0, nextOffset - 1 - this.process.status().checkpointOffset);
  }

  private get named(): { readonly partition?: number } {
    return this.parts.data.partitions > 1 ? { partition: this.partition } : {};
  }

  private openGroup(): ProjectedGroup {
    const group = this.parts.group(this.partition);
    if (!group) throw new Error(`Partition ${this.partition} of the ledger is not open on this node yet.`);
    if (group !== this.followed) group.unread.setReader('projection', () => this.process.status().checkpointIndex + 1);
    this.followed = group;
    return group;
  }

  private tell(status: ProjectionStatus): void {
    const line = `${status.state} ${status.why}`;
    if (line === this.told) return;
    this.told = line;
    const { events } = this.parts;
    const fields = { ...this.named, state: status.state, checkpointOffset: status.checkpointOffset };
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
    const standing = this.partitions.map(({ partition, process }) => ({ partition, ...process.status() }));
    const paused = standing.find(({ state }) => state === 'paused');
    if (paused) {
      const where = this.partitions.length > 1 ? `partition ${paused.partition}: ` : '';
      return { state: `paused: ${where}${paused.why}`, lagRecords };
    }
    return { state: standing.every(({ state }) => state === 'running') ? 'running' : 'starting', lagRecords };
  }

  async reached(positions: readonly GroupPosition[], timeoutMs: number): Promise<void> {
    await Promise.all(positions.map(({ group, index }) => this.of(group).reached(index, timeoutMs)));
  }

  /** Every process can read the rows of all partitions. */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadAnswer> {
    const running = this.partitions.find(({ process }) => process.status().state === 'running');
    return (running?.process ?? this.of(0)).read(request, signal);
  }

  async ask<Q extends HistoryQuestion>(
    question: Q,
    needs: AsOf,
    deadlineMs: number,
    partition = 0,
  ): Promise<AnswerTo<Q>> {
    try {
      return await this.of(partition).ask(question, needs, deadlineMs);
    } catch (error) {
      throw refused(error);
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.partitions.map(({ process }) => process.stop()));
  }

  private of(partition: number): ProjectionProcess {
    const found = this.partitions[partition];
    if (!found) throw new Error(`The ledger has ${this.partitions.length} partitions, and no partition ${partition}.`);
    return found.process;
  }
}

/** Maps each read failure to the error code and reason that the caller gets. */
const FAULTS: Readonly<Record<ReadFailure, readonly [NodeErrorCode, string]>> = {
  refused: ['INVALID_ARGUMENT', 'SQL_REFUSED'],
  late: ['DEADLINE_EXCEEDED', 'SQL_TIMEOUT'],
  busy: ['RESOURCE_EXHAUSTED', 'OVERLOADED'],
  unavailable: ['UNAVAILABLE', 'PROJECTION_UNAVAILABLE'],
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
): Promise<RowsAnswer> {
  if (!projection) {
    throw new NodeError('UNAVAILABLE', 'PROJECTION_UNAVAILABLE', 'This node keeps no rows, or has just started.');
  }
  const until = performance.now() + deadlineMs;
  try {
    await projection.reached(positions, deadlineMs);
    const timeoutMs = Math.max(1, until - performance.now());
    return await projection.read({ sql, parameters, maxRows, timeoutMs }, signal);
  } catch (error) {
    if (!(error instanceof ReadRefusedError)) throw error;
    const [code, reason] = FAULTS[error.reason];
    throw new NodeError(code, reason, error.message, { cause: error });
  }
}
