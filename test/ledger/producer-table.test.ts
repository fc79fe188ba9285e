import { LedgerState } from '../../src/ledger/state';
import { PRODUCER_RETENTION_MICROS } from '../../src/ledger/metadata/producer-table';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeProducedChunk, NO_KEY, type ProducedRecord } from '../../src/log/produced-record';
import { LedgerUnderTest } from './ledger-under-test';

const record = (fields: Partial<ProducedRecord>): ProducedRecord => ({
  value: Buffer.from('v'),
  key: NO_KEY,
  idempotencyKey: '',
  ...fields,
});
const from = (id: bigint, sequence: number, epoch = 1): ProducedRecord => record({ producer: { id, epoch, sequence } });
const write = (ledger: LedgerUnderTest, ...records: ProducedRecord[]) => ledger.apply(encodeProducedChunk(records));

test('runs of records are remembered for each producer', () => {
  const ledger = new LedgerUnderTest();
  const { producers } = ledger.state.reader;
  write(ledger, from(1n, 0), from(1n, 1), from(2n, 0), from(1n, 2));
  write(ledger, from(1n, 3));
  expect(producers.find(1n)).toMatchObject({
    next: 4,
    runs: [
      { sequence: 0, offset: 0, count: 2 },
      { sequence: 2, offset: 3, count: 2 },
    ],
  });
  write(ledger, from(1n, 0, 2));
  expect(producers.find(1n)).toMatchObject({ epoch: 2, next: 1, runs: [{ sequence: 0, offset: 5, count: 1 }] });
});

test('producers and keys are forgotten after a day', () => {
  const ledger = new LedgerUnderTest();
  const { producers } = ledger.state.reader;
  const keys = Array.from({ length: 5_000 }, (_, n) => record({ idempotencyKey: `key ${n}` }));
  write(ledger, from(1n, 0), from(2n, 0), ...keys);
  ledger.wait(PRODUCER_RETENTION_MICROS / 2);
  write(ledger, from(1n, 1), record({ idempotencyKey: 'key 7' }));
  expect([producers.count, producers.keys.count]).toEqual([2, 5_000]);
  expect(producers.keys.find('key 7', ledger.time)).toBe(5_003);
  ledger.wait(PRODUCER_RETENTION_MICROS / 2);
  write(ledger, from(3n, 0), record({ idempotencyKey: 'new' }));
  expect([producers.find(1n)?.next, producers.find(2n)]).toEqual([2, undefined]);
  expect(['key 6', 'key 7', 'new'].map((key) => producers.keys.find(key, ledger.time))).toEqual([
    undefined,
    5_003,
    5_005,
  ]);
  expect(producers.keys.count).toBeLessThan(2_500);
});

test('they are in snapshots and in the hash, and behave the same after a restore', () => {
  const ledger = new LedgerUnderTest();
  const empty = ledger.state.hash();
  const many = Array.from({ length: 3_000 }, (_, n) => [from(BigInt(n), 0), record({ idempotencyKey: `naïve ${n}` })]);
  write(ledger, ...many.flat());
  const restored = LedgerState.restore(ledger.state.snapshot());
  expect(restored.hash()).toBe(ledger.state.hash());
  expect(restored.hash()).not.toBe(empty);
  expect(restored.reader.producers.find(9n)).toEqual(ledger.state.reader.producers.find(9n));
  expect(restored.reader.producers.keys.find('naïve 9', ledger.time)).toBe(19);
  const before = ledger.batches.length;
  ledger.wait(PRODUCER_RETENTION_MICROS + 1);
  write(ledger, from(1n, 1), record({ idempotencyKey: 'later' }));
  ledger.replayOn(restored, before);
  expect(restored.hash()).toBe(ledger.state.hash());
  expect(restored.sliceHash(0)).toEqual(ledger.state.sliceHash(0));
  expect(ledger.replayed().hash()).toBe(ledger.state.hash());
});

test('records are malformed under rules that do not know them', () => {
  const older = new LedgerUnderTest(new Tables(0), 2);
  expect(write(older, from(1n, 0))).toMatchObject([{ result: 21 }]);
  expect(older.state.reader.producers.count).toBe(0);
});

test('no record can make it fail', () => {
  const ledger = new LedgerUnderTest();
  const [sequence, name] = [2 ** 60, Buffer.alloc(64, 0xff).toString('latin1')];
  const bytes = encodeProducedChunk([from(1n, sequence), record({ idempotencyKey: name.slice(0, 32) })]);
  // Overwrite the key's 64 bytes with invalid UTF-8.
  bytes.fill(0xff, bytes.indexOf(Buffer.from(name.slice(0, 32), 'utf8')), bytes.indexOf(Buffer.from('v'), 60));
  ledger.apply(bytes);
  expect(ledger.state.reader.producers.find(1n)).toBeUndefined();
  expect(LedgerState.restore(ledger.state.snapshot()).hash()).toBe(ledger.state.hash());
});
