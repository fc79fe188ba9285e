import { join } from 'node:path';
import { type FileSystem, type RandomAccessFile, unlinkIfExists } from '../platform/files';
import { CHAIN_ROWS, extendChain } from '../ledger/tables/row-chain';
import { TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { BlockChecksums } from './block-checksums';
import { IdHashes } from './id-hashes';
import {
  BLOCK_BYTES,
  encodeRunHeader,
  extrasChecksum,
  extrasPosition,
  EXTRAS_CRC_BYTES,
  ROW_BYTES,
  RUN_HEADER_BYTES,
  runFile,
  sealBlock,
  type RunName,
} from './run-format';

/** Number of units (of CHAIN_ROWS rows each) that are hashed and written before yielding to the event loop. */
const UNITS_PER_WRITE = 128;
/** A write ends early after about this many bytes of extras. */
const EXTRAS_BYTES_PER_WRITE = 512 * 1024;
/**
 * A growing file is synced after this many bytes. Syncing a large file only at the end would delay the log's own syncs.
 */
export const SYNC_EVERY_BYTES = 8 * 1024 * 1024;
export const TEMPORARY_SUFFIX = '.tmp';

export interface RunSource {
  /** Number of the first row; a multiple of CHAIN_ROWS. */
  readonly first: number;
  readonly count: number;
  /** The hash of all rows that come before this run; see RowChain. */
  readonly chainBefore: Buffer;
  /** The number of the first row that has a field for the length of its extras. Infinity if no row has that field. */
  readonly lengthsFrom: number;
  /** Returns CHAIN_ROWS rows starting at `row`. The returned rows are valid only until the next call. */
  unit(row: number): RunRows | Promise<RunRows>;
}

/** Consecutive rows of a run. */
export interface RunRows {
  readonly words: Uint32Array;
  /** The concatenated extras of these rows. */
  readonly extras: Uint8Array;
}

interface WrittenRun {
  readonly name: RunName;
  readonly hashes: IdHashes;
  readonly checksums: BlockChecksums;
}

/** The folder with runs and indexes. */
export interface RunFolder {
  readonly files: FileSystem;
  readonly directory: string;
  /** The node's own seed for hashing ids. */
  readonly seed: number;
}

/** Writes a run. The file is complete and durable when the promise resolves. */
export async function writeRun(folder: RunFolder, source: RunSource): Promise<WrittenRun> {
  const { files, directory } = folder;
  const temporaryPath = join(directory, `${source.first}-${source.count}.rows${TEMPORARY_SUFFIX}`);
  const written = await writeRunAt(temporaryPath, folder, source);
  await files.rename(temporaryPath, join(directory, runFile(written.name)));
  await files.syncDirectory(directory);
  await written.checksums.save(folder, written.name);
  return written;
}

/** Writes and syncs a run under a temporary name. */
export async function writeRunAt(
  temporaryPath: string,
  { files, seed }: RunFolder,
  source: RunSource,
): Promise<WrittenRun> {
  const hashes = new IdHashes(source.count, seed);
  const checksums = new BlockChecksums(source);
  const file = await createOrReplace(files, temporaryPath);
  let writeResult: { readonly chain: Buffer; readonly extras: number };
  try {
    writeResult = await writeBlocks(file, source, hashes, checksums);
    const { chain, extras } = writeResult;
    const { first, count, chainBefore, lengthsFrom } = source;
    await file.write([encodeRunHeader({ first, count, chainBefore, chainAfter: chain, extras, lengthsFrom })], 0);
    await file.sync();
  } finally {
    await file.close();
  }
  const { chain, extras } = writeResult;
  const name = { first: source.first, count: source.count, chain: chain.toString('hex'), extras };
  return { name, hashes, checksums };
}

async function writeBlocks(
  file: RandomAccessFile,
  source: RunSource,
  hashes: IdHashes,
  checksums: BlockChecksums,
): Promise<{ readonly chain: Buffer; readonly extras: number }> {
  const writeBuffer = Buffer.alloc(UNITS_PER_WRITE * BLOCK_BYTES);
  const end = source.first + source.count;
  const extrasStart = extrasPosition(source);
  let chain = source.chainBefore;
  let at = RUN_HEADER_BYTES;
  let extrasAt = 0;
  let unsyncedBytes = 0;
  for (let row = source.first; row < end;) {
    let filledBytes = 0;
    const blockExtras: Buffer[] = [];
    const previousExtrasAt = extrasAt;
    for (
      ;
      filledBytes < writeBuffer.length && extrasAt - previousExtrasAt < EXTRAS_BYTES_PER_WRITE && row < end;
      row += CHAIN_ROWS
    ) {
      const unit = source.unit(row);
      const { words, extras } = unit instanceof Promise ? await unit : unit;
      const bytes = new Uint8Array(words.buffer, words.byteOffset, CHAIN_ROWS * ROW_BYTES);
      chain = extendChain(chain, bytes, extras);
      for (let i = 0; i < CHAIN_ROWS; i++) hashes.add(words, i * TRANSFER_WORDS);
      writeBuffer.set(bytes, filledBytes);
      const block = writeBuffer.subarray(filledBytes, filledBytes + BLOCK_BYTES);
      checksums.setRows(row, sealBlock(block, row, extras.length === 0 ? 0 : extrasAt));
      filledBytes += BLOCK_BYTES;
      if (extras.length === 0) continue;
      const stored = extrasWithChecksum(extras, row);
      checksums.setExtras(row, stored.readUInt32LE(extras.length));
      blockExtras.push(stored);
      extrasAt += extras.length + EXTRAS_CRC_BYTES;
    }
    await file.write([writeBuffer.subarray(0, filledBytes)], at);
    if (blockExtras.length > 0) await file.write(blockExtras, extrasStart + previousExtrasAt);
    at += filledBytes;
    unsyncedBytes += filledBytes + extrasAt - previousExtrasAt;
    if (unsyncedBytes < SYNC_EVERY_BYTES) continue;
    await file.datasync();
    unsyncedBytes = 0;
  }
  return { chain, extras: extrasAt };
}

function extrasWithChecksum(extras: Uint8Array, first: number): Buffer {
  const checksummedExtras = Buffer.alloc(extras.length + EXTRAS_CRC_BYTES);
  checksummedExtras.set(extras);
  checksummedExtras.writeUInt32LE(extrasChecksum(extras, first), extras.length);
  return checksummedExtras;
}

/** Creates a file, first deleting any file that an earlier attempt left at that path. */
export async function createOrReplace(files: FileSystem, path: string): Promise<RandomAccessFile> {
  await unlinkIfExists(files, path);
  return files.open(path, 'create');
}
