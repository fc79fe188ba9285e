/** Indexes, searches of the log and shared delivery must give every reader the events of a plain scan. */
import { AccountRecords } from '../../src/group/storage/account-records';
import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { iterateChunks } from '../../src/log/chunk';
import { type Ledger } from '../../src/partitions/ledger';
import { HistoryService } from '../../src/projection/history/history-service';
import { ServerHistory } from '../../src/projection/history/server-history';
import { NamedSchema } from '../../src/projection/schema/named-schema';
import { schemaOf } from '../../src/projection/schema/union-schema';
import { eventJson } from '../../src/proto/event-json';
import { budgetOf } from '../../src/service/deadline';
import { type EventMessage } from '../../src/service/events/event-content';
import { EventQueue } from '../../src/service/events/event-queue';
import { type EventQuery, type ListContext, listEvents } from '../../src/service/events/list-events';
import { PageEvents } from '../../src/service/events/page-events';
import { watchEvents } from '../../src/service/events/watch-events';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { pay } from '../partitions/funded-partitions';
import { type TestDatabase, makeTestDatabase } from '../projection/databases';
import { logOf } from '../projection/partition-log';
import { CLUSTER, RunningProjector } from '../projection/running-projector';
import { SeededRandom } from '../support/seeded-random';
import { EventLedger, filterOf, readerOf } from './event-ledger';
import { SEED, scenes } from './random-calls';
import { until } from '../support/until';

jest.setTimeout(300_000);

interface Reader {
  readonly name: string;
  readonly query: EventQuery;
  readonly context: ListContext;
}

const random = new SeededRandom(SEED);
let place: TestDatabase;
let ledger: EventLedger;
const cleanUps: (() => unknown)[] = [];

beforeAll(async () => {
  place = await makeTestDatabase('postgres');
});
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0)) await cleanUp();
  jest.restoreAllMocks();
  await ledger.finish();
  const database = await place.open();
  await database.script('DROP SCHEMA IF EXISTS ledger, ledger_0, ledger_1, ledger_2, ledger_3 CASCADE');
  await database.close();
});
afterAll(() => place.remove());

function reader(criteria: Parameters<typeof filterOf>[0], ...paths: string[]): Reader {
  const query = { after: '', filter: filterOf(criteria), pageSize: 3 + random.below(30) };
  return { name: JSON.stringify([criteria, paths]), query, context: readerOf(...paths) };
}

const READERS = [
  reader({}),
  reader({ types: ['transaction.refused', 'account.*'] }),
  reader({ accounts: ['wallets:*'] }),
  reader({ accounts: ['*:0'] }, 'L0/*'),
  ...scenes
    .slice(0, 20)
    .flatMap(({ accounts: [bank, a, b, ...others] }, i) => [
      ...[bank!, a!, b!, ...others, `wallets:${i}`, `unopened:${i}`].map((name) => reader({ accounts: [name] })),
      reader({ accounts: [a!, b!] }, `L${i}/${a}`, `L${i}/${b}`),
      reader(i % 2 === 0 ? { ledgers: [`L${i}`] } : { accounts: [a!] }, `L${i}/${b}`),
    ]),
];

async function start(partitions: number): Promise<void> {
  ledger = new EventLedger(partitions);
  await ledger.submit(createLedger('USD'));
  await ledger.submit(...[...'abcd'].map((name) => openAccount(name, { min: 'none' })));
}

/** Adds requests whose events are in records that do not name all their accounts. */
async function writeRandomHistory(): Promise<void> {
  await ledger.run(...scenes.flatMap((scene) => scene.setup));
  await Promise.all(
    scenes.map(async ({ calls, accounts: [bank, a, b] }, i) => {
      const from = [
        { account: a, max: '1' },
        { account: bank, max: '9' },
      ];
      const to = (last: string) => [b, last].map((account) => ({ account, share: '50%' }));
      const order = { amount: '4', from, to: to(`wallets:${i}`) };
      await ledger.run(
        { method: 'OpenAccounts', request: { accounts: [{ name: `wallets:${i}`, ledger: `L${i}` }] } },
        { method: 'Send', request: { ...order, id: `held ${i}`, pending: true, timeout_ms: 600_000 } },
        { method: 'Send', request: { ...order, id: `large ${i}`, amount: '99', to: to(`unopened:${i}`) } },
        { method: 'Send', request: { ...order, id: `stranger ${i}`, to: to(`unopened:${i}`) } },
        ...calls,
        { method: 'LabelTransaction', request: { id: `held ${i}`, labels: [{ key: 'seen', value: 'yes' }] } },
        { method: 'PostTransaction', request: { id: `too much ${i}`, transaction: `held ${i}`, amount: '5' } },
      );
    }),
  );
  await ledger.untilIdle();
  await ledger.expireAfter(7_200_000);
  await ledger.untilIdle();
}

