import { invariant } from './errors';
import { postponeHeartbeat } from './heartbeat';
import type { Progress } from './progress';
import type { RaftState } from './raft-state';
import type { Entry, NodeId } from './types';

const MAX_ENTRIES_PER_MESSAGE = 1024;

/**
 * If the replica does not answer a request for a snapshot or for entries, the core repeats the request after this
 * multiple of the minimum election timeout.
 */
const ELECTION_TIMEOUTS_PER_RETRY = 10;

/** Larger entries do not wait for an announcement, because too few of them arrive in that time to share an append. */
const MAX_DEFERRED_ENTRY_BYTES = 4096;

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

/**
 * Sends new entries to all peers. Called once per Ready, so that entries proposed together are sent together. The
 * leader writes the entries to its own disk at the same time (10.2.1).
 */
export function flushAppends(r: RaftState): void {
  const { commit } = r.log;
  // All members need to know when a new configuration or a new leader's no-op entry is committed. Such a commit is
  // therefore announced without waiting for `announceCommit`.
  const isUrgent = [r.termStart, r.membership.index].some((index) => index > r.announced && index <= commit);
  if (isUrgent || !r.options.waitsToAnnounce) announce(r, commit);
  for (const [id, peer] of r.progress) flushToPeer(r, id, peer);
}

/** Makes the next flush send the commit index, and the entries that were deferred for spare peers. */
export function announce(r: RaftState, commit: number): void {
  r.announced = Math.max(r.announced, commit);
  for (const peer of r.progress.values()) peer.isDeferred = false;
}

/** Sends a peer the entries that were loaded for Ready.reads. Returns false if the peer no longer needs the entries. */
export function sendLoadedEntries(r: RaftState, id: NodeId, entries: readonly Entry[]): boolean {
  const peer = r.progress.get(id);
  const first = entries[0];
  const last = entries.at(-1);
  if (peer === undefined || !peer.loading) return false;
  peer.loading = false;
  if (first === undefined || last === undefined || first.index !== peer.next || peer.state === 'snapshot') return false;
  // The log was trimmed while the entries were read, so the peer needs the snapshot now.
  if (last.index < r.log.firstIndex - 1) return false;
  invariant(
    last.index === first.index + entries.length - 1 && r.log.has(last.index, last.term),
    () =>
      `Entries ${first.index} to ${last.index} were loaded for ${id}, but the log has term ${r.log.termAt(last.index)} there.`,
  );
  const prevTerm = r.log.termAt(first.index - 1);
  if (prevTerm === undefined || (peer.state === 'replicate' ? peer.inflights.full : peer.probeSent)) return false;
  sendAppend(r, id, peer, prevTerm, entries);
  return true;
}

/**
 * Called if no entries could be loaded. The next Ready checks again whether the needed entries are in memory, on disk
 * or trimmed.
 */
export function onLoadingEnded(r: RaftState, id: NodeId): void {
  const peer = r.progress.get(id);
  if (peer !== undefined) peer.loading = false;
}

/**
 * Handles a lost connection to a peer. Appends in flight may have been lost, so the leader goes back to probing to find
 * out which appends arrived.
 */
export function onPeerUnreachable(r: RaftState, id: NodeId): void {
  const peer = r.progress.get(id);
  if (peer?.state !== 'replicate') return;
  peer.becomeProbe();
}

/**
 * Called when sending a snapshot has succeeded or failed. In both cases, the leader sends no further append until the
 * peer responds again.
 */
export function onSnapshotSent(r: RaftState, id: NodeId, ok: boolean, index: number | undefined): void {
  const peer = r.progress.get(id);
  if (peer?.state !== 'snapshot') return;
  peer.snapshotIndex = ok ? Math.max(peer.snapshotIndex, index ?? 0) : 0;
  peer.becomeProbe();
  peer.probeSent = true;
}

