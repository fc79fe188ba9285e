import { ALL_MUTATIONS, mutationList, mutationNamed } from './all-mutations';
import { editorFor } from './mutation';
import { prove } from './prove';
import { switchingEditor } from './switches';

/**
 * Lists the planted bugs or searches for them, depending on the arguments.
 * @returns the exit status
 */
export async function main(argv: readonly string[], print: (text: string) => void, script: string): Promise<number> {
  if (!argv.includes('--list-mutations')) return prove(argv, script, print);
  print(mutationList());
  return 0;
}

/**
 * Returns the transformation that the loader applies to each source file for `--mutate`.
 * @throws RangeError if no mutation has this name
 */
export function editorOf(name: string, root: string): (path: string, text: string) => string {
  return editorFor(mutationNamed(name), root);
}

/** Returns the transformation that plants every bug behind a switch. */
export async function editorOfAll(root: string): Promise<(path: string, text: string) => string> {
  // The compiler takes long to load, and the other commands do not need it.
  const { default: compiler } = await import('typescript');
  return switchingEditor(compiler, ALL_MUTATIONS, root);
}
