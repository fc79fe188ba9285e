import { advanceCommit } from './commit';
import type { AppendResp, HeartbeatResp } from './messages';
import type { Progress } from './progress';
import type { RaftState } from './raft-state';
import { confirmReads } from './read-index';
import { quiesceIfFollowersAreQuiescent } from './quiescence';

/**
 * Handles a peer's response to an append. The response may be late or a duplicate, or may answer an append that is no
 * longer tracked.
 */
export function handleAppendResp(r: RaftState, m: AppendResp): void {
  const peer = r.progress.get(m.from);
  if (peer === undefined) return;
  peer.heardThisPeriod = true;
  peer.awaitsCommits = m.awaitsCommits === true;
  if (m.reject) handleReject(r, m, peer);
  else handleAccept(r, m.index, peer);
}

export function handleHeartbeatResp(r: RaftState, m: HeartbeatResp): void {
  const peer = r.progress.get(m.from);
  if (peer === undefined) return;
  peer.heardThisPeriod = true;
  peer.awaitsCommits = m.awaitsCommits === true;
  // The peer is alive, so check now whether an append or its response was lost.
  peer.probeSent = false;
  if (peer.match < r.log.lastIndex) peer.mustSend = true;
  peer.quiescent = m.rest === true;
  if (peer.quiescent) quiesceIfFollowersAreQuiescent(r);
  if (m.context > peer.readRound && m.context <= r.reads.newestRound) {
    peer.readRound = m.context;
    confirmReads(r);
  }
}

function handleReject(r: RaftState, m: AppendResp, peer: Progress): void {
  if (m.lost && m.hintIndex < peer.match) {
    peer.regress(m.hintIndex);
    return;
  }
  // Find the highest index at which the logs can match. Above that index, the leader's terms are higher than the
  // follower's term at the hinted index.
  const hint = m.hintTerm > 0 ? r.log.lastIndexUpToTerm(m.hintIndex, m.hintTerm) : m.hintIndex;
  peer.rejected(m.index, hint);
}

function handleAccept(r: RaftState, index: number, peer: Progress): void {
  const hasAdvanced = peer.accepted(index);
  switch (peer.state) {
    case 'probe':
      // Only the response to the current probe counts. An older response would not show where the logs match now.
      if (index + 1 >= peer.next) peer.becomeReplicate();
      break;
    case 'snapshot':
      // The peer can now catch up from the leader's log, so it no longer needs the snapshot.
      if (peer.match + 1 >= r.log.firstIndex) peer.becomeReplicate();
      break;
    case 'replicate':
      peer.inflights.freeUpTo(index);
      break;
  }
  if (hasAdvanced) advanceCommit(r);
}
