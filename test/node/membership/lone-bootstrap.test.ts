import { setTimeout as pause } from 'node:timers/promises';
import { encodeJson } from '../../../src/group/peers/peer-calls';
import { nodeConfig, type RawOptions } from '../../../src/node/config/node-config';
import { mergeSources } from '../../../src/node/config/sources';
import type { BootstrapMode } from '../../../src/node/membership/introduction';
import { LoneBootstrap } from '../../../src/node/membership/lone-bootstrap';
import { Neighbours } from '../../../src/node/membership/neighbours';
import type { Identity } from '../../../src/raft/transport';
import { SeededRandom } from '../../support/seeded-random';
import { until } from '../../support/until';
import { recordedEvents } from '../recorded-events';
import { CLUSTER, gossiped, idOf, nameOf, rpcOf } from './members';

const addressOf = (number: number): string => gossiped(number).gossipAddr;

class Peer {
  clusterId = '';
  /** Gossip and the answers at join addresses lag behind the node's own state. */
  gossipedClusterId = '';
  begins: BootstrapMode | undefined;
  knowsAsker = false;
  isAnswering = true;
  isConfirmed = false;
  callers: Identity[] = [];
  hasBegun = false;
  found: string | undefined;
  rounds = 0;
  lone: LoneBootstrap | undefined;
  failure: unknown;

  constructor(readonly number: number) {}

  introduction(): object {
    const { number, clusterId, begins, knowsAsker, lone } = this;
    const details = clusterId === '' ? { begins, isBeginning: lone?.isBeginning } : { knowsAsker };
    return { nodeId: idOf(number), name: nameOf(number), rulesVersion: 1, clusterId, ...details };
  }

  /** Waits until the node has had several chances to begin. */
  async settle(): Promise<void> {
    const enough = this.rounds + 3;
    await until('three more rounds', () => this.rounds >= enough || this.hasBegun || this.failure);
  }
}

let peers: Peer[];
let stop: AbortController;
let random: SeededRandom;

beforeEach(() => void ([peers, stop, random] = [[], new AbortController(), new SeededRandom(1)]));
afterEach(() => stop.abort());

function add(number: number, state: Partial<Peer> = {}): Peer {
  const peer = Object.assign(new Peer(number), state);
  peers.push(peer);
  return peer;
}

/** Runs the decision of a node beyond loopback, whose join addresses are those of `listed`. No socket is opened. */
function bootstrap(peer: Peer, listed: readonly number[], flags: RawOptions = { 'data-dir': '/data' }): Peer {
  const joining = listed.length > 0 && { 'start-join-addrs': listed.map(addressOf).join(',') };
  const raw = { bootstrap: true, insecure: true, 'http-addr': '192.0.2.1:8000', ...joining, ...flags };
  const self = { id: idOf(peer.number), name: nameOf(peer.number), rpcAddr: rpcOf(peer.number) };
  const members = () => peers.map((one) => gossiped(one.number, { tags: { clusterId: one.gossipedClusterId } }));
  const events = recordedEvents();
  const callAddress = async (address: string): Promise<Buffer> => {
    await pause(random.below(10));
    const other = peers.find(({ number }) => rpcOf(number) === address);
    if (!other?.isAnswering) throw new Error(`${address} does not answer`);
    const answer = encodeJson(other.introduction());
    return pause(random.below(10), answer);
  };
  peer.begins = 'alone';
  peer.lone = new LoneBootstrap({
    self,
    gossipAddr: addressOf(peer.number),
    config: nodeConfig(mergeSources(raw, {}, undefined), false),
    gossip: {
      members,
      askJoinAddresses: () => void peer.rounds++,
      joinAddresses: () =>
        peers
          .filter(({ number }) => listed.includes(number))
          .map((one) => ({
            address: addressOf(one.number),
            gossipAddr: addressOf(one.number),
            clusterId: one.gossipedClusterId,
          })),
    },
    neighbours: new Neighbours({ self: { name: self.name, nodeId: self.id }, members, callAddress, events }),
    callers: () => peer.callers,
    confirmation: { isGiven: async () => peer.isConfirmed },
    onFound: async ({ kind }) => void (peer.found = kind),
    begin: async () => {
      await pause(random.below(30));
      [peer.hasBegun, peer.clusterId] = [true, CLUSTER];
      await pause(random.below(30));
      peer.gossipedClusterId = CLUSTER;
    },
    events,
    now: () => 0,
  });
  peer.lone.run({ kind: 'no_cluster' }, stop.signal).catch((error: unknown) => (peer.failure = error));
  return peer;
}

