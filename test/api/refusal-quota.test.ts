import { status, type Client } from '@grpc/grpc-js';
import { ApiError } from '../../src/service/errors';
import { quotaOwner, RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { ANONYMOUS } from '../../src/security/caller';
import { clientDefinition } from '../../src/proto/load';
import { call, failureOf, GrpcTestServer, HttpTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';
import { openStream } from './grpc/streams';
import { encodePackedRows } from '../support/record-bytes';

const { OpenAccounts, CreateTransfers, SubmitBatches, GetBalance } = clientDefinition('ledger.v1.Ledger');
const HOUR = 3_600_000;

function problem(quota: RefusalQuota, subject: string): ApiError | undefined {
  try {
    quota.admit(subject);
    return undefined;
  } catch (error) {
    if (error instanceof ApiError) return error;
    throw error;
  }
}

describe('the quota of refusals', () => {
  let time = 0;
  const clock = (): number => time;

  test('allows a burst, and refills at the hourly rate', () => {
    const quota = new RefusalQuota(10, clock);
    quota.charge('a', 9);
    expect(problem(quota, 'a')).toBeUndefined();
    quota.charge('a', 2);
    const refused = problem(quota, 'a');
    expect(refused).toMatchObject({ code: 'RESOURCE_EXHAUSTED', reason: 'REFUSAL_QUOTA', httpStatus: 429 });
    // The bucket refills at ten an hour and needs two: one to repay the overdraft and one to spend.
    expect(refused?.retryAfterMs).toBe(HOUR / 5);
    time += HOUR / 5 - 1;
    expect(problem(quota, 'a')).toBeDefined();
    time += 1;
    expect(problem(quota, 'a')).toBeUndefined();
    quota.charge('a', 1);
    time += 100 * HOUR;
    quota.charge('a', 11);
    expect(problem(quota, 'a')).toBeDefined();
  });

  test('is separate for each caller', () => {
    const quota = new RefusalQuota(10, clock);
    quota.charge('a', 10);
    expect([problem(quota, 'a') === undefined, problem(quota, 'b') === undefined]).toEqual([false, true]);
  });

  test('tracks a limited number of callers', () => {
    const quota = new RefusalQuota(1, clock);
    for (let i = 0; i <= 4096; i++) quota.charge(`caller ${i}`, 1);
    expect(problem(quota, 'caller 0')).toBeUndefined();
    expect(problem(quota, 'caller 1')).toBeDefined();
  });

  test('can be turned off', () => {
    const quota = new RefusalQuota(Infinity, clock);
    quota.charge('a', 1e9);
    expect(problem(quota, 'a')).toBeUndefined();
  });

  test.each([
    ['::ffff:10.0.0.1', '10.0.0.1'],
    ['::1', '::1'],
    ['unknown', 'nobody'],
    ['', 'nobody'],
    [undefined, 'nobody'],
  ])('identifies a caller without credentials by its address: %s', (address, owner) => {
    expect(quotaOwner(ANONYMOUS, address)).toBe(owner);
  });

  test('counts all addresses of one subject together', () => {
    expect(quotaOwner({ subject: 'shop', by: 'certificate' }, '10.0.0.1')).toBe('shop');
  });
});

describe('in the APIs', () => {
  let port: SingleNodePort;
  let grpc: GrpcTestServer;
  let http: HttpTestServer;
  let ledger: Client;

  beforeEach(async () => {
    port = new SingleNodePort();
    port.createUsd();
    const refusalQuota = new RefusalQuota(3);
    grpc = await new GrpcTestServer(port, { refusalQuota }).listen();
    http = await new HttpTestServer(port, { refusalQuota }).listen();
    ledger = grpc.client('ledger.v1.Ledger');
    const accounts = [
      { name: 'Alice', ledger: 'USD' },
      { name: 'Bob', ledger: 'USD' },
    ];
    await call(ledger, OpenAccounts, { accounts });
  });

  afterEach(async () => {
    await grpc.close();
    await http.close();
    expect([...grpc.unexpectedErrors.errors, ...http.unexpectedErrors.errors]).toEqual([]);
  });

  const poor = (id: string): object => ({ id, debit_account: 'Alice', credit_account: 'Bob', amount: '1' });
  const create = (...transfers: object[]): ReturnType<typeof call> => call(ledger, CreateTransfers, { transfers });

  test('the quota is shared by gRPC and HTTP, and a refusal says when to retry', async () => {
    await create(poor('a'), poor('b'));
    const payment = JSON.stringify({ from: 'Alice', to: 'Bob', amount: '1', request_id: 'a'.repeat(32) });
    const pay = (): Promise<Response> => fetch(`${http.url}/api/v1/transfers`, { method: 'POST', body: payment });
    expect((await pay()).status).toBe(422);
    const before = port.submitted.length;
    const refused = await pay();
    expect([refused.status, Number(refused.headers.get('retry-after')) > 60]).toEqual([429, true]);
    expect(await refused.json()).toMatchObject({ code: 'refusal_quota' });
    const failure = await failureOf(create(poor('d')));
    expect(failure).toMatchObject({ code: status.RESOURCE_EXHAUSTED, reason: 'REFUSAL_QUOTA' });
    expect(failure.retryAfterMs).toBeGreaterThan(60_000);
    const group = JSON.stringify({ id: 'g', transfers: [{ request_id: 'm', from: 'Alice', to: 'Bob', amount: '1' }] });
    const transaction = await fetch(`${http.url}/api/v1/transactions`, { method: 'POST', body: group });
    expect(transaction.status).toBe(429);
    expect(port.submitted).toHaveLength(before);
    // A caller that is over its refusal quota can still read.
    expect((await call(ledger, GetBalance, { account: 'Alice' })).response.balance!.posted).toBe('0.00');
  });

  test('retries, validation errors and refusals that do not burn the id are not counted', async () => {
    await create(poor('a'), poor('b'));
    const free = {
      ...poor('x'),
      kind: 2,
      pending_id: 'nothing',
      debit_account: '',
      credit_account: '',
      amount: undefined,
    };
    for (let i = 0; i < 5; i++) await create(poor('a'), { ...poor('c'), amount: '0' }, free);
    await create(poor('d'));
    expect(await failureOf(create(poor('e')))).toMatchObject({ reason: 'REFUSAL_QUOTA' });
  });

  test('packed rows and messages of a stream are refused batch by batch', async () => {
    const rows = encodePackedRows(
      [1, 2, 3].map((n) => ({
        id: Buffer.alloc(16, n),
        debitHandle: 1,
        creditHandle: 2,
        amount: 1n,
        userData: 0n,
        code: 0,
        flags: 0,
      })),
    );
    const stream = openStream(ledger, SubmitBatches);
    stream.call.write({ sequence: 1, rows });
    expect(await stream.first(1)).toMatchObject([{ refused: [{ result: 6 }, { result: 6 }, { result: 6 }] }]);
    stream.call.write({ sequence: 2, rows });
    stream.call.write({ sequence: 3, transfers: [poor('a')] });
    const answers = await stream.first(3);
    expect(answers[1]!.error).toMatchObject({ code: status.RESOURCE_EXHAUSTED, reason: 'REFUSAL_QUOTA' });
    expect(answers[1]!.error!.retry_after_ms).toBeGreaterThan(60_000);
    expect(answers[2]!.error).toMatchObject({ reason: 'REFUSAL_QUOTA' });
  });
});
