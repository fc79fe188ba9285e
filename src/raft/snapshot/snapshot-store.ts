import { join } from 'node:path';
import type { DiskSpace } from '../../platform/disk-space';
import { type FileSystem, unlinkIfExists, withFile } from '../../platform/files';
import type { HashStream } from '../../platform/thread-hasher';
import { IncomingSnapshot } from './incoming-snapshot';
import { asSnapshotError, SnapshotError, throwAsSnapshotError } from './snapshot-error';
import type { SnapshotFileMeta, SnapshotOwner } from './snapshot-format';
import { SnapshotReader } from './snapshot-reader';
import { writeSnapshot } from './snapshot-writer';

interface SnapshotStoreOptions {
  /** The group's snapshot folder. Created if it does not exist. */
  readonly directory: string;
  readonly files: FileSystem;
  readonly clusterId: string;
  readonly group: number;
  /** Reports the free disk space. If omitted, a full disk is only detected when a write fails. */
  readonly space?: Pick<DiskSpace, 'freeBytes'> | undefined;
}

/**
 * Disk space that must remain free after a snapshot is received, so that the installation can write a new log segment
 * and the snapshot pointer.
 */
const INSTALL_RESERVE_BYTES = 4 * 1024 * 1024;

/** A complete snapshot on disk. */
export interface StoredSnapshot {
  readonly meta: SnapshotFileMeta;
  /** File name in the folder. */
  readonly file: string;
  /** Length of the file. */
  readonly bytes: number;
}

/** A file in the folder that cannot be used. */
interface RefusedSnapshot {
  readonly file: string;
  readonly error: SnapshotError;
}

/** By default, `removeOld` keeps the newest snapshot, plus one older snapshot as a fallback. */
const DEFAULT_KEEP_COUNT = 2;

const FILE_NAME_PATTERN = /^([0-9]+)-([0-9]+)\.snap$/;
const PARTIAL_SUFFIX = '.part';
const TEMPORARY_SUFFIX = '.tmp';
const DAMAGED_SUFFIX = '.damaged';
/** How many damaged snapshots are kept for analysis. */
const MAX_DAMAGED_FILES = 4;

/**
 * The snapshots of one group, in files named `<index>-<term>.snap`. A file gets this name only when it is complete and
 * durable: it is written and synced under a temporary name, then renamed, and the folder is synced.
 */
export class SnapshotStore {
  private readonly snapshotsByFile = new Map<string, StoredSnapshot>();
  /** Unusable files found so far. */
  readonly refused: RefusedSnapshot[] = [];

  private constructor(private readonly options: SnapshotStoreOptions) {}

  /**
   * Opens the store. Only the snapshots' headers are read now. The rest of a file is verified later, when that file is
   * read. On failure, rejects with SnapshotError.
   */
  static async open(options: SnapshotStoreOptions): Promise<SnapshotStore> {
    const store = new SnapshotStore(options);
    const { files, directory } = options;
    try {
      await files.makeDirectory(directory);
      for (const file of await files.list(directory)) {
        if (file.endsWith(TEMPORARY_SUFFIX)) await files.unlink(join(directory, file));
        else if (FILE_NAME_PATTERN.test(file)) await store.loadFile(file);
      }
    } catch (error) {
      throw asSnapshotError(error);
    }
    return store;
  }

  /** Returns the snapshots in ascending order of index, then term. */
  list(): readonly StoredSnapshot[] {
    return [...this.snapshotsByFile.values()].sort((a, b) => a.meta.index - b.meta.index || a.meta.term - b.meta.term);
  }

  has(snapshot: StoredSnapshot): boolean {
    return this.snapshotsByFile.get(snapshot.file) === snapshot;
  }

  /** Lists the snapshots again that were refused only because of their attachments, which may be available now. */
  async reconsiderRefused(): Promise<void> {
    for (const refused of this.refused.filter(({ error }) => error.code === 'MISSING')) {
      this.refused.splice(this.refused.indexOf(refused), 1);
      await this.loadFile(refused.file);
    }
  }

  get newest(): StoredSnapshot | undefined {
    return this.list().at(-1);
  }

  /**
   * Verifies the snapshots from newest to oldest, and returns the first snapshot that is intact. Unusable snapshots are
   * quarantined.
   */
  async newestValid(): Promise<StoredSnapshot | undefined> {
    for (const snapshot of [...this.list()].reverse()) {
      const error = await this.findError(snapshot);
      if (error === undefined) return snapshot;
      await this.quarantine(snapshot.file, error);
    }
    return undefined;
  }

  /**
   * Verifies a whole snapshot and quarantines it if it is corrupt or missing.
   * @returns the error that describes the corruption, or undefined if there is none
   */
  async check(snapshot: StoredSnapshot): Promise<SnapshotError | undefined> {
    const error = await this.findError(snapshot);
    const isLost = error?.code === 'DAMAGED' || error?.code === 'MISSING';
    if (!isLost || !this.has(snapshot)) return undefined;
    await this.quarantine(snapshot.file, error);
    return error;
  }

