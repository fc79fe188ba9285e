import { type Gossip } from '../../src/discovery/gossip';
import { type GossipMember, type MemberState } from '../../src/discovery/member';
import { allSee, eventually, member, startCluster, startNode, stateOf, stopAll, tagsOf } from './nodes';
import { Network } from './network';

afterEach(stopAll);

describe('joining', () => {
  test('three nodes that know one of them find each other, with their tags', async () => {
    const [a, b, c] = await startCluster(['a', 'b', 'c'], {
      tags: { rpcAddr: 'localhost:8300', nonVoter: true, partitions: 4 },
    });
    for (const node of [a, b, c]) {
      expect(node?.members().map(({ tags }) => tags.name)).toEqual(['a', 'b', 'c']);
      expect(node?.joined).toBe(true);
    }
    expect(member(c!, 'b')?.tags).toEqual(member(b!, 'b')?.tags);
    expect(member(c!, 'b')?.tags).toMatchObject({ rpcAddr: 'localhost:8300', nonVoter: true, partitions: 4 });
  });

  test('a node without a cluster id is listed as joining, and as a member once it has one', async () => {
    const [a, b] = await startCluster(['a', 'b']);
    const c = await startNode('c', { joinAddrs: [a!.gossipAddr], tags: { clusterId: '', role: 'joining' } });
    await eventually(
      () => allSee([a!, b!, c], 'alive', ['a', 'b', 'c']),
      'everyone sees the joiner, and it sees everyone',
    );
    expect(member(b!, 'c')?.tags).toMatchObject({ clusterId: '', role: 'joining' });
    c.setTags({ ...member(c, 'c')!.tags, clusterId: member(a!, 'a')!.tags.clusterId, role: 'member' });
    await eventually(
      () => [a, b].every((node) => member(node!, 'c')?.tags.role === 'member'),
      'the new tags are everywhere',
    );
    expect(member(a!, 'c')?.tags.clusterId).toBe(member(a!, 'a')?.tags.clusterId);
  });

  test('a node retries until one seed responds, and then learns of all members', async () => {
    const placeholder = await startNode('a');
    const address = placeholder.gossipAddr;
    await placeholder.stop();
    const b = await startNode('b', { joinAddrs: ['127.0.0.1:1', address], tags: { clusterId: '', role: 'joining' } });
    const c = await startNode('c', { joinAddrs: [address, b.gossipAddr], tags: { clusterId: '', role: 'joining' } });
    await eventually(() => allSee([b, c], 'alive', ['b', 'c']), 'the joiners see each other');
    expect([b.joined, c.joined]).toEqual([false, false]);
    const a = await startNode('a', { bindAddr: address });
    await eventually(() => allSee([a, b, c], 'alive', ['a', 'b', 'c']), 'all three see all three');
    await eventually(() => b.joined && c.joined, 'both heard from a member of the cluster');
  });

  test('peers from an earlier run are also contacted, and host names work like addresses', async () => {
    const a = await startNode('a');
    const port = a.gossipAddr.split(':')[1];
    const b = await startNode('b', { knownPeers: [`localhost:${port}`] });
    await eventually(() => allSee([a, b], 'alive', ['a', 'b']), 'both see both');
  });

  test('an address that cannot be bound, advertised or joined is an error that says so', async () => {
    const a = await startNode('a');
    await expect(startNode('b', { bindAddr: a.gossipAddr })).rejects.toThrow(/cannot bind.*EADDRINUSE.*--bind-addr/);
    await expect(startNode('b', { bindAddr: '0.0.0.0:0' })).rejects.toThrow(/wildcard/);
    await expect(startNode('b', { advertiseAddr: '0.0.0.0:1' })).rejects.toThrow(/advertise/);
    await expect(startNode('b', { joinAddrs: ['nowhere'] })).rejects.toThrow(/"nowhere"/);
    await expect(startNode('b', { tags: { clusterId: 'x' } })).rejects.toThrow(/cluster id/);
    await expect(startNode('b', { intervals: { probeMs: 0 } })).rejects.toThrow(/probeMs/);
  });

  test('gossip over IPv6', async () => {
    const a = await startNode('a', { bindAddr: '[::1]:0' });
    const b = await startNode('b', { bindAddr: '[::1]:0', joinAddrs: [a.gossipAddr] });
    await eventually(() => allSee([a, b], 'alive', ['a', 'b']), 'both see both');
  });
});

