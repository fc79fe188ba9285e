import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { END_TO_END, isQuick, SLOW_FILES } from './tiers.cjs';

const pathOf = (name: string): string => join(__dirname, '..', `${name}.test.ts`);

test('every file that the tiers name exists', () => {
  expect([...END_TO_END, ...SLOW_FILES].filter((name) => !existsSync(pathOf(name)))).toEqual([]);
});

test.each([
  ['log/batch', true],
  ['integration/history', true],
  ['integration/restarts', false],
  ['projection/guards', false],
  ['deploy/services', false],
])('whether %s is in the quick tier: %s', (name, quick) => {
  expect([existsSync(pathOf(name)), isQuick(pathOf(name))]).toEqual([true, quick]);
});
