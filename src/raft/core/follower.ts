import { clearLossIfRecovered } from './commit';
import { leaderClaims, narrowBound, onEntryMissing } from './discovered-loss';
import { invariant } from './errors';
import type { Append, AppendResp, Heartbeat, InstallSnapshot } from './messages';
import type { RaftState } from './raft-state';
import { acceptQuiesceRequest } from './quiescence';
import { type Entry, type NodeId, type SnapshotMeta, NO_NODE } from './types';

/**
 * A leader that knows that this node lags sends it an append after a heartbeat. After this many heartbeats without one,
 * the leader must be counting entries that this node no longer has.
 */
const MAX_UNCONFIRMED_HEARTBEATS = 5;

/** Handles AppendEntries (3.5). The caller has checked that `m` comes from the leader of this term. */
export function handleAppend(r: RaftState, m: Append): void {
  if (r.installing !== undefined) return;
  const { log } = r;
  if (m.prevIndex < log.commit) {
    // This message is stale. The leader has every entry that is committed here, so acknowledge up to the commit index.
    accept(r, m.from, log.commit);
    return;
  }
  if (!log.has(m.prevIndex, m.prevTerm)) {
    onEntryMissing(r, m.prevIndex);
    r.rejectedCommit = Math.max(r.rejectedCommit, m.commit);
    reject(r, m.from, m.prevIndex, m.prevTerm);
    return;
  }
  const conflictAt = firstConflictPosition(r, m.entries);
  if (conflictAt !== undefined) onEntryMissing(r, m.prevIndex + 1 + conflictAt);
  if (conflictAt !== undefined) replaceLog(r, m.entries.slice(conflictAt));
  const lastMatchedIndex = m.prevIndex + m.entries.length;
  const claims = leaderClaims(r);
  claims.matched = Math.max(claims.matched, lastMatchedIndex);
  claims.unconfirmedHeartbeats = 0;
  narrowBound(r, m.commit);
  // An append that only announces a commit needs no response, because the entries were acknowledged when they arrived.
  // If that acknowledgement was lost, the leader asks again after the next heartbeat, and the commit is no longer new.
  const isAnnouncement = m.entries.length === 0 && m.commit === m.prevIndex && m.commit > log.commit;
  // Commit only up to the last entry of this message. After that entry, this node's log may still hold entries that the
  // leader does not have.
  log.commitTo(Math.min(m.commit, lastMatchedIndex));
  if (!isAnnouncement) accept(r, m.from, lastMatchedIndex);
}

export function handleHeartbeat(r: RaftState, m: Heartbeat): void {
  if (r.installing === undefined && m.commit > r.log.commit) commitFromHeartbeat(r, m);
  r.outbox.messages.push({
    type: 'heartbeatResp',
    from: r.id,
    to: m.from,
    term: r.term,
    context: m.context,
    ...(acceptQuiesceRequest(r, m) && { rest: true }),
  });
}

/** Sends the leader a heartbeat response that it has not asked for. The response confirms no read. */
export function reportToLeader(r: RaftState): void {
  if (r.role !== 'follower' || r.leader === NO_NODE || r.quiescent) return;
  r.outbox.messages.push({ type: 'heartbeatResp', from: r.id, to: r.leader, term: r.term, context: 0 });
}

/**
 * Commits what a heartbeat says, if this log is known to be the leader's that far. A disk that was rolled back may have
 * fewer entries than the leader counts, or other ones from an earlier term.
 */
function commitFromHeartbeat(r: RaftState, m: Heartbeat): void {
  const { log } = r;
  const claims = leaderClaims(r);
  claims.acknowledged = Math.max(claims.acknowledged, m.commit);
  // A log that ends with an entry of the leader's term matches the leader's log throughout.
  const matched = log.lastTerm === m.term ? log.lastIndex : Math.max(claims.matched, log.commit);
  if (m.commit <= matched) {
    log.commitTo(m.commit);
    return;
  }
  if (m.commit > log.lastIndex) onEntryMissing(r, m.commit);
  else if (r.lost === undefined && ++claims.unconfirmedHeartbeats < MAX_UNCONFIRMED_HEARTBEATS) return;
  // The leader then stops counting the entries after `matched`, and sends them again.
  sendRejection(r, m.from, { index: m.commit, hintIndex: matched, lost: true });
}

