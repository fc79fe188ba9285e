import { mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { CHAIN_ROWS, chainStart } from '../../src/ledger/tables/row-chain';
import { extrasBytes, Row, TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { NodeFiles } from '../../src/platform/node-files';
import { sha256 } from '../../src/proof/merkle-tree';
import { FileIndex } from '../../src/row-store/id-index';
import { IdHashes } from '../../src/row-store/id-hashes';
import { indexFile } from '../../src/row-store/index-format';
import { IdLevel } from '../../src/row-store/levels/id-level';
import { IdFileDamageError, parseRunFileName, runFile, type RunName } from '../../src/row-store/run-format';
import { type WrittenIndex, type RunMaker, InThreadRunMaker, levelsFolderOf } from '../../src/row-store/run-maker';
import { RunThread } from '../../src/row-store/run-thread';
import type { RunRows, RunSource } from '../../src/row-store/run-writer';
import { SeededRandom } from '../support/seeded-random';
import { countTransferredBuffers } from '../support/transferred-buffers';

/** The worker thread runs the compiled code, so this test needs a build. */
const ENTRY = resolve(__dirname, '../../dist/row-store/run-thread-main.js');
const SEED = 77;
/** More rows than are sent to the thread in one chunk, and not a multiple of the chunk size. */
const ROWS = 300 * CHAIN_ROWS;

const random = new SeededRandom(4);
const words = Uint32Array.from({ length: 4 * ROWS * TRANSFER_WORDS }, () => random.below(2 ** 32));
/** The extras are large enough that a chunk reaches its limit for extras before its limit for rows. */
for (let row = 0; row < 4 * ROWS; row++) words[row * TRANSFER_WORDS + Row.EXTRAS] = random.below(2) * random.below(300);
const anyBytes = Uint8Array.from({ length: 2 ** 16 }, () => random.below(256));
const files = new NodeFiles();
const folders: string[] = [];

function folder(): { directory: string; seed: number; files: NodeFiles } {
  const directory = mkdtempSync(join(tmpdir(), 'run-thread-'));
  folders.push(directory);
  return { directory, seed: SEED, files };
}

afterAll(() => {
  for (const directory of folders) rmSync(directory, { recursive: true });
});

function source(first: number, chainBefore: Buffer): RunSource {
  return {
    first,
    count: ROWS,
    chainBefore,
    lengthsFrom: 0,
    unit: unitOf,
  };
}

function unitOf(row: number): RunRows {
  const unit = words.subarray(row * TRANSFER_WORDS, (row + CHAIN_ROWS) * TRANSFER_WORDS);
  const from = row % 1_000;
  return { words: unit, extras: anyBytes.subarray(from, from + extrasBytes(unit, 0, row, CHAIN_ROWS, 0)) };
}

async function fourRuns(maker: RunMaker): Promise<WrittenIndex[]> {
  const made: WrittenIndex[] = [];
  let chain = chainStart();
  for (let run = 0; run < 4; run++) {
    made.push(await maker.write(source(run * ROWS, chain)));
    chain = Buffer.from(made[run]!.name.chain, 'hex');
  }
  return made;
}

async function opened(at: ReturnType<typeof folder>, names: readonly RunName[]): Promise<FileIndex[]> {
  return Promise.all(names.map(async (name) => (await FileIndex.open(at, name))!));
}

/** Probes the filter with 1,000 ids from across the runs and 1,000 other ids, and returns the candidates as text. */
function probeResults({ filter }: WrittenIndex): string {
  const hashes = new IdHashes(2_000, SEED);
  for (let i = 0; i < 1_000; i++) hashes.add(words, i * 76 * TRANSFER_WORDS);
  for (let i = 0; i < 1_000; i++) hashes.add(words, i * 76 * TRANSFER_WORDS + 5);
  const maybe: number[] = [];
  filter.probe(hashes, (id, place) => maybe.push(id, place));
  return maybe.join(' ');
}

async function close(indexes: readonly FileIndex[]): Promise<void> {
  for (const index of indexes) await index.close();
}

test('a worker thread writes the same bytes and filters as the main thread', async () => {
  const [here, there] = [folder(), folder()];
  const makers = [new InThreadRunMaker(here), new RunThread(there, ENTRY)];
  const [own, theirs] = [await fourRuns(makers[0]!), await fourRuns(makers[1]!)];
  expect(theirs.map(({ name }) => name)).toEqual(own.map(({ name }) => name));
  const names = own.map(({ name }) => name);
  const merged = await Promise.all(
    [here, there].map(async (at, i) => {
      const indexes = await opened(at, names);
      const made = await makers[i]!.merge(indexes);
      await close(indexes);
      return made;
    }),
  );
  for (const file of [...names.map(runFile), ...[...names, merged[0]!.name].map(indexFile)]) {
    expect(readFileSync(join(there.directory, file)).equals(readFileSync(join(here.directory, file)))).toBe(true);
  }
  for (const [a, b] of [...own, merged[0]!].map((made, i) => [made, [...theirs, merged[1]!][i]!] as const)) {
    expect(probeResults(a).split(' ').length).toBeGreaterThan(400);
    expect(probeResults(b)).toBe(probeResults(a));
  }
  await makers[1]!.close();
}, 120_000);

test('the main thread transfers no buffer to the worker', async () => {
  const thread = new RunThread(folder(), ENTRY);
  const { result, transferred } = await countTransferredBuffers(() => thread.write(source(0, chainStart())));
  await thread.close();
  expect({ rows: result.name.count, transferred }).toEqual({ rows: ROWS, transferred: 0 });
}, 120_000);

test('a running worker also computes hashes, and finishes an open stream before it is stopped', async () => {
  const thread = new RunThread(folder(), ENTRY);
  expect(thread.hasher).toBeUndefined();
  await thread.write(source(0, chainStart()));
  const bytes = Buffer.from(words.buffer);
  const stream = thread.hasher!.openStream()!;
  const closing = thread.close();
  expect(thread.hasher).toBeUndefined();
  await stream.update(bytes);
  expect(await stream.digest()).toEqual(sha256(bytes));
  stream.close();
  await closing;
}, 120_000);

test('an error in the worker is reported as usual, and the worker continues', async () => {
  const at = folder();
  const thread = new RunThread(at, ENTRY);
  const nowhere = new RunThread({ directory: join(at.directory, 'missing'), seed: SEED }, ENTRY);
  await expect(nowhere.write(source(0, chainStart()))).rejects.toMatchObject({
    name: 'FileSystemError',
    code: 'ENOENT',
  });
  await nowhere.close();
  const made = await fourRuns(thread);
  const indexes = await opened(
    at,
    made.map(({ name }) => name),
  );
  const damaged = join(at.directory, indexFile(made[2]!.name));
  truncateSync(damaged, 5_000);
  const failure: unknown = await thread.merge(indexes).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(IdFileDamageError);
  expect((failure as IdFileDamageError).file).toBe(damaged);
  await close(indexes);
  expect((await thread.write(source(0, chainStart()))).name).toEqual(made[0]!.name);
  await thread.close();
}, 120_000);

test('a worker that exits fails its job, and the next run gets a new worker', async () => {
  const at = folder();
  const thread = new RunThread(at, ENTRY);
  let handedOver = 0;
  const slow: RunSource = {
    ...source(0, chainStart()),
    unit: (row) => {
      // Stop the thread in the middle of the write, as if it had crashed.
      if (++handedOver === 150) void thread.close();
      return unitOf(row);
    },
  };
  await expect(thread.write(slow)).rejects.toThrow('has ended: it was stopped');
  const made = await thread.write(source(0, chainStart()));
  expect(made.name.count).toBe(ROWS);
  await expect(Promise.all([thread.write(slow), thread.write(slow)])).rejects.toThrow('is busy');
  await thread.close();
}, 120_000);

test('a shard is written in another thread while a run is, and its damaged source is reported', async () => {
  const where = folder();
  const thread = new RunThread(where, ENTRY);
  const { name } = await thread.write(source(0, chainStart()));
  const runs = (await files.list(where.directory)).flatMap((file) => parseRunFileName(file) ?? []);
  const level = { first: 0, count: ROWS, chain: name.chain, bits: 0, pageBytes: 4_096, seed: SEED };
  const job = { level, shard: 0, from: { runs }, marks: [] };
  const levels = levelsFolderOf(where);
  folders.push(levels.directory);
  await Promise.all([thread.writeShard(job), thread.write(source(ROWS, Buffer.from(name.chain, 'hex')))]);
  const { first, second } = new IdHashes(1, SEED).addAll(words.subarray(9 * TRANSFER_WORDS, 9 * TRANSFER_WORDS + 4));
  expect(new IdLevel(levels, level).rowsOfSync(first[0]!, second[0]!)).toEqual([9]);

  const stop = new AbortController();
  const stopped = thread.writeShard(job, stop.signal);
  stop.abort(new Error('stopped'));
  await expect(stopped).rejects.toThrow('stopped');
  await files.unlink(join(where.directory, runFile(runs[0]!)));
  await expect(thread.writeShard(job)).rejects.toBeInstanceOf(IdFileDamageError);
  await thread.close();
});
