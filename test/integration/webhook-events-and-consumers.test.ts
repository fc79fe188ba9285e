/**
 * Tests the guarantees that webhook receivers and producers rely on when requests are retried, on a real node with one
 * and with four partitions.
 */
import { randomUUID } from 'node:crypto';
import { Webhook } from 'standardwebhooks';
import { decodeLedgerRecord, LedgerClient, partitionOfKey } from '../../src/client';
import { type CommandResult, ledger, matching } from '../cli/ledger/run-command';
import { ClusterInProcess } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';

interface Arrived {
  readonly headers: Record<string, string>;
  readonly body: string;
  readonly fields?: { readonly id?: string; readonly debit_account?: string; readonly credit_account?: string };
  readonly outcome?: {
    readonly debit_account?: string;
    readonly credit_account?: string;
    readonly amount_moved?: string;
  };
}

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let secret: string;
let arrived: Arrived[] = [];
const receiver = new HttpReceiver(({ headers, body }) => {
  arrived.push({ ...(JSON.parse(body) as object), headers: headers as Record<string, string>, body });
});

/** With four partitions, these two accounts are in different partitions. */
const [payer, payee] = [1, 2].map((partition) =>
  Array.from({ length: 50 }, (_, i) => `account-${i}`).find((name) => partitionOfKey(name, 4) === partition),
) as [string, string];

const run = (args: string): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), ...args.split(' ')]);

async function http(method: string, path: string, body?: object, key?: string): Promise<object> {
  const response = await fetch(`http://${cluster.node(0).addresses.http}/api/v1/${path}`, {
    method,
    headers: key === undefined ? {} : { 'Idempotency-Key': key },
    body: body ? JSON.stringify(body) : null,
  });
  return {
    ...((await response.json()) as object),
    status: response.status,
    replayed: response.headers.has('Idempotency-Replayed'),
  };
}

/** Resolves to the events that have arrived since the last call, once the webhook has sent everything. */
async function delivered(): Promise<Arrived[]> {
  await cluster.node(0).until('the webhook to be done', 120_000, async () => (await client.webhooks())[0]?.lag === 0);
  // This last step of a cross-partition transfer is written some time after the response.
  return arrived.splice(0).filter(({ body }) => !body.includes('finish_crossings'));
}

/** Returns the events that moved money with this account on the given side. */
const movements = (events: readonly Arrived[], side: 'debit_account' | 'credit_account', name: string): Arrived[] =>
  events.filter(({ outcome }) => outcome?.[side] === name && Number(outcome.amount_moved) > 0);

beforeAll(() => receiver.listen());
afterAll(() => receiver.close());

