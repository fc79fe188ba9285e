import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

const ROOT = join(__dirname, '..', '..');
/** The rules are an ES module, which jest cannot load from a test. */
const LINT = `
  import { Linter } from 'eslint';
  import { houseRules } from './scripts/lint/house-rules.mjs';
  const rules = Object.fromEntries(Object.keys(houseRules.rules).map((name) => ['house/' + name, 'error']));
  rules['house/max-lines-per-test-function'] = ['error', { max: 3 }];
  const config = { files: ['**/*.ts'], linterOptions: { noInlineConfig: true }, plugins: { house: houseRules }, rules };
  const found = JSON.parse(process.argv[1]).map(([path, text]) => new Linter().verify(text, config, path));
  console.log(JSON.stringify(found.map((all) => all.filter((m) => m.ruleId).map((m) => m.line + ' ' + m.ruleId))));
`;

const CASES: [path: string, text: string, found: string[]][] = [
  ['src/log/segment.ts', 'export const commonPrefix = waiters.skip(1);', []],
  ['src/utils/a.ts', '', ['1 house/no-vague-file-names']],
  ['src/log/log-helpers.ts', '', ['1 house/no-vague-file-names']],
  ['src/common.ts', '', ['1 house/no-vague-file-names']],
  ['src/log/Util.ts', '', ['1 house/no-vague-file-names']],
  ['a.ts', 'x = { ...{ a, b } }', ['1 house/no-packed-properties']],
  ['a.ts', 'x = [...[a, b], c]', ['1 house/no-packed-properties']],
  ['a.ts', 'x = [...[a, b].map(f), ...(c ? [d] : [])]', []],
  ['a.ts', 'fine\n// TODO: later', ['2 house/no-unfinished-work']],
  ['a.ts', 'fine\n/* FIXME */', ['2 house/no-unfinished-work']],
  ['a.ts', 'fine\n// eslint-disable-next-line', ['2 house/no-silenced-checks']],
  ['a.ts', 'fine\n/* eslint-disable */', ['2 house/no-silenced-checks']],
  ['a.ts', 'fine\n// @ts-ignore', ['2 house/no-silenced-checks']],
  ['a.ts', 'fine\n// @ts-expect-error', ['2 house/no-silenced-checks']],
  ['a.ts', 'fine\ntest.skip("x", () => {})', ['2 house/no-skipped-tests']],
  ['a.ts', 'fine\ntest.concurrent.skip.each([])("x", () => {})', ['2 house/no-skipped-tests']],
  ['a.ts', 'fine\ndescribe.only("x", () => {})', ['2 house/no-skipped-tests']],
  ['a.ts', 'fine\nxit("x", () => {})', ['2 house/no-skipped-tests']],
  ['a.ts', 'describe("x", () => {\ntest("y", () => {\n\n\n})})', ['2 house/max-lines-per-test-function']],
];

let results: string[][];

beforeAll(() => {
  const args = ['--input-type=module', '--eval', LINT, JSON.stringify(CASES)];
  results = JSON.parse(execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' }));
});

test.each(CASES.map(([path, text, found], index) => ({ path, text, found, index })))(
  'in $path with $text the lint rules report $found',
  ({ found, index }) => expect(results[index]).toEqual(found),
);
