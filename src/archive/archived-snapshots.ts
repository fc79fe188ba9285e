import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import { decodeList, parsePageFile } from '../group/pages/page-format';
import { type Attachment } from '../raft/snapshot';
import { type ArchiveError, isObjectError } from './archive-error';
import { BOUNDARY_SCHEMA } from '../raft/backup';
import { type ArchivedLog } from './archived-log';
import { COUNT_SCHEMA, paddedIndex } from './log-object';

const FILE_SCHEMA = z.object({ name: z.string().regex(/^[0-9a-z][0-9a-z.-]{0,199}$/), bytes: COUNT_SCHEMA });
const MANIFEST_SCHEMA = z.object({
  last: BOUNDARY_SCHEMA,
  file: FILE_SCHEMA,
  attachments: z.array(FILE_SCHEMA.extend({ listedBytes: COUNT_SCHEMA.optional() })),
  /** The index of the previous archived snapshot. It lets a reader notice if that snapshot's manifest is lost. */
  previous: COUNT_SCHEMA.default(0),
});

/**
 * Lists the files of a snapshot. The manifest is written after the files, so a snapshot with a manifest is complete.
 */
export type SnapshotManifest = z.output<typeof MANIFEST_SCHEMA>;

/** Reads `length` bytes of a file into the given buffer, and returns them. */
export type PartReader = (position: number, length: number, into: Buffer) => Promise<Buffer>;

/** The snapshots between these two indexes were deleted on purpose. Both bounds are exclusive. */
export interface ExpiredRange {
  readonly after: number;
  readonly before: number;
}

export function isInRange(index: number, range: ExpiredRange | undefined): boolean {
  return range !== undefined && range.after < index && index < range.before;
}

const PART_BYTES = 4 << 20;

export function partCount({ bytes }: Attachment): number {
  return Math.ceil(bytes / PART_BYTES);
}

/**
 * The snapshots of one group in the archive. Files are stored in parts. Attachments never change, so a later snapshot
 * reuses the attachments of earlier snapshots. All methods reject with ArchiveError.
 */
export class ArchivedSnapshots {
  constructor(private readonly log: ArchivedLog) {}

  /** Yields the last index of each snapshot that has not expired, in ascending order. */
  async *indexes(): AsyncGenerator<number, void, undefined> {
    const expired = await this.expiredRange();
    for await (const index of this.storedIndexes()) if (!isInRange(index, expired)) yield index;
  }

  /** Like `indexes`, but includes the expired snapshots that are not completely deleted yet. */
  async *storedIndexes(after = 0): AsyncGenerator<number, void, undefined> {
    for await (const name of this.log.archive.names(
      `${this.log.folder}snapshots/`,
      after > 0 ? paddedIndex(after) : '',
    )) {
      if (/^\d{16}$/.test(name)) yield Number(name);
    }
  }

  /** Returns the newest snapshot that is not after `lastIndex`. */
  async newest(lastIndex = Infinity): Promise<SnapshotManifest | undefined> {
    const index = await this.newestIndex(lastIndex);
    return index === undefined ? undefined : this.manifest(index);
  }

  /** Like `newestIndex`, but lists older snapshots only if the one at `knownIndex` is gone. The newest never expires. */
  async newestIndexFrom(knownIndex: number): Promise<number | undefined> {
    let newest: number | undefined;
    if (knownIndex > 0) for await (const index of this.storedIndexes(knownIndex - 1)) newest = index;
    return newest ?? this.newestIndex();
  }

  async newestIndex(lastIndex = Infinity): Promise<number | undefined> {
    let newest: number | undefined;
    for await (const index of this.indexes()) {
      if (index > lastIndex) break;
      newest = index;
    }
    return newest;
  }

  /**
   * Returns a warning if a restore up to `lastIndex` could have started from a newer snapshot whose manifest is lost.
   * @param foundIndex the index of the newest snapshot up to `lastIndex` that has a manifest
   * @param newest the index of the newest snapshot, according to the head
   */
  async describeLostSnapshot(foundIndex: number, lastIndex: number, newest: number): Promise<string | undefined> {
    let expectedIndex = newest;
    try {
      for await (const index of this.indexes()) {
        if (index <= lastIndex) continue;
        expectedIndex = (await this.manifest(index)).previous;
        break;
      }
    } catch (error) {
      // The damaged manifest belongs to a later snapshot that the restore does not need, so the damage is only
      // reported.
      if (isObjectError(error)) return error.message;
      throw error;
    }
    if (expectedIndex <= foundIndex || expectedIndex > lastIndex) return undefined;
    return isInRange(expectedIndex, await this.expiredRange()) ? undefined : this.missing(expectedIndex).message;
  }

