import { KeyValuesError, type Change, type KeyValueStore } from './key-values';
import { StableStoreError } from './stable-store';
import { messageOf } from '../../platform/error-text';

type OpenKeyValues = () => Promise<KeyValueStore>;

/** The changes that will be written together once the current write has finished. */
interface NextWrite {
  readonly changes: Change[];
  readonly result: Promise<'durable' | 'full'>;
}

/**
 * The database of a StableStore. Only one write runs at a time, and the changes that arrive in the meantime are batched
 * into the next write. Batching matters because, when a node with a thousand groups fails, the other nodes vote in all
 * of those groups at once.
 *
 * A full disk is not fatal. LevelDB may lose the writes that follow a failed write in its log, so the database is
 * closed after such a failure. The next write reopens the database, since by then there may be space again.
 */
export class StableDatabase {
  private lastWrite: Promise<unknown> = Promise.resolve();
  private nextWrite: NextWrite | undefined;
  private failure: StableStoreError | undefined;

  private constructor(
    private readonly openKeyValues: OpenKeyValues,
    private keyValuesInUse: KeyValueStore | undefined,
  ) {}

  static async open(openKeyValues: OpenKeyValues): Promise<{
    readonly database: StableDatabase;
    readonly entries: readonly (readonly [key: string, value: Buffer])[];
  }> {
    let keyValuesInUse: KeyValueStore | undefined;
    try {
      keyValuesInUse = await openKeyValues();
      return { database: new StableDatabase(openKeyValues, keyValuesInUse), entries: await keyValuesInUse.entries() };
    } catch (error) {
      await keyValuesInUse?.close();
      throw openFailedError(error);
    }
  }

  /**
   * Resolves to `full` if the disk is full, in which case the changes may or may not be durable. After a rejection with
   * FAILED, all later writes fail too.
   */
  write(changes: readonly Change[]): Promise<'durable' | 'full'> {
    this.nextWrite ??= this.beginNextWrite();
    this.nextWrite.changes.push(...changes);
    return this.nextWrite.result;
  }

  async close(): Promise<void> {
    await this.lastWrite;
    await this.keyValuesInUse?.close();
    this.keyValuesInUse = undefined;
  }

  private beginNextWrite(): NextWrite {
    const changes: Change[] = [];
    const result = this.lastWrite.then(() => {
      this.nextWrite = undefined;
      return this.writeNow(changes);
    });
    this.lastWrite = result.catch(() => undefined);
    return { changes, result };
  }

  private async writeNow(changes: readonly Change[]): Promise<'durable' | 'full'> {
    if (this.failure) throw this.failure;
    try {
      this.keyValuesInUse ??= await this.openKeyValues();
      await this.keyValuesInUse.write(changes);
      return 'durable';
    } catch (error) {
      if (error instanceof KeyValuesError && error.kind === 'full') {
        await this.closeBrokenDatabase();
        return 'full';
      }
      this.failure = writeFailedError(error);
      throw this.failure;
    }
  }

  private async closeBrokenDatabase(): Promise<void> {
    const brokenKeyValues = this.keyValuesInUse;
    this.keyValuesInUse = undefined;
    await brokenKeyValues?.close();
  }
}

/** The error for a failed write or sync. */
export function writeFailedError(cause: unknown): StableStoreError {
  const message = messageOf(cause);
  return new StableStoreError('FAILED', `${message}. It is unknown what is on disk now: restart this process.`, {
    cause,
  });
}

function openFailedError(error: unknown): StableStoreError {
  if (error instanceof KeyValuesError && error.kind === 'locked') {
    return new StableStoreError('LOCKED', `${error.message}: another process is using this data directory.`, {
      cause: error,
    });
  }
  if (error instanceof KeyValuesError && error.kind === 'full') {
    return new StableStoreError('DISK_FULL', `${error.message}: free some space on the disk and start again.`, {
      cause: error,
    });
  }
  const message = messageOf(error);
  return new StableStoreError(
    'UNREADABLE',
    `${message}. Restore the data directory from a backup, or remove it; then this node returns as a new one.`,
    { cause: error },
  );
}
