import type { fork } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { NodeError } from '../errors/node-error';
import { type GroupPosition, type RunningBackup } from '../group/node-port';
import { type RowsResult, type RowsRequest } from '../partitions/sql-query';
import type { HistoryResultOf, AsOf, HistoryQuery } from '../partitions/history';
import { HistoryRefusal, type HistoryRefusalReason } from '../projection/history/history-service';
import { PROJECTION_FOLDER, type ProjectionTarget } from '../projection/database';
import { budgetProblem, readConnections } from '../projection/connection-budget';
import { removeUndoLinks } from '../projection/embedded/checkpoint-copy';
import { backUpHistory } from '../projection/embedded/history-backup';
import { ProjectionProcess } from '../projection/process';
import { type FetchResult, TrimmedLogError } from '../log/fetched-batches';
import { type ProjectionStatus, STANDBY_REASON } from '../projection/source';
import { ReadRefusedError, type ReadResult, type ReadFailure, type ReadRequest } from '../projection/read-rows';
import type { EventLog } from '../platform/environment';
import { maintenanceTimers } from '../platform/maintenance-timers';
import { StartupError } from '../platform/startup-error';
import { CatchUpForecast } from './catch-up-forecast';
import { type ProjectionPeers, ProjectionWriter, serveProjectionWaits } from './peers/projection-writers';
import { messageOf } from '../platform/error-text';
import { StallClock } from './stall-clock';
import type { NodeConfig } from './config/node-config';
import type { DataDirectory } from './data/data-directory';
import type { GroupRuntime } from '../group/group-runtime';
import type { RemotePartition } from '../group/peers/remote-partition';
import { type Reason } from '../errors/catalogue';
import { horizonText } from '../projection/retirement/horizon';
import { type Ledger } from '../partitions/ledger';
import { EmbeddedUpgrade } from './embedded-upgrade';
import { HistoryRetention, inheritedLabels, type WrittenPartition } from './history-retention';

const HISTORY_ERRORS: Record<HistoryRefusalReason, Reason> = {
  BEHIND: 'PROJECTION_BEHIND',
  PAUSED: 'PROJECTION_PAUSED',
  FAILED: 'PROJECTION_FAILED',
  BUSY: 'HISTORY_BUSY',
  RETIRED: 'HISTORY_RETIRED',
};
/** How long a backup waits for the embedded Postgres to have the rows of all trimmed entries. */
const BACKUP_WAIT_MS = 30_000;
const RETRY_AFTER_MS = 250;
const STALL_SAMPLE_INTERVAL_MS = 2_000;
/** The forecast is rough, so a read is refused without waiting only if it would need this many times its timeout. */
const FORECAST_MARGIN = 1.5;
/** A shorter time without progress may be one large transaction. */
const MIN_STALL_MS = 15_000;
const STALE_HINT = ' To read the rows that it has now, use the consistency level stale (HTTP: consistency=stale).';
const SQL_STALE_HINT = ' To read the rows that it has now, use the consistency level stale, and no token.';

/** Reports, later pages and lists that merge partitions wait for the projection at every consistency level. */
function canBeStale(query: HistoryQuery): boolean {
  if (query.kind === 'transfers') return !query.after && !query.merged;
  return query.kind === 'balance' || (query.kind === 'balances' && !query.asOf);
}

export function retiredHistoryError(refusal: HistoryRefusal): NodeError {
  const details = { retired_before: horizonText(refusal.retiredBefore ?? 0) };
  return new NodeError(HISTORY_ERRORS.RETIRED, refusal.message, { details, cause: refusal });
}

/** Retains the whole log until the projection is running and reports its position. */
export function expectProjection({ database, archive }: NodeConfig, { unread }: Pick<GroupRuntime, 'unread'>): void {
  if (database.kind !== 'off') unread.setReader('projection', () => 1, { needsOnlyCopy: () => !archive });
}

interface ProjectedGroup extends Pick<GroupRuntime, 'id' | 'unread' | 'projectionFeed'> {
  readonly machine: Pick<GroupRuntime['machine'], 'nextOffset' | 'rulesVersion'>;
  readonly log: Pick<GroupRuntime['log'], 'firstIndex' | 'firstOffset'>;
  readonly replica: Pick<GroupRuntime['replica'], 'awaitingCommits' | 'appliedIndex'>;
}

