import { isJoint, isVoter } from './membership/configuration';
import type { Heartbeat } from './messages';
import type { Progress } from './progress';
import { voteResult } from './membership/quorum';
import type { RaftState } from './raft-state';
import { NO_NODE, type NodeId } from './types';

/**
 * An idle group becomes quiescent: its members stop counting ticks and sending heartbeats, so that a node can host
 * thousands of groups. A quiescent follower assumes that its leader is alive as long as the connection to the leader
 * stays open. Any event on a member wakes that member.
 *
 * Quiescence changes no rule about terms, votes, logs or commits. Quiescence only affects when elections begin, so a
 * bug here cannot violate safety. For liveness, a group without a leader must never be quiescent: a follower becomes
 * quiescent only at the request of a leader that it is connected to, and the follower wakes up if it loses that
 * connection.
 */

/** Whether this leader should ask a peer to become quiescent. Only voters have to stay awake to confirm a read. */
export function mayQuiesce(r: RaftState, peer: NodeId): boolean {
  return (r.reads.pending === 0 || !isVoter(r.configuration, peer)) && isIdle(r);
}

/**
 * Whether this node leads a group that has had no writes for a while, and every reachable member is fully caught up. An
 * unreachable member wakes the group when it reconnects.
 */
function isIdle(r: RaftState): boolean {
  const { quiescence: rest } = r.options;
  const { log } = r;
  if (rest === undefined || !r.isLeader || r.idleTicks < rest.afterTicks) return false;
  if (log.commit !== log.lastIndex || log.applied !== log.commit || log.durable !== log.lastIndex) return false;
  if (r.transferee !== NO_NODE || isJoint(r.configuration)) return false;
  for (const [id, peer] of r.progress) if (rest.isLinked(id) && !isFullyReplicated(r, peer)) return false;
  return voteResult(r.configuration, (id) => id === r.id || rest.isLinked(id)) === 'won';
}

/** Makes the leader quiescent once all reachable followers are quiescent. */
export function quiesceIfFollowersAreQuiescent(r: RaftState): void {
  if (r.reads.pending > 0 || !isIdle(r)) return;
  const { quiescence: rest } = r.options;
  for (const [id, peer] of r.progress) if (rest?.isLinked(id) === true && !peer.quiescent) return;
  for (const [id, peer] of r.progress) if (rest?.isLinked(id) !== true) peer.markInactive();
  r.quiescent = true;
}

/** Handles a leader's request to become quiescent. Returns whether this follower agreed. */
export function acceptQuiesceRequest(r: RaftState, m: Heartbeat): boolean {
  const { quiescence: rest } = r.options;
  const { log } = r;
  if (m.rest !== true || rest === undefined || r.lost !== undefined || r.installing !== undefined) return false;
  r.quiescent =
    log.lastIndex === m.commit && log.commit === m.commit && log.durable === m.commit && rest.isLinked(m.from);
  return r.quiescent;
}

/**
 * Ends quiescence, so that ticks count again. A leader sends the voters heartbeats on the next tick. Its learners stay
 * quiescent until there is something to replicate.
 */
export function wake(r: RaftState): void {
  if (!r.quiescent) return;
  r.quiescent = false;
  r.electionElapsed = 0;
  for (const [id, peer] of r.progress) {
    if (isVoter(r.configuration, id)) {
      peer.quiescent = false;
      peer.heartbeatElapsed = r.options.heartbeatTicks;
    }
    // Quiescent peers send nothing, so their silence must not fail the next quorum check.
    if (peer.recentActive) peer.heardThisPeriod = true;
  }
}

/** Wakes the node and resets its idle timer, because more work may follow soon. */
export function wakeForWork(r: RaftState): void {
  r.idleTicks = 0;
  wake(r);
}

/**
 * Wakes the node. A follower also requests a heartbeat, because otherwise it would campaign against a leader that is
 * merely quiescent.
 */
export function wakeFollower(r: RaftState): void {
  if (!r.quiescent) return;
  wake(r);
  r.awaitsHeartbeat = !r.isLeader;
  requestHeartbeat(r);
}

/**
 * Asks the leader for a heartbeat. The request is repeated until the leader responds, because a request can be lost, or
 * can reach the leader before this follower's earlier agreement to become quiescent.
 */
export function requestHeartbeat(r: RaftState): void {
  if (!r.awaitsHeartbeat || r.leader === NO_NODE) return;
  r.outbox.messages.push({ type: 'heartbeatResp', from: r.id, to: r.leader, term: r.term, context: 0 });
}

/** Called when the connection to a peer was lost or re-established. */
export function onLinkChanged(r: RaftState, peer: NodeId): void {
  const progress = r.progress.get(peer);
  // The peer may have restarted. It then knows no leader that it could ask for a heartbeat.
  if (progress) progress.quiescent = false;
  if (r.isLeader ? r.progress.has(peer) : r.leader === peer) wakeFollower(r);
}

function isFullyReplicated(r: RaftState, peer: Progress): boolean {
  return peer.state === 'replicate' && peer.match === r.log.lastIndex && !peer.loading;
}