  /**
   * Removes a snapshot from the list of usable snapshots and adds it to `refused`. If the file is damaged, it is also
   * renamed.
   */
  async quarantine(file: string, error: SnapshotError): Promise<void> {
    this.snapshotsByFile.delete(file);
    this.refused.push({ file, error });
    if (error.code !== 'DAMAGED') return;
    const { files, directory } = this.options;
    try {
      const damagedFiles = (await files.list(directory)).filter((name) => name.endsWith(DAMAGED_SUFFIX));
      for (const old of damagedFiles.slice(0, Math.max(0, damagedFiles.length + 1 - MAX_DAMAGED_FILES)))
        await files.unlink(join(directory, old));
      await this.publish(this.pathOf(file), file + DAMAGED_SUFFIX);
    } catch (cause) {
      throw asSnapshotError(cause);
    }
  }

  /**
   * Writes a snapshot. When the promise resolves, the snapshot is durable and appears in `list`. If the promise
   * rejects, nothing has changed.
   * @param hash a new SHA-256 in another thread, which the caller closes
   */
  async write(
    meta: SnapshotFileMeta,
    chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
    hash?: HashStream,
  ): Promise<StoredSnapshot> {
    const { files } = this.options;
    const name = nameOf(meta);
    const temporaryPath = this.pathOf(name + TEMPORARY_SUFFIX);
    try {
      const bytes = await withFile(files, temporaryPath, 'create', (file) =>
        writeSnapshot(file, this.owner, meta, chunks, hash),
      );
      await this.publish(temporaryPath, name);
      return this.add({ meta, file: name, bytes });
    } catch (error) {
      if (!isBeingWritten(error)) await this.removeIfExists(temporaryPath);
      throw asSnapshotError(error);
    }
  }

  /**
   * Opens the snapshot at `index`. If two snapshots have that index, opens the one with the higher term. The caller
   * must close the reader. Rejects with MISSING if there is no such snapshot.
   */
  async read(index: number): Promise<SnapshotReader> {
    const snapshot = this.list().findLast((file) => file.meta.index === index);
    if (snapshot === undefined) throw new SnapshotError('MISSING', `There is no snapshot at index ${index}.`);
    const reader = await SnapshotReader.open(this.options.files, this.pathOf(snapshot.file));
    try {
      this.checkIdentity(snapshot, reader);
      return reader;
    } catch (error) {
      await reader.close();
      throw error;
    }
  }

  /** Throws SnapshotError if the file of a listed snapshot now has the header of another snapshot. */
  checkIdentity({ file, meta }: StoredSnapshot, { owner, meta: found }: SnapshotReader): void {
    const isOwn = owner.clusterId === this.options.clusterId && owner.group === this.options.group;
    if (isOwn && nameOf(found) === file && found.hash.equals(meta.hash)) return;
    const other = `${nameOf(found)} of group ${owner.group} of cluster ${owner.clusterId}`;
    throw new SnapshotError('DAMAGED', `The snapshot ${file} has been overwritten with ${other}.`);
  }

  /**
   * Begins to receive a peer's snapshot file, or resumes an earlier attempt. Removes partial files of other snapshots.
   * @param accept checks the complete snapshot. If `accept` rejects with MISSING because an attachment has not arrived,
   * the file is kept
   */
  async beginReceive(
    meta: Pick<SnapshotFileMeta, 'index' | 'term'>,
    totalBytes: number,
    accept?: (meta: SnapshotFileMeta) => Promise<void>,
  ): Promise<IncomingSnapshot<StoredSnapshot>> {
    const { files } = this.options;
    const name = nameOf(meta);
    const partialName = `${name}-${totalBytes}${PARTIAL_SUFFIX}`;
    const path = this.pathOf(partialName);
    try {
      await this.removeOtherPartialFiles(partialName);
      const file = await files.open(path, (await files.exists(path)) ? 'update' : 'create');
      const receivedBytes = Math.min(await file.size(), totalBytes);
      if (!this.hasSpaceFor(totalBytes - receivedBytes)) {
        await file.close();
        throw new SnapshotError(
          'DISK_FULL',
          `There is not enough disk space for the rest of a snapshot: ${receivedBytes} of ${totalBytes} bytes have arrived.`,
        );
      }
      return new IncomingSnapshot(file, receivedBytes, totalBytes, {
        finish: () => this.finishReceive(path, meta, accept),
        abort: () => this.removeIfExists(path),
      });
    } catch (error) {
      throw asSnapshotError(error);
    }
  }

