import { iterateChunks, RecordType } from '../../src/log/chunk';
import {
  decodeProducedRecord,
  encodeProducedChunk,
  encodeProducedRecord,
  type ProducedRecord,
} from '../../src/log/produced-record';

const value = Buffer.from('value');
const NONE = Buffer.alloc(0);

test.each<[string, ProducedRecord]>([
  ['nothing else', { value, key: NONE, idempotencyKey: '' }],
  ['a key', { value, key: Buffer.from('Zoë'), idempotencyKey: '' }],
  ['an idempotency key', { value: NONE, key: NONE, idempotencyKey: 'order-東' }],
  [
    'a producer',
    {
      value,
      key: Buffer.alloc(1_024, 7),
      idempotencyKey: 'x'.repeat(64),
      producer: { id: 2n ** 64n - 1n, epoch: 2 ** 32 - 1, sequence: Number.MAX_SAFE_INTEGER },
    },
  ],
])('a value with %s round-trips', (_name, record) => {
  expect(decodeProducedRecord(encodeProducedRecord(record))).toEqual(record);
});

test('bytes in another format are treated as a plain value', () => {
  const whole = encodeProducedRecord({ value: NONE, key: Buffer.from('key'), idempotencyKey: 'id' });
  for (const bytes of [NONE, Buffer.from([9, 0, 0, 0]), whole.subarray(0, -1)]) {
    expect(decodeProducedRecord(bytes)).toEqual({ value: bytes, key: NONE, idempotencyKey: '' });
  }
});

test('keys beyond their limits are refused', () => {
  expect(() => encodeProducedRecord({ value, key: Buffer.alloc(1_025), idempotencyKey: '' })).toThrow(RangeError);
  expect(() => encodeProducedRecord({ value, key: NONE, idempotencyKey: '東'.repeat(22) })).toThrow(RangeError);
});

/** A fixed encoding that every later version must be able to read. */
const GOLDEN_ENCODING =
  '02000000030000006900000000000000' +
  '0f000000000007006f726465722d3770616964' +
  '2c000000010302000100000000000080020000000000000003000000000000006b316f2d3173656e742c207477696365' +
  '22000000010000000700000000000000000000000000000009000000000000000a68656c6c6f' +
  '00000000000000';
const KEPT_RECORDS: readonly ProducedRecord[] = [
  { value: Buffer.from('paid'), key: Buffer.from('order-7'), idempotencyKey: '' },
  {
    value: Buffer.from('sent, twice'),
    key: Buffer.from('k1'),
    idempotencyKey: 'o-1',
    producer: { id: 2n ** 63n + 1n, epoch: 2, sequence: 3 },
  },
  { value: Buffer.from('\nhello'), key: NONE, idempotencyKey: '', producer: { id: 7n, epoch: 0, sequence: 9 } },
];

test('the published format is read and written', () => {
  const [chunk] = iterateChunks(Buffer.from(GOLDEN_ENCODING, 'hex'));
  expect(chunk).toMatchObject({ type: RecordType.Produced, count: 3 });
  expect([0, 1, 2].map((i) => decodeProducedRecord(chunk!.record(i)))).toEqual(KEPT_RECORDS);
  expect(encodeProducedChunk(KEPT_RECORDS).toString('hex')).toBe(GOLDEN_ENCODING);
});

test('records without keys use the chunk format that predates keys', () => {
  const [chunk] = iterateChunks(encodeProducedChunk([{ value, key: NONE, idempotencyKey: '' }]));
  expect(chunk).toMatchObject({ type: RecordType.Value, count: 1 });
  expect(chunk!.record(0)).toEqual(value);
});