/**
 * Handles a fully received snapshot from the leader. The snapshot is not installed if the last entry that it covers is
 * already committed on this node or is present in this node's log.
 */
export function handleSnapshot(r: RaftState, m: InstallSnapshot): void {
  if (r.installing !== undefined) return;
  const { log } = r;
  if (m.meta.index <= log.commit) {
    accept(r, m.from, log.commit);
  } else if (log.has(m.meta.index, m.meta.term)) {
    // Keep the log: it has everything that the snapshot covers, and maybe further acknowledged entries.
    log.commitTo(m.meta.index);
    accept(r, m.from, m.meta.index);
  } else {
    r.installing = m.meta;
    r.outbox.installSnapshot = m.meta;
  }
}

/** Called when the replica has durably replaced its state and log with the snapshot. */
export function onSnapshotInstalled(r: RaftState, meta: SnapshotMeta): void {
  invariant(
    r.installing !== undefined && r.installing.index === meta.index && r.installing.term === meta.term,
    () =>
      `The snapshot at ${meta.index} (term ${meta.term}) was reported as installed, ` +
      `but the expected one is ${r.installing === undefined ? 'none' : `at ${r.installing.index}`}.`,
  );
  r.log.resetTo(meta);
  r.membership.reset(meta);
  r.installing = undefined;
  clearLossIfRecovered(r);
  if (r.leader !== NO_NODE && !r.isLeader) accept(r, r.leader, meta.index);
}

/**
 * Returns the position in `entries` of the first entry that is not in the log. Returns undefined if all of `entries`
 * are in the log. The log is replaced only from that entry on, because a delayed or duplicate append must not remove
 * entries that were acknowledged later.
 */
function firstConflictPosition(r: RaftState, entries: readonly Entry[]): number | undefined {
  for (let at = 0; at < entries.length; at++) {
    const entry = entries[at];
    if (entry !== undefined && !r.log.has(entry.index, entry.term)) return at;
  }
  return undefined;
}

function replaceLog(r: RaftState, entries: readonly Entry[]): void {
  const from = entries[0]?.index ?? Number.NaN;
  invariant(
    from > r.log.commit,
    () =>
      `The leader ${r.leader} of term ${r.term} sent entry ${from} with term ${entries[0]?.term}, ` +
      `but that entry is committed here with term ${r.log.termAt(from)}.`,
  );
  if (from <= r.log.lastIndex) r.membership.truncateFrom(from);
  r.log.replaceFrom(entries);
  for (const entry of entries) {
    if (entry.config !== undefined) r.membership.append(entry.index, entry.config);
  }
}

function accept(r: RaftState, to: NodeId, index: number): void {
  r.outbox.sendAfterSync({
    type: 'appendResp',
    from: r.id,
    to,
    term: r.term,
    reject: false,
    index,
    hintIndex: 0,
    hintTerm: 0,
    lost: false,
  });
}

/**
 * Rejects an append. The response includes a hint: the highest index at which the logs can match. Above that index,
 * this log's terms are higher than the leader's `prevTerm`. The leader does the same search in its own log, so one
 * response can skip many entries, as with etcd's findConflictByTerm.
 */
function reject(r: RaftState, to: NodeId, prevIndex: number, prevTerm: number): void {
  const hintIndex = r.log.lastIndexUpToTerm(prevIndex, prevTerm);
  sendRejection(r, to, { index: prevIndex, hintIndex, lost: r.lost !== undefined && prevIndex > r.log.lastIndex });
}

function sendRejection(
  r: RaftState,
  to: NodeId,
  { index, hintIndex, lost }: Pick<AppendResp, 'index' | 'hintIndex' | 'lost'>,
): void {
  r.outbox.sendAfterSync({
    type: 'appendResp',
    from: r.id,
    to,
    term: r.term,
    reject: true,
    index,
    hintIndex,
    hintTerm: r.log.termAt(hintIndex) ?? 0,
    lost,
  });
}
