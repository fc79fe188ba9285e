import { Level } from 'level';

/** A change to one key. An undefined value deletes the key. */
export type Change = readonly [key: string, value: Buffer | undefined];

/** The database that a StableStore uses. */
export interface KeyValueStore {
  entries(): Promise<readonly (readonly [key: string, value: Buffer])[]>;
  /**
   * Applies the changes atomically. If the promise rejects, only reopening the database shows whether the changes were
   * applied.
   */
  write(changes: readonly Change[]): Promise<void>;
  close(): Promise<void>;
}

type KeyValuesErrorKind = 'locked' | 'damaged' | 'full' | 'failed';

export class KeyValuesError extends Error {
  override readonly name = 'KeyValuesError';

  constructor(
    readonly kind: KeyValuesErrorKind,
    message: string,
    options: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Options of the database. Compression is off, so that level-audit.ts can verify every block without LevelDB. */
const LEVEL_OPTIONS = { keyEncoding: 'utf8', valueEncoding: 'buffer', compression: false } as const;

/**
 * A key-value store that uses the `level` package. LevelDB's own lock keeps other processes from opening the database.
 */
export class LevelKeyValues implements KeyValueStore {
  private constructor(private readonly db: Level<string, Buffer>) {}

  static async open(directory: string): Promise<LevelKeyValues> {
    const db = new Level<string, Buffer>(directory, LEVEL_OPTIONS);
    await db.open().catch(throwWithContext(`the database in ${directory} could not be opened`));
    return new LevelKeyValues(db);
  }

  async entries(): Promise<readonly (readonly [string, Buffer])[]> {
    return this.db.iterator().all().catch(throwWithContext('the database could not be read'));
  }

  async write(changes: readonly Change[]): Promise<void> {
    const operations = changes.map(([key, value]) =>
      value === undefined ? ({ type: 'del', key } as const) : ({ type: 'put', key, value } as const),
    );
    // Without `sync`, level resolves before the write is on disk.
    await this.db.batch(operations, { sync: true }).catch(throwWithContext('the database could not be written'));
  }

  async close(): Promise<void> {
    await this.db.close();
  }
}

/** Keeps everything in memory, for a node without a disk. */
export class MemoryKeyValues implements KeyValueStore {
  private readonly values = new Map<string, Buffer>();

  async entries(): Promise<readonly (readonly [string, Buffer])[]> {
    return [...this.values].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  async write(changes: readonly Change[]): Promise<void> {
    for (const [key, value] of changes) {
      if (value === undefined) this.values.delete(key);
      else this.values.set(key, value);
    }
  }

  async close(): Promise<void> {
    // There is nothing to close. The memory is freed by garbage collection.
  }
}

/**
 * Matches the errors of a full disk. The error's text has to be matched, because LevelDB does not pass on the system's
 * error code.
 */
const DISK_FULL_MESSAGE = /no space left on device|disk quota exceeded|file too large/i;

const throwWithContext =
  (context: string) =>
  (error: unknown): never => {
    // `open` wraps the underlying error in a second error, so look at `cause` first.
    const outerError = error as { code?: string; cause?: { code?: string; message?: string }; message?: string };
    const reason = outerError.cause?.code === undefined ? outerError : outerError.cause;
    throw new KeyValuesError(errorKindOf(reason), `${context}: ${reason.message ?? 'unknown reason'}`, {
      cause: error,
    });
  };

function errorKindOf(reason: { code?: string; message?: string }): KeyValuesErrorKind {
  if (reason.code === 'LEVEL_LOCKED') return 'locked';
  if (reason.code === 'LEVEL_CORRUPTION') return 'damaged';
  return DISK_FULL_MESSAGE.test(reason.message ?? '') ? 'full' : 'failed';
}
