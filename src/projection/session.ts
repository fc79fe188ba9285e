import {
  advanceCheckpoint,
  type Checkpoint,
  claimCheckpoint,
  type ProjectorIdentity,
  renewLease,
  tryLock,
} from './checkpoint';
import { BalanceUpdates } from './rows/balance-updates';
import { type Database, type Queries, type Transaction } from './database';
import { KnownAccounts } from './rows/known-accounts';
import { assertCount, spendIds, updateBalances, writeFold } from './rows/write-fold';
import { loadCrossings } from './rows/known-crossings';
import { loadLedgers } from './rows/known-ledgers';
import { migrate } from './schema/migrate';
import { PartIndexer } from './rows/part-indexer';
import { sleep, turn } from './pause';
import { type FetchedBatch } from './source';
import { type TransferPart, TransferParts } from './rows/transfer-parts';
import { type KnownRows, TransactionFold, type TransactionEnd } from './rows/transaction-fold';

/** Interval between attempts to acquire the projector lock. */
const STANDBY_POLL = 1_000;
/** Interval between lease renewals for a projector behind a connection pooler. */
const RENEW_INTERVAL = 2_500;
/** The embedded database is vacuumed after this many transactions or balance updates. */
const MAINTAIN_AFTER_TRANSACTIONS = 20_000;
const MAINTAIN_AFTER_BALANCES = 1_000_000;

/**
 * If the backlog is at least this fraction of a table part, the part is bulk-loaded and indexed afterwards, which is
 * faster.
 */
const SHARE_AHEAD = 1 / 32;
/**
 * Yield to the event loop after this many records (about 5 ms), so that a COPY in progress can continue. Otherwise the
 * database would sit idle, waiting for more bytes.
 */
const RECORDS_PER_TURN = 4096;

/** Supplies a session with further change sets, and is notified of its commits. */
export interface Following {
  /** Approximate number of committed records that are not in a change set yet. */
  ahead(): number;
  /**
   * Builds the next change set while the previous one is being written. Returns undefined if no records are waiting. It
   * is never called concurrently.
   */
  next(): Promise<TransactionFold | undefined>;
  /** Called after each commit, when {@link ProjectionSession.checkpoint} has advanced. */
  committed(records: number): void;
}

const NOTHING_FOLLOWS: Following = {
  ahead: () => 0,
  next: () => Promise.resolve(undefined),
  committed: () => undefined,
};

export interface SessionOptions {
  /** Number of offsets per part of `ledger.transfers`. The default suits large databases. */
  readonly partOffsets?: number | undefined;
  /**
   * Opens a second connection, which builds indexes while rows are written. Omit it if only one connection is possible.
   */
  readonly openBeside?: (() => Promise<Database>) | undefined;
  /** Hooks that run before and after the migration, for a schema on which other views depend. */
  readonly onMigration?: MigrationSteps | undefined;
}

export interface MigrationSteps {
  before(): Promise<void>;
  after(): Promise<void>;
}

/**
 * Exclusive write access to a database whose schema is up to date. All of a projector's writes go through this class.
 */
export class ProjectionSession {
  /** The last committed checkpoint. */
  checkpoint: Checkpoint;
  private readonly epoch: string;
  private transactions = 0;
  private balances = 0;
  private renewedAt = 0;
  /** The checkpoint that the current transaction has written. */
  private written: Checkpoint;
  /** The position at which the last change set ends and the next one begins. */
  private folded: Checkpoint;
  /** Settles when the last change set has been written. Reads wait for it. */
  private writing: Promise<void> = Promise.resolve();
  /** The source for reads. During a bulk load it is the open transaction, since only that can see its own rows. */
  private reader: Queries;

  private constructor(
    private readonly database: Database,
    private readonly group: number,
    { checkpoint, epoch }: { readonly checkpoint: Checkpoint; readonly epoch: string },
    private readonly known: KnownRows,
    private readonly parts: TransferParts,
    private readonly indexer: PartIndexer | undefined,
  ) {
    this.checkpoint = checkpoint;
    this.written = checkpoint;
    this.folded = checkpoint;
    this.epoch = epoch;
    this.reader = database;
  }

