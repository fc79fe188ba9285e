import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const ROOT = join(__dirname, '..', '..');
const LONG_BODY = '  x();\n'.repeat(70);

const CASES: [path: string, text: string, found: string[]][] = [
  ['src/log/segment.ts', 'export const commonPrefix = waiters.skip(1);', []],
  ['src/utils/a.ts', 'fine();', ['1 house/no-vague-file-names']],
  ['src/log/log-helpers.ts', 'fine();', ['1 house/no-vague-file-names']],
  ['src/common.ts', 'fine();', ['1 house/no-vague-file-names']],
  ['src/log/Util.ts', 'fine();', ['1 house/no-vague-file-names']],
  ['test/*.ts', 'export const x = { ...{ a, b } }', ['1 house/no-packed-properties']],
  ['test/*.ts', 'export const x = [...[a, b], c]', ['1 house/no-packed-properties']],
  ['test/*.ts', 'export const x = [...[a, b].map(f), ...(c ? [d] : [])]', []],
  ['test/*.ts', 'fine();\n// TODO: later', ['2 house/no-unfinished-work']],
  ['test/*.ts', 'fine();\n/* FIXME */', ['2 house/no-unfinished-work']],
  ['test/*.ts', 'fine();\n// eslint-disable-next-line', ['2 house/no-silenced-checks']],
  ['test/*.ts', 'fine();\n/* eslint-disable */', ['2 house/no-silenced-checks']],
  ['test/*.ts', 'fine();\n// oxlint-disable-next-line', ['2 house/no-silenced-checks']],
  ['test/*.ts', 'fine();\n// @ts-ignore', ['2 house/no-silenced-checks']],
  ['test/*.ts', 'fine();\n// @ts-expect-error', ['2 house/no-silenced-checks']],
  ['test/*.ts', 'fine();\ntest.skip("x", () => {})', ['2 house/no-skipped-tests']],
  ['test/*.ts', 'fine();\ntest.concurrent.skip.each([])("x", () => {})', ['2 house/no-skipped-tests']],
  ['test/*.ts', 'fine();\ndescribe.only("x", () => {})', ['2 house/no-skipped-tests']],
  ['test/*.ts', 'fine();\nxit("x", () => {})', ['2 house/no-skipped-tests']],
  ['test/*.ts', `describe("x", () => {\ntest("y", () => {\n${LONG_BODY}})})`, ['2 house/max-lines-per-test-function']],
  ['src/*.ts', `export function f(): void {\n${LONG_BODY}}`, ['1 eslint/max-lines-per-function']],
  ['src/*.ts', 'export const x: any = 1;', ['1 typescript/no-explicit-any']],
  ['src/*.ts', 'async function pay(): Promise<void> {}\npay();', ['2 typescript/no-floating-promises']],
  ['test/*.ts', 'async function pay() {}\npay();', ['2 typescript/no-floating-promises']],
  ['src/*.ts', 'export const x = Temporal.Now;', ['1 eslint/no-restricted-globals']],
  ['src/*.ts', '/// <reference lib="esnext" />\nfine();', ['1 typescript/triple-slash-reference']],
  ['src/ledger/*.ts', 'export const x = Date.now();', ['1 eslint/no-restricted-globals']],
  ['src/ledger/*.ts', 'export const x = Math.random();', ['1 eslint/no-restricted-properties']],
  ['src/raft/core/*.ts', 'export { readFileSync } from "node:fs";', ['1 eslint/no-restricted-imports']],
  ['src/raft/core/*.ts', 'export const x = async () => await Promise.resolve();', ['1 house/no-await']],
];

const project = mkdtempSync(join(tmpdir(), 'ledger-lint-'));
const fileOf = (index: number): string => CASES[index]![0].replace('*', `case-${index}`);
let diagnostics: { filename: string; code: string; labels: { span: { line: number } }[] }[];

/** Lints a small project with the real configuration. */
beforeAll(() => {
  for (const path of ['oxlint.config.mjs', 'scripts/lint', 'tsconfig.json', 'test/tsconfig.json'])
    cpSync(join(ROOT, path), join(project, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(project, 'node_modules'));
  for (const [index, [, text]] of CASES.entries()) {
    mkdirSync(dirname(join(project, fileOf(index))), { recursive: true });
    writeFileSync(join(project, fileOf(index)), text);
  }
  const args = ['node_modules/oxlint/bin/oxlint', '--config=oxlint.config.mjs', '--format=json', 'src', 'test'];
  ({ diagnostics } = JSON.parse(spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' }).stdout));
});

afterAll(() => rmSync(project, { recursive: true }));

test.each(CASES.map(([path, text, found], index) => ({ path, text: JSON.stringify(text.slice(0, 60)), found, index })))(
  'in $path with $text the lint rules report $found',
  ({ found, index }) => {
    const reported = diagnostics
      .filter(({ filename, code }) => filename === fileOf(index) && !code.includes('no-unsafe-'))
      .map(({ code, labels }) => `${labels[0]?.span.line} ${code.replace(/\((.*)\)/, '/$1')}`);
    expect(reported).toEqual(found);
  },
);
