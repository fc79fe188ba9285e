/** Reads the table of guards from the manual, and finds the mutants of the functions that it names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { type Mutant, mutantsOf } from './mutants';
import { ROOT } from './source-lines';

export const GUARDS_PAGE = 'docs/internals/guards.md';

/** The paths are relative to the repository's root. */
export interface Guard {
  readonly file: string;
  readonly functions: readonly string[];
  readonly tests: readonly string[];
}

export interface GuardMutant extends Mutant {
  /** Identifies the mutant within its file, wherever its function moves. */
  readonly key: string;
}

export function readGuards(): Guard[] {
  const lines = readFileSync(join(ROOT, GUARDS_PAGE), 'utf8').split('\n');
  const rows = lines.filter((line) => line.startsWith('|')).slice(2);
  return rows.map((row) => {
    const cells = row.split('|').slice(2, -1);
    const [files, functions, tests] = cells.map((cell) => [...cell.matchAll(/`(.+?)`/g)].map(([, name]) => name!));
    if (files?.length !== 1 || !functions?.length || !tests?.length)
      throw new Error(`A row of ${GUARDS_PAGE} needs one file, its functions and its tests: ${row}`);
    return { file: `src/${files[0]}`, functions, tests: tests.map((name) => `test/${name}.test.ts`) };
  });
}

function shortened(code: string): string {
  return code.replace(/\s+/g, ' ').replace(/^(.{35}).{10,}(.{35})$/, '$1…$2');
}

function functionsIn(file: string, text: string): ts.SignatureDeclaration[] {
  return ts
    .createSourceFile(file, text, ts.ScriptTarget.Latest, true)
    .statements.flatMap((node): readonly ts.Node[] => (ts.isClassDeclaration(node) ? node.members : [node]))
    .filter(ts.isFunctionLike);
}

function withKeys(name: string, mutants: readonly Mutant[]): GuardMutant[] {
  const keys = mutants.map(
    ({ original, replacement }) => `${name}: ${shortened(original)} → ${shortened(replacement)}`,
  );
  return mutants.map((mutant, at) => {
    const earlier = keys.slice(0, at).filter((key) => key === keys[at]).length;
    return { ...mutant, key: earlier === 0 ? keys[at]! : `${keys[at]} (${earlier + 1})` };
  });
}

/** Gives keys to all mutants of a file. Those outside its functions belong to `module`. */
export function mutantsWithKeys(file: string, mutants: readonly Mutant[]): GuardMutant[] {
  const declarations = functionsIn(file, readFileSync(join(ROOT, file), 'utf8'));
  const names = mutants.map(
    ({ start }) => declarations.find(({ pos, end }) => pos <= start && start < end)?.name?.getText() ?? 'module',
  );
  return [...new Set(names)].flatMap((name) =>
    withKeys(
      name,
      mutants.filter((_, at) => names[at] === name),
    ),
  );
}

export function mutantsOfGuard({ file, functions }: Guard): GuardMutant[] {
  const text = readFileSync(join(ROOT, file), 'utf8');
  const [declarations, mutants] = [functionsIn(file, text), mutantsOf(file, text)];
  return functions.flatMap((name) => {
    const named = declarations.filter((node) => node.name?.getText() === name);
    const own = mutants.filter(({ start }) => named.some(({ pos, end }) => pos <= start && start < end));
    if (own.length === 0) throw new Error(`${file} has no function ${name} to mutate. Update ${GUARDS_PAGE}.`);
    return withKeys(name, own);
  });
}
