import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { encodeFrame, FrameType } from '../../../src/raft/transport/frame';
import { FrameReader } from '../../../src/raft/transport/frame-reader';
import { encodeMessage } from '../../../src/raft/transport/message-encoder';
import { decodeHello, decodeRefusal, encodeHello, type Hello } from '../../../src/raft/transport/hello';
import { CLUSTER, heartbeat, nodeId, LONG_TIMEOUT_MS, TestNode } from './peer-fixtures';
import { until } from '../../support/until';

const open: TestNode[] = [];
const sockets: Socket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const one of open.splice(0)) await one.close();
});

async function node(id: number, options: ConstructorParameters<typeof TestNode>[0] = {}): Promise<TestNode> {
  const made = await new TestNode({ ...options, id }).listen();
  open.push(made);
  return made;
}

/** Opens a socket to a node, sends `bytes`, and collects what comes back. */
function dialRaw(to: TestNode, ...bytes: Buffer[]): { socket: Socket; received: () => Buffer; closed: () => boolean } {
  const [host, port] = to.address.split(':');
  const socket = connect(Number(port), host);
  sockets.push(socket);
  const chunks: Buffer[] = [];
  let closed = false;
  socket.on('data', (chunk) => chunks.push(chunk));
  socket.on('error', () => undefined);
  socket.on('close', () => (closed = true));
  for (const buffer of bytes) socket.write(buffer);
  return { socket, received: () => Buffer.concat(chunks), closed: () => closed };
}

const PREFACE = Buffer.of(1);
const HELLO: Hello = { clusterId: CLUSTER, nodeId: nodeId(7), nodeName: 'seven', channel: 'raft' };

function hello(change: Partial<Hello> = {}): Buffer {
  return Buffer.concat(encodeFrame(FrameType.hello, 0, [encodeHello({ ...HELLO, ...change })], 1));
}

function refusalIn(bytes: Buffer): string | undefined {
  const reader = new FrameReader(4096);
  reader.feed(bytes);
  const frame = reader.next();
  return frame?.type === FrameType.refused ? decodeRefusal(frame.body) : undefined;
}

