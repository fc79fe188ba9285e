import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { commandBlocks, NOT_RUN, READ_BY_TESTS, REPEATED_BY_TESTS } from './command-blocks';
import { read, ROOT } from './documents';
import { SESSIONS } from './sessions';

const names = [...commandBlocks().keys()];
const pageOf = (name: string) => name.split('#')[0]!;
const pathOf = (file: string) =>
  [`test/${file}.test.ts`, `test/${file}.ts`].find((path) => existsSync(join(ROOT, path)));
const listed = [
  ...SESSIONS.flatMap(({ steps }) => steps.map(({ block }) => block)),
  ...[READ_BY_TESTS, REPEATED_BY_TESTS, NOT_RUN].flatMap((table) => Object.values(table).flat()),
];

test('every block of commands is marked `sh run` or `sh http`, or is in sessions.ts or command-blocks.ts', () => {
  expect(names.filter((name) => !listed.includes(name) && !listed.includes(pageOf(name)))).toEqual([]);
});

test('the lists name only blocks and tests that exist', () => {
  expect(listed.filter((entry) => !names.some((name) => [name, pageOf(name)].includes(entry)))).toEqual([]);
  expect(Object.keys(REPEATED_BY_TESTS).filter((file) => pathOf(file) === undefined)).toEqual([]);
});

test.each(Object.entries(READ_BY_TESTS))('%s names the sections that it is said to run', (file, blocks) => {
  const source = read(pathOf(file)!);
  expect(blocks.filter((name) => !source.includes(name.replace(/^.*#| \d$/g, '')))).toEqual([]);
});