function writeOthers(prefix: string, count: number): Promise<unknown> {
  return ledger.submit(...Array.from({ length: count }, (_, i) => pay(`${prefix} ${i}`, 'a', 'b')));
}

/** Builds every record on its own, and sorts the events. */
async function plainScan(): Promise<EventMessage[]> {
  const found = [];
  for (const [partition, group] of ledger.groups.entries()) {
    const page = new PageEvents(ledger.ledger, partition, group['records']);
    for (const { offset, timestamp } of page.records)
      for (const { event } of await page.eventsAt(offset, [offset], budgetOf(Infinity, 60_000)))
        found.push({ event, timestamp });
  }
  return found.sort((a, b) => a.timestamp - b.timestamp).map(({ event }) => event);
}

function texts(events: readonly EventMessage[]): string[] {
  return events.map((event) => JSON.stringify(eventJson({ ...event, cursor: '' })));
}

function wantedBy({ query, context }: Reader, all: readonly EventMessage[]): EventMessage[] {
  return all.flatMap((event) => query.filter.select(event, context.access) ?? []);
}

/** Continues with either kind of cursor. */
async function listed(node: Ledger, { query, context }: Reader, newestFirst = false): Promise<EventMessage[]> {
  const events: EventMessage[] = [];
  for (let after = ''; ;) {
    const page = await listEvents(node, { ...query, after, newestFirst }, context);
    events.push(...page.events);
    if (!page.has_more) return newestFirst ? events.reverse() : events;
    after = (random.chance(0.5) && page.events.at(-1)?.cursor) || page.next_cursor;
  }
}

/** Projects the logs as they are now, and returns a node that has this projection. */
async function projectedNode(): Promise<Ledger> {
  const services: HistoryService[] = [];
  for (const group of ledger.groups.keys()) {
    const [log, schema] = [logOf(ledger, group), schemaOf(group, ledger.groups.length)];
    const open = async () => new NamedSchema(await place.open(), schema);
    const projector = new RunningProjector({ open }, log, CLUSTER, 'one', group);
    await projector.reaches(log.lastIndex).finally(() => projector.stop());
    const database = new ServerHistory((place.target as { url: string }).url, schema);
    cleanUps.push(() => database.close());
    services.push(new HistoryService(database, { clusterId: CLUSTER, group }, () => performance.now()));
  }
  const history: Ledger['history'] = (group, query) =>
    services[group]!.execute(query, { index: 0, offset: -1 }, 60_000);
  return Object.assign(ledger.otherNode(), { history });
}

/** Returns the offsets that a search of a partition's stored batches keeps. */
function searched(partition: number, isWanted: (name: string) => boolean): number[] {
  const group = ledger.groups[partition]!;
  const records = new AccountRecords(isWanted, (handle) => group.reader.accountByHandle(handle)?.name);
  const kept = group.batches.flatMap(({ kind, payload, outcomes }) => {
    let row = 0;
    return (kind === 'system' ? [] : iterateChunks(payload)).flatMap((chunk) =>
      Array.from({ length: chunk.count }, (_, i) => records.mayConcern(chunk, i, outcomes, row++ * OUTCOME_ROW_BYTES)),
    );
  });
  return kept.flatMap((isKept, offset) => (isKept ? offset : []));
}

