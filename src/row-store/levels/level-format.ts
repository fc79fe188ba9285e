/**
 * The format of a level, which indexes consecutive runs. A level is a folder with a summary, and with one file (a shard)
 * for each range of hashes. A shard has the planes of its filter, parity pages, and pages of entries. Nothing has a
 * header: all positions follow from the level's name, and every checksum covers that name. See
 * docs/internals/on-disk-layout.md.
 */
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { FileSystem } from '../../platform/files';
import { PLANES, planeWordsFor } from './ribbon-filter';

export interface LevelName {
  readonly first: number;
  readonly count: number;
  /** The hash of all rows up to the level's last one; see RunName. */
  readonly chain: string;
  /** The number of leading bits of an id's first hash that select its shard. */
  readonly bits: number;
  readonly pageBytes: number;
  /** The seed of the hashes, as an unsigned number. */
  readonly seed: number;
}

/** The folder that has the levels of one group. */
export interface LevelsFolder {
  readonly files: FileSystem;
  readonly directory: string;
}

/** An entry stores its row relative to the level's first one, in 40 bits. */
export const MAX_LEVEL_ROWS = 2 ** 40;
/** A page begins with its checksum and its number of entries. */
export const PAGE_HEADER_WORDS = 2;
/** The first hash; 24 bits of the second hash above the highest 8 bits of the row; the rest of the row. */
export const ENTRY_WORDS = 3;
/** At this load, three in a hundred pages are full, so that a lookup also reads the next one. */
const PAGE_LOAD = 0.9;
const MAX_PARITY_PAGES = 16;
const PAGES_PER_PARITY_PAGE = 256;
const MAX_BITS = 24;
const NAME_PATTERN = /^(\d+)-(\d+)-([0-9a-f]{64})-(\d+)-(\d+)-(\d+)$/;

export function levelsDirectory(runsDirectory: string): string {
  return `${runsDirectory}.levels`;
}

export function levelFolderName({ first, count, chain, bits, pageBytes, seed }: LevelName): string {
  return `${first}-${count}-${chain}-${bits}-${pageBytes}-${seed}`;
}

export function parseLevelFolderName(folder: string): LevelName | undefined {
  const [, first, count, chain, bits, pageBytes, seed] = NAME_PATTERN.exec(folder) ?? [];
  if (chain === undefined || Number(bits) > MAX_BITS || Number(count) === 0) return undefined;
  const sizes = { bits: Number(bits), pageBytes: Number(pageBytes) };
  return { first: Number(first), count: Number(count), chain, ...sizes, seed: Number(seed) };
}

export function endOf({ first, count }: Pick<LevelName, 'first' | 'count'>): number {
  return first + count;
}

export function shardOf(first: number, bits: number): number {
  return (first >>> 1) >>> (31 - bits);
}

/** Where a hash lies in its shard, from 0 to below 1. A double holds these 52 bits exactly. */
export function positionInShard(first: number, second: number, bits: number): number {
  return (((first << bits) >>> 0) + (((second >>> 4) & 0xf_ffff) * (1 << bits)) / 0x10_0000) / 0x1_0000_0000;
}

/** The paths, positions and checksums of a level's files. */
export class LevelLayout {
  readonly path: string;
  readonly shards: number;
  readonly pageWords: number;
  readonly pageEntries: number;
  /** A hash selects one of these pages. If that is full, the entry may be in the next one. The last page is never full. */
  readonly homePages: number;
  /** Parity page n is the XOR of the home pages whose numbers leave the remainder n. */
  readonly parityPages: number;
  readonly planeWords: number;
  /** The size of a plane together with the checksum that follows it. */
  readonly planeBytes: number;
  readonly parityPosition: number;
  private readonly nameChecksum: number;

  constructor(
    { directory }: Pick<LevelsFolder, 'directory'>,
    readonly name: LevelName,
  ) {
    this.path = join(directory, levelFolderName(name));
    this.shards = 2 ** name.bits;
    this.pageWords = name.pageBytes / 4;
    this.pageEntries = Math.floor((this.pageWords - PAGE_HEADER_WORDS) / ENTRY_WORDS);
    this.homePages = Math.ceil(name.count / this.shards / (PAGE_LOAD * this.pageEntries));
    this.parityPages = Math.min(MAX_PARITY_PAGES, Math.ceil(this.homePages / PAGES_PER_PARITY_PAGE));
    this.planeWords = planeWordsFor(name.count / this.shards);
    this.planeBytes = 4 * (this.planeWords + 1);
    this.parityPosition = Math.ceil((PLANES * this.planeBytes) / name.pageBytes) * name.pageBytes;
    this.nameChecksum = crc32(levelFolderName(name));
  }

  get summaryPath(): string {
    return join(this.path, 'ids.summary');
  }

  shardPath(shard: number): string {
    return join(this.path, `${shard}.pages`);
  }

  pagePosition(page: number): number {
    return this.parityPosition + (this.parityPages + page) * this.name.pageBytes;
  }

  pageChecksum(page: Uint32Array, shard: number, number: number): number {
    return this.checksum(page.subarray(1), shard, number);
  }

  planeChecksum(plane: Int32Array, shard: number, number: number): number {
    return this.checksum(plane.subarray(0, this.planeWords), shard, ~number) | 0;
  }

  summaryChecksum(numbers: Float64Array): number {
    return this.checksum(numbers, -1, 0);
  }

  private checksum(content: NodeJS.TypedArray, shard: number, number: number): number {
    place[0] = shard;
    place[1] = number;
    return crc32(content, crc32(place, this.nameChecksum));
  }
}

const place = new Int32Array(2);

export function parseShardFileName(file: string): number | undefined {
  return /^\d+\.pages$/.test(file) ? Number.parseInt(file, 10) : undefined;
}

/** Returns the same memory as a Buffer. Both the machine and the files are little-endian; see words.ts. */
export function bytesOf({ buffer, byteOffset, byteLength }: NodeJS.TypedArray): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
