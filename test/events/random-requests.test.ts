/** The events of random calls of every kind. */
import { type LedgerEvent } from '../../src/proto/event-types';
import { eventJson } from '../../src/proto/event-json';
import { budgetOf } from '../../src/service/deadline';
import { PageEvents } from '../../src/service/events/page-events';
import { clusterOfSeed } from '../support/new-cluster';
import { type Call } from '../support/service-calls';
import { EventLedger, byId, rebuiltBalances, transfersOf } from './event-ledger';
import { SEED, accounts, calls, scenes } from './random-calls';
import { oldHistories, upgraded } from '../old-data/old-data';
import { testSize } from '../support/test-size';

const started: EventLedger[] = [];
afterEach(() => Promise.all(started.splice(0).map((ledger) => ledger.finish())));

function start(...options: ConstructorParameters<typeof EventLedger>): EventLedger {
  return started[started.push(new EventLedger(...options)) - 1]!;
}

function withoutPlaces(events: readonly LedgerEvent[]): unknown[] {
  const text = JSON.stringify(
    events.map(({ type, data }) => ({ type, data })),
    (key, value) => (key === 'offset' || key === 'timestamp' ? undefined : value),
  );
  return JSON.parse(text);
}

async function expectCompleteEvents(
  ledger: EventLedger,
  checked: readonly string[] = accounts,
): Promise<LedgerEvent[]> {
  await ledger.untilIdle();
  await ledger.expireAfter(7_200_000);
  await ledger.untilIdle();
  const events = await ledger.events();
  expect(rebuiltBalances(events, checked)).toEqual(await ledger.balances(...checked));
  const ids = events
    .filter(({ type }) => !/labelled|expired|refused/.test(type))
    .flatMap(transfersOf)
    .map(({ from, id }) => `${from} ${id}`);
  expect(ids).toEqual([...new Set(ids)]);
  expect(JSON.stringify(events)).not.toContain('in-transit');
  const names = ledger.groups.flatMap(({ reader }) => reader.accountsFrom(1, 100_000).map(({ name }) => name));
  expect(events.flatMap(({ type, data }) => (type === 'account.opened' ? data.name : [])).sort()).toEqual(
    names.filter((name) => !name.startsWith('in-transit:')).sort(),
  );
  return events;
}

async function expectSameEventsAlone({ groups, ledger }: EventLedger, expected: LedgerEvent[]): Promise<void> {
  for (const group of groups) group.firstOffset = group.reader.nextOffset;
  const actual: LedgerEvent[] = [];
  for (const [partition, group] of groups.entries())
    for (const { offset, timestamp } of group['records']) {
      const batch = group['records'].filter((record) => record.timestamp === timestamp);
      const events = await new PageEvents(ledger, partition, batch).eventsAt(
        offset,
        [offset],
        budgetOf(Infinity, 60_000),
      );
      actual.push(...events.map(({ event }) => eventJson(event)));
    }
  expect(byId(actual)).toEqual(byId(expected));
}

describe(`LEDGER_SEED=${SEED} npm test -- test/events/random-requests`, () => {
  test('each call gives the same events with one and four partitions, its retry gives none, and they never change', async () => {
    const [one, four] = [start(1), start(clusterOfSeed(4, SEED))];
    const firstSeen = new Map<EventLedger, LedgerEvent[]>([
      [one, []],
      [four, []],
    ]);
    for (const call of calls) {
      const [expected, actual] = await Promise.all([
        one.eventsOf(() => one.run(call)),
        four.eventsOf(() => four.run(call, call)),
      ]);
      if (expected.length > 1) expect(withoutPlaces(actual)).toEqual(expect.arrayContaining(withoutPlaces(expected)));
      else expect({ call, events: withoutPlaces(actual) }).toEqual({ call, events: withoutPlaces(expected) });
      expect(actual.length).toBe(expected.length);
      firstSeen.get(one)!.push(...expected);
      firstSeen.get(four)!.push(...actual);
    }

    for (const [ledger, events] of firstSeen)
      expect(byId((await expectCompleteEvents(ledger)).filter(({ type }) => !type.endsWith('expired')))).toEqual(
        byId(events),
      );
  });

  test('overlapping calls give complete events, wherever the pages end', async () => {
    const four = start(clusterOfSeed(4, SEED + 1));
    await four.run(...scenes.flatMap((scene) => scene.setup));
    await Promise.all(scenes.flatMap((scene) => scene.calls).map((call) => four.run(call)));
    const events = await expectCompleteEvents(four);
    for (const group of four.groups) {
      const read = group.readRecords.bind(group);
      group.readRecords = (from) => read(from, 1, 60_000);
    }
    expect(await four.events('', 3)).toEqual(events);
  });

  test('calls and retries that overlap new leaders give complete events', async () => {
    const four = start(4);
    await four.run(...scenes.flatMap((scene) => scene.setup));
    let finished = 0;
    const run = async (call: Call): Promise<void> => {
      await Promise.all([four.run(call), four.run(call)]);
      if (++finished !== 5 * scenes.length) return;
      for (const partition of four.groups.keys()) four.takeOver(partition);
    };
    await Promise.all(
      scenes.map(async (scene) => {
        for (const call of scene.calls) await run(call);
      }),
    );
    await expectCompleteEvents(four);
  });

  test('a record gives the same events if retention has deleted all other batches', async () => {
    const four = start(4);
    await four.run(...calls);
    await expectSameEventsAlone(four, await expectCompleteEvents(four));
  });

  test.each(oldHistories().filter(({ partitions }, i) => partitions === 1 || (i + SEED) % testSize(5, 1) === 0))(
    '$title of rules version $rules gives complete events, also with retries and after retention',
    async (history) => {
      const ledger = start(...upgraded(history));
      await ledger.run(...history.repeats.slice(0, 6).map(({ call }) => call));
      const names = history.accounts.filter((name) => ledger.ledger.reader.account(name));
      const events = await expectCompleteEvents(ledger, names);
      const ids = events.flatMap(({ type, data }) =>
        'transfers' in data && !/labelled|expired|refused/.test(type) ? data.id : [],
      );
      // Rules version 3 let the payers of different partitions use the same id.
      if (history.rules === 3) return;
      expect(ids).toEqual([...new Set(ids)]);
      if (history.rules === 4) await expectSameEventsAlone(ledger, events);
    },
  );
});