  /** Returns the newest expired range, which includes the earlier ones. */
  async expiredRange(): Promise<ExpiredRange | undefined> {
    let range: ExpiredRange | undefined;
    for await (const name of this.log.archive.names(`${this.log.folder}expired/`)) {
      const [, before, after] = /^(\d{16})-(\d+)$/.exec(name) ?? [];
      if (before !== undefined) range = { after: Number(after), before: Number(before) };
    }
    return range;
  }

  async markExpired({ after, before }: ExpiredRange): Promise<void> {
    await this.log.archive.write(`${this.log.folder}expired/${paddedIndex(before)}-${after}`, []);
  }

  /** Deletes an expired snapshot, but not its attachments. The manifest goes last, because it names the file. */
  async delete({ last, file }: SnapshotManifest): Promise<void> {
    const { store } = this.log.archive;
    for (let at = 0; at < file.bytes; at += PART_BYTES) await store.delete(this.partKey(file.name, at));
    await store.delete(this.manifestKey(last.index));
  }

  missing(index: number): ArchiveError {
    return this.log.archive.error(this.manifestKey(index), 'is missing');
  }

  async manifest(index: number): Promise<SnapshotManifest> {
    const { archive } = this.log;
    const key = this.manifestKey(index);
    return archive.parseJson(key, await archive.read(key), MANIFEST_SCHEMA);
  }

  writeManifest(manifest: SnapshotManifest): Promise<number> {
    const json = JSON.stringify(z.encode(MANIFEST_SCHEMA, manifest));
    return this.log.archive.write(this.manifestKey(manifest.last.index), [Buffer.from(json)]);
  }

  /** Yields the name of a file once for each of its stored parts. */
  async *fileOfEachPart(): AsyncGenerator<string, void, undefined> {
    for await (const name of this.log.archive.names(`${this.log.folder}files/`)) {
      const file = /^(.+)\.\d+$/.exec(name)?.[1];
      if (file !== undefined) yield file;
    }
  }

  async *readFile({ name, bytes }: Attachment): AsyncGenerator<Buffer, void, undefined> {
    const { archive } = this.log;
    for (let at = 0; at < bytes; at += PART_BYTES) {
      const key = this.partKey(name, at);
      const part = await archive.read(key);
      if (part.length !== Math.min(PART_BYTES, bytes - at)) throw archive.error(key, 'has the wrong length');
      yield part;
    }
  }

  /** Returns the attachments that an attachment lists, which are none unless it is a list. */
  async listedIn(attachment: Attachment): Promise<readonly Attachment[]> {
    if (attachment.listedBytes === undefined) return [];
    const listed = decodeList(attachment.name, await buffer(this.readFile(attachment)));
    if (!listed) throw this.log.archive.error(this.partKey(attachment.name, 0), 'is not the list that its name says');
    return listed;
  }

  /** Returns the names of some attachments of the newest snapshot, among which is any run that has the row. */
  async filesNearRow(row: number): Promise<string[]> {
    const attachments = (await this.newest())?.attachments ?? [];
    const list = attachments.find(({ name }) => {
      const page = parsePageFile(name);
      return page?.kind === 'runs' && page.first <= row && row < page.first + page.count;
    });
    return (list ? await this.listedIn(list) : attachments).map(({ name }) => name);
  }

  /** Yields the parts of all files of a snapshot, in the order of a backup. */
  async *readFiles({ file, attachments }: SnapshotManifest): AsyncGenerator<Buffer, void, undefined> {
    for (const attachment of [file, ...attachments])
      for (const next of [attachment, ...(await this.listedIn(attachment))]) yield* this.readFile(next);
  }

  /** Reads a file from `position` to the end of the last part that the range touches, or up to a missing part. */
  async readRange(name: string, position: number, length: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (let at = position - (position % PART_BYTES); at < position + length; at += PART_BYTES) {
      const part = await this.log.archive.find(this.partKey(name, at));
      if (!part) break;
      parts.push(part);
    }
    return Buffer.concat(parts).subarray(position % PART_BYTES);
  }

  /** Stores a file in parts, and yields the size of each part after it was stored. */
  async *writeFile({ name, bytes }: Attachment, read: PartReader): AsyncGenerator<number, void, undefined> {
    const part = Buffer.allocUnsafe(Math.min(PART_BYTES, bytes));
    for (let at = 0; at < bytes; at += PART_BYTES) {
      yield await this.log.archive.write(this.partKey(name, at), [
        await read(at, Math.min(PART_BYTES, bytes - at), part),
      ]);
    }
  }

  manifestKey(index: number): string {
    return `${this.log.folder}snapshots/${paddedIndex(index)}`;
  }

  private partKey(name: string, position: number): string {
    return `${this.log.folder}files/${name}.${position / PART_BYTES}`;
  }
}