describe('failure', () => {
  test('a silent member is suspected, then failed, and so is the next when only one is left to see it', async () => {
    const network = new Network();
    const [a, b, c] = await startCluster(['a', 'b', 'c'], { openSocket: network.open });
    const states: MemberState[] = [];
    a!.on('change', ({ tags, state }) => tags.name === 'c' && states.push(state));
    network.cutOff(c!.gossipAddr);
    await eventually(() => allSee([a!, b!], 'failed', ['c']), 'the two others list it as failed');
    expect(states).toEqual(['suspect', 'failed']);
    network.shouldDrop = ({ from, to }) => from !== to;
    await eventually(() => stateOf(a!, 'b') === 'failed', 'the last one lists the second as failed');
  });

  test('a member that is cut off from only one other is not suspected, because an indirect probe succeeds', async () => {
    const network = new Network();
    // This timeout is long enough for a busy machine, yet far shorter than the test.
    const intervals = { indirectProbeTimeoutMs: 1_000 };
    const [a, b, c] = await startCluster(['a', 'b', 'c'], { openSocket: network.open, intervals });
    const pair = [a!.gossipAddr, b!.gossipAddr];
    const changes: GossipMember[] = [];
    for (const node of [a, b, c]) node!.on('change', (changed) => changes.push(changed));
    let lost = 0;
    network.shouldDrop = ({ from, to }) => {
      const between = pair.includes(from) && pair.includes(to);
      if (between) lost += 1;
      return between;
    };
    await eventually(() => lost > 40, 'many of their datagrams were lost');
    expect(changes.map(({ tags, state }) => `${tags.name} ${state}`)).toEqual([]);
  });

  test('a suspect has time to refute, extended by any pause of this process', async () => {
    const network = new Network();
    let stoodStillMs = 0;
    let looksAtClock = 0;
    const clock = {
      wallMicros: () => Date.now() * 1_000,
      monotonicMs: () => {
        looksAtClock += 1;
        return performance.now() + stoodStillMs;
      },
    };
    const intervals = { suspectMs: 60_000 };
    const [a, b] = await startCluster(['a', 'b'], { openSocket: network.open, clock, intervals });
    const states: MemberState[] = [];
    a!.on('change', ({ state }) => states.push(state));
    network.cutOff(b!.gossipAddr);
    await eventually(() => stateOf(a!, 'b') === 'suspect', 'it is suspected');
    stoodStillMs = 3_600_000;
    looksAtClock = 0;
    await eventually(() => looksAtClock > 10, 'both noticed that time has passed');
    network.heal();
    await eventually(() => stateOf(a!, 'b') === 'alive', 'it objected');
    expect(states).toEqual(['suspect', 'alive']);
  });

  test('a partition heals by itself, even if each side considers the other dead', async () => {
    const network = new Network();
    const nodes = await startCluster(['a', 'b', 'c', 'd'], { openSocket: network.open });
    const [a, b, c, d] = nodes;
    network.cutOff(a!.gossipAddr, b!.gossipAddr);
    await eventually(
      () => allSee([a!, b!], 'failed', ['c', 'd']) && allSee([c!, d!], 'failed', ['a', 'b']),
      'both sides gave up',
    );
    a!.setTags({ ...member(a!, 'a')!.tags, rpcAddr: '127.0.0.1:9000' });
    network.heal();
    await eventually(() => allSee(nodes, 'alive', ['a', 'b', 'c', 'd']), 'everyone sees everyone alive');
    await eventually(() => member(d!, 'a')?.tags.rpcAddr === '127.0.0.1:9000', 'what changed meanwhile is known');
  });

  test('a member that has been gone long enough is permanently forgotten by all', async () => {
    const network = new Network();
    const [a, b, c] = await startCluster(['a', 'b', 'c'], {
      openSocket: network.open,
      intervals: { reapAfterMs: 1_000 },
    });
    const states: MemberState[][] = [[], []];
    for (const [at, node] of [a, b].entries()) {
      node!.on('change', ({ tags, state }) => tags.name === 'c' && states[at]!.push(state));
    }
    network.cutOff(c!.gossipAddr);
    const isForgotten = (): boolean =>
      [a, b].every((node, at) => states[at]!.includes('failed') && stateOf(node!, 'c') === undefined);
    await eventually(isForgotten, 'it failed and is forgotten');
    const back = states.map(({ length }) => length);
    let exchanged = 0;
    network.onArrival = () => (exchanged += 1);
    await eventually(() => exchanged > 100, 'they went on gossiping');
    expect(states.map(({ length }) => length)).toEqual(back);
  });
});

