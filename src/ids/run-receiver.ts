import { join } from 'node:path';
import { type FileSystem, type RandomAccessFile, readBytes, unlinkIfExists, withFile } from '../platform/files';
import { IncomingSnapshot } from '../raft/snapshot/incoming-snapshot';
import { asSnapshotError, throwAsSnapshotError } from '../raft/snapshot/snapshot-error';
import { type Attachment, type AttachmentStore, SnapshotError } from '../raft/snapshot';
import { verifyChecksums, verifyRun } from './id-run';
import { IdFileDamageError, runBytes, parseRunFileName, type RunName } from './run-format';

type RunVerifier = (file: RandomAccessFile, name: RunName) => Promise<unknown>;

const PARTIAL_SUFFIX = '.part';
/** Suffix that is added to the name of a corrupt file to quarantine it. */
export const DAMAGED_SUFFIX = '.damaged';

/**
 * Sends and receives runs as attachments of snapshots. An incoming run has a temporary name until it is complete. Calls
 * are serialized, so that a late call cannot begin another run in the middle of a write.
 */
export class RunReceiver implements AttachmentStore {
  /** The run that is being received. Undefined if this node already has that run. */
  private incoming: IncomingSnapshot<void> | undefined;
  /** Length of the current run if this node already has it; otherwise 0. */
  private existingBytes = 0;
  /** Name of the run whose transfer was started most recently. */
  private currentName = '';
  /** The partial files that may exist. They are remembered, because listing a long history for each run is slow. */
  private partialFiles: readonly string[] | undefined;
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly files: FileSystem,
    private readonly directory: string,
  ) {}

  beginReceive(attachment: Attachment): Promise<number> {
    return this.enqueue(() => this.begin(attachment));
  }

  write(offset: number, bytes: Buffer): Promise<number> {
    return this.enqueue(() => this.writeBytes(offset, bytes));
  }

  finishReceive(name: string | undefined): Promise<void> {
    return this.enqueue(() => this.finish(name));
  }

  async has(name: string): Promise<boolean> {
    return parseRunFileName(name) !== undefined && this.files.exists(this.pathOf(name)).catch(throwAsSnapshotError);
  }

  async read(name: string, position: number, length: number, into?: Buffer): Promise<Buffer> {
    if (!parseRunFileName(name)) throw new SnapshotError('MISSING', `There is no attachment ${name}.`);
    const read = (file: RandomAccessFile): Promise<Buffer> =>
      readBytes(file, position, length, into ?? Buffer.allocUnsafe(length));
    return withFile(this.files, this.pathOf(name), 'read', read).catch(throwAsSnapshotError);
  }

  check(name: string): Promise<void> {
    return this.checkWith(verifyRun, name);
  }

  checkChecksums(name: string): Promise<void> {
    return this.checkWith(verifyChecksums, name);
  }

  private async checkWith(verifier: RunVerifier, name: string): Promise<void> {
    const run = parseRunFileName(name);
    if (!run) throw new SnapshotError('MISSING', `There is no attachment ${name}.`);
    await this.verify(this.pathOf(name), run, verifier).catch(throwAsSnapshotError);
  }

  async recheck(name: string): Promise<void> {
    const path = this.pathOf(name);
    try {
      await this.check(name);
    } catch (error) {
      const damage = error instanceof SnapshotError ? error.cause : undefined;
      if (!(damage instanceof IdFileDamageError)) throw error;
      await this.files.rename(path, path + DAMAGED_SUFFIX);
      await this.files.syncDirectory(this.directory);
      throw damage;
    }
  }

  private async begin({ name, bytes }: Attachment): Promise<number> {
    const run = parseRunFileName(name);
    if (!run || runBytes(run) !== bytes) {
      throw new SnapshotError('FOREIGN', `The attachment ${name} of ${bytes} bytes is not a run.`);
    }
    const previous = this.incoming;
    this.incoming = undefined;
    this.currentName = name;
    await previous?.suspend();
    try {
      this.existingBytes = (await this.files.exists(this.pathOf(name))) ? bytes : 0;
      if (this.existingBytes > 0) return this.existingBytes;
      await this.removeOtherPartialFiles(name + PARTIAL_SUFFIX);
      const path = this.pathOf(name + PARTIAL_SUFFIX);
      const file = await this.files.open(path, (await this.files.exists(path)) ? 'update' : 'create');
      const receivedBytes = Math.min(await file.size(), bytes);
      this.incoming = new IncomingSnapshot<void>(file, receivedBytes, bytes, {
        finish: () => this.publish(name, run),
        abort: () => unlinkIfExists(this.files, path),
      });
      return receivedBytes;
    } catch (error) {
      throw asSnapshotError(error);
    }
  }

  private async writeBytes(offset: number, bytes: Buffer): Promise<number> {
    const { incoming } = this;
    if (!incoming) {
      if (this.existingBytes > 0) return this.existingBytes;
      throw new SnapshotError('GAP', 'Bytes were sent for an attachment that was not begun.');
    }
    await incoming.write(offset, bytes);
    return incoming.received;
  }

  private async finish(name = this.currentName): Promise<void> {
    const { incoming, currentName } = this;
    if (name !== currentName)
      throw new SnapshotError('GAP', `Cannot finish the attachment ${name}: ${currentName} was begun since.`);
    this.incoming = undefined;
    if (incoming) return incoming.finish();
    if (this.existingBytes === 0) throw new SnapshotError('GAP', 'Cannot finish an attachment that was not begun.');
  }

  private async verify(path: string, run: RunName, verifier: RunVerifier = verifyRun): Promise<void> {
    try {
      await withFile(this.files, path, 'read', (file) => verifier(file, run));
    } catch (error) {
      if (!(error instanceof IdFileDamageError)) throw error;
      throw new SnapshotError('DAMAGED', error.message, { cause: error });
    }
  }

  private async publish(name: string, run: RunName): Promise<void> {
    const path = this.pathOf(name + PARTIAL_SUFFIX);
    try {
      await this.verify(path, run);
    } catch (error) {
      await unlinkIfExists(this.files, path);
      throw error;
    }
    await this.files.rename(path, this.pathOf(name));
    await this.files.syncDirectory(this.directory);
  }

  private enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.queue.then(work);
    // The caller handles the error. The next call must run regardless.
    this.queue = result.catch(() => undefined);
    return result;
  }

  private async removeOtherPartialFiles(kept: string): Promise<void> {
    this.partialFiles ??= (await this.files.list(this.directory)).filter((file) => file.endsWith(PARTIAL_SUFFIX));
    for (const file of this.partialFiles) if (file !== kept) await unlinkIfExists(this.files, this.pathOf(file));
    this.partialFiles = [kept];
  }

  private pathOf(file: string): string {
    return join(this.directory, file);
  }
}
