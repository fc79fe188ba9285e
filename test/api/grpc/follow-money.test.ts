/** WatchBalances, and ConsumeStream with a filter. */
import { status, type Client } from '@grpc/grpc-js';
import { Limiter } from '../../../src/service/limits/limiter';
import { clientDefinition } from '../../../src/proto/load';
import { ConsistencyLevel, type WatchBalancesResponse } from '../../../src/proto/generated/ledger-v1';
import { type ConsumeResponse, type RecordFilter } from '../../../src/proto/generated/log-v1';
import { decodeLogRecord } from '../../../src/ledger/records/record-value';
import { encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { encodeRows, encodeValues, RecordType } from '../../../src/log/chunk';
import { type SubmitRequest } from '../../../src/group/node-port';
import { openAccount, packed } from '../../ledger/ledger-under-test';
import { call, failureOf, GrpcTestServer } from '../../support/api-servers';
import { encodePackedRows } from '../../support/record-bytes';
import { SingleNodePort } from '../../support/single-node-port';
import { follow, type StreamUnderTest } from './streams';
import { eventually } from '../../support/until';
import { Deadline } from '../../../src/platform/deadline';

const LEDGER = clientDefinition('ledger.v1.Ledger');
const LOG = clientDefinition('log.v1.Log');

let port: SingleNodePort;
let api: GrpcTestServer;
let ledger: Client;
let log: Client;

beforeEach(async () => {
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  api = await new GrpcTestServer(port, { limiter: new Limiter({ quotas: { node: { streams: 3 } } }) }).listen();
  ledger = api.client('ledger.v1.Ledger');
  log = api.client('log.v1.Log');
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

async function pay(debit: string, credit: string, amount: string, id: string): Promise<void> {
  const transfer = { id, debit_account: debit, credit_account: credit, amount, ledger: 'USD' };
  await call(ledger, LEDGER.CreateTransfers, { transfers: [transfer] });
}

async function produce(value: string): Promise<void> {
  const chunk = encodeValues(RecordType.Value, [Buffer.from(value)]);
  await port.submit({ type: 0, kind: 'records', chunk, count: 1, subject: '' }, new Deadline(performance, 1000));
}

function openingOf(name: string): SubmitRequest {
  const chunk = encodeValues(RecordType.Ledger, [encodeCommand(openAccount(name))]);
  return { type: 1, kind: 'records', chunk, count: 1, subject: '' };
}

function packedPayment(from: number, to: number): SubmitRequest {
  const chunk = encodeRows(encodePackedRows([packed(1, from, to, 5n)]));
  return { type: 1, kind: 'records', chunk, count: 1, subject: '' };
}

const shown = (answers: readonly WatchBalancesResponse[]): string[][] =>
  answers.map(({ balances }) => balances.map(({ account, posted }) => `${account} ${posted}`));

describe('WatchBalances', () => {
  test('sends the current balances, then those that change', async () => {
    await pay('Alice', 'Bob', '1', 'a');
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts: ['Alice', 'Bob', 'Carol'] });
    const [first] = await stream.first(1);
    expect(shown([first!])).toEqual([['Alice -1.00', 'Bob 1.00', 'Carol ']]);
    expect(first!.position).toEqual({ offset: '0', token: port.position().token });
    await pay('Bob', 'Carol', '0.25', 'b');
    const [, second] = await stream.first(2);
    expect(shown([second!])).toEqual([['Bob 0.75', 'Carol 0.25']]);
    expect(second!.position).toEqual({ offset: '1', token: port.position().token });
    stream.call.cancel();
  });

  test('ignores other accounts, and waits without polling', async () => {
    await pay('Alice', 'Bob', '1', 'a');
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts: ['Alice'] });
    await stream.first(1);
    await pay('Bob', 'Carol', '0.25', 'b');
    await eventually('the watch to wait', () => port.waiters === 1);
    await pay('Alice', 'Carol', '0.5', 'c');
    expect(shown(await stream.first(2))).toEqual([['Alice -1.00'], ['Alice -1.50']]);
    stream.call.cancel();
    await eventually('nobody to wait', () => port.waiters === 0);
  });

  test('reports a limit change that affects the available amount', async () => {
    await call(ledger, LEDGER.OpenAccounts, { accounts: [{ name: 'Dora', ledger: 'USD', min_balance: '-5' }] });
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts: ['Dora'] });
    await stream.first(1);
    await call(ledger, LEDGER.UpdateAccounts, { accounts: [{ account: 'Dora', min_change: 2, min_balance: '-7' }] });
    const answers = await stream.first(2);
    expect(answers.map(({ balances }) => balances[0]!.available)).toEqual(['5.00', '7.00']);
    stream.call.cancel();
  });

  test('a stalled reader skips intermediate changes and then gets the newest state', async () => {
    const names = Array.from({ length: 200 }, (_, i) => `account-${i}-${'x'.repeat(110)}`);
    const transfers = names.map((name, i) => ({
      id: `open-${i}`,
      debit_account: 'bank',
      credit_account: name,
      amount: '1',
      ledger: 'USD',
    }));
    await call(ledger, LEDGER.CreateTransfers, { transfers });
    const position = jest.spyOn(port, 'position');
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts: names });
    await stream.first(1);
    stream.call.pause();
    const rounds = 40;
    for (let round = 0; round < rounds; round++) {
      const looks = position.mock.calls.length;
      const more = transfers.map((transfer, i) => ({ ...transfer, id: `more-${round}-${i}` }));
      await call(ledger, LEDGER.CreateTransfers, { transfers: more });
      // Wait until the watch has checked this round, or has stopped checking because of backpressure.
      for (let i = 0; i < 10 && position.mock.calls.length < looks + 2; i++) await tick();
    }
    stream.call.resume();
    const newest = `${rounds + 1}.00`;
    await eventually('the newest state to come', () => {
      const last = stream.received.at(-1)!.balances;
      return last.length > 0 && last.every(({ posted }) => posted === newest);
    });
    // Each response has about 40 KB, so the buffers between server and client cannot have held all of them.
    expect(stream.received.length).toBeLessThan(rounds);
    stream.call.cancel();
  });

  test('resumes from a token, and refuses if this node is behind it', async () => {
    await pay('Alice', 'Bob', '1', 'a');
    const { token } = port.position();
    const at = (text: string) => ({ level: ConsistencyLevel.AT_LEAST, token: text });
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts: ['Bob'], consistency: at(token) });
    expect(shown(await stream.first(1))).toEqual([['Bob 1.00']]);
    stream.call.cancel();
    const behind = follow(ledger, LEDGER.WatchBalances, { accounts: ['Bob'], consistency: at('t999') });
    expect(await behind.ending()).toMatchObject({ code: status.UNAVAILABLE, reason: 'STALE_READ' });
  });

  test.each([
    [[], 'ACCOUNTS_REQUIRED'],
    [[' '], 'ACCOUNT_NAME_INVALID'],
    [Array.from({ length: 1001 }, (_, i) => `a${i}`), 'PAGE_TOO_LARGE'],
  ])('refuses an invalid watch request (%#)', async (accounts, reason) => {
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts });
    expect(await stream.ending()).toMatchObject({ code: status.INVALID_ARGUMENT, reason, field: 'accounts' });
  });

  test('limits the number of streams, and frees a slot when one ends', async () => {
    const streams = [0, 1, 2].map(() => follow(ledger, LEDGER.WatchBalances, { accounts: ['Bob'] }));
    await Promise.all(streams.map((stream) => stream.first(1)));
    const more = follow(log, LOG.ConsumeStream, { offset: 0 });
    expect(await more.ending()).toMatchObject({ code: status.RESOURCE_EXHAUSTED, reason: 'TOO_MANY_STREAMS' });
    await eventually('all to wait', () => port.waiters === 3);
    streams[0]!.call.cancel();
    await eventually('one to wait no more', () => port.waiters === 2);
    const fits = follow(ledger, LEDGER.WatchBalances, { accounts: ['Bob'] });
    expect(await fits.first(1)).toHaveLength(1);
    for (const stream of [...streams, fits]) stream.call.cancel();
  });

  test('ends with a retryable error when the server stops', async () => {
    const stream = follow(ledger, LEDGER.WatchBalances, { accounts: ['Bob'] });
    await stream.first(1);
    await api.grpc.close(60_000);
    expect(await stream.ending()).toMatchObject({ code: status.UNAVAILABLE, reason: 'SHUTTING_DOWN' });
  });
});

