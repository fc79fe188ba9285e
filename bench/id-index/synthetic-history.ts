/** A history whose ids are computed from their row numbers, so that its index needs no runs on the disk. */
import { createHash } from 'node:crypto';
import { swapBytes } from '../../src/ledger/codecs/words';
import type { EventLog } from '../../src/platform/environment';
import { NodeFiles } from '../../src/platform/node-files';
import { IdHashes } from '../../src/row-store/id-hashes';
import { type IdIndex, indexInMemory } from '../../src/row-store/id-index';
import type { IdLevels } from '../../src/row-store/levels/id-levels';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import { IdTimes } from '../../src/row-store/levels/id-times';
import { endOf, LevelLayout, type LevelsFolder } from '../../src/row-store/levels/level-format';
import { LevelKeeper } from '../../src/row-store/levels/level-keeper';
import { writeSummary } from '../../src/row-store/levels/level-summary';
import { ShardBuilder } from '../../src/row-store/levels/shard-builder';
import { type RunHasher, writeShard } from '../../src/row-store/levels/shard-job';
import { PackedNames } from '../../src/row-store/packed-names';
import type { RunName } from '../../src/row-store/run-format';
import { replaceFile } from '../../src/platform/files';

export const SEED = 11;
export const RUN_ROWS = 2 ** 20;
const CHUNK_IDS = 1_024;
const FIRST_TIME_MS = Date.UTC(2026, 0, 1);
const ROWS_PER_MS = 8;

const fail = (fields: object, message: string): never => {
  throw new Error(message, { cause: fields });
};
const EVENTS: EventLog = { debug: () => undefined, info: () => undefined, warn: fail, error: fail };

function mix(x: number): number {
  x = Math.imul(x ^ (x >>> 16), 0x7feb352d);
  x = Math.imul(x ^ (x >>> 15), 0x846ca68b);
  return x ^ (x >>> 16);
}

const id = new Uint32Array(4);

/** Adds the id of a row. Every other row has a UUIDv7, and the rest have random bits, like the hash of a text id. */
export function addId(hashes: IdHashes, row: number, isUuidV7 = row % 2 === 0): void {
  for (let i = 0; i < 4; i++) id[i] = mix(mix(row) + Math.imul(i + 1, 0x9e3779b1));
  if (isUuidV7) {
    const time = FIRST_TIME_MS + Math.floor(row / ROWS_PER_MS);
    id[0] = swapBytes(Math.floor(time / 0x1_0000));
    id[1] = swapBytes(((time % 0x1_0000) << 16) | 0x7000 | (id[1]! & 0xfff));
    id[2] = (id[2]! & ~0xc0) | 0x80;
  }
  hashes.add(id, 0);
}

export function hashesOf(
  { first, count }: Pick<RunName, 'first' | 'count'>,
  into = new IdHashes(count, SEED),
): IdHashes {
  into.reset(count);
  for (let row = first; row < first + count; row++) addId(into, row);
  return into;
}

const hashRun: RunHasher = async (run, onRows) => {
  const chunk = new IdHashes(CHUNK_IDS, SEED);
  for (let first = run.first; first < endOf(run); first += CHUNK_IDS)
    onRows(hashesOf({ first, count: CHUNK_IDS }, chunk));
};

/** The index of one partition, as its IdStore keeps it. */
export class SyntheticIndex {
  readonly packed = new PackedNames();
  readonly memory: IdMemory;
  readonly keeper: LevelKeeper;
  readonly folder: LevelsFolder;
  levels!: IdLevels;
  indexList: IdIndex[] = [];
  rows = 0;
  writtenEntries = 0;

  constructor(directory: string, budgetBytes: number, rows: number) {
    this.folder = { files: new NodeFiles(), directory };
    this.memory = new IdMemory(budgetBytes);
    this.keeper = new LevelKeeper({
      folder: this.folder,
      seed: SEED,
      events: EVENTS,
      idMemory: this.memory,
      write: (job, signal) => {
        this.writtenEntries += job.level.count / 2 ** job.level.bits;
        return writeShard(this.folder, hashRun, job, signal);
      },
      onDamage: (error) => fail(error, error.message),
      onFlush: () => (this.indexList = this.indexList.filter(({ name }) => endOf(name) > this.levels.end)),
    });
    while (this.rows < rows) this.addName();
  }

  get recentFirst(): number {
    return this.indexList[0]?.name.first ?? this.rows;
  }

  async lookupsDone(): Promise<void> {
    // Nothing is looked up while the levels change.
  }

  /** Opens the levels and loads their filters, as a start does. */
  async open(): Promise<this> {
    this.levels = await this.keeper.open(this);
    for (const name of this.packed.values()) if (name.first >= this.levels.end) this.addRecentIndex(name);
    this.keeper.use(this);
    await this.keeper.idle();
    return this;
  }

  /** Adds a run, and waits for the background work that follows. */
  async addRun(): Promise<void> {
    this.addRecentIndex(this.addName());
    this.keeper.use(this);
    this.keeper.work();
    await this.keeper.idle();
  }

  /** Writes one level for all rows after the last level. Its hashes belong to no id, and are made in order to save time. */
  async writeRestAsLevel(first: number): Promise<void> {
    const { shardRows, pageBytes } = this.keeper.sizes;
    const count = this.rows - first;
    const bits = Math.max(0, Math.ceil(Math.log2(count / shardRows)));
    const { chain } = this.packed.at(this.packed.length - 1);
    const layout = new LevelLayout(this.folder, { first, count, chain, bits, pageBytes, seed: SEED });
    await this.folder.files.makeDirectory(layout.path);
    await writeSummary(this.folder, layout, { marks: [], times: new IdTimes(new Float64Array(0)) });
    const chunk = { count: CHUNK_IDS, first: new Int32Array(CHUNK_IDS), second: new Int32Array(CHUNK_IDS) };
    for (let shard = 0, at = 0; shard < layout.shards; shard++) {
      const builder = new ShardBuilder(layout, shard);
      for (; at < ((shard + 1) * count) / layout.shards; at += CHUNK_IDS) {
        for (let i = 0; i < CHUNK_IDS; i++) {
          chunk.first[i] = ((at + (CHUNK_IDS * (mix(at + i) >>> 0)) / 2 ** 32) / count) * 2 ** 32;
          chunk.second[i] = mix(~(at + i));
        }
        builder.addRows(chunk, first + at);
      }
      await replaceFile(this.folder.files, layout.shardPath(shard), Buffer.concat(builder.finish()));
    }
  }

  private addName(): RunName {
    const chain = createHash('sha256').update(String(this.rows)).digest('hex');
    const name = { first: this.rows, count: RUN_ROWS, chain, extras: 0 };
    this.packed.push(name);
    this.rows += RUN_ROWS;
    return name;
  }

  private addRecentIndex(name: RunName): void {
    this.indexList.push(indexInMemory(name, hashesOf(name)));
  }
}