async function start(partitions: number): Promise<void> {
  const flags = ['--partitions', String(partitions), '--webhook-allow', '127.0.0.1'];
  cluster = await ClusterInProcess.start({ nodes: 1, flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  await client.openAccounts([payer, payee].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  secret = await client.createWebhook('shop', receiver.url());
  await client.createStream('orders', partitions);
  arrived = [];
}

async function repeatedPayment(): Promise<void> {
  const id = randomUUID();
  const payment = { from: payer, to: payee, amount: '5' };
  expect(await http('POST', 'transfers', payment, id)).toMatchObject({ status: 201, request_id: id, replayed: false });
  const first = await delivered();
  expect(await http('POST', 'transfers', { ...payment, request_id: id }, `"${id.toUpperCase()}"`)).toMatchObject({
    status: 201,
    replayed: true,
  });
  expect(await http('POST', 'transfers', { ...payment, amount: '6' }, id)).toMatchObject({ status: 409 });
  expect((await delivered()).map(({ outcome }) => outcome)).toMatchObject([{ result: 'exists_with_different_amount' }]);
  const event = { fields: { id, debit_account: payer, credit_account: payee }, outcome: { amount_moved: '5.00' } };
  expect(movements(first, 'debit_account', payer)).toMatchObject([event]);
  expect(movements(first, 'credit_account', payee)).toMatchObject([event]);
  for (const { body, headers } of first) {
    expect(new Webhook(secret).verify(body, headers)).toEqual(JSON.parse(body));
    expect(headers['user-agent']).toMatch(/^ledger-node\/\d/);
  }
}

async function namesOfHolds(): Promise<void> {
  const [hold, post] = [randomUUID(), randomUUID()];
  await client.hold({ id: hold, debitAccount: payer, creditAccount: payee, amount: '7' });
  expect(await http('POST', `transfers/${hold}/post`, {}, post)).toMatchObject({ status: 201, request_id: post });
  const events = await delivered();
  expect(movements(events, 'debit_account', payer)).toMatchObject([{ fields: { id: post } }]);
  const [credit] = movements(events, 'credit_account', payee);
  expect(credit).toMatchObject({ fields: { id: post } });
  const { partition = 0, offset } = JSON.parse(credit!.body) as { partition?: number; offset: number };
  for await (const { value } of client.stream().consume({ partition, from: offset, until: offset + 1 })) {
    expect(decodeLedgerRecord(value).outcome).toMatchObject({ credit_account: payee });
  }
}

async function rotation(): Promise<void> {
  const secrets = [secret];
  const accepted = async (): Promise<boolean[]> => {
    await client.produce('ping');
    const { body, headers } = (await delivered()).at(-1)!;
    const signatures = headers['webhook-signature']!.split(' ');
    const at = new Date(1000 * Number(headers['webhook-timestamp']));
    expect(new Webhook(secrets.at(-1)!).verify(body, headers)).toMatchObject({ value: 'ping' });
    return secrets.map((one) => signatures.includes(new Webhook(one).sign(headers['webhook-id']!, at, body)));
  };
  secrets.push((await run('webhook rotate-secret shop')).stdout.trim());
  secrets.push(((await http('POST', 'webhooks/shop/rotate-secret')) as { secret: string }).secret);
  expect(await accepted()).toEqual([true, true, true]);
  secrets.push(await client.rotateWebhookSecret('shop', { overlapMs: 1 }));
  await client.produce('after the overlap');
  expect(await accepted()).toEqual([false, false, false, true]);
  expect(await run('webhook rotate-secret shop --overlap 31d')).toMatchObject({ stderr: matching('30 days') });
  expect(await run('webhook rotate-secret other --overlap 0')).toMatchObject({ stderr: matching('webhook_not_found') });
}

async function webhookReset(): Promise<void> {
  const offset = await client.produce('twice');
  const { headers } = (await delivered()).at(-1)!;
  const reset = `stream reset-consumer webhook.shop --partition 0 --to ${offset}`;
  expect(await run(reset)).toMatchObject({ exitCode: 1, stderr: matching('consumer_active') });
  await client.pauseWebhook('shop');
  expect(await run(reset)).toMatchObject({ exitCode: 0 });
  expect(await run('stream delete-consumer webhook.shop')).toMatchObject({ stderr: matching('Delete the webhook') });
  await client.resumeWebhook('shop');
  expect(await delivered()).toMatchObject([{ headers: { 'webhook-id': headers['webhook-id'] } }]);
}

async function idempotencyKeys(): Promise<void> {
  const post = (records: object[], key?: string) => http('POST', 'streams/orders/records', { records }, key);
  expect(await post([{ value: 'paid' }], 'order-7')).toMatchObject({ status: 201, replayed: false });
  expect(await post([{ value: 'paid' }], 'order-7')).toMatchObject({ records: [{ offset: 0 }], replayed: true });
  expect(await post([{ value: 'sent' }], 'order-7')).toMatchObject({ status: 409, code: 'idempotency_key_reused' });
  await expect(client.stream('orders').produce('sent', { idempotencyKey: 'order-7' })).rejects.toMatchObject({
    code: 'ALREADY_EXISTS',
  });
  expect(await run('produce sent --stream orders --id order-7')).toMatchObject({
    exitCode: 1,
    stderr: matching('another value'),
  });
  const invalid = { status: 400, code: 'idempotency_key_invalid' };
  expect(await post([{ value: 'a' }, { value: 'b' }], 'k')).toMatchObject(invalid);
  expect(await post([{ idempotency_key: 'other' }], 'k')).toMatchObject(invalid);
  expect(await post([{ value: 'a' }], '')).toMatchObject(invalid);
  const transaction = { transfers: [{ request_id: 'leg', from: payer, to: payee, amount: '1' }] };
  expect(await http('POST', 'transactions', transaction, 'k')).toMatchObject({ status: 201, id: 'k' });
  expect(await http('POST', 'transactions', { ...transaction, id: 'other' }, 'k')).toMatchObject(invalid);
  for (const [method, path] of [
    ['POST', 'accounts'],
    ['POST', 'cluster/snapshots'],
  ] as const) {
    expect(await http(method, path, {}, 'k')).toMatchObject({ status: 400, code: 'idempotency_key_not_supported' });
  }
  expect(await http('GET', 'streams', undefined, 'k')).toMatchObject({ status: 200 });
}

async function consumers(partitions: number): Promise<void> {
  await client.createStream('mail', partitions);
  const produce = (value: string) => client.stream('mail').produce(value, { partition: partitions - 1 });
  const consume = async (): Promise<string> => (await run('consume --stream mail --group billing')).stdout;
  const path = 'streams/mail/consumers/billing';
  await produce('a');
  await produce('b');
  expect(await consume()).toBe('a\nb\n');
  expect(await http('POST', `${path}/reset`, { offset: 1, partition: partitions - 1 })).toMatchObject({
    positions: [{ next_offset: 1, lag: 1 }],
  });
  expect(await consume()).toBe('b\n');
  expect(await client.stream('mail').resetConsumer('billing', 'earliest')).toHaveLength(partitions);
  expect(await consume()).toBe('a\nb\n');
  await produce('skipped');
  await run('stream reset-consumer billing --stream mail --to latest');
  expect(await consume()).toBe('');
  expect(await http('POST', `${path}/reset`, {})).toMatchObject({ code: 'reset_invalid' });
  expect(await http('POST', `${path}/reset`, { offset: 9 })).toMatchObject({
    code: partitions === 1 ? 'offset_beyond_end' : 'reset_invalid',
  });
  expect(await run('stream delete-consumer billing --stream mail')).toMatchObject({ exitCode: 0 });
  expect((await client.describeStream('mail')).positions).toEqual([]);
  expect(await http('DELETE', path)).toMatchObject({ status: 404, code: 'consumer_not_found' });
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeAll(() => start(partitions), 240_000);
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  });

  test('a repeated payment is posted once, and the library of Standard Webhooks accepts it', repeatedPayment);
  test('the post of a hold names its accounts', namesOfHolds);
  test('old secrets sign requests until their overlap ends', rotation);
  test('a paused webhook can be reset, and sends the same events again', webhookReset);
  test('an idempotency key is honoured or refused', idempotencyKeys);
  test('a consumer is reset and deleted', () => consumers(partitions));
});
