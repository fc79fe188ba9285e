import { setTimeout as pause } from 'node:timers/promises';
import { relay } from '../../src/cli/ledger/relay/relay';
import { type LedgerClient, type LogStream } from '../../src/client';
import { MAX_RECORDS_AHEAD } from '../../src/streams/delivery-window';
import { InMemoryCluster } from './in-memory-cluster';
import { eventually } from '../support/until';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let end: AbortController;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(2);
  client = await cluster.connect();
  end = new AbortController();
});

afterEach(async () => {
  end.abort();
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

async function backlog(partitions: number, recordsEach: number): Promise<LogStream> {
  await client.createStream('orders', partitions);
  const orders = client.stream('orders');
  for (const partition of range(partitions)) {
    await Promise.all(range(recordsEach).map(() => orders.produce('x', { partition })));
  }
  return orders;
}

test('members that join during a backlog process each record once, in order, and never at the same time', async () => {
  const recordsEach = MAX_RECORDS_AHEAD / 2;
  const orders = await backlog(4, recordsEach);
  const events = range(4).map((): number[] => []);
  const working = new Set<number>();
  const work = async (member: number): Promise<void> => {
    for await (const { partition, offset } of orders.join('billing', { signal: end.signal })) {
      working.add(member);
      events[partition]!.push(offset);
      // The handlers are slow until all members work, so that the partitions move during the backlog.
      if (working.size < 3) await pause(700);
      events[partition]!.push(offset);
    }
  };
  const members: Promise<void>[] = [];
  for (const member of range(3)) {
    members.push(work(member));
    await eventually('the new member to get a record', () => working.has(member));
  }
  await eventually('all records', () => events.every(({ length }) => length >= 2 * recordsEach));
  end.abort();
  await Promise.all(members);
  for (const ofPartition of events) expect(ofPartition).toEqual(range(recordsEach).flatMap((i) => [i, i]));
});

test('a member whose handler hangs loses its partition, and later rejoins without its old records', async () => {
  const orders = await backlog(1, 5);
  const onStalled = jest.fn();
  const hanging = orders.join('billing', { processingTimeoutMs: 1_000, onStalled });
  expect((await hanging.next()).value).toMatchObject({ offset: 0 });
  const offsets: number[] = [];
  for await (const { offset } of orders.join('billing', { signal: end.signal })) {
    if (offsets.push(offset) === 5) end.abort();
  }
  expect(offsets).toEqual(range(5));
  await eventually('the member to be told', () => onStalled.mock.calls.length === 1);
  await orders.produce('later');
  expect((await hanging.next()).value).toMatchObject({ offset: 5 });
  await hanging.return();
});

test('a relay whose broker is down leaves its batch to another member, and then works again', async () => {
  const orders = await backlog(1, 3);
  const problems: string[] = [];
  let isDown = true;
  let sent = 0;
  const relaying = relay({
    join: (onStalled) => orders.joinInBatches('out', { signal: end.signal, processingTimeoutMs: 1_000, onStalled }),
    processingTimeoutMs: 1_000,
    broker: {
      send: () => (isDown ? Promise.reject(new Error('down')) : Promise.resolve()),
      hasStored: () => !isDown,
      close: () => Promise.resolve(),
    },
    stream: 'orders',
    signal: end.signal,
    onSent: (count) => (sent += count),
    onRetry: (message) => problems.push(message),
  });
  await eventually('the first failure', () => problems.length > 0);
  const leave = new AbortController();
  for await (const { offset } of orders.join('out', { signal: leave.signal })) if (offset === 2) leave.abort();
  await eventually('the relay to give up', () => problems.some((message) => message.includes('took over')));
  isDown = false;
  await orders.produce('later');
  await eventually('the later record', () => sent > 0);
  end.abort();
  await relaying;
  expect(sent).toBe(1);
});
