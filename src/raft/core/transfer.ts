import { isVoter } from './membership/configuration';
import { isRemovedLeader } from './proposals';
import type { RaftState } from './raft-state';
import { wakeForWork } from './quiescence';
import { becomeFollower } from './roles';
import { NO_NODE, type NodeId, type TransferRefusal } from './types';

/**
 * Transfers leadership (3.10): the leader refuses proposals, brings the target's log up to date, and then tells the
 * target to campaign at once. The leader gives up after the minimum election timeout plus two round trips. A second
 * request replaces the first.
 */
export function transferLeadership(r: RaftState, to: NodeId): TransferRefusal | undefined {
  if (!r.isLeader) return 'not_leader';
  if (to === r.id) return 'already_leader';
  if (!r.configuration.voters.includes(to)) return 'not_a_voter';
  if (to === r.transferee) return undefined;
  wakeForWork(r);
  r.transferee = to;
  r.transferElapsed = 0;
  r.timeoutNowSent = false;
  const peer = r.progress.get(to);
  if (peer !== undefined) peer.mustSend = true;
  return undefined;
}

/**
 * Aborts a transfer after a timeout, because proposals are refused during a transfer and the target may have failed.
 */
export function tickLeadershipTransfer(r: RaftState): void {
  if (r.transferee === NO_NODE) return;
  r.transferElapsed += 1;
  if (r.transferElapsed >= r.minElectionTicks + r.campaignTicks) r.transferee = NO_NODE;
}

/**
 * Tells the target of a leadership transfer to campaign, but only when the target has the leader's whole log and can
 * therefore win.
 */
export function handOverIfCaughtUp(r: RaftState): void {
  if (r.transferee === NO_NODE || r.timeoutNowSent) return;
  if (r.progress.get(r.transferee)?.match !== r.log.lastIndex) return;
  r.timeoutNowSent = true;
  sendTimeoutNow(r, r.transferee);
}

/** Steps down once this leader's removal is committed. A successor campaigns at once, without an election timeout. */
export function stepDownIfRemoved(r: RaftState): void {
  if (!isRemovedLeader(r)) return;
  let successor = NO_NODE;
  let bestMatch = -1;
  for (const [id, peer] of r.progress) {
    if (!isVoter(r.configuration, id) || !peer.recentActive || peer.match <= bestMatch) continue;
    successor = id;
    bestMatch = peer.match;
  }
  if (successor !== NO_NODE) sendTimeoutNow(r, successor);
  becomeFollower(r, r.term, NO_NODE);
}

function sendTimeoutNow(r: RaftState, to: NodeId): void {
  r.outbox.messages.push({ type: 'timeoutNow', from: r.id, to, term: r.term });
}
