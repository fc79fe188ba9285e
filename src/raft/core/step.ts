import { handleTimeoutNow, handleVoteRequest, handleVoteResp } from './election';
import { invariant } from './errors';
import { handleAppend, handleHeartbeat, handleSnapshot } from './follower';
import { checkMessage } from './message-checks';
import type { Append, Heartbeat, InstallSnapshot, Message } from './messages';
import { handleAppendResp, handleHeartbeatResp } from './peer-responses';
import type { RaftState } from './raft-state';
import { handleReadIndex, handleReadIndexResp } from './read-index';
import { wake, wakeFollower } from './quiescence';
import { becomeFollower } from './roles';
import { NO_NODE } from './types';

/** Handles a message. If the message violates the protocol, throws RaftMessageError and changes nothing. */
export function step(r: RaftState, m: Message): void {
  checkMessage(r, m);
  wakeOnMessage(r, m);
  if (m.term > r.term && !acceptHigherTerm(r, m)) return;
  if (m.term < r.term) answerLowerTerm(r, m);
  else dispatch(r, m);
}

/**
 * Wakes a quiescent member when a message arrives. The exceptions are a request to become quiescent, the agreement to
 * such a request, and the leader's answer to a read.
 */
function wakeOnMessage(r: RaftState, m: Message): void {
  if (!r.quiescent || ('rest' in m && m.rest === true)) return;
  if (m.from !== r.leader) wakeFollower(r);
  else if (m.type !== 'readIndexResp' || m.term !== r.term) wake(r);
}

/**
 * If the message has a higher term, adopts that term as in figure 3.1. Pre-votes and vote requests that would disrupt
 * an active leader do not change the term. Returns false if the message must be ignored.
 */
function acceptHigherTerm(r: RaftState, m: Message): boolean {
  switch (m.type) {
    case 'preVote':
      return !r.hasActiveLeader;
    case 'vote':
      // A removed or partitioned node must not depose a leader that this node still hears from (4.2.3).
      if (r.hasActiveLeader && !m.transfer) return false;
      becomeFollower(r, m.term, NO_NODE);
      return true;
    case 'preVoteResp':
      // Only a denial carries the peer's own term. A grant only echoes the requested term, which no node has entered
      // yet.
      if (m.reject) becomeFollower(r, m.term, NO_NODE);
      return true;
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      becomeFollower(r, m.term, m.from);
      return true;
    case 'voteResp':
    case 'appendResp':
    case 'heartbeatResp':
    case 'timeoutNow':
    case 'readIndex':
    case 'readIndexResp':
      becomeFollower(r, m.term, NO_NODE);
      return true;
  }
}

function answerLowerTerm(r: RaftState, m: Message): void {
  switch (m.type) {
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      // Report the newer term, so that the leader steps down. Otherwise this node could never follow that leader again:
      // with pre-vote this node does not campaign, so the leader would never learn of the newer term.
      r.outbox.messages.push({
        type: 'appendResp',
        from: r.id,
        to: m.from,
        term: r.term,
        reject: true,
        index: 0,
        hintIndex: 0,
        hintTerm: 0,
        lost: false,
      });
      return;
    case 'preVote':
      // Report the newer term, so that the candidate does not repeat its outdated request forever.
      r.outbox.messages.push({ type: 'preVoteResp', from: r.id, to: m.from, term: r.term, reject: true });
      return;
    case 'readIndex':
      handleReadIndex(r, m);
      return;
    case 'readIndexResp':
      handleReadIndexResp(r, m);
      return;
    case 'vote':
    case 'preVoteResp':
    case 'voteResp':
    case 'appendResp':
    case 'heartbeatResp':
    case 'timeoutNow':
      return;
  }
}

function dispatch(r: RaftState, m: Message): void {
  switch (m.type) {
    case 'preVote':
    case 'vote':
      return handleVoteRequest(r, m);
    case 'preVoteResp':
    case 'voteResp':
      return handleVoteResp(r, m);
    case 'append':
      followLeader(r, m);
      return handleAppend(r, m);
    case 'heartbeat':
      followLeader(r, m);
      return handleHeartbeat(r, m);
    case 'snapshot':
      followLeader(r, m);
      return handleSnapshot(r, m);
    case 'appendResp':
      return handleAppendResp(r, m);
    case 'heartbeatResp':
      return handleHeartbeatResp(r, m);
    case 'timeoutNow':
      return handleTimeoutNow(r, m);
    case 'readIndex':
      return handleReadIndex(r, m);
    case 'readIndexResp':
      return handleReadIndexResp(r, m);
  }
}

/**
 * Accepts the sender as the leader, because only the leader of a term sends these messages. A candidate becomes a
 * follower, and the election timer is reset (3.4).
 */
function followLeader(r: RaftState, m: Append | Heartbeat | InstallSnapshot): void {
  invariant(
    !r.isLeader && (r.leader === NO_NODE || r.leader === m.from),
    () => `Term ${r.term} has two leaders, ${r.leader} and ${m.from}.`,
  );
  r.awaitsHeartbeat = false;
  if (r.role === 'follower' && r.leader === m.from) r.electionElapsed = 0;
  else becomeFollower(r, r.term, m.from);
}
