import { type FileSystem, isUnreadable, type ReadableFile, undefinedIfMissing, readBytes } from './files';

const SECTOR_BYTES = 512;
/** Zeros would look like space that was never written. No format has a valid block that consists of this byte. */
export const FILLER = 0xa5;

/**
 * Reads what is left of a damaged file. An unreadable sector reads as filler bytes, so the checksums of the file's format
 * reject it like any other damage, and the sectors around it stay usable. A missing file reads as an empty one.
 */
export class SalvagedFile implements ReadableFile {
  private readonly unreadableSectors = new Set<number>();

  constructor(
    readonly path: string,
    private readonly file: ReadableFile | undefined,
  ) {}

  /** Whether the reads so far have met an unreadable sector in this range of bytes. */
  hasUnreadable(from = 0, to = Infinity): boolean {
    for (const at of this.unreadableSectors) if (at < to && at + SECTOR_BYTES > from) return true;
    return false;
  }

  isUnreadableAt(position: number): boolean {
    return this.unreadableSectors.has(sectorAt(position));
  }

  async read(into: Buffer, position: number): Promise<number> {
    try {
      return (await this.file?.read(into, position)) ?? 0;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
    const length = Math.min(into.length, (await this.size()) - position);
    if (length <= 0) return 0;
    const half = Math.max(sectorAt(position + length / 2), sectorAt(position) + SECTOR_BYTES) - position;
    if (half < length) {
      const first = await this.read(into.subarray(0, half), position);
      return first + (await this.read(into.subarray(half, length), position + half));
    }
    this.unreadableSectors.add(sectorAt(position));
    into.fill(FILLER, 0, length);
    return length;
  }

  async size(): Promise<number> {
    return (await this.file?.size()) ?? 0;
  }

  async close(): Promise<void> {
    await this.file?.close();
  }
}

/** Opens a file that may be damaged or missing for the duration of `use`. */
export async function withSalvagedFile<T>(
  files: FileSystem,
  path: string,
  use: (file: SalvagedFile) => Promise<T>,
): Promise<T> {
  const file = new SalvagedFile(path, await files.open(path, 'read').catch(undefinedIfMissing));
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/** Reads up to `length` bytes of a file that may be damaged or missing. */
export function readSalvaged(files: FileSystem, path: string, position: number, length: number): Promise<Buffer> {
  return withSalvagedFile(files, path, async (file) =>
    readBytes(file, position, Math.max(0, Math.min(length, (await file.size()) - position))),
  );
}

function sectorAt(position: number): number {
  return Math.floor(position / SECTOR_BYTES) * SECTOR_BYTES;
}
