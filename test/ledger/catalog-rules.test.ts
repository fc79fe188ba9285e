import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { resultName } from '../../src/ledger/commands/result-codes';
import {
  MAX_GROUP_MEMBERS,
  MAX_GROUPS,
  MAX_STREAM_PARTITIONS,
  MAX_STREAMS,
} from '../../src/ledger/metadata/catalog-rules';
import { LedgerState } from '../../src/ledger/state';
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeValues } from '../../src/log/chunk';
import { createLedger, LedgerUnderTest } from './ledger-under-test';

const create = (name: string, partitions = 1): Command => ({ kind: 'create_stream', name, partitions });
const remove = (name: string): Command => ({ kind: 'delete_stream', name });
const place = (group: number, ...members: string[]): Command => ({ kind: 'place_group', group, members });
const FIRST = FIRST_STREAM_GROUP;

/** Applies the commands as one system batch and returns the result names. */
function results(ledger: LedgerUnderTest, ...commands: Command[]): string[] {
  const rows = ledger.apply(encodeValues(1, commands.map(encodeCommand)), 'system');
  return rows.map(({ result }) => resultName(result));
}

test('a stream has its own groups, whose numbers are never reused', () => {
  const ledger = new LedgerUnderTest();
  const { catalog } = ledger.state.reader;
  expect(results(ledger, create('orders', 2), create('mail'))).toEqual(['ok', 'ok']);
  expect(catalog.stream('orders')).toEqual({
    name: 'orders',
    createdAt: ledger.time,
    partitions: [0, 1].map((n) => ({
      group: FIRST + n,
      stream: 'orders',
      partition: n,
      members: [],
      isBootstrap: false,
    })),
  });
  expect(catalog.streams().map(({ name }) => name)).toEqual(['orders', 'mail']);
  expect(results(ledger, remove('orders'), remove('orders'), create('orders'))).toEqual([
    'ok',
    'account_not_found',
    'ok',
  ]);
  expect(catalog.group(FIRST)).toBeUndefined();
  expect(catalog.groups().map(({ group }) => group)).toEqual([FIRST + 2, FIRST + 3]);
  expect(catalog.stream('orders')?.partitions.map(({ group }) => group)).toEqual([FIRST + 3]);
});

test('the same command again changes nothing, another number of partitions is refused', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, create('orders', 2), place(FIRST, 'b', 'a'));
  const { revision } = ledger.state.reader.catalog;
  const rows = ledger.apply(
    encodeValues(1, [create('orders', 2), place(FIRST, 'a', 'b', 'a')].map(encodeCommand)),
    'system',
  );
  expect(rows).toMatchObject([
    { result: 0, replayed: true },
    { result: 0, replayed: true },
  ]);
  expect(results(ledger, create('orders', 3))).toEqual(['exists']);
  expect(ledger.state.reader.catalog.revision).toBe(revision);
});

test("only a group's initial members may bootstrap it", () => {
  const ledger = new LedgerUnderTest();
  const { catalog } = ledger.state.reader;
  results(ledger, create('orders'), place(FIRST, 'c', 'a', 'b'));
  expect(catalog.group(FIRST)).toMatchObject({ members: ['a', 'b', 'c'], isBootstrap: true });
  results(ledger, place(FIRST, 'a', 'b', 'd'));
  expect(catalog.group(FIRST)).toMatchObject({ members: ['a', 'b', 'd'], isBootstrap: false });
});

test('a partition of the ledger comes into the catalog when it is placed', () => {
  const ledger = new LedgerUnderTest();
  expect(results(ledger, place(1, 'a'), place(0, 'a'), place(FIRST, 'a'))).toEqual([
    'ok',
    'malformed_record',
    'account_not_found',
  ]);
  const { catalog } = ledger.state.reader;
  expect(catalog.groups()).toEqual([{ group: 1, stream: '', partition: 1, members: ['a'], isBootstrap: true }]);
  expect(catalog.streams()).toEqual([]);
});

