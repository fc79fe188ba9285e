/** Each condition for a commit, a vote and a read, in a state where it alone decides. */
import { type PreVote, type Vote } from '../../../src/raft/core/messages';
import { advanceCommit, clearLossIfRecovered, hasCommittedInTerm } from '../../../src/raft/core/commit';
import { END_OF_TERM, leaderClaims, narrowBound, onEntryMissing } from '../../../src/raft/core/discovered-loss';
import {
  campaign,
  handleVoteRequest,
  handleVoteResp,
  mayCampaign,
  onOwnVoteDurable,
} from '../../../src/raft/core/election';
import { RaftState } from '../../../src/raft/core/raft-state';
import { handleReadIndex, handleReadIndexResp, refuseAllReads, requestRead } from '../../../src/raft/core/read-index';
import { configuration, entry, id, MemoryLog } from './memory-log';
import { soloOptions } from './solo';

const SNAPSHOT = { index: 9, term: 2, configuration: configuration([1, 2, 3]) };
const CANDIDATE = { role: 'candidate', vote: id(1) } as const;
const LEADER = { role: 'leader', leader: id(1), termStart: 3 } as const;

/** Node 1 in term 2, with entries of the terms 1, 1 and 2. */
function stateWith(changes: Partial<RaftState> = {}, voters = [1, 2, 3]): RaftState {
  const log = new MemoryLog({ index: 0, term: 0 }, [entry(1, 1), entry(2, 1), entry(3, 2)]);
  const state = Object.assign(new RaftState(soloOptions(voters, {}, log)), changes);
  state.updateProgress();
  return state;
}

function respond(state: RaftState, type: 'preVoteResp' | 'voteResp', from: number, term: number, reject = false) {
  handleVoteResp(state, { type, from: id(from), to: id(1), term, reject });
  return state.role;
}

test('a majority commits only an entry of the current term', () => {
  const state = stateWith(LEADER);
  const [fast, silent] = [...state.progress.values()];
  const commitWith = (match: number) => {
    fast!.match = match;
    advanceCommit(state);
    return [state.log.commit, hasCommittedInTerm(state)];
  };
  const advanced = jest.spyOn(silent!, 'commitAdvanced');
  expect([2, 3, 3].map(commitWith)).toEqual([
    [0, false],
    [3, true],
    [3, true],
  ]);
  expect([advanced.mock.calls, hasCommittedInTerm(stateWith())]).toEqual([[[3]], false]);
});

test('only a voter with a whole log that does not lead may campaign', () => {
  const others = [LEADER, { installing: SNAPSHOT }, { lost: SNAPSHOT }].map((changes) => stateWith(changes));
  expect([stateWith(), stateWith({}, [2, 3]), ...others].map(mayCampaign)).toEqual([true, false, false, false, false]);
});

test.each<[string, Partial<RaftState>, Partial<Vote> | Partial<PreVote>, boolean]>([
  ['has not voted', {}, {}, true],
  ['has voted for this candidate', { vote: id(2) }, {}, true],
  ['has voted for another', { vote: id(3) }, {}, false],
  ['knows a leader', { leader: id(3) }, {}, false],
  ['has voted in the term of a pre-vote', { vote: id(3) }, { type: 'preVote' }, false],
  ['has voted before the term of a pre-vote', { vote: id(3) }, { type: 'preVote', term: 3 }, true],
  ['has a newer log than a pre-candidate', {}, { type: 'preVote', term: 3, lastTerm: 1 }, false],
  ['knows that the same entries are committed', { rejectedCommit: 3 }, {}, true],
  ['knows that one more entry is committed', { rejectedCommit: 4 }, {}, false],
  ['has lost one more entry', { lost: { index: 4, term: 2 } }, {}, false],
  ['has lost what the candidate has', { lost: { index: 4, term: 2 } }, { lastIndex: 4 }, true],
])('the vote of a node that %s', (_, changes, fields, isGranted) => {
  const state = stateWith({ ...changes, electionElapsed: 5, votingTicks: 5 });
  const request = {
    type: 'vote',
    from: id(2),
    to: id(1),
    term: 2,
    lastIndex: 3,
    lastTerm: 2,
    transfer: false,
    ...fields,
  };
  handleVoteRequest(state, request as Vote | PreVote);
  const responses = state.outbox[fields.type ? 'messages' : 'messagesAfterSync'];
  expect(responses).toMatchObject([{ reject: !isGranted, term: isGranted ? request.term : 2 }]);
  const expected = isGranted && !fields.type ? [id(2), 0, 0] : [changes.vote ?? '', 5, 5];
  expect([state.vote, state.electionElapsed, state.votingTicks]).toEqual(expected);
});

