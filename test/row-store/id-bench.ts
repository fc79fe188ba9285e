import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CHAIN_ROWS, chainStart } from '../../src/ledger/tables/row-chain';
import { Row, TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { NodeFiles } from '../../src/platform/node-files';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import type { SpilledRuns } from '../../src/row-store/spilled-runs';
import { IdStore, RUN_ROWS } from '../../src/row-store/id-store';
import { runBytes, runFile, type RunName } from '../../src/row-store/run-format';
import { writeIndex } from '../../src/row-store/index-writer';
import { writeRun } from '../../src/row-store/run-writer';
import type { Attachment } from '../../src/raft/snapshot';
import { recordedEvents } from '../node/recorded-events';

const SEED = 0x1d5;
const BATCH = 8_190;
const WORDS = 4;
const BATCHES = 60;
const HIT_BATCHES = 3;
const SINGLE_READS = 300;

/** Benchmark results for a given number of ids. Times are in nanoseconds unless stated otherwise. */
export interface IdFigures {
  readonly ids: number;
  readonly runs: number;
  readonly bytesInMemory: number;
  readonly bytesOnDisk: number;
  readonly indexes: number;
  readonly secondsToWrite: number;
  readonly secondsToMerge: number;
  readonly secondsToOpen: number;
  /** Lookup time per new id in a batch of 8,190, for random ids and for ids that begin with a timestamp. */
  readonly newRandom: number;
  readonly newTimed: number;
  readonly readsPerNewId: number;
  /** Lookup time per existing id in a batch of 8,190, in microseconds. */
  readonly knownMicros: number;
  /** Like `knownMicros`, but with the ids in their original order, as in a resent batch. */
  readonly knownInOrderMicros: number;
  /** Median time of a synchronous lookup of a single id, in microseconds. */
  readonly singleMicros: number;
}

/** Writes the words of id number `n`. They are deterministic and pseudo-random. */
function idWords(n: number, into: Uint32Array, at: number, salt = 0): void {
  let state = (Math.imul(n + 1, 0x9e3779b1) ^ salt) >>> 0;
  for (let i = 0; i < WORDS - 1; i++) {
    state = (Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x297a2d39 + i) >>> 0;
    into[at + i] = (state ^ (state >>> 12)) >>> 0;
  }
  into[at + 3] = n >>> 0;
}

/** Writes runs of generated rows directly, then looks up existing and new ids. */
export class IdBench {
  private readonly root = mkdtempSync(join(process.env['LEDGER_BENCH_DIR'] ?? tmpdir(), 'ledger-ids-'));
  private readonly folder = join(this.root, 'ids');
  private readonly files = new NodeFiles();
  private readonly idMemory = new IdMemory(1 << 30);

  constructor(
    private readonly ids: number,
    /** Bytes of extras per row. */
    private readonly textBytes: number,
    private readonly progress: (text: string) => void,
  ) {}

  async run(): Promise<IdFigures> {
    try {
      await this.files.makeDirectory(this.folder);
      const began = performance.now();
      const runs = await this.write();
      const secondsToWrite = seconds(began);
      const events = recordedEvents();
      const options = { files: this.files, directory: this.folder, seed: SEED, events, idMemory: this.idMemory };
      const store = await IdStore.open(options);
      const unmerged = await store.restore(runs);
      this.progress(`${unmerged.indexList.length} indexes are open`);
      const merging = performance.now();
      await store.mergeIndexes();
      const secondsToMerge = seconds(merging);
      const opened = performance.now();
      const spillStore = await store.restore(runs);
      await store.idle();
      const secondsToOpen = seconds(opened);
      const figures = await this.measure(spillStore);
      await store.stop();
      return { ...figures, secondsToWrite, secondsToMerge, secondsToOpen };
    } finally {
      rmSync(this.root, { recursive: true, force: true });
    }
  }

  private async write(): Promise<Attachment[]> {
    const folder = { files: this.files, directory: this.folder, seed: SEED };
    const unit = new Uint32Array(CHAIN_ROWS * TRANSFER_WORDS);
    const extras = new Uint8Array(CHAIN_ROWS * this.textBytes).fill(0x78);
    const names: RunName[] = [];
    let chainBefore = chainStart();
    for (let first = 0; first < this.ids; first += RUN_ROWS) {
      const written = await writeRun(folder, {
        first,
        count: RUN_ROWS,
        chainBefore,
        lengthsFrom: 0,
        unit: (row) => {
          for (let i = 0; i < CHAIN_ROWS; i++) {
            idWords(row + i, unit, i * TRANSFER_WORDS);
            unit[i * TRANSFER_WORDS + Row.EXTRAS] = this.textBytes;
          }
          return { words: unit, extras };
        },
      });
      await writeIndex(folder, written.name, written.hashes);
      chainBefore = Buffer.from(written.name.chain, 'hex');
      names.push(written.name);
      this.progress(`${first + RUN_ROWS} ids are written`);
    }
    return names.map((name) => ({ name: runFile(name), bytes: runBytes(name) }));
  }

  private async measure(
    spillStore: SpilledRuns,
  ): Promise<Omit<IdFigures, 'secondsToWrite' | 'secondsToMerge' | 'secondsToOpen'>> {
    const { rows, runs, levels, indexList } = spillStore;
    await nanosPerId(spillStore, BATCHES, (i, into, at) => idWords(rows + i, into, at));
    const before = { ...spillStore.counts };
    const newRandom = await nanosPerId(spillStore, BATCHES, (i, into, at) => idWords(2 * rows + i, into, at));
    const { candidates, lookups } = spillStore.counts;
    const newTimed = await nanosPerId(spillStore, BATCHES, timedId);
    const known = await nanosPerId(spillStore, HIT_BATCHES, (i, into, at) => idWords((i * 7_919_993) % rows, into, at));
    const inOrder = await nanosPerId(spillStore, HIT_BATCHES, (i, into, at) => idWords((i + 70_000) % rows, into, at));
    return {
      ids: rows,
      runs: runs.length,
      indexes: indexList.length + levels.active.length,
      bytesInMemory: this.idMemory.usedBytes,
      bytesOnDisk: this.bytesOnDisk(),
      newRandom,
      newTimed,
      readsPerNewId: (candidates - before.candidates) / (lookups - before.lookups),
      knownMicros: known / 1_000,
      knownInOrderMicros: inOrder / 1_000,
      singleMicros: this.single(spillStore, rows),
    };
  }

  private single(spillStore: SpilledRuns, rows: number): number {
    const id = new Uint32Array(WORDS);
    const times = Array.from({ length: SINGLE_READS }, (_, i) => {
      idWords((i * 104_729) % rows, id, 0);
      const began = performance.now();
      if (spillStore.findRows(id, 0).length !== 1) throw new Error('An id that was written is not found.');
      return performance.now() - began;
    });
    return (times.sort((a, b) => a - b)[SINGLE_READS / 2] as number) * 1_000;
  }

  private bytesOnDisk(): number {
    let bytes = 0;
    for (const entry of readdirSync(this.root, { recursive: true, withFileTypes: true }))
      if (entry.isFile()) bytes += statSync(join(entry.parentPath, entry.name)).size;
    return bytes;
  }
}

/** Writes a UUIDv7 of a time that no stored id has. */
function timedId(i: number, into: Uint32Array, at: number): void {
  idWords(i, into, at);
  into[at] = 0xffff_ff03;
  into[at + 1] = 0xff70_ffff;
  into[at + 2] = (into[at + 2]! & ~0xc0) | 0x80;
}

async function nanosPerId(
  spillStore: SpilledRuns,
  batches: number,
  idOf: (i: number, into: Uint32Array, at: number) => void,
): Promise<number> {
  const ids = new Uint32Array(BATCH * WORDS);
  let ms = 0;
  for (let batch = 0; batch < batches; batch++) {
    for (let i = 0; i < BATCH; i++) idOf(batch * BATCH + i, ids, i * WORDS);
    const began = performance.now();
    await spillStore.lookUp(ids);
    ms += performance.now() - began;
  }
  return (ms * 1e6) / (batches * BATCH);
}

function seconds(since: number): number {
  return (performance.now() - since) / 1_000;
}
