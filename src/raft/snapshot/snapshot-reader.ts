import { createHash } from 'node:crypto';
import { type ReadableFile, readBytes } from '../../platform/files';
import { SequentialReader } from './sequential-reader';
import { asSnapshotError, throwAsSnapshotError } from './snapshot-error';
import {
  CHUNK_HEADER_BYTES,
  damagedError,
  decodeHeader,
  HEADER_FIXED_BYTES,
  headerLength,
  MAX_CHUNK_BYTES,
  TRAILER_BYTES,
  verifyChunk,
  verifyTrailer,
  type SnapshotFileMeta,
  type SnapshotOwner,
} from './snapshot-format';

interface SnapshotFiles {
  open(path: string, mode: 'read'): Promise<ReadableFile>;
}

/** An open snapshot file. The reader keeps working even if the file is deleted. */
export class SnapshotReader {
  private constructor(
    private readonly file: ReadableFile,
    private readonly header: Buffer,
    readonly owner: SnapshotOwner,
    readonly meta: SnapshotFileMeta,
    /** Length of the file. */
    readonly bytes: number,
  ) {}

  /** Length of the header, which is also the position of the first chunk. */
  get headerBytes(): number {
    return this.header.length;
  }

  /** Reads and checks the header. Rejects with SnapshotError. */
  static async open(files: SnapshotFiles, path: string): Promise<SnapshotReader> {
    let file: ReadableFile | undefined;
    try {
      file = await files.open(path, 'read');
      const fixedHeader = await readBytes(file, 0, HEADER_FIXED_BYTES);
      const bytes = await file.size();
      const header = await readBytes(file, 0, Math.min(bytes, headerLength(fixedHeader)));
      const { owner, meta } = decodeHeader(header);
      return new SnapshotReader(file, header, owner, meta, bytes);
    } catch (error) {
      await file?.close();
      throw asSnapshotError(error);
    }
  }

  /** Opens a snapshot for the duration of `use`. */
  static async use<T>(files: SnapshotFiles, path: string, use: (reader: SnapshotReader) => Promise<T>): Promise<T> {
    const reader = await SnapshotReader.open(files, path);
    return use(reader).finally(() => reader.close());
  }

  /**
   * Yields the chunks as they were written. Each chunk is verified, and stays valid until the next one is requested. If
   * the generator throws SnapshotError, the caller must discard the earlier chunks.
   */
  async *chunks(): AsyncGenerator<Buffer, void, undefined> {
    const source = new SequentialReader(this.file, this.header.length);
    try {
      yield* this.chunksOf(source);
    } catch (error) {
      throw asSnapshotError(error);
    } finally {
      await source.settled();
    }
  }

  private async *chunksOf(source: SequentialReader): AsyncGenerator<Buffer, void, undefined> {
    const hash = createHash('sha256').update(this.header);
    let at = this.header.length;
    let count = 0;
    let bytes = 0;
    let head: Buffer;
    for (;;) {
      head = Buffer.from(await source.next(CHUNK_HEADER_BYTES));
      if (head.length < CHUNK_HEADER_BYTES) throw damagedError('its end is missing', at);
      const length = head.readUInt32LE(0);
      if (length === 0) break;
      if (length > MAX_CHUNK_BYTES || at + length > this.bytes)
        throw damagedError(`a chunk of ${length} bytes is too long`, at);
      const chunk = await source.next(length);
      verifyChunk(head, chunk, at);
      hash.update(head).update(chunk);
      at += CHUNK_HEADER_BYTES + length;
      count += 1;
      bytes += length;
      yield chunk;
    }
    const trailer = Buffer.concat([head, await source.next(TRAILER_BYTES - CHUNK_HEADER_BYTES)]);
    verifyTrailer(trailer, { chunks: count, bytes, hash: hash.digest() }, at);
    if (at + TRAILER_BYTES !== this.bytes)
      throw damagedError(`${this.bytes - at - TRAILER_BYTES} bytes follow its end`);
  }

  /** Reads the whole file. Rejects with SnapshotError if anything is damaged. */
  async verify(): Promise<void> {
    const chunks = this.chunks();
    while (!(await chunks.next()).done);
  }

  /**
   * Reads raw bytes for sending to a peer. The result is shorter than `length` only at the end of the file.
   * @param into a buffer to reuse, at least `length` bytes long
   */
  async read(position: number, length: number, into?: Buffer): Promise<Buffer> {
    return readBytes(this.file, position, length, into ?? Buffer.allocUnsafe(length)).catch(throwAsSnapshotError);
  }

  async close(): Promise<void> {
    await this.file.close();
  }
}