  /**
   * Removes all but the newest `keep` snapshots. A removed snapshot that is still open stays readable.
   * @param appliedIndex later snapshots are kept too, because they come from a leader and may await their installation
   */
  async removeOld(keep = DEFAULT_KEEP_COUNT, appliedIndex = Infinity): Promise<void> {
    if (!Number.isInteger(keep) || keep < 1) throw new RangeError(`At least one snapshot must be kept, not ${keep}.`);
    const old = this.list()
      .slice(0, -keep)
      .filter(({ meta }) => meta.index <= appliedIndex);
    for (const { file } of old) {
      this.snapshotsByFile.delete(file);
      await this.removeIfExists(this.pathOf(file));
    }
    if (old.length > 0) await this.options.files.syncDirectory(this.options.directory);
  }

  /** Whether a partially received snapshot exists. */
  async isReceiving(): Promise<boolean> {
    const { files, directory } = this.options;
    return (await files.list(directory)).some((file) => file.endsWith(PARTIAL_SUFFIX));
  }

  private hasSpaceFor(bytes: number): boolean {
    const { space } = this.options;
    return !space || space.freeBytes - bytes >= INSTALL_RESERVE_BYTES;
  }

  private async removeOtherPartialFiles(kept: string): Promise<void> {
    const { files, directory } = this.options;
    for (const file of await files.list(directory)) {
      if (file.endsWith(PARTIAL_SUFFIX) && file !== kept) await files.unlink(join(directory, file));
    }
  }

  private get owner(): SnapshotOwner {
    return { clusterId: this.options.clusterId, group: this.options.group };
  }

  private async finishReceive(
    path: string,
    announced: Pick<SnapshotFileMeta, 'index' | 'term'>,
    accept: ((meta: SnapshotFileMeta) => Promise<void>) | undefined,
  ): Promise<StoredSnapshot> {
    const name = nameOf(announced);
    try {
      const { meta, bytes } = await this.inspect(path, true);
      if (meta.index !== announced.index || meta.term !== announced.term) {
        throw new SnapshotError('FOREIGN', `The received snapshot is ${nameOf(meta)}, but ${name} was announced.`);
      }
      await accept?.(meta);
      await this.publish(path, name);
      return this.add({ meta, file: name, bytes });
    } catch (error) {
      if (!(error instanceof SnapshotError && error.code === 'MISSING')) await this.removeIfExists(path);
      throw error;
    }
  }

  /** Reads a file's header and adds the file to the list, or to `refused` if it is unusable. */
  private async loadFile(file: string): Promise<void> {
    try {
      const { meta, bytes } = await this.inspect(this.pathOf(file), false);
      if (nameOf(meta) !== file)
        throw new SnapshotError('DAMAGED', `The snapshot ${file} says in its header that it is ${nameOf(meta)}.`);
      this.add({ meta, file, bytes });
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      await this.quarantine(file, error);
    }
  }

  private async inspect(path: string, whole: boolean): Promise<Pick<StoredSnapshot, 'meta' | 'bytes'>> {
    return SnapshotReader.use(this.options.files, path, async (reader) => {
      const { clusterId, group } = reader.owner;
      if (clusterId !== this.options.clusterId || group !== this.options.group) {
        throw new SnapshotError('FOREIGN', `The snapshot belongs to group ${group} of cluster ${clusterId}.`);
      }
      if (whole) await reader.verify();
      return { meta: reader.meta, bytes: reader.bytes };
    });
  }

  private async findError(snapshot: StoredSnapshot): Promise<SnapshotError | undefined> {
    try {
      await SnapshotReader.use(this.options.files, this.pathOf(snapshot.file), (reader) => {
        this.checkIdentity(snapshot, reader);
        return reader.verify();
      });
      return undefined;
    } catch (error) {
      if (error instanceof SnapshotError) return error;
      throw error;
    }
  }

  private async publish(temporaryPath: string, name: string): Promise<void> {
    await this.options.files.rename(temporaryPath, this.pathOf(name));
    await this.options.files.syncDirectory(this.options.directory);
  }

  private add(snapshot: StoredSnapshot): StoredSnapshot {
    this.snapshotsByFile.set(snapshot.file, snapshot);
    return snapshot;
  }

  private async removeIfExists(path: string): Promise<void> {
    await unlinkIfExists(this.options.files, path).catch(throwAsSnapshotError);
  }

  pathOf(file: string): string {
    return join(this.options.directory, file);
  }
}

/** Returns the position in the name of a snapshot's file, or undefined for any other name. */
export function parseSnapshotName(file: string): Pick<SnapshotFileMeta, 'index' | 'term'> | undefined {
  const [, index, term] = FILE_NAME_PATTERN.exec(file) ?? [];
  return index === undefined ? undefined : { index: Number(index), term: Number(term) };
}

function nameOf({ index, term }: Pick<SnapshotFileMeta, 'index' | 'term'>): string {
  return `${index}-${term}.snap`;
}

/**
 * Whether the error means that another write of the same snapshot is in progress. In that case the snapshot's file must
 * not be removed.
 */
function isBeingWritten(error: unknown): boolean {
  return error instanceof Error && (error as { code?: unknown }).code === 'EEXIST';
}
