import { RequestReader } from '../../src/api/grpc/calls/request-reader';
import { decodeLedgerRecord, type LedgerClient, type RecordView } from '../../src/client';
import { NodeError } from '../../src/errors/node-error';
import { testSize } from '../support/test-size';
import { InMemoryCluster, noLeader } from './in-memory-cluster';
import { eventually } from '../support/until';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(3);
  client = await cluster.connect({ refreshIntervalMs: 50 });
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

async function take(stream: AsyncIterable<RecordView>, count: number): Promise<RecordView[]> {
  const records: RecordView[] = [];
  for await (const record of stream) {
    records.push(record);
    if (records.length === count) break;
  }
  return records;
}

describe('produce', () => {
  test('answers the offset, and consume gives the value back', async () => {
    expect(await client.produce('hello')).toBe(0);
    expect(await client.produce(Buffer.from([0, 255]))).toBe(1);
    const record = await client.consume(0);
    expect(record).toMatchObject({ offset: 0, term: 1, type: 0 });
    expect(record.value.toString()).toBe('hello');
    expect(await client.logRange()).toEqual({ firstOffset: 0, nextOffset: 2 });
  });

  test('keeps the key of a value', async () => {
    await client.produce('paid', { key: 'order-7' });
    for await (const offset of client.produceStream([{ value: 'sent', key: Buffer.from([255]) }, 'plain'])) {
      if (offset === 2) break;
    }
    const records = await take(client.consumeStream(0), 3);
    expect(records.map(({ value, key }) => [String(value), key])).toEqual([
      ['paid', Buffer.from('order-7')],
      ['sent', Buffer.from([255])],
      ['plain', undefined],
    ]);
  });

  test('is not resent if its outcome is unknown', async () => {
    cluster.api(0).beforeAnswer = () => cluster.api(0).die();
    await expect(client.produce('once')).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true });
    expect(cluster.apis.map((api) => api.writes)).toEqual([1, 0, 0]);
  });

  test('is resent if at-least-once delivery was requested', async () => {
    cluster.api(0).beforeAnswer = () => {
      cluster.leader = 'node-2';
      return cluster.api(0).die();
    };
    expect(await client.produce('twice', { atLeastOnce: true })).toBe(1);
    expect((await client.consume(0)).value.toString()).toBe('twice');
  });

  test('is resent if it certainly was not applied', async () => {
    let refusals = 0;
    cluster.api(0).beforeWrite = () => {
      if (++refusals < 3) throw noLeader();
    };
    expect(await client.produce('late')).toBe(0);
  });

  test('goes to another server where the leader is gone before anything was sent', async () => {
    await cluster.api(0).die();
    cluster.leader = 'node-2';
    // Let the client notice the lost connection first. Until it does, anything written to the connection has an unknown
    // outcome.
    await client.status();
    expect(await client.produce('x')).toBe(0);
  });
});

describe('produceStream', () => {
  test('yields an offset for each value, in order', async () => {
    const offsets: number[] = [];
    // More than the 8,190 values that the client keeps in flight.
    const values = Array.from({ length: testSize(9_000, 20_000) }, (_, i) => `v${i}`);
    for await (const offset of client.produceStream(values)) offsets.push(offset);
    expect(offsets).toEqual(values.map((_, i) => i));
    expect((await client.consume(values.length - 1)).value.toString()).toBe(values.at(-1));
  }, 600_000);

  test('ends at the first failure and reports its progress', async () => {
    const offsets: number[] = [];
    const run = async (): Promise<void> => {
      async function* values(): AsyncGenerator<string> {
        yield 'a';
        await eventually('the first answer', () => offsets.length === 1);
        cluster.api(0).beforeWrite = () => {
          throw new NodeError('NO_LEADER', 'No leader is known.');
        };
        yield 'b';
      }
      for await (const offset of client.produceStream(values())) offsets.push(offset);
    };
    await expect(run()).rejects.toMatchObject({ code: 'UNAVAILABLE', details: { acknowledged: '1' } });
    expect(offsets).toEqual([0]);
  });

  test('fails with the error that the source throws', async () => {
    function* values(): Generator<string> {
      yield 'a';
      throw new Error('the file ended early');
    }
    const run = async (): Promise<void> => {
      for await (const offset of client.produceStream(values())) expect(offset).toBe(0);
    };
    await expect(run()).rejects.toThrow('the file ended early');
  });

  test('is finished by a close, although nothing reads its offsets meanwhile', async () => {
    const values = Array.from({ length: 100 }, (_, i) => `v${i}`);
    const places = client.produceStream(values);
    const first = places.next();
    await client.close();
    const other = await cluster.connect();
    const { nextOffset } = await other.logRange();
    await other.close();
    expect(nextOffset).toBe(values.length);
    const offsets = [(await first).value];
    for await (const offset of places) offsets.push(offset);
    expect(offsets).toEqual(values.map((_, i) => i));
    await expect(client.produceStream(values).next()).rejects.toMatchObject({ reason: 'CLIENT_CLOSED' });
  });

  test('does not hold up a close while its source has no value', async () => {
    async function* values(): AsyncGenerator<string> {
      yield* ['a', 'b'];
      await new Promise(() => undefined);
    }
    const places = client.produceStream(values());
    await places.next();
    await client.close();
    expect(await places.next()).toEqual({ done: false, value: 1 });
    const ending = { reason: 'CLIENT_CLOSED', outcomeUnknown: false, details: { acknowledged: '2' } };
    await expect(places.next()).rejects.toMatchObject(ending);
  });

  test('has an unknown outcome if its node is silent until a close times out', async () => {
    const other = await cluster.connect({ timeoutMs: 2_000 });
    let ending: Promise<unknown> | undefined;
    const release = await new Promise<() => void>((onWrite) => {
      cluster.api(0).beforeAnswer = () => new Promise<void>((resolve) => onWrite(resolve));
      ending = other
        .produceStream(['a'])
        .next()
        .catch((error: unknown) => error);
    });
    await other.close();
    release();
    expect(await ending).toMatchObject({ reason: 'OUTCOME_UNKNOWN', details: { acknowledged: '0' } });
  });
});

