/** The summary of a level is a list of doubles: a checksum, the number of chain marks, these marks, and the time bounds. */
import { type ReadableFile, replaceFile } from '../../platform/files';
import { IdFileDamageError } from '../run-format';
import { IdTimes } from './id-times';
import { bytesOf, type LevelLayout, type LevelsFolder } from './level-format';

export interface LevelSummary {
  /**
   * The marks of the last runs up to the level's end. A start uses a snapshot, which may end before the level does. The
   * mark of the snapshot's last run then shows that the level belongs to its rows.
   */
  readonly marks: readonly number[];
  readonly times: IdTimes;
}

/** Far more runs than are written between two snapshots. */
export const MARKED_RUNS = 1_024;
const MAX_SUMMARY_BYTES = 32 << 20;

/** The first 52 bits of a hash of rows. */
export function markOf(chain: string): number {
  return Number.parseInt(chain.slice(0, 13), 16);
}

export function writeSummary({ files }: LevelsFolder, layout: LevelLayout, summary: LevelSummary): Promise<void> {
  const { marks, times } = summary;
  const numbers = new Float64Array(2 + marks.length + times.bounds.length);
  numbers.set([marks.length, ...marks], 1);
  numbers.set(times.bounds, 2 + marks.length);
  numbers[0] = layout.summaryChecksum(numbers.subarray(1));
  return replaceFile(files, layout.summaryPath, bytesOf(numbers));
}

/** Rejects with IdFileDamageError. */
export async function readSummary(file: ReadableFile, layout: LevelLayout): Promise<LevelSummary> {
  const numbers = new Float64Array(Math.floor(Math.min(await file.size(), MAX_SUMMARY_BYTES) / 8));
  await file.read(bytesOf(numbers), 0);
  if (numbers.length < 2 || numbers[0] !== layout.summaryChecksum(numbers.subarray(1)))
    throw new IdFileDamageError(file.path, 0, 'its checksum does not match');
  const timesAt = 2 + (numbers[1] as number);
  return { marks: [...numbers.subarray(2, timesAt)], times: new IdTimes(numbers.subarray(timesAt)) };
}
