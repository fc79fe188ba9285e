import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { EntryKind } from '../../../src/raft/core/types';
import type { Message } from '../../../src/raft/core/messages';
import { systemTimers, type TransportTimers } from '../../../src/raft/transport';
import { entry } from './generated-messages';
import { heartbeat, lastingAddress, nodeId, LONG_TIMEOUT_MS, RawServer, TestNode } from './peer-fixtures';
import { until } from '../../support/until';

const open: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
});

async function node(id: number, options: ConstructorParameters<typeof TestNode>[0] = {}): Promise<TestNode> {
  const made = await new TestNode({ ...options, id }).listen();
  open.push(made);
  return made;
}

function contexts(at: TestNode): number[] {
  return at.received.map(({ message }) => (message.type === 'heartbeat' ? message.context : -1));
}

describe('Raft messages between two nodes', () => {
  test('arrive in order with their group and sender, including one sent before the connection existed', async () => {
    const a = await node(1);
    const b = await node(2);
    a.transport.setAddress(b.id, b.address);
    for (let i = 0; i < 5_000; i++) a.transport.send(b.id, 4, heartbeat(a, b, i));
    await until('all have arrived', () => b.received.length === 5_000);
    expect(contexts(b)).toEqual(Array.from({ length: 5_000 }, (_, i) => i));
    expect(b.received[0]).toMatchObject({ group: 4, from: a.id, message: { type: 'heartbeat', group: 4, term: 7 } });
    expect(a.unreachable).toEqual([]);
  });

  test('carry batches unchanged', async () => {
    const a = await node(1);
    const b = await node(2);
    a.transport.setAddress(b.id, b.address);
    const entries = [1, 2, 3].map((index) => entry(index, 1, EntryKind.records, Buffer.alloc(1 << 20, index)));
    a.transport.send(b.id, 0, {
      type: 'append',
      from: a.id,
      to: b.id,
      term: 1,
      prevIndex: 0,
      prevTerm: 0,
      commit: 0,
      entries,
    });
    await until('it has arrived', () => b.received.length === 1);
    const { message } = b.received[0] as { message: Message };
    if (message.type !== 'append') throw new Error('An append came back as something else.');
    expect(message.entries.map((one) => one.data.equals(entries[one.index - 1]?.data ?? Buffer.alloc(0)))).toEqual([
      true,
      true,
      true,
    ]);
  });

  test('go both ways at once under load', async () => {
    const a = await node(1);
    const b = await node(2);
    a.transport.setAddress(b.id, b.address);
    b.transport.setAddress(a.id, a.address);
    const batch = entry(1, 1, EntryKind.records, Buffer.alloc(256 * 1024, 1));
    const appendOf = (from: TestNode, to: TestNode): Message => ({
      type: 'append',
      from: from.id,
      to: to.id,
      term: 1,
      prevIndex: 0,
      prevTerm: 0,
      commit: 0,
      entries: [batch],
    });
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      // Each response lets the next message go out, which keeps eight messages in flight, like Raft's own pipelining.
      to.onMessage = () => {
        if (to.received.length <= 192) from.transport.send(to.id, 0, appendOf(from, to));
      };
      for (let i = 0; i < 8; i++) from.transport.send(to.id, 0, appendOf(from, to));
    }
    await until('both have received 200', () => a.received.length >= 200 && b.received.length >= 200);
    expect([a.unreachable, b.unreachable]).toEqual([[], []]);
  });
});

