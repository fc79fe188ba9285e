/**
 * Saves messages and syncs while a group commits large entries in quick succession. After a voter has been sent a large
 * entry, the leader delays what no commit depends on:
 * - The commit index waits for the next entry, instead of being announced in a message of its own.
 * - If the majority does not need the voter, further entries accumulate. The voter then writes them with one sync.
 *
 * The delay ends before the voter's next heartbeat is due, or as soon as a read needs it to end. It changes only when
 * messages are sent, so a bug here cannot violate safety.
 */
import { isVoter } from './membership/configuration';
import type { Progress } from './progress';
import type { RaftState } from './raft-state';
import { type Entry, NO_NODE, type NodeId } from './types';

/** Limits how much a voter has to catch up if the majority suddenly needs it. */
const MAX_DELAYED_ENTRIES = 8;

/** Called after an append to the peer, with the last entry of that append. */
export function delayAfterAppend(r: RaftState, id: NodeId, peer: Progress, last: Entry | undefined): void {
  const { bulk } = r.options;
  peer.delayTicks = 0;
  if (bulk === undefined || last?.index !== r.log.lastIndex || peer.state !== 'replicate') return;
  const bytes = last.data.length;
  if (bytes >= bulk.minEntryBytes && bytes <= bulk.maxEntryBytes && isVoter(r.configuration, id))
    peer.delayTicks = bulk.delayTicks;
}

export function delaysEntries(r: RaftState, peer: Progress): boolean {
  return peer.delayTicks > 0 && peer.isSpare && r.log.lastIndex - peer.next < MAX_DELAYED_ENTRIES;
}

export function tickDelays(r: RaftState): void {
  for (const peer of r.progress.values()) {
    if (peer.delayTicks > 1) peer.delayTicks -= 1;
    else endDelay(r, peer);
  }
}

/** Makes the next flush send the peer the entries and the commit index that it lacks. */
export function endDelay(r: RaftState, peer: Progress): void {
  if (peer.delayTicks === 0) return;
  peer.delayTicks = 0;
  if (peer.sentCommit < r.log.commit) peer.mustSend = true;
}

/** Asks the leader to end the delay for this follower, which every heartbeat response does. */
export function requestDelayedEntries(r: RaftState): void {
  if (r.options.bulk === undefined || r.isLeader || r.leader === NO_NODE) return;
  r.outbox.messages.push({ type: 'heartbeatResp', from: r.id, to: r.leader, term: r.term, context: 0 });
}
