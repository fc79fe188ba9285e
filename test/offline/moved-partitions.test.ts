import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GroupStorage } from '../../src/group/storage/group-storage';
import { DirectorySource } from '../../src/offline/directory-source';
import { chooseLogs } from '../../src/offline/partition-directories';
import { verifyDirectory } from '../../src/offline/verify';
import { NodeFiles } from '../../src/platform/node-files';
import { EMPTY_CONFIGURATION, END_OF_TERM } from '../../src/raft/core';
import { LevelStableStore } from '../../src/raft/stable';
import { refusedRecords } from '../group/storage-crash-kit';
import { CLUSTER, idOf } from '../node/membership/members';
import { recordedEvents } from '../node/recorded-events';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { BatchChain } from '../support/batch-chain';
import { smallDirectory } from './small-directory';

const files = new NodeFiles();
const ignore = (): void => undefined;

/** A node that has joined partition 1, and has received this many entries of it. */
async function replica(entries: number, isKilled = false): Promise<string> {
  const dataDir = join(scratchFolder(), 'data');
  await smallDirectory(dataDir, [refusedRecords(1, 300)], 2);
  const stable = await LevelStableStore.open({ dataDir, files });
  await stable.createGroup(1);
  await stable.saveSnapshot(1, { index: 0, term: 0, file: '', configuration: EMPTY_CONFIGURATION });
  const storage = await GroupStorage.open({
    group: 1,
    config: { dataDir, segmentBytes: 4_096, snapshotBytes: Number.MAX_SAFE_INTEGER, retentionBytes: undefined },
    data: { files, stable, clusterId: CLUSTER, nodeId: idOf(1), groupFolder: () => join(dataDir, 'groups/1') },
    events: recordedEvents(),
    fatal: (error) => {
      throw error;
    },
  });
  await stable.saveHardState(1, { term: 1, vote: idOf(1) });
  const chain = new BatchChain(undefined, 1);
  for (let entry = 0; entry < entries; entry++) storage.log.append(chain.next(refusedRecords(1, 300)));
  await storage.log.sync();
  await storage.close();
  if (isKilled) await stable.saveLogEnd(1, { index: 0, term: 0 });
  await stable.close();
  return dataDir;
}

test('a node that has received nothing of a partition does not hold it', async () => {
  const [empty, full] = [await replica(0), await replica(2)];
  await expect(chooseLogs(files, empty, [], ignore)).rejects.toThrow(`are not in ${empty}: 1`);
  expect((await chooseLogs(files, empty, [full], ignore))[1]?.chosen.dataDir).toBe(full);
});

test('an empty copy is not one of the two intact logs that replace a deleted one', async () => {
  const [killed, older, empty] = [await replica(3, true), await replica(1), await replica(0)];
  rmSync(join(killed, 'groups/1/log'), { recursive: true });
  await expect(chooseLogs(files, killed, [older, empty], ignore)).rejects.toThrow('may have had the newest log');
});

test.each([
  [3, 0],
  [1, 1],
])('a former replica is not damaged, and a log of %i entries gets %i notes', async (entries, count) => {
  const [former, holder] = [await replica(2), await replica(entries)];
  const folder = join(former, 'groups/1');
  for (const name of readdirSync(folder)) if (name !== 'vote') rmSync(join(folder, name), { recursive: true });
  const notes: string[] = [];
  const choices = await chooseLogs(files, former, [holder], ({ what }) => notes.push(what));
  expect(choices[1]).toMatchObject({ chosen: { dataDir: holder }, others: [] });
  expect(notes.filter((note) => note.includes('moved to other nodes after entry 2'))).toHaveLength(count);
});

test('of two equal logs, the one that lacks its snapshot is passed over', async () => {
  const [lacking, whole] = [join(scratchFolder(), 'data'), join(scratchFolder(), 'data')];
  for (const dataDir of [lacking, whole]) await smallDirectory(dataDir);
  rmSync(join(lacking, 'groups/0/log/00000000000000000001.log'));
  rmSync(join(lacking, 'groups/0/snapshots'), { recursive: true });
  expect((await chooseLogs(files, lacking, [whole], ignore))[0]?.chosen.dataDir).toBe(whole);
  await expect(DirectorySource.open(files, lacking, ignore)).rejects.toThrow(/log of group 0 begins .* another node/);
});

describe('a node that was killed while a partition moved back to it', () => {
  /** The earlier copy ended with entry 3. */
  async function receiver(entries: number, lossIndex: number): Promise<string> {
    const dataDir = await replica(entries);
    const stable = await LevelStableStore.open({ dataDir, files });
    await stable.saveLogEnd(1, { index: 3, term: 1 });
    await stable.saveLossMark(1, { index: lossIndex, term: 1 });
    await stable.close();
    return dataDir;
  }

  async function verify(dataDir: string): Promise<{ clean: boolean; text: string }> {
    const lines: string[] = [];
    const { clean } = await verifyDirectory({
      dataDir,
      files,
      onFinding: ({ what }) => lines.push(what),
      onProgress: ignore,
    });
    return { clean, text: lines.join(' ') };
  }

  test.each([
    [0, END_OF_TERM],
    [2, END_OF_TERM],
    [2, 4],
  ])('is not damaged with %i entries and the loss mark %i', async (entries, lossIndex) => {
    const [dataDir, holder] = [await receiver(entries, lossIndex), await replica(4)];
    expect(await verify(dataDir)).toEqual({ clean: true, text: expect.stringContaining('receiving group 1 again') });
    const [, choice] = await chooseLogs(files, dataDir, [holder], ignore);
    expect(choice).toMatchObject({ chosen: { dataDir: holder }, others: [{ isDamaged: false }] });
  });

  test('still shows that another log is old', async () => {
    const [old, notes] = [await replica(2), [] as string[]];
    await chooseLogs(files, await receiver(0, END_OF_TERM), [old], ({ what }) => notes.push(what));
    expect(notes).toEqual([expect.stringContaining('Acknowledged writes may be lost')]);
    await expect(chooseLogs(files, await receiver(1, 4), [old], ignore)).rejects.toThrow('has the newest log');
  });

  test('differs from one whose log is shortened or quarantined', async () => {
    expect((await verify(await receiver(2, 3))).clean).toBe(false);
    const dataDir = await receiver(0, END_OF_TERM);
    writeFileSync(join(dataDir, `groups/1/log/0000${END_OF_TERM}.lost`), '');
    expect(await verify(dataDir)).toEqual({ clean: false, text: expect.not.stringContaining(String(END_OF_TERM)) });
  });
});
