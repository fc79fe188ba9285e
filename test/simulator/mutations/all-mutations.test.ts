import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runInNewContext } from 'node:vm';
import { transformSync } from '@swc/core';
import ts from 'typescript';
import { ALL_MUTATIONS, mutationList, mutationNamed } from './all-mutations';
import { applyEdit, EditError, editorFor, type Mutation, SWITCH } from './mutation';
import { switchingEditor } from './switches';

const root = resolve(__dirname, '../../..');

/** Returns every source file that the mutation changes, compiled as the loader compiles it. */
function compiled(mutation: Mutation): string[] {
  const edit = switchingEditor(ts, [mutation], root);
  const files = new Set(mutation.edits.map(({ file }) => join(root, file)));
  return [...files].map((path) => {
    const text = readFileSync(path, 'utf8');
    const changed = edit(path, text);
    expect(changed).not.toBe(text);
    return transformSync(changed, { filename: path, jsc: { target: 'es2022', parser: { syntax: 'typescript' } } }).code;
  });
}

describe('the list of mutations', () => {
  test.each(ALL_MUTATIONS.map((mutation) => [mutation.name, mutation] as const))(
    '%s fits the sources and compiles',
    (_name, mutation) => {
      expect(mutation.edits.every(({ file }) => file.startsWith('src/') && existsSync(join(root, file)))).toBe(true);
      for (const code of compiled(mutation)) expect(code).not.toBe('');
    },
  );

  test('has a name, a source and a sentence for each, and no name twice', () => {
    expect(new Set(ALL_MUTATIONS.map(({ name }) => name)).size).toBe(ALL_MUTATIONS.length);
    for (const { name, source, breaks } of ALL_MUTATIONS) {
      expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/);
      expect(source).not.toBe('');
      expect(breaks).toMatch(/^[A-Z].*\.$/);
    }
  });

  test('is printed with every name and its effect', () => {
    const lines = mutationList().split('\n');
    expect(lines.filter((line) => /^\S/.test(line))).toEqual(ALL_MUTATIONS.map(({ name }) => name));
    expect(lines[1]).toContain(ALL_MUTATIONS[0]!.breaks);
  });

  test('refuses an unknown name', () => {
    expect(mutationNamed(ALL_MUTATIONS[0]!.name)).toBe(ALL_MUTATIONS[0]);
    expect(() => mutationNamed('no-such-bug')).toThrow('There is no mutation "no-such-bug"');
  });
});

describe('an edit', () => {
  const edit = { file: 'src/a.ts', original: 'a + b', replacement: 'a - b' };

  test('is applied once, at its fragment', () => {
    expect(applyEdit('return a + b;', edit)).toBe('return a - b;');
    const editor = editorFor({ name: 'x', source: 'x', breaks: 'X.', edits: [edit] }, '/root');
    expect(editor('/root/src/a.ts', 'return a + b;')).toBe('return a - b;');
    expect(editor('/root/src/b.ts', 'return a + b;')).toBe('return a + b;');
  });

  test('behind a switch takes effect only while its bug is active, and must be inside a function', () => {
    const editor = switchingEditor(ts, [{ name: 'x', source: 'x', breaks: 'X.', edits: [edit] }], '/root');
    const code = editor('/root/src/a.ts', 'function sum(a, b) { return a + b; } sum(5, 3);');
    expect(['x', 'y'].map((bug) => runInNewContext(code, { [SWITCH]: bug }))).toEqual([2, 8]);
    expect(() => editor('/root/src/a.ts', 'const sum = a + b;')).toThrow('outside a function');
  });

  test('is refused if the source no longer matches', () => {
    expect(() => applyEdit('return b + a;', edit)).toThrow(EditError);
    expect(() => applyEdit('a + b; a + b;', edit)).toThrow('holds this fragment 2 times');
  });
});
