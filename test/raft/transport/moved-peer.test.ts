/** A peer that advertises a host name is reached where it was last heard from, but only if the name does not lead to it. */
import { ObservedAddresses } from '../../../src/discovery/observed-addresses';
import { dialTcp, type TransportEnvironment } from '../../../src/raft/transport';
import { until } from '../../support/until';
import { heartbeat, lastingAddress, LONG_TIMEOUT_MS, type NodeOptions, RawServer, TestNode } from './peer-fixtures';

const ECHO = 7;
const open: { close(): Promise<void> }[] = [];
afterEach(() => Promise.all(open.splice(0).map((part) => part.close())));

async function start(options: NodeOptions, address?: string): Promise<TestNode> {
  const node = await new TestNode(options).listen(address);
  open.push(node);
  node.transport.handle(ECHO, async () => Buffer.from(node.address));
  return node;
}

const neverConnects: TransportEnvironment['dial'] = (_, signal) =>
  new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))));

/** Node 1 knows node 2 by a name, which leads to `names.address`. Without an address, its packets are lost. */
async function setUp(address?: string, admit?: TransportEnvironment['admit']) {
  const names = { address, attempts: 0 };
  const dial: TransportEnvironment['dial'] = (to, signal) => {
    if (!to.startsWith('peer.test:')) return dialTcp(to, signal);
    names.attempts += 1;
    return names.address === undefined ? neverConnects(to, signal) : dialTcp(names.address, signal);
  };
  const observed = new ObservedAddresses(() => performance.now());
  const node = await start({ id: 1, environment: { dial, observed, ...(admit && { admit }) } });
  const moved = await start({ id: 2 });
  const advertised = moved.address.replace('127.0.0.1', 'peer.test');
  node.transport.setAddress(moved.id, advertised);
  const announce = (): void => moved.transport.setAddress(node.id, node.address);
  const whoAnswers = async (): Promise<string> =>
    String(await node.transport.call(moved.id, 0, ECHO, Buffer.alloc(0), { timeoutMs: LONG_TIMEOUT_MS }));
  return { names, node, moved, advertised, announce, whoAnswers, observed };
}

const untilLinked = (node: TestNode, peer: TestNode): Promise<void> =>
  until('both directions to be connected', () => node.transport.isLinked(peer.id));

test.each<[string, () => Promise<string | undefined>]>([
  ['nowhere', async () => undefined],
  [
    'to a closed port',
    async () => {
      const node = await start({ id: 9 });
      await node.close();
      return node.address;
    },
  ],
  [
    'to a node of another cluster',
    async () => {
      const identity = () => ({ clusterId: 'd'.repeat(32), nodeId: '0'.repeat(15) + '2', nodeName: 'other' });
      return (await start({ environment: { identity } })).address;
    },
  ],
  [
    'to another program',
    () => {
      const server = new RawServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
      open.push(server);
      return server.listen();
    },
  ],
])('messages and calls reach a peer whose name leads %s', async (_, staleAddress) => {
  const { node, moved, advertised, announce, whoAnswers } = await setUp(await staleAddress());
  announce();
  await untilLinked(node, moved);
  node.transport.send(moved.id, 0, heartbeat(node, moved, 1));
  await until('the message', () => moved.received.length === 1);
  expect(await whoAnswers()).toBe(moved.address);
  const { peer } = await node.transport.callAddress(advertised, ECHO, Buffer.alloc(0), { timeoutMs: LONG_TIMEOUT_MS });
  expect(peer.nodeId).toBe(moved.id);
});

test('a name that leads to another member does not keep breaking the connection to that member', async () => {
  let raftConnections = 0;
  const admit: TransportEnvironment['admit'] = ({ channel }) => {
    if (channel === 'raft') raftConnections += 1;
    return { ok: true };
  };
  const other = await start({ id: 3, environment: { admit } });
  const { names, node, moved, announce, whoAnswers } = await setUp(other.address);
  announce();
  await untilLinked(node, moved);
  expect(await whoAnswers()).toBe(moved.address);
  const [connectionsBefore, attemptsBefore] = [raftConnections, names.attempts];
  await moved.close();
  await until('further attempts', () => names.attempts > attemptsBefore + 5);
  expect(raftConnections).toBe(connectionsBefore);
});

test('the observed address must pass the checks of identity', async () => {
  const refusals: string[] = [];
  const { node, moved, announce } = await setUp(undefined, (_, role) => {
    if (role === 'acceptor') return { ok: true };
    refusals.push(role);
    return { ok: false, reason: 'the certificate is refused' };
  });
  announce();
  await until('two refusals', () => refusals.length >= 2);
  expect(node.transport.statistics(moved.id)?.connected).toBe(false);
});

test('a connection that was refused teaches no address', async () => {
  const { moved, advertised, announce, observed } = await setUp(undefined, () => ({ ok: false, reason: 'a stranger' }));
  announce();
  await until('the refusal', () => moved.logged('a stranger').length > 0);
  expect(observed.get(advertised)).toBeUndefined();
});

describe('a copy of a peer', () => {
  test('gets nothing while the original answers at the name', async () => {
    const original = await start({ id: 2 });
    const { node, moved: copy, announce, whoAnswers } = await setUp(original.address);
    announce();
    await untilLinked(node, copy);
    node.transport.send(copy.id, 0, heartbeat(node, copy, 1));
    await until('the message', () => original.received.length === 1);
    expect([await whoAnswers(), copy.received]).toEqual([original.address, []]);
  });

  test('gets nothing while the original is suspended', async () => {
    const suspended = new RawServer();
    open.push(suspended);
    const observed = new ObservedAddresses(() => performance.now());
    const address = await suspended.listen();
    const dial = jest.fn((to: string, signal: AbortSignal) => dialTcp(to.startsWith('peer.') ? address : to, signal));
    const node = await start({ id: 1, environment: { dial, observed }, limits: { handshakeMs: 400 } });
    const copy = await start({ id: 2 });
    const advertised = copy.address.replace('127.0.0.1', 'peer.test');
    observed.observe(advertised, '127.0.0.1');
    node.transport.setAddress(copy.id, advertised);
    await until('three attempts', () => suspended.sockets.length >= 3);
    expect(node.logged('connected to peer')).toEqual([]);
  });

  test('loses its connections when the original returns', async () => {
    const { names, node, moved: copy, announce, whoAnswers } = await setUp(await lastingAddress());
    announce();
    await untilLinked(node, copy);
    expect(await whoAnswers()).toBe(copy.address);
    const original = await start({ id: 2 }, '127.0.0.2:0');
    names.address = original.address;
    await until('a message to the original', () => {
      node.transport.send(copy.id, 0, heartbeat(node, copy, 1));
      return original.received.length > 0;
    });
    await until('a call to the original', async () => (await whoAnswers().catch(String)) === original.address);
  });
});
