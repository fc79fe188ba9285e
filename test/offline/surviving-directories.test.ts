import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { interruptedCommand } from '../../src/node/data/replacement-marks';
import { DirectorySource } from '../../src/offline/directory-source';
import { directorySwap } from '../../src/offline/directory-swap';
import { withDirectoryLock } from '../../src/offline/locked-directory';
import { recover } from '../../src/offline/recover';
import { restore } from '../../src/offline/restore';
import { NodeFiles } from '../../src/platform/node-files';
import { LevelStableStore } from '../../src/raft/stable';
import { refusedRecords } from '../group/storage-crash-kit';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { testUnless } from '../support/optional-tests';
import { mountSmallDisk } from '../support/small-disk';
import { CrashingProcess } from './crashing-process';
import { fingerprint, RECORDS, smallDirectory } from './small-directory';

const files = new NodeFiles();
const silent = { onFinding: () => undefined, onProgress: () => undefined };
const recoverFrom = (dataDir: string, ...partitionsFrom: string[]) =>
  recover({ dataDir, partitionsFrom, files, ...silent, confirm: async () => true });

/** A directory whose log has one entry of one record for each of the given terms. */
async function survivor(terms: readonly number[]): Promise<string> {
  const dataDir = join(scratchFolder(), 'data');
  await smallDirectory(
    dataDir,
    terms.map((term) => ({ ...refusedRecords(1, 300), term })),
  );
  return dataDir;
}

function damageFirstEntry(dataDir: string): void {
  const path = join(dataDir, 'groups/0/log/00000000000000000001.log');
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.fill(7, 400, 420));
}

describe('recover with several survivors', () => {
  test('prefers a newer term to a longer log, and leaves the other directory as it is', async () => {
    const [longer, newer] = [await survivor([1, 1, 1]), await survivor([1, 2])];
    const before = fingerprint(newer);
    const result = await recoverFrom(longer, newer, longer);
    expect(result?.logs).toMatchObject([
      { group: 0, chosen: { dataDir: newer, term: 2, index: 2 }, others: [{ dataDir: longer, term: 1, index: 3 }] },
    ]);
    expect(result?.verified).toMatchObject({ clean: true, records: 2 });
    expect(fingerprint(newer)).toBe(before);
  });

  test('refuses to discard a newer log that is damaged, but takes an intact log that is as new', async () => {
    const [older, damaged, intact] = [await survivor([1]), await survivor([1, 1, 1]), await survivor([1, 1, 1])];
    damageFirstEntry(damaged);
    await expect(recoverFrom(older, damaged)).rejects.toThrow(`${damaged} has the newest log of group 0`);
    expect((await recoverFrom(damaged, older, intact))?.logs[0]?.chosen.dataDir).toBe(intact);
  });

  describe.each<[string, (segment: string) => void]>([
    ['truncated', (segment) => truncateSync(segment, 512)],
    ['deleted', (segment) => rmSync(segment)],
    ['deleted with its folder', (segment) => rmSync(dirname(segment), { recursive: true })],
    ['overwritten', (segment) => writeFileSync(segment, Buffer.alloc(4_096, 7))],
  ])('if a log is %s', (_name, damage) => {
    async function damagedSurvivor(): Promise<string> {
      const dataDir = await survivor([1, 1, 1]);
      damage(join(dataDir, 'groups/0/log/00000000000000000001.log'));
      return dataDir;
    }

    test('takes only a log that reaches its recorded end', async () => {
      const [older, damaged, intact] = [await survivor([1, 1]), await damagedSurvivor(), await survivor([1, 1, 1])];
      await expect(recoverFrom(older, damaged)).rejects.toThrow(
        `${damaged} has the newest log of group 0, up to entry 3`,
      );
      expect((await recoverFrom(damaged, intact))?.logs[0]?.chosen.dataDir).toBe(intact);
    });

    test('needs two intact logs if its node was killed', async () => {
      const [first, killed, second] = [await survivor([1, 1]), await damagedSurvivor(), await survivor([1])];
      const stable = await LevelStableStore.open({ dataDir: killed, files });
      await stable.saveLogEnd(0, { index: 0, term: 0 });
      await stable.close();
      await expect(recoverFrom(killed, first)).rejects.toThrow(`${killed} may have had the newest log of group 0`);
      expect((await recoverFrom(killed, first, second))?.logs[0]?.chosen.dataDir).toBe(first);
    });
  });
});

describe('a data directory that cannot be renamed', () => {
  async function expectRecoveryAndRestoreInside(dataDir: string): Promise<void> {
    const old = join(scratchFolder(), 'old');
    await smallDirectory(old);
    const neighbours = readdirSync(dirname(dataDir));
    const source = await DirectorySource.open(files, old, silent.onFinding);
    await restore({ source, dataDir, nodeName: 'restored', files, ...silent, expectedBytes: 0 });
    const restored = fingerprint(dataDir);
    const result = await recoverFrom(dataDir);
    expect(result).toMatchObject({ keptAs: join(dataDir, 'before-recovery'), verified: { records: RECORDS } });
    expect(fingerprint(join(dataDir, 'before-recovery'))).toBe(restored);
    expect(readdirSync(dataDir).filter((name) => name.startsWith('.'))).toEqual([]);
    expect(readdirSync(dirname(dataDir))).toEqual(neighbours);
  }

  const probe = mountSmallDisk(1 << 20);
  if (typeof probe !== 'string') probe.unmount();
  testUnless(typeof probe === 'string' ? probe : undefined, 'a mount point is restored and recovered', async () => {
    const disk = mountSmallDisk(400 << 20, join(scratchFolder(), 'disk'));
    if (typeof disk === 'string') throw new Error(disk);
    try {
      await expectRecoveryAndRestoreInside(disk.path);
    } finally {
      disk.unmount();
    }
  });

  test('a symbolic link to a new file system stays a link', async () => {
    const [target, link] = [scratchFolder(), join(scratchFolder(), 'link')];
    mkdirSync(join(target, 'lost+found'));
    symlinkSync(target, link);
    await expectRecoveryAndRestoreInside(link);
    expect(readdirSync(target)).toEqual(expect.arrayContaining(['lost+found', 'groups', 'stable']));
  });

  test('after a kill at any step, it is whole or refused, and the next attempt returns to the old files', async () => {
    const template = scratchFolder();
    for (const name of [
      'lost+found',
      'stable/old',
      'groups/old',
      'seals',
      '.recovering/stable/new',
      '.recovering/groups/new',
    ])
      mkdirSync(join(template, name), { recursive: true });
    const place = join(scratchFolder(), 'data');
    const state = () => ['stable', 'groups'].flatMap((name) => readdirSync(join(place, name)));
    for (let changes = 0, ended = false; !ended; changes++) {
      rmSync(place, { recursive: true, force: true });
      cpSync(template, place, { recursive: true });
      const process = new CrashingProcess(files, changes);
      ended = await process.run(async () => (await directorySwap(process, place, 'recover')).commit());
      if (!(await interruptedCommand(files, place))) {
        expect(state()).toEqual(existsSync(join(place, 'before-recovery')) ? ['new', 'new'] : ['old', 'old']);
        continue;
      }
      await expect(withDirectoryLock(place, async () => undefined)).rejects.toThrow('run that command again');
      await (await directorySwap(files, place, 'recover')).undoInterrupted();
      expect([state(), readdirSync(place)]).toEqual([
        ['old', 'old'],
        ['groups', 'lost+found', 'seals', 'stable'],
      ]);
    }
  });
});
