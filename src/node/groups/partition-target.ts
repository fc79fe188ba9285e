/** Tells whether a ledger partition has the members and voters that it should have. */
import { REPLICAS } from '../../ledger/metadata/replication';
import type { Configuration, NodeId } from '../../raft/core';

export interface PartitionTarget {
  readonly members: readonly NodeId[];
  readonly voterCount: number;
}

/**
 * Returns what a partition has once its moves are finished. The catalog alone does not say that, because it assigns new
 * nodes to one partition at a time.
 * @param assigned the partition's members according to the catalog
 * @param cluster the configuration of group 0
 * @param isSpread true if each partition other than partition 0 is on REPLICAS nodes
 */
export function partitionTarget(
  partition: number,
  assigned: readonly NodeId[],
  cluster: Configuration,
  isSpread: boolean,
): PartitionTarget {
  if (isSpread && partition > 0) return { members: assigned, voterCount: Math.min(REPLICAS, cluster.voters.length) };
  return { members: cluster.servers.map(({ id }) => id), voterCount: cluster.voters.length };
}

/** A member that has not been promoted yet does not count, because the partition could not elect a leader with it. */
export function hasReached(target: PartitionTarget, members: readonly NodeId[], learners: readonly NodeId[]): boolean {
  const hasMembers = members.length === target.members.length && target.members.every((id) => members.includes(id));
  return hasMembers && members.length - learners.length >= target.voterCount;
}
