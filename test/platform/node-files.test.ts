import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, symlinkSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeFiles } from '../../src/platform/node-files';
import { describeFileSystem, describeFullDisk } from '../support/file-system-contract';
import { reportSkipped } from '../support/optional-tests';
import { mountSmallDisk } from '../support/small-disk';
import { until } from '../support/until';

const made: string[] = [];
const smallDisk = mountSmallDisk(12 * 1024 * 1024);

function makeRoot(): string {
  const root = mkdtempSync(join(tmpdir(), 'node-files-'));
  made.push(root);
  return root;
}

afterAll(() => {
  for (const root of made) rmSync(root, { recursive: true });
  if (typeof smallDisk !== 'string') smallDisk.unmount();
});

describeFileSystem('NodeFiles', async () => ({ files: new NodeFiles(), root: makeRoot() }));

if (typeof smallDisk === 'string') reportSkipped('NodeFiles on a disk that fills up', smallDisk);
else describeFullDisk('NodeFiles', async () => ({ files: new NodeFiles(), root: smallDisk.path }));

test('files and folders are accessible only to their owner', async () => {
  const files = new NodeFiles();
  const folder = join(makeRoot(), 'data');
  await files.makeDirectory(folder);
  await (await files.open(join(folder, 'f'), 'create')).close();
  expect(statSync(folder).mode & 0o077).toBe(0);
  expect(statSync(join(folder, 'f')).mode & 0o077).toBe(0);
});

test("free space matches df, regardless of the file system's preferred transfer size", async () => {
  const root = typeof smallDisk === 'string' ? makeRoot() : smallDisk.path;
  const [, , , available] = execFileSync('df', ['-Pk', root], { encoding: 'utf8' }).trim().split('\n')[1].split(/\s+/);
  const free = await new NodeFiles().freeBytes(root);
  // Without a dedicated test disk, other processes write to the same disk, so the tolerance is larger.
  expect(Math.abs(free / 1024 - Number(available))).toBeLessThan(typeof smallDisk === 'string' ? 1 << 20 : 64);
});

test('a file is preallocated without writing, if the system supports that', async () => {
  const files = new NodeFiles();
  const path = join(makeRoot(), 'f');
  await (await files.open(path, 'create')).close();
  const isReserved = await files.reserve(path, 1 << 20);
  const { size, blocks } = statSync(path);
  expect({ size, hasRoom: blocks * 512 >= 1 << 20 }).toEqual({ size: isReserved ? 1 << 20 : 0, hasRoom: isReserved });
});

test('a moved folder is noticed at once, and another one in its place soon', async () => {
  const root = makeRoot();
  const files = new NodeFiles();
  for (const name of ['one', 'two']) {
    await files.makeDirectory(join(root, name));
    await (await files.open(join(root, name, 'f'), 'create')).close();
  }
  symlinkSync('one', join(root, 'link'));
  const file = await files.open(join(root, 'link', 'f'), 'update');
  expect(file.isStillAtPath()).toBe(true);
  await files.rename(join(root, 'one'), join(root, 'moved'));
  expect(file.isStillAtPath()).toBe(false);
  await files.rename(join(root, 'moved'), join(root, 'one'));
  expect(file.isStillAtPath()).toBe(true);
  unlinkSync(join(root, 'link'));
  symlinkSync('two', join(root, 'link'));
  await until('the new link is noticed', () => !file.isStillAtPath());
  await file.close();
});