test('names, partitions, groups and members have limits', () => {
  const ledger = new LedgerUnderTest();
  const names = ['', 'a/b', 'é', 'x'.repeat(129)].map((name) => create(name));
  const sizes = [create('a', 0), create('a', MAX_STREAM_PARTITIONS + 1)];
  const members = Array.from({ length: MAX_GROUP_MEMBERS + 1 }, (_, n) => `n${n}`);
  const places = [place(1), place(1, ''), place(1, 'x'.repeat(129)), place(1, ...members)];
  const refused = [...names, ...sizes, ...places];
  expect(results(ledger, ...refused)).toEqual(refused.map(() => 'malformed_record'));
  const full = Array.from({ length: MAX_GROUPS / MAX_STREAM_PARTITIONS }, (_, n) =>
    create(`s${n}`, MAX_STREAM_PARTITIONS),
  );
  expect(results(ledger, ...full, create('one more'), create('more')).slice(-3)).toEqual([
    'ok',
    'malformed_record',
    'limit_violated',
  ]);
  expect(results(ledger, place(1, 'a'), remove('s0'), place(1, 'a'))).toEqual(['limit_violated', 'ok', 'ok']);
  const many = new LedgerUnderTest();
  const streams = Array.from({ length: MAX_STREAMS + 1 }, (_, n) => create(`s${n}`));
  expect(results(many, ...streams).slice(-2)).toEqual(['ok', 'limit_violated']);
});

test('the catalog is in snapshots, also when its last stream is gone', () => {
  const ledger = new LedgerUnderTest();
  const steps = [[create('orders', 1_000)], [place(FIRST, 'a', 'b'), place(3, 'c')], [place(FIRST, 'b')]];
  for (const step of [...steps, [remove('orders')]]) {
    results(ledger, ...step);
    const restored = LedgerState.restore(ledger.state.snapshot());
    const [from, to] = [ledger.state.reader.catalog, restored.reader.catalog];
    expect([to.streams(), to.groups()]).toEqual([from.streams(), from.groups()]);
    expect(restored.hash()).toBe(ledger.state.hash());
    expect(restored.sliceHash(0)).toEqual(ledger.state.sliceHash(0));
  }
  expect(ledger.replayed().hash()).toBe(ledger.state.hash());
  const restored = LedgerState.restore(ledger.state.snapshot());
  restored.apply(
    { time: ledger.time + 1, baseOffset: 0, kind: 'system' },
    encodeValues(1, [encodeCommand(create('later'))]),
  );
  expect(restored.reader.catalog.stream('later')?.partitions[0]?.group).toBe(FIRST + 1_000);
});

test('the hash tells catalogs apart', () => {
  const catalogs = [[create('a')], [create('b')], [create('a', 2)], [create('a'), place(FIRST, 'n')], [remove('a')]];
  const states = catalogs.map((commands) => {
    const ledger = new LedgerUnderTest();
    results(ledger, ...commands);
    return ledger.state;
  });
  expect(new Set(states.map((state) => state.hash())).size).toBe(catalogs.length);
  expect(new Set(states.map((state) => state.sliceHash(0).toString('hex'))).size).toBe(catalogs.length);
});

test('only the system writes it, and only under rules that support it', () => {
  const ledger = new LedgerUnderTest();
  const commands = [create('orders'), remove('orders'), place(1, 'a')];
  expect(ledger.results(...commands)).toEqual(Array(3).fill('malformed_record'));
  const older = new LedgerUnderTest(new Tables(0), 2);
  expect(results(older, createLedger('USD'), ...commands)).toEqual(['ok', ...Array(3).fill('malformed_record')]);
  expect(older.state.reader.catalog.groups()).toEqual([]);
});

test('rules version 4 refuses retention limits, as the programs that know only that version do', () => {
  const commands = [
    { ...create('clicks'), retentionMs: 60_000 },
    create('orders'),
    { ...create('orders'), isUpdate: true },
  ];
  expect(results(new LedgerUnderTest(new Tables(0), 4), ...commands)).toEqual([
    'malformed_record',
    'ok',
    'malformed_record',
  ]);
  expect(results(new LedgerUnderTest(), ...commands)).toEqual(['ok', 'ok', 'ok']);
});