describe('the handshake', () => {
  test('refuses a node of another cluster, tells it why, and logs it', async () => {
    const a = await node(1);
    const stranger = dialRaw(a, PREFACE, hello({ clusterId: 'd'.repeat(32) }));
    await until('it is closed', stranger.closed);
    expect(refusalIn(stranger.received())).toContain(`cluster ${'d'.repeat(32)}`);
    expect(a.logged('d'.repeat(32))[0]?.level).toBe('warn');
  });

  test('refuses a node of another cluster name, and says both names to both', async () => {
    const identity = { clusterId: CLUSTER, nodeId: nodeId(1), nodeName: 'one', clusterName: 'prod' };
    const a = await node(1, { environment: { identity: () => identity } });
    const stranger = dialRaw(a, PREFACE, hello({ clusterName: 'test' }));
    await until('it is closed', stranger.closed);
    const said = 'node "one" was started with --cluster-name prod, node "seven" with --cluster-name test';
    expect(refusalIn(stranger.received())).toContain(said);
    expect(a.logged(said)[0]?.level).toBe('warn');
    // While a cluster name is being rolled out, some nodes don't have it yet.
    const member = dialRaw(a, PREFACE, hello());
    await until('it is answered', () => member.received().length > 0);
    expect(refusalIn(member.received())).toBeUndefined();
    const newcomer = dialRaw(a, PREFACE, hello({ clusterId: '' }));
    await until('it is closed', newcomer.closed);
    expect(refusalIn(newcomer.received())).toContain('node "seven" with no --cluster-name');
  });

  test('older programs read a hello with a cluster name as one with a longer node name', () => {
    const named = encodeHello({ ...HELLO, clusterName: 'prod' });
    expect(named).toEqual(encodeHello({ ...HELLO, nodeName: 'seven@prod' }));
    expect(decodeHello(named)).toEqual({ ...HELLO, clusterName: 'prod' });
    expect(decodeHello(encodeHello(HELLO))).toEqual(HELLO);
  });

  test('admits a node without a cluster, and lets it make calls', async () => {
    const a = await node(1);
    a.transport.handle(1, async ({ peer }) => Buffer.from(peer.clusterId === '' ? 'welcome' : 'back again'));
    const joiner = new TestNode({
      id: 2,
      environment: { identity: () => ({ clusterId: '', nodeId: nodeId(2), nodeName: 'joiner' }) },
    });
    open.push(joiner);
    const answer = await joiner.transport.callAddress(a.address, 1, Buffer.alloc(0), { timeoutMs: LONG_TIMEOUT_MS });
    expect(answer.body.toString()).toBe('welcome');
    expect(answer.peer).toEqual({ clusterId: CLUSTER, nodeId: a.id, nodeName: 'node-01' });
  });

  test('asks on both sides whether the peer is admitted', async () => {
    const a = await node(1, {
      environment: { admit: (peer, role) => ({ ok: false, reason: `not you, ${peer.nodeName} (${role})` }) },
    });
    const b = await node(2);
    b.transport.setAddress(a.id, a.address);
    await until('b knows', () => b.logged('the peer refused: not you, node-02 (acceptor)').length === 1);
    a.transport.setAddress(b.id, b.address);
    await until('a knows', () => a.logged('not you, node-02 (dialer)').length === 1);
    await expect(
      b.transport.callAddress(a.address, 1, Buffer.alloc(0), { timeoutMs: LONG_TIMEOUT_MS }),
    ).rejects.toMatchObject({
      reason: 'PEER_REFUSED',
      sent: false,
    });
  });

  test('refuses a peer of another version with a message', async () => {
    const a = await node(1);
    const body = encodeHello(HELLO);
    body.writeUInt16LE(2, 4);
    const newer = dialRaw(a, PREFACE, Buffer.concat(encodeFrame(FrameType.hello, 0, [body], 1)));
    await until('it is closed', newer.closed);
    expect(refusalIn(newer.received())).toContain('version 2');
  });

  test.each([
    ['a message before the hello', Buffer.concat(encodeFrame(FrameType.message, 0, [], 0))],
    ['a frame longer than a handshake needs', Buffer.concat(encodeFrame(FrameType.hello, 0, [Buffer.alloc(5000)], 1))],
    ['a hello that is none', Buffer.concat(encodeFrame(FrameType.hello, 0, [Buffer.alloc(40)], 1))],
    ['a node id that is none', hello({ nodeId: 'abc' })],
    ['an empty name', hello({ nodeName: '' })],
  ])('closes on %s', async (_what, bytes) => {
    const a = await node(1);
    const peer = dialRaw(a, PREFACE, bytes);
    await until('it is closed', peer.closed);
    expect(a.logged('refused a connection').length).toBe(1);
  });

  test('closes a peer that says nothing', async () => {
    const a = await node(1, { limits: { handshakeMs: 30 } });
    const peer = dialRaw(a, PREFACE);
    await until('it is closed', peer.closed);
    expect(a.logged('no connection within 30 ms').length).toBe(1);
  });

  test('bounds the connections of peers, and gives up silent ones first', async () => {
    const a = await node(1, { limits: { maxInboundConnections: 2 } });
    const silent = [1, 2, 3].map(() => dialRaw(a, PREFACE));
    await until('one is closed', () => silent.some((peer) => peer.closed()));
    const members = [11, 12].map((n) => dialRaw(a, PREFACE, hello({ nodeId: nodeId(n) })));
    await until('members are admitted', () => members.every((member) => member.received().length > 0));
    await until('the silent ones are closed', () => silent.every((peer) => peer.closed()));
    expect(a.logged('gave up the oldest handshake with a peer: 2 connections are open already')).toHaveLength(3);
    await until('there is no more room', dialRaw(a, PREFACE, hello()).closed);
    expect(a.logged('refused a peer: 2 connections are open already')).toHaveLength(1);
    expect(members.some((member) => member.closed())).toBe(false);
  });
});