interface ProjectionParts {
  readonly config: NodeConfig;
  /** Whether the data directory is deleted when the node has stopped. */
  readonly isTemporary?: boolean;
  readonly fork?: typeof fork | undefined;
  readonly data: Pick<DataDirectory, 'clusterId' | 'partitions'>;
  /** Returns a ledger partition, or undefined while it is not open on this node. */
  readonly group: (partition: number) => ProjectedGroup | undefined;
  /** Returns a ledger partition that this node reads from other nodes. */
  readonly remotePartition?: (partition: number) => Pick<RemotePartition, 'fetch' | 'position'> | undefined;
  /** The ledger, which knows the closed periods, and the labels of retired transfers. */
  readonly ledger?: Ledger;
  /** The other nodes, which may share the database. */
  readonly peers?: ProjectionPeers;
  readonly events: EventLog;
}

/** Starts the projection of all ledger partitions. Returns undefined with `--database-url off`. */
export function startProjection(parts: ProjectionParts): NodeProjection | undefined {
  const { config } = parts;
  if (config.database.kind === 'off') return undefined;
  // A node that joins a cluster learns the number of partitions only after its options were checked.
  const problem = budgetProblem(parts.data.partitions, config.databaseConnections);
  if (problem) throw new StartupError(problem, 2);
  const projection = new NodeProjection(parts);
  projection.start();
  return projection;
}

/** With `--database-url off`, the embedded Postgres of an earlier start may still have the only copy of trimmed history. */
export async function idleHistoryForBackup(config: NodeConfig, isTrimmed: boolean): Promise<RunningBackup | undefined> {
  const dir = join(config.dataDir, PROJECTION_FOLDER);
  if (config.database.kind !== 'off' || !isTrimmed || !existsSync(dir)) return undefined;
  return backUpHistory(dir, { isLive: false });
}

export function projectionTarget({ database, dataDir }: Pick<NodeConfig, 'database' | 'dataDir'>): ProjectionTarget {
  return database.kind === 'postgres'
    ? { kind: 'postgres', url: database.url }
    : { kind: 'embedded', dir: join(dataDir, PROJECTION_FOLDER) };
}

/**
 * Feeds the projection processes and logs their status. All processes write to one database. On a Postgres server, each
 * partition has its own process, and if one process fails, the others continue to write. The first process runs all
 * reads that the node does not run itself, so that they share one pool of connections.
 */
export class NodeProjection {
  private readonly processes: ProjectionProcess[] = [];
  private readonly partitions: readonly number[];
  /** The groups whose logs are being retained for the projection, keyed by partition. */
  private readonly retainedGroups = new Map<number, ProjectedGroup>();
  private readonly stallClocks: readonly StallClock[];
  private readonly forecasts: readonly CatchUpForecast[];
  private readonly writers: readonly (ProjectionWriter | undefined)[];
  /** The partitions whose latest fetch asked for entries that no node has any more. */
  private readonly trimmedPartitions = new Set<number>();
  private stopRetention: (() => void) | undefined;
  private readonly lastLoggedRetirement = new Map<number, string>();
  private stopServing: (() => void) | undefined;
  private stopSampling: (() => void) | undefined;
  private readonly lastLoggedStatus = new Map<number, string>();
  private readonly upgrade: EmbeddedUpgrade | undefined;

  constructor(private readonly parts: ProjectionParts) {
    const { config, data, events, ledger, peers } = parts;
    const { clusterId, partitions } = data;
    const target = projectionTarget(config);
    this.partitions = Array.from({ length: partitions }, (_, partition) => partition);
    this.stallClocks = this.partitions.map(() => new StallClock());
    this.forecasts = this.partitions.map(() => new CatchUpForecast());
    this.writers = this.partitions.map(
      (partition) =>
        peers &&
        new ProjectionWriter(peers, partition, (position) => this.processOf(partition).onProjectedElsewhere(position)),
    );
    const reads = readConnections(partitions, config.databaseConnections);
    this.upgrade = target.kind === 'embedded' ? new EmbeddedUpgrade(target.dir, config, events) : undefined;
    const settings = { clusterId, partitions, projector: config.nodeName, target, ...this.upgrade?.settings };
    for (const group of target.kind === 'embedded' ? [0] : this.partitions) {
      this.processes.push(
        new ProjectionProcess({
          config: { ...settings, group, readConnections: reads },
          reader: this.processes[0],
          source: { fetch: (...request) => this.fetch(...request) },
          ...(ledger && { labelsOf: (partition, heirs) => inheritedLabels(ledger, partition, heirs) }),
          onCrash: (stderr) =>
            events.error({ ...this.logFields(group), stderr }, 'the process of the projection ended'),
          onStatus: (status, partition) => this.onStatus(status, partition),
          isTemporary: parts.isTemporary === true,
          fork: parts.fork,
          onConverted: (problem) => this.upgrade?.onConverted(problem),
          onDetach: (projectionPid) =>
            events.warn(
              { projectionPid },
              'the embedded Postgres is still closing; let its process end, or its newest rows must be written again',
            ),
        }),
      );
    }
  }

