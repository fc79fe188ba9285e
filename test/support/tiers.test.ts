import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { durationsOf, END_TO_END, nameOf, quickFiles } from './tiers.cjs';
import { overBudget, RECORDED, slownessOf } from './time-budget.cjs';

const TESTS = join(__dirname, '..');
const pathOf = (name: string): string => join(TESTS, `${name}.test.ts`);
const all = readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.test.ts'))
  .map((path) => join(TESTS, path));
const quick: string[] = quickFiles(all);

test('the files that the tiers list exist', () => {
  expect(END_TO_END.filter((name) => !existsSync(pathOf(name)))).toEqual([]);
});

test.each([
  ['platform/backoff', true],
  ['ledger/hold-rules', true],
  ['integration/history', true],
  ['api/http/transfers', true],
  ['archive/restore-source', false],
  ['row-store/run-crashes', false],
  ['integration/restarts', false],
  ['projection/guards', false],
  ['deploy/services', false],
])('whether %s is in the quick tier: %s', (name, isQuick) => {
  expect([existsSync(pathOf(name)), quick.includes(pathOf(name))]).toEqual([true, isQuick]);
});

test('the quick tier does not depend on the order in which the files are found', () => {
  expect(quickFiles(all.toReversed())).toEqual(quick);
});

test('the recorded processor times are within the budget', () => {
  const recorded = all.map((path) => [nameOf(path), durationsOf(path).processor]);
  expect(overBudget(recorded, RECORDED)).toEqual([]);
});

test('the budget limits each file and their sum', () => {
  const files = (count: number, seconds: number) => Array.from({ length: count }, () => ['a/b', seconds]);
  expect(overBudget(files(130, 50), RECORDED)).toEqual([]);
  expect(overBudget(files(1, 150.1), RECORDED)).toEqual([expect.stringMatching(/^a\/b uses 151 .* may use 150;/)]);
  expect(overBudget(files(131, 50), RECORDED)).toEqual([expect.stringMatching(/^the whole suite uses 6550 /)]);
});

test('a slow machine is told apart from a few files that have become slow', () => {
  const files = (count: number, ratio: number) => Array.from({ length: count }, () => [10, 10 * ratio]);
  expect(slownessOf([...files(150, 1.5), ...files(50, 9)])).toBe(1.5);
  expect(slownessOf([...files(150, 1), ...files(50, 9)])).toBe(1);
  expect([files(99, 2), files(100, 0.5), files(100, 9)].map(slownessOf)).toEqual([1, 1, 2.5]);
});
