import { memberIds } from './membership/configuration';
import { invariant } from './errors';
import { appendAsLeader } from './log/leader-log';
import type { RaftState } from './raft-state';
import { refuseAllReads } from './read-index';
import { EntryKind, NO_NODE, type NodeId } from './types';

/**
 * Makes this node a follower. The election timer is reset only if `leader` is known or this node was the leader itself.
 * A denied vote request or a message from a deposed leader must not delay this node's own campaign.
 * @param leader the leader of `term`, or NO_NODE if it is unknown
 */
export function becomeFollower(r: RaftState, term: number, leader: NodeId): void {
  invariant(term >= r.term, () => `The term cannot go back from ${r.term} to ${term}.`);
  const wasLeader = r.isLeader;
  if (term > r.term) {
    r.term = term;
    r.vote = NO_NODE;
  }
  r.role = 'follower';
  r.quiescent = false;
  r.leader = leader;
  r.votes.clear();
  if (wasLeader) {
    r.progress.clear();
    r.uncommitted.reset(0);
    r.transferee = NO_NODE;
    r.termStart = 0;
    refuseAllReads(r);
  }
  if (leader !== NO_NODE) r.exitedLeader = NO_NODE;
  if (wasLeader || leader !== NO_NODE) r.restartElectionTimer();
}

/** Makes this node a pre-candidate. A pre-vote changes neither the term nor the vote (9.6). */
export function becomePreCandidate(r: RaftState): void {
  invariant(!r.isLeader, () => `The leader of term ${r.term} cannot become a candidate.`);
  r.role = 'preCandidate';
  r.leader = NO_NODE;
  r.votes.clear();
  r.restartElectionTimer();
}

export function becomeCandidate(r: RaftState): void {
  invariant(!r.isLeader, () => `The leader of term ${r.term} cannot become a candidate.`);
  r.role = 'candidate';
  r.term += 1;
  r.vote = r.id;
  r.leader = NO_NODE;
  r.votes.clear();
  r.restartElectionTimer();
}

/**
 * Makes this node the leader. The new leader begins its term with a no-op entry. Committing that entry also commits all
 * earlier entries (3.6.2, 6.4).
 */
export function becomeLeader(r: RaftState): void {
  invariant(
    r.role === 'candidate' && r.vote === r.id,
    () => `A ${r.role} that voted for "${r.vote}" cannot become the leader of term ${r.term}.`,
  );
  invariant(
    !r.log.hasPending,
    () =>
      `The candidate of term ${r.term} won before the replica had its log, so new entries could not be chained to it.`,
  );
  r.role = 'leader';
  r.leader = r.id;
  r.exitedLeader = NO_NODE;
  r.votes.clear();
  r.electionElapsed = 0;
  r.idleTicks = r.options.quiescence?.afterTicks ?? 0;
  r.uncommitted.reset(r.log.lastIndex);
  invariant(memberIds(r.configuration).length > 0, () => `Node ${r.id} cannot lead an empty configuration.`);
  r.updateProgress();
  r.termStart = appendAsLeader(r, EntryKind.noop, [], 0).index;
}