  /**
   * Opens a session, waiting on standby while another node projects into the database. Closes the database on failure.
   * @param onStandby called after each attempt that found another projector active
   * @returns undefined if `signal` was aborted while waiting
   */
  static async open(
    database: Database,
    identity: ProjectorIdentity,
    signal: AbortSignal,
    onStandby: () => void,
    { partOffsets, openBeside, onMigration }: SessionOptions = {},
  ): Promise<ProjectionSession | undefined> {
    try {
      while (!(await tryLock(database, identity))) {
        onStandby();
        await sleep(STANDBY_POLL, signal);
        if (signal.aborted) {
          await database.close();
          return undefined;
        }
      }
      await onMigration?.before();
      await migrate(database);
      await onMigration?.after();
      const claim = await database.transaction((t) => claimCheckpoint(t, identity));
      const crossings = await loadCrossings(database);
      const known = { ledgers: await loadLedgers(database), accounts: new KnownAccounts(), crossings };
      const parts = await TransferParts.load(database, partOffsets);
      const indexer = await PartIndexer.over(database, openBeside);
      return new ProjectionSession(database, identity.group, claim, known, parts, indexer);
    } catch (error) {
      await database.close();
      throw error;
    }
  }

  /** Starts a change set where the last one ended. Only one may be open, since change sets modify the account cache. */
  begin(): TransactionFold {
    return new TransactionFold(this.folded, this.group, this.known, this.parts.end);
  }

  /** Adds batches to a change set, after loading any uncached accounts and holds from the database. */
  async add(fold: TransactionFold, batches: readonly FetchedBatch[]): Promise<void> {
    await fold.prepare(async () => {
      await this.writing;
      return this.reader;
    }, batches);
    let lastTurn = fold.records;
    for (const { batch, outcomes } of batches) {
      fold.add(batch, outcomes);
      if (fold.records - lastTurn < RECORDS_PER_TURN) continue;
      lastTurn = fold.records;
      await turn();
    }
  }

  /** Whether the last transfers in a change set need a table part that doesn't exist yet. If so, it should be ended. */
  needsPart(fold: TransactionFold): boolean {
    return fold.transfers > 0 && this.parts.lack(fold.lastOffset);
  }

  /**
   * Writes a change set, and then further ones until the supplier has no more. Rows, balances and checkpoint are
   * committed together. If this rejects, close the session: only the database knows whether the last commit succeeded,
   * and the next session reads the checkpoint from there.
   */
  async write(first: TransactionFold, following = NOTHING_FOLLOWS): Promise<void> {
    for (let fold: TransactionFold | undefined = first; fold;) {
      const isFarBehind: boolean = this.needsPart(fold) && following.ahead() >= this.parts.size * SHARE_AHEAD;
      fold = isFarBehind ? await this.fillPart(fold, following) : await this.writeOne(fold, following);
    }
    await this.indexer?.settled();
  }

  /** Call this every few seconds while there is nothing to write. */
  async renewLease(): Promise<void> {
    if (!this.database.isPooled || performance.now() - this.renewedAt < RENEW_INTERVAL) return;
    await renewLease(this.database, this.group, this.epoch);
    this.renewedAt = performance.now();
  }

  private async writeOne(fold: TransactionFold, following: Following): Promise<TransactionFold | undefined> {
    const to = this.end(fold);
    const parts = this.needsPart(fold) ? [...this.parts.open(fold.firstOffset, fold.lastOffset)] : [];
    const balances = new BalanceUpdates();
    // Ids are looked up in all table parts, so every part must have its index first.
    if (fold.undecided.length > 0) await this.indexer?.settled();
    this.indexer?.check();
    this.writing = this.database
      .transaction(async (transaction) => {
        for (const part of parts) {
          await part.create(transaction, this.database.persistence);
          await part.attach(transaction, part.end);
          await part.makeIndexes(transaction);
        }
        await this.writeRows(transaction, fold, to);
        balances.add(fold.accounts.balances);
        await this.updateBalances(transaction, balances);
        if (fold.undecided.length > 0) await spendIds(transaction, fold.undecided, this.group);
      })
      .then(() => this.committed(fold.records, following));
    return meanwhile(this.writing, () => following.next());
  }

