import { join } from 'node:path';
import { type ReadableFile, readBytes } from '../platform/files';
import { CHAIN_ROWS } from '../ledger/tables/row-chain';
import { TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { BlockChecksums } from './block-checksums';
import { cachedFile, readIdFileSync, withIdFile } from './cached-file';
import { beginsCompressed } from './compressed-format';
import { CompressedRun } from './compressed-run';
import { bytesAt, perform, performSync, type ReadSync } from './file-reads';
import { IdHashes } from './id-hashes';
import { KnownChecksums } from './known-checksums';
import { isCompressed, plainView } from './plain-view';
import { RunCache } from './run-cache';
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
 * addressed by their number in the table. A block of a plain run is returned only if it has its recorded checksums. If
 * they were not recorded, the first read verifies the whole run. A compressed run has such checksums in its own table.
 *
 * The compression or a repair can replace the file with the other form at any time. A read that fails is therefore
 * repeated once, with the form that the file has then.
 */
export class IdRun {
  private readonly checksums: KnownChecksums;
  /** The form in which the file was last seen. */
  private form: CompressedRun | 'plain' | undefined;

  private constructor(
    private readonly folder: RunFolder,
    readonly name: RunName,
    readonly header: RunHeader,
    private readonly file: ReadableFile,
  ) {
    this.checksums = new KnownChecksums(folder, name);
  }

  /** Opens a run and checks only its header and length. Rejects with IdFileDamageError or FileSystemError. */
  static async open(folder: RunFolder, name: RunName): Promise<IdRun> {
    const file = cachedFile(folder.files, join(folder.directory, runFile(name)));
    try {
      return new IdRun(folder, name, (await checkedHeader(file, name)).header, file);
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
  readBlock(row: number): Promise<Buffer> {
    return this.readBlockWith(row, () => this.loadChecksums());
  }

  /** Returns the hashes of the ids in a row's block, which is intact but need not belong to this run. */
  async sampleHashes(row: number): Promise<IdHashes> {
    const hashes = new IdHashes(BLOCK_ROWS, this.folder.seed);
    addUnitHashes(hashes, wordsOfBlock(await this.readBlockWith(row, () => this.checksums.inMemory)));
    return hashes;
  }

  readBlockSync(row: number): Buffer {
    return this.inEitherFormSync((run) => {
      if (run) return this.checkedBlock(row, performSync(run.block(this.blockOf(row)), this.readSync));
      const block = performSync(bytesAt(blockPosition(row - this.name.first), BLOCK_BYTES), this.readSync);
      return this.checkedBlock(row, block, this.loadChecksumsSync());
    });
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
  readExtras(location: ExtrasLocation): Promise<Buffer> {
    const { file } = this;
    return this.inEitherForm(async (run) =>
      run
        ? checkExtras(file.path, location, await perform(run.extras(this.blockOf(location.first)), file))
        : readExtras(file, location, await this.loadChecksums()),
    );
  }

  readExtrasSync(location: ExtrasLocation): Buffer {
    const { path } = this.file;
    return this.inEitherFormSync((run) => {
      if (run) return checkExtras(path, location, performSync(run.extras(this.blockOf(location.first)), this.readSync));
      const stored = performSync(bytesAt(location.position, location.bytes + EXTRAS_CRC_BYTES), this.readSync);
      return checkExtras(path, location, stored, this.loadChecksumsSync());
    });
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
    await withIdFile(this.folder.files, this.file.path, async (stored) => {
      const file = await plainView(stored, this.name);
      for (let from = 0; from < this.name.count; from += ROWS_PER_READ) {
        const filled = readBuffer.subarray(0, await file.read(readBuffer, blockPosition(from)));
        for (const words of this.unitsIn(filled, from, known)) addUnitHashes(hashes, words);
      }
    });
    return hashes;
  }

  /** Verifies the whole run against the hash in its name, and passes its rows to `onUnit` as `verifyRun` does. */
  async verify(onUnit: OnUnit): Promise<void> {
    await withIdFile(this.folder.files, this.file.path, async (file) => {
      const found = await verifyRun(file, this.name, { onUnit });
      if (!(await isCompressed(file))) await this.checksums.adopt(found);
    });
  }

  /**
   * Verifies the whole run for the scrub, and records its checksums if their file is missing or damaged.
   * @param file this run's file, whose reads set the speed
   */
  async scrub(file: ReadableFile): Promise<void> {
    const stored = await BlockChecksums.read(this.folder, this.name);
    const found = await verifyRun(file, this.name, { known: stored ?? this.checksums.inMemory });
    if (!stored) await this.checksums.record(found);
  }

  /** Makes sure that the file with the run's checksums exists. */
  async recordChecksums(): Promise<BlockChecksums> {
    const stored = await BlockChecksums.read(this.folder, this.name);
    if (stored) return stored;
    const found = await this.loadChecksums();
    await this.checksums.record(found);
    return found;
  }

  /**
   * Yields the words of all rows, one block at a time. The yielded words are valid only until the next block is read.
   */
  *scanSync(): Generator<Uint32Array, void, undefined> {
    const readBuffer = readBufferFor(this.name);
    for (let from = 0; from < this.name.count; from += ROWS_PER_READ) {
      const into = readBuffer.subarray(0, blockPosition(this.name.count) - blockPosition(from));
      yield* this.inEitherFormSync((run) => {
        const reads = run && CompressedRun.forRanges(this.file.path, this.name).readPlain(into, blockPosition(from));
        const length = reads ? performSync(reads, this.readSync) : this.readSync(into, blockPosition(from));
        return this.unitsIn(into.subarray(0, length), from, run ? undefined : this.loadChecksumsSync());
      });
    }
  }

  /** The next read opens the path again, which may then be a repaired or compressed file. */
  async close(): Promise<void> {
    await this.file.close();
    this.form = undefined;
    this.checksums.forgetFailure();
  }

  private readBlockWith(
    row: number,
    plainChecksums: () => Promise<BlockChecksums> | BlockChecksums | undefined,
  ): Promise<Buffer> {
    return this.inEitherForm(async (run) => {
      if (run) return this.checkedBlock(row, await perform(run.block(this.blockOf(row)), this.file));
      const known = await plainChecksums();
      return this.checkedBlock(
        row,
        await readBytes(this.file, blockPosition(row - this.name.first), BLOCK_BYTES),
        known,
      );
    });
  }

  private checkedBlock(row: number, block: Buffer, known?: BlockChecksums): Buffer {
    checkRows(this.file.path, this.name, row - (row % BLOCK_ROWS), block, known);
    return block;
  }

  private blockOf(row: number): number {
    return Math.floor((row - this.name.first) / BLOCK_ROWS);
  }

  private unitsIn(filled: Buffer, from: number, known: BlockChecksums | undefined): Uint32Array[] {
    const units: Uint32Array[] = [];
    for (let rowInRun = from; rowInRun < Math.min(this.name.count, from + ROWS_PER_READ); rowInRun += BLOCK_ROWS)
      units.push(wordsOfBlock(this.checkedBlock(this.name.first + rowInRun, blockInRead(filled, rowInRun), known)));
    return units;
  }

  /** @param read gets undefined for the plain form */
  private async inEitherForm<T>(read: (run: CompressedRun | undefined) => Promise<T>, mayRepeat = true): Promise<T> {
    try {
      const form = (this.form ??= this.formOf(await isCompressed(this.file)));
      return await read(form === 'plain' ? undefined : form);
    } catch (error) {
      if (!mayRepeat || !(error instanceof IdFileDamageError)) throw error;
    }
    await this.file.close();
    this.form = undefined;
    return this.inEitherForm(read, false);
  }

  private inEitherFormSync<T>(read: (run: CompressedRun | undefined) => T, mayRepeat = true): T {
    try {
      const form = (this.form ??= this.formOf(beginsCompressed(performSync(bytesAt(0, 4), this.readSync))));
      return read(form === 'plain' ? undefined : form);
    } catch (error) {
      if (!mayRepeat || !(error instanceof IdFileDamageError)) throw error;
    }
    this.form = undefined;
    return this.inEitherFormSync(read, false);
  }

  private formOf(compressed: boolean): CompressedRun | 'plain' {
    if (!compressed) return 'plain';
    return CompressedRun.forSingleBlocks(this.file.path, this.name, RunCache.of(this.folder.files).section<Buffer>());
  }

  private loadChecksums(): Promise<BlockChecksums> | BlockChecksums {
    const verify = (): Promise<BlockChecksums> =>
      withIdFile(this.folder.files, this.file.path, (file) => verifyRun(file, this.name));
    return this.checksums.inMemory ?? this.checksums.load(verify);
  }

  private loadChecksumsSync(): BlockChecksums {
    return this.checksums.loadSync(() => verifyRunSync(this.file.path, this.name, this.header, this.readSync));
  }

  private readonly readSync: ReadSync = (into, position) =>
    readIdFileSync(this.folder.files, this.file.path, into, position);
}

export function addUnitHashes(hashes: IdHashes, unit: Uint32Array): void {
  for (let i = 0; i < CHAIN_ROWS; i++) hashes.add(unit, i * TRANSFER_WORDS);
}