/** Repeats unanswered requests to the replica, so that no peer waits forever for a report that was lost. */
export function repeatRequests(r: RaftState): void {
  const retryTicks = ELECTION_TIMEOUTS_PER_RETRY * r.minElectionTicks;
  for (const [id, peer] of r.progress) {
    if (!peer.loading && peer.state !== 'snapshot') continue;
    peer.waitedTicks += 1;
    // While the peer is inactive, the request is postponed rather than dropped, because the peer may respond at any
    // time.
    if (peer.waitedTicks < retryTicks || !peer.recentActive) continue;
    peer.waitedTicks = 0;
    peer.loading = false;
    if (peer.state === 'snapshot') r.outbox.snapshotsToSend.push({ to: id });
  }
}

/**
 * Sends a peer the entries that it lacks. Under a steady stream of small writes, a peer that the majority does not need
 * receives several entries at a time, which saves most of its wake-ups and syncs. If another peer stalls, writes wait
 * until the next announcement. The spare peer then completes the majority, and gets further entries without delay.
 * A peer on which a caller waits gets every entry and commit index at once.
 */
function flushToPeer(r: RaftState, id: NodeId, peer: Progress): void {
  if (peer.loading || peer.state === 'snapshot') return;
  if (peer.state === 'probe') {
    if (!peer.probeSent) sendNext(r, id, peer);
    return;
  }
  if (peer.isDeferred && !peer.mustSend && !peer.awaitsCommits) return;
  const { log } = r;
  while (peer.next <= log.lastIndex && !peer.inflights.full) {
    if (!sendNext(r, id, peer)) return;
  }
  // Send an empty append to deliver a new commit index. A follower cannot apply an entry, or serve reads that depend on
  // it, until the follower knows that the entry is committed.
  const hasNewCommit = peer.sentCommit < (peer.awaitsCommits ? log.commit : r.announced) && !peer.inflights.full;
  if (hasNewCommit || peer.mustSend) {
    const prevTerm = log.termAt(peer.next - 1);
    if (prevTerm === undefined) requestSnapshot(r, id, peer);
    else sendAppend(r, id, peer, prevTerm, NO_ENTRIES);
  }
}

/**
 * Sends one append with as many entries as fit. Returns false if the replica has to load entries or send a snapshot
 * first.
 */
function sendNext(r: RaftState, id: NodeId, peer: Progress): boolean {
  const { log } = r;
  const prevTerm = log.termAt(peer.next - 1);
  if (prevTerm === undefined) {
    requestSnapshot(r, id, peer);
    return false;
  }
  let entries: readonly Entry[] | undefined = NO_ENTRIES;
  if (peer.next <= log.lastIndex) {
    entries = log.entries(peer.next, r.options.maxMessageBytes, MAX_ENTRIES_PER_MESSAGE);
    if (entries === undefined) {
      peer.loading = true;
      peer.waitedTicks = 0;
      r.outbox.reads.push({ peer: id, from: peer.next });
      return false;
    }
  }
  sendAppend(r, id, peer, prevTerm, entries);
  return true;
}

/**
 * Asks the replica to send a snapshot to a peer, because the next entry that the peer needs was trimmed from the log.
 * An inactive peer is skipped, since it could not receive the snapshot.
 */
function requestSnapshot(r: RaftState, id: NodeId, peer: Progress): void {
  if (!peer.recentActive) return;
  peer.becomeSnapshot(r.log.firstIndex - 1);
  r.outbox.snapshotsToSend.push({ to: id });
}

function sendAppend(r: RaftState, to: NodeId, peer: Progress, prevTerm: number, entries: readonly Entry[]): void {
  const prevIndex = peer.next - 1;
  const commit = r.log.commit;
  r.outbox.messages.push({ type: 'append', from: r.id, to, term: r.term, prevIndex, prevTerm, entries, commit });
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  peer.sent(prevIndex + entries.length, bytes, entries.length, commit);
  postponeHeartbeat(r, peer);
  // An announcement is due only after the next commit, so later entries may be deferred only behind an uncommitted one.
  const last = entries.at(-1);
  peer.isDeferred =
    peer.isSpare && last !== undefined && last.index > commit && last.data.length <= MAX_DEFERRED_ENTRY_BYTES;
}
