import { invariant } from './errors';
import { isAtLeastAsUpToDate } from './log/raft-log';
import { quorumIndex } from './membership/quorum';
import type { RaftState } from './raft-state';

/**
 * Commits the entries that a majority has on disk, provided that the last of these entries is from the current term. An
 * entry from an earlier term can still be overwritten even if a majority has it (3.6.2, figure 3.7). Such an entry is
 * committed together with the first entry of the current term.
 */
export function advanceCommit(r: RaftState): void {
  const index = quorumIndex(r.configuration, r.matchOf);
  if (index <= r.log.commit || !r.log.has(index, r.term)) return;
  r.log.commitTo(index);
  r.uncommitted.committedTo(index);
  for (const peer of r.progress.values()) peer.commitAdvanced(index);
}

/**
 * Whether this leader's no-op entry is committed. Only then does its commit index cover everything that earlier leaders
 * committed (6.4).
 */
export function hasCommittedInTerm(r: RaftState): boolean {
  return r.isLeader && r.log.commit >= r.termStart;
}

/**
 * Clears `mayHaveLost`, the mark that says that this node may have lost acknowledged entries. The mark is cleared once
 * the log on disk is at least as up to date as the log was before the loss.
 */
export function clearLossIfRecovered(r: RaftState): void {
  if (r.lost === undefined || r.installing !== undefined) return;
  const { durable } = r.log;
  if (!isAtLeastAsUpToDate({ index: durable, term: r.log.termOf(durable) }, r.lost)) return;
  r.lost = r.outbox.lossBound = undefined;
  r.outbox.lossRecovered = true;
}

export function recordAppliedIndex(r: RaftState, index: number): void {
  // A snapshot that was installed meanwhile may be ahead of this entry.
  if (index <= r.log.applied) return;
  invariant(
    index <= r.log.handedOver,
    () => `Entry ${index} was reported as applied, but only entries up to ${r.log.handedOver} were handed over.`,
  );
  r.log.applied = index;
  r.membership.compactTo(index);
}