describe('leaving and rejoining', () => {
  test('a member that leaves is listed as left, never as failed, even by later joiners', async () => {
    const [a, b, c] = await startCluster(['a', 'b', 'c']);
    const states: MemberState[] = [];
    for (const node of [a, b]) node!.on('change', ({ tags, state }) => tags.name === 'c' && states.push(state));
    await c!.leave();
    await eventually(() => allSee([a!, b!], 'left', ['c']), 'both list it as left');
    // Gossip reports how long ago a member left, so message latency shifts the computed time. Wait longer than that
    // latency.
    await eventually(() => Date.now() - member(a!, 'c')!.since > 1_000, 'a second has passed');
    const d = await startNode('d', { joinAddrs: [a!.gossipAddr] });
    await eventually(() => stateOf(d, 'c') === 'left', 'a later joiner learns it');
    expect(member(d, 'c')!.since).toBeLessThanOrEqual(member(d, 'd')!.since);
    expect(states).toEqual(['left', 'left']);
  });

  test('a member that leaves during a partition is listed as left once the others hear of it', async () => {
    const network = new Network();
    const [a, b, c] = await startCluster(['a', 'b', 'c'], { openSocket: network.open });
    network.cutOff(a!.gossipAddr);
    await eventually(() => allSee([a!], 'failed', ['b', 'c']), 'the lonely one gave the others up');
    await c!.leave();
    await eventually(() => stateOf(b!, 'c') === 'left', 'the other one knows');
    network.heal();
    await eventually(() => stateOf(a!, 'c') === 'left' && stateOf(a!, 'b') === 'alive', 'the lonely one heard of it');
  });

  test('a member that stops is marked failed at once, and alive when it returns', async () => {
    const [a, b, c] = await startCluster(['a', 'b', 'c']);
    const states: MemberState[] = [];
    a!.on('change', ({ tags, state }) => tags.name === 'c' && states.push(state));
    const tags = member(c!, 'c')!.tags;
    await c!.stop();
    await eventually(() => allSee([a!, b!], 'failed', ['c']), 'both list it as failed');
    expect(states).toEqual(['failed']);
    const back = await startNode('c', { bindAddr: c!.gossipAddr, knownPeers: [a!.gossipAddr], tags });
    await eventually(() => allSee([a!, b!, back], 'alive', ['a', 'b', 'c']), 'all see all');
    expect(() => c!.setTags(tags)).toThrow(/stopped/);
  });

  test('a restart too quick to be noticed replaces the tags', async () => {
    const network = new Network();
    const [a, b, c] = await startCluster(['a', 'b', 'c'], { openSocket: network.open });
    network.cutOff(c!.gossipAddr); // The departure notice is lost, as if the node had been killed.
    await c!.stop();
    network.heal();
    const tags = { nodeId: '00000000000000c2', rpcAddr: '127.0.0.1:9300' };
    await startNode('c', { openSocket: network.open, bindAddr: c!.gossipAddr, joinAddrs: [b!.gossipAddr], tags });
    const isBack = ({ state, tags: seen }: GossipMember): boolean => state === 'alive' && seen.nodeId === tags.nodeId;
    await eventually(() => [a, b].every((node) => isBack(member(node!, 'c')!)), 'the new tags are everywhere');
    expect(member(a!, 'c')).toMatchObject({ tags });
  });

  test("a node that starts at a member's address without seeds learns of the cluster from a probe", async () => {
    const network = new Network();
    // With practically no full exchanges, no node contacts a failed member.
    const rareExchanges = { openSocket: network.open, intervals: { resyncMs: 600_000, suspectMs: 60_000 } };
    const [a, b, c] = await startCluster(['a', 'b', 'c'], rareExchanges);
    network.cutOff(c!.gossipAddr); // The departure notice is lost, as if the node had been killed.
    await c!.stop();
    network.heal();
    const tags = { clusterId: '', role: 'joining' } as const;
    const fresh = await startNode('c', { ...rareExchanges, bindAddr: c!.gossipAddr, tags });
    await eventually(() => allSee([fresh], 'alive', ['a', 'b']), 'it sees both');
    await eventually(() => [a!, b!].every((node) => member(node, 'c')?.tags.clusterId === ''), 'both see it');
  });

  test('a restart with the wall clock set back replaces the tags too', async () => {
    const [a, b, c] = await startCluster(['a', 'b', 'c']);
    await c!.stop();
    await eventually(() => allSee([a!, b!], 'failed', ['c']), 'it stopped');
    const hourBack = { wallMicros: () => (Date.now() - 3_600_000) * 1_000, monotonicMs: () => performance.now() };
    const tags = { nodeId: '00000000000000c2' };
    const back = await startNode('c', { bindAddr: c!.gossipAddr, joinAddrs: [a!.gossipAddr], tags, clock: hourBack });
    await eventually(() => allSee([a!, b!, back], 'alive', ['c']), 'it is alive again');
    expect(member(a!, 'c')?.tags.nodeId).toBe(tags.nodeId);
  });

  test('a node that moved to another address is listed once', async () => {
    const [a, b, c] = await startCluster(['a', 'b', 'c']);
    const { tags } = member(c!, 'c')!;
    await c!.stop();
    const moved = await startNode('c', { joinAddrs: [a!.gossipAddr], tags });
    const seen = (node: Gossip) => node.members().filter((candidate) => candidate.tags.nodeId === tags.nodeId);
    await eventually(
      () => [a, b].every((node) => seen(node!).every(({ gossipAddr }) => gossipAddr === moved.gossipAddr)),
      'its new address is the only one',
    );
    expect(seen(a!)).toHaveLength(1);
  });
});

