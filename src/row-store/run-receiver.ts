import { join } from 'node:path';
import { type FileSystem, type RandomAccessFile, readBytes, unlinkIfExists, withFile } from '../platform/files';
import { IncomingSnapshot } from '../raft/snapshot/incoming-snapshot';
import { asSnapshotError, throwAsSnapshotError } from '../raft/snapshot/snapshot-error';
import { type Attachment, type AttachmentStore, SnapshotError } from '../raft/snapshot';
import { BlockChecksums } from './block-checksums';
import { plainView } from './plain-view';
import { verifyRun } from './run-checks';
import { asIdFileDamage, IdFileDamageError, runBytes, parseRunFileName, type RunName } from './run-format';

type RunVerifier = (file: RandomAccessFile, name: RunName) => Promise<unknown>;

const PARTIAL_SUFFIX = '.part';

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
  /** A transfer that is resumed need not read these runs again. */
  private readonly verifiedNames = new Set<string>();
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly files: FileSystem,
    private readonly directory: string,
    /** The store that uses the folder. */
    private readonly owner?: {
      /** Whether the run is in use and not known to be damaged. */
      readonly isIntact: (name: RunName) => boolean;
      readonly onDamage: (error: IdFileDamageError) => void;
    },
  ) {}

  beginReceive(attachment: Attachment): Promise<number> {
    return this.enqueue(() => this.begin(attachment));
  }

  write(offset: number, bytes: Buffer): Promise<number> {
    return this.enqueue(() => this.writeBytes(offset, bytes));
  }

  finishReceive(name: string): Promise<void> {
    return this.enqueue(() => this.finish(name));
  }

  async has(name: string): Promise<boolean> {
    return parseRunFileName(name) !== undefined && this.files.exists(this.pathOf(name)).catch(throwAsSnapshotError);
  }

  async read(name: string, position: number, length: number, into?: Buffer): Promise<Buffer> {
    const run = parseRunFileName(name);
    if (!run) throw new SnapshotError('MISSING', `There is no attachment ${name}.`);
    const read = async (file: RandomAccessFile): Promise<Buffer> =>
      readBytes(await plainView(file, run), position, length, into ?? Buffer.allocUnsafe(length));
    return withFile(this.files, this.pathOf(name), 'read', read).catch((error: unknown) => {
      throw error instanceof IdFileDamageError ? damagedAttachmentError(error) : asSnapshotError(error);
    });
  }

  check(name: string): Promise<void> {
    return this.checkWith(verifyRun, name);
  }

  checkChecksums(name: string): Promise<void> {
    return this.checkWith(this.verifyChecksums, name);
  }

  /** Comparing with the recorded checksums is faster than computing the hash. */
  private readonly verifyChecksums: RunVerifier = async (file, name) =>
    verifyRun(file, name, { known: await BlockChecksums.read({ files: this.files, directory: this.directory }, name) });

  private async checkWith(verifier: RunVerifier, name: string): Promise<void> {
    const run = parseRunFileName(name);
    if (!run) throw new SnapshotError('MISSING', `There is no attachment ${name}.`);
    const damage = await this.findDamage(this.pathOf(name), run, verifier).catch(throwAsSnapshotError);
    if (!damage) return;
    this.owner?.onDamage(damage);
    throw damagedAttachmentError(damage);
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
      this.existingBytes = (await this.hasIntact(name, run)) ? bytes : 0;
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

  /** A run that is not in use may have been kept although it is damaged. The received file then replaces it. */
  private async hasIntact(name: string, run: RunName): Promise<boolean> {
    if (!(await this.files.exists(this.pathOf(name)))) return false;
    if (this.owner?.isIntact(run) === true || this.verifiedNames.has(name)) return true;
    if (await this.findDamage(this.pathOf(name), run, this.verifyChecksums)) return false;
    this.verifiedNames.add(name);
    return true;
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

  private async finish(name: string): Promise<void> {
    const { incoming, currentName } = this;
    if (name !== currentName)
      throw new SnapshotError('GAP', `Cannot finish the attachment ${name}: ${currentName} was begun since.`);
    this.incoming = undefined;
    if (incoming) return incoming.finish();
    if (this.existingBytes === 0) throw new SnapshotError('GAP', 'Cannot finish an attachment that was not begun.');
  }

  private async findDamage(path: string, run: RunName, verifier: RunVerifier): Promise<IdFileDamageError | undefined> {
    try {
      await withFile(this.files, path, 'read', (file) => verifier(file, run));
      return undefined;
    } catch (error) {
      const damage = asIdFileDamage(error, path, 0);
      if (damage instanceof IdFileDamageError) return damage;
      throw error;
    }
  }

  private async publish(name: string, run: RunName): Promise<void> {
    const path = this.pathOf(name + PARTIAL_SUFFIX);
    try {
      const damage = await this.findDamage(path, run, verifyRun);
      if (damage) throw damagedAttachmentError(damage);
    } catch (error) {
      await unlinkIfExists(this.files, path);
      throw error;
    }
    await this.files.rename(path, this.pathOf(name));
    this.verifiedNames.add(name);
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

function damagedAttachmentError(cause: IdFileDamageError): SnapshotError {
  return new SnapshotError('DAMAGED', cause.message, { cause });
}
