import { join } from 'node:path';

/** The global variable that names the active bug, if all bugs are planted at once. */
export const SWITCH = 'plantedBug';

/** A change to a function's body: a fragment that must occur exactly once in its file, and its replacement. */
export interface Edit {
  /** Path relative to the repository root. */
  readonly file: string;
  readonly original: string;
  readonly replacement: string;
}

/** A bug that is injected into the source text at load time, so it never appears in `src/` or in a build. */
export interface Mutation {
  readonly name: string;
  /** The rule that the bug breaks (as a section of Ongaro's dissertation), or a system that once shipped it. */
  readonly source: string;
  /** How the server misbehaves with this bug. */
  readonly breaks: string;
  readonly edits: readonly Edit[];
  /** Options for the runs that search for the bug. By default they have one partition and the usual length. */
  readonly runs?: readonly string[];
  /** If set, `./scripts/races` searches for the bug with these options, instead of the simulator. */
  readonly races?: readonly string[];
}

/** Thrown when an edit no longer matches its source file. The mutation must then be updated to match the source. */
export class EditError extends Error {
  override readonly name = 'EditError';
}

/**
 * @returns the source text with the edit applied
 * @throws EditError unless the fragment occurs exactly once
 */
export function applyEdit(text: string, edit: Edit): string {
  const pieces = text.split(edit.original);
  if (pieces.length === 2) return pieces.join(edit.replacement);
  throw new EditError(
    `${edit.file} holds this fragment ${pieces.length - 1} times, not once; bring the mutation in line with it:\n${edit.original}`,
  );
}

/**
 * Returns the transformation that the loader applies to each source file. It changes only the files that `mutation`
 * names.
 */
export function editorFor(mutation: Mutation, root: string): (path: string, text: string) => string {
  const edits = mutation.edits.map((edit) => ({ path: join(root, edit.file), edit }));
  return (path, text) =>
    edits.filter((one) => one.path === path).reduce((changed, { edit }) => applyEdit(changed, edit), text);
}
