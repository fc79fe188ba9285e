import { type Command, encodeCommand, type PartitionPosition } from '../../src/ledger/codecs/command-codec';
import { type ConsumerFilter, type UpdateConsumerCommand } from '../../src/ledger/commands/commands';
import { resultName } from '../../src/ledger/commands/result-codes';
import { MAX_FILTER_SIZE, MAX_POSITIONS } from '../../src/ledger/metadata/position-rules';
import { LedgerState } from '../../src/ledger/state';
import { encodeValues } from '../../src/log/chunk';
import { LedgerUnderTest } from './ledger-under-test';

const create = (name: string, partitions: number): Command => ({ kind: 'create_stream', name, partitions });
const commit = (consumer: string, stream: string, ...positions: PartitionPosition[]): Command => ({
  kind: 'commit_positions',
  consumer,
  stream,
  positions,
});
const at = (partition: number, epoch: number, nextOffset: number): PartitionPosition => ({
  partition,
  epoch,
  nextOffset,
});

/** Applies the commands as one system batch and returns the result names. */
function results(ledger: LedgerUnderTest, ...commands: Command[]): string[] {
  const rows = ledger.apply(encodeValues(1, commands.map(encodeCommand)), 'system');
  return rows.map(({ result }) => resultName(result));
}

function positions(state: LedgerState, consumer: string, stream: string): unknown {
  const found = state.reader.catalog.consumer(consumer, stream);
  return found && { epochs: [...found.epochs], offsets: [...found.offsets] };
}

test('a higher epoch takes over a partition at its offset, and fences the previous one', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, create('orders', 2));
  expect(results(ledger, commit('billing', 'orders', at(0, 1, 0), at(1, 1, 0)))).toEqual(['ok']);
  expect(results(ledger, commit('billing', 'orders', at(0, 1, 40), at(1, 1, 5)))).toEqual(['ok']);
  expect(results(ledger, commit('billing', 'orders', at(1, 2, 0)))).toEqual(['ok']);
  expect(positions(ledger.state, 'billing', 'orders')).toEqual({ epochs: [1, 2], offsets: [40, 5] });
  expect(results(ledger, commit('billing', 'orders', at(0, 1, 41), at(1, 1, 9)))).toEqual(['exists']);
  expect(positions(ledger.state, 'billing', 'orders')).toEqual({ epochs: [1, 2], offsets: [41, 5] });
});

test('each consumer of each stream has its own positions, which are deleted with the stream', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, create('orders', 1), create('mail', 1));
  results(ledger, commit('a', 'orders', at(0, 0, 1)), commit('a', 'mail', at(0, 0, 2)), commit('a', '', at(0, 0, 3)));
  results(ledger, commit('b', 'orders', at(0, 0, 4)));
  const { catalog } = ledger.state.reader;
  expect(catalog.consumers('orders').map(({ consumer, offsets }) => [consumer, offsets[0]])).toEqual([
    ['a', 1],
    ['b', 4],
  ]);
  results(ledger, { kind: 'delete_stream', name: 'orders' }, create('orders', 1));
  expect(catalog.consumers('orders')).toEqual([]);
  expect([catalog.consumer('a', 'mail')?.offsets[0], catalog.consumer('a', '')?.offsets[0]]).toEqual([2, 3]);
});

test('unknown streams and partitions, odd names and too many positions are refused', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, create('orders', 2));
  const refused = [
    commit('a', 'orders', at(2, 0, 0)),
    commit('a', '', at(64, 0, 0)),
    commit('', 'orders'),
    commit('a b', 'orders'),
    commit('a', 'orders', at(0, 2 ** 32, 0)),
    commit('a', 'orders', at(0, 0, 2 ** 60)),
  ];
  expect(results(ledger, commit('a', 'other'), ...refused)).toEqual([
    'account_not_found',
    ...refused.map(() => 'malformed_record'),
  ]);
  expect(ledger.state.reader.catalog.consumers('orders')).toEqual([]);
  results(ledger, create('wide', 1_000));
  const many = Array.from({ length: MAX_POSITIONS / 1_000 }, (_, n) => commit(`c${n}`, 'wide'));
  expect(results(ledger, ...many, commit('one-more', 'orders')).slice(-2)).toEqual(['ok', 'limit_violated']);
  expect(results(ledger, { kind: 'delete_stream', name: 'wide' }, commit('one-more', 'orders'))).toEqual(['ok', 'ok']);
});

