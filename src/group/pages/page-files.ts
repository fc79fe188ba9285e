import { join } from 'node:path';
import type { FileRepairs } from '../../log/repair/file-repairs';
import { type Pace, pacedFile } from '../../log/repair/scrub';
import { messageOf } from '../../platform/error-text';
import { type FileSystem, listWhere, readBytes, readFileStart, replaceFile } from '../../platform/files';
import { asIdFileDamage, IdFileDamageError } from '../../row-store/run-format';
import { isPageContent, MAX_PAGE_BYTES, pageFile, type PageName } from './page-format';

/** A peer or the archive. Its bytes are not verified. */
export interface PageCopies {
  /** Names the place in messages. */
  readonly place: string;
  /** Returns as much of the page as the place has. */
  readPage(file: string): Promise<Buffer>;
}

export interface PageFilesOptions {
  readonly files: FileSystem;
  readonly directory: string;
  /** Offline tools leave this out. Nothing is then written or repaired. */
  readonly repairs?: FileRepairs | undefined;
  readonly copies?: (() => readonly PageCopies[]) | undefined;
}

/** The state that uses the pages. */
interface PageOwner {
  readonly needs: (name: PageName) => boolean;
  /** Makes a page again from what this node has, if that is possible. The result is verified. */
  readonly rebuild: (name: PageName) => Promise<Buffer | undefined>;
}

/** Reads, writes and repairs the pages in a group's folder. Every read is verified against the page's name. */
export class PageFiles {
  private lastWrite: Promise<unknown> = Promise.resolve();

  constructor(
    readonly options: PageFilesOptions,
    private readonly owner: PageOwner,
  ) {}

  pathOf(name: PageName): string {
    return join(this.options.directory, pageFile(name));
  }

  async list(isWanted: (file: string) => boolean): Promise<string[]> {
    const { files, directory } = this.options;
    return (await files.exists(directory)) ? listWhere(files, directory, isWanted) : [];
  }

  /** Whether the page is in use, exists, and is not known to be damaged. */
  async isPresumedIntact(name: PageName): Promise<boolean> {
    const { files, repairs } = this.options;
    const path = this.pathOf(name);
    return this.owner.needs(name) && repairs?.has(path) !== true && files.exists(path);
  }

  /**
   * Reads a page, and starts its repair if it is damaged or missing. Rejects with IdFileDamageError.
   * @param maxAttempts the number of attempts to repair it that the caller waits for
   */
  async read(name: PageName, maxAttempts = 0): Promise<Buffer> {
    const found = await this.inspect(name);
    if (Buffer.isBuffer(found)) return found;
    this.startRepair(name, found);
    if (maxAttempts > 0 && (await this.options.repairs?.wait(found.file, maxAttempts))) return this.read(name);
    throw found;
  }

  /** Reads a page without starting a repair. */
  async inspect(name: PageName): Promise<Buffer | IdFileDamageError> {
    return this.verified(name, readFileStart(this.options.files, this.pathOf(name), MAX_PAGE_BYTES));
  }

  async scrub(name: PageName, pace: Pace): Promise<void> {
    const file = pacedFile(this.options.files, this.pathOf(name), pace);
    const read = async (): Promise<Buffer> => readBytes(file, 0, Math.min(await file.size(), MAX_PAGE_BYTES));
    const found = await this.verified(name, read());
    if (!Buffer.isBuffer(found)) this.startRepair(name, found);
  }

  /** Durably creates or replaces a page. Writes take turns, because two writes of one page share a temporary file. */
  write(name: PageName, content: Buffer): Promise<void> {
    const { files, directory } = this.options;
    const write = this.lastWrite.then(async () => {
      await files.makeDirectory(directory);
      await replaceFile(files, this.pathOf(name), content);
    });
    // The caller handles the error. The next write must run regardless.
    this.lastWrite = write.catch(() => undefined);
    return write;
  }

  private async verified(name: PageName, read: Promise<Buffer>): Promise<Buffer | IdFileDamageError> {
    const path = this.pathOf(name);
    try {
      const content = await read;
      return isPageContent(name, content)
        ? content
        : new IdFileDamageError(path, 0, 'its hash does not match its name');
    } catch (error) {
      const damage = asIdFileDamage(error, path, 0);
      if (damage instanceof IdFileDamageError) return damage;
      throw error;
    }
  }

  private startRepair(name: PageName, damage: IdFileDamageError): void {
    this.options.repairs?.start(damage.file, damage.message, () => this.repair(name));
  }

  private async repair(name: PageName): Promise<void> {
    // The page may have arrived with a snapshot since the last attempt.
    if (Buffer.isBuffer(await this.inspect(name))) return;
    const places = [
      { place: 'this node', readPage: () => this.owner.rebuild(name) },
      ...(this.options.copies?.() ?? []),
    ];
    const results: string[] = [];
    for (const source of places) {
      if (this.options.repairs?.isStopped) break;
      const copy = await source.readPage(pageFile(name)).catch(messageOf);
      if (Buffer.isBuffer(copy) && isPageContent(name, copy)) return this.write(name, copy);
      results.push(`${source.place}: ${typeof copy === 'string' ? copy : 'damaged or missing'}`);
    }
    if (!this.owner.needs(name)) return;
    throw new IdFileDamageError(this.pathOf(name), 0, `no good copy of it was found (${results.join('; ')})`);
  }
}
