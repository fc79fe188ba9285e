import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let root: string;

/** Runs `statement` with a new stamp of the folder, and returns the parts that were current before it. */
function currentParts(statement = ''): string {
  const script = `
    import { BuildStamp } from '../../scripts/build/build-stamp.mjs';
    const stamp = new BuildStamp(process.argv[1]);
    process.stdout.write(['programs', 'types'].filter((part) => stamp.has(part)).join());
    ${statement}`;
  return execFileSync(process.execPath, ['--input-type=module', '-e', script, root], {
    cwd: __dirname,
    encoding: 'utf8',
  });
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ledger-stamp-'));
  for (const folder of ['src', 'dist']) mkdirSync(join(root, folder));
  for (const file of ['src/a.ts', 'dist/a.js', 'tsconfig.json']) writeFileSync(join(root, file), '1');
  expect(currentParts('stamp.write({ programs: true, types: true })')).toBe('');
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

test('a build stays current when only times change, and only for the parts that it made', () => {
  utimesSync(join(root, 'src/a.ts'), 1, 1);
  expect(currentParts('stamp.write({ programs: true, types: false })')).toBe('programs,types');
  expect(currentParts('stamp.remove()')).toBe('programs');
  expect(currentParts()).toBe('');
});

test.each<[string, () => void]>([
  ['a source changes', () => writeFileSync(join(root, 'src/a.ts'), '2')],
  ['a source is added', () => writeFileSync(join(root, 'src/b.ts'), '')],
  ['a setting changes', () => writeFileSync(join(root, 'tsconfig.json'), '2')],
  ['an output is removed', () => rmSync(join(root, 'dist/a.js'))],
])('a build is outdated when %s', (_what, change) => {
  change();
  expect(currentParts()).toBe('');
});
