/** A server answers with a temporary result when another partition is slow. The client waits for the final one. */
import { LedgerClient, packTransfers } from '../../src/client';
import { CallBatcher } from '../../src/client/batching/call-batcher';
import { CallWindow } from '../../src/client/batching/call-window';
import { Directory } from '../../src/client/transport/directory';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { GrpcTestServer } from '../support/api-servers';
import { eventually } from '../support/until';

let partitions: InMemoryPartitions;
let server: GrpcTestServer;
let client: LedgerClient<'return'>;

/** Of four partitions, a and e are in 0, and b and f are in 3. */
beforeEach(async () => {
  partitions = new InMemoryPartitions(4);
  await partitions.submit(createLedger('USD', { min: undefined }));
  await partitions.submit(...[...'abe'].map((name) => openAccount(name)), openAccount('f', { max: '0' }));
  const first = partitions.groups[0]!;
  const backend = { ledger: partitions.ledger, streams: first, cluster: first };
  server = await new GrpcTestServer({ backend }, { limits: { timeoutMs: 400 } }).listen();
  first.servers = () => [{ id: 'node-1', rpcAddr: server.address, isLeader: true }];
  client = await LedgerClient.connect({ addresses: [server.address], timeoutMs: 120_000, refusals: 'return' });
});

afterEach(async () => {
  jest.restoreAllMocks();
  await client.close();
  await server.close();
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
});

/** Keeps the payee's partition from answering until the client has sent the write a second time. */
async function withSlowPayee<T>(write: () => Promise<T>): Promise<T> {
  const held = partitions.holdBack(3, 'reserve_crossing');
  const outcome = write();
  await held.arrived;
  const { submitted } = partitions.groups[0]!;
  const before = submitted.length;
  await eventually('a second attempt', () => submitted.length > before);
  held.release();
  return outcome;
}

const postedOf = (name: string): Promise<bigint | undefined> =>
  partitions.read((reader) => reader.balance(reader.account(name)!.handle)?.posted);

test('a transfer gets its final result, and is not reported as a duplicate of itself', async () => {
  const outcome = await withSlowPayee(() => client.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '1' }));
  expect(outcome).toMatchObject({ result: 'ok', replayed: false });
  expect(await postedOf('b')).toBe(100n);
});

test('packed rows get their final results at their own positions', async () => {
  const [debitHandle, ...payees] = [...'aebf'].map((name) => BigInt(partitions.ledger.reader.account(name)!.handle));
  const rows = packTransfers(
    payees.map((creditHandle) => ({ debitHandle: debitHandle!, creditHandle, amountMinor: 5n })),
  );
  const { refused, repeats } = await withSlowPayee(() => client.submitRows(rows));
  expect([refused, repeats]).toMatchObject([[{ row: 2, result: ResultCode.EXCEEDS_MAX_BALANCE, replayed: false }], []]);
  expect([await postedOf('b'), await postedOf('e')]).toEqual([5n, 5n]);
});

test('by default, a refusal after a temporary result rejects, and a temporary result at the timeout is no refusal', async () => {
  const plain = await LedgerClient.connect({ addresses: [server.address], timeoutMs: 120_000 });
  try {
    const tooMuch = withSlowPayee(() => plain.transfer({ debitAccount: 'a', creditAccount: 'f', amount: '1' }));
    await expect(tooMuch).rejects.toMatchObject({ result: 'exceeds_max_balance', outcomeUnknown: false });
    const held = partitions.holdBack(3, 'reserve_crossing');
    const payment = { id: 'slow', debitAccount: 'a', creditAccount: 'b', amount: '1' };
    const error = await plain.transfer(payment, { timeoutMs: 1_000 }).catch((thrown) => thrown);
    held.release();
    expect(error).toMatchObject({ reason: 'OUTCOME_UNKNOWN', outcomeUnknown: true, id: 'slow', result: undefined });
  } finally {
    await plain.close();
  }
});

test('a transfer is listed for operators until it is decided', async () => {
  const held = partitions.holdBack(3, 'reserve_crossing');
  const outcome = client.transfer({ id: 'rent', debitAccount: 'a', creditAccount: 'b', amount: '1' });
  await held.arrived;
  expect(await client.sagas()).toMatchObject([{ side: 'payer', status: 'trying', id: 'rent', amount: '1.00' }]);
  held.release();
  await outcome;
  expect(await client.sagas()).toEqual([]);
  expect(await client.sagas({ id: 'rent' })).toMatchObject([
    { side: 'payer', status: 'posted' },
    { side: 'payee', status: 'posted' },
  ]);
});

test.each([
  ['within', 'f'],
  ['into', 'a'],
])('unanswered writes %s one partition do not hold up those of another', async (_, payer) => {
  jest.spyOn(Directory.prototype, 'hasPartitionLeaders', 'get').mockReturnValue(true);
  const pay = (debitAccount: string, creditAccount: string, n: number): Promise<{ result: string }> =>
    n % 2 === 0
      ? client.transaction({ transfers: [{ debitAccount, creditAccount, amount: '1' }] })
      : client.send({ amount: '1', from: [{ account: debitAccount }], to: [{ account: creditAccount }] });
  await pay('a', 'e', 1);
  let fail: (error: Error) => void = () => undefined;
  const noAnswer = new Promise<never>((__, reject) => (fail = reject));
  const attempts = jest.spyOn(CallBatcher.prototype, 'call').mockReturnValue(noAnswer);
  const stuck = Promise.allSettled(Array.from({ length: 600 }, (__, n) => pay(payer, 'b', n)));
  await eventually('a full window', () => attempts.mock.calls.length >= 256);
  attempts.mockRestore();
  // A window that grew would let the waiting writes through, which this server would answer.
  jest.spyOn(CallWindow.prototype, 'adapt').mockReturnValue();

  const healthy = await Promise.all(Array.from({ length: 100 }, (__, n) => pay('a', 'e', n)));
  expect(new Set(healthy.map(({ result }) => result))).toEqual(new Set(['ok']));
  fail(new Error('The test is over.'));
  await stuck;
});