describe('ConsumeStream with a filter', () => {
  const filtered = (filter: Partial<RecordFilter>, offset = 0): StreamUnderTest<unknown, ConsumeResponse> =>
    follow(log, LOG.ConsumeStream, { offset, filter }) as StreamUnderTest<unknown, ConsumeResponse>;

  async function offsetsOf(filter: Partial<RecordFilter>): Promise<number[]> {
    const stream = filtered(filter);
    const end = String(port.position().offset + 1);
    await eventually('the end of the log', () => stream.received.at(-1)?.next_offset === end);
    stream.call.cancel();
    return stream.received.flatMap(({ record }) => (record ? [Number(record.offset)] : []));
  }

  beforeEach(async () => {
    await call(ledger, LEDGER.CreateLedgers, { ledgers: [{ code: 'JPY', scale: 0 }] });
    await call(ledger, LEDGER.OpenAccounts, { accounts: [{ name: 'Kenji', ledger: 'JPY' }] });
    await pay('Alice', 'Bob', '1', 'a');
    await produce('a value');
    await pay('Bob', 'Carol', '0.25', 'b');
    await pay('Kenji', 'Carol', '1', 'c');
    await call(ledger, LEDGER.UpdateAccounts, { accounts: [{ account: 'Carol', closed: true }] });
    await pay('Alice', 'Carol', '1', 'd');
    await pay('Nobody', 'Kenji', '1', 'e');
  });

  // Records by offset: 0 creates JPY, 1 opens Kenji, 2 Alice pays Bob, 3 is a value, 4 Bob pays Carol, 5 Kenji pays
  // Carol (refused: different ledger), 6 closes Carol, 7 Alice pays Carol (refused: closed), 8 Nobody pays Kenji
  // (refused: different ledger).
  test.each<[Partial<RecordFilter>, number[]]>([
    [{ types: [0] }, [3]],
    [{ types: [1] }, [0, 1, 2, 4, 5, 6, 7, 8]],
    [{ types: [0, 1] }, [0, 1, 2, 3, 4, 5, 6, 7, 8]],
    [{ commands: ['open_account', 'update_account'] }, [1, 6]],
    [{ accounts: ['Bob'] }, [2, 4]],
    [{ accounts: [' Carol '] }, [4, 5, 6, 7]],
    [{ accounts: ['Nobody'] }, [8]],
    [{ accounts: ['not here'] }, []],
    [{ handles: ['1'] }, [1, 5, 8]],
    [{ accounts: ['Carol'], results: ['ok'] }, [4, 6]],
    [{ results: ['credit_account_closed'] }, [7]],
    [{ ledgers: ['USD'], commands: ['transfer'], results: ['ok'] }, [2, 4]],
    [{ ledgers: ['JPY'], commands: ['open_account'] }, [1]],
  ])('%j', async (filter, offsets) => {
    expect(await offsetsOf(filter)).toEqual(offsets);
  });

  test('refuses a filter without items', async () => {
    expect(await filtered({}).ending()).toMatchObject({ reason: 'VALUE_EMPTY' });
  });

  test('follows an account that is opened while it waits', async () => {
    const stream = filtered({ accounts: ['Newcomer'] });
    await stream.first(1);
    await pay('Alice', 'Newcomer', '3', 'f');
    await eventually('a record', () => stream.received.some(({ record }) => record !== null));
    const { record, next_offset } = stream.received.at(-1)!;
    expect([record!.offset, next_offset]).toEqual(['9', '10']);
    expect(decodeLogRecord(record!.value)?.outcome).toMatchObject({ amountMoved: 300n, openedCredit: true });
    stream.call.cancel();
  });

  test('misses nothing if the node fetches records from a peer before it knows their accounts', async () => {
    const peer = new SingleNodePort();
    peer.createUsd({ autoOpen: true, noMinimum: true });
    for (const request of [...port.submitted]) await peer.submit(request, new Deadline(performance, 1000));
    const read = peer.readRecords.bind(peer);
    port.readRecords = read;
    await peer.submit(openingOf('Late'), new Deadline(performance, 1000));
    const { handle } = peer.ledger.account('Late')!;
    // The payment uses a handle, so the record itself does not contain the account's name.
    await peer.submit(packedPayment(1, handle), new Deadline(performance, 1000));
    const stream = filtered({ accounts: ['Late'] }, port.position().offset + 1);
    await eventually('the stream to wait for the state', () => port.waiters === 1);
    expect(stream.received.flatMap(({ record }) => record ?? [])).toEqual([]);
    for (const request of peer.submitted.slice(port.submitted.length))
      await port.submit(request, new Deadline(performance, 1000));
    await eventually('both records', () => stream.received.filter(({ record }) => record !== null).length === 2);
    stream.call.cancel();
  });

  test('reports its progress when no record matches, so that the reader can resume', async () => {
    const stream = filtered({ accounts: ['not here'] });
    expect(await stream.first(1)).toMatchObject([{ record: null, records: [], next_offset: '9' }]);
    await produce('more');
    await eventually('word of it', () => stream.received.at(-1)?.next_offset === '10');
    stream.call.cancel();
  });

  test('sends only records if there is no filter', async () => {
    const stream = follow(log, LOG.ConsumeStream, { offset: 3 });
    expect((await stream.first(1))[0]).toMatchObject({ next_offset: '0', record: { offset: '3' } });
    stream.call.cancel();
  });

  test.each<[Partial<RecordFilter>, string, string]>([
    [{ types: [2] }, 'FILTER_INVALID', 'filter.types'],
    [{ commands: ['steal'] }, 'FILTER_INVALID', 'filter.commands'],
    [{ ledgers: ['no ledger'] }, 'FILTER_INVALID', 'filter.ledgers'],
    [{ results: ['fine'] }, 'FILTER_INVALID', 'filter.results'],
    [{ handles: ['0'] }, 'FILTER_INVALID', 'filter.handles'],
    [{ accounts: [''] }, 'ACCOUNT_NAME_INVALID', 'filter.accounts'],
    [{ accounts: Array.from({ length: 1001 }, () => 'a') }, 'FILTER_TOO_LARGE', 'filter'],
  ])('refuses a filter that no record can match (%#)', async (filter, reason, field) => {
    expect(await filtered(filter).ending()).toMatchObject({ code: status.INVALID_ARGUMENT, reason, field });
  });

  test('Consume does not accept a filter', async () => {
    const failed = failureOf(call(log, LOG.Consume, { offset: 0, filter: { types: [0] } }));
    expect(await failed).toMatchObject({ code: status.INVALID_ARGUMENT, reason: 'FILTER_NOT_TAKEN' });
  });
});

function tick(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, 5));
}
