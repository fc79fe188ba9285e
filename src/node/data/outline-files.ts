import { join } from 'node:path';
import { type EventLog } from '../../platform/environment';
import { type FileSystem, FileSystemError, isMissing, readFileStart, replaceFile } from '../../platform/files';
import { type OutlineStore } from '../../service/backend';

const MAX_FILES = 10_000;
const MAX_FILE_BYTES = 256 << 20;

/** Keeps the outlines of seals in `seals/`. They can be computed again, so a failure of the disk is only logged. */
export class OutlineFiles implements OutlineStore {
  private readonly files: FileSystem;
  private readonly folder: string;

  constructor(
    data: { readonly files: FileSystem; readonly path: string },
    private readonly events: EventLog,
  ) {
    this.files = data.files;
    this.folder = join(data.path, 'seals');
  }

  async read(root: Buffer): Promise<Buffer | undefined> {
    try {
      return await readFileStart(this.files, join(this.folder, root.toString('hex')), MAX_FILE_BYTES);
    } catch (error) {
      if (!isMissing(error)) this.report(error);
      return undefined;
    }
  }

  async write(root: Buffer, outline: Buffer): Promise<void> {
    const { files, folder } = this;
    try {
      await files.makeDirectory(folder);
      const names = await files.list(folder);
      // The root is a hash, so this removes a random file.
      if (names.length >= MAX_FILES)
        await files.unlink(join(folder, names[root.readUInt32LE() % names.length] as string));
      await replaceFile(files, join(folder, root.toString('hex')), outline);
    } catch (error) {
      this.report(error);
    }
  }

  private report(error: unknown): void {
    if (!(error instanceof FileSystemError)) throw error;
    this.events.warn({ err: error }, 'the outline of a seal is not available on disk, so balance proofs take longer');
  }
}
