import { status, type Client } from '@grpc/grpc-js';
import { decodeLogRecord } from '../../../src/ledger/records/record-value';
import { clientDefinition } from '../../../src/proto/load';
import { NodeError } from '../../../src/errors/node-error';
import { call, failureOf, GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';

const { Produce, Consume, GetServers } = clientDefinition('log.v1.Log');
const { CreateTransfers } = clientDefinition('ledger.v1.Ledger');
const MIB = 1024 * 1024;

let port: SingleNodePort;
let api: GrpcTestServer;
let log: Client;

beforeEach(async () => {
  port = new SingleNodePort();
  api = await new GrpcTestServer(port).listen();
  log = api.client('log.v1.Log');
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

const produce = async (value: string | Buffer): Promise<string> => {
  const { response } = await call(log, Produce, { record: { value: Buffer.from(value) } });
  return response.offset;
};

describe('Produce and Consume', () => {
  test('assign consecutive offsets, and return each record with its metadata', async () => {
    expect(await produce('hello world')).toBe('0');
    expect(await produce('')).toBe('1');
    const { response } = await call(log, Consume, { offset: 0 });
    expect(response.record).toEqual({
      value: Buffer.from('hello world'),
      offset: '0',
      subject: '',
      key: Buffer.alloc(0),
      term: '1',
      type: 0,
      timestamp: expect.stringMatching(/^17\d{14}$/) as string,
    });
  });

  test("return a record's key", async () => {
    const record = { value: Buffer.from('paid'), key: Buffer.from('order-7') };
    await call(log, Produce, { record });
    expect((await call(log, Consume, { offset: 0 })).response.record).toMatchObject({ ...record, type: 0 });
  });

  test('ignore the offset and the term that a caller sets', async () => {
    await produce('first');
    const record = { value: Buffer.from('second'), offset: '99', term: '7', timestamp: '5' };
    expect((await call(log, Produce, { record })).response.offset).toBe('1');
  });

  test('show a record of the ledger with its command and its outcome', async () => {
    port.createUsd({ autoOpen: true, noMinimum: true });
    const transfer = { id: 'order-1', debit_account: 'Alice', credit_account: 'Bob', amount: '0.5', ledger: 'USD' };
    await call(api.client('ledger.v1.Ledger'), CreateTransfers, { transfers: [transfer] });
    const { record } = (await call(log, Consume, { offset: 0 })).response;
    expect(record!.type).toBe(1);
    expect(decodeLogRecord(record!.value)).toMatchObject({
      command: { kind: 'transfer', debit: { name: 'Alice' }, amount: { text: '0.5' } },
      outcome: { result: 0, amountMoved: 50n, ledger: 'USD', scale: 2, openedDebit: true },
    });
  });

  test('name the leader in the answer', async () => {
    const { metadata } = await call(log, Produce, { record: { value: Buffer.from('x') } });
    expect(metadata.get('ledger-leader')).toEqual(['node-1']);
    port.leader = 'Zoë 東京';
    const spelled = await call(log, GetServers, {});
    expect(spelled.metadata.get('ledger-leader')).toEqual(['Zo%C3%AB %E6%9D%B1%E4%BA%AC']);
    port.leader = undefined;
    const unknown = await call(log, GetServers, {});
    expect(unknown.metadata.get('ledger-leader')).toEqual([]);
  });

  test('accept a value of exactly the maximum size', async () => {
    await produce(Buffer.alloc(MIB, 7));
    const { response } = await call(log, Consume, { offset: 0 });
    expect(response.record!.value.equals(Buffer.alloc(MIB, 7))).toBe(true);
  });
});

describe('Produce refuses', () => {
  test.each([
    ['a reserved record type', { record: { value: Buffer.from('x'), type: 1 } }, 'RECORD_TYPE_RESERVED', 'record.type'],
    ['a value that is too large', { record: { value: Buffer.alloc(MIB + 1) } }, 'RECORD_TOO_LARGE', 'record.value'],
    [
      'a key that is too long',
      { record: { value: Buffer.from('x'), key: Buffer.alloc(1_025) } },
      'RECORD_KEY_TOO_LONG',
      'record.key',
    ],
  ])('%s', async (_name, request, reason, field) => {
    const failure = await failureOf(call(log, Produce, request));
    expect(failure).toMatchObject({ code: status.INVALID_ARGUMENT, reason, field, domain: 'ledger-node' });
    expect(port.submitted).toEqual([]);
  });

  test('a request without a record', async () => {
    const empty = { ...Produce, requestSerialize: () => Buffer.alloc(0) };
    const failure = await failureOf(call(log, empty, { record: { value: Buffer.alloc(0) } }));
    expect(failure).toMatchObject({ code: status.INVALID_ARGUMENT, reason: 'RECORD_REQUIRED', field: 'record' });
  });

  test("a message beyond the connection's limit, and keeps serving", async () => {
    const request = { record: { value: Buffer.alloc(10 * MIB) } };
    expect(await failureOf(call(log, Produce, request))).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    expect(await produce('still here')).toBe('0');
  });

  test.each([
    ['UNAVAILABLE', 'NO_LEADER', 1000],
    ['UNAVAILABLE', 'OUTCOME_UNKNOWN', undefined],
    ['RESOURCE_EXHAUSTED', 'OVERLOADED', 1000],
    ['RESOURCE_EXHAUSTED', 'DISK_FULL', 1000],
    ['DEADLINE_EXCEEDED', 'SQL_TIMEOUT', undefined],
  ] as const)("with the node's error: %s %s", async (code, reason, retryAfterMs) => {
    port.beforeCommit = () => {
      throw new NodeError(reason, 'Not now.', { details: { leader: 'node-2' } });
    };
    const failure = await failureOf(call(log, Produce, { record: { value: Buffer.from('x') } }));
    expect(failure).toMatchObject({ code: status[code], reason, message: 'Not now.', details: { leader: 'node-2' } });
    expect(failure.retryAfterMs).toBe(retryAfterMs);
  });
});

describe('Consume refuses', () => {
  test('an offset beyond the end, naming the end', async () => {
    await produce('only');
    expect(await failureOf(call(log, Consume, { offset: 1 }))).toMatchObject({
      code: status.OUT_OF_RANGE,
      reason: 'OFFSET_BEYOND_END',
      details: { first_offset: '0', next_offset: '1' },
    });
    const largest = await failureOf(call(log, Consume, { offset: '18446744073709551615' }));
    expect(largest).toMatchObject({ code: status.OUT_OF_RANGE, reason: 'OFFSET_BEYOND_END' });
  });

  test("an offset beyond the end on a node that is behind, naming the leader's end", async () => {
    await produce('known');
    await produce('not applied yet');
    const oldEnd = { records: [], firstOffset: 0, nextOffset: 1 };
    jest.spyOn(port, 'readRecords').mockResolvedValueOnce(oldEnd);
    expect(await failureOf(call(log, Consume, { offset: 100 }))).toMatchObject({ details: { next_offset: '2' } });
  });

  test('an offset below what is retained, naming the first', async () => {
    await produce('a');
    await produce('b');
    port.firstOffset = 1;
    expect(await failureOf(call(log, Consume, { offset: 0 }))).toMatchObject({
      code: status.OUT_OF_RANGE,
      reason: 'OFFSET_NOT_RETAINED',
      details: { first_offset: '1', next_offset: '2' },
    });
  });
});

test('Consume asks the leader before it says that there is no such record', async () => {
  // Simulate a follower that has not yet received the requested record.
  const behind = Object.create(port) as SingleNodePort;
  let asked = false;
  behind.leaderOffset = async () => {
    asked = true;
    return port.leaderOffset(1);
  };
  behind.readRecords = async (from, maxBytes, timeoutMs) =>
    asked ? port.readRecords(from, maxBytes, timeoutMs) : { records: [], firstOffset: 0, nextOffset: 0 };
  await produce('new');
  const follower = await new GrpcTestServer(behind).listen();
  try {
    const { response } = await call(follower.client('log.v1.Log'), Consume, { offset: 0 });
    expect(response.record!.value.toString()).toBe('new');
  } finally {
    await follower.close();
  }
});

test.each<[string, object, string]>([
  ['an epoch without a producer', { producer_epoch: 1 }, 'PRODUCER_INVALID'],
  ['a sequence without a producer', { sequence: 1 }, 'PRODUCER_INVALID'],
  ['a sequence beyond 2^53', { producer_id: 7, sequence: '9007199254740993' }, 'PRODUCER_INVALID'],
  ['a producer and an idempotency key', { producer_id: 7, idempotency_key: 'o-1' }, 'PRODUCER_INVALID'],
  ['a long idempotency key', { idempotency_key: 'x'.repeat(65) }, 'IDEMPOTENCY_KEY_TOO_LONG'],
])('Produce refuses %s', async (_name, fields, reason) => {
  const request = { record: { value: Buffer.from('x') }, ...fields };
  expect(await failureOf(call(log, Produce, request))).toMatchObject({ code: status.INVALID_ARGUMENT, reason });
  expect(port.submitted).toEqual([]);
});

test('GetServers lists the servers', async () => {
  const { response } = await call(log, GetServers, {});
  expect(response.servers).toEqual([{ id: 'node-1', rpc_addr: '127.0.0.1:8300', is_leader: true }]);
});
