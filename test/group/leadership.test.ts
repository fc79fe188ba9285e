import { rankSuccessors } from '../../src/group/handover/successors';
import { Leadership } from '../../src/group/leadership';
import { PEER_CALLS, decodeJson, encodeJson } from '../../src/group/peers/peer-calls';
import type { CoreStatus } from '../../src/raft/core';
import { CallError } from '../../src/raft/transport';
import { configurationOf, idOf, leaderStatus, nameOf } from '../node/membership/members';

class World {
  isLeader = true;
  leader = idOf(1);
  refusal: string | undefined;
  failure: Error | undefined;
  heard = [2, 3, 4];
  readonly transfers: string[] = [];
  readonly calls: { to: string; method: number; name: unknown; timeoutMs: number }[] = [];

  readonly leadership = new Leadership({
    replica: this,
    severityOf: () => 0,
    call: async (to, method, body, timeoutMs) => {
      this.calls.push({ to, method, name: decodeJson(body)['name'], timeoutMs });
      if (this.failure) throw this.failure;
      return encodeJson({});
    },
  });

  /** Three voters and a learner. */
  status(): CoreStatus {
    return { ...leaderStatus(configurationOf([1, 2, 3], [4]), this.heard), leader: this.leader };
  }

  transferLeadership(to: string): string | undefined {
    this.transfers.push(to);
    return this.refusal;
  }
}

describe('Leadership', () => {
  let world: World;
  beforeEach(() => {
    world = new World();
  });

  describe('on the leader', () => {
    test.each([nameOf(3), idOf(3)])('goes to the named voter, %s', async (name) => {
      await world.leadership.handOver(name, 1_000);
      expect(world.transfers).toEqual([idOf(3)]);
    });

    test('goes to the best voter if none is named, never to a learner', async () => {
      world.heard = [4, 3];
      await world.leadership.handOver('', 1_000);
      expect(world.transfers).toEqual([idOf(3)]);
    });

    test('stays if the target is already the leader', async () => {
      await world.leadership.handOver(nameOf(1), 1_000);
      expect(world.transfers).toEqual([]);
    });

    test.each([nameOf(4), nameOf(9)])('does not go to %s, which has no vote', async (name) => {
      await expect(world.leadership.handOver(name, 1_000)).rejects.toMatchObject({
        code: 'FAILED_PRECONDITION',
        reason: 'NOT_A_VOTER',
        message: expect.stringContaining(`"${name}"`) as string,
      });
      expect(world.transfers).toEqual([]);
    });

    test('stays if no voter has responded recently', async () => {
      world.heard = [];
      await expect(world.leadership.handOver('', 1_000)).rejects.toThrow(
        'another voter (no other voter has answered recently)',
      );
    });

    test('reports a refusal from the Raft core', async () => {
      world.refusal = 'not_leader';
      await expect(world.leadership.handOver(nameOf(2), 1_000)).rejects.toMatchObject({ reason: 'NOT_LEADER' });
    });
  });

  describe('on a follower', () => {
    beforeEach(() => {
      world.isLeader = false;
      world.leader = idOf(2);
    });

    test('the request is forwarded to the leader', async () => {
      await world.leadership.handOver(nameOf(3), 700);
      expect(world.calls).toEqual([
        { to: idOf(2), method: PEER_CALLS.transferLeadership, name: nameOf(3), timeoutMs: 700 },
      ]);
      expect(world.transfers).toEqual([]);
    });

    test('the request fails without a leader', async () => {
      world.leader = '';
      await expect(world.leadership.handOver('', 1_000)).rejects.toMatchObject({
        code: 'UNAVAILABLE',
        reason: 'NO_LEADER',
      });
    });

    test("the leader's refusal or timeout is reported", async () => {
      const remote = { sent: true, remote: true };
      world.failure = new CallError('FAILED_PRECONDITION', 'NOT_A_VOTER', 'no vote', remote);
      await expect(world.leadership.handOver('x', 1)).rejects.toMatchObject({
        name: 'NodeError',
        reason: 'NOT_A_VOTER',
      });
      for (const [failure, reason] of [
        [new CallError('UNAVAILABLE', 'CONNECTION_LOST', 'gone', { sent: true }), 'OUTCOME_UNKNOWN'],
        [new CallError('UNAVAILABLE', 'PEER_UNREACHABLE', 'down', { sent: false }), 'NO_LEADER'],
        [new CallError('UNAVAILABLE', 'NOT_LEADER', 'deposed', remote), 'NO_LEADER'],
      ] as const) {
        world.failure = failure;
        await expect(world.leadership.handOver('x', 1)).rejects.toMatchObject({ code: 'UNAVAILABLE', reason });
      }
      world.failure = new TypeError('a bug');
      await expect(world.leadership.handOver('x', 1)).rejects.toBe(world.failure);
    });

    test('requests from other nodes are not forwarded again', async () => {
      await expect(world.leadership.serve(encodeJson({ name: '' }))).rejects.toMatchObject({ reason: 'NOT_LEADER' });
      expect(world.calls).toEqual([]);
    });
  });

  describe('serves a follower', () => {
    test('and reports refusals as transport errors', async () => {
      await world.leadership.serve(encodeJson({ name: nameOf(2) }));
      expect(world.transfers).toEqual([idOf(2)]);
      const refusal = world.leadership.serve(encodeJson({ name: nameOf(9) }));
      await expect(refusal).rejects.toBeInstanceOf(CallError);
      await expect(refusal).rejects.toMatchObject({ code: 'FAILED_PRECONDITION', reason: 'NOT_A_VOTER' });
      await expect(world.leadership.serve(encodeJson({ name: 7 }))).rejects.toThrow('"name" is invalid');
    });
  });
});

describe('the best successor', () => {
  test('is the most up-to-date voter among those that responded recently', () => {
    const status = leaderStatus(configurationOf([1, 2, 3, 5], [4]), [2, 3, 4, 5]);
    const match = [7, 9, 99, 50];
    const peers = status.peers.map((peer, at) => ({
      ...peer,
      match: match[at] ?? 0,
      recentActive: peer.id !== idOf(5),
    }));
    expect(rankSuccessors({ ...status, peers }, () => 0)[0].id).toBe(idOf(3));
    expect(rankSuccessors({ ...status, peers: [] }, () => 0)).toEqual([]);
  });
});
