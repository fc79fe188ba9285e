import { join } from 'node:path';
import { type FileSystem, type ReadableFile, readBytes } from '../platform/files';
import { cachedFile, readIdFileSync } from './cached-file';
import { FilterBuilder, type IdFilter } from './id-filter';
import type { IdHashes } from './id-hashes';
import {
  BLOCK_ENTRIES,
  decodeFilter,
  decodeIndexHeader,
  entriesMatchFilter,
  entriesPosition,
  filterBytes,
  isValidEntryBlock,
  indexBytes,
  indexFile,
  INDEX_BLOCK_BYTES,
  INDEX_HEADER_BYTES,
  relativeRowAt,
} from './index-format';
import { IdFileDamageError, type RunName, undefinedIfDamaged } from './run-format';
import type { RunFolder } from './run-writer';

const VERIFIED_BLOCKS_PER_READ = 64;
const FILTER_SAMPLE_BYTES = 1_024;

/** Finds rows by id in one or more runs. If a file is corrupt, the methods throw or reject with IdFileDamageError. */
export interface IdIndex {
  readonly name: RunName;
  readonly filter: IdFilter;
  /**
   * Returns the row number that is stored in an index entry. `entry` is an entry number that the filter reported as a
   * candidate.
   */
  rowOf(entry: number): Promise<number>;
  rowOfSync(entry: number): number;
  close(): Promise<void>;
}

/**
 * Builds an index in memory only, for offline tools, which must not write to disk.
 * @param rows for each hashed id, its row's position in the run. Needed only if not all rows of the run are indexed.
 */
export function indexInMemory(name: RunName, hashes: IdHashes, rows?: Uint32Array): IdIndex {
  const builder = new FilterBuilder(hashes);
  const { entries } = builder;
  const rowOf = (entry: number): number => {
    const position = entries[2 * entry + 1] as number;
    return name.first + (rows?.[position] ?? position);
  };
  return {
    name,
    filter: builder.filter(),
    rowOf: async (entry) => rowOf(entry),
    rowOfSync: rowOf,
    close: async () => undefined,
  };
}

/** An index that is stored in a file. */
export class FileIndex implements IdIndex {
  private constructor(
    private readonly files: FileSystem,
    private readonly file: ReadableFile,
    readonly name: RunName,
    readonly filter: IdFilter,
  ) {}

  /**
   * Opens an index file. Returns undefined if the file is missing or unusable.
   * @param knownFilter the index's filter, if the caller already has it; otherwise it is read from the file
   */
  static async open(
    { files, directory, seed }: RunFolder,
    name: RunName,
    knownFilter?: IdFilter,
  ): Promise<FileIndex | undefined> {
    const path = join(directory, indexFile(name));
    if (!(await files.exists(path))) return undefined;
    const file = cachedFile(files, path);
    const filter = knownFilter ?? (await readFilter(file, name, seed).catch(undefinedIfDamaged));
    if (filter) return new FileIndex(files, file, name, filter);
    await file.close();
    return undefined;
  }

  async rowOf(entry: number): Promise<number> {
    const blockNumber = Math.floor(entry / BLOCK_ENTRIES);
    return this.rowOfEntry(await readBytes(this.file, this.positionOf(blockNumber), INDEX_BLOCK_BYTES), entry);
  }

  rowOfSync(entry: number): number {
    const blockNumber = Math.floor(entry / BLOCK_ENTRIES);
    const block = Buffer.alloc(INDEX_BLOCK_BYTES);
    const bytesRead = readIdFileSync(this.files, this.file.path, block, this.positionOf(blockNumber));
    return this.rowOfEntry(block.subarray(0, bytesRead), entry);
  }

