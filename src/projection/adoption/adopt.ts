/**
 * A restored or recovered cluster has a new id, but its log begins with the old cluster's log. The new cluster adopts
 * the old cluster's rows if they provably come from that shared log, and removes the rows for records that the new
 * cluster's log lacks.
 */
import { BatchKind, type BatchHeader, NO_HASH } from '../../log/batch';
import { type ProjectorIdentity, readCheckpoint, type StoredCheckpoint } from '../checkpoint';
import { type Database, type Queries } from '../database';
import { protectingReferences } from '../schema/users-references';
import { type FetchSource } from '../../log/fetched-batches';
import { LogSearch } from './log-search';
import { rewind } from './rewind';
import { messageOf } from '../../platform/error-text';
import { readHorizon } from '../retirement/horizon';
import { rewindGroups } from './retired-groups';

const START_OF_LOG = { index: 0, baseOffset: 0, count: 0, time: 0, hash: NO_HASH };

/**
 * Adopts the rows that another cluster has written. Does nothing if the database is empty or already belongs to this
 * cluster. The caller must hold the projector lock.
 * @throws Error if the rows belong to another cluster and cannot be adopted
 */
export async function adoptRows(
  database: Database,
  { clusterId, group }: ProjectorIdentity,
  source: FetchSource,
): Promise<void> {
  const storedCheckpoint = await readCheckpoint(database, group);
  if (!storedCheckpoint || storedCheckpoint.clusterId === clusterId) return;
  const log = new LogSearch(source);
  const commitIndex = await log.commitIndex();
  const { before, firstOffset } = await readHorizon(database);
  const lastSharedEntry = await findLastSharedEntry(database, log, storedCheckpoint, commitIndex, firstOffset).catch(
    (cause: unknown) => {
      const reason = messageOf(cause);
      throw new Error(
        `The database holds the rows of cluster ${storedCheckpoint.clusterId}, this node is of cluster ${clusterId}. ${reason} ` +
          'The rows are left as they are. If they do not belong to this ledger, give the node another database.',
        { cause },
      );
    },
  );
  await database.transaction(async (transaction) => {
    // Raising the epoch fences off a projector of the old cluster.
    const { affected } = await transaction.query(
      `UPDATE ledger.checkpoint SET cluster_id = $1, epoch = epoch + 1
        WHERE partition = $2::text::integer AND cluster_id = $3 AND raft_index = $4::text::bigint`,
      [clusterId, String(group), storedCheckpoint.clusterId, String(storedCheckpoint.index)],
    );
    if (affected !== 1) throw new Error(`Cluster ${storedCheckpoint.clusterId} is still writing to this database.`);
    if (before > 0) await transaction.script('UPDATE ledger.checkpoint SET grouped_cluster = cluster_id');
    if (!lastSharedEntry) return;
    if (before > 0) await rewindGroups(transaction, group, lastSharedEntry.baseOffset + lastSharedEntry.count - 1);
    await protectingReferences(transaction, () =>
      rewind(transaction, log, lastSharedEntry, storedCheckpoint.clusterId, database.persistence),
    );
  });
}

/**
 * Finds the last log entry that this cluster shares with the projected rows.
 * @param firstKeptOffset the batches before this offset were retired
 * @returns the entry to which the rows must be rewound, or undefined if the log contains every entry that was projected
 */
async function findLastSharedEntry(
  database: Queries,
  log: LogSearch,
  storedCheckpoint: StoredCheckpoint,
  commitIndex: number,
  firstKeptOffset: number,
): Promise<BatchHeader | undefined> {
  // The hash chain proves that the two logs are equal up to the checkpoint.
  if (
    storedCheckpoint.index < commitIndex &&
    (await log.header(storedCheckpoint.index + 1)).previousHash.equals(storedCheckpoint.hash)
  ) {
    return undefined;
  }
  const restoreIndex = await log.first(commitIndex, ({ time }) => time > storedCheckpoint.batchTime);
  // If rows were written after the restore, they belong to a cluster that kept running, so they must not be adopted.
  if (restoreIndex === 1 || restoreIndex > commitIndex || !(await isRestoreEntry(log, restoreIndex))) {
    throw new Error('This cluster was not restored from that one after the last of these rows was written.');
  }
  // A partition without records has no batch to compare, but it also has no rows to lose. Project the partition again
  // from the start.
  if (storedCheckpoint.offset < 0) return { ...(await log.header(restoreIndex)), ...START_OF_LOG };
  const firstUnsharedIndex = await log.first(restoreIndex - 1, async (header) => {
    if (header.baseOffset < firstKeptOffset) return false;
    const next = await nextHeaderWithRecords(log, header, restoreIndex);
    return next === undefined || !(await isProjected(database, next));
  });
  const lastSharedEntry = firstUnsharedIndex > 1 ? await log.header(firstUnsharedIndex - 1) : undefined;
  if ((lastSharedEntry ? lastSharedEntry.baseOffset + lastSharedEntry.count : 0) < firstKeptOffset)
    throw new Error('This cluster was restored to a time whose history was retired from the database.');
  if (lastSharedEntry && (await isProjected(database, lastSharedEntry))) return lastSharedEntry;
  throw new Error('None of the rows was made from the log of this cluster.');
}

/**
 * Whether a restore wrote this entry. Only a restore begins a term with a configuration entry. A leader begins its term
 * with an empty entry.
 */
async function isRestoreEntry(log: LogSearch, index: number): Promise<boolean> {
  const { kind, term } = await log.header(index);
  return kind === BatchKind.Configuration && (await log.header(index - 1)).term < term;
}

/** Returns the first entry that has records, starting at `from` and stopping before `end`. */
async function nextHeaderWithRecords(log: LogSearch, from: BatchHeader, end: number): Promise<BatchHeader | undefined> {
  let header = from;
  while (header.count === 0 && header.index + 1 < end) header = await log.header(header.index + 1);
  return header.count > 0 ? header : undefined;
}

/**
 * Whether the database has a batch with the same offsets and the same timestamp as the given batch. Timestamps are
 * compared to the microsecond.
 */
async function isProjected(database: Queries, { group, baseOffset, count, time }: BatchHeader): Promise<boolean> {
  const { rows } = await database.query(
    `SELECT 1 AS found FROM ledger.batches
      WHERE partition = $1::text::integer AND first_offset = $2::text::bigint AND last_offset = $3::text::bigint
        AND time = timestamptz 'epoch' + $4::text::bigint * interval '1 microsecond'`,
    [group, baseOffset, baseOffset + count - 1, time].map(String),
  );
  return count > 0 && rows.length === 1;
}
