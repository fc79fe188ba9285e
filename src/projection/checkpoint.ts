import { type Database, type Queries, type TextRow, type Transaction, type Write } from './database';

/** The log position up to which the projection has been written. */
export interface Checkpoint {
  /** Index of the last projected batch, or 0 if there is none. */
  readonly index: number;
  /** Offset of the last projected record, or -1 if there is none. */
  readonly offset: number;
  /** SHA-256 of the last projected batch, which the next batch must refer to. All zeros before the first batch. */
  readonly hash: Buffer;
}

/** A checkpoint as it is stored, with the cluster that wrote it. */
export interface StoredCheckpoint extends Checkpoint {
  readonly clusterId: string;
  /** The name of the node that wrote it. */
  readonly projector: string;
  /** Time of the last projected batch in microseconds since the Unix epoch, or 0 if there is none. */
  readonly batchTime: number;
  /** See {@link buildOf}. */
  readonly build: string;
}

/**
 * Identifies a projector by the cluster and group whose log it projects, and by a display name that other nodes report.
 */
export interface ProjectorIdentity {
  readonly clusterId: string;
  readonly group: number;
  readonly projector: string;
}

/** Thrown when a projector finds out that another projector has taken over the database. */
export class FencedError extends Error {
  override readonly name = 'FencedError';
}

/**
 * The first key of the projector's advisory lock: `ledg` in ASCII. The key must be unlikely to be used by anyone else,
 * because all applications in a database share the advisory locks.
 */
const ADVISORY_LOCK_CLASS = 0x6c656467;
/** Behind a connection pooler, a projector counts as active for this long after it last updated the checkpoint. */
const LEASE_MS = 10_000;

/**
 * Each build of the rows has its own range of epochs, chosen by the time at which it began. The epoch holds this because
 * a new column or table would stop every replication subscriber.
 */
export const EPOCHS_PER_BUILD = 2 ** 20;
const FIRST_EPOCH_SQL = `(extract(epoch FROM clock_timestamp()) * 1000)::bigint * ${EPOCHS_PER_BUILD}`;

/** Returns an id that changes whenever the rows are written anew from the log, but not when another projector takes over. */
export function buildOf(epoch: string): string {
  return String(BigInt(epoch) / BigInt(EPOCHS_PER_BUILD));
}

/**
 * Returns true if no other projector is active. Normally this takes an advisory lock that is held until the session
 * ends. Behind a connection pooler the lock would stay with a session that other clients reuse, so the projector name
 * and update time in the checkpoint serve as a lease instead.
 */
export async function tryLock(database: Database, { group, projector }: ProjectorIdentity): Promise<boolean> {
  if (database.isPooled) return database.transaction((transaction) => isLeaseAvailable(transaction, group, projector));
  const { rows } = await database.query(
    'SELECT pg_try_advisory_lock($1::text::integer, $2::text::integer)::text AS mine',
    [String(ADVISORY_LOCK_CLASS), String(group)],
  );
  return rows[0]?.['mine'] === 'true';
}

async function isLeaseAvailable(transaction: Transaction, group: number, projector: string): Promise<boolean> {
  const { rows } = await transaction.query(
    `SELECT pg_try_advisory_xact_lock($1::text::integer, $2::text::integer)::text AS unlocked,
            to_regclass('ledger.checkpoint')::text AS checkpoint`,
    [String(ADVISORY_LOCK_CLASS), String(group)],
  );
  // A projector with a direct connection holds the session lock.
  if (rows[0]?.['unlocked'] !== 'true') return false;
  if (rows[0]['checkpoint'] === null) return true;
  const [last] = (
    await transaction.query(
      `SELECT projector, (updated_at > clock_timestamp() - $2::text::integer * interval '1 millisecond')::text AS recent
         FROM ledger.checkpoint WHERE partition = $1::text::integer`,
      [String(group), String(LEASE_MS)],
    )
  ).rows;
  if (!last) return true;
  if (last['projector'] !== projector && last['recent'] === 'true') return false;
  // The checkpoint update of a long transaction is invisible until the transaction commits, but the checkpoint row is
  // locked in the meantime.
  const lockRowSql = 'SELECT FROM ledger.checkpoint WHERE partition = $1::text::integer FOR UPDATE SKIP LOCKED';
  return (await transaction.query(lockRowSql, [String(group)])).affected === 1;
}

/**
 * Renews the lease while there is nothing to write, so that other projectors behind poolers do not take over.
 * @throws FencedError if another projector has taken over
 */
export async function renewLease(database: Database, group: number, epoch: string): Promise<void> {
  const { affected } = await database.query(
    `UPDATE ledger.checkpoint SET updated_at = clock_timestamp()
      WHERE partition = $1::text::integer AND epoch = $2::text::bigint`,
    [String(group), epoch],
  );
  if (affected !== 1) throw new FencedError('Another node has taken over this database.');
}

