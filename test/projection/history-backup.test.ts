import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { backUpHistory, restoreHistory } from '../../src/projection/embedded/history-backup';
import { BackupError, readHistory, writeHistory } from '../../src/raft/backup';
import { ByteQueue } from '../../src/raft/backup/backup-reader';
import { writePostgresFiles } from './postgres-files';

const LARGE = Buffer.alloc(2_500_000, 'old rows');
let root: string;
let folder: EmbeddedFolder;
const queueOf = (bytes: Buffer) => new ByteQueue(Readable.from([bytes]));
const restore = (bytes: Buffer) => restoreHistory(queueOf(bytes), join(root, 'restored'));

function change(name: string, content: string | undefined): void {
  const path = join(folder.dataDir, name);
  folder.preserve(path, 0, Infinity);
  if (content === undefined) rmSync(path);
  else writeFileSync(path, content);
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'ledger-history-'));
  folder = await EmbeddedFolder.open(join(root, 'live'));
  writePostgresFiles(folder.dataDir);
  mkdirSync(join(folder.dataDir, 'empty'));
  for (const name of 'abc') writeFileSync(join(folder.dataDir, name), name);
  writeFileSync(join(folder.dataDir, 'large'), LARGE);
  folder.saveCheckpoint();
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

test.each(['open', 'closed'])(
  'a backup of an %s folder has its checkpoint, whatever the writer does',
  async (state) => {
    if (state === 'closed') folder.closeCleanly();
    else change('a', 'not saved');
    const backup = await backUpHistory(join(root, 'live'), { isLive: true });
    if (state === 'closed') folder = await EmbeddedFolder.open(join(root, 'live'));
    change('a', 'second');
    folder.saveCheckpoint();
    change('a', 'third');
    change('large', 'short');
    folder.closeCleanly();
    folder = await EmbeddedFolder.open(join(root, 'live'));
    change('b', 'lost in a crash');
    folder.release();
    folder = await EmbeddedFolder.open(join(root, 'live'));
    change('c', undefined);
    change('new', 'new');
    expect(await restore(await buffer(backup.bytes))).toEqual({ hasFiles: true });
    await backup.close();
    expect(existsSync(join(root, 'live/backup'))).toBe(false);
    const { dataDir, wasRolledBack } = await EmbeddedFolder.open(join(root, 'restored'));
    expect(wasRolledBack).toBe(true);
    expect(readdirSync(dataDir).sort().join()).toBe('PG_VERSION,a,b,c,empty,global,large,undo');
    expect([...'abc'].map((name) => readFileSync(join(dataDir, name), 'utf8'))).toEqual([...'abc']);
    expect(readFileSync(join(dataDir, 'large')).equals(LARGE)).toBe(true);
  },
);

test('a lost file is reported, and no folder is restored', async () => {
  rmSync(join(folder.dataDir, 'c'));
  const { bytes } = await backUpHistory(join(root, 'live'), { isLive: false });
  expect(await restore(await buffer(bytes))).toEqual({
    hasFiles: false,
    problem: expect.stringContaining('c is missing'),
  });
  expect(existsSync(join(root, 'restored'))).toBe(false);
});

test('a section is refused if it is cut off, has a changed byte, or names a file outside its folder', async () => {
  const sectionWith = (path: string) => buffer(writeHistory({ listing: [[path, 4]], pieces: [Buffer.from('rows')] }));
  const bytes = await sectionWith('table');
  expect(await readHistory(queueOf(bytes))).toEqual({ hasFiles: true });
  for (let at = 1; at < bytes.length; at++) {
    await expect(readHistory(queueOf(bytes.subarray(0, at)))).rejects.toThrow(BackupError);
    const changed = Buffer.from(bytes).fill(bytes[at]! ^ 1, at, at + 1);
    await expect(readHistory(queueOf(changed))).rejects.toThrow(BackupError);
  }
  for (const path of ['../table', '/table', 'a/../../table'])
    await expect(readHistory(queueOf(await sectionWith(path)))).rejects.toThrow(BackupError);
});
