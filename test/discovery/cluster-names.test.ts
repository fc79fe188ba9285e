import { openEnvelope, EnvelopeSealer } from '../../src/discovery/envelope';
import { Network } from './network';
import { allSee, clock, CLUSTER, eventually, FOREIGN, Lines, member, startCluster, startNode, stopAll } from './nodes';

afterEach(stopAll);

const JOINING = { clusterId: '', role: 'joining' } as const;

test.each([
  ['another name', 'prod', 'test', 'cluster-name prod', 'cluster-name test'],
  ['no name', 'prod', undefined, 'cluster-name prod', 'no --cluster-name'],
  ['a name where there is none', undefined, 'test', 'no --cluster-name', 'cluster-name test'],
])('a new node with %s is ignored, and both sides log both names', async (_what, clusterName, other, own, others) => {
  const [log, otherLog] = [new Lines(), new Lines()];
  const a = await startNode('a', { log, clusterName });
  const newcomer = await startNode('b', {
    log: otherLog,
    clusterName: other,
    joinAddrs: [a.gossipAddr],
    tags: JOINING,
  });
  const says = (lines: Lines): boolean =>
    lines.lines.some(({ message }) => message.includes(own) && message.includes(others));
  await eventually(
    () => says(log) && says(otherLog),
    'both logs name both',
    () => JSON.stringify(otherLog.lines),
  );
  expect(a.members()).toHaveLength(1);
  expect(newcomer.members()).toHaveLength(1);
  expect(newcomer.joined).toBe(false);
  expect(newcomer.joinAddresses()).toEqual([]);
});

test('nodes with the same cluster name find each other, using the format that includes it', async () => {
  const network = new Network();
  const formats = new Set<number>();
  network.onArrival = ({ datagram }) => formats.add(datagram.readUInt8(0));
  await startCluster(['a', 'b', 'c'], { clusterName: 'prod', openSocket: network.open });
  expect([...formats]).toEqual([2]);
});

test('a cluster can be named node by node, and older programs still hear the named nodes', async () => {
  const network = new Network();
  const [a, b, renamed] = await startCluster(['a', 'b', 'c'], { openSocket: network.open });
  await renamed!.stop();
  // Simulate nodes of a version without cluster names, which drop datagrams in any format other than 1.
  const old = [a!.gossipAddr, b!.gossipAddr];
  network.shouldDrop = ({ datagram, to }) => old.includes(to) && datagram.readUInt8(0) !== 1;
  const named = await startNode('c', {
    clusterName: 'prod',
    bindAddr: renamed!.gossipAddr,
    openSocket: network.open,
    joinAddrs: old,
  });
  await eventually(() => allSee([a!, b!, named], 'alive', ['a', 'b', 'c']), 'they see each other');
});

test('only the node at an address can answer for that address', async () => {
  const [a, b] = await startCluster(['a', 'b']);
  const joiner = await startNode('j', { joinAddrs: ['127.0.0.1:9'], tags: JOINING });
  // Another cluster has the joining node's address among its join addresses.
  const x = await startNode('x', { joinAddrs: [joiner.gossipAddr], tags: { clusterId: FOREIGN } });
  await eventually(() => member(joiner, 'x') !== undefined, 'the other cluster speaks to it');
  expect(joiner.joined).toBe(false);
  expect(joiner.joinAddresses()).toEqual([]);
  const told = await startNode('k', { joinAddrs: [b!.gossipAddr, x.gossipAddr], tags: JOINING });
  await eventually(() => told.joinAddresses().length === 2, 'both addresses answered');
  expect(told.joinAddresses()).toEqual(
    expect.arrayContaining([
      { address: b!.gossipAddr, gossipAddr: b!.gossipAddr, clusterId: CLUSTER },
      { address: x.gossipAddr, gossipAddr: x.gossipAddr, clusterId: FOREIGN },
    ]),
  );
  expect(stateOfCluster(a!)).toEqual([CLUSTER]);
});

function stateOfCluster(gossip: Awaited<ReturnType<typeof startNode>>): string[] {
  return [...new Set(gossip.members().map(({ tags }) => tags.clusterId))].filter((id) => id !== '');
}

test('a node that is told its own address notices, also under another name', async () => {
  const first = await startNode('a', { tags: JOINING });
  const { port } = new URL(`udp://${first.gossipAddr}`);
  await first.stop();
  const again = await startNode('a', {
    bindAddr: `127.0.0.1:${port}`,
    joinAddrs: [`localhost:${port}`],
    tags: JOINING,
  });
  await eventually(() => {
    again.askJoinAddresses();
    return again.joinAddresses().length === 1;
  }, 'it hears itself');
  expect(again.joinAddresses()).toEqual([
    { address: `localhost:${port}`, gossipAddr: again.gossipAddr, clusterId: '' },
  ]);
});

test('a datagram without a name has the format of programs that predate cluster names', () => {
  const message = Buffer.from('message');
  const plain = new EnvelopeSealer('127.0.0.1:1', undefined, clock).seal(CLUSTER, message);
  const named = new EnvelopeSealer('127.0.0.1:1', undefined, clock, 'prod');
  expect(plain.readUInt8(0)).toBe(1);
  expect(openEnvelope(named.seal(CLUSTER, message), undefined)).toMatchObject({ clusterName: 'prod', message });
  const nameless = named.seal(CLUSTER, message, 'nameless');
  expect(nameless).toHaveLength(plain.length);
  expect(openEnvelope(nameless, undefined)).toMatchObject({ clusterName: '', message });
  for (let length = 0; length < 60; length += 1) {
    expect(typeof openEnvelope(named.seal(CLUSTER, message).subarray(0, length), undefined)).toBe('string');
  }
});
