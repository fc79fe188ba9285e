/** The events of random calls of every kind. */
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { type LedgerEvent } from '../../src/proto/event-types';
import { eventJson } from '../../src/proto/event-json';
import { budgetOf } from '../../src/service/deadline';
import { PageEvents } from '../../src/service/events/page-events';
import { hasId } from '../partitions/races/kinds';
import { clusterOfSeed, type ClusterShape } from '../support/new-cluster';
import { type Call } from '../support/service-calls';
import { EventLedger, byId, rebuiltBalances, transfersOf } from './event-ledger';
import { SEED, accounts, calls, scenes } from './random-calls';

const started: EventLedger[] = [];
afterEach(() => Promise.all(started.splice(0).map((ledger) => ledger.finish())));

function start(cluster: number | ClusterShape, rules?: number): EventLedger {
  return started[started.push(new EventLedger(cluster, rules)) - 1]!;
}

function withoutPlaces(events: readonly LedgerEvent[]): unknown[] {
  const text = JSON.stringify(
    events.map(({ type, data }) => ({ type, data })),
    (key, value) => (key === 'offset' || key === 'timestamp' ? undefined : value),
  );
  return JSON.parse(text);
}

async function expectCompleteEvents(ledger: EventLedger): Promise<LedgerEvent[]> {
  await ledger.untilIdle();
  await ledger.expireAfter(7_200_000);
  await ledger.untilIdle();
  const events = await ledger.events();
  expect(rebuiltBalances(events, accounts)).toEqual(await ledger.balances(...accounts));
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

  test('calls and retries that overlap a switch of the rules and new leaders give complete events', async () => {
    const four = start(4, 4);
    await four.run(...scenes.flatMap((scene) => scene.setup));
    let finished = 0;
    const run = async (call: Call): Promise<void> => {
      await Promise.all([four.run(call), four.run(call)]);
      if (++finished !== 5 * scenes.length) return;
      for (const [partition, group] of four.groups.entries()) {
        group.switchRules(RULES_VERSIONS.length);
        four.takeOver(partition);
      }
    };
    await Promise.all(
      scenes.map(async (scene) => {
        for (const call of scene.calls) await run(call);
      }),
    );
    await expectCompleteEvents(four);
  });

  test.each([4, RULES_VERSIONS.length])(
    'a record of rules version %i gives the same events if retention has deleted all other batches',
    async (rules) => {
      const four = start(4, rules);
      await four.run(...calls);
      await four.untilIdle();
      if (rules < RULES_VERSIONS.length) for (const group of four.groups) group.switchRules(RULES_VERSIONS.length);
      const expected = await expectCompleteEvents(four);
      for (const group of four.groups) group.firstOffset = group.reader.nextOffset;
      const actual: LedgerEvent[] = [];
      for (const [partition, group] of four.groups.entries())
        for (const record of group['records'])
          for (const { event } of await new PageEvents(
            four.ledger,
            partition,
            group['records'].filter(({ timestamp }) => timestamp === record.timestamp),
          ).eventsAt(record.offset, [record.offset], budgetOf(Infinity, 60_000)))
            actual.push(eventJson(event));
      expect(byId(actual)).toEqual(byId(expected));
    },
  );

  test.each([
    [1, 1],
    [1, 4],
    [4, 3],
    [4, 4],
  ])('%i partitions with records of rules version %i give complete events', async (partitions, rules) => {
    const ledger = start(partitions, rules);
    await ledger.run(...calls);
    await expect(ledger.events()).rejects.toMatchObject({ reason: 'RULES_TOO_OLD' });
    await ledger.untilIdle();
    for (const group of ledger.groups) group.switchRules(RULES_VERSIONS.length);
    await ledger.run(...calls.filter(hasId));
    const events = await expectCompleteEvents(ledger);
    const ids = events.flatMap(({ type, data }) =>
      'transfers' in data && !/labelled|expired|refused/.test(type) ? data.id : [],
    );
    expect(ids.length).toBeGreaterThan(0);
    // Rules version 3 let the payers of different partitions use the same id.
    if (rules !== 3) expect(ids).toEqual([...new Set(ids)]);
  });
});
