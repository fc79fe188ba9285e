/** Runs `./scripts/bench id-index`, which compares the paged index of ids with the filters of release 0.7.0. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { CHAIN_ROWS, chainStart } from '../../src/ledger/tables/row-chain';
import { Row, TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { NodeFiles } from '../../src/platform/node-files';
import { collectGarbage } from '../../src/platform/tuning/collect-garbage';
import { runHasher } from '../../src/row-store/levels/shard-job';
import { writeRun } from '../../src/row-store/run-writer';
import {
  findKnownIds,
  median,
  newIdCosts,
  pagedLookUp,
  processorMicros,
  releasedFilters,
  releasedLookUp,
} from './lookups';
import { SEED, SyntheticIndex } from './synthetic-history';

const USAGE =
  'Usage: scripts/bench id-index [--bits 23 to 27]: indexes 2^bits ids, and then eight times as many. ' +
  'The default of 27 takes 18 GB in TMPDIR, or in LEDGER_BENCH_DIR.\n';
/** What an order of three transfers stores and looks up. */
const ORDER = { rows: 4.03, keys: 5, extrasBytesPerRow: 92 };
/** The index has different levels at each of these shares of the history. */
const STAGES = [6 / 8, 7 / 8, 1];
const STARTS = 5;

type Print = (line: string) => void;