  start(): void {
    const { config, events, ledger, peers } = this.parts;
    if (ledger && config.historyRetention !== undefined) {
      const writtenPartitions = (): WrittenPartition[] => this.writtenPartitions();
      this.stopRetention = new HistoryRetention({
        ledger,
        retentionMs: config.historyRetention,
        writtenPartitions,
        events,
      }).start();
    }
    if (peers)
      this.stopServing = serveProjectionWaits(peers, (partition, index, timeoutMs) =>
        this.projectForPeer(partition, index, timeoutMs),
      );
    for (const partition of this.partitions) if (this.parts.group(partition)) this.retainLog(partition);
    for (const process of this.processes) process.start();
    const target = projectionTarget(this.parts.config);
    if (target.kind === 'embedded')
      removeUndoLinks(target.dir).catch((err: unknown) =>
        this.parts.events.warn({ err }, 'the files of an interrupted backup remain'),
      );
    this.stopSampling = maintenanceTimers.every(STALL_SAMPLE_INTERVAL_MS, () => {
      this.noteRules();
      for (const [partition, clock] of this.stallClocks.entries()) {
        const [status, lagRecords, now] = [this.statusOf(partition), this.lagRecords(partition), performance.now()];
        clock.sample(status.checkpointIndex, lagRecords, now);
        this.forecasts[partition]?.sampleStall(status, lagRecords, now);
      }
    });
  }

  /** How long records have been waiting in a partition whose rows do not advance. */
  get stalledMs(): number {
    return Math.max(...this.stallClocks.map(({ stalledMs }) => stalledMs));
  }

  get conversionProblem(): string | undefined {
    return this.upgrade?.problem;
  }

  view(): { readonly state: string; readonly lagRecords: number } {
    const lagRecords = this.partitions.reduce((sum, partition) => sum + this.lagRecords(partition), 0);
    const statuses = this.partitions.map((partition) => ({ partition, ...this.statusOf(partition) }));
    const paused = statuses.filter(({ state }) => state === 'paused');
    // Standby is normal, so it must not hide the failure of another partition.
    const pausedStatus = paused.find(({ why }) => why !== STANDBY_REASON) ?? paused[0];
    if (pausedStatus) {
      const location = this.partitions.length > 1 ? `partition ${pausedStatus.partition}: ` : '';
      return { state: `paused: ${location}${pausedStatus.why}`, lagRecords };
    }
    return { state: statuses.every(({ state }) => state === 'running') ? 'running' : 'starting', lagRecords };
  }

