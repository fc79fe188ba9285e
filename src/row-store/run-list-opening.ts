/** Checks the runs of a snapshot as far as a start can afford. The scrub and the first read of a run find any other damage. */
import { join } from 'node:path';
import { FIRST_NUMBER } from '../ledger/tables/first-number';
import type { Attachment } from '../raft/snapshot';
import { IdRun } from './id-run';
import { namesWithoutFile } from './missing-files';
import { PackedNames } from './packed-names';
import { IdFileDamageError, newerRunFormatError, parseRunFileName, runFile } from './run-format';
import { chainBefore, RunList } from './run-list';
import type { RunFolder } from './run-writer';

/** The headers of this many of the newest runs are read. An incomplete copy of the folder would most likely affect these. */
const CHECKED_RUNS = 16;

/** Throws if an attachment is not a run. */
export function packRunNames({ directory }: RunFolder, attachments: readonly Attachment[]): PackedNames {
  const names = new PackedNames(attachments.length);
  for (const { name: file } of attachments) {
    const name = parseRunFileName(file);
    if (!name) throw newerRunFormatError(join(directory, file));
    names.push(name);
  }
  return names;
}

/**
 * Rejects with IdFileDamageError if a run is missing, or if a header that is read is damaged.
 * @param isThorough whether the headers of all runs are read
 * @param withRepair repeats a read after it has repaired the damage that the read found
 */
export async function openRunList(
  folder: RunFolder,
  names: PackedNames,
  isThorough: boolean,
  withRepair: <T>(read: () => Promise<T>) => Promise<T>,
): Promise<RunList> {
  if (names.length === 0) return new RunList(folder, names);
  const gap = names.firstAt(0) === FIRST_NUMBER ? names.firstGap() : 0;
  if (gap >= 0) throw discontinuityError(folder, names, gap);
  const missing = new Set(await namesWithoutFile(folder, names));
  let lengthsFrom: number | undefined;
  for (let number = names.length - 1; number >= 0; number--) {
    const name = names.at(number);
    const isNew = isThorough || number >= names.length - CHECKED_RUNS;
    const givesLengths = name.extras > 0 && lengthsFrom === undefined;
    if (!isNew && !givesLengths && !missing.has(number)) continue;
    const { header } = await withRepair(() => checkRun(folder, names, number));
    if (givesLengths) lengthsFrom = header.lengthsFrom;
  }
  return new RunList(folder, names, lengthsFrom);
}

async function checkRun(folder: RunFolder, names: PackedNames, number: number): Promise<IdRun> {
  const run = await IdRun.open(folder, names.at(number));
  await run.close();
  if (run.header.chainBefore.equals(chainBefore(names, number))) return run;
  throw discontinuityError(folder, names, number);
}

function discontinuityError({ directory }: RunFolder, names: PackedNames, number: number): IdFileDamageError {
  const row = number === 0 ? FIRST_NUMBER : names.endAt(number - 1);
  const path = join(directory, runFile(names.at(number)));
  return new IdFileDamageError(path, 0, `it does not continue the rows before row ${row}`);
}
