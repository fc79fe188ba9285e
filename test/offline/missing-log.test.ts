import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DirectorySource } from '../../src/offline/directory-source';
import { verifyDirectory } from '../../src/offline/verify';
import { NodeFiles } from '../../src/platform/node-files';
import { EMPTY_CONFIGURATION } from '../../src/raft/core';
import { LevelStableStore } from '../../src/raft/stable';
import { refusedRecords } from '../group/storage-crash-kit';
import { configurationOf, idOf } from '../node/membership/members';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { smallDirectory } from './small-directory';

const files = new NodeFiles();
const silent = { onFinding: () => undefined, onProgress: () => undefined };
const isClean = async (dataDir: string): Promise<boolean> =>
  (await verifyDirectory({ dataDir, files, ...silent })).clean;

async function directoryWith(change: (stable: LevelStableStore) => Promise<void>): Promise<string> {
  const dataDir = join(scratchFolder(), 'data');
  await smallDirectory(dataDir, [refusedRecords(1, 300)]);
  const stable = await LevelStableStore.open({ dataDir, files });
  await change(stable);
  await stable.close();
  return dataDir;
}

describe('verify of a group without a log', () => {
  const withVotesOnly = (term: number, configuration = EMPTY_CONFIGURATION): Promise<string> =>
    directoryWith(async (stable) => {
      await stable.createGroup(1);
      await stable.saveSnapshot(1, { index: 0, term: 0, file: '', configuration });
      if (term === 0) return;
      await stable.saveHardState(1, { term, vote: idOf(1) });
      await stable.saveLogEnd(1, { index: 5, term });
    });

  test('passes if the group has moved away, or has never started', async () => {
    expect(await isClean(await withVotesOnly(1))).toBe(true);
    expect(await isClean(await withVotesOnly(0, configurationOf([1])))).toBe(true);
  });

  test('fails if the node still has the configuration of the group', async () => {
    expect(await isClean(await withVotesOnly(1, configurationOf([1])))).toBe(false);
  });

  test('fails if the node joined the group later, and still has its other folders', async () => {
    const dataDir = await withVotesOnly(1);
    mkdirSync(join(dataDir, 'groups/1/snapshots'));
    expect(await isClean(dataDir)).toBe(false);
  });

  test('fails if the votes are gone too', async () => {
    const dataDir = await withVotesOnly(1);
    rmSync(join(dataDir, 'groups/1'), { recursive: true });
    expect(await isClean(dataDir)).toBe(false);
  });
});

describe.each([
  ['stopped', { index: 1, term: 1 }],
  ['killed', { index: 0, term: 0 }],
])('a %s node without a snapshot that has lost the log of group 0', (_name, end) => {
  async function withoutLog(): Promise<string> {
    const dataDir = await directoryWith((stable) => stable.saveLogEnd(0, end));
    rmSync(join(dataDir, 'groups/0/log'), { recursive: true });
    return dataDir;
  }

  test('fails verify', async () => {
    expect(await isClean(await withoutLog())).toBe(false);
  });

  test('cannot be backed up or recovered', async () => {
    await expect(DirectorySource.open(files, await withoutLog(), silent.onFinding)).rejects.toThrow('would be empty');
  });
});
