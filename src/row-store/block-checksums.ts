/**
 * The checksums inside a run show that a block is intact and has the right row numbers, but not that it belongs to this
 * run. A block of another partition or cluster, written to the same position, passes them. Only the hash in the run's
 * name proves the rows, and it covers the whole file. The node therefore records the checksums of all blocks while it
 * computes that hash, and accepts a block only if it has the recorded checksums.
 *
 * The record is a file beside the folder of the runs: for each block, the u32 checksums of its rows and of its extras,
 * followed by a CRC-32 over the run's file name and these numbers. It is derived data and is never synced.
 */
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { errorCode } from '../platform/error-text';
import {
  type FileSystem,
  isDiskFull,
  isMissing,
  isUnreadable,
  listWhere,
  unlinkIfExists,
  withFile,
} from '../platform/files';
import { readSalvaged } from '../platform/salvaged-file';
import { BLOCK_ROWS, runFile, type RunName } from './run-format';

const BYTES_PER_BLOCK = 8;
const CRC_BYTES = 4;
const SUFFIX = '.crc';

interface Folder {
  readonly files: FileSystem;
  /** The folder of the runs. */
  readonly directory: string;
}

export function checksumsDirectory(runsDirectory: string): string {
  return `${runsDirectory}.checksums`;
}

export function checksumsFile(name: RunName): string {
  return runFile(name) + SUFFIX;
}

/** The checksums of a run's blocks. A block is addressed by the number of its first row. */
export class BlockChecksums {
  private readonly bytes: Buffer;
  private readonly firstRow: number;

  constructor({ first, count }: Pick<RunName, 'first' | 'count'>) {
    this.firstRow = first;
    this.bytes = Buffer.alloc((count / BLOCK_ROWS) * BYTES_PER_BLOCK + CRC_BYTES);
  }

  /** Returns undefined if the file is missing or damaged, or belongs to another run. */
  static async read(folder: Folder, name: RunName): Promise<BlockChecksums | undefined> {
    const checksums = new BlockChecksums(name);
    (await readSalvaged(folder.files, pathOf(folder, name), 0, checksums.bytes.length)).copy(checksums.bytes);
    return checksums.ifSealedFor(name);
  }

  static readSync(folder: Folder, name: RunName): BlockChecksums | undefined {
    const checksums = new BlockChecksums(name);
    try {
      folder.files.readSync(pathOf(folder, name), checksums.bytes, 0);
    } catch (error) {
      if (isMissing(error) || isUnreadable(error)) return undefined;
      throw error;
    }
    return checksums.ifSealedFor(name);
  }

  get byteLength(): number {
    return this.bytes.length;
  }

  ofRows(first: number): number {
    return this.bytes.readUInt32LE(this.positionOf(first));
  }

  ofExtras(first: number): number {
    return this.bytes.readUInt32LE(this.positionOf(first) + 4);
  }

  setRows(first: number, checksum: number): void {
    this.bytes.writeUInt32LE(checksum, this.positionOf(first));
  }

  setExtras(first: number, checksum: number): void {
    this.bytes.writeUInt32LE(checksum, this.positionOf(first) + 4);
  }

  /**
   * Writes the file. On a full disk, it resolves to false and leaves that to the scrub, because the run can provide the
   * checksums again.
   */
  async save(folder: Folder, name: RunName): Promise<boolean> {
    const { files, directory } = folder;
    const path = pathOf(folder, name);
    this.bytes.writeUInt32LE(this.seal(name), this.bytes.length - CRC_BYTES);
    try {
      await files.makeDirectory(checksumsDirectory(directory));
      await unlinkIfExists(files, path);
      await withFile(files, path, 'create', (file) => file.write([this.bytes], 0));
    } catch (error) {
      if (isDiskFull(error)) return false;
      // If the file exists again, another reader of the run is writing the same bytes.
      if (errorCode(error) !== 'EEXIST') throw error;
    }
    return true;
  }

  private positionOf(first: number): number {
    return ((first - this.firstRow) / BLOCK_ROWS) * BYTES_PER_BLOCK;
  }

  private seal(name: RunName): number {
    return crc32(this.bytes.subarray(0, -CRC_BYTES), crc32(runFile(name)));
  }

  private ifSealedFor(name: RunName): this | undefined {
    return this.bytes.readUInt32LE(this.bytes.length - CRC_BYTES) === this.seal(name) ? this : undefined;
  }
}

/**
 * Removes the checksums of the runs that no longer exist.
 * @param isCandidate gets the file name of a run, and spares a long history from being listed in memory
 */
export async function removeUnusedChecksums(
  { files, directory }: Folder,
  isCandidate: (runFile: string) => boolean = () => true,
): Promise<void> {
  const folder = checksumsDirectory(directory);
  const runs = new Set(await listWhere(files, directory, isCandidate));
  const isUnused = (run: string): boolean => isCandidate(run) && !runs.has(run);
  if (!(await files.exists(folder))) return;
  for (const file of await listWhere(files, folder, (name) => isUnused(name.slice(0, -SUFFIX.length))))
    await unlinkIfExists(files, join(folder, file));
}

function pathOf({ directory }: Folder, name: RunName): string {
  return join(checksumsDirectory(directory), checksumsFile(name));
}
