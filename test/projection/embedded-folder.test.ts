import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs, { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { writePostgresFiles } from './postgres-files';

describe('the folder of the embedded Postgres', () => {
  let dir: string;
  const kept = () => join(dir, 'data', 'kept');
  const fill = (isShutDown = true) => {
    writePostgresFiles(join(dir, 'data'), isShutDown);
    writeFileSync(kept(), 'something');
  };

  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'ledger-folder-'));
  });

  afterEach(() => rmSync(dir, { recursive: true, force: true }));

  test('keeps its data after a clean close', async () => {
    const folder = await EmbeddedFolder.open(dir);
    fill();
    expect(await EmbeddedFolder.isClean(dir)).toBe(false);
    folder.closeCleanly();
    expect(await EmbeddedFolder.isClean(dir)).toBe(true);
    (await EmbeddedFolder.open(dir)).closeCleanly();
    expect(readFileSync(kept(), 'utf8')).toBe('something');
  });

  test.each([false, true])(
    'syncs its files unless it is temporary (%p), and keeps them either way',
    async (isTemporary) => {
      const folder = await EmbeddedFolder.open(dir, isTemporary);
      fill();
      const synced: number[] = [];
      const spy = jest.spyOn(fs, 'fsyncSync').mockImplementation((file) => void synced.push(fs.fstatSync(file).ino));
      folder.closeCleanly();
      spy.mockRestore();
      expect(synced.includes(fs.statSync(kept()).ino)).toBe(!isTemporary);
      (await EmbeddedFolder.open(dir, isTemporary)).release();
      expect(readFileSync(kept(), 'utf8')).toBe('something');
    },
  );

  test('starts empty only if its creation was interrupted', async () => {
    const folder = await EmbeddedFolder.open(dir);
    fill();
    folder.release();
    const again = await EmbeddedFolder.open(dir);
    expect(existsSync(kept())).toBe(false);
    fill();
    again.closeCleanly();
    for (let i = 0; i < 2; i++) (await EmbeddedFolder.open(dir)).release();
    expect(existsSync(kept())).toBe(true);
  });

  test.each([true, false])(
    'keeps data that was not shut down and has no checkpoint (marked clean: %p)',
    async (isMarked) => {
      fill(false);
      if (isMarked) writeFileSync(join(dir, 'clean'), 'closed cleanly, layout 1\n');
      for (let i = 0; i < 2; i++)
        await expect(EmbeddedFolder.open(dir)).rejects.toThrow('is damaged: it was not shut down');
      expect(existsSync(kept())).toBe(true);
    },
  );

  test('does not fill a lost file of its checkpoint with zeros', async () => {
    fill();
    (await EmbeddedFolder.open(dir)).release();
    rmSync(kept());
    await expect(EmbeddedFolder.open(dir)).rejects.toThrow('its last checkpoint cannot be restored');
    expect(existsSync(kept())).toBe(false);
  });

  test('belongs to one living process at a time', async () => {
    const holder = spawn(process.execPath, ['-e', 'setInterval(() => undefined, 1000)']);
    try {
      await once(holder, 'spawn');
      writeFileSync(join(dir, 'lock'), `${holder.pid} \n`);
      await expect(EmbeddedFolder.open(dir)).rejects.toThrow(`is in use by process ${holder.pid}`);
    } finally {
      holder.kill('SIGKILL');
      await once(holder, 'close');
    }
    (await EmbeddedFolder.open(dir)).release();
  });

  test('a lock that was copied from another folder does not hold', async () => {
    const folder = await EmbeddedFolder.open(dir);
    const id = readFileSync(join(dir, 'lock'), 'utf8').split(' ')[2];
    folder.release();
    writeFileSync(join(dir, 'lock'), `${process.ppid}  ${id}`);
    expect(await EmbeddedFolder.waitForRelease(dir, 0)).toBe(process.ppid);
    writeFileSync(join(dir, 'lock'), `${process.ppid}  1${id}`);
    (await EmbeddedFolder.open(dir)).release();
  });

  test('a lock is stale if it is empty or its pid has been reused', async () => {
    const [stale, never] = [`${process.ppid} 1\n`, ''];
    for (const text of process.platform === 'linux' ? [stale, never] : [never]) {
      writeFileSync(join(dir, 'lock'), text);
      (await EmbeddedFolder.open(dir)).release();
    }
    expect(existsSync(join(dir, 'lock'))).toBe(false);
  });

  test('keeps the rows of a database that was shut down, also without the marker', async () => {
    const first = await EmbeddedDatabase.open(dir);
    await first.script('CREATE SCHEMA ledger; CREATE UNLOGGED TABLE ledger.kept AS SELECT 42 AS n');
    await first.close();
    rmSync(join(dir, 'clean'));
    const second = await EmbeddedDatabase.open(dir);
    expect((await second.query('SELECT n FROM ledger.kept')).rows).toEqual([{ n: '42' }]);
    await second.close();
  });
});
