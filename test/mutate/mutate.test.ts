import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { transformSync } from '@swc/core';
import { main } from './main';
import { mutantsOf } from './mutants';
import { mutatedSource } from './mutated-source.cjs';
import { linesOfDiff, ROOT } from './source-lines';

const FILE = 'src/example.ts';
const numbered = (file: string, text: string) => mutantsOf(file, text).map((mutant, number) => ({ ...mutant, number }));

test.each([
  ['if (a < b) pay();', ['true', 'false', 'a <= b', 'a >= b', ';']],
  ['const c = a && !b;', ['a || !b', 'a', '!b', '!!b']],
  ['const c = Math.min(a, b - 1);', ['Math.max(a, b - 1)', 'b + 1']],
  ["let c: true; assert(a < b); const d = 'x' + a, e = new Error(a + b);", []],
])('the mutants of %s', (code, replacements) => {
  expect(mutantsOf(FILE, code).map(({ replacement }) => replacement)).toEqual(replacements);
});

test('probes keep the result, and report only the code that runs', () => {
  const code = 'let total = 1; if (total > 0 || total < -5) total += 2 * 3; else total = 0 - 1; result(total);';
  const [mutants, lines, result] = [numbered(FILE, code), [] as string[], jest.fn()];
  new Script(mutatedSource(code, join(ROOT, FILE), { mutants, reachedFile: 'file' })).runInNewContext({
    result,
    require: () => ({ appendFileSync: (_: string, line: string) => lines.push(line) }),
    expect: { getState: () => ({ testPath: 'path' }) },
  });
  expect(result).toHaveBeenCalledWith(7);
  const missed = mutants.filter(({ number }) => !lines.includes(`${number} path\n`)).map(({ original }) => original);
  expect([...new Set(missed)]).toEqual(['total < -5', 'total = 0 - 1;', '0 - 1']);
});

// A mutant that does not compile would count as killed.
test.each(['src/text/calendar.ts', 'src/readers/statement/row-order.ts'])('every mutant of %s compiles', (file) => {
  const text = readFileSync(join(ROOT, file), 'utf8');
  const mutants = numbered(file, text);
  expect(mutants.length).toBeGreaterThan(20);
  for (const plan of [{ mutants, reachedFile: 'file' }, ...mutants.map((mutant) => ({ mutants: [mutant] }))]) {
    const mutated = mutatedSource(text, join(ROOT, file), plan);
    expect(mutated).not.toBe(text);
    transformSync(mutated, { jsc: { target: 'es2022', parser: { syntax: 'typescript' } } });
  }
});

test('a diff selects the added and changed lines', () => {
  const hunks = '@@ -1 +1 @@\n-a\n+b\n@@ -3,2 +2,0 @@\n-c\n-d\n@@ -7,0 +5,2 @@ function f() {\n+e\n+f\n';
  const selection = linesOfDiff(`diff --git a a\n--- a\n+++ a\n${hunks}diff --git b b\n--- b\n+++ /dev/null\n`);
  expect([...selection.keys()]).toEqual(['a']);
  expect([1, 2, 3, 4, 5, 6, 7].filter(selection.get('a')!)).toEqual([1, 5, 6]);
});

test('a seed repeats its sample, and the related tests include those that import the file', async () => {
  const list = async (seed: string) => {
    let text = '';
    const argv = ['--folder', 'src/text/time-zones.ts', '--mutants', '3', '--seed', seed, '--list'];
    expect(await main(argv, (part) => (text += part))).toBe(0);
    return text.slice(text.indexOf('\n'));
  };
  const first = await list('1');
  expect(first).toContain('test/accounting/calendar.test.ts');
  expect(first).not.toContain('test/log/');
  expect(await list('1')).toBe(first);
  expect(await list('2')).not.toBe(first);
});
