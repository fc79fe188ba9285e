import { join } from 'node:path';
import { groupFolders } from './group-folders';
import { LevelKeyValues, type Change } from './key-values';
import { LevelStableStore, type LevelStableStoreOptions } from './level-stable-store';
import { encodeRecord, groupKey, IDENTITY_KEY, STABLE_FORMAT_VERSION } from './stable-records';
import { StableStoreError, type NodeIdentity } from './stable-store';
import type { VoteOwner } from './vote-owner';

/**
 * Creates a new database after the old one was lost and removed from `stable/`. The directory becomes a new node with
 * the same groups and no vote in any of them. This takes a single write. If a crash follows that write, the vote files
 * still show the old incarnation. Recovery recognises that case.
 * @param before the previous node, according to its vote files. `identity` has the same cluster, but another node id
 */
export async function recreateStable(
  options: LevelStableStoreOptions,
  identity: NodeIdentity,
  before: VoteOwner,
): Promise<LevelStableStore> {
  const { dataDir, files, openKeyValues = (directory: string) => LevelKeyValues.open(directory) } = options;
  const database = await openKeyValues(join(dataDir, 'stable'));
  try {
    if ((await database.entries()).length > 0) {
      throw new StableStoreError('ALREADY_INITIALISED', `Cannot replace the database in ${dataDir}: it is not empty.`);
    }
    const incarnation = before.incarnation + 1;
    const record = { ...identity, formatVersion: STABLE_FORMAT_VERSION, incarnation, isAccessChecked: true };
    const votes = (await groupFolders(files, dataDir)).map((group): Change => {
      const key = groupKey(group, 'vote');
      return [key, encodeRecord(key, { sequence: 1, hardState: { term: before.term, vote: '' } })];
    });
    await database.write([[IDENTITY_KEY, encodeRecord(IDENTITY_KEY, record)], ...votes]);
  } finally {
    await database.close();
  }
  return LevelStableStore.open(options);
}
