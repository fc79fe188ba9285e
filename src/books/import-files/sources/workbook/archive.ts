import { type Readable } from 'node:stream';
import { type Entry, openPromise, type ZipFile } from 'yauzl';

/** Maximum unpacked size of a workbook. A workbook with a million rows and ten columns unpacks to about 400 MiB. */
export const MAX_UNPACKED_BYTES = 512 * 1024 * 1024;
const MAX_ENTRIES = 10_000;

/** Thrown when a file cannot be read as a workbook. The message says why. */
export class WorkbookError extends Error {
  override readonly name = 'WorkbookError';
}

/** The zip archive of a workbook. */
export class Archive {
  private constructor(
    private readonly zip: ZipFile,
    private readonly entries: ReadonlyMap<string, Entry>,
  ) {}

  static async open(path: string): Promise<Archive> {
    const zip = await openPromise(path, { autoClose: false });
    try {
      if (zip.entryCount > MAX_ENTRIES) throw new WorkbookError(`it has more than ${MAX_ENTRIES} files`);
      const entries = new Map<string, Entry>();
      for await (const entry of zip.eachEntry()) entries.set(entry.fileName, entry);
      return new Archive(zip, entries);
    } catch (error) {
      zip.close();
      throw error;
    }
  }

  has(name: string): boolean {
    return this.entries.has(name);
  }

  /** Opens a file in the archive. The stream never returns more bytes than the size that the archive declares. */
  async read(name: string): Promise<Readable> {
    const entry = this.entries.get(name);
    if (!entry) throw new WorkbookError(`${name} is missing from it`);
    if (entry.uncompressedSize > MAX_UNPACKED_BYTES) {
      const size = Math.ceil(entry.uncompressedSize / 2 ** 20);
      throw new WorkbookError(`${name} unpacks to ${size} MiB, at most ${MAX_UNPACKED_BYTES / 2 ** 20} are read`);
    }
    return this.zip.openReadStreamPromise(entry);
  }

  [Symbol.dispose](): void {
    this.zip.close();
  }
}
