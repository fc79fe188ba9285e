import { createHash, randomBytes } from 'node:crypto';
import { z } from 'zod';
import { type Archive } from './archive';
import { ArchiveError, returnObjectError } from './archive-error';
import { COUNT_SCHEMA, paddedIndex } from './log-object';

const INTENT_SCHEMA = z.object({ index: COUNT_SCHEMA, hash: z.string() });

/** The last entry that a node is about to upload. The hash is hexadecimal. */
export type UploadIntent = z.output<typeof INTENT_SCHEMA>;

const NAME_PATTERN = /^\d{16}-[0-9a-f]{16}$/;
/** So many intents of finished uploads stay that none can vanish between another node's listing and its comparison. */
const KEPT_INTENTS = 64;
const MAX_DELETIONS = 256;

/** The intents of one ledger partition. Only `HistoryCheck` reads them. All methods reject with ArchiveError. */
export class UploadIntents {
  private readonly folder: string;

  constructor(
    private readonly archive: Archive,
    groupFolder: string,
  ) {
    this.folder = `${groupFolder}intents/`;
  }

  /** Stores an intent, and returns the key and the size of the object. */
  async write({ index, hash }: UploadIntent): Promise<{ readonly key: string; readonly bytes: number }> {
    // Copies of one process may generate the same random bytes, and must not overwrite each other's intents.
    const suffix = createHash('sha256').update(hash).update(randomBytes(16)).digest('hex').slice(0, 16);
    const key = `${this.folder}${paddedIndex(index)}-${suffix}`;
    const bytes = await this.archive.write(key, [Buffer.from(JSON.stringify({ index, hash }))]);
    return { key, bytes };
  }

  async read(key: string): Promise<UploadIntent> {
    try {
      return this.archive.parseJson(key, await this.archive.read(key), INTENT_SCHEMA);
    } catch (cause) {
      const advice =
        'If no copy of this cluster has ever run, delete this object. Otherwise use another --archive-url.';
      throw new ArchiveError(`${returnObjectError(cause).message} ${advice}`, { cause });
    }
  }

  async *keysAfter(index: number): AsyncGenerator<string, void, undefined> {
    for await (const name of this.archive.names(this.folder, paddedIndex(index + 1))) {
      if (NAME_PATTERN.test(name)) yield this.folder + name;
    }
  }

  async *keysBefore(index: number): AsyncGenerator<string, void, undefined> {
    for await (const key of this.keysAfter(0)) {
      if (key >= this.folder + paddedIndex(index)) return;
      yield key;
    }
  }

  /** Deletes some old intents. The later ones stop every other history that these would have stopped. */
  async prune(archivedIndex: number): Promise<void> {
    const keys: string[] = [];
    for await (const key of this.keysBefore(archivedIndex)) if (keys.push(key) === MAX_DELETIONS + KEPT_INTENTS) break;
    for (const key of keys.slice(0, -KEPT_INTENTS)) await this.archive.store.delete(key);
  }

  /** Returns the error for an intent from another history. */
  mismatch(key: string): ArchiveError {
    return this.archive.error(
      key,
      "does not match this node's log: another copy of this cluster has begun to upload other entries. Give this " +
        'cluster another --archive-url. Do not delete the object, because that upload may still arrive',
    );
  }
}
