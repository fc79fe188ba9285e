import { adoptRows } from './adoption/adopt';
import {
  buildOf,
  type Checkpoint,
  checkpointWrite,
  claimCheckpoint,
  type ProjectorIdentity,
  readCheckpoint,
  renewLease,
  type StoredCheckpoint,
  tryLock,
} from './checkpoint';
import { BalanceUpdates } from './rows/balance-updates';
import { type Database, type Queries, type Transaction, type Write } from './database';
import { AccountCache } from './rows/account-cache';
import { AmountBlocks } from './rows/amount-blocks';
import { balanceWrites, changeSetWrites, spendIds } from './rows/write-change-set';
import { loadCrossTransfers } from './rows/cross-transfer-cache';
import { catchUpGroups } from './rows/group-catch-up';
import { loadLedgers } from './rows/ledger-cache';
import { appliedVersion, migrate, REQUIRED_SCHEMA_VERSION } from './schema/migrate';
import { protectDerivedTables, protectOlderCopies } from './schema/row-copies';
import { areTransfersWatched, setReplicaIdentities } from './schema/replication';
import { PartIndexer } from './rows/part-indexer';
import { PendingLists } from './rows/pending-lists';
import { sleep, yieldToEventLoop } from '../platform/waiting';
import { hasOnlyRaftEntries } from '../log/continuity';
import { type FetchedBatch, type FetchSource, type TrimmedStart } from '../log/fetched-batches';
import { type TransferPart, TransferParts } from './rows/transfer-parts';
import { type ProjectionCaches, ChangeSet, type TransactionEnd } from './rows/change-set';
import { requireAllParts, updatePartList } from './rows/part-list';
import { readHorizon } from './retirement/horizon';
import { type RetirementSource, type RetirementStatus, retirementOf, Retirer } from './retirement/retirer';

/** Interval between attempts to acquire the projector lock. */
const STANDBY_POLL_MS = 1_000;
/** Interval at which an idle projector checks its checkpoint, and renews its lease if it is behind a pooler. */
const RENEW_INTERVAL_MS = 2_500;
/** The embedded database is vacuumed after this many transactions or balance updates. */
const TRANSACTIONS_PER_MAINTENANCE = 20_000;
const BALANCE_UPDATES_PER_MAINTENANCE = 1_000_000;
/** A plan that was made for few balances reads all of them, so it is discarded after this many new accounts. */
const NEW_ACCOUNTS_PER_PLAN = 1_000;

/**
 * If the backlog is at least this fraction of a table part, the part is bulk-loaded first and indexed afterwards,
 * because that is faster.
 */
const BULK_LOAD_BACKLOG_FRACTION = 1 / 32;
/** A smaller backlog than this fraction of a part is normal under load. */
const CAUGHT_UP_FRACTION = 1 / 1024;
/**
 * Yield to the event loop after this many records (about 5 ms), so that a COPY in progress can continue. Otherwise the
 * database would sit idle, waiting for more bytes.
 */
const RECORDS_PER_YIELD = 4096;

/** Supplies a session with further change sets, and is notified of the session's commits. */
export interface ChangeSetSupplier {
  /** Approximate number of committed records that are not in a change set yet. */
  backlog(): number;
  /**
   * Builds the next change set, possibly while the previous one is being written. Returns undefined if no records are
   * waiting. This method is never called concurrently.
   * @param delaysCommit whether a transaction stays open until this method has returned
   */
  next(delaysCommit?: boolean): Promise<ChangeSet | undefined>;
  /** Called after each commit, when {@link ProjectionSession.checkpoint} has advanced. */
  onCommitted(records: number): void;
}

const EMPTY_SUPPLIER: ChangeSetSupplier = {
  backlog: () => 0,
  next: () => Promise.resolve(undefined),
  onCommitted: () => undefined,
};

export interface SessionOptions {
  /** Number of offsets per part of `ledger.transfers`. The default suits large databases. */
  readonly partOffsets?: number | undefined;
  /**
   * Opens a second connection, which builds indexes while rows are written. Omit this option if only one connection is
   * possible.
   */
  readonly openExtraConnection?: (() => Promise<Database>) | undefined;
  /** Runs after the migration, to update the views in another schema that depend on this schema. */
  readonly onMigrated?: (() => Promise<void>) | undefined;
  /**
   * The log. If it is given, the session can adopt the rows of an earlier cluster, if this cluster was restored from
   * that cluster.
   */
  readonly source?: FetchSource | undefined;
  readonly retirement?: RetirementSource | undefined;
}

