import { crc32 } from 'node:zlib';
import {
  type BlockEntry,
  BLOCKS_PER_PAGE,
  COMPRESSED_HEADER_BYTES,
  CompressedLayout,
  decompress,
  decompressBlock,
  entryInPage,
  type Frame,
  TABLE_COPIES,
} from './compressed-format';
import { bytesAt, ReadAhead, type Reads } from './file-reads';
import {
  BLOCK_BYTES,
  BLOCK_ROWS,
  extrasPosition,
  IdFileDamageError,
  RUN_HEADER_BYTES,
  runBytes,
  type RunName,
} from './run-format';
import { FILLER } from '../platform/salvaged-file';

interface PageCache {
  get(page: number): Buffer | undefined;
  set(page: number, bytes: Buffer): unknown;
}

/** A part of the plain form: the header, a block, or the extras of a block. */
interface Piece {
  readonly position: number;
  readonly length: number;
  readonly read: () => Reads<Buffer>;
}

/**
 * Reads the compressed form of a run, and returns the bytes of the plain form. Blocks are addressed by their number
 * within the run. All reads throw IdFileDamageError, unless they salvage.
 */
export class CompressedRun {
  private readonly layout: CompressedLayout;

  private constructor(
    private readonly path: string,
    private readonly name: RunName,
    private readonly pages: PageCache,
    private readonly frames: { bytesAt: typeof bytesAt },
    private readonly salvages = false,
  ) {
    this.layout = new CompressedLayout(name);
  }

  static forSingleBlocks(path: string, name: RunName, pages: PageCache): CompressedRun {
    return new CompressedRun(path, name, pages, { bytesAt });
  }

  /** @param salvages whether to use both copies of the table, and to return filler bytes for what is damaged */
  static forRanges(path: string, name: RunName, salvages = false): CompressedRun {
    // Only a tiny or incompressible run is longer than its plain form, and it needs no exact limit.
    return new CompressedRun(path, name, new Map(), new ReadAhead(2 * runBytes(name)), salvages);
  }

  *block(block: number): Reads<Buffer> {
    const { rows } = yield* this.entry(block);
    return decompressBlock(yield* this.frame(rows, block, 'rows'));
  }

  /** Returns the extras of a block that has some, followed by their checksum. */
  *extras(block: number): Reads<Buffer> {
    const { extras, extrasBytes } = yield* this.entry(block);
    return decompress(yield* this.frame(extras, block, 'extras of the rows'), extrasBytes);
  }

  /** Fills `into` from a position of the plain form, and returns the number of bytes. */
  *readPlain(into: Buffer, position: number): Reads<number> {
    const end = Math.min(position + into.length, runBytes(this.name));
    for (let at = position; at < end;) {
      const piece = yield* this.unlessLost(this.pieceAt(at));
      const bytes = piece && (yield* this.unlessLost(piece.read()));
      const to = piece ? Math.min(end, piece.position + piece.length) : end;
      if (bytes) bytes.copy(into, at - position, at - piece.position, to - piece.position);
      else into.fill(FILLER, at - position, to - position);
      at = to;
    }
    return Math.max(0, end - position);
  }

  /** Checks both copies of the table. */
  *checkTable(): Reads<void> {
    const { layout } = this;
    for (const copy of TABLE_COPIES) {
      const table = new ReadAhead(layout.pagePosition(0, copy + 1));
      for (let page = 0; page < layout.pages; page++) this.pages.set(page, yield* this.readPage(page, copy, table));
    }
  }

  /** Checks every frame against its checksum, without decompressing it. */
  *checkFrames(): Reads<void> {
    for (let block = 0; block < this.layout.blocks; block++) {
      const { rows, extras } = yield* this.entry(block);
      yield* this.frame(rows, block, 'rows');
      yield* this.frame(extras, block, 'extras of the rows');
    }
  }

  /** Recognises a compressed file whose header is lost. */
  *hasTable(): Reads<boolean> {
    return (yield* this.unlessLost(this.entry(this.layout.blocks - 1))) !== undefined;
  }

  private *pieceAt(position: number): Reads<Piece> {
    if (position < RUN_HEADER_BYTES) return { position: 0, length: RUN_HEADER_BYTES, read: () => this.plainHeader() };
    const extrasStart = extrasPosition(this.name);
    if (position < extrasStart) {
      const block = Math.floor((position - RUN_HEADER_BYTES) / BLOCK_BYTES);
      return { position: RUN_HEADER_BYTES + block * BLOCK_BYTES, length: BLOCK_BYTES, read: () => this.block(block) };
    }
    let [low, high] = [0, this.layout.blocks - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (extrasStart + (yield* this.entry(middle)).extrasAt <= position) low = middle;
      else high = middle - 1;
    }
    const { extrasAt, extrasBytes } = yield* this.entry(low);
    if (position >= extrasStart + extrasAt + extrasBytes)
      throw new IdFileDamageError(this.path, COMPRESSED_HEADER_BYTES, 'its table does not cover all extras');
    return { position: extrasStart + extrasAt, length: extrasBytes, read: () => this.extras(low) };
  }

  private *plainHeader(): Reads<Buffer> {
    return compressedHeader(this.path, this.name, yield* bytesAt(0, COMPRESSED_HEADER_BYTES)).plainHeader;
  }

  private *entry(block: number): Reads<BlockEntry> {
    const page = Math.floor(block / BLOCKS_PER_PAGE);
    let bytes = this.pages.get(page);
    if (!bytes) {
      bytes = (yield* this.unlessLost(this.readPage(page, 0))) ?? (yield* this.readPage(page, 1));
      this.pages.set(page, bytes);
    }
    return entryInPage(bytes, block);
  }

  private *readPage(page: number, copy: number, source = { bytesAt }): Reads<Buffer> {
    const position = this.layout.pagePosition(page, copy);
    const bytes = yield* source.bytesAt(position, this.layout.pageBytes(page));
    if (this.layout.isPageIntact(page, bytes)) return bytes;
    throw new IdFileDamageError(this.path, position, 'the checksum of its table of blocks does not match');
  }

  private *frame({ position, length, checksum }: Frame, block: number, content: string): Reads<Buffer> {
    const bytes = yield* this.frames.bytesAt(position, length);
    if (bytes.length === length && (length === 0 || crc32(bytes) === checksum)) return bytes;
    const first = this.name.first + block * BLOCK_ROWS;
    throw new IdFileDamageError(this.path, position, `the checksum of the ${content} from ${first} on does not match`);
  }

  private *unlessLost<T>(reads: Reads<T>): Reads<T | undefined> {
    try {
      return yield* reads;
    } catch (error) {
      if (this.salvages && error instanceof IdFileDamageError) return undefined;
      throw error;
    }
  }
}

/** Decodes the start of a compressed file. Throws IdFileDamageError. */
export function compressedHeader(
  path: string,
  name: RunName,
  start: Buffer,
): { readonly plainHeader: Buffer; readonly fileBytes: number } {
  const header = new CompressedLayout(name).decodeHeader(start);
  if (header) return header;
  throw new IdFileDamageError(path, 0, 'the checksum of its header does not match');
}
