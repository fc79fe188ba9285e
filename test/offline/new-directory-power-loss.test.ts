import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { GroupStorage } from '../../src/group/storage/group-storage';
import { NodeFiles } from '../../src/platform/node-files';
import { DirectorySource } from '../../src/offline/directory-source';
import { makeDirectory } from '../../src/offline/new-directory';
import { LevelStableStore, StableStoreError } from '../../src/raft/stable';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { nameOf } from '../node/membership/members';
import { recordedEvents } from '../node/recorded-events';
import { isPowerLoss } from '../group/storage-crash-kit';
import { FaultyFiles } from '../support/faulty-files';
import type { Survival } from '../support/faulty-inode';
import { SeededRandom } from '../support/seeded-random';
import { ENTRIES, RECORDS, smallDirectory } from './small-directory';

const TIMEOUT_MS = 300_000;

let folder: string;
let outcomes: Buffer;

beforeAll(async () => {
  folder = scratchFolder();
  await smallDirectory(join(folder, 'old'));
  const parts: Buffer[] = [];
  for await (const entries of (await source()).entries()) parts.push(entries.outcomes);
  outcomes = Buffer.concat(parts);
});

function source(): Promise<DirectorySource> {
  return DirectorySource.open(new NodeFiles(), join(folder, 'old'), () => undefined);
}

/**
 * Creates the directory. The log, outcomes, snapshot and votes are on an in-memory disk. The stable store is a real
 * database that syncs every write, so it counts as durable.
 * @returns whether the creation finished
 */
async function tryCreateDirectory(dataDir: string, files: FaultyFiles): Promise<boolean> {
  mkdirSync(dataDir);
  try {
    const onBytes = (): void => undefined;
    await makeDirectory({ source: await source(), dataDir, nodeName: nameOf(9), files, onBytes });
    return true;
  } catch (error) {
    if (isPowerLoss(error)) return false;
    throw error;
  }
}

/** Returns the directory's cluster id, or '' if it has none or cannot be opened. */
async function clusterOf(dataDir: string, files: FaultyFiles): Promise<string> {
  try {
    const stable = await LevelStableStore.open({ dataDir, files });
    const clusterId = stable.identity?.clusterId ?? '';
    await stable.close();
    return clusterId;
  } catch (error) {
    if (error instanceof StableStoreError) return '';
    throw error;
  }
}

/** Starts the group on the directory, as a node would, and checks that it is complete. */
async function expectComplete(dataDir: string, files: FaultyFiles): Promise<void> {
  const stable = await LevelStableStore.open({ dataDir, files });
  const { clusterId, nodeId } = stable.identity!;
  const storage = await GroupStorage.open({
    group: 0,
    config: { dataDir, segmentBytes: 1 << 20, snapshotBytes: Number.MAX_SAFE_INTEGER, retentionBytes: undefined },
    data: { files, stable, clusterId, nodeId, groupFolder: (group) => join(dataDir, 'groups', String(group)) },
    events: recordedEvents(),
    fatal: (error) => {
      throw error;
    },
  });
  expect(storage.snapshots.refused).toEqual([]);
  expect(storage.mayHaveLost).toBeUndefined();
  expect([storage.log.firstIndex, storage.log.lastIndex, storage.snapshotMeta.index]).toEqual([1, ENTRIES + 1, 4]);
  const hardState = { term: storage.log.lastTerm, vote: nodeId };
  expect(stable.voteState(0)).toEqual({ kind: 'ok', hardState });
  expect((await storage.outcomes.read(0, RECORDS)).equals(outcomes)).toBe(true);
  await storage.close();
  await stable.close();
}

test(
  'after a power loss during its creation, a directory belongs to no cluster unless all of it is durable',
  async () => {
    for (let operations = 0; ; operations += 1) {
      const dataDir = join(folder, String(operations));
      const files = new FaultyFiles();
      files.losePowerAfter(operations);
      const ended = await tryCreateDirectory(dataDir, files);
      const survivals: Survival[] = ['nothing', 'everything', new SeededRandom(operations * 31 + 1)];
      for (const survival of survivals) {
        const remains = files.afterPowerLoss(survival);
        if (ended) await expectComplete(dataDir, remains);
        else expect([operations, await clusterOf(dataDir, remains)]).toEqual([operations, '']);
      }
      if (!ended) continue;
      expect(operations).toBeGreaterThan(30);
      return;
    }
  },
  TIMEOUT_MS,
);