/**
 * Exclusive write access to a database whose schema is up to date. All of a projector's writes go through this class.
 */
export class ProjectionSession {
  /** The last committed checkpoint. */
  checkpoint: Checkpoint;
  private readonly epoch: string;
  private transactionsSinceMaintenance = 0;
  private balances = 0;
  private accountsSincePlanning = 0;
  private renewedAt = 0;
  private partsCheckedAt = 0;
  /** The checkpoint that the current transaction has written. */
  private written: Checkpoint;
  /** The position at which the last change set ends and the next change set begins. */
  private accumulatedCheckpoint: Checkpoint;
  /** Settles when the last change set has been written. Reads wait for this promise. */
  private writing: Promise<void> = Promise.resolve();
  /**
   * The connection for reads. During a bulk load this is the open transaction, because only that transaction can see
   * its uncommitted rows.
   */
  private reader: Queries;
  private readonly amountBlocks: AmountBlocks;
  private readonly pendingLists: PendingLists;

  private constructor(
    private readonly database: Database,
    private readonly group: number,
    { checkpoint, epoch }: { readonly checkpoint: Checkpoint; readonly epoch: string },
    private readonly caches: ProjectionCaches,
    private readonly parts: TransferParts,
    private readonly indexer: PartIndexer | undefined,
    private readonly retirer: Retirer,
  ) {
    this.checkpoint = checkpoint;
    this.written = checkpoint;
    this.accumulatedCheckpoint = checkpoint;
    this.epoch = epoch;
    this.reader = database;
    this.amountBlocks = new AmountBlocks(database, group);
    this.pendingLists = new PendingLists(database);
  }

  /**
   * Opens a session, waiting on standby while another node projects into the database. Closes the database on failure.
   * @param onStandby called after each attempt that found another projector active, with that projector's checkpoint
   * @returns undefined if `signal` was aborted while waiting
   */
  static async open(
    database: Database,
    identity: ProjectorIdentity,
    signal: AbortSignal,
    onStandby: (checkpoint: StoredCheckpoint | undefined, retirement?: RetirementStatus) => void,
    { partOffsets, openExtraConnection, onMigrated, source, retirement }: SessionOptions = {},
  ): Promise<ProjectionSession | undefined> {
    const migrateAll = async (): Promise<void> => {
      await migrate(database);
      await onMigrated?.();
    };
    try {
      let isMigrated = false;
      while (!(await tryLock(database, identity))) {
        const checkpoint = await readCheckpoint(database, identity.group);
        // This node's queries need its own schema version, even while an older node writes the rows.
        const mayMigrate = !isMigrated && checkpoint?.clusterId === identity.clusterId;
        if (mayMigrate && (await appliedVersion(database, 'ledger')) >= REQUIRED_SCHEMA_VERSION) {
          await migrateAll();
          isMigrated = true;
        }
        onStandby(checkpoint, retirementOf(await readHorizon(database)));
        await sleep(STANDBY_POLL_MS, signal);
        if (signal.aborted) {
          await database.close();
          return undefined;
        }
      }
      await migrateAll();
      await setReplicaIdentities(database);
      await updatePartList(database);
      if (source) await adoptRows(database, identity, source);
      const claim = await database.transaction(async (transaction) => {
        const claimedCheckpoint = await claimCheckpoint(transaction, identity);
        await catchUpGroups(transaction, identity.group);
        return claimedCheckpoint;
      });
      const crossTransfers = await loadCrossTransfers(database);
      const caches = { ledgers: await loadLedgers(database), accounts: new AccountCache(), crossTransfers };
      const parts = await TransferParts.load(database, partOffsets);
      const indexer = await PartIndexer.create(database, openExtraConnection);
      const retirer = new Retirer(database, identity.group, await readHorizon(database), retirement);
      return new ProjectionSession(database, identity.group, claim, caches, parts, indexer, retirer);
    } catch (error) {
      await database.close();
      throw error;
    }
  }

  /**
   * Starts a change set where the last change set ended. Only one change set may be open at a time, because change sets
   * modify the account cache.
   */
  begin(): ChangeSet {
    return new ChangeSet(this.accumulatedCheckpoint, this.group, this.caches, this.parts.end);
  }

