import type { SnapshotMeta } from '../../src/raft/core';
import type { Replica } from '../../src/raft/replica/replica';
import type { GroupMember } from './group-member';
import { violated } from './violation';

/**
 * Checks that a snapshot replaces only a strictly older state (dissertation 5.3). Called when its installation begins.
 */
export function expectNewer({ name }: GroupMember, { index }: SnapshotMeta, replica: Replica): void {
  const { commit } = replica.status();
  const known = Math.max(commit, replica.appliedIndex);
  if (index > known) return;
  violated('snapshots lead forward', `${name} is to install the snapshot of ${index}, and has committed ${known}`);
}
