import { hasCommittedInTerm } from './commit';
import { askForReadRound } from './heartbeat';
import type { ReadIndex, ReadIndexResp } from './messages';
import { quorumIndex } from './membership/quorum';
import type { RaftState } from './raft-state';
import type { PendingRead } from './read-queue';
import { wake, wakeFollower } from './quiescence';
import { NO_NODE, type NodeId, type ReadRefusalReason } from './types';

/**
 * Handles a linearizable read requested on this node (6.4). There are no leases: a majority has to confirm the
 * leadership after the read arrived, so that a leader that was paused cannot return stale data.
 */
export function requestRead(r: RaftState, context: number): void {
  wakeFollower(r);
  if (r.isLeader) {
    addRead(r, { from: r.id, context });
  } else if (r.leader === NO_NODE) {
    r.outbox.readRefusals.push({ context, reason: 'no_leader' });
  } else {
    r.outbox.messages.push({ type: 'readIndex', from: r.id, to: r.leader, term: r.term, context });
  }
}

export function handleReadIndex(r: RaftState, m: ReadIndex): void {
  const read = { from: m.from, context: m.context };
  if (r.isLeader) addRead(r, read);
  else refuse(r, read, 'not_leader');
}

/**
 * Handles the leader's answer to a follower's read request. The response is valid regardless of its term, because the
 * leadership was confirmed after this node sent its request.
 */
export function handleReadIndexResp(r: RaftState, m: ReadIndexResp): void {
  if (m.refusal === '') r.outbox.readStates.push({ context: m.context, index: m.index });
  else r.outbox.readRefusals.push({ context: m.context, reason: m.refusal });
}

/** Starts one round of leadership confirmation for all reads that arrived since the last Ready. */
export function startReadRound(r: RaftState): void {
  if (!r.reads.startRound(r.log.commit)) return;
  confirmReads(r);
  if (r.reads.newestRound > 0) askForReadRound(r);
}

/** Answers the reads of all rounds that a quorum has confirmed. A single voter is its own quorum. */
export function confirmReads(r: RaftState): void {
  const ownRound = r.reads.newestRound;
  if (ownRound === 0) return;
  const confirmedRound = quorumIndex(r.configuration, (id) =>
    id === r.id ? ownRound : (r.progress.get(id)?.readRound ?? 0),
  );
  for (const round of r.reads.confirmed(confirmedRound)) {
    for (const read of round.reads) answer(r, read, round.index, '');
  }
}

/** Refuses all pending reads when this node loses its leadership, since they can no longer be confirmed. */
export function refuseAllReads(r: RaftState): void {
  for (const read of r.reads.drain()) refuse(r, read, 'leadership_lost');
}

function addRead(r: RaftState, read: PendingRead): void {
  // A read wakes the group but does not reset the idle timer, so the group becomes quiescent again right away.
  // Otherwise a client that polls a thousand groups every few seconds would keep all of those groups awake.
  wake(r);
  if (!hasCommittedInTerm(r)) refuse(r, read, 'not_committed_in_term');
  else if (!r.reads.add(read)) refuse(r, read, 'too_many_reads');
}

function refuse(r: RaftState, read: PendingRead, reason: ReadRefusalReason): void {
  answer(r, read, 0, reason);
}

function answer(r: RaftState, read: PendingRead, index: number, refusal: ReadRefusalReason | ''): void {
  if (read.from !== r.id) {
    const to: NodeId = read.from;
    r.outbox.messages.push({
      type: 'readIndexResp',
      from: r.id,
      to,
      term: r.term,
      context: read.context,
      index,
      refusal,
    });
  } else if (refusal === '') {
    r.outbox.readStates.push({ context: read.context, index });
  } else {
    r.outbox.readRefusals.push({ context: read.context, reason: refusal });
  }
}