  /** Resolves when the rows reflect the batches at these positions. Rejects with ReadRefusedError. */
  async waitForPositions(positions: readonly GroupPosition[], timeoutMs: number): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    for (const { group, index } of positions) {
      const problem = this.whyTooFarBehind(index, timeoutMs, group);
      if (problem) throw new ReadRefusedError('unavailable', problem);
      this.askWriter(group, index);
    }
    // On standby, each wait polls the database, and one caller must not fill the queue of reads with all partitions.
    for (const { group, index } of positions)
      await this.processOf(group).waitForIndex(index, Math.max(1, deadline - performance.now()), group);
  }

  /** Returns the time before which the partition's history is retired, or 0. */
  retiredBefore(partition: number): number {
    return this.statusOf(partition).retirement?.before ?? 0;
  }

  buildOf(partition: number): string | undefined {
    return this.statusOf(partition).build;
  }

  /** Returns a sentence about the lag of all partitions together, or '' if these positions have been reached. */
  describeLag(positions: readonly GroupPosition[]): string {
    const isBehind = positions.some(({ group, index }) => index > this.statusOf(group).checkpointIndex);
    return isBehind ? ` It is ${this.view().lagRecords} records behind.` : '';
  }

  /** Runs a user's SQL statement, which can read the rows of all partitions. Rejects with ReadRefusedError. */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadResult> {
    return this.processOf(0).read(request, signal);
  }

  /**
   * Runs a history query. Rejects with a NodeError.
   * @param partition the ledger partition to query
   */
  async queryHistory<Q extends HistoryQuery>(
    query: Q,
    needs: AsOf,
    timeoutMs: number,
    partition = 0,
  ): Promise<HistoryResultOf<Q>> {
    try {
      const problem = this.whyTooFarBehind(needs.index, timeoutMs, partition);
      if (problem) throw new HistoryRefusal('BEHIND', problem);
      this.askWriter(partition, this.indexCovering(needs, partition));
      const index = Math.max(needs.index, this.unprovenIndex(partition));
      return await this.processOf(partition).queryHistory(query, { ...needs, index }, timeoutMs, partition);
    } catch (error) {
      throw error instanceof HistoryRefusal ? this.toNodeError(error, query, needs, partition) : error;
    }
  }

  /**
   * Starts a copy of the embedded Postgres for a backup, if a log was trimmed. Call this while the logs are held, and
   * before their ends are chosen, so that the rows end within the logs of the backup.
   */
  async historyForBackup(): Promise<RunningBackup | undefined> {
    const { config, group, remotePartition } = this.parts;
    const target = projectionTarget(config);
    const hasRetention = (config.retentionBytes ?? config.retentionAge) !== undefined;
    const indexes = this.partitions.map((partition) => {
      const remote = remotePartition?.(partition);
      if (remote) return hasRetention ? remote.position().appliedIndex : 0;
      return (group(partition)?.log.firstIndex ?? 1) - 1;
    });
    if (target.kind !== 'embedded' || indexes.every((index) => index === 0)) return undefined;
    const waits = indexes.map((index, partition) => this.processOf(0).waitUntilSaved(index, BACKUP_WAIT_MS, partition));
    const problem = await Promise.all(waits).then(() => undefined, messageOf);
    return backUpHistory(target.dir, { isLive: true, problem });
  }

  async stop(): Promise<void> {
    this.stopServing?.();
    this.stopSampling?.();
    this.stopRetention?.();
    this.noteRules();
    await Promise.all(this.processes.map((process) => process.stop()));
  }

  /** Returns the positions that even a stale statement in SQL has to wait for. See {@link unprovenIndex}. */
  unprovenPositions(): GroupPosition[] {
    return this.partitions
      .map((group) => ({ group, index: this.unprovenIndex(group) }))
      .filter(({ index }) => index > 0);
  }

  /**
   * Rows that end before the start of a trimmed log may never catch up. They are lost and not merely stale, so no read
   * may use them. Returns the last trimmed index, or 0 if the projection is known to follow the log.
   */
  private unprovenIndex(partition: number): number {
    const { group, remotePartition } = this.parts;
    // The start of a log on other nodes is not known here. A projection that has begun has at least its first entry.
    const trimmedIndex = remotePartition?.(partition) ? 1 : (group(partition)?.log.firstIndex ?? 2) - 1;
    if (trimmedIndex === 0) return 0;
    const { state, why, checkpointIndex } = this.statusOf(partition);
    return state === 'running' || (why === STANDBY_REASON && checkpointIndex >= trimmedIndex) ? 0 : trimmedIndex;
  }

  /** A stale read of a balance names only an offset, which this node has applied. */
  private indexCovering({ index, offset }: AsOf, partition: number): number {
    if (index > 0 || offset <= this.statusOf(partition).checkpointOffset) return index;
    const { group, remotePartition } = this.parts;
    return (remotePartition?.(partition)?.position() ?? group(partition)?.replica)?.appliedIndex ?? 0;
  }

  /** If another node writes the partition's rows, tells it that a reader waits for the batch at `index`. */
  private askWriter(partition: number, index: number): void {
    const { checkpointIndex, why, writer } = this.statusOf(partition);
    if (why !== STANDBY_REASON || writer === undefined || index <= checkpointIndex) return;
    this.writers[partition]?.request(writer, index).catch((error: unknown) => {
      this.parts.events.warn(
        { writer, why: messageOf(error) },
        'the node that writes the projection gave no valid answer',
      );
    });
  }

  private async projectForPeer(partition: number, index: number, timeoutMs: number): Promise<AsOf> {
    const wait = (): Promise<void> => this.processOf(partition).waitForIndex(index, timeoutMs, partition);
    try {
      // This node may be a follower that does not know of the commit yet.
      await (this.parts.group(partition)?.replica.awaitingCommits(wait) ?? wait());
    } catch (error) {
      // The position tells the caller that the rows are behind.
      if (!(error instanceof ReadRefusedError)) throw error;
    }
    const { checkpointIndex, checkpointOffset } = this.statusOf(partition);
    return { index: checkpointIndex, offset: checkpointOffset };
  }

  private noteRules(): void {
    this.upgrade?.noteRules(this.parts.group(0)?.machine.rulesVersion ?? 0);
  }

  private forecastMs(index: number, partition: number): number {
    return this.forecasts[partition]?.msUntil(index, performance.now()) ?? 0;
  }

  /** Returns undefined if it is worth waiting for the batch at `index`. */
  private whyTooFarBehind(index: number, timeoutMs: number, partition: number): string | undefined {
    const waitMs = this.forecastMs(index, partition);
    if (waitMs === 0 || waitMs <= FORECAST_MARGIN * timeoutMs) return this.whyStalled(index, timeoutMs, partition);
    const seconds = Math.ceil(waitMs / 1000);
    return `The projection needs about ${seconds} s to catch up, which is longer than this read can wait.`;
  }

  private whyStalled(index: number, timeoutMs: number, partition: number): string | undefined {
    const stalledMs = this.forecasts[partition]?.stalledMs ?? 0;
    if (stalledMs <= Math.max(MIN_STALL_MS, FORECAST_MARGIN * timeoutMs)) return undefined;
    if (index <= this.statusOf(partition).checkpointIndex) return undefined;
    return `The projection has not advanced for ${Math.floor(stalledMs / 1000)} s.`;
  }

  private toNodeError(refusal: HistoryRefusal, query: HistoryQuery, needs: AsOf, partition: number): NodeError {
    if (refusal.reason === 'RETIRED') return retiredHistoryError(refusal);
    const lag = refusal.reason === 'BEHIND' ? this.describeLag([{ group: partition, index: needs.index }]) : '';
    const advice = lag && canBeStale(query) ? lag + STALE_HINT : lag;
    const waitMs = lag ? Math.ceil(this.forecastMs(needs.index, partition)) : 0;
    return new NodeError(HISTORY_ERRORS[refusal.reason], refusal.message + advice, {
      // The forecast is not the retry delay, because older clients sleep that long before they ask another node.
      retryAfterMs: RETRY_AFTER_MS,
      details: waitMs > 0 ? { catch_up_ms: String(waitMs) } : {},
      cause: refusal,
    });
  }

  private processOf(partition: number): ProjectionProcess {
    const { processes, partitions } = this;
    const partitionProcess =
      partition < partitions.length ? processes[processes.length === 1 ? 0 : partition] : undefined;
    if (!partitionProcess)
      throw new Error(`The ledger has ${partitions.length} partitions, and no partition ${partition}.`);
    return partitionProcess;
  }

  private statusOf(partition: number): ProjectionStatus {
    return this.processOf(partition).status(partition);
  }

  /** Returns the number of records that the projection does not reflect yet. */
  private lagRecords(partition: number): number {
    const { group, remotePartition } = this.parts;
    const lastOffset =
      remotePartition?.(partition)?.position().offset ?? (group(partition)?.machine.nextOffset ?? 0) - 1;
    return Math.max(0, lastOffset - this.statusOf(partition).checkpointOffset);
  }

  private async fetch(fromIndex: number, maxBytes: number, partition: number, isCheck = false): Promise<FetchResult> {
    const source = this.parts.remotePartition?.(partition) ?? this.retainLog(partition).projectionFeed;
    try {
      const result = await source.fetch(fromIndex, maxBytes);
      this.trimmedPartitions.delete(partition);
      return result;
    } catch (error) {
      // The log is kept for a damaged database, because its rows can continue once it is repaired or replaced.
      if (error instanceof TrimmedLogError && !isCheck) this.trimmedPartitions.add(partition);
      throw error;
    }
  }

  private writtenPartitions(): WrittenPartition[] {
    return this.partitions
      .filter((partition) => this.statusOf(partition).state === 'running')
      .map((partition) => ({
        log: { fetch: (fromIndex, maxBytes) => this.fetch(fromIndex, maxBytes, partition, true) },
        firstLocalIndex: this.parts.group(partition)?.log.firstIndex ?? Infinity,
        retiredBefore: this.retiredBefore(partition),
        retire: (closes) => this.processOf(partition).retire(partition, closes),
      }));
  }

  /** Returns the partition's group, and makes the group retain the entries that have not been projected yet. */
  private retainLog(partition: number): ProjectedGroup {
    const group = this.parts.group(partition);
    if (!group) throw new Error(`Partition ${partition} of the ledger is not open on this node yet.`);
    if (group !== this.retainedGroups.get(partition)) {
      const { database, archive } = this.parts.config;
      const needsLogAfterCrash = database.kind === 'embedded' && !archive;
      const firstNeeded = (): number => {
        const { checkpointIndex, retirement } = this.statusOf(partition);
        // Without an archive, the log has the only copy of retired history.
        return retirement && !archive ? 1 : checkpointIndex + 1;
      };
      group.unread.setReader('projection', firstNeeded, {
        needsOnlyCopy: () => !archive && !this.hasGap(partition, group),
        release: (lastIndex) =>
          needsLogAfterCrash ? this.processOf(partition).savedRows.release(partition, lastIndex) : lastIndex,
      });
    }
    this.retainedGroups.set(partition, group);
    return group;
  }

  /**
   * Whether the rows are known to end before the log begins, so that keeping the log would fill the disk for nothing.
   * A projection that cannot reach its database does not know where its rows end.
   */
  private hasGap(partition: number, { log }: ProjectedGroup): boolean {
    const { why, checkpointOffset } = this.statusOf(partition);
    const knowsPosition = this.trimmedPartitions.has(partition) || why === STANDBY_REASON;
    return knowsPosition && checkpointOffset + 1 < log.firstOffset;
  }

  private logFields(partition: number): { readonly partition?: number } {
    return this.partitions.length > 1 ? { partition } : {};
  }

  private logRetirement({ retirement }: ProjectionStatus, partition: number): void {
    const line = JSON.stringify(retirement);
    if (!retirement || line === this.lastLoggedRetirement.get(partition)) return;
    const { config, events } = this.parts;
    const fields = { ...this.logFields(partition), before: horizonText(retirement.before) };
    if (!this.lastLoggedRetirement.has(partition) && !config.archive && (config.retentionBytes ?? config.retentionAge))
      events.warn(fields, 'the log is not trimmed, because it has the only copy of retired history; set --archive-url');
    this.lastLoggedRetirement.set(partition, line);
    if (retirement.problem) events.warn({ ...fields, why: retirement.problem }, 'retired rows cannot be removed yet');
    else events.info(fields, retirement.isSwept ? 'retired rows were removed' : 'retired rows are being removed');
  }

  private onStatus(status: ProjectionStatus, partition: number): void {
    // A projection on standby never fetches batches. It must still let retention trim the log of a partition that has
    // moved to this node.
    if (this.parts.group(partition)) this.retainLog(partition);
    else this.retainedGroups.delete(partition);
    this.forecasts[partition]?.onStatus(status, this.lagRecords(partition), performance.now());
    this.logRetirement(status, partition);
    const line = `${status.state} ${status.why}`;
    if (line === this.lastLoggedStatus.get(partition)) return;
    this.lastLoggedStatus.set(partition, line);
    const { events } = this.parts;
    const fields = { ...this.logFields(partition), state: status.state, checkpointOffset: status.checkpointOffset };
    if (status.state === 'paused') events.warn({ ...fields, why: status.why }, 'the projection is paused');
    else events.info(fields, 'the projection');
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
 * Waits until the projection reflects the batches at `positions`, and then reads rows from the projection.
 * @throws NodeError
 */
export async function readProjection(
  projection: NodeProjection | undefined,
  { sql, parameters = [], maxRows, timeZone, isUserStatement, signal }: RowsRequest,
  requested: readonly GroupPosition[],
  totalMs: number,
): Promise<RowsResult> {
  if (!projection) {
    throw new NodeError('PROJECTION_UNAVAILABLE', 'This node keeps no rows, or has just started.');
  }
  const deadline = performance.now() + totalMs;
  const unproven = projection.unprovenPositions();
  const positions = [...unproven, ...requested];
  try {
    await projection.waitForPositions(positions, totalMs);
    const timeoutMs = Math.max(1, deadline - performance.now());
    const request = { sql, parameters, maxRows, timeZone, isUserStatement, timeoutMs, positions };
    return await projection.read(request, signal);
  } catch (error) {
    if (!(error instanceof ReadRefusedError)) throw error;
    const lag = error.reason === 'unavailable' ? projection.describeLag(positions) : '';
    const hint = lag && !projection.describeLag(unproven) ? SQL_STALE_HINT : '';
    throw new NodeError(READ_ERRORS[error.reason], error.message + lag + hint, { cause: error });
  }
}
