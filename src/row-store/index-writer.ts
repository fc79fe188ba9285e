import { join } from 'node:path';
import type { RandomAccessFile } from '../platform/files';
import { FilterBuilder, IdFilter } from './id-filter';
import type { IdHashes } from './id-hashes';
import {
  BLOCK_ENTRIES,
  encodeIndexHeader,
  entriesPosition,
  filterBytes,
  indexFile,
  INDEX_BLOCK_BYTES,
  INDEX_HEADER_BYTES,
  writeEntriesChecksum,
} from './index-format';
import type { RunName } from './run-format';
import { createOrReplace, TEMPORARY_SUFFIX, type RunFolder } from './run-writer';

/** Number of blocks per write. Other work can run between writes. */
const BLOCKS_PER_WRITE = 64;
const BLOCK_WORDS = INDEX_BLOCK_BYTES / 4;
const SYNC_EVERY_BYTES = 8 * 1024 * 1024;

/** Writes the entries of an index, sorted by bucket. The file is complete and durable when `finish` resolves. */
export class IndexWriter {
  private readonly writeBuffer = new Int32Array(BLOCKS_PER_WRITE * BLOCK_WORDS);
  private entries = 0;
  private isOpen = true;
  private unsyncedBytes = 0;

  private constructor(
    private readonly folder: RunFolder,
    private readonly name: RunName,
    private readonly bits: number,
    private readonly file: RandomAccessFile,
  ) {}

  static async create(folder: RunFolder, name: RunName): Promise<IndexWriter> {
    const file = await createOrReplace(folder.files, join(folder.directory, indexFile(name) + TEMPORARY_SUFFIX));
    return new IndexWriter(folder, name, IdFilter.bitsFor(name.count), file);
  }

  /**
   * Appends entries to the index.
   * @param entries two words each: the first hash of an id, and its row number relative to the start of the index
   */
  async add(entries: Int32Array): Promise<void> {
    for (let at = 0; at < entries.length;) {
      const blockInBuffer = Math.floor(this.entries / BLOCK_ENTRIES) % BLOCKS_PER_WRITE;
      const entryInBlock = this.entries % BLOCK_ENTRIES;
      const takenCount = Math.min(BLOCK_ENTRIES - entryInBlock, (entries.length - at) / 2);
      // The words can be copied as they are, because both the machine and the file are little-endian; see words.ts.
      this.writeBuffer.set(entries.subarray(at, at + 2 * takenCount), blockInBuffer * BLOCK_WORDS + 2 * entryInBlock);
      at += 2 * takenCount;
      this.entries += takenCount;
      if (blockInBuffer === BLOCKS_PER_WRITE - 1 && entryInBlock + takenCount === BLOCK_ENTRIES)
        await this.flushBuffer();
    }
  }

  async finish(filter: IdFilter): Promise<void> {
    const { files, directory, seed } = this.folder;
    if (this.entries % (BLOCKS_PER_WRITE * BLOCK_ENTRIES) !== 0) await this.flushBuffer();
    await this.file.write(filterBytes(filter), INDEX_HEADER_BYTES);
    await this.file.write([encodeIndexHeader(filter, seed)], 0);
    await this.file.sync();
    await this.close();
    const path = join(directory, indexFile(this.name));
    await files.rename(path + TEMPORARY_SUFFIX, path);
    await files.syncDirectory(directory);
  }

  /** Closes the file. It is safe to call more than once, and after `finish`. */
  async close(): Promise<void> {
    if (!this.isOpen) return;
    this.isOpen = false;
    await this.file.close();
  }

  private async flushBuffer(): Promise<void> {
    const writeBuffer = Buffer.from(this.writeBuffer.buffer);
    const blocks = Math.ceil(this.entries / BLOCK_ENTRIES);
    const firstBlock = Math.floor((blocks - 1) / BLOCKS_PER_WRITE) * BLOCKS_PER_WRITE;
    for (let blockNumber = firstBlock; blockNumber < blocks; blockNumber++) {
      const at = (blockNumber - firstBlock) * INDEX_BLOCK_BYTES;
      writeEntriesChecksum(writeBuffer.subarray(at, at + INDEX_BLOCK_BYTES), blockNumber);
    }
    const bytes = (blocks - firstBlock) * INDEX_BLOCK_BYTES;
    const position = entriesPosition({ rows: this.name.count, bits: this.bits }) + firstBlock * INDEX_BLOCK_BYTES;
    await this.file.write([writeBuffer.subarray(0, bytes)], position);
    this.unsyncedBytes += bytes;
    if (this.unsyncedBytes < SYNC_EVERY_BYTES) return;
    await this.file.datasync();
    this.unsyncedBytes = 0;
  }
}

/** Writes the index of a run, replacing any existing index file. */
export async function writeIndex(folder: RunFolder, name: RunName, hashes: IdHashes): Promise<IdFilter> {
  const writer = await IndexWriter.create(folder, name);
  try {
    const builder = new FilterBuilder(hashes);
    await writer.add(builder.entries);
    const filter = builder.filter();
    await writer.finish(filter);
    return filter;
  } finally {
    await writer.close();
  }
}