test('a node waits until it is confirmed', async () => {
  const node = bootstrap(add(1), []);
  await node.settle();
  expect(node.hasBegun).toBe(false);
  node.isConfirmed = true;
  await until('it to begin', () => node.hasBegun);
});

test('two empty nodes at the join addresses replace the confirmation', async () => {
  [2, 3].forEach((number) => add(number));
  const node = bootstrap(add(1), [1, 2, 3]);
  await until('it to begin', () => node.hasBegun);
});

test.each<[string, number[], Partial<Peer>]>([
  ['only one other node is listed', [1, 2], {}],
  ['a further address is silent', [2, 3, 4], {}],
  ['one of them does not answer calls', [2, 3], { isAnswering: false }],
  ['one of them has a cluster, which it has not gossiped yet', [2, 3], { clusterId: CLUSTER }],
])('they do not if %s', async (_what, listed, third) => {
  add(2);
  add(3, third);
  const node = bootstrap(add(1), listed);
  await node.settle();
  expect([node.hasBegun, node.failure]).toEqual([false, undefined]);
});

test('they do not in the default data directory', async () => {
  [2, 3].forEach((number) => add(number));
  const node = bootstrap(add(1), [2, 3], {});
  await node.settle();
  expect([node.hasBegun, node.failure]).toEqual([false, undefined]);
});

test('an old answer that a node is empty does not count', async () => {
  const second = add(2);
  const node = bootstrap(add(1), [2, 3]);
  await node.settle();
  second.clusterId = CLUSTER;
  add(3);
  await node.settle();
  expect(node.hasBegun).toBe(false);
});

test.each([
  ['former_cluster', [], true],
  ['cluster_at_address', [2], false],
])('a confirmed node that has found a %s begins none when that goes out of reach', async (kind, listed, knowsAsker) => {
  add(2, { clusterId: CLUSTER, gossipedClusterId: CLUSTER, knowsAsker });
  const node = bootstrap(add(1, { isConfirmed: true }), listed);
  await until('the cluster to be found', () => node.found === kind);
  peers.shift();
  await node.settle();
  expect(node.hasBegun).toBe(false);
});

test('a call from a cluster that does not say whom it means outweighs a confirmation', async () => {
  const callers = [{ clusterId: CLUSTER, nodeId: idOf(2), nodeName: nameOf(2) }];
  const node = bootstrap(add(1, { isConfirmed: true, callers }), []);
  await node.settle();
  expect([node.hasBegun, node.lone?.obstacle]).toEqual([
    false,
    expect.stringContaining(`"node-2" of cluster ${CLUSTER}`),
  ]);
});

test.each([
  [2, [1, 2]],
  [2, [2]],
  [3, []],
  [3, [1, 2, 3]],
])('of %d nodes with the flag, of which %j are confirmed, one begins and the others join', async (count, confirmed) => {
  const numbers = [1, 2, 3].slice(0, count);
  const nodes = numbers.map((number) => add(number, { begins: 'alone', isConfirmed: confirmed.includes(number) }));
  for (const node of nodes) bootstrap(node, numbers);
  await until('all to decide', () => nodes.every(({ hasBegun, found }) => hasBegun || found));
  expect(nodes.filter(({ hasBegun }) => hasBegun)).toHaveLength(1);
});

test('a node that has no address of the rival that began is refused, and begins no second cluster', async () => {
  const node = bootstrap(add(1), []);
  const rival = bootstrap(add(2), [1]);
  await node.settle();
  rival.isConfirmed = true;
  await until('the refusal', () => node.failure);
  expect(node.failure).toMatchObject({ exitCode: 2, message: expect.stringContaining('has just begun cluster') });
});

test('a node with --bootstrap-expect is named', async () => {
  add(2, { begins: 3 });
  const node = bootstrap(add(1, { isConfirmed: true }), [2]);
  await until('the refusal', () => node.failure);
  expect(node.failure).toMatchObject({ exitCode: 2, message: expect.stringContaining('--bootstrap-expect 3') });
});
