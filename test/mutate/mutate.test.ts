import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { transformSync } from '@swc/core';
import { AMOUNT_SWEEPS } from './amount-sweeps';
import { mutantsOfGuard, readGuards } from './guard-table';
import { type JestResult } from './jest-process';
import { main } from './main';
import { runTrial, trialsOf, type Verdict } from './mutant-runs';
import { mutantsOf } from './mutants';
import { mutatedSource } from './mutated-source.cjs';
import { testsIn } from './related-tests';
import { SHARED_SWEEPS } from './line-sweeps';
import { linesOfDiff, ROOT } from './source-lines';
import { wrongVariablesIn } from './wrong-variables';

const FILE = 'src/example.ts';
const numbered = (file: string, text: string) => mutantsOf(file, text).map((mutant, number) => ({ ...mutant, number }));

test.each([
  ['if (a < b) pay();', ['true', 'false', 'a <= b', 'a >= b', ';']],
  ['while (a) b ||= c;', ['{ b ||= c; break; }', ';', 'b = c']],
  ['log.warn(a + b); log.commitTo(a);', [';']],
  ['const c = a && !b;', ['a || !b', 'a', '!b', '!!b']],
  ['const c = Math.min(a, b - 1);', ['Math.max(a, b - 1)', 'b + 1']],
  ["let c: true; assert(a < b); const d = 'x' + a, e = new Error(a + b);", []],
])('the mutants of %s', (code, replacements) => {
  expect(mutantsOf(FILE, code).map(({ replacement }) => replacement)).toEqual(replacements);
});

test('a wrong variable or field has the same type, has its value already, and is only read', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-mutate-'));
  const file = join(folder, 'example.ts');
  const code = `const LIMIT = 1n;
    export function f(rest: bigint, name: string, ends: { offset: number; handle: number; name: string }) {
      let shared = rest;
      shared -= LIMIT + shared;
      [shared] = [0n];
      const late = 2n;
      return [{ rest, late }, ends.offset, name.length];
    }`;
  writeFileSync(file, code);
  const mutants = wrongVariablesIn([file]);
  rmSync(folder, { recursive: true });
  expect(mutants.map(({ line, original, replacement }) => `${line}: ${original} → ${replacement}`)).toEqual([
    '4: shared → rest',
    '7: ends.offset → ends.handle',
  ]);
});

test('a switch acts as the replacement of its text, and notes only the code that runs', () => {
  const code = 'let total = 1; if (total > 0 || total < -5) total += 2 * 3; else total = 0 - 1;';
  const mutants = numbered(FILE, code);
  const [switched, $reached] = [mutatedSource(code, join(ROOT, FILE), mutants), [] as number[]];
  const totalOf = (text: string, $mutant?: number): unknown =>
    new Script(`${text} total`).runInNewContext({ $reached, $mutant });
  expect(totalOf(switched)).toBe(7);
  const missed = mutants.filter(({ number }) => !$reached[number]).map(({ original }) => original);
  expect([...new Set(missed)]).toEqual(['total < -5', 'total = 0 - 1;', '0 - 1']);
  for (const { number, start, end, replacement } of mutants)
    expect(totalOf(switched, number)).toBe(totalOf(code.slice(0, start) + replacement + code.slice(end)));
});

test('a mutant gets the cases that reach it, or the whole file if the shared set-up does', () => {
  const cases = [
    { file: 'a', millis: 1, reached: [1] },
    { file: 'a', index: 0, millis: 10, reached: [2] },
    { file: 'a', index: 1, millis: 100, reached: [] },
    { file: 'b', index: 0, millis: 50, reached: [1] },
  ];
  expect([1, 2, 3].map((number) => trialsOf(number, { cases, failures: [] }))).toEqual([
    [
      { file: 'b', indexes: [0], millis: 50, wholeMillis: 50 },
      { file: 'a', millis: 111, wholeMillis: 111 },
    ],
    [{ file: 'a', indexes: [0], millis: 11, wholeMillis: 111 }],
    [],
  ]);
});

test.each<[Verdict, JestResult[]]>([
  ['passed', [[]]],
  ['failed', ['crashed', []]],
  ['timed out', ['timed out', []]],
  ['passed', ['crashed', 'crashed', []]],
  ['unreliable', ['timed out', 'timed out', 'timed out', 'timed out']],
])('the verdict is "%s" if the runs with and without the mutant give %j', async (verdict, results) => {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-mutate-'));
  const runs = { folder, run: async () => results.shift()! };
  const trial = runTrial(runs, 1, { file: 'a', indexes: [0], millis: 1, wholeMillis: 2 });
  expect([await trial.finally(() => rmSync(folder, { recursive: true })), results]).toEqual([verdict, []]);
});

// A mutant that does not compile would fail every test.
test.each(['src/text/calendar.ts', 'src/books/import-files/statement/statement-audit.ts'])(
  'every mutant of %s compiles',
  (file) => {
    const text = readFileSync(join(ROOT, file), 'utf8');
    const mutants = numbered(file, text);
    expect(mutants.length).toBeGreaterThan(20);
    const mutated = mutatedSource(text, join(ROOT, file), mutants);
    expect(mutated).not.toBe(text);
    transformSync(mutated, { jsc: { target: 'es2022', parser: { syntax: 'typescript' } } });
  },
);

test('the table of guards has at most 20 files, and names functions and tests that exist', () => {
  const guards = readGuards();
  expect(guards.length).toBeLessThanOrEqual(20);
  expect(guards.flatMap(mutantsOfGuard).length).toBeGreaterThan(1_000);
  const named = [...guards, ...AMOUNT_SWEEPS, ...SHARED_SWEEPS].flatMap(({ tests }) => tests);
  const existing = testsIn('test');
  expect(named.filter((path) => !existing.includes(path))).toEqual([]);
});

test('one run of a test file tells the mutants of a guard that it kills from one that it cannot', async () => {
  let text = '';
  expect(await main(['--guards', 'consistent-cut'], (part) => (text += part))).toBe(0);
  expect(text).toMatch(/\n\d\d killed, 1 harmless, 0 survived/);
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
