/**
 * A node whose disk was rolled back to an earlier image, or has lost whole writes, starts with a log that looks intact.
 * Only the leader knows better: a heartbeat's commit index never exceeds what this node has acknowledged to it.
 *
 * Once a message contradicts the log, the node sets the same bound as after damage (see CoreOptions.mayHaveLost). It
 * cannot know how much it had acknowledged, so the bound is first the end of the leader's term. The leader stops counting
 * the lost entries before it sends an append that this node can accept. The commit index in that append therefore covers
 * every entry that was committed with the help of a lost acknowledgement, and it becomes the bound.
 *
 * The node may also have forgotten its vote in this term or an earlier one. A candidate of such a term has no entry of
 * the leader's term, so the bound denies it a second vote.
 */
import { clearLossIfRecovered } from './commit';
import { isAtLeastAsUpToDate } from './log/raft-log';
import type { LeaderClaims, RaftState } from './raft-state';
import type { LogPosition } from './types';

/** The index of a bound that covers every entry of its term. */
export const END_OF_TERM = Number.MAX_SAFE_INTEGER;

/** Returns what this process has learned from the leader of the current term. */
export function leaderClaims(r: RaftState): LeaderClaims {
  if (r.claims.term !== r.term) r.claims = { term: r.term, acknowledged: 0, matched: 0, unconfirmedHeartbeats: 0 };
  return r.claims;
}

/** Called when this log lacks the leader's entry at `index`. That is a loss if this node has acknowledged the entry. */
export function onEntryMissing(r: RaftState, index: number): void {
  if (index > leaderClaims(r).acknowledged) return;
  const isKnown = r.lost !== undefined && isAtLeastAsUpToDate(r.lost, { index, term: r.term });
  if (!isKnown) setBound(r, { index: END_OF_TERM, term: r.term });
}

/** Called when this node has accepted an append with this commit index. */
export function narrowBound(r: RaftState, commit: number): void {
  if (r.lost?.index !== END_OF_TERM || r.lost.term !== r.term) return;
  setBound(r, { index: Math.max(commit, leaderClaims(r).acknowledged), term: r.term });
  clearLossIfRecovered(r);
}

function setBound(r: RaftState, bound: LogPosition): void {
  r.lost = r.outbox.lossBound = bound;
  r.outbox.lossRecovered = false;
}