  /**
   * Reads and verifies blocks starting at block `number`, until `into` is full or the index ends.
   * @returns the number of blocks read
   */
  async readBlocks(blockNumber: number, into: Buffer): Promise<number> {
    const remainingBlocks = Math.ceil(this.name.count / BLOCK_ENTRIES) - blockNumber;
    const blocks = Math.min(remainingBlocks, into.length / INDEX_BLOCK_BYTES);
    const bytesRead = await this.file.read(into.subarray(0, blocks * INDEX_BLOCK_BYTES), this.positionOf(blockNumber));
    for (let i = 0; i < blocks; i++) {
      this.check(
        into.subarray(i * INDEX_BLOCK_BYTES, Math.min(bytesRead, (i + 1) * INDEX_BLOCK_BYTES)),
        blockNumber + i,
      );
    }
    return blocks;
  }

  /**
   * Verifies the whole file. Rejects with IdFileDamageError.
   * @param file this index's file, whose reads set the speed
   */
  async verify(file: ReadableFile): Promise<void> {
    const header = decodeIndexHeader(await readBytes(file, 0, INDEX_HEADER_BYTES));
    if (!header) throw new IdFileDamageError(file.path, 0, 'its header is invalid');
    const buffer = Buffer.allocUnsafe(VERIFIED_BLOCKS_PER_READ * INDEX_BLOCK_BYTES);
    let position = INDEX_HEADER_BYTES;
    for (const part of filterBytes(this.filter)) {
      for (let at = 0; at < part.length; at += buffer.length) {
        const expected = part.subarray(at, at + buffer.length);
        if (!expected.equals(await readBytes(file, position, expected.length, buffer)))
          throw new IdFileDamageError(file.path, position, 'its filter differs from the one in memory');
        position += expected.length;
      }
    }
    const entries = new FileIndex(this.files, file, this.name, this.filter);
    for (let block = 0; block * BLOCK_ENTRIES < this.name.count;) block += await entries.readBlocks(block, buffer);
  }

  /** Checks that the file still has this index's filter, for a reader that loads the filter from the file again. */
  async checkFilterOnDisk(): Promise<void> {
    const [starts, remainders] = filterBytes(this.filter) as [Buffer, Buffer];
    const expected = remainders.subarray(0, FILTER_SAMPLE_BYTES);
    const position = INDEX_HEADER_BYTES + starts.length;
    if (!expected.equals(await readBytes(this.file, position, expected.length)))
      throw new IdFileDamageError(this.file.path, position, 'its filter differs from the one in memory');
  }

  async close(): Promise<void> {
    await this.file.close();
  }

  private positionOf(blockNumber: number): number {
    const { bits, remainders } = this.filter;
    return entriesPosition({ rows: remainders.length, bits }) + blockNumber * INDEX_BLOCK_BYTES;
  }

  private rowOfEntry(block: Buffer, entry: number): number {
    const blockNumber = Math.floor(entry / BLOCK_ENTRIES);
    this.check(block, blockNumber);
    const relativeRow = relativeRowAt(block, entry % BLOCK_ENTRIES);
    if (relativeRow < this.name.count) return this.name.first + relativeRow;
    throw this.blockDamageError(blockNumber);
  }

  private check(block: Buffer, blockNumber: number): void {
    if (!isValidEntryBlock(block, blockNumber)) throw this.blockDamageError(blockNumber);
    if (entriesMatchFilter(block, blockNumber, this.filter)) return;
    throw new IdFileDamageError(this.file.path, this.positionOf(blockNumber), 'its entries belong to another index');
  }

  private blockDamageError(blockNumber: number): IdFileDamageError {
    return new IdFileDamageError(
      this.file.path,
      this.positionOf(blockNumber),
      'the checksum of its entries does not match',
    );
  }
}

async function readFilter(file: ReadableFile, name: RunName, seed: number): Promise<IdFilter | undefined> {
  const header = decodeIndexHeader(await readBytes(file, 0, INDEX_HEADER_BYTES));
  if (header?.rows !== name.count || header.seed !== seed >>> 0 || (await file.size()) !== indexBytes(header)) {
    return undefined;
  }
  return decodeFilter(header, (into) => file.read(into, INDEX_HEADER_BYTES));
}