  /**
   * Bulk-loads a new table part in one transaction, and builds its indexes afterwards. Loading ends with the batch that
   * reaches the end of the part, or when no more records are waiting. The indexes of a full part are built while the
   * next part is being loaded.
   */
  private async fillPart(first: TransactionFold, following: Following): Promise<TransactionFold | undefined> {
    const part = this.parts.next(Math.max(first.firstOffset, this.parts.end));
    const undecided: number[] = [];
    const balances = new BalanceUpdates();
    let records = 0;
    let after: TransactionFold | undefined;
    let isFull = false;
    await this.database.transaction(async (transaction) => {
      this.reader = transaction;
      await part.create(transaction, this.database.persistence);
      let end = part.end;
      for (let fold = first, isLast = false; !isLast; fold = after ?? first) {
        const to = this.end(fold);
        this.writing = this.writeRows(transaction, fold, to, part);
        records += fold.records;
        undecided.push(...fold.undecided);
        balances.add(fold.accounts.balances);
        end = Math.max(end, fold.lastOffset + 1);
        isFull = fold.lastOffset + 1 >= part.end;
        after = await meanwhile(this.writing, () => following.next());
        isLast = !after || isFull;
        if (isLast || this.known.accounts.areMany) await this.updateBalances(transaction, balances);
      }
      this.parts.stretch(end);
      await part.attach(transaction, end);
      isFull &&= this.indexer !== undefined && undecided.length === 0;
      if (!isFull) await part.makeIndexes(transaction);
      if (undecided.length > 0) {
        await this.indexer?.settled();
        await spendIds(transaction, undecided, this.group);
      }
    });
    this.reader = this.database;
    await this.committed(records, following);
    if (isFull) {
      // Index one part at a time, so that the server runs at most one load and one index build.
      await this.indexer?.settled();
      this.indexer?.add(part.name);
    }
    return after;
  }

  /** Ends a change set, so that the next one can begin. */
  private end(fold: TransactionFold): TransactionEnd {
    const to = fold.end();
    this.folded = to;
    return to;
  }

  private async committed(records: number, following: Following): Promise<void> {
    this.checkpoint = this.written;
    following.committed(records);
    this.transactions++;
    if (this.transactions < MAINTAIN_AFTER_TRANSACTIONS && this.balances < MAINTAIN_AFTER_BALANCES) return;
    await this.database.maintain();
    this.transactions = 0;
    this.balances = 0;
  }

  /** Writes the new balances. Once the database has them, unused accounts can be evicted from the cache. */
  private async updateBalances(transaction: Transaction, balances: BalanceUpdates): Promise<void> {
    if (balances.size > 0) {
      assertCount('ledger.balances', await updateBalances(transaction, balances), balances.size);
      this.balances += balances.size;
      balances.clear();
    }
    this.known.accounts.forgetUnused();
  }

  private async writeRows(
    transaction: Transaction,
    fold: TransactionFold,
    to: TransactionEnd,
    filled?: TransferPart,
  ): Promise<void> {
    await advanceCheckpoint(transaction, this.group, this.epoch, this.written, to);
    await writeFold(transaction, fold, this.group, filled);
    this.written = to;
  }

  async close(): Promise<void> {
    await this.indexer?.close();
    await this.database.close();
  }
}

/** Runs `next` while the write is in progress, and waits for both even if one of them fails. */
async function meanwhile<T>(writing: Promise<void>, next: () => Promise<T>): Promise<T> {
  const [written, following] = await Promise.allSettled([writing, next()]);
  if (written.status === 'rejected') throw written.reason;
  if (following.status === 'rejected') throw following.reason;
  return following.value;
}
