import { cachedFile, readIdFileSync } from '../cached-file';
import type { IdHashes } from '../id-hashes';
import {
  bytesOf,
  ENTRY_WORDS,
  LevelLayout,
  type LevelName,
  type LevelsFolder,
  PAGE_HEADER_WORDS,
  positionInShard,
  shardOf,
} from './level-format';
import type { LevelSummary } from './level-summary';
import { equationOf, firstSlotOf, PLANES, satisfies } from './ribbon-filter';
import { relativeRowAt } from './shard-builder';
import { ShardFile } from './shard-file';

/** Ids are probed in blocks, and plane by plane without branches, so that the CPU can overlap their memory accesses. */
const PROBE_BLOCK_IDS = 256;
/** The places in the block of the ids that no plane has rejected yet. */
const remaining = new Int32Array(PROBE_BLOCK_IDS);
const shards = new Int32Array(PROBE_BLOCK_IDS);
const slots = new Int32Array(PROBE_BLOCK_IDS);
const equations = new Int32Array(PROBE_BLOCK_IDS);

/** Looks up ids in one level. Reads throw or reject with IdFileDamageError. */
export class IdLevel {
  readonly layout: LevelLayout;
  /** Undefined while its file is damaged. */
  summary: LevelSummary | undefined;
  /** The level answers for the shards from `fromShard` to below `toShard`. A merge moves these bounds. */
  fromShard = 0;
  toShard: number;
  /** The target of a merge answers for the first hashes below this one, even if they are in `fromShard`. */
  fromHash = 0;
  /** How many planes of single shards may be in memory. Each shard gets a plane before any gets another. */
  private allowedPlanes = 0;
  private loadedPlanes = 0;
  /** The planes in memory, by their number and their shard. */
  private readonly planes: (Int32Array | undefined)[][] = [];
  private readonly files = new Map<number, ShardFile>();

  constructor(
    private readonly folder: LevelsFolder,
    readonly name: LevelName,
  ) {
    this.layout = new LevelLayout(folder, name);
    this.toShard = this.layout.shards;
  }

  get liveShards(): number {
    return this.toShard - this.fromShard;
  }

  get toHash(): number {
    return this.toShard * 2 ** (32 - this.name.bits);
  }

  get filterBytes(): number {
    return this.loadedPlanes * this.layout.planeBytes;
  }

  /** Calls `onPassed` with the position in `hashes` of each id that the level may contain. */
  probe(hashes: IdHashes, onPassed: (id: number) => void): void {
    for (let from = 0; from < hashes.count; from += PROBE_BLOCK_IDS) {
      let count = this.selectIds(hashes, from, Math.min(PROBE_BLOCK_IDS, hashes.count - from));
      for (let plane = 0; plane < this.planes.length && count > 0; plane++)
        count = applyPlane(this.planes[plane]!, count);
      for (let i = 0; i < count; i++) onPassed(from + (remaining[i] as number));
    }
  }

  /** Returns the rows whose ids have these hashes. */
  async rowsOf(first: number, second: number): Promise<number[]> {
    const rows: number[] = [];
    const home = this.homePageOf(first, second);
    const file = this.fileOf(shardOf(first, this.name.bits));
    await file.readPages(home, home, (page) => this.search(page, first, second, rows));
    return rows;
  }

  rowsOfSync(first: number, second: number): number[] {
    const rows: number[] = [];
    const shard = this.fileOf(shardOf(first, this.name.bits));
    const page = new Uint32Array(this.layout.pageWords);
    for (let number = this.homePageOf(first, second); ; number++) {
      const position = this.layout.pagePosition(number);
      shard.check(page, number, readIdFileSync(this.folder.files, shard.file.path, bytesOf(page), position));
      this.search(page, first, second, rows);
      if (!shard.isFull(page)) return rows;
    }
  }

