import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readHeader } from '../../src/log/batch';
import { NodeFiles } from '../../src/platform/node-files';
import { GroupStorage } from '../../src/group/storage/group-storage';
import { LevelStableStore } from '../../src/raft/stable';
import { CLUSTER, configurationOf, idOf, nameOf } from '../node/membership/members';
import { recordedEvents } from '../node/recorded-events';
import { refusedRecords } from '../group/storage-crash-kit';
import { BatchChain, type NextBatch } from '../support/batch-chain';
import { filesBelow } from './written-directory';

/** Batches of one to three records. Every record is refused, so that its outcome is not all zeros. */
const BATCHES: readonly NextBatch[] = Array.from({ length: 8 }, (_, n) => refusedRecords(1 + (n % 3), 300));
export const ENTRIES = BATCHES.length;
export const RECORDS = BATCHES.reduce((sum, { count = 0 }) => sum + count, 0);

/**
 * Creates a real data directory of one stopped node out of three, with several log segments, outcomes, and a snapshot
 * in the middle of the log.
 */
export async function smallDirectory(
  dataDir: string,
  batches = BATCHES,
  partitions = 1,
  snapshotIndex = 4,
): Promise<void> {
  const files = new NodeFiles();
  const stable = await LevelStableStore.open({ dataDir, files });
  await stable.initialise({ clusterId: CLUSTER, nodeName: nameOf(1), nodeId: idOf(1), createdAt: 1, partitions });
  await stable.close();
  await addGroup(dataDir, 0, batches, snapshotIndex);
}

export async function addGroup(
  dataDir: string,
  group: number,
  batches: readonly NextBatch[],
  snapshotIndex = 4,
): Promise<void> {
  const files = new NodeFiles();
  const stable = await LevelStableStore.open({ dataDir, files });
  await stable.createGroup(group);
  const configuration = configurationOf([1, 2, 3]);
  await stable.saveSnapshot(group, { index: 0, term: 0, file: '', configuration });
  const storage = await GroupStorage.open({
    group,
    config: { dataDir, segmentBytes: 4_096, snapshotBytes: Number.MAX_SAFE_INTEGER, retentionBytes: undefined },
    data: {
      files,
      stable,
      clusterId: CLUSTER,
      nodeId: idOf(1),
      groupFolder: () => join(dataDir, 'groups', String(group)),
    },
    events: recordedEvents(),
    fatal: (error) => {
      throw error;
    },
  });
  await stable.saveHardState(group, { term: 1, vote: idOf(1) });
  storage.snapshotter.attach({
    configurationAt: () => configuration,
    pauseApplying: () => undefined,
    stateReplaced: () => undefined,
  });
  const chain = new BatchChain(undefined, group);
  for (const [at, next] of batches.entries()) {
    const batch = chain.next(next);
    storage.log.append(batch);
    await storage.log.sync();
    const header = readHeader(batch);
    await storage.machine.prepare(batch, header);
    storage.machine.apply(batch, header);
    storage.snapshotter.applied(header, batch.length);
    if (at + 1 === snapshotIndex) await storage.snapshotter.take();
  }
  await storage.close();
  await stable.close();
}

/** Hashes the file names and contents of a data directory, except for the lock file and the stable store. */
export function fingerprint(dataDir: string): string {
  const hash = createHash('sha256');
  for (const name of filesBelow(dataDir)) {
    if (name !== 'lock' && !name.startsWith('stable/'))
      hash.update(`${name}\0`).update(readFileSync(join(dataDir, name)));
  }
  return hash.digest('hex');
}
