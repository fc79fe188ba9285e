/** Rebuilds the projection of a stopped node from its log, or compares the projection with the log. */
import type { Archive } from '../archive/archive';
import { ArchivedHistory } from '../archive/archived-history';
import { ArchivedLog } from '../archive/archived-log';
import type { LogBoundary } from '../log/log-store';
import { projectionTarget } from '../node/projection';
import type { FileSystem } from '../platform/files';
import { compareAmountBlocks } from '../projection/compare/amount-blocks';
import { compareCheckpoint } from '../projection/compare/checkpoint';
import { compareNameGroups } from '../projection/compare/name-groups';
import { compareDatedTotals } from '../projection/compare/dated-totals';
import { LogComparison } from '../projection/compare/log';
import { compareState, type Comparison, summaryOf, expectedTransferRowCount } from '../projection/compare/rows';
import { compareRunningTotals } from '../projection/compare/running-totals';
import { COMPARISON_SETUP_SQL } from '../projection/compare/text';
import {
  type Database,
  DatabaseLostError,
  FULL_SCAN_TIMEOUT_MS,
  type ProjectionTarget,
  type Queries,
} from '../projection/database';
import { Differences } from '../projection/compare/differences';
import { EmbeddedDatabase } from '../projection/embedded/embedded-database';
import { EmbeddedFolder } from '../projection/embedded/embedded-folder';
import { PostgresDatabase } from '../projection/postgres/postgres-database';
import { NamedSchema } from '../projection/schema/named-schema';
import { schemaOf } from '../projection/schema/union-schema';
import type { PartitionLogs } from '../projection/source';
import { rebuild, RebuildRefusedError, type RebuildResult } from '../projection/rebuild';
import { databaseOfNode, type NodeConfig } from '../node/config/node-config';
import { FIRST_GROUP } from '../node/data/data-directory';
import { StartupError } from '../platform/startup-error';
import type { NodeIdentity } from '../raft/stable';
import { untilProjectionIsClosed } from './closed-projection';
import type { OnProgress } from './finding';
import { partitionsElsewhere } from './partition-directories';
import { ProjectionLog } from './projection-log';
import { ProjectionReplay, type ReplayStart } from './projection-replay';
import { ReadOnlyFiles } from './read-only-files';
import { auditStable } from './stable-audit';

export interface ProjectionOptions {
  /** The caller must hold the lock on this directory: see withDirectoryLock. */
  readonly dataDir: string;
  readonly files: FileSystem;
  readonly database: NodeConfig['database'];
  readonly onProgress: OnProgress;
}

/**
 * Rebuilds the projection from the node's log.
 * @param archive contains the entries that the data directory has dropped
 */
export async function rebuildProjection(options: ProjectionOptions, archive?: Archive): Promise<RebuildResult> {
  const { dataDir, files, onProgress } = options;
  const { clusterId, nodeName, partitions } = await readIdentity(files, dataDir);
  const missingPartitions = await partitionsElsewhere(files, dataDir, partitions);
  if (missingPartitions.length > 0) {
    const description = `these partitions of the ledger are not in ${dataDir}: ${missingPartitions.join(', ')}`;
    throw new StartupError(
      `${description}. Start the node with an empty database instead, which it fills from the other nodes`,
      1,
    );
  }
  const logs: ProjectionLog[] = [];
  const source: PartitionLogs = { fetch: (fromIndex, maxBytes, group) => logs[group]!.fetch(fromIndex, maxBytes) };
  try {
    for (let group = 0; group < partitions; group++) {
      const openHistory = archive && historyIn(archive, clusterId, group);
      logs.push(await ProjectionLog.open(files, dataDir, group, onProgress, openHistory));
    }
    const identity = { clusterId, projector: nodeName };
    return await rebuild({
      identity,
      partitions,
      target: await releasedTarget(options, nodeName),
      source,
      onCheckpoint: (group, checkpoint) => logs[group]!.extendTo(checkpoint),
      onProgress: () => undefined,
    });
  } catch (error) {
    const isExpected = error instanceof RebuildRefusedError || error instanceof DatabaseLostError;
    throw isExpected ? new StartupError(error.message, 1) : error;
  } finally {
    for (const log of logs) await log.close();
  }
}

function historyIn(archive: Archive, clusterId: string, group: number): (localStart: LogBoundary) => ArchivedHistory {
  return (localStart) => new ArchivedHistory(new ArchivedLog(archive, clusterId, group), () => localStart);
}

