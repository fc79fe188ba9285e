import { join } from 'node:path';
import type ts from 'typescript';
import { applyEdit, type Edit, EditError, type Mutation, SWITCH } from './mutation';

type Compiler = typeof ts;

/**
 * Returns an editor that plants all these bugs at once, each behind the switch. One process can then search for every
 * bug, which saves loading and optimizing the sources for each (mutant schemata; Untch, Offutt and Harrold, 1993).
 * The editor throws EditError if a fragment is not inside a function's body.
 */
export function switchingEditor(
  compiler: Compiler,
  mutations: readonly Mutation[],
  root: string,
): (path: string, text: string) => string {
  return (path, text) => {
    const editsOf = ({ edits }: Mutation): Edit[] => edits.filter(({ file }) => join(root, file) === path);
    const here = mutations.filter((mutation) => editsOf(mutation).length > 0);
    if (here.length === 0) return text;
    const pieces = splitAtBodies(compiler, text);
    const switched = [...pieces];
    for (const mutation of here) {
      for (const [i, piece] of splitAtBodies(compiler, editsOf(mutation).reduce(applyEdit, text)).entries()) {
        if (piece === pieces[i]) continue;
        if (i % 2 === 0) throw new EditError(`${mutation.name} changes ${path} outside a function; move it into one.`);
        const isActive = `globalThis.${SWITCH} === '${mutation.name}'`;
        switched[i] = piece.startsWith('{')
          ? `{ if (${isActive}) ${piece} else ${switched[i]} }`
          : `${isActive} ? (${piece}) : (${switched[i]})`;
      }
    }
    return switched.join('');
  };
}

/** Splits a source so that the pieces with odd numbers are the bodies of the outermost functions. */
function splitAtBodies(compiler: Compiler, text: string): string[] {
  const source = compiler.createSourceFile('source.ts', text, compiler.ScriptTarget.Latest);
  const cuts = [0];
  const visit = (node: ts.Node): void => {
    const body = compiler.isFunctionLike(node) && 'body' in node ? node.body : undefined;
    if (body) cuts.push(body.getStart(source), body.end);
    else node.forEachChild(visit);
  };
  visit(source);
  return cuts.map((cut, i) => text.slice(cut, cuts[i + 1]));
}