describe('names and limits', () => {
  test('a name conflict between two live nodes is reported, also on both of them', async () => {
    const [a, b] = await startCluster(['a', 'b']);
    const sees = (node: Gossip, other: Gossip): boolean =>
      node
        .members()
        .some(
          ({ gossipAddr, tags, state }) => gossipAddr === other.gossipAddr && tags.name === 'b' && state === 'alive',
        );
    const twin = await startNode('b', { joinAddrs: [a!.gossipAddr] });
    await eventually(() => sees(b!, twin), 'the first one sees the second');
    await eventually(() => sees(twin, b!), 'the second one sees the first');
  });

  test('a node limits its member table, and evicts a departed member for a live one', async () => {
    const a = await startNode('a', { maxMembers: 2 });
    const join = { joinAddrs: [a.gossipAddr] };
    const b = await startNode('b', join);
    await startNode('c', join);
    await eventually(() => allSee([a], 'alive', ['b', 'c']), 'two others are in');
    const d = await startNode('d', join);
    await eventually(() => (a.dropped().get('too_many_members') ?? 0) > 0, 'the third is refused');
    expect(stateOf(a, 'd')).toBeUndefined();
    await b.leave();
    await eventually(
      () => stateOf(a, 'd') === 'alive',
      'there is room now',
      () => JSON.stringify([a.members(), d.members()]),
    );
    expect(stateOf(a, 'b')).toBeUndefined();
  });

  test('oversized tags are refused, and the longest valid tags fit', async () => {
    const [a, b] = await startCluster(['a', 'b']);
    expect(() => a!.setTags(tagsOf('a', { rpcAddr: `${'x'.repeat(251)}:8300` }))).toThrow(/RPC address/);
    const rpcAddr = `${'x'.repeat(250)}:8300`;
    a!.setTags(tagsOf('n'.repeat(63), { rpcAddr, formatVersion: 65_535, partitions: 65_536 }));
    await eventually(() => member(b!, 'n'.repeat(63))?.tags.rpcAddr === rpcAddr, 'they arrived');
  });
});
