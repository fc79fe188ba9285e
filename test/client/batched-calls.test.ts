/** Concurrent transactions, reads and produces share one stream, and each keeps its own outcome and retry rules. */
import { type LedgerClient, type LedgerError } from '../../src/client';
import { Connection } from '../../src/client/transport/connection';
import { clientDefinition } from '../../src/proto/load';
import { InMemoryCluster } from './in-memory-cluster';
import { eventually } from '../support/until';

const pay = { debitAccount: 'A', creditAccount: 'B', amount: '1', ledger: 'USD' };

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let unary: jest.SpyInstance;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await cluster.connect({ attemptTimeoutMs: 60_000 });
  await client.transfer(pay);
  unary = jest.spyOn(Connection.prototype, 'unary');
});

afterEach(async () => {
  jest.restoreAllMocks();
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const unaryMethods = (): string[] =>
  unary.mock.calls.map(([{ path }]) => path.split('/').at(-1)).filter((name) => name !== 'GetServers');
const reasonOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (error: LedgerError) => error.reason,
  );
const times = <T>(count: number, call: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => call(i));

const lastOffset = (): number => cluster.shared.position().offset;

function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

test('concurrent calls of all kinds get their own results and errors, without a unary call', async () => {
  const [paid, refused, offset, balance, missing, invalid] = await Promise.all([
    client.transaction({ id: 'sale', transfers: [pay, pay] }),
    client.transaction({ transfers: [pay, { ...pay, amount: '0.001' }] }),
    client.produce('paid'),
    client.balance('A'),
    reasonOf(client.balance('nobody')),
    reasonOf(client.stream('unknown').produce('x')),
  ]);
  expect(paid).toMatchObject({ id: 'sale', result: 'ok' });
  expect(refused).toMatchObject({ failed: 1 });
  expect(String((await client.consume(offset)).value)).toBe('paid');
  expect([balance.account, missing, invalid]).toEqual(['A', 'ACCOUNT_NOT_FOUND', 'STREAM_NOT_FOUND']);
  expect(cluster.shared.posted('B')).toBe('3.00');
  expect(unaryMethods()).toEqual([]);
});

test('a message has up to 256 records, or up to 128 other calls', async () => {
  const encode = jest.spyOn(clientDefinition('ledger.v1.Ledger').BatchCalls, 'requestSerialize');
  const offsets = await Promise.all(times(300, (i) => client.produce(String(i))));
  await Promise.all(times(130, () => client.transaction({ transfers: [pay] })));
  expect(offsets).toEqual(times(300, (i) => offsets[0]! + i));
  expect(encode.mock.calls.map(([{ calls }]) => calls?.length)).toEqual([256, 44, 128, 2]);
});

test('concurrent transactions and sends share a chunk, and each is applied or refused by itself', async () => {
  const server = cluster.api(0);
  const writes = server.writes;
  const twelve = { id: 'twelve', transfers: times(12, () => pay) };
  const outcomes = await Promise.all([
    client.transaction(twelve),
    client.transaction({ transfers: [...times(10, () => pay), { ...pay, debitAccount: undefined, debitHandle: 99 }] }),
    client.transaction(twelve),
    client.transaction({ id: 'twelve', transfers: [pay] }),
    client.send({ amount: '5', from: [{ account: 'A' }], to: [{ account: 'B' }] }),
  ]);
  expect(outcomes).toMatchObject([
    { result: 'ok', replayed: false, failed: undefined },
    { result: 'debit_account_not_found', failed: 10 },
    { result: 'ok', replayed: true },
    { result: 'exists_with_different_transfers' },
    { result: 'ok' },
  ]);
  expect(server.writes - writes).toBeLessThan(outcomes.length);
  expect(cluster.shared.posted('B')).toBe('18.00');
});

test('concurrent sends keep their order and their own legs, whether or not they are grouped', async () => {
  const send = { amount: '4', from: [{ account: 'A' }], to: [{ account: 'B' }] };
  const to = [
    { account: 'B', share: '25%' },
    { account: 'B', share: 'remaining' },
  ];
  const invalid = client.send({ ...send, amount: '0.001' });
  const calls = [
    client.send({ ...send, id: 'parts', to }),
    client.send(send),
    client.send({ ...send, if: [{ account: 'B', postedGte: '13' }] }),
    client.send({ ...send, id: 'parts', to }),
    client.send({ ...send, if: [{ account: 'B', postedGte: '18' }] }),
    client.send({ ...send, dryRun: true }),
  ];
  await expect(invalid).rejects.toThrow('amount: ');
  const outcomes = await Promise.all(calls);
  expect(outcomes.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok', 'condition_failed', 'ok']);
  const amounts = outcomes.slice(0, 4).map(({ transfers }) => transfers.map(({ amountMoved }) => amountMoved));
  expect(amounts).toEqual([['1.00', '3.00'], ['4.00'], ['4.00'], ['1.00', '3.00']]);
  expect(outcomes[3]).toMatchObject({ id: 'parts', replayed: true });
  expect(cluster.shared.posted('B')).toBe('13.00');
});

test('transactions keep their order, whether or not they have only plain transfers', async () => {
  const labelled = { ...pay, labels: { order: '7' } };
  const kinds = [pay, pay, labelled, pay, labelled, labelled, pay];
  const before = lastOffset();
  const outcomes = await Promise.all(kinds.map((transfer) => client.transaction({ transfers: [transfer, transfer] })));
  expect(outcomes.map(({ offset }) => offset - before)).toEqual([2, 4, 6, 8, 10, 12, 14]);
});

test('a call that waits neither delays the others nor shares its timeout with them', async () => {
  const { opened, open } = gate();
  cluster.api(0).beforeWrite = () => opened;
  const patient = client.produce('patient');
  const hasty = reasonOf(client.produce('hasty', { timeoutMs: 100 }));
  expect((await client.balance('B')).posted).toBe('1.00');
  expect(await hasty).toBe('OUTCOME_UNKNOWN');
  open();
  expect(String((await client.consume(await patient)).value)).toBe('patient');
});

test('more calls than the window holds wait in the client, and are appended in order', async () => {
  const { opened, open } = gate();
  cluster.api(0).beforeAnswer = () => opened;
  const before = lastOffset();
  const offsets = times(2100, (i) => client.produce(String(i)));
  const late = reasonOf(client.produce('late', { timeoutMs: 50 }));
  await eventually('the window to be full', () => lastOffset() - before === 256);
  // It was never sent, so its outcome is known.
  expect(await late).toBe('DEADLINE');
  expect((await client.balance('B')).posted).toBe('1.00');
  expect(lastOffset() - before).toBe(256);
  open();
  expect(await Promise.all(offsets)).toEqual(times(2100, (i) => before + 1 + i));
});

test('concurrent records share a chunk, except one that may be refused as a duplicate', async () => {
  const server = cluster.api(0);
  const [writes, before] = [server.writes, lastOffset()];
  const options = [{}, {}, { idempotencyKey: 'k' }, { key: 'a' }, { key: 'b' }, { timeoutMs: 30_000, key: 'c' }];
  const offsets = await Promise.all(options.map((option, i) => client.produce(String(i), option)));
  expect(offsets).toEqual(times(6, (i) => before + 1 + i));
  expect(server.writes - writes).toBe(4);
  expect(await client.consume(offsets[4]!)).toMatchObject({ key: Buffer.from('b'), value: Buffer.from('4') });
});

test('after a lost connection, a transaction is resent and a produce is not', async () => {
  const server = cluster.api(0);
  const { opened } = gate();
  let written = 0;
  server.beforeAnswer = () => (++written <= 2 ? opened : undefined);
  const before = server.writes;
  const produced = reasonOf(client.produce('once'));
  const paid = client.transaction({ transfers: [pay] });
  await eventually('both to be written', () => written === 2);
  await server.die();
  await server.listen();
  expect(await produced).toBe('OUTCOME_UNKNOWN');
  expect(await paid).toMatchObject({ result: 'ok', replayed: true });
  expect(server.writes - before).toBe(3);
});

test('a server that stops answers the calls that it has started, and the others are retried', async () => {
  const server = cluster.api(0);
  const { opened, open } = gate();
  const before = lastOffset();
  server.beforeAnswer = () => opened;
  const started = times(200, (i) => client.produce(`started ${i}`));
  await eventually('the calls to start', () => lastOffset() - before === 200);
  const stopped = server.stop(100_000);
  const unstarted = client.produce('unstarted');
  open();
  await Promise.all([...started, stopped]);
  await server.listen();
  expect(await unstarted).toBe((await started.at(-1)!) + 1);
  expect(lastOffset() - before).toBe(201);
});

test('calls are unary if the server does not have BatchCalls', async () => {
  const { openDuplex } = Connection.prototype;
  const opened = jest.spyOn(Connection.prototype, 'openDuplex').mockImplementation(function (this: Connection, path) {
    return openDuplex.call(this, `${path}OfALaterVersion`);
  });
  const before = lastOffset();
  await Promise.all([client.produce('a'), client.produce('b'), client.balance('A')]);
  await client.produce('c');
  expect(unaryMethods()).toEqual(['Produce', 'Produce', 'GetBalance', 'Produce']);
  expect(lastOffset() - before).toBe(3);
  expect(opened).toHaveBeenCalledTimes(1);
});

test('a large value is sent as a unary call', async () => {
  await Promise.all([client.produce(Buffer.alloc(100_000)), client.produce('small')]);
  expect(unaryMethods()).toEqual(['Produce']);
});

test('calls in flight get their results before the client is closed', async () => {
  const { opened, open } = gate();
  const server = cluster.api(0);
  const before = server.writes;
  server.beforeWrite = () => opened;
  const produced = reasonOf(client.produce('last'));
  await eventually('the call to start', () => server.writes > before);
  const closing = client.close();
  open();
  await closing;
  expect(await produced).toBe('ok');
  expect(await reasonOf(client.produce('too late'))).toBe('CLIENT_CLOSED');
});
