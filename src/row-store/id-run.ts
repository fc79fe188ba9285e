import { join } from 'node:path';
import { type ReadableFile, readBytes } from '../platform/files';
import { CHAIN_ROWS } from '../ledger/tables/row-chain';
import { TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { BlockChecksums } from './block-checksums';
import { cachedFile, readIdFileSync } from './cached-file';
import { IdHashes } from './id-hashes';
import {
  blockInRead,
  checkedHeader,
  checkExtras,
  checkRows,
  type ExtrasLocation,
  type OnUnit,
  readBufferFor,
  readExtras,
  ROWS_PER_READ,
  verifyRun,
  verifyRunSync,
  wordsOfBlock,
} from './run-checks';
import {
  BLOCK_BYTES,
  BLOCK_ROWS,
  blockPosition,
  extrasAt,
  extrasBytesBeforeRow,
  extrasPosition,
  EXTRAS_CRC_BYTES,
  IdFileDamageError,
  runFile,
  type RunHeader,
  type RunName,
} from './run-format';
import type { RunFolder } from './run-writer';

/**
 * Reads one run, which is an immutable file of transfer rows and their extras (variable-length fields). Rows are
 * addressed by their number in the table. A block is returned only if it has its recorded checksums. If they were not
 * recorded, the first read verifies the whole run.
 */
export class IdRun {
  private checksums: BlockChecksums | undefined;
  private loading: Promise<BlockChecksums> | undefined;
  /** Why the whole run could not be verified. Until the file is opened again, reads need not repeat the attempt. */
  private failure: IdFileDamageError | undefined;

  private constructor(
    private readonly folder: RunFolder,
    readonly name: RunName,
    readonly header: RunHeader,
    private readonly file: ReadableFile,
  ) {}

  /** Opens a run and checks only its header and length. Rejects with IdFileDamageError or FileSystemError. */
  static async open(folder: RunFolder, name: RunName): Promise<IdRun> {
    const file = cachedFile(folder.files, join(folder.directory, runFile(name)));
    try {
      return new IdRun(folder, name, await checkedHeader(file, name), file);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Returns a run whose header is known, without any I/O. Its first read finds out whether the file is damaged. */
  static unopened(folder: RunFolder, name: RunName, header: RunHeader): IdRun {
    return new IdRun(folder, name, header, cachedFile(folder.files, join(folder.directory, runFile(name))));
  }

  /** Reads and verifies the block that holds a row. */
  async readBlock(row: number): Promise<Buffer> {
    return this.readBlockWith(row, this.checksums ?? (await this.loadChecksums()));
  }

  /** Returns the hashes of the ids in a row's block, which is intact but need not belong to this run. */
  async sampleHashes(row: number): Promise<IdHashes> {
    const hashes = new IdHashes(BLOCK_ROWS, this.folder.seed);
    addUnitHashes(hashes, wordsOfBlock(await this.readBlockWith(row, this.checksums)));
    return hashes;
  }

  readBlockSync(row: number): Buffer {
    const readBuffer = Buffer.alloc(BLOCK_BYTES);
    const block = readBuffer.subarray(0, this.readIntoSync(readBuffer, blockPosition(row - this.name.first)));
    checkRows(this.file.path, this.name, row - (row % BLOCK_ROWS), block, this.loadChecksumsSync());
    return block;
  }

  /**
   * Returns where the extras (variable-length fields) of a block's rows are stored. Returns undefined if this run has
   * no extras for these rows.
   */
  extrasIn(row: number, block: Buffer): ExtrasLocation | undefined {
    const first = row - (row % BLOCK_ROWS);
    const bytes = extrasBytesBeforeRow(block, BLOCK_ROWS, first, this.header.lengthsFrom);
    if (bytes === 0) return undefined;
    return { first, position: extrasPosition(this.name) + extrasAt(block), bytes };
  }

  /** Reads and verifies the concatenated extras of a block's rows. */
  async readExtras(location: ExtrasLocation): Promise<Buffer> {
    return readExtras(this.file, location, this.checksums ?? (await this.loadChecksums()));
  }

  readExtrasSync(location: ExtrasLocation): Buffer {
    const readBuffer = Buffer.alloc(location.bytes + EXTRAS_CRC_BYTES);
    const stored = readBuffer.subarray(0, this.readIntoSync(readBuffer, location.position));
    return checkExtras(this.file.path, location, stored, this.loadChecksumsSync());
  }

  /**
   * Returns the extras of one row. `block` is the block that holds the row, and `extras` is the result of `readExtras`
   * for that block.
   */
  extrasOfRow(row: number, block: Buffer, extras: Buffer): Uint8Array {
    const rowInBlock = row % BLOCK_ROWS;
    const { lengthsFrom } = this.header;
    const from = extrasBytesBeforeRow(block, rowInBlock, row - rowInBlock, lengthsFrom);
    return extras.subarray(from, extrasBytesBeforeRow(block, rowInBlock + 1, row - rowInBlock, lengthsFrom));
  }

  /** Reads all rows and returns the hashes of their ids, for building an index. */
  async hashes(seed: number): Promise<IdHashes> {
    const hashes = new IdHashes(this.name.count, seed);
    const known = await this.recordChecksums();
    const readBuffer = readBufferFor(this.name);
    for (let from = 0; from < this.name.count; from += ROWS_PER_READ) {
      const filled = readBuffer.subarray(0, await this.file.read(readBuffer, blockPosition(from)));
      for (const words of this.unitsIn(filled, from, known)) addUnitHashes(hashes, words);
    }
    return hashes;
  }

  /** Verifies the whole run against the hash in its name, and passes its rows to `onUnit` as `verifyRun` does. */
  async verify(onUnit: OnUnit): Promise<void> {
    this.checksums = await verifyRun(this.file, this.name, { onUnit });
  }

  /**
   * Verifies the whole run for the scrub, and records its checksums if their file is missing or damaged.
   * @param file this run's file, whose reads set the speed
   */
  async scrub(file: ReadableFile): Promise<void> {
    const stored = await BlockChecksums.read(this.folder, this.name);
    const found = await verifyRun(file, this.name, { known: stored ?? this.checksums });
    if (!stored) await found.save(this.folder, this.name);
  }

  /** Makes sure that the file with the run's checksums exists. */
  async recordChecksums(): Promise<BlockChecksums> {
    const stored = await BlockChecksums.read(this.folder, this.name);
    if (stored) return stored;
    const checksums = this.checksums ?? (await this.loadChecksums());
    await checksums.save(this.folder, this.name);
    return checksums;
  }

  /**
   * Yields the words of all rows, one block at a time. The yielded words are valid only until the next block is read.
   */
  *scanSync(): Generator<Uint32Array, void, undefined> {
    const readBuffer = readBufferFor(this.name);
    for (let from = 0; from < this.name.count; from += ROWS_PER_READ) {
      const filled = readBuffer.subarray(0, this.readIntoSync(readBuffer, blockPosition(from)));
      yield* this.unitsIn(filled, from, this.loadChecksumsSync());
    }
  }

  /** The next read opens the path again, which may then be a repaired file. */
  async close(): Promise<void> {
    await this.file.close();
    this.failure = this.loading = undefined;
  }

  private async readBlockWith(row: number, known: BlockChecksums | undefined): Promise<Buffer> {
    const block = await readBytes(this.file, blockPosition(row - this.name.first), BLOCK_BYTES);
    checkRows(this.file.path, this.name, row - (row % BLOCK_ROWS), block, known);
    return block;
  }

  private *unitsIn(filled: Buffer, from: number, known: BlockChecksums): Generator<Uint32Array, void, undefined> {
    const { name } = this;
    for (let rowInRun = from; rowInRun < Math.min(name.count, from + ROWS_PER_READ); rowInRun += BLOCK_ROWS) {
      const block = blockInRead(filled, rowInRun);
      checkRows(this.file.path, name, name.first + rowInRun, block, known);
      yield wordsOfBlock(block);
    }
  }

  private loadChecksums(): Promise<BlockChecksums> {
    const load = async (): Promise<BlockChecksums> => {
      const stored = await BlockChecksums.read(this.folder, this.name);
      if (!stored && this.failure) throw this.failure;
      return (this.checksums = stored ?? (await verifyRun(this.file, this.name)));
    };
    const loading: Promise<BlockChecksums> = (this.loading ??= load().catch((error: unknown) => {
      if (this.loading === loading) {
        this.loading = undefined;
        if (error instanceof IdFileDamageError) this.failure = error;
      }
      throw error;
    }));
    return loading;
  }

  private loadChecksumsSync(): BlockChecksums {
    this.checksums ??= BlockChecksums.readSync(this.folder, this.name);
    if (this.checksums) return this.checksums;
    if (this.failure) throw this.failure;
    try {
      return (this.checksums = verifyRunSync(this.file.path, this.name, this.header, (into, position) =>
        this.readIntoSync(into, position),
      ));
    } catch (error) {
      if (error instanceof IdFileDamageError) this.failure = error;
      throw error;
    }
  }

  private readIntoSync(block: Buffer, position: number): number {
    return readIdFileSync(this.folder.files, this.file.path, block, position);
  }
}

export function addUnitHashes(hashes: IdHashes, unit: Uint32Array): void {
  for (let i = 0; i < CHAIN_ROWS; i++) hashes.add(unit, i * TRANSFER_WORDS);
}