export async function main(args: readonly string[], write: (text: string) => void): Promise<number> {
  const options = { bits: { type: 'string' } } as const;
  const { values, positionals } = parseArgs({ args: [...args], options, strict: false });
  const bits = Number(values.bits ?? 27);
  if (
    ![23, 24, 25, 26, 27].includes(bits) ||
    positionals.length > 0 ||
    Object.keys(values).some((key) => key !== 'bits')
  ) {
    write(USAGE);
    return 2;
  }
  const root = mkdtempSync(join(process.env['LEDGER_BENCH_DIR'] ?? tmpdir(), 'ledger-id-index-'));
  const [directory, rows] = [join(root, 'ids.levels'), 2 ** bits];
  const print: Print = (line) => write(`${line}\n`);
  try {
    print('All times are processor time, with the files in the page cache as far as they fit.');
    const upkeepMicros = (await grow(directory, rows, print)) + (await rereadMicros(root));
    await compareLookups(directory, rows, upkeepMicros, print);
    await compareStarts(directory, rows, print);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
  return 0;
}

/** Indexes the history run by run with 8 bits for each id. Returns the microseconds for each row. */
async function grow(directory: string, rows: number, print: Print): Promise<number> {
  const index = await new SyntheticIndex(directory, rows, 0).open();
  let micros = 0;
  for (const stage of STAGES) {
    const began = processorMicros();
    while (index.rows < stage * rows) await index.addRun();
    micros += processorMicros() - began;
    const reader = await new SyntheticIndex(directory, index.rows, index.rows).open();
    const [cost] = await newIdCosts([pagedLookUp(reader)], rows);
    const known = await findKnownIds(pagedLookUp(reader), index.rows);
    await close(reader);
    print(
      `${index.rows} ids in ${index.levels.active.length} levels, 8 bits each: a new id takes ${cost!.reads.toFixed(4)} ` +
        `reads, and all of ${known} known ids are found`,
    );
  }
  const indexed = index.levels.end;
  print(
    `levels take ${(bytesIn(directory) / indexed).toFixed(1)} bytes of disk for each row; each entry was written ` +
      `${(index.writtenEntries / indexed).toFixed(1)} times, in ${(micros / rows).toFixed(2)} µs altogether`,
  );
  await close(index);
  return micros / rows;
}

/** A node reads and verifies each row once more when it moves the row to a level. */
async function rereadMicros(directory: string): Promise<number> {
  const folder = { files: new NodeFiles(), directory, seed: SEED };
  const words = new Uint32Array(CHAIN_ROWS * TRANSFER_WORDS);
  for (let i = 0; i < CHAIN_ROWS; i++) words[i * TRANSFER_WORDS + Row.EXTRAS] = ORDER.extrasBytesPerRow;
  const unit = { words, extras: new Uint8Array(CHAIN_ROWS * ORDER.extrasBytesPerRow) };
  const source = { first: 0, count: 2 ** 19, chainBefore: chainStart(), lengthsFrom: 0, unit: () => unit };
  const { name } = await writeRun(folder, source);
  const began = processorMicros();
  await runHasher(folder)(name, () => undefined);
  return (processorMicros() - began) / name.count;
}

async function compareLookups(directory: string, rows: number, upkeepMicros: number, print: Print): Promise<void> {
  const filters = releasedFilters(rows);
  const indexes: SyntheticIndex[] = [];
  for (const bits of [16, 8]) indexes.push(await new SyntheticIndex(directory, (bits * rows) / 8, rows).open());
  const ways = [releasedLookUp(filters), ...indexes.map(pagedLookUp)];
  const [random, timed] = [await newIdCosts(ways, rows), await newIdCosts(ways, rows, true)];
  const releasedBits = (8 * filters.reduce((sum, { bytes }) => sum + bytes, 0)) / rows;
  const names = [
    `0.7.0, ${filters.length} indexes, ${releasedBits.toFixed(0)} bits`,
    'paged, 16 bits',
    'paged, 8 bits',
  ];
  print('\n| index | new random id | ratio | reads | new UUIDv7 | reads |\n| --- | ---: | ---: | ---: | ---: | ---: |');
  for (const [way, name] of names.entries()) {
    const [{ micros, reads }, uuid] = [random[way]!, timed[way]!];
    const ratio = (micros / random[0]!.micros).toFixed(2);
    const cells = [
      `${micros.toFixed(2)} µs`,
      ratio,
      reads.toFixed(5),
      `${uuid.micros.toFixed(2)} µs`,
      uuid.reads.toFixed(5),
    ];
    print(`| ${name} | ${cells.join(' | ')} |`);
  }
  print('');
  for (const [kind, costs] of [
    ['random ids', random],
    ['UUIDv7', timed],
  ] as const) {
    const added = ORDER.keys * (costs[2]!.micros - costs[0]!.micros) + ORDER.rows * upkeepMicros;
    print(
      `With 8 bits and ${kind}, an order costs at most ${added.toFixed(1)} µs more than in 0.7.0, whose own indexing is not ` +
        `subtracted. That is under 5 % if it costs over ${(20 * added).toFixed(0)} µs; see \`scripts/bench orders\`.`,
    );
  }
  for (const index of indexes) await close(index);
}

async function compareStarts(directory: string, rows: number, print: Print): Promise<void> {
  const writer = await new SyntheticIndex(directory, rows, rows).open();
  await writer.keeper.cover(writer.levels, rows);
  await close(writer);
  await new SyntheticIndex(directory, rows, 8 * rows).writeRestAsLevel(rows);
  const starts = [await measureStart(directory, rows, rows), await measureStart(directory, rows, 8 * rows)];
  print(`\nWith ${mebibytes(rows)} of --id-memory:\n`);
  print('| rows | memory | until the filters are loaded | reads for a new id |\n| ---: | ---: | ---: | ---: |');
  for (const [at, { bytes, millis, reads }] of starts.entries())
    print(`| ${rows * 8 ** at} | ${mebibytes(bytes)} | ${millis.toFixed(0)} ms | ${reads.toFixed(3)} |`);
}

async function measureStart(directory: string, budgetBytes: number, rows: number) {
  const inUse = (): number => {
    // The first collection only schedules the release of array buffers.
    collectGarbage();
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  };
  const start = async (isLast: boolean) => {
    const before = inUse();
    const index = new SyntheticIndex(directory, budgetBytes, rows);
    const began = processorMicros();
    await index.open();
    const figures = { millis: (processorMicros() - began) / 1_000, bytes: inUse() - before };
    const reads = isLast ? (await newIdCosts([pagedLookUp(index)], rows, false, 8))[0]!.reads : 0;
    await close(index);
    return { ...figures, reads };
  };
  const starts: Awaited<ReturnType<typeof start>>[] = [];
  for (let i = 1; i <= STARTS; i++) starts.push(await start(i === STARTS));
  const [millis, bytes] = (['millis', 'bytes'] as const).map((figure) => median(starts.map((one) => one[figure])));
  return { millis: millis!, bytes: bytes!, reads: starts.at(-1)!.reads };
}

async function close({ keeper, levels }: SyntheticIndex): Promise<void> {
  await keeper.stop();
  await levels.close();
}

function bytesIn(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}

function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
