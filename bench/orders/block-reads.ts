/** Measures the processor time of compressing a run, and of reading its blocks in both forms from the page cache. */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NodeFiles } from '../../src/platform/node-files';
import { compressedCopyPath, writeCompressedCopy } from '../../src/row-store/compressed-writer';
import { IdRun } from '../../src/row-store/id-run';
import { verifyRun } from '../../src/row-store/run-checks';
import { runsOnDisk } from '../../src/row-store/run-copies';
import { runBytes, runFile, type RunName } from '../../src/row-store/run-format';
import { withFile } from '../../src/platform/files';
import { markdownTable } from './markdown-table';

const ROUNDS = 5;
const READS_PER_ROUND = 2_000;
/** A prime that spreads the reads over the run. */
const ROW_STRIDE = 104_729;

const READS: Record<string, (run: IdRun, row: number) => unknown> = {
  'one block, synchronous': (run, row) => run.readBlockSync(row),
  'one block and its extras, synchronous': (run, row) => {
    const location = run.extrasIn(row, run.readBlockSync(row));
    return location && run.readExtrasSync(location);
  },
  'one block, asynchronous': (run, row) => run.readBlock(row),
  'one block and its extras, asynchronous': async (run, row) => {
    const location = run.extrasIn(row, await run.readBlock(row));
    return location && run.readExtras(location);
  },
};

/**
 * Resolves to the table.
 * @param path a run in either form
 * @param scratch a folder for its two copies
 */
export async function measureBlockReads(path: string, name: RunName, scratch: string): Promise<string> {
  const files = new NodeFiles();
  const bytes = await runsOnDisk(files, dirname(path)).read(name, 0, runBytes(name));
  const folders = ['plain', 'compressed'].map((form) => ({ files, directory: join(scratch, form), seed: 0 }));
  for (const { directory } of folders) {
    mkdirSync(directory);
    writeFileSync(join(directory, runFile(name)), bytes);
  }
  const { directory } = folders[1]!;
  const compression = await microsOf(() => writeCompressedCopy({ files, directory }, name));
  renameSync(compressedCopyPath(directory, name), join(directory, runFile(name)));
  const runs = await Promise.all(folders.map((folder) => IdRun.open(folder, name)));
  try {
    const known = await runs[0]!.recordChecksums();
    const rows = [['compressing and verifying one row', '', (compression / name.count).toFixed(2)]];
    for (const [what, read] of Object.entries(READS)) {
      const readAll = async (run: IdRun): Promise<void> => {
        for (let i = 0; i < READS_PER_ROUND; i++) await read(run, name.first + ((i * ROW_STRIDE) % name.count));
      };
      rows.push([
        what,
        ...(await medians(
          runs.map((run) => () => readAll(run)),
          READS_PER_ROUND,
        )),
      ]);
    }
    const scrubs = folders.map(
      (folder) => () =>
        withFile(files, join(folder.directory, runFile(name)), 'read', (file) => verifyRun(file, name, { known })),
    );
    rows.push(['scrubbing one row', ...(await medians(scrubs, name.count))]);
    return markdownTable(['processor time in µs', 'plain', 'compressed'], rows);
  } finally {
    for (const run of runs) await run.close();
  }
}

/** Runs the variants in alternating rounds, and returns the median time of each for one of its `items`. */
async function medians(variants: readonly (() => Promise<unknown>)[], items: number): Promise<string[]> {
  const times = variants.map((): number[] => []);
  for (let round = 0; round < ROUNDS; round++)
    for (const [i, variant] of variants.entries()) times[i]!.push((await microsOf(variant)) / items);
  return times.map((all) => all.sort((a, b) => a - b)[ROUNDS >> 1]!.toFixed(2));
}

async function microsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}