async function watch({ query, context }: Reader, afterPage?: () => unknown): Promise<EventMessage[]> {
  const [events, stop] = [new Array<EventMessage>(), new AbortController()];
  const pages = await watchEvents(ledger.ledger, query, context, undefined);
  const follow = async (): Promise<void> => {
    for await (const page of pages(stop.signal)) if (events.push(...page.events) > 0) await afterPage?.();
  };
  const ended = follow().catch((error) => error);
  cleanUps.push(async () => {
    stop.abort();
    expect(await ended).toMatchObject({ name: 'AbortError' });
  });
  return events;
}

/** Returns a function that counts the records that have been converted to events. */
function countConversions(): () => number {
  const convert = jest.spyOn(PageEvents.prototype as any, 'convert').mockClear();
  return () => convert.mock.calls.flatMap(([offsets]) => offsets).length;
}

describe.each([1, 4])(`%i partitions (LEDGER_SEED=${SEED} npm test -- test/events/deliveries)`, (partitions) => {
  beforeEach(() => start(partitions));

  test('the index and a search of the log find the events of a plain scan, in both directions', async () => {
    await writeRandomHistory();
    const node = await projectedNode();
    await ledger.submit(pay('not projected', scenes[0]!.accounts[0]!, 'wallets:0', '1', 'L0'));
    await ledger.untilIdle();
    const all = await plainScan();
    for (const one of READERS) {
      const expected = wantedBy(one, all);
      for (const newestFirst of [false, true])
        expect([one.name, ...texts(await listed(node, one, newestFirst))]).toEqual([one.name, ...texts(expected)]);
      const { isEmpty, includes } = one.query.filter.accounts;
      if (isEmpty) continue;
      const kept = ledger.groups.map((_, partition) => searched(partition, includes));
      const places = expected.map(({ id }) => id.split('-').slice(1, 3).map(Number));
      expect(places.filter(([partition, offset]) => !kept[partition!]!.includes(offset!))).toEqual([]);
    }
  });

  test('streams get the events of a plain scan, which are built once for all of them', async () => {
    const conversions = countConversions();
    const early = await Promise.all(READERS.map((one) => watch(one)));
    const written = writeRandomHistory();
    await until('some events', () => early[0]!.length > 90);
    const late = await Promise.all(READERS.map((one) => watch(one)));
    await written;
    const count = (await listed(ledger.ledger, READERS[0]!)).length;
    await until('the first streams have ended', () => early[0]!.length >= count && late[0]!.length >= count);
    expect(conversions()).toBeLessThan(1.2 * ledger.groups.reduce((sum, group) => sum + group.reader.nextOffset, 0));
    const all = await plainScan();
    // The clocks of these partitions are unrelated, so a live reader has only each partition's own order.
    const byPartition = (events: EventMessage[]) => texts([...events].sort((a, b) => a.id[6]!.localeCompare(b.id[6]!)));
    for (const [i, one] of READERS.entries()) {
      const expected = wantedBy(one, all);
      for (const events of [early[i]!, late[i]!]) {
        await until(`the events of ${one.name}`, () => events.length >= expected.length);
        expect(byPartition(events)).toEqual(byPartition(expected));
      }
    }
  });

  test("ten times the unrelated history does not make an account's list convert more records", async () => {
    await ledger.submit(pay('own', 'c', 'd'));
    for (const count of [300, 2_700]) {
      await writeOthers(`of ${count}`, count);
      await ledger.untilIdle();
      const node = await projectedNode();
      await until('a list uses the index', async () => {
        const conversions = countConversions();
        expect(await listed(Object.create(node), reader({ accounts: ['d'] }))).toHaveLength(2);
        return conversions() === 2;
      });
    }
  });
});

test('a stream that stalls loses its queue, delays nobody, and continues from the log', async () => {
  await start(1);
  let stall: Promise<void> | undefined = undefined;
  const [slow, fast] = [await watch(reader({}), () => stall), await watch(reader({}))];
  await until('both streams are live', () => slow.length + fast.length === 8);
  const close = jest.spyOn(EventQueue.prototype, 'close');
  stall = until('the other stream has everything', () => fast.length === 8_004);
  for (const prefix of 'xy') await writeOthers(prefix, 4_000);
  await until('the stalled stream has caught up', () => slow.length >= 8_004);
  expect(close).toHaveBeenCalled();
  expect(slow.map(({ id, cursor }) => id + cursor)).toEqual(fast.map(({ id, cursor }) => id + cursor));
});
