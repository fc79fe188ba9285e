/** Where readers of events begin and end, and what they leave behind. */
import { type EventMessage } from '../../src/service/events/event-content';
import { EventCursors, positionOf } from '../../src/service/events/event-cursor';
import { eventFeed } from '../../src/service/events/event-feed';
import { EventPages } from '../../src/service/events/event-pages';
import { withinSizeLimit } from '../../src/service/events/event-size';
import { rangeOf } from '../../src/service/events/event-start';
import { PartitionScan } from '../../src/service/events/partition-scan';
import { watchEvents } from '../../src/service/events/watch-events';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { pay } from '../partitions/funded-partitions';
import { EventLedger, filterOf, readerOf } from './event-ledger';
import { until } from '../support/until';

const QUERY = { after: 'latest', filter: filterOf({}), pageSize: 10 };
const { budget } = readerOf();
let ledger: EventLedger;

beforeEach(async () => {
  ledger = new EventLedger(4);
  await ledger.submit(createLedger('USD'));
  await ledger.submit(...[...'abcdefgh'].map((name) => openAccount(name, { min: 'none' })));
  await ledger.untilIdle();
});
afterEach(async () => {
  jest.restoreAllMocks();
  await ledger.finish();
});

const nextOffsets = (): number[] => ledger.groups.map(({ reader }) => reader.nextOffset);

test("a consumer's cursor continues with the records of the same time in higher partitions only", async () => {
  const before = nextOffsets();
  const latest = Math.max(...ledger.groups.map((group) => group['time']));
  for (const group of ledger.groups) group['time'] = latest;
  await ledger.submit(...[...'ijkl'].map((name) => openAccount(name)));
  const times = ledger.groups.map((group, partition) => group['records'][before[partition]!]!.timestamp);
  expect(new Set(times).size).toBe(1);
  const ends = nextOffsets().map((offset) => positionOf(offset));
  const after = new EventCursors(ledger.ledger).ofOne({ partition: 1, position: ends[1]!, time: times[1]! });
  const { starts } = await rangeOf(ledger.ledger, { after }, ends, budget);
  expect(starts).toEqual([ends[0], ends[1], positionOf(before[2]!), positionOf(before[3]!)]);
});

test('a stream cannot be newest first', async () => {
  const watching = watchEvents(ledger.ledger, { ...QUERY, newestFirst: true }, readerOf(), undefined);
  await expect(watching).rejects.toMatchObject({ reason: 'START_INVALID' });
});

test('a node stops following the logs when its last stream ends', async () => {
  const waiting = ledger.groups[0]!['waiting'];
  const stop = new AbortController();
  const pages = (await watchEvents(ledger.ledger, QUERY, readerOf(), undefined))(stop.signal);
  await pages.next();
  const next = pages.next();
  await until('the node follows the log', () => waiting.size > 0);
  stop.abort();
  await expect(next).rejects.toMatchObject({ name: 'AbortError' });
  await until('the node no longer follows the log', () => waiting.size === 0);
});

test('a feed that is aborted while it builds an event does not deliver the event', async () => {
  const [stop, filter] = [new AbortController(), filterOf({})];
  jest.spyOn(filter, 'matches').mockImplementation(() => {
    stop.abort();
    return true;
  });
  const options = { port: ledger.groups[1]!, budget: () => budget, lease: undefined, signal: stop.signal };
  const feed = eventFeed(ledger.ledger, { partition: 1, nextOffset: 0 }, filter, options);
  await expect(feed.next()).rejects.toMatchObject({ name: 'AbortError' });
});

test.each([
  [false, [7], [7]],
  [true, [7], [7, 999]],
  [true, [7, 999], [7, 999]],
])('a scan with reportsProgress %s, whose search finds %j, visits %j', async (reportsProgress, found, expected) => {
  Object.assign(ledger.groups[0]!, { findRecords: async () => [...found] });
  const { accounts } = filterOf({ accounts: ['a'] });
  const options = { accounts, reportsProgress, pageBytes: 1_000, budget, notRetained: () => new Error() };
  const scan = new PartitionScan(ledger.ledger, 0, 0, 1_000, options);
  const visited: number[] = [];
  for (await scan.load(); !scan.isDone; scan.advance()) visited.push(scan.offset);
  expect(visited).toEqual(expected);
});

test('readers of old events pause for writes only shortly after a write', async () => {
  const mustPause = EventPages.of(ledger.ledger).backlogShare['mustPause'];
  await until('the readers no longer pause', () => !mustPause());
  await ledger.submit(pay('x', 'a', 'e'));
  const [writtenAt, now] = [Math.ceil(performance.now()), jest.spyOn(performance, 'now')];
  for (const elapsedMs of [0, 199, 200]) {
    now.mockReturnValue(writtenAt + elapsedMs);
    expect(mustPause()).toBe(elapsedMs < 200);
  }
});

test('a page of large events ends at its limit of bytes, and the next one continues there', async () => {
  const { next_cursor } = await ledger.page('latest');
  const names = Array.from({ length: 1_000 }, (_, i) => `large ${i}`);
  await ledger.submit(...names.map((name) => openAccount(name, { metadata: Buffer.alloc(1_024) })));
  const first = await ledger.page(next_cursor, names.length);
  expect(first.events.length).toBeLessThan(names.length);
  expect(await ledger.events(first.next_cursor)).toHaveLength(names.length - first.events.length);
});

test('a transaction keeps up to 4 MiB of metadata', () => {
  const isAbridged = (bytes: number) => {
    const transaction = { abridged: false, transfers: [{ metadata: Buffer.alloc(bytes) }] };
    return withinSizeLimit({ transaction } as unknown as EventMessage).transaction?.abridged;
  };
  expect([4 << 20, (4 << 20) + 1].map(isAbridged)).toEqual([false, true]);
});
