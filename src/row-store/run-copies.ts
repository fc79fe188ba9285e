import { join } from 'node:path';
import { type FileSystem, listIfExists } from '../platform/files';
import { readSalvagedRun } from './plain-view';
import { parseRunFileName, runFile, type RunName } from './run-format';

/** A place that may have runs: this node's disk, a peer or the archive. Its bytes are not verified. */
export interface RunCopies {
  /** Names the place in messages. */
  readonly place: string;
  /** The runs that contain a row. They can begin elsewhere than this node's, if another version has written them. */
  runsWith(row: number): Promise<readonly RunName[]>;
  /** Reads at least `length` bytes of the plain form, or as many as the place has. */
  read(name: RunName, position: number, length: number): Promise<Buffer>;
}

/** An operator, or version 0.3 and earlier, gives a damaged run this suffix. Its intact blocks are still used. */
const QUARANTINE_SUFFIX = '.damaged';

/** The runs in a folder, however damaged they are. The group need not be open. */
export function runsOnDisk(files: FileSystem, directory: string): RunCopies {
  return {
    place: 'this node',
    async runsWith(row) {
      return runsWithRow(
        (await listIfExists(files, directory)).map((file) => file.replace(QUARANTINE_SUFFIX, '')),
        row,
      );
    },
    async read(name, position, length) {
      const path = join(directory, runFile(name));
      const found = (await files.exists(path)) ? path : path + QUARANTINE_SUFFIX;
      return readSalvagedRun(files, found, name, position, length);
    },
  };
}

export function runsWithRow(fileNames: readonly string[], row: number): RunName[] {
  return fileNames
    .flatMap((file) => parseRunFileName(file) ?? [])
    .filter(({ first, count }) => first <= row && row < first + count);
}
