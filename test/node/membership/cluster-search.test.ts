import type { GossipMember } from '../../../src/discovery/member';
import { searchForCluster, type ClusterSearchOptions } from '../../../src/node/membership/cluster-search';
import { encodeJson } from '../../../src/group/peers/peer-calls';
import { type Introduction } from '../../../src/node/membership/introduction';
import { Neighbours } from '../../../src/node/membership/neighbours';
import { recordedEvents } from '../recorded-events';
import { CLUSTER, gossiped, idOf, nameOf, rpcOf } from './members';

const SELF = { name: 'self', nodeId: idOf(99) };

/** The fake surroundings of a new node: the nodes that it sees through gossip, and their responses. */
class FakeNeighbours {
  members: GossipMember[] = [];
  readonly answers = new Map<string, Introduction>();
  behind: { address: string; gossipAddr: string; clusterId: string }[] = [];
  callers: { clusterId: string; nodeId: string; nodeName: string }[] = [];
  turns = 0;

  hears(number: number, clusterId: string, told?: Partial<Introduction>): void {
    this.members.push(gossiped(number, { tags: { clusterId, role: clusterId === '' ? 'joining' : 'member' } }));
    if (!told) return;
    this.answers.set(rpcOf(number), {
      nodeId: idOf(number),
      name: nameOf(number),
      clusterId,
      rulesVersion: 1,
      ...told,
    });
  }

  look(more: Partial<ClusterSearchOptions> = {}): ReturnType<typeof searchForCluster> {
    const neighbours = new Neighbours({
      self: SELF,
      members: () => this.members,
      callAddress: async (address) => {
        const answer = this.answers.get(address);
        if (!answer) throw new Error(`${address} does not answer`);
        return encodeJson(answer);
      },
      events: recordedEvents(),
    });
    return searchForCluster({
      gossip: {
        members: () => this.members,
        joinAddresses: () => this.behind,
        askJoinAddresses: () => undefined,
      },
      neighbours,
      callers: () => this.callers,
      durationMs: 100,
      signal: new AbortController().signal,
      onEachRound: () => (this.turns += 1),
      now: () => performance.now(),
      ...more,
    });
  }
}

describe('before a node bootstraps a cluster', () => {
  let around: FakeNeighbours;
  beforeEach(() => {
    around = new FakeNeighbours();
  });

  test('it finds no other node', async () => {
    expect(await around.look()).toEqual({ kind: 'no_cluster' });
  });

  test('it finds the cluster that it belonged to, even if most members have not noticed its absence', async () => {
    around.hears(1, CLUSTER, { knowsAsker: false });
    around.hears(2, CLUSTER, { knowsAsker: true });
    expect(await around.look({ durationMs: 60_000 })).toEqual({ kind: 'former_cluster', clusterId: CLUSTER });
  });

  test('it ignores a cluster that lists its address but has no member with its name', async () => {
    around.callers = [{ clusterId: CLUSTER, nodeId: idOf(1), nodeName: nameOf(1) }];
    around.hears(1, CLUSTER, { knowsAsker: false });
    expect(await around.look()).toEqual({ kind: 'no_cluster' });
  });

  test('it does not ignore such a cluster at one of its join addresses', async () => {
    const answer = { address: 'node:1', gossipAddr: '127.0.0.1:9301', clusterId: CLUSTER };
    around.behind = [answer];
    around.hears(1, CLUSTER, { knowsAsker: false });
    expect(await around.look({ durationMs: 60_000 })).toEqual({ kind: 'cluster_at_address', answer });
  });

  test('a call from a cluster that does not say which node it means prevents the bootstrap', async () => {
    around.callers = [{ clusterId: CLUSTER, nodeId: idOf(1), nodeName: nameOf(1) }];
    expect(await around.look()).toEqual({
      kind: 'in_doubt',
      reason: expect.stringMatching(/^"node-1" of cluster c{32} lists this node.s address/) as string,
    });
  }, 30_000);

  test('it waits for the response of a neighbour that may also bootstrap', async () => {
    around.hears(1, '');
    const looking = around.look();
    while (around.turns < 10) await new Promise((next) => setTimeout(next, 5));
    around.answers.set(rpcOf(1), { nodeId: idOf(1), name: nameOf(1), clusterId: '', rulesVersion: 1 });
    expect(await looking).toEqual({ kind: 'no_cluster' });
    expect(around.turns).toBeGreaterThan(10);
  });

  test('it searches again after a pause of its process', async () => {
    let stoodStill = 0;
    const now = (): number => performance.now() + (around.turns > 0 ? (stoodStill = 600) : 0);
    expect(await around.look({ now })).toEqual({ kind: 'no_cluster' });
    expect(stoodStill).toBe(600);
    expect(around.turns).toBeGreaterThan(10);
  });

  test('a stop ends the search', async () => {
    const stop = new AbortController();
    const looking = around.look({ signal: stop.signal, durationMs: 60_000 });
    stop.abort();
    await expect(looking).rejects.toMatchObject({ name: 'AbortError' });
  });
});