test.each([
  ['candidate', 2, 1, true],
  ['candidate', 1, 1, false],
  ['candidate', 2, 3, false],
  ['follower', 2, 1, false],
] as const)('a %s whose stored vote of term %i is for node %i counts it: %s', (role, term, vote, counts) => {
  const state = stateWith({ ...CANDIDATE, role, votingTicks: 1 });
  onOwnVoteDurable(state, term, id(vote));
  expect([state.votes.has(id(1)), state.electionTimeout]).toEqual([counts, counts ? 12 : 10]);
});

test('a pre-candidate counts the first response of each voter to this campaign', () => {
  const [winner, loser] = [1, 2].map(() => stateWith()) as [RaftState, RaftState];
  for (const state of [winner, loser]) {
    campaign(state);
    respond(state, 'preVoteResp', 2, 2, true);
    respond(state, 'preVoteResp', 2, 3);
    expect(respond(state, 'preVoteResp', 3, 2)).toBe('preCandidate');
  }
  expect(respond(loser, 'preVoteResp', 3, 2, true)).toBe('follower');
  expect(respond(winner, 'preVoteResp', 3, 3)).toBe('candidate');
  expect(winner.outbox.messagesAfterSync).toMatchObject([{ transfer: false }, { transfer: false }]);
});

test.each([
  [3, 'leader'],
  [4, 'follower'],
])('a winner who knows that %i entries are committed becomes a %s', (rejectedCommit, role) => {
  const state = stateWith({ ...CANDIDATE, rejectedCommit });
  expect([2, 3].map((from) => respond(state, 'voteResp', from, 2))).toEqual(['candidate', role]);
});

describe('the bound of a loss', () => {
  const WHOLE_TERM = { index: END_OF_TERM, term: 2 };

  test.each([
    [6, undefined, undefined],
    [5, undefined, WHOLE_TERM],
    [5, { index: 4, term: 2 }, WHOLE_TERM],
    [5, { index: 9, term: 1 }, WHOLE_TERM],
    [5, { index: 5, term: 2 }, undefined],
  ])('after 5 acknowledged entries, a missing entry %i changes it from %j to %j', (index, lost, bound) => {
    const state = stateWith({ lost });
    leaderClaims(state).acknowledged = 5;
    state.outbox.lossRecovered = true;
    onEntryMissing(state, index);
    expect([state.lost, state.outbox.lossBound, state.outbox.lossRecovered]).toEqual([bound ?? lost, bound, !bound]);
  });

  test('is not set by what an earlier leader has claimed', () => {
    const state = stateWith();
    leaderClaims(state).acknowledged = 5;
    state.term++;
    onEntryMissing(state, 5);
    expect(state.lost).toBeUndefined();
  });

  test.each([
    [WHOLE_TERM, 3, 4, 4],
    [WHOLE_TERM, 4, 3, 4],
    [WHOLE_TERM, 3, 3, undefined],
    [{ index: 5, term: 2 }, 3, 3, 5],
    [{ ...WHOLE_TERM, term: 1 }, 3, 3, END_OF_TERM],
  ])('%j, with %i committed and %i acknowledged entries, is narrowed to %s', (lost, commit, acknowledged, index) => {
    const state = stateWith({ lost });
    leaderClaims(state).acknowledged = acknowledged;
    narrowBound(state, commit);
    expect(state.lost?.index).toBe(index);
  });

  test.each([
    [3, undefined, true],
    [2, undefined, false],
    [3, SNAPSHOT, false],
  ])('ends only once the entries are on disk, and stay there (%#)', (durable, installing, ends) => {
    const state = stateWith({ lost: { index: 3, term: 2 }, installing });
    state.log.durable = durable;
    clearLossIfRecovered(state);
    expect([state.lost === undefined, state.outbox.lossRecovered]).toEqual([ends, ends]);
  });
});

test('every read that cannot be confirmed is refused, and none gets an index', () => {
  const state = stateWith({ ...LEADER, quiescent: true });
  handleReadIndex(state, { type: 'readIndex', from: id(2), to: id(1), term: 2, context: 1 });
  expect(state.quiescent).toBe(false);
  requestRead(state, 1);
  state.log.commitTo(3);
  jest.spyOn(state.reads, 'add').mockReturnValueOnce(false);
  for (const context of [2, 3, 4]) requestRead(state, context);
  refuseAllReads(state);
  handleReadIndexResp(state, {
    type: 'readIndexResp',
    from: id(2),
    to: id(1),
    term: 3,
    context: 5,
    index: 0,
    refusal: 'not_leader',
  });
  const { readRefusals, readStates } = state.outbox;
  expect([readRefusals.map(({ context }) => context), readStates]).toEqual([[1, 2, 3, 4, 5], []]);
});
