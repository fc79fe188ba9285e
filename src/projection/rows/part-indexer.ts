import { type Database, DatabaseLostError, type Transaction } from '../database';
import { createMissingIndexes, partsWithoutIndexes } from './transfer-parts';
import { messageOf } from '../../platform/error-text';
import { waitAtMost } from '../../platform/waiting';

/** A waiting transaction sends a statement this often, because the server ends a transaction that is idle for a minute. */
const KEEP_ALIVE_INTERVAL_MS = 5_000;
const MAX_WAIT_IN_TRANSACTION_MS = 300_000;

/**
 * Builds the large indexes of full table parts on a separate connection while the next part is being loaded. This keeps
 * two cores busy.
 */
export class PartIndexer {
  private queue: Promise<void> = Promise.resolve();
  private failure: Error | undefined;
  private database: Database | undefined;
  private isClosed = false;
  private waitingParts = 0;

  constructor(private readonly open: () => Promise<Database>) {}

  /**
   * Creates an indexer and queues the parts that an earlier session left without indexes. If no second connection is
   * available, this method indexes those parts right away and returns undefined. The session must then build indexes
   * itself.
   */
  static async create(
    database: Database,
    openExtraConnection: (() => Promise<Database>) | undefined,
  ): Promise<PartIndexer | undefined> {
    const indexer =
      openExtraConnection && (await canConnect(openExtraConnection)) ? new PartIndexer(openExtraConnection) : undefined;
    for (const part of await partsWithoutIndexes(database)) {
      if (indexer) indexer.add(part);
      else await createMissingIndexes(database, part);
    }
    return indexer;
  }

  /**
   * Queues a table part for indexing.
   * @param part the name of the part
   */
  add(part: string): void {
    this.waitingParts++;
    this.queue = this.queue.then(() => this.buildIndexes(part)).finally(() => this.waitingParts--);
  }

  get isBusy(): boolean {
    return this.waitingParts > 0;
  }

  /** Throws if building an index has failed. No further indexes are built after a failure. */
  throwIfFailed(): void {
    if (this.failure) throw this.failure;
  }

  /** Resolves when all queued indexes are built. Rejects if {@link throwIfFailed} would throw. */
  async waitUntilIdle(): Promise<void> {
    await this.queue;
    this.throwIfFailed();
  }

  /**
   * Like {@link waitUntilIdle}, for a transaction that has only read the queued parts. The wait is limited, because the
   * build may be queued behind another user's statement that waits for this transaction, and Postgres cannot see that
   * cycle. Without the indexes, the transaction is slower but still correct.
   */
  async waitInTransaction(transaction: Transaction): Promise<void> {
    const deadline = performance.now() + MAX_WAIT_IN_TRANSACTION_MS;
    while (this.isBusy && performance.now() < deadline) {
      await waitAtMost(this.queue, KEEP_ALIVE_INTERVAL_MS);
      await transaction.query('SELECT');
    }
    this.throwIfFailed();
  }

  /**
   * Closes the connection without waiting for the index that is being built. If that index is incomplete, the next
   * session builds it.
   */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.database?.close();
    await this.queue;
  }

  private async buildIndexes(part: string): Promise<void> {
    if (this.isClosed || this.failure) return;
    try {
      const database = await this.open();
      this.database = database;
      try {
        if (!this.isClosed) await createMissingIndexes(database, part);
      } finally {
        this.database = undefined;
        await database.close();
      }
    } catch (error) {
      const reason = messageOf(error);
      this.failure = new Error(`The indexes of ledger.${part} could not be made: ${reason}`, { cause: error });
    }
  }
}

async function canConnect(open: () => Promise<Database>): Promise<boolean> {
  try {
    const database = await open();
    await database.close();
    return true;
  } catch (error) {
    if (error instanceof DatabaseLostError) return false;
    throw error;
  }
}