describe('consume', () => {
  test('rejects beyond the end, and reports the first offset below the retained range', async () => {
    await client.produce('a');
    await client.produce('b');
    await expect(client.consume(2)).rejects.toMatchObject({ code: 'OUT_OF_RANGE', reason: 'OFFSET_BEYOND_END' });
    cluster.shared.firstOffset = 1;
    await expect(client.consume(0)).rejects.toMatchObject({ code: 'OUT_OF_RANGE', details: { first_offset: '1' } });
    await expect(client.consume(-1)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});

describe('consumeStream', () => {
  test('waits at the end for new records', async () => {
    await client.produce('a');
    const records = take(client.consumeStream(0), 3);
    await eventually('the stream to wait', () => cluster.shared.waiters > 0);
    await client.produce('b');
    await client.produce('c');
    expect((await records).map((record) => record.value.toString())).toEqual(['a', 'b', 'c']);
  });

  test('resumes without gaps or duplicates when its servers die repeatedly', async () => {
    const count = 300;
    const records = take(client.consumeStream(0), count);
    for (let i = 0; i < count; i++) {
      await client.produce(`v${i}`);
      if (i % 60 === 30) {
        const api = cluster.api(1 + (i % 120 === 30 ? 0 : 1));
        await api.die();
        await api.listen();
      }
    }
    expect((await records).map((record) => record.value.toString())).toEqual(
      Array.from({ length: count }, (_, i) => `v${i}`),
    );
  });

  test('ends when it is aborted and when the client is closed', async () => {
    const abort = new AbortController();
    const aborted = take(client.consumeStream(0, { signal: abort.signal }), 1);
    const closed = take(client.consumeStream(0), 1);
    await eventually('both to wait', () => cluster.shared.waiters === 2);
    abort.abort();
    expect(await aborted).toEqual([]);
    await client.close();
    expect(await closed).toEqual([]);
  });

  test('fails if the offset is no longer retained, or if no server responds for too long', async () => {
    await client.produce('a');
    await client.produce('b');
    cluster.shared.firstOffset = 1;
    await expect(take(client.consumeStream(0), 1)).rejects.toMatchObject({ code: 'OUT_OF_RANGE' });
    await Promise.all(cluster.apis.map((api) => api.die()));
    await expect(take(client.consumeStream(1, { timeoutMs: 100 }), 1)).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  });

  test('has the records of the ledger, with command and outcome', async () => {
    const transfer = { debitAccount: 'A', creditAccount: 'B', amount: '0.5', ledger: 'USD', id: 'x' };
    await client.transfer(transfer);
    const [record] = await take(client.consumeStream(0), 1);
    expect(record!.type).toBe(1);
    expect(decodeLedgerRecord(record!.value)).toMatchObject({
      command: 'transfer',
      fields: { text_id: 'x', debit_account: 'A', credit_account: 'B', amount: '0.5' },
      outcome: { result: 'ok', amount_moved: '0.50', ledger: 'USD', opened_debit: true, credit_handle: '2' },
    });
  });
});

test('a value that is too large ends a stream only after the earlier values are answered', async () => {
  const failure = jest.spyOn(RequestReader.prototype as any, 'fail');
  let answer = (): void => undefined;
  const mayAnswer = new Promise<void>((resolve) => (answer = resolve));
  cluster.api(0).beforeAnswer = () => mayAnswer;
  const offsets: number[] = [];
  const ended = (async () => {
    for await (const offset of client.produceStream(['small', Buffer.alloc(5 << 20)])) offsets.push(offset);
  })().catch((error: unknown) => error);
  await eventually('the refusal of the large value', () => failure.mock.calls.length > 0);
  failure.mockRestore();
  answer();
  expect(await ended).toMatchObject({ code: 'RESOURCE_EXHAUSTED', details: { acknowledged: '1' } });
  expect(offsets).toEqual([0]);
});