  /** Adds batches to a change set, after loading any uncached accounts and holds from the database. */
  async add(changeSet: ChangeSet, batches: readonly FetchedBatch[]): Promise<void> {
    await changeSet.prepare(async () => {
      await this.writing;
      return this.reader;
    }, batches);
    let recordsAtLastYield = changeSet.records;
    for (const { batch, outcomes } of batches) {
      changeSet.add(batch, outcomes);
      if (changeSet.records - recordsAtLastYield < RECORDS_PER_YIELD) continue;
      recordsAtLastYield = changeSet.records;
      await yieldToEventLoop();
    }
  }

  /**
   * False for the embedded Postgres, which blocks this thread. Collecting records ahead of it would save no time, and
   * newer records would have to wait for one more transaction.
   */
  get writesInBackground(): boolean {
    return this.database.persistence === 'LOGGED';
  }

  /** Whether a change set should be ended before further batches are added. */
  isFull(changeSet: ChangeSet): boolean {
    return changeSet.isFull || this.needsPart(changeSet);
  }

  /** Whether the last transfers in a change set need a table part that doesn't exist yet. */
  needsPart(changeSet: ChangeSet): boolean {
    return changeSet.transfers > 0 && this.parts.needsNewPart(changeSet.lastOffset);
  }

  /**
   * Writes a change set, and then further change sets until the supplier has no more. Rows, balances and checkpoint are
   * committed together. If this rejects, close the session: only the database knows whether the last commit succeeded,
   * and the next session reads the checkpoint from the database.
   */
  async write(first: ChangeSet, supplier = EMPTY_SUPPLIER): Promise<void> {
    for (let changeSet: ChangeSet | undefined = first; changeSet;) {
      await this.checkPartsIfDue();
      await this.pendingLists.shortenIfDue();
      await this.retireStep();
      const isFarBehind: boolean =
        this.needsPart(changeSet) && supplier.backlog() >= this.parts.size * BULK_LOAD_BACKLOG_FRACTION;
      changeSet =
        isFarBehind && !(await areTransfersWatched(this.database))
          ? await this.bulkLoadPart(changeSet, supplier)
          : await this.writeInTransaction(changeSet, supplier);
      // The embedded Postgres has one connection. Without this, each statement of a query would wait for a transaction.
      await yieldToEventLoop();
    }
    await this.indexer?.waitUntilIdle();
  }

  /**
   * Retires history, extends the index of amounts, rejects if the database has lost rows or parts, and renews the projector's lease. Call this
   * every few seconds while there is nothing to write.
   * @param isStillIdle returns false once this method should make way
   */
  async checkWhileIdle(isStillIdle: () => boolean): Promise<void> {
    await this.checkPartsIfDue();
    await this.pendingLists.shortenIfDue();
    while ((await this.retireStep()) || (await this.extendAmountBlocks())) {
      await yieldToEventLoop();
      if (!isStillIdle()) break;
    }
    // The embedded database can lose rows only when this process ends.
    if (this.database.persistence === 'UNLOGGED' || performance.now() - this.renewedAt < RENEW_INTERVAL_MS) return;
    if (this.database.isPooled) await renewLease(this.database, this.group, this.epoch);
    const storedIndex = (await readCheckpoint(this.database, this.group))?.index ?? 0;
    if (storedIndex < this.checkpoint.index) {
      throw new Error(`The database has lost its rows after Raft index ${storedIndex}; they are being written again.`);
    }
    this.renewedAt = performance.now();
  }

  get build(): string {
    return buildOf(this.epoch);
  }

  get retirement(): RetirementStatus | undefined {
    return this.retirer.status;
  }

  private async extendAmountBlocks(): Promise<boolean> {
    return this.indexer?.isBusy !== true && this.amountBlocks.extend(this.checkpoint.offset);
  }

  /** Retiring a part needs its indexes. */
  private async retireStep(): Promise<boolean> {
    const hasWorked = this.indexer?.isBusy !== true && (await this.retirer.step());
    this.parts.firstKeptOffset = this.retirer.horizon.firstOffset;
    return hasWorked;
  }

  /** Nobody can remove a part of the embedded database, or add a policy to it. */
  private async checkPartsIfDue(): Promise<void> {
    if (this.database.persistence === 'UNLOGGED' || performance.now() - this.partsCheckedAt < RENEW_INTERVAL_MS) return;
    await requireAllParts(this.database);
    await protectDerivedTables(this.database);
    await protectOlderCopies(this.database);
    this.partsCheckedAt = performance.now();
  }