test('positions are in snapshots and in the hash', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, create('orders', 3));
  results(ledger, commit('a', 'orders', at(1, 7, 0)), commit('b', '', at(0, 0, 2 ** 50)));
  const [hash, slice] = [ledger.state.hash(), ledger.state.sliceHash(0)];
  const restored = LedgerState.restore(ledger.state.snapshot());
  expect(positions(restored, 'a', 'orders')).toEqual({ epochs: [0, 7, 0], offsets: [0, 0, 0] });
  expect(positions(restored, 'b', '')).toEqual({ epochs: [0], offsets: [2 ** 50] });
  expect([restored.hash(), restored.sliceHash(0)]).toEqual([hash, slice]);
  expect(ledger.replayed().hash()).toBe(hash);
  const other = new LedgerUnderTest();
  results(other, create('orders', 3));
  results(other, commit('a', 'orders', at(1, 7, 0)), commit('b', '', at(0, 0, 9)));
  expect(other.state.hash()).not.toBe(hash);
  expect(other.state.sliceHash(0)).not.toEqual(slice);
});

describe('the settings of a consumer', () => {
  const about = (...accounts: string[]): ConsumerFilter => ({ events: true, eventTypes: [], accounts, ledgers: [] });
  const RECORDS = { ...about(), events: false };
  const update = (settings: Partial<UpdateConsumerCommand>): Command => ({
    kind: 'update_consumer',
    consumer: 'billing',
    stream: '',
    filter: undefined,
    isAdoption: false,
    replacesMaxAge: false,
    maxAgeMs: undefined,
    ...settings,
  });
  const settingsOf = ({ state }: LedgerUnderTest, stream = ''): unknown[] => {
    const found = LedgerState.restore(state.snapshot()).reader.catalog.consumer('billing', stream);
    return [found?.filter, found?.maxAgeMs];
  };

  test('change only as far as an update names them, and are in snapshots', () => {
    const ledger = new LedgerUnderTest();
    expect(results(ledger, update({ filter: RECORDS }))).toEqual(['account_not_found']);
    results(ledger, update({ filter: RECORDS, isAdoption: true }), update({ filter: about('a'), isAdoption: true }));
    expect(settingsOf(ledger)).toEqual([RECORDS, undefined]);
    results(ledger, update({ replacesMaxAge: true, maxAgeMs: 0 }), commit('billing', '', at(3, 1, 0)));
    expect(settingsOf(ledger)).toEqual([RECORDS, 0]);
    results(ledger, update({ filter: about('zoë') }));
    expect(settingsOf(ledger)).toEqual([about('zoë'), 0]);
    results(ledger, update({ replacesMaxAge: true }));
    expect(settingsOf(ledger)).toEqual([about('zoë'), undefined]);
  });

  test('keep the lists of a filter that an update names as kept', () => {
    const ledger = new LedgerUnderTest();
    const filter = { events: true, eventTypes: ['transfer.posted'], accounts: ['a'], ledgers: ['USD'] };
    results(ledger, update({ filter, isAdoption: true }), update({ filter: about('b'), keptLists: 5 }));
    expect(settingsOf(ledger)[0]).toEqual({ ...filter, accounts: ['b'] });
    results(ledger, update({ filter: about(), keptLists: 6 }));
    expect(settingsOf(ledger)[0]).toEqual({ ...filter, eventTypes: [], accounts: ['b'] });
    results(ledger, update({ filter: RECORDS, keptLists: 7 }));
    expect(settingsOf(ledger)[0]).toEqual(RECORDS);
  });

  test('go with the consumer or its stream', () => {
    const ledger = new LedgerUnderTest();
    const settings = { filter: RECORDS, isAdoption: true, replacesMaxAge: true, maxAgeMs: 5_000 };
    results(ledger, create('orders', 1), update(settings), update({ ...settings, stream: 'orders' }));
    results(
      ledger,
      { kind: 'delete_consumer', consumer: 'billing', stream: '' },
      { kind: 'delete_stream', name: 'orders' },
    );
    results(ledger, create('orders', 1), commit('billing', ''), commit('billing', 'orders'));
    for (const stream of ['', 'orders']) expect(settingsOf(ledger, stream)).toEqual([undefined, undefined]);
  });

  test('have a limit for all filters together', () => {
    const ledger = new LedgerUnderTest();
    const filter = about('a'.repeat(MAX_FILTER_SIZE / 64 - 1));
    const adopt = (consumer: number): string[] =>
      results(ledger, update({ consumer: `c${consumer}`, filter, isAdoption: true }));
    for (let i = 0; i < 64; i++) expect(adopt(i)).toEqual(['ok']);
    expect(adopt(64)).toEqual(['limit_violated']);
    results(ledger, { kind: 'delete_consumer', consumer: 'c0', stream: '' });
    expect(adopt(64)).toEqual(['ok']);
  });

  test('are refused under rules version 9', () => {
    const ledger = new LedgerUnderTest(undefined, 9);
    expect(results(ledger, update({ filter: RECORDS, isAdoption: true }))).toEqual(['malformed_record']);
  });
});
