/** Compares a folder with the names of runs or pages, without keeping all its file names in memory. */
import { listWhere } from '../platform/files';
import type { PackedNames } from './packed-names';
import { runFile } from './run-format';
import type { RunFolder } from './run-writer';

/**
 * Returns the numbers of the names that have no file in a folder, in ascending order. Names that are added meanwhile are left
 * out. A folder that does not exist is empty.
 * @param fileOf returns the file of a name, which begins with the first number of its range
 */
export async function namesWithoutFile(
  { files, directory }: Pick<RunFolder, 'files' | 'directory'>,
  names: PackedNames,
  fileOf = runFile,
  onOtherFile: (file: string) => void = () => undefined,
): Promise<number[]> {
  const hasFile = new Uint8Array(names.length);
  const mark = (file: string): boolean => {
    const number = names.find(Number.parseInt(file, 10));
    if (number >= 0 && file === fileOf(names.at(number))) hasFile[number] = 1;
    else onOtherFile(file);
    return false;
  };
  if (await files.exists(directory)) await listWhere(files, directory, mark);
  return [...hasFile.keys().filter((number) => hasFile[number] === 0)];
}