interface ProjectionReport extends Comparison {
  /**
   * Index of the last log entry that the projection has applied. With several partitions, this is the index in the
   * first partition.
   */
  readonly index: number;
  /** The first offset that was compared with the log. Above 0 if the replay had to start from a snapshot. */
  readonly comparedFrom: number;
  /** Whether that was because of a gap in the log, and not because of retention. */
  readonly hasGap?: boolean;
}

interface ProjectionCheck extends ProjectionReport {
  /** Says which rows were not compared with anything. */
  readonly unchecked: readonly string[];
}

interface CheckOptions extends ProjectionOptions {
  /** Contains the entries that the data directory has dropped. */
  readonly archive?: Archive | undefined;
}

/** One partition of the stopped node. */
interface ComparedPartition extends CheckOptions {
  readonly clusterId: string;
  readonly group: number;
  readonly partitions: number;
}

/** Signals that the replay stopped at a gap in the log before it reached the projection's checkpoint. */
const LOG_GAP = Symbol('gap');

/**
 * Compares the projection with a replay of the log, in the partitions that the node holds.
 * @returns undefined if there is nothing to compare: the database has no tables of this version, or the embedded
 * database was not closed cleanly
 */
export async function checkProjection(options: CheckOptions): Promise<ProjectionCheck | undefined> {
  const { clusterId, nodeName, partitions } = await readIdentity(options.files, options.dataDir);
  const database = await openProjectionDatabase(await releasedTarget(options, nodeName));
  if (!database) return undefined;
  try {
    const reports: ProjectionReport[] = [];
    const missingPartitions = await partitionsElsewhere(options.files, options.dataDir, partitions);
    for (let group = 0; group < partitions; group++) {
      if (missingPartitions.includes(group)) {
        reports.push({ index: 0, comparedFrom: 0, accounts: 0, transfers: 0, differences: [], found: 0 });
        continue;
      }
      const partitionDatabase = new NamedSchema(database, schemaOf(group, partitions));
      const report = await comparePartition(partitionDatabase, { ...options, clusterId, group, partitions });
      if (!report && group === 0) return undefined;
      reports.push(report ?? singleDifferenceReport('The tables are missing.', 0));
    }
    const unchecked = reports.flatMap(({ index, found, hasGap, comparedFrom }, group) => {
      if (hasGap) return `The log of partition ${group} has a gap. Start the node, which repairs it, and check again.`;
      if (comparedFrom > 0)
        return `The log of partition ${group} before offset ${comparedFrom} is missing, so of its earlier rows only the sums were compared. Give an archive that has it in --archive-url.`;
      if (missingPartitions.includes(group))
        return `Partition ${group} is on other nodes, so its rows were not compared. Run "ledger audit" for all partitions.`;
      return index === 0 && found === 0
        ? `Partition ${group} has no rows yet. Start the node, and let its projection catch up.`
        : [];
    });
    return { ...(partitions === 1 ? reports[0]! : totalOf(reports)), unchecked };
  } finally {
    await database.close();
  }
}

function totalOf(reports: readonly ProjectionReport[]): ProjectionReport {
  const sum = (field: 'accounts' | 'transfers' | 'found'): number =>
    reports.reduce((total, report) => total + report[field], 0);
  return {
    index: reports[0]?.index ?? 0,
    comparedFrom: Math.max(...reports.map(({ comparedFrom }) => comparedFrom)),
    accounts: sum('accounts'),
    transfers: sum('transfers'),
    found: sum('found'),
    differences: reports.flatMap(({ differences }, group) => differences.map((text) => `Partition ${group}: ${text}`)),
  };
}

/** Returns the report for a difference that makes any further comparison pointless. */
function singleDifferenceReport(difference: string, index: number): ProjectionReport {
  return { index, comparedFrom: 0, accounts: 0, transfers: 0, differences: [difference], found: 1 };
}

async function comparePartition(
  database: Database,
  partition: ComparedPartition,
): Promise<ProjectionReport | undefined> {
  for (const start of ['oldest', 'newest'] as const) {
    const report = await database.transaction((queries) => compareFrom(start, queries, partition));
    if (report !== LOG_GAP) return report && start === 'newest' ? { ...report, hasGap: true } : report;
  }
  throw new Error('The replay from the newest snapshot ended before the entry that the rows reflect.');
}