  private async writeInTransaction(changeSet: ChangeSet, supplier: ChangeSetSupplier): Promise<ChangeSet | undefined> {
    const to = this.end(changeSet);
    const parts = this.needsPart(changeSet)
      ? [...this.parts.allocate(changeSet.firstOffset, changeSet.lastOffset)]
      : [];
    const balances = new BalanceUpdates();
    if (needsAllParts(changeSet)) await this.indexer?.waitUntilIdle();
    this.indexer?.throwIfFailed();
    this.writing = this.database
      .transaction(async (transaction) => {
        for (const part of parts) {
          await part.create(transaction, this.database.persistence);
          await part.attach(transaction, part.end);
          await part.createIndexes(transaction);
        }
        balances.add(changeSet.accounts.balances);
        await this.writeRows(transaction, changeSet, to, balanceWrites(balances));
        this.onBalancesWritten(balances);
        if (changeSet.tentativeIdSpends.length > 0)
          await spendIds(transaction, changeSet.tentativeIdSpends, this.group);
      })
      .then(async () => {
        await this.onCommitted(changeSet.records, supplier);
        // This reads the transfers by their primary key, which a part that is being indexed still lacks.
        if (this.hasCaughtUp(supplier) && this.indexer?.isBusy !== true)
          await this.amountBlocks.extend(to.offset, changeSet.records);
      });
    if (this.writesInBackground) return runDuringWrite(this.writing, () => supplier.next());
    await this.writing;
    return supplier.next();
  }

  /**
   * Bulk-loads a new table part in one transaction, and builds its indexes afterwards. Loading ends with the batch that
   * reaches the end of the part, or when the backlog is written. The indexes of a full part are built while the
   * next part is being loaded.
   */
  private async bulkLoadPart(first: ChangeSet, supplier: ChangeSetSupplier): Promise<ChangeSet | undefined> {
    const part = this.parts.next(Math.max(first.firstOffset, this.parts.end));
    const tentativeIdSpends: number[] = [];
    const balances = new BalanceUpdates();
    let records = 0;
    let changeSetAfterPart: ChangeSet | undefined;
    let isFull = false;
    let hasAwaitedIndexes = false;
    await this.database.transaction(async (transaction) => {
      this.reader = transaction;
      await part.create(transaction, this.database.persistence);
      let end = part.end;
      for (let changeSet = first, isLast = false; !isLast; changeSet = changeSetAfterPart ?? first) {
        const to = this.end(changeSet);
        // Once this transaction has locked an earlier part, the indexer waits for it, so it must not wait again.
        const awaitsIndexes: boolean =
          !hasAwaitedIndexes && (needsAllParts(changeSet) || changeSet.firstOffset < part.first);
        hasAwaitedIndexes ||= awaitsIndexes;
        const indexed = awaitsIndexes ? this.indexer?.waitInTransaction(transaction) : undefined;
        const write = (): Promise<void> => this.writeRows(transaction, changeSet, to, [], part);
        this.writing = indexed ? indexed.then(write) : write();
        records += changeSet.records;
        for (const offset of changeSet.tentativeIdSpends) tentativeIdSpends.push(offset);
        balances.add(changeSet.accounts.balances);
        end = Math.max(end, changeSet.lastOffset + 1);
        isFull = changeSet.lastOffset + 1 >= part.end;
        // Under a steady load more records are always waiting, and no query would see a row until the part is full.
        const hasCaughtUp = this.hasCaughtUp(supplier);
        changeSetAfterPart = await runDuringWrite(this.writing, () => supplier.next(true));
        isLast = !changeSetAfterPart || isFull || hasCaughtUp;
        if (isLast || this.caches.accounts.needsEviction) {
          await transaction.write(balanceWrites(balances));
          this.onBalancesWritten(balances);
        }
      }
      this.parts.extendTo(end);
      await part.attach(transaction, end);
      isFull &&= this.indexer !== undefined && tentativeIdSpends.length === 0;
      if (!isFull) await part.createIndexes(transaction);
      if (tentativeIdSpends.length > 0) await spendIds(transaction, tentativeIdSpends, this.group);
    });
    this.reader = this.database;
    await this.onCommitted(records, supplier);
    if (isFull) {
      // Index one part at a time, so that the server runs at most one load and one index build.
      await this.indexer?.waitUntilIdle();
      this.indexer?.add(part.name);
    }
    return changeSetAfterPart;
  }

