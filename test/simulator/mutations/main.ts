import { mutationList, mutationNamed } from './all-mutations';
import { editorFor } from './mutation';
import { prove } from './prove';

/** Lists the planted bugs or looks for them, as the arguments say. @returns the exit status */
export async function main(argv: readonly string[], print: (text: string) => void, script: string): Promise<number> {
  if (!argv.includes('--list-mutations')) return prove(argv, script, print);
  print(mutationList());
  return 0;
}

/** What the loader does to each source for `--mutate`. @throws RangeError if no mutation has this name */
export function editorOf(name: string, root: string): (path: string, text: string) => string {
  return editorFor(mutationNamed(name), root);
}
