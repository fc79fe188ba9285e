import { hasCommittedInTerm } from './commit';
import { encodeConfiguration, isJoint, isVoter } from './membership/configuration';
import { changedConfiguration, leaveJoint, nodesPromotedBy } from './membership/configuration-change';
import { invariant } from './errors';
import { appendAsLeader, bytesOf } from './log/leader-log';
import type { RaftState } from './raft-state';
import { wakeForWork } from './quiescence';
import {
  EntryKind,
  NO_NODE,
  type Configuration,
  type ConfigurationChange,
  type ConfigurationRefusal,
  type NodeId,
  type Proposed,
  type ProposeRefusal,
} from './types';

export function propose(
  r: RaftState,
  kind: number,
  payload: readonly Buffer[],
  count: number,
): Proposed | ProposeRefusal {
  invariant(
    kind !== EntryKind.noop && kind !== EntryKind.configuration,
    () => `Entries of kind ${kind} cannot be proposed; the core creates them itself.`,
  );
  const refusal = proposalRefusal(r);
  if (refusal !== undefined) return refusal;
  wakeForWork(r);
  if (!r.uncommitted.hasCapacityFor(bytesOf(payload))) return 'too_much_uncommitted';
  return positionOf(appendAsLeader(r, kind, payload, count));
}

/**
 * Proposes a membership change. Only one change may be in progress at a time, and no change is allowed until this
 * leader has committed an entry of its own term. Otherwise two leaders could change the same old configuration and get
 * majorities that do not overlap (Ongaro's erratum of 2015 to 4.1).
 */
export function proposeConfiguration(r: RaftState, change: ConfigurationChange): Proposed | ConfigurationRefusal {
  const refusal = proposalRefusal(r);
  if (refusal !== undefined) return refusal;
  wakeForWork(r);
  if (!hasCommittedInTerm(r)) return 'not_committed_in_term';
  if (r.membership.index > r.log.applied || isJoint(r.configuration)) return 'change_pending';
  const to = changedConfiguration(r.configuration, change);
  if (typeof to === 'string') return to;
  if (nodesPromotedBy(r.configuration, change).some((id) => !isCaughtUp(r, id))) return 'learner_not_caught_up';
  return positionOf(appendConfiguration(r, to));
}

/** Proposes the final configuration as soon as the joint configuration is committed (4.3). */
export function leaveJointIfCommitted(r: RaftState): void {
  if (!isJoint(r.configuration) || !hasCommittedInTerm(r) || r.membership.index > r.log.commit) return;
  appendConfiguration(r, leaveJoint(r.configuration));
}

/** Whether this leader has removed itself and the removal is committed (4.2.2). */
export function isRemovedLeader(r: RaftState): boolean {
  return r.isLeader && !isVoter(r.configuration, r.id) && r.membership.index <= r.log.commit;
}

function appendConfiguration(r: RaftState, configuration: Configuration): Proposed {
  return appendAsLeader(r, EntryKind.configuration, [encodeConfiguration(configuration)], 0, configuration);
}

function proposalRefusal(r: RaftState): 'not_leader' | 'transferring' | 'leaving' | undefined {
  if (!r.isLeader) return 'not_leader';
  if (r.transferee !== NO_NODE) return 'transferring';
  return isVoter(r.configuration, r.id) ? undefined : 'leaving';
}

/**
 * Whether the peer responds and is behind by no more than the limit on unacknowledged appends. Such a peer would not
 * delay commits if it became a voter.
 */
function isCaughtUp(r: RaftState, id: NodeId): boolean {
  const peer = r.progress.get(id);
  if (peer === undefined) return id === r.id;
  return peer.state === 'replicate' && peer.recentActive && peer.match + r.options.maxInflightMessages >= r.log.commit;
}

function positionOf(entry: Proposed): Proposed {
  return { index: entry.index, term: entry.term };
}