describe('an admitted peer', () => {
  test.each([
    [
      'a frame beyond the limit',
      Buffer.from('ffffffff05000000000000000000000000000000', 'hex'),
      'longer than the limit',
    ],
    [
      'a call on the lane of messages',
      Buffer.concat(encodeFrame(FrameType.request, 0, [Buffer.alloc(16)], 1)),
      'where messages',
    ],
    [
      'a message that is none',
      Buffer.concat(encodeFrame(FrameType.message, 0, [Buffer.alloc(80)], 1)),
      'type 0 is unknown',
    ],
    ['a second hello', hello(), 'where messages were expected'],
  ])('is cut off for %s, with a log line, and the node lives on', async (_what, bytes, words) => {
    const a = await node(1);
    const peer = dialRaw(a, PREFACE, hello());
    await until('it is admitted', () => peer.received().length > 0);
    peer.socket.write(bytes);
    await until('it is closed', peer.closed);
    expect(a.logged(words)[0]).toMatchObject({ level: 'warn', fields: { peer: nodeId(7), lane: 'raft' } });
    const b = await node(2);
    b.transport.setAddress(a.id, a.address);
    b.transport.send(a.id, 0, heartbeat(b, a, 1));
    await until('a message of another arrives', () => a.received.length === 1);
  });

  test('that speaks in the name of another is cut off', async () => {
    const a = await node(1);
    const b = await node(2);
    const impostor = dialRaw(a, PREFACE, hello());
    await until('it is admitted', () => impostor.received().length > 0);
    b.transport.setAddress(a.id, a.address);
    const { parts, checkedParts } = encodeMessage(heartbeat(b, a, 1));
    impostor.socket.write(Buffer.concat(encodeFrame(FrameType.message, 0, parts, checkedParts)));
    await until('it is closed', impostor.closed);
    expect(a.received).toEqual([]);
    expect(a.logged('names other nodes').length).toBe(1);
  });

  test('that connects again takes the place of its old connection', async () => {
    const a = await node(1);
    const before = dialRaw(a, PREFACE, hello());
    await until('it is admitted', () => before.received().length > 0);
    const after = dialRaw(a, PREFACE, hello());
    await until('the old one is closed', before.closed);
    expect(after.closed()).toBe(false);
  });

  test('keeps its newest connection when the handshake of an older one ends later', async () => {
    let accepted = 0;
    const secure = async (socket: Duplex) => {
      accepted++;
      return socket;
    };
    const a = await node(1, { environment: { secure } });
    const stalled = dialRaw(a, PREFACE, hello().subarray(0, 10));
    await until('it is accepted', () => accepted === 1);
    const newer = dialRaw(a, PREFACE, hello());
    await until('the newer one is admitted', () => newer.received().length > 0);
    stalled.socket.write(hello().subarray(10));
    await until('the older one is closed', stalled.closed);
    expect(newer.closed()).toBe(false);
  });

  test('is answered when it pings', async () => {
    const a = await node(1);
    const peer = dialRaw(a, PREFACE, hello());
    await until('it is admitted', () => peer.received().length > 0);
    const admitted = peer.received().length;
    peer.socket.write(Buffer.concat(encodeFrame(FrameType.ping, 0, [], 0)));
    await until('a pong comes', () => peer.received().length > admitted);
  });

  test('is closed when it falls silent', async () => {
    const a = await node(1, { limits: { pingMs: 10, idleMs: 100 } });
    const peer = dialRaw(a, PREFACE, hello());
    await until('it is closed', peer.closed);
    expect(a.logged('nothing was heard').length).toBe(1);
  });
});