describe('a peer that disconnects and returns', () => {
  test('is connected again after its process is back, on the same address', async () => {
    const a = await node(1);
    const first = await new TestNode({ id: 2 }).listen(await lastingAddress());
    open.push(first);
    a.transport.setAddress(first.id, first.address);
    a.transport.send(first.id, 0, heartbeat(a, first, 1));
    await until('the first has it', () => first.received.length === 1);
    await first.close();
    await until('the loss is reported', () => a.unreachable.includes(first.id));

    const second = new TestNode({ id: 2 });
    open.push(second);
    await second.listen(first.address);
    await until('a message arrives again', () => {
      if (second.received.length === 0) a.transport.send(second.id, 0, heartbeat(a, second, 2));
      return second.received.length > 0;
    });
    expect(contexts(second)[0]).toBe(2);
    expect(a.transport.statistics(second.id)).toMatchObject({ connected: true, queuedBytes: 0 });
  });

  test('is reached at its new address', async () => {
    const a = await node(1);
    const b = await node(2);
    a.transport.setAddress(b.id, '127.0.0.1:1');
    await until('the first address fails', () => a.unreachable.length > 0);
    a.transport.setAddress(b.id, b.address);
    await until('a message arrives', () => {
      a.transport.send(b.id, 0, heartbeat(a, b, 3));
      return b.received.length > 0;
    });
  });

  test('with another data directory gets no messages, and the log says why', async () => {
    const a = await node(1);
    const b = await node(2);
    a.transport.setAddress(nodeId(9), b.address);
    await until('it is logged', () => a.logged('was expected').length > 0);
    expect(a.logged('was expected')[0]?.message).toContain(`node ${b.id}`);
    expect(b.received).toEqual([]);
    expect(a.transport.statistics(nodeId(9))?.connected).toBe(false);
  });

  test('that is unknown is reported, after the send has returned', async () => {
    const a = await node(1);
    a.transport.send(nodeId(5), 0, { type: 'timeoutNow', from: a.id, to: nodeId(5), term: 1 });
    expect(a.unreachable).toEqual([]);
    await until('it is reported', () => a.unreachable.length === 1);
  });

  test('that was removed hears nothing more', async () => {
    const a = await node(1);
    const b = await node(2);
    a.transport.setAddress(b.id, b.address);
    await until('they are connected', () => a.transport.statistics(b.id)?.connected === true);
    a.transport.removePeer(b.id);
    a.transport.send(b.id, 0, heartbeat(a, b, 1));
    await until('it is reported', () => a.unreachable.length === 1);
    expect(b.received).toEqual([]);
    expect(a.transport.statistics(b.id)).toBeUndefined();
  });

  test('that falls silent without closing is given up and tried again', async () => {
    const hellos: Socket[] = [];
    // Simulate a peer behind a cut cable: the TCP connection is open, but nothing responds.
    const silent = new RawServer((socket) => hellos.push(socket));
    open.push(silent);
    const a = await node(1, { limits: { handshakeMs: 50 } });
    a.transport.setAddress(nodeId(2), await silent.listen());
    await until('it was tried twice', () => hellos.length >= 2);
    expect(a.logged('no connection within 50 ms')).toHaveLength(1);
  });

  test('that is slow at the handshake counts as unreachable until it is done, and is not dialed again', async () => {
    const waiting: (() => void)[] = [];
    const secure = (socket: Duplex): Promise<Duplex> => new Promise((resolve) => waiting.push(() => resolve(socket)));
    const late = new Set<() => void>();
    const connectMs = 1_234;
    const after: TransportTimers['after'] = (ms, task) => {
      if (ms !== connectMs) return systemTimers.after(ms, task);
      late.add(task);
      return () => late.delete(task);
    };
    const a = await node(1, { limits: { connectMs }, environment: { secure, timers: { ...systemTimers, after } } });
    const b = await node(2);
    b.transport.handle(1, async ({ body }) => body);
    a.transport.setAddress(b.id, b.address);
    a.transport.send(b.id, 0, heartbeat(a, b, 1));
    const call = () => a.transport.call(b.id, 0, 1, Buffer.of(1), { timeoutMs: LONG_TIMEOUT_MS });
    const early = expect(call()).rejects.toMatchObject({ reason: 'PEER_UNREACHABLE', sent: false });
    await until('both lanes are at the handshake', () => waiting.length === 2);
    for (const task of late) task();
    await early;
    await expect(call()).rejects.toMatchObject({ reason: 'PEER_UNREACHABLE', sent: false });
    expect(a.unreachable).toEqual([b.id]);

    for (const finish of waiting) finish();
    await until('they are connected', () => a.transport.statistics(b.id)?.connected === true);
    a.transport.send(b.id, 0, heartbeat(a, b, 2));
    await until('a message arrives', () => b.received.length > 0);
    expect(contexts(b)).toEqual([2]);
    let answer: Buffer | undefined;
    await until('a call is answered', () => {
      // The call channel may still be in its handshake.
      call().then(
        (body) => (answer = body),
        () => undefined,
      );
      return answer !== undefined;
    });
    expect(answer).toEqual(Buffer.of(1));
    expect(waiting).toHaveLength(2);
  });
});

describe('the bound on what waits for a peer', () => {
  test('drops messages beyond it and says so; memory does not grow', async () => {
    const paused: Socket[] = [];
    const b = await node(2);
    // A proxy between the two nodes forwards the handshake and then stalls.
    const pipe = new RawServer((socket) => {
      const onward = connect(Number(b.address.split(':')[1]), '127.0.0.1');
      onward.on('error', () => undefined);
      socket.pipe(onward);
      onward.pipe(socket);
      paused.push(socket);
    });
    open.push(pipe);
    const maxQueueBytes = 4 << 20;
    const a = await node(1, { limits: { maxQueueBytes } });
    a.transport.setAddress(b.id, await pipe.listen());
    await until('they are connected', () => a.transport.statistics(b.id)?.connected === true);
    for (const socket of paused) {
      socket.unpipe();
      socket.pause();
    }
    const batch = entry(1, 1, EntryKind.records, Buffer.alloc(1 << 20, 1));
    const append = { type: 'append', from: a.id, to: b.id, term: 1, prevIndex: 0, prevTerm: 0, commit: 0 } as const;
    let largest = 0;
    await until('messages are dropped', () => {
      for (let i = 0; i < 10; i++) a.transport.send(b.id, 0, { ...append, entries: [batch] });
      largest = Math.max(largest, a.transport.statistics(b.id)?.queuedBytes ?? 0);
      return (a.transport.statistics(b.id)?.dropped ?? 0) > 100;
    });
    expect(largest).toBeLessThanOrEqual(maxQueueBytes);
    expect(a.unreachable).toContain(b.id);
  });

  test('a message that is too large for a frame is refused loudly', async () => {
    const a = await node(1, { limits: { maxFrameBytes: 1000 } });
    a.transport.setAddress(nodeId(2), '127.0.0.1:1');
    const entries = [entry(1, 1, EntryKind.records, Buffer.alloc(2000))];
    const append = {
      type: 'append',
      from: a.id,
      to: nodeId(2),
      term: 1,
      prevIndex: 0,
      prevTerm: 0,
      commit: 0,
    } as const;
    expect(() => a.transport.send(nodeId(2), 0, { ...append, entries })).toThrow(/does not fit/);
  });
});
