import { duplexPair } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { DEFAULT_LIMITS, systemTimers } from '../../../src/raft/transport/environment';
import { FrameType } from '../../../src/raft/transport/frame';
import { FrameConnection } from '../../../src/raft/transport/frame-connection';
import { FrameReader } from '../../../src/raft/transport/frame-reader';

const INTERVALS = 10;

/** Returns both ends of a connection whose ping intervals the test controls. */
function connect() {
  const tasks: (() => void)[] = [];
  const every = (_ms: number, task: () => void) => {
    tasks.push(task);
    return () => undefined;
  };
  const [dialer, acceptor] = duplexPair().map((stream, i) => {
    const connection = new FrameConnection(stream, { timers: { ...systemTimers, every } }, DEFAULT_LIMITS);
    connection.establish(i === 0 ? 'dialer' : 'acceptor');
    connection.start({ onFrame: () => undefined, onClosed: () => undefined });
    return connection;
  });
  const ends = { dialer: dialer!, acceptor: acceptor! };
  const reader = new FrameReader(DEFAULT_LIMITS.maxFrameBytes);
  ends.acceptor.stream.on('data', (chunk: Buffer) => reader.feed(chunk));

  /** Lets the senders send a frame in each interval, and returns the number of pings. */
  async function run(senders: readonly (keyof typeof ends)[]) {
    for (let i = 0; i < INTERVALS; i++) {
      for (const sender of senders) ends[sender].send(FrameType.message, 0, []);
      await setImmediate();
      for (const task of tasks) task();
      await setImmediate();
    }
    let pings = 0;
    for (let frame = reader.next(); frame; frame = reader.next()) if (frame.type === FrameType.ping) pings++;
    return pings;
  }
  return { ...ends, run };
}

test.each([[[]], [['dialer']], [['acceptor']]] as const)(
  'pings pause during traffic in both directions, and keep the connection open when only %j send',
  async (senders) => {
    const { dialer, acceptor, run } = connect();
    expect([await run(['dialer', 'acceptor']), await run(senders)]).toEqual([0, INTERVALS]);
    expect([dialer.isClosed, acceptor.isClosed]).toEqual([false, false]);
  },
);