  private hasCaughtUp(supplier: ChangeSetSupplier): boolean {
    return supplier.backlog() < this.parts.size * CAUGHT_UP_FRACTION;
  }

  /** Ends a change set, so that the next one can begin. */
  private end(changeSet: ChangeSet): TransactionEnd {
    const to = changeSet.end();
    this.accumulatedCheckpoint = to;
    return to;
  }

  private async onCommitted(records: number, supplier: ChangeSetSupplier): Promise<void> {
    this.checkpoint = this.written;
    supplier.onCommitted(records);
    this.transactionsSinceMaintenance++;
    if (
      this.transactionsSinceMaintenance < TRANSACTIONS_PER_MAINTENANCE &&
      this.balances < BALANCE_UPDATES_PER_MAINTENANCE
    )
      return;
    await this.database.maintain();
    this.transactionsSinceMaintenance = 0;
    this.balances = 0;
  }

  /** Once the database has the balances, unused accounts can be evicted from the cache. */
  private onBalancesWritten(balances: BalanceUpdates): void {
    this.balances += balances.size;
    balances.clear();
    this.caches.accounts.evictUnused();
  }

  private async writeRows(
    transaction: Transaction,
    changeSet: ChangeSet,
    to: TransactionEnd,
    lastWrites: readonly Write[],
    loadingPart?: TransferPart,
  ): Promise<void> {
    await transaction.write([
      checkpointWrite(this.group, this.epoch, this.written, to),
      ...changeSetWrites(changeSet, this.group, loadingPart),
      ...this.discardOutgrownPlans(changeSet),
      ...lastWrites,
    ]);
    const { horizon, source } = this.retirer;
    const retired = horizon.before > 0 ? { firstOffset: horizon.firstOffset, source } : undefined;
    await changeSet.labels.write(transaction, this.group, loadingPart && `ledger.${loadingPart.name}`, retired);
    this.written = to;
  }

  private discardOutgrownPlans(changeSet: ChangeSet): Write[] {
    this.accountsSincePlanning += changeSet.newAccounts;
    if (this.accountsSincePlanning < NEW_ACCOUNTS_PER_PLAN || this.database.isPooled) return [];
    this.accountsSincePlanning = 0;
    return [{ sql: 'DISCARD PLANS', parameters: [] }];
  }

  /**
   * Moves the checkpoint to the start of the log, and returns true, if the deleted entries between them had nothing to
   * project. The hashes cannot be compared across the gap, so the offsets must match exactly.
   * Close the session afterwards.
   */
  async skipEmptyGap(logStart: TrimmedStart): Promise<boolean> {
    const from = await readCheckpoint(this.database, this.group);
    if (!from) return false;
    const end = { index: from.index, nextOffset: from.offset + 1, time: from.batchTime };
    if (logStart.nextOffset !== end.nextOffset || logStart.index <= end.index || logStart.time <= end.time)
      return false;
    if (!hasOnlyRaftEntries(end, logStart)) {
      const { rows } = await this.database.query('SELECT count(*)::text AS count FROM ledger.ledgers');
      if (Number(rows[0]?.['count']) !== logStart.ledgerCount) return false;
    }
    const to = { index: logStart.index, offset: from.offset, hash: logStart.hash, batchTime: logStart.time };
    await this.database.transaction((transaction) =>
      transaction.write([checkpointWrite(this.group, this.epoch, from, to)]),
    );
    return true;
  }

  async close(): Promise<void> {
    await this.indexer?.close();
    await this.database.close();
  }
}

/**
 * Whether writing a change set looks up and updates transfers in all table parts. That needs their indexes, and takes
 * locks that stop an index build.
 */
function needsAllParts(changeSet: ChangeSet): boolean {
  return changeSet.tentativeIdSpends.length > 0 || changeSet.labels.updatesTransfers;
}

/** Runs `next` while the write is in progress, and waits for both even if one of them fails. */
async function runDuringWrite<T>(writing: Promise<void>, next: () => Promise<T>): Promise<T> {
  const [written, supplier] = await Promise.allSettled([writing, next()]);
  if (written.status === 'rejected') throw written.reason;
  if (supplier.status === 'rejected') throw supplier.reason;
  return supplier.value;
}
