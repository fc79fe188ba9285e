import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeDirectorySync } from '../../src/platform/make-directory';

test('makes a directory with its parents, takes one that exists, and refuses a file', () => {
  const root = mkdtempSync(join(tmpdir(), 'ledger-directory-'));
  const path = join(root, 'a', 'b');
  makeDirectorySync(path);
  makeDirectorySync(path);
  expect(statSync(path).mode & 0o777).toBe(0o700);
  writeFileSync(join(root, 'file'), '');
  expect(() => makeDirectorySync(join(root, 'file'))).toThrow('EEXIST');
  rmSync(root, { recursive: true });
});

test('fails where the file system answers ENOENT although the parent exists', () => {
  expect(() => makeDirectorySync('/proc/self/none/data')).toThrow('mkdir');
});