/**
 * Compares the projection with a replay that begins at `start`.
 * @param queries a new transaction, so that all reads see one state even while a projector writes to the database
 */
async function compareFrom(
  start: ReplayStart,
  queries: Queries,
  partition: ComparedPartition,
): Promise<ProjectionReport | typeof LOG_GAP | undefined> {
  const { clusterId, group } = partition;
  await queries.script(COMPARISON_SETUP_SQL);
  const [holdsTable] = (await queries.query(`SELECT to_regclass('ledger.holds')::text AS there`)).rows;
  if (typeof holdsTable?.['there'] !== 'string') return undefined;
  const { rows } = await queries.query(
    'SELECT raft_index, cluster_id FROM ledger.checkpoint WHERE partition = $1::text::integer',
    [String(group)],
  );
  const index = Number(rows[0]?.['raft_index'] ?? 0);
  const owner = rows[0]?.['cluster_id'] ?? clusterId;
  if (owner !== clusterId)
    return singleDifferenceReport(`The rows belong to cluster ${owner}, not to ${clusterId}.`, index);
  const { archive } = partition;
  const replay = await ProjectionReplay.open(partition, index, start, archive && historyIn(archive, clusterId, group));
  try {
    return await compareWithLog(queries, partition, replay, index, start);
  } finally {
    await replay.close();
  }
}

async function compareWithLog(
  queries: Queries,
  { group, partitions }: ComparedPartition,
  replay: ProjectionReplay,
  index: number,
  start: ReplayStart,
): Promise<ProjectionReport | typeof LOG_GAP> {
  const differences = new Differences();
  const comparedFrom = replay.machine.nextOffset;
  const log = await LogComparison.open(queries, group, comparedFrom, differences, replay.machine.reader);
  if (comparedFrom > 0) {
    const totalsOptions = { group, before: comparedFrom, onRows: () => undefined };
    await compareRunningTotals(queries, log.visibleState(replay.machine.reader), differences, totalsOptions);
  }
  await replay.run(async (batch, header, apply) => {
    const pending = log.before(batch, header, replay.machine.reader);
    await log.after(pending, await apply(), replay.machine.reader);
  });
  if (replay.appliedIndex < index) {
    if (start === 'oldest') return LOG_GAP;
    throw new StartupError(
      `the rows reflect entry ${index}, but the log can only be replayed up to entry ${replay.appliedIndex}, so they cannot be compared`,
      1,
    );
  }
  const reader = log.visibleState(replay.machine.reader);
  await compareCheckpoint(queries, group, await log.end(), differences);
  await compareState(queries, group, reader, differences, (handle) => log.lastChangeOf(handle), partitions);
  await compareAmountBlocks(queries, group, differences);
  await compareDatedTotals(queries, reader, differences);
  await compareNameGroups(queries, group, differences);
  const { accounts } = reader.counts();
  return { index, comparedFrom, accounts, transfers: expectedTransferRowCount(reader), ...summaryOf(differences) };
}

/** Returns the node's database once it is free. */
async function releasedTarget({ database, dataDir }: ProjectionOptions, nodeName: string): Promise<ProjectionTarget> {
  const target = projectionTarget({ database: databaseOfNode(database, nodeName), dataDir });
  if (target.kind === 'embedded') await untilProjectionIsClosed(target.dir);
  return target;
}

async function openProjectionDatabase(target: ProjectionTarget): Promise<Database | undefined> {
  if (target.kind === 'postgres')
    return PostgresDatabase.connect(target.url, {
      name: 'ledger-node verify',
      responseTimeoutMs: FULL_SCAN_TIMEOUT_MS,
    });
  // Opening an embedded database that was not closed cleanly would change it.
  return (await EmbeddedFolder.isClean(target.dir)) ? EmbeddedDatabase.open(target.dir) : undefined;
}

async function readIdentity(baseFiles: FileSystem, dataDir: string): Promise<NodeIdentity> {
  const { identity } = await auditStable(new ReadOnlyFiles(baseFiles), dataDir, FIRST_GROUP, () => undefined);
  if (!identity || identity.clusterId === '') {
    throw new StartupError(`${dataDir} does not belong to a cluster, so it has no rows`, 1);
  }
  return { ...identity, partitions: Math.max(1, identity.partitions) };
}
