import { join } from 'node:path';
import type { FileSystem } from '../../platform/files';
import { readSalvaged } from '../../platform/salvaged-file';
import type { NodeId } from '../core/types';
import { groupFolder, groupFolders } from './group-folders';
import { decodeSlot, SLOT_BYTES, type SlotRecord } from './vote-slot';

/** The node that a data directory belongs to, according to its vote files. */
export interface VoteOwner {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly incarnation: number;
  /** The highest term in any of the files. */
  readonly term: number;
  readonly groups: readonly number[];
}

/**
 * Determines from the vote files which node a directory belongs to, after the directory's database was lost. Returns
 * undefined in three cases: the files have no readable record, they have no record that was written after the node
 * joined a cluster, or they have records from two clusters.
 */
export async function ownerFromVoteFiles(files: FileSystem, dataDir: string): Promise<VoteOwner | undefined> {
  const records: SlotRecord[] = [];
  const groups = await groupFolders(files, dataDir);
  for (const group of groups) {
    records.push(...(await readSlotRecords(files, join(groupFolder(dataDir, group), 'vote'))));
  }
  const clusterIds = new Set(records.map(({ clusterId }) => clusterId).filter((id) => id !== ''));
  const [clusterId] = clusterIds;
  const newest = records.sort((a, b) => a.incarnation - b.incarnation || a.sequence - b.sequence).at(-1);
  if (clusterIds.size !== 1 || clusterId === undefined || !newest) return undefined;
  const term = Math.max(...records.map(({ hardState }) => hardState.term));
  return { clusterId, nodeId: newest.nodeId, incarnation: newest.incarnation, term, groups };
}

async function readSlotRecords(files: FileSystem, path: string): Promise<SlotRecord[]> {
  const bytes = await readSalvaged(files, path, 0, 2 * SLOT_BYTES);
  const slots = [decodeSlot(bytes.subarray(0, SLOT_BYTES)), decodeSlot(bytes.subarray(SLOT_BYTES))];
  return slots.flatMap((slot) => (slot.kind === 'valid' ? [slot.record] : []));
}
