import { join } from 'node:path';
import { checkAt, type Pace, pacedFile, type ScrubPass } from '../log/repair/scrub';
import type { FileSystem } from '../platform/files';
import { withIdFile } from './cached-file';
import type { IdRun } from './id-run';
import { isCompressed } from './plain-view';
import type { SpilledRuns } from './spilled-runs';
import { namesWithoutFile } from './missing-files';
import { FileIndex } from './id-index';
import { indexFile, parseIndexFileName } from './index-format';
import { levelScrubPasses } from './levels/level-scrub';
import { asIdFileDamage, IdFileDamageError, runBytes, runFile, type RunName } from './run-format';
import type { RunFolder } from './run-writer';

interface IdFile {
  readonly name: string;
  readonly firstRow: number;
  readonly verify: (files: FileSystem, path: string, pace: Pace) => Promise<void>;
  /** A merge or a snapshot may have replaced the file since the pass began. */
  readonly isInUse: () => boolean;
}

/** The cost of listing one file, as a number of bytes read. */
const LISTING_BYTES = 512;
/** An upper bound for the size of the indexes. */
const INDEX_BYTES_PER_ROW = 20;

/** The scrub's passes over runs and indexes. Reading them all can take days, so a short pass looks for missing files. */
export function idScrubPasses(
  { files, directory }: RunFolder,
  spillStore: () => SpilledRuns,
  onDamage: (error: IdFileDamageError) => void,
): ScrubPass[] {
  async function check({ name, verify, isInUse }: IdFile, pace: Pace): Promise<void> {
    const path = join(directory, name);
    try {
      if (isInUse()) await verify(files, path, pace);
    } catch (error) {
      const damage = asIdFileDamage(error, path, 0);
      if (!(damage instanceof IdFileDamageError)) throw error;
      if (isInUse()) onDamage(damage);
    }
  }
  async function findMissing(pace: Pace): Promise<void> {
    const { runs } = spillStore();
    if (runs.length === 0) return;
    // A file that is written during the listing may not be in it. Its check then finds it intact.
    const indexes = new Set<string>();
    const onOtherFile = (file: string): void => void (parseIndexFileName(file) && indexes.add(file));
    for (const number of await namesWithoutFile({ files, directory }, runs.packed, runFile, onOtherFile))
      await check(fileOfRun(spillStore, runs.nameAt(number)), pace);
    for (const file of indexFiles(spillStore)) if (!indexes.has(file.name)) await check(file, pace);
    await pace((runs.length + indexFiles(spillStore).length) * LISTING_BYTES);
  }
  const passOver = (list: (store: typeof spillStore) => Iterable<IdFile>): ScrubPass =>
    function* (pace) {
      for (const file of list(spillStore)) yield checkAt(file.firstRow, () => check(file, pace));
    };
  const totalOfRuns = (bytesOf: (name: RunName) => number) => (): number =>
    spillStore()
      .runs.names()
      .reduce((sum, name) => sum + bytesOf(name), 0);
  const levels = levelScrubPasses(() => spillStore().levels, onDamage);
  const allIndexes: ScrubPass = function* (pace) {
    yield* levels.readAll(pace);
    yield* passOver(indexFiles)(pace);
  };
  return [
    (pace) => [() => findMissing(pace), ...levels.findMissing(pace)],
    Object.assign(passOver(runFiles), { bytes: totalOfRuns(runBytes) }),
    Object.assign(allIndexes, { bytes: totalOfRuns(({ count }) => count * INDEX_BYTES_PER_ROW) }),
  ];
}

/** A run counts with its plain size in both forms, because the size of the pass must follow from the names. */
async function scrubRun(run: IdRun, files: FileSystem, path: string, pace: Pace): Promise<void> {
  const size = await withIdFile(files, path, (file) => file.size());
  const wasCompressed = await withIdFile(files, path, isCompressed);
  const weight = runBytes(run.name) / Math.max(1, size);
  try {
    await run.scrub(pacedFile(files, path, (bytes) => pace(Math.round(bytes * weight))));
  } catch (error) {
    // A file that has replaced the run since the first read was verified when it was written.
    if (!(error instanceof IdFileDamageError) || (await withIdFile(files, path, isCompressed)) === wasCompressed)
      throw error;
  }
}

/** Yields the runs that exist when the iteration begins, so that a pass ends although runs are added. */
function* runFiles(spillStore: () => SpilledRuns): Generator<IdFile, void, undefined> {
  const { runs } = spillStore();
  for (const name of runs.names().take(runs.length)) yield fileOfRun(spillStore, name);
}

function fileOfRun(spillStore: () => SpilledRuns, name: RunName): IdFile {
  return {
    name: runFile(name),
    firstRow: name.first,
    verify: (...source) => scrubRun(spillStore().runNamed(name)!, ...source),
    isInUse: () => spillStore().runs.has(name),
  };
}

function indexFiles(spillStore: () => SpilledRuns): IdFile[] {
  return spillStore()
    .indexList.filter((index) => index instanceof FileIndex)
    .map((index): IdFile => ({
      name: indexFile(index.name),
      firstRow: index.name.first,
      verify: (...source) => index.verify(pacedFile(...source)),
      isInUse: () => spillStore().indexList.includes(index),
    }))
    .sort((a, b) => a.firstRow - b.firstRow);
}
