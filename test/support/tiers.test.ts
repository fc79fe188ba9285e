import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { CORE, END_TO_END, isUnitTest, quickFiles, secondsOf, shardFiles } from './tiers.cjs';

const TESTS = join(__dirname, '..');
const pathOf = (name: string): string => join(TESTS, `${name}.test.ts`);
const all = readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.test.ts'))
  .map((path) => join(TESTS, path));
const quick: string[] = quickFiles(all);
const shards: string[][] = [1, 2, 3].map((number) => shardFiles(all, number, 3));

test('the files that the tiers list exist', () => {
  expect([...END_TO_END, ...CORE].filter((name) => !existsSync(pathOf(name)))).toEqual([]);
});

test.each([
  ['platform/backoff', true],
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

test('the quick tier has every unit test of the core that takes less than 10 seconds', () => {
  const short = CORE.map(pathOf).filter((path) => isUnitTest(path) && secondsOf(path) < 10);
  expect(short).toContain(pathOf('ledger/hold-rules'));
  expect(short.filter((path) => !quick.includes(path))).toEqual([]);
});

test('the quick tier and the core are in every shard, and each other file is in exactly one', () => {
  const always = new Set([...quick, ...CORE.map(pathOf)]);
  const runsOf = (path: string): number => shards.filter((shard) => shard.includes(path)).length;
  expect(all.filter((path) => runsOf(path) !== (always.has(path) ? 3 : 1))).toEqual([]);
});

test('the shards are balanced, and do not depend on the order in which the files are found', () => {
  const totals = shards.map((shard) => shard.reduce((sum, path) => sum + secondsOf(path), 0));
  expect(Math.max(...totals) / Math.min(...totals)).toBeLessThan(1.05);
  expect(shardFiles(all.toReversed(), 2, 3)).toEqual(shards[1]);
});
