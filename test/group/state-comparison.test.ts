import { StateComparison } from '../../src/group/integrity/state-comparison';
import type { StateCheck } from '../../src/group/integrity/log-tree';
import { encodeJson, PEER_CALLS, PeerBodyError } from '../../src/group/peers/peer-calls';
import type { CoreStatus } from '../../src/raft/core';
import { CallError } from '../../src/raft/transport';
import { configurationOf, idOf, nameOf } from '../node/membership/members';
import { recordedEvents } from '../node/recorded-events';

const check = (index: number, byte: number): StateCheck => ({ index, digest: Buffer.alloc(32, byte) });

/** A member that compares its state with that of peers, whose checks the test sets. */
class Member {
  readonly events = recordedEvents();
  readonly diverged: string[] = [];
  readonly peers = new Map<string, readonly StateCheck[] | Error>();
  checks: readonly StateCheck[] = [];
  asked = 0;
  readonly comparison: StateComparison;

  constructor(self: number, voters: readonly number[]) {
    const status = { id: idOf(self), configuration: configurationOf([...voters]) } as CoreStatus;
    this.comparison = new StateComparison({
      replica: { status: () => status },
      checks: () => this.checks,
      call: async (to, method) => {
        expect(method).toBe(PEER_CALLS.checks);
        this.asked += 1;
        const answer = this.peers.get(to) ?? new CallError('UNAVAILABLE', 'GONE', 'not there', { sent: false });
        if (answer instanceof Error) throw answer;
        return encodeJson({ checks: answer.map(({ index, digest }) => [index, digest.toString('hex')]) });
      },
      nameOf: () => nameOf(9),
      events: this.events,
      diverged: (why) => void this.diverged.push(why),
    });
  }

  has(own: readonly StateCheck[], ...peers: (readonly StateCheck[] | Error)[]): Promise<void> {
    this.checks = own;
    peers.forEach((checks, at) => this.peers.set(idOf(at + 2), checks));
    return this.comparison.step();
  }

  get errors(): string[] {
    return this.events.of('error').map(({ message }) => message);
  }
}

describe('comparing states', () => {
  test('matching states pass, and peers are not asked again until there are new checks', async () => {
    const member = new Member(1, [1, 2, 3]);
    await member.has([check(256, 1)], [check(256, 1)], [check(256, 1)]);
    expect(member.comparison.comparedIndex).toBe(256);
    await member.comparison.step();
    expect(member.asked).toBe(2);
    expect([member.diverged, member.errors]).toEqual([[], []]);
  });

  test('a node that differs from a majority has diverged, even if one peer does not respond', async () => {
    const member = new Member(1, [1, 2, 3]);
    await member.has([check(256, 9)], [check(256, 1)], [check(256, 1)]);
    expect(member.diverged).toEqual([expect.stringContaining('At entry 256')]);
    const alone = new Member(1, [1, 2, 3]);
    await alone.has([check(256, 9)], [check(256, 1)]);
    expect([alone.diverged, alone.comparison.comparedIndex]).toEqual([[], 0]);
    await alone.has([check(256, 9)], [check(256, 1)], [check(256, 1)]);
    expect(alone.diverged).toHaveLength(1);
  });

  test('a node in the majority reports the diverged node once', async () => {
    const member = new Member(1, [1, 2, 3]);
    await member.has([check(256, 1)], [check(256, 1)], [check(256, 9)]);
    await member.has([check(256, 1), check(512, 2)], [check(512, 2)], [check(512, 9)]);
    expect(member.diverged).toEqual([]);
    expect(member.errors).toEqual(['the state of a node differs from that of the majority']);
  });

  test('two nodes that differ without a third are both reported, and continue', async () => {
    const member = new Member(1, [1, 2]);
    await member.has([check(256, 1)], [check(256, 9)]);
    expect(member.diverged).toEqual([]);
    expect(member.errors).toEqual([expect.stringContaining('no majority')]);
    expect(member.comparison.comparedIndex).toBe(256);
  });

  test('two of five nodes with the same wrong state have still diverged', async () => {
    const member = new Member(1, [1, 2, 3, 4, 5]);
    await member.has([check(256, 9)], [check(256, 9)], [check(256, 1)], [check(256, 1)], [check(256, 1)]);
    expect(member.diverged).toHaveLength(1);
  });

  test('waits for a lagging peer, and compares the missed checks in order', async () => {
    const member = new Member(1, [1, 2, 3]);
    await member.has([check(256, 1), check(512, 2)], [], []);
    expect(member.comparison.comparedIndex).toBe(0);
    await member.has([check(256, 1), check(512, 2)], [check(256, 1)], []);
    expect(member.comparison.comparedIndex).toBe(256);
    await member.has([check(256, 1), check(512, 2)], [check(256, 1), check(512, 2)], []);
    expect(member.comparison.comparedIndex).toBe(512);
  });

  test('a learner compares itself with the voters, but does not count towards the majority', async () => {
    const learner = new Member(4, [1, 2, 3]);
    learner.checks = [check(256, 9)];
    for (const voter of [1, 2]) learner.peers.set(idOf(voter), [check(256, 1)]);
    await learner.comparison.step();
    expect(learner.diverged).toHaveLength(1);
  });

  test('a node that is alone compares nothing', async () => {
    const member = new Member(1, [1]);
    await member.has([check(256, 1)]);
    expect([member.asked, member.diverged]).toEqual([0, []]);
  });

  test('an invalid response is ignored', async () => {
    const member = new Member(1, [1, 2, 3]);
    await member.has([check(256, 9)], new PeerBodyError('no JSON'), [check(256, 1)]);
    expect([member.diverged, member.errors, member.comparison.comparedIndex]).toEqual([[], [expect.any(String)], 0]);
  });

  test('serves its own checks', () => {
    const member = new Member(1, [1, 2]);
    member.checks = [check(256, 0xab)];
    expect(JSON.parse(member.comparison.serve().toString())).toEqual({ checks: [[256, 'ab'.repeat(32)]] });
  });
});
