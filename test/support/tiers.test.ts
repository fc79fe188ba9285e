import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { END_TO_END, isQuick, NIGHTLY_FILES } from './tiers.cjs';

const pathOf = (name: string): string => join(__dirname, '..', `${name}.test.ts`);

test('the files that the tiers list exist', () => {
  expect([...END_TO_END, ...NIGHTLY_FILES].filter((name) => !existsSync(pathOf(name)))).toEqual([]);
});

test.each([
  ['support/tiers', true],
  ['integration/history', true],
  ['api/http/transfers', true],
  ['archive/restore-source', false],
  ['ids/run-crashes', false],
  ['integration/restarts', false],
  ['projection/guards', false],
  ['deploy/services', false],
])('whether %s is in the quick tier: %s', (name, quick) => {
  expect([existsSync(pathOf(name)), isQuick(pathOf(name))]).toEqual([true, quick]);
});
