import type { Configuration, NodeId } from '../types';

export type VoteResult = 'won' | 'lost' | 'pending';

/**
 * Returns the result of an election. A joint configuration (4.3) needs a majority in both halves. An empty half counts
 * as won, which is safe because no node campaigns in an empty configuration.
 * @param voteOf returns true if the vote was granted, false if it was denied, and undefined if there is no response yet
 */
export function voteResult(configuration: Configuration, voteOf: (id: NodeId) => boolean | undefined): VoteResult {
  const incomingResult = majorityVote(configuration.voters, voteOf);
  if (configuration.votersOutgoing.length === 0) return incomingResult;
  const outgoingResult = majorityVote(configuration.votersOutgoing, voteOf);
  if (incomingResult === 'lost' || outgoingResult === 'lost') return 'lost';
  return incomingResult === 'won' ? outgoingResult : incomingResult;
}

/**
 * Returns the highest index that a majority has acknowledged. A joint configuration needs a majority in each half. The
 * function also works for read round numbers in place of indexes. Returns Number.MAX_SAFE_INTEGER for an empty
 * configuration.
 */
export function quorumIndex(configuration: Configuration, ackOf: (id: NodeId) => number): number {
  const incomingResult = majorityIndex(configuration.voters, ackOf);
  if (configuration.votersOutgoing.length === 0) return incomingResult;
  return Math.min(incomingResult, majorityIndex(configuration.votersOutgoing, ackOf));
}

function majorityVote(voters: readonly NodeId[], voteOf: (id: NodeId) => boolean | undefined): VoteResult {
  let grantedCount = 0;
  let missingVoteCount = 0;
  for (const id of voters) {
    const vote = voteOf(id);
    if (vote === undefined) missingVoteCount += 1;
    else if (vote) grantedCount += 1;
  }
  const neededVotes = majorityOf(voters.length);
  if (voters.length === 0 || grantedCount >= neededVotes) return 'won';
  return grantedCount + missingVoteCount >= neededVotes ? 'pending' : 'lost';
}

function majorityIndex(voters: readonly NodeId[], ackOf: (id: NodeId) => number): number {
  if (voters.length === 0) return Number.MAX_SAFE_INTEGER;
  const acknowledgedIndexes = voters.map(ackOf).sort(descending);
  return acknowledgedIndexes[majorityOf(voters.length) - 1] ?? 0;
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

function descending(a: number, b: number): number {
  return b - a;
}