  /** Sets how many planes of single shards may be in memory, and drops the others. */
  allowPlanes(count: number): void {
    this.allowedPlanes = count;
    for (const [plane, byShard] of this.planes.entries()) {
      for (let shard = 0; shard < byShard.length; shard++) {
        if (!byShard[shard] || this.isAllowed(plane, shard)) continue;
        byShard[shard] = undefined;
        this.loadedPlanes -= 1;
      }
    }
    while (this.planes.length * this.liveShards >= count + this.liveShards && this.planes.pop());
  }

  /** Yields the shards for which this plane may be in memory, but is not. */
  *shardsLacking(plane: number): Generator<number, void, undefined> {
    for (let shard = this.fromShard; this.isAllowed(plane, shard); shard++)
      if (!this.planes[plane]?.[shard]) yield shard;
  }

  async loadPlane(plane: number, shard: number): Promise<void> {
    this.offerPlane(plane, shard, await this.readPlane(plane, shard));
  }

  readPlane(plane: number, shard: number): Promise<Int32Array> {
    return this.fileOf(shard).readPlane(plane);
  }

  /** Keeps the plane if it may be in memory. */
  offerPlane(plane: number, shard: number, words: Int32Array): void {
    if (!this.isAllowed(plane, shard) || this.planes[plane]?.[shard]) return;
    while (this.planes.length <= plane)
      this.planes.push(Array<Int32Array | undefined>(this.layout.shards).fill(undefined));
    this.planes[plane]![shard] = words;
    this.loadedPlanes += 1;
  }

  hasShard(shard: number): boolean {
    return shard >= this.fromShard && shard < this.toShard;
  }

  /** The next read opens the path again, which may then be a repaired file. */
  async closeShard(shard: number): Promise<void> {
    await this.files.get(shard)?.file.close();
  }

  async close(): Promise<void> {
    for (const shard of this.files.keys()) await this.closeShard(shard);
  }

  private isAllowed(plane: number, shard: number): boolean {
    const rank = plane * this.liveShards + shard - this.fromShard;
    return plane < PLANES && this.hasShard(shard) && rank < this.allowedPlanes;
  }

  private selectIds({ first, second, times, isUuidV7 }: IdHashes, from: number, ids: number): number {
    const { fromHash, toHash, summary } = this;
    const { bits } = this.name;
    const { planeWords } = this.layout;
    let count = 0;
    for (let i = 0; i < ids; i++) {
      const id = from + i;
      if (isUuidV7[id] === 1 && summary && !summary.times.has(times[id] as number)) continue;
      if ((first[id] as number) >>> 0 < fromHash || (first[id] as number) >>> 0 >= toHash) continue;
      shards[i] = shardOf(first[id] as number, bits);
      slots[i] = firstSlotOf(positionInShard(first[id] as number, second[id] as number, bits), planeWords);
      equations[i] = equationOf(first[id] as number, second[id] as number);
      remaining[count++] = i;
    }
    return count;
  }

  private homePageOf(first: number, second: number): number {
    return Math.floor(positionInShard(first, second, this.name.bits) * this.layout.homePages);
  }

  private search(page: Uint32Array, first: number, second: number, rows: number[]): void {
    const end = PAGE_HEADER_WORDS + ENTRY_WORDS * (page[1] as number);
    for (let at = PAGE_HEADER_WORDS; at < end; at += ENTRY_WORDS) {
      if (((page[at] as number) | 0) === first && (page[at + 1] as number) >>> 8 === (second & 0xff_ffff))
        rows.push(this.name.first + relativeRowAt(page, at));
    }
  }

  private fileOf(shard: number): ShardFile {
    return this.files.getOrInsertComputed(
      shard,
      () => new ShardFile(this.layout, shard, cachedFile(this.folder.files, this.layout.shardPath(shard))),
    );
  }
}

/** Removes the ids that a plane rejects from `remaining`, and returns how many are left. */
function applyPlane(byShard: readonly (Int32Array | undefined)[], count: number): number {
  let kept = 0;
  for (let at = 0; at < count; at++) {
    const i = remaining[at] as number;
    const plane = byShard[shards[i] as number];
    remaining[kept] = i;
    kept += plane === undefined ? 1 : satisfies(plane, slots[i] as number, equations[i] as number);
  }
  return kept;
}