/** Reads the stored checkpoint. Returns undefined if no projector has opened this partition yet. */
export async function readCheckpoint(database: Queries, group: number): Promise<StoredCheckpoint | undefined> {
  const [table] = (await database.query(`SELECT to_regclass('ledger.checkpoint')::text AS name`)).rows;
  if (!table?.['name']) return undefined;
  const { rows } = await database.query(
    `SELECT cluster_id, projector, epoch::text, raft_index::text, log_offset::text, encode(batch_hash, 'hex') AS hash,
            coalesce(round(extract(epoch FROM batch_time) * 1000000)::bigint, 0)::text AS time
       FROM ledger.checkpoint WHERE partition = $1::text::integer`,
    [String(group)],
  );
  const [row] = rows;
  return (
    row && {
      ...checkpointOf(row),
      clusterId: row['cluster_id'] ?? '',
      projector: row['projector'] ?? '',
      batchTime: safeInteger(row['time']),
      build: buildOf(row['epoch'] ?? ''),
    }
  );
}

function checkpointOf(row: TextRow): Checkpoint {
  return {
    index: safeInteger(row['raft_index']),
    offset: safeInteger(row['log_offset']),
    hash: Buffer.from(row['hash'] ?? '', 'hex'),
  };
}

/**
 * Makes the caller the only projector that can write, by incrementing the fencing epoch. The lock alone is not enough,
 * because a projector may have lost the lock without noticing. Without rows, or with those of a release that knew no
 * builds, it also begins a new build.
 * @throws Error if the database holds another cluster's rows
 */
export async function claimCheckpoint(
  transaction: Transaction,
  { clusterId, group, projector }: ProjectorIdentity,
): Promise<{ checkpoint: Checkpoint; epoch: string }> {
  const otherClusters = await transaction.query(
    'SELECT cluster_id FROM ledger.checkpoint WHERE cluster_id <> $1 LIMIT 1',
    [clusterId],
  );
  if (otherClusters.rows[0]) {
    throw new Error(
      `The database holds the rows of cluster ${otherClusters.rows[0]['cluster_id']}, this node is of cluster ${clusterId}: ` +
        `give it another database, or remove the schema "ledger" from this one.`,
    );
  }
  const { rows } = await transaction.query(
    `INSERT INTO ledger.checkpoint AS mine (partition, cluster_id, raft_index, log_offset, batch_hash, epoch, projector)
     VALUES ($1::text::integer, $2, 0, -1, decode(repeat('00', 32), 'hex'), ${FIRST_EPOCH_SQL}, $3)
     ON CONFLICT (partition) DO UPDATE
        SET epoch = greatest(mine.epoch + 1, CASE WHEN mine.raft_index = 0 OR mine.epoch < ${EPOCHS_PER_BUILD} THEN excluded.epoch END),
            projector = excluded.projector, updated_at = clock_timestamp()
     RETURNING raft_index::text, log_offset::text, encode(batch_hash, 'hex') AS hash, epoch::text`,
    [String(group), clusterId, projector],
  );
  const row = rows[0];
  if (!row) throw new Error('Claiming the checkpoint returned no row; expected exactly one.');
  return { checkpoint: checkpointOf(row), epoch: row['epoch'] ?? '' };
}

/**
 * Returns the write that advances the checkpoint, which must precede the rows. The lock on the checkpoint row
 * makes any other projector wait. After the wait, that projector sees a different epoch or index and writes nothing.
 * @param to the new checkpoint, with `batchTime` in microseconds since the Unix epoch
 * @returns a write that fails with FencedError if the stored checkpoint is not where this projector left it
 */
export function checkpointWrite(
  group: number,
  epoch: string,
  from: Checkpoint,
  to: Checkpoint & { readonly batchTime: number },
): Write {
  return {
    sql: `UPDATE ledger.checkpoint
        SET raft_index = $1::text::bigint, log_offset = $2::text::bigint, grouped_offset = $2::text::bigint,
            batch_hash = decode($3::text, 'hex'),
            batch_time = timestamptz 'epoch' + $4::text::bigint * interval '1 microsecond', updated_at = clock_timestamp()
      WHERE partition = $5::text::integer AND epoch = $6::text::bigint AND raft_index = $7::text::bigint`,
    parameters: [to.index, to.offset, to.hash.toString('hex'), to.batchTime, group, epoch, from.index].map(String),
    isPrepared: true,
    check: (affected) => {
      if (affected === 1) return;
      throw new FencedError(
        `Another node has taken over this database at Raft index ${from.index}; nothing was written.`,
      );
    },
  };
}

function safeInteger(text: string | null | undefined): number {
  const value = Number(text);
  if (text === null || text === undefined || !Number.isSafeInteger(value)) {
    throw new Error(`The checkpoint in the database has "${text}" where a whole number was expected.`);
  }
  return value;
}
