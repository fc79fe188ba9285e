/**
 * Reads one checkpoint of the embedded Postgres while another process writes, restarts or closes the database. Each
 * extent of the checkpoint is either unchanged in its file, or in the first undo file since then that has it. While the
 * folder `backup` exists, the writer links each new undo file into it, so that the reader misses none.
 */
import { existsSync, linkSync, readdirSync } from 'node:fs';
import { link, mkdir, open, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../platform/files';
import { isShutDown } from './embedded-backend';
import {
  EXTENT_BYTES,
  extentKey,
  HEADER_BYTES,
  isIntact,
  type Listing,
  listingIn,
  recordLength,
  type SavedExtent,
  savedExtentOf,
  UNDO_FILE,
} from './undo-file';

const LINKS_FOLDER = 'backup';
/** The reader's link to the undo file that it has found. The writer's links have the numbers from 1 on. */
const FOUND_LINK = '0';

/** The new `data` has this name while a conversion replaces the old one, which takes two renames. */
export const CONVERTED_FOLDER = 'converted';

/** Returns where the data of a folder is, even if a crash came between those renames. */
export function dataDirOf(dir: string): string {
  const [data, converted] = [join(dir, 'data'), join(dir, CONVERTED_FOLDER)];
  return !existsSync(data) && existsSync(converted) ? converted : data;
}

/** The writer calls this with each new undo file, before it changes any data. */
export function announceUndoFile(dir: string): void {
  const links = join(dir, LINKS_FOLDER);
  try {
    const number = Math.max(0, ...readdirSync(links).map(Number)) + 1;
    linkSync(join(dir, 'data', UNDO_FILE), join(links, String(number)));
  } catch (error) {
    // No backup is running.
    undefinedIfMissing(error);
  }
}

/** Ends the linking. A node that was killed during a backup leaves the folder behind. */
export async function removeUndoLinks(dir: string): Promise<void> {
  await rm(join(dir, LINKS_FOLDER), { recursive: true, force: true, maxRetries: 3 });
}

export class CheckpointCopy {
  private readonly dataDir: string;
  private readonly links: string;
  private readonly saved = new Map<string, SavedExtent & { readonly undoPath: string }>();
  /** The undo file that is being followed, and how far it has been read. */
  private current: { readonly path: string; readonly listing: Listing; at: number } | undefined;
  private nextLink = 1;
  private dataInode: bigint | undefined;

  /** @param isLive whether a process may change the folder meanwhile. Only one such copy may run at a time */
  constructor(
    private readonly dir: string,
    private readonly isLive: boolean,
  ) {
    this.dataDir = dataDirOf(dir);
    this.links = join(dir, LINKS_FOLDER);
  }

  /** Chooses the checkpoint, and returns its files. */
  async start(): Promise<Listing> {
    this.dataInode = await this.inodeOfData();
    const undoPath = join(this.dataDir, UNDO_FILE);
    const found = this.isLive ? join(this.links, FOUND_LINK) : undoPath;
    if (this.isLive) {
      await removeUndoLinks(this.dir);
      await mkdir(this.links);
      await link(undoPath, found).catch(undefinedIfMissing);
    }
    // The undo file of a clean folder is left over from before the close.
    const hasUndo = existsSync(found) && (this.isLive || !existsSync(join(this.dir, 'clean')));
    const [closed] = await Promise.allSettled([hasUndo ? [] : this.listClosedFiles()]);
    // If the writer has linked a file by now, the one that was found may be newer, and the listing may be torn.
    const announced = this.takeLink();
    if (announced !== undefined || hasUndo) return this.follow(announced ?? found);
    if (closed.status === 'rejected') throw closed.reason;
    return closed.value;
  }

  /** Yields the contents that these files had at the checkpoint, an extent at a time. */
  async *read(listing: Listing): AsyncGenerator<Buffer, void, undefined> {
    for (const [path, size] of listing) {
      for (let start = 0; size !== null && start < size; start += EXTENT_BYTES) {
        const length = Math.min(EXTENT_BYTES, size - start);
        const live = await readRange(join(this.dataDir, path), start, length).catch(undefinedIfMissing);
        // The writer saves an extent before it changes it, so any change that was just read has a record by now.
        await this.catchUp();
        const saved = this.saved.get(extentKey({ path, start }));
        const content = saved ? await readRange(saved.undoPath, saved.contentAt, length) : live;
        if (!content) throw new Error(`its file ${path} is missing or too short`);
        yield content;
      }
    }
    // No undo file describes a conversion, so the copy could mix the files of two databases.
    if ((await this.inodeOfData()) !== this.dataInode) throw new Error('it was replaced during the backup');
  }

  async close(): Promise<void> {
    if (this.isLive) await removeUndoLinks(this.dir);
  }

  private async inodeOfData(): Promise<bigint | undefined> {
    return (await stat(this.dataDir, { bigint: true }).catch(undefinedIfMissing))?.ino;
  }

  private async listClosedFiles(): Promise<Listing> {
    if (!isShutDown(this.dataDir)) throw new Error('it was not shut down, and has no checkpoint');
    const listing: Listing[number][] = [];
    for (const path of (await readdir(this.dataDir, { recursive: true })).sort()) {
      if (path.startsWith(UNDO_FILE)) continue;
      const stats = await stat(join(this.dataDir, path));
      listing.push([path, stats.isDirectory() ? null : stats.size]);
    }
    return listing;
  }

  private takeLink(): string | undefined {
    const path = join(this.links, String(this.nextLink));
    if (!this.isLive || !existsSync(path)) return undefined;
    this.nextLink++;
    return path;
  }

  private async follow(path: string): Promise<Listing> {
    const first = await readRecord(path, 0);
    if (!first) throw new Error('its undo file is damaged');
    this.current = { path, listing: listingIn(first), at: first.length };
    return this.current.listing;
  }

  private async catchUp(): Promise<void> {
    for (;;) {
      // An undo file is complete once it has a successor, so that is looked for first.
      const next = this.takeLink();
      const { current } = this;
      for (
        let record: Buffer | undefined;
        current && (record = await readRecord(current.path, current.at));
        current.at += record.length
      ) {
        const extent = { ...savedExtentOf(record, current.at, current.listing), undoPath: current.path };
        if (!this.saved.has(extentKey(extent))) this.saved.set(extentKey(extent), extent);
      }
      if (current && (await isFollowedByRecord(current.path, current.at))) throw new Error('its undo file is damaged');
      if (next === undefined) return;
      await this.follow(next);
    }
  }
}

/** Returns undefined if the record is incomplete, as it is while the writer appends it. */
async function readRecord(path: string, at: number): Promise<Buffer | undefined> {
  const header = await readRange(path, at, HEADER_BYTES);
  const record = header && (await readRange(path, at, recordLength(header)));
  return record && isIntact(record) ? record : undefined;
}

/** Whether the record at `at` is damaged, because it is still invalid after a valid one was seen behind it. */
async function isFollowedByRecord(path: string, at: number): Promise<boolean> {
  const header = await readRange(path, at, HEADER_BYTES);
  if (!header || !(await readRecord(path, at + recordLength(header)))) return false;
  return !(await readRecord(path, at));
}

/** Returns undefined if the file is too short. */
async function readRange(path: string, start: number, length: number): Promise<Buffer | undefined> {
  if ((await stat(path)).size < start + length) return undefined;
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, start);
    return bytesRead === length ? buffer : undefined;
  } finally {
    await file.close();
  }
}
