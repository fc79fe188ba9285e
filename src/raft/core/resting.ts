import { isJoint } from './configuration';
import type { Heartbeat } from './messages';
import type { Progress } from './progress';
import { voteResult } from './quorum';
import type { RaftState } from './raft-state';
import { NO_NODE, type NodeId } from './types';

/**
 * A group without work rests: nobody counts ticks or sends heartbeats, so that a node can have thousands of them. Who
 * leads is then known as long as the connection to the leader stands. Everything that happens to a member wakes it.
 *
 * Resting changes no rule on terms, votes, logs and commits, only when elections begin, so no mistake here can cost a
 * guarantee. What has to hold is that a group without a leader never rests: a follower rests only at the request of a
 * leader that it is connected to, and a lost connection to the leader wakes it.
 */

/**
 * Whether this leader asks its followers to rest: there was no work for a while, and every member that can be reached
 * has everything. Whoever can't be reached wakes the group when it comes back.
 */
export function mayRest(r: RaftState): boolean {
  const { rest } = r.options;
  const { log } = r;
  if (rest === undefined || !r.isLeader || r.idleTicks < rest.afterTicks) return false;
  if (log.commit !== log.lastIndex || log.applied !== log.commit || log.durable !== log.lastIndex) return false;
  if (r.reads.pending > 0 || r.transferee !== NO_NODE || isJoint(r.configuration)) return false;
  for (const [id, peer] of r.progress) if (rest.isLinked(id) && !isLevel(r, peer)) return false;
  return voteResult(r.configuration, (id) => id === r.id || rest.isLinked(id)) === 'won';
}

/** Ends the ticks of a leader once everybody who can be reached rests. */
export function restIfAllDo(r: RaftState): void {
  if (!mayRest(r)) return;
  const { rest } = r.options;
  for (const [id, peer] of r.progress) if (rest?.isLinked(id) === true && !peer.rests) return;
  for (const [id, peer] of r.progress) if (rest?.isLinked(id) !== true) peer.becomeSilent();
  r.resting = true;
}

/** A follower's answer to a leader that asks it to rest. */
export function restsWith(r: RaftState, m: Heartbeat): boolean {
  const { rest } = r.options;
  const { log } = r;
  if (m.rest !== true || rest === undefined || r.lost !== undefined || r.installing !== undefined) return false;
  r.resting =
    log.lastIndex === m.commit && log.commit === m.commit && log.durable === m.commit && rest.isLinked(m.from);
  return r.resting;
}

/** From now on, ticks count again. A leader sends heartbeats with the next one. */
export function wake(r: RaftState): void {
  if (!r.resting) return;
  r.resting = false;
  r.electionElapsed = 0;
  r.heartbeatElapsed = r.options.heartbeatTicks;
  for (const peer of r.progress.values()) {
    peer.rests = false;
    // Nobody had a reason to say anything.
    if (peer.recentActive) peer.heardThisPeriod = true;
  }
}

/** Something is to be done, and more may follow soon. */
export function wakeForWork(r: RaftState): void {
  r.idleTicks = 0;
  wake(r);
}

/** A follower that wakes by itself asks for a heartbeat, or it would campaign although its leader only rests. */
export function wakeFollower(r: RaftState): void {
  if (!r.resting) return;
  wake(r);
  r.awaitsHeartbeat = !r.isLeader;
  askForHeartbeat(r);
}

/** Repeated until the leader is heard, because the request can be lost, or overtake this follower's consent to rest. */
export function askForHeartbeat(r: RaftState): void {
  if (!r.awaitsHeartbeat || r.leader === NO_NODE) return;
  r.outbox.messages.push({ type: 'heartbeatResp', from: r.id, to: r.leader, term: r.term, context: 0 });
}

/** The connection to a peer was lost, or there is one again. */
export function linkChanged(r: RaftState, peer: NodeId): void {
  if (r.isLeader ? r.progress.has(peer) : r.leader === peer) wakeFollower(r);
}

function isLevel(r: RaftState, peer: Progress): boolean {
  return peer.state === 'replicate' && peer.match === r.log.lastIndex && !peer.loading;
}
