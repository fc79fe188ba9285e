import { join } from 'node:path';
import { checkAt, type Pace, pacedFile, type ScrubPass } from '../log/repair/scrub';
import { listIfExists, type ReadableFile } from '../platform/files';
import type { SpilledRuns } from './spilled-runs';
import { FileIndex } from './id-index';
import { indexFile } from './index-format';
import { asIdFileDamage, IdFileDamageError, runFile } from './run-format';
import type { RunFolder } from './run-writer';

interface IdFile {
  readonly name: string;
  readonly firstRow: number;
  readonly verify: (file: ReadableFile) => Promise<void>;
  /** A merge or a snapshot may have replaced the file since the pass began. */
  readonly isInUse: () => boolean;
}

/** The cost of listing one file, as a number of bytes read. */
const LISTING_BYTES = 512;

/** The scrub's passes over runs and indexes. Reading them all can take days, so a short pass looks for missing files. */
export function idScrubPasses(
  { files, directory }: RunFolder,
  spillStore: () => SpilledRuns,
  onDamage: (error: IdFileDamageError) => void,
): ScrubPass[] {
  async function check({ name, verify, isInUse }: IdFile, pace: Pace): Promise<void> {
    const path = join(directory, name);
    try {
      if (isInUse()) await verify(pacedFile(files, path, pace));
    } catch (error) {
      const damage = asIdFileDamage(error, path, 0);
      if (!(damage instanceof IdFileDamageError)) throw error;
      if (isInUse()) onDamage(damage);
    }
  }
  async function findMissing(pace: Pace): Promise<void> {
    const expected = [...runFiles(spillStore), ...indexFiles(spillStore)];
    if (expected.length === 0) return;
    const present = new Set(await listIfExists(files, directory));
    for (const file of expected) if (!present.has(file.name)) await check(file, pace);
    await pace(expected.length * LISTING_BYTES);
  }
  const passOver =
    (list: typeof runFiles): ScrubPass =>
    (pace) =>
      list(spillStore)
        .sort((a, b) => a.firstRow - b.firstRow)
        .map((file) => checkAt(file.firstRow, () => check(file, pace)));
  return [(pace) => [() => findMissing(pace)], passOver(runFiles), passOver(indexFiles)];
}

function runFiles(spillStore: () => SpilledRuns): IdFile[] {
  return spillStore().runs.map((run): IdFile => ({
    name: runFile(run.name),
    firstRow: run.name.first,
    verify: (file) => run.scrub(file),
    isInUse: () => spillStore().runNamed(run.name) !== undefined,
  }));
}

function indexFiles(spillStore: () => SpilledRuns): IdFile[] {
  return spillStore()
    .indexList.filter((index) => index instanceof FileIndex)
    .map((index): IdFile => ({
      name: indexFile(index.name),
      firstRow: index.name.first,
      verify: (file) => index.verify(file),
      isInUse: () => spillStore().indexList.includes(index),
    }));
}
