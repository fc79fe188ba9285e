import { createHmac } from 'node:crypto';
import { type CallContext } from '../../src/service/call-context';
import {
  createWebhook,
  deleteWebhook,
  listWebhooks,
  pauseWebhook,
  resumeWebhook,
  updateWebhook,
} from '../../src/service/streams/webhooks';
import { WebhookState } from '../../src/ledger/metadata/webhook-table';
import { encodeValues } from '../../src/log/chunk';
import { type TargetRules } from '../../src/security/allowed-targets';
import { WebhookDispatcher } from '../../src/webhooks/webhook-dispatcher';
import { HttpReceiver, type Received } from '../support/http-receiver';
import { SingleNodePort } from '../support/single-node-port';
import { until as untilTrue } from '../support/until';
import { Deadline } from '../../src/platform/deadline';

const LOOPBACK: TargetRules = { names: [], networks: [{ address: '127.0.0.1', prefix: 32 }], isPublicAllowed: false };
/** These calls are assumed to be authorized already. */
const CONTEXT = {
  caller: { subject: 'root', by: 'none' },
  budget: { stepMs: 5_000, graceMs: 1_000 },
} as CallContext;

let port: SingleNodePort;
let dispatcher: WebhookDispatcher;
let isLeader: boolean;
/** Number of times that the dispatcher has checked which webhooks to run. */
let looks = 0;
/** Returns the status with which the receiver responds. */
let answer: (value: unknown, body: string) => number;
let answerHeaders: Record<string, string>;
let arrived: Received[];
const receiver = new HttpReceiver((request) => {
  arrived.push(request);
  const status = answer((JSON.parse(request.body) as { value?: string }).value, request.body);
  return { status, headers: answerHeaders, body: '{}' };
});
let url: string;

beforeAll(async () => {
  await receiver.listen();
  url = receiver.url('/in');
});
afterAll(() => receiver.close());

beforeEach(() => {
  port = new SingleNodePort();
  port.webhookTargets = LOOPBACK;
  isLeader = true;
  answer = () => 204;
  answerHeaders = { location: '/elsewhere' };
  arrived = [];
  dispatcher = start();
});
afterEach(() => dispatcher.stop());

function start(giveUpMs?: number): WebhookDispatcher {
  const events = { debug: ignore, info: ignore, warn: ignore, error: fail };
  const one = new WebhookDispatcher({
    node: port.backend,
    isLeader: () => (looks++, isLeader),
    targets: LOOPBACK,
    events,
    now,
    ...(giveUpMs !== undefined && { giveUpMs }),
  });
  one.start();
  return one;
}

/** Returns a time close to the node's log time, which is years away from the wall clock. */
const now = (): number => 1_700_000_000_000_000 + performance.now() * 1000;
const ignore = (): void => undefined;
const fail = (details: object): void => {
  throw new Error(`Nothing should be an error: ${JSON.stringify(details)}`);
};

async function produce(...values: string[]): Promise<void> {
  const chunk = encodeValues(
    0,
    values.map((value) => Buffer.from(value)),
  );
  await port.submit(
    { type: 0, kind: 'records', chunk, count: values.length, subject: '' },
    new Deadline(performance, 1_000),
  );
}

const create = (name = 'shop'): Promise<string> =>
  createWebhook(port.backend, { name, url, filter: undefined, from: undefined }, CONTEXT);
const valuesOf = (all: readonly Received[]): unknown[] =>
  all.map(({ body }) => (JSON.parse(body) as { value: unknown }).value);
const state = async (): Promise<object | undefined> => (await listWebhooks(port.backend, CONTEXT))[0];

function until(what: string, condition: () => unknown): Promise<void> {
  return untilTrue(what, condition, () => `There are ${valuesOf(arrived).join()}.`);
}

test('a webhook whose next record was deleted pauses, also after a resume, until it is reset', async () => {
  await dispatcher.stop();
  await create();
  await produce('lost', 'kept');
  port.firstOffset = 1;
  for (let round = 0; round < 2; round++) {
    dispatcher = start();
    await until('the pause', () => port.ledger.catalog.webhook('shop')?.state === WebhookState.PAUSED);
    const reason: unknown = expect.stringContaining('reset-consumer webhook.shop --partition 0 --to earliest');
    expect(await state()).toMatchObject({ reason, lag: 2 });
    await dispatcher.stop();
    await resumeWebhook(port.backend, 'shop', CONTEXT);
  }
  const to = [{ partition: 0, nextOffset: 1 }];
  await port.backend.streams.changeConsumer({ consumer: 'webhook.shop', stream: '', to }, 5_000);
  dispatcher = start();
  await until('the retained record', () => arrived.length > 0);
  expect(valuesOf(arrived)).toEqual(['kept']);
});

test('a new webhook from offset 0 starts at the first retained record', async () => {
  await produce('deleted', 'kept');
  port.firstOffset = 1;
  await createWebhook(port.backend, { name: 'shop', url, filter: undefined, from: 0 }, CONTEXT);
  await until('the retained record', () => arrived.length > 0);
  expect(valuesOf(arrived)).toEqual(['kept']);
});

test('records from the creation on arrive in order, signed', async () => {
  await produce('before');
  const secret = await create();
  await produce('a', 'b', 'c');
  await until('three records', () => arrived.length === 3);
  expect(valuesOf(arrived)).toEqual(['a', 'b', 'c']);
  const { headers, body } = arrived[0]!;
  const id = String(headers['webhook-id']);
  const key = Buffer.from(secret.replace('whsec_', ''), 'base64');
  const signed = `${id}.${String(headers['webhook-timestamp'])}.${body}`;
  expect(headers['webhook-signature']).toBe(`v1,${createHmac('sha256', key).update(signed).digest('base64')}`);
  expect(Math.abs(Number(headers['webhook-timestamp']) - Date.now() / 1000)).toBeLessThan(60);
  expect(new Set(arrived.map((one) => one.headers['webhook-id'])).size).toBe(3);
  await until('the position', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.lag === 0);
  expect(dispatcher.attemptCounts.get('shop')).toEqual({ done: 3, failed: 0 });
});

test('a refused record is resent with the same id, before any other', async () => {
  let refusals = 4;
  answer = (value) => (value === 'b' && refusals-- > 0 ? [500, 302, 404, 503][refusals]! : 200);
  await create();
  await produce('a', 'b', 'c');
  await until('the state', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.state === 'failing');
  expect(await state()).toMatchObject({ reason: expect.stringMatching(/^The receiver answered \d+\.$/) as string });
  await until('all records', () => arrived.length === 7);
  expect(valuesOf(arrived)).toEqual(['a', 'b', 'b', 'b', 'b', 'b', 'c']);
  expect(new Set(arrived.slice(1, 6).map(({ headers }) => headers['webhook-id'])).size).toBe(1);
  await until('the state', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.state === 'active');
  await until('three posts', () => dispatcher.attemptCounts.get('shop')?.done === 3);
  expect(dispatcher.attemptCounts.get('shop')).toEqual({ done: 3, failed: 4 });
});

test('a paused webhook resumes at its position', async () => {
  await create();
  await produce('a');
  // A request that is in flight when the webhook is paused is sent again after it resumes.
  await until('a record to be taken', () => dispatcher.attemptCounts.get('shop')?.done === 1);
  await pauseWebhook(port.backend, 'shop', CONTEXT);
  await until('it to be done', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.lag === 0);
  await produce('b');
  expect(await state()).toMatchObject({ state: 'paused', reason: 'Paused by an operator.', lag: 1 });
  await resumeWebhook(port.backend, 'shop', CONTEXT);
  await until('the other record', () => arrived.length === 2);
  expect(valuesOf(arrived)).toEqual(['a', 'b']);
});

test('it is paused if the receiver fails for too long, and at once if the receiver is gone', async () => {
  await dispatcher.stop();
  dispatcher = start(1);
  answer = () => 500;
  await create();
  await produce('a');
  await until('the pause', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.state === 'paused');
  expect(await state()).toMatchObject({ reason: expect.stringContaining('The receiver answered 500.') as string });
  await deleteWebhook(port.backend, 'shop', CONTEXT);
  answer = () => 410;
  await create('other');
  await produce('b');
  await until('the pause', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.state === 'paused');
  expect(valuesOf(arrived).filter((value) => value === 'b')).toEqual(['b']);
});

test('only the leader sends, and only what fits the filter', async () => {
  isLeader = false;
  const filter = { types: [0], commands: [], ledgers: [], accounts: [], handles: [], results: [] };
  await createWebhook(port.backend, { name: 'shop', url, filter, from: undefined }, CONTEXT);
  await createWebhook(port.backend, { name: 'none', url, filter: { ...filter, types: [1] }, from: 0 }, CONTEXT);
  await produce('a');
  const before = looks;
  await until('the desk to look twice', () => looks >= before + 2);
  expect(arrived).toEqual([]);
  isLeader = true;
  await until('both to be done', async () => (await listWebhooks(port.backend, CONTEXT)).every(({ lag }) => lag === 0));
  expect(valuesOf(arrived)).toEqual(['a']);
});

test('a URL that the nodes may not send to is refused', async () => {
  const tried = (to: string) =>
    createWebhook(port.backend, { name: 'x', url: to, filter: undefined, from: undefined }, CONTEXT);
  await expect(tried('http://127.0.0.2/')).rejects.toMatchObject({ reason: 'WEBHOOK_NOT_ALLOWED' });
  for (const odd of ['', 'shop', 'ftp://127.0.0.1/', 'http://me:you@127.0.0.1/']) {
    await expect(tried(odd)).rejects.toMatchObject({ reason: 'WEBHOOK_URL_INVALID' });
  }
  await expect(tried(`${url}/`.padEnd(2001, 'x'))).rejects.toThrow('at most 2000 bytes');
  port.webhookTargets = undefined;
  await expect(tried(url)).rejects.toMatchObject({ reason: 'WEBHOOK_NOT_ALLOWED' });
});

test('a disallowed address gets no request, even if another node accepted the webhook', async () => {
  port.webhookTargets = { ...LOOPBACK, isPublicAllowed: true, names: ['localhost'] };
  const other = url.replace('127.0.0.1', 'localhost');
  await dispatcher.stop();
  const none = { names: [], networks: [{ address: '127.0.0.3', prefix: 32 }], isPublicAllowed: false };
  const events = { debug: ignore, info: ignore, warn: ignore, error: fail };
  dispatcher = new WebhookDispatcher({ node: port.backend, isLeader: () => true, targets: none, events, now });
  dispatcher.start();
  await createWebhook(port.backend, { name: 'shop', url: other, filter: undefined, from: undefined }, CONTEXT);
  await produce('a');
  await until('the state', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.state === 'failing');
  expect(await state()).toMatchObject({ reason: expect.stringContaining('--webhook-allow') as string });
  expect(arrived).toEqual([]);
});

test('after a long Retry-After the webhook is failing, and waits', async () => {
  answer = () => 429;
  answerHeaders = { 'retry-after': '3600' };
  await create();
  await produce('a');
  await until('the state', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.state === 'failing');
  const before = looks;
  // Without the header, a second attempt would be due after two of these steps.
  await until('five steps', () => looks >= before + 5);
  expect(arrived).toHaveLength(1);
});

test('batches arrive in order, and a rejected one is sent again with the same id', async () => {
  const spec = { name: 'shop', url, filter: undefined, from: undefined };
  await expect(createWebhook(port.backend, { ...spec, batchSize: 0 }, CONTEXT)).rejects.toMatchObject({
    reason: 'WEBHOOK_SETTING_INVALID',
  });
  await createWebhook(port.backend, { ...spec, batchSize: 3 }, CONTEXT);
  expect(await state()).toMatchObject({ batchSize: 3, filter: undefined });
  answer = () => (arrived.length === 2 ? 500 : 204);
  await produce(...'abcdefg');
  await until('four requests', () => arrived.length === 4);
  expect(
    arrived.map(({ body }) =>
      JSON.parse(body)
        .map(({ value }: any) => value)
        .join(''),
    ),
  ).toEqual(['abc', 'def', 'def', 'g']);
  expect(new Set(arrived.map(({ headers }) => headers['webhook-id'])).size).toBe(3);
});

test('a batch that gets 413 is split, and a single record that is too large can be skipped as the reason says', async () => {
  const accepted: { id: string; value: string }[] = [];
  answer = (_, body) => (body.length > 1_000 ? 413 : (accepted.push(...JSON.parse(body)), 204));
  await createWebhook(port.backend, { name: 'shop', url, filter: undefined, from: undefined, batchSize: 100 }, CONTEXT);
  const values = Array.from({ length: 100 }, (_, i) => `${i}`);
  await produce(...values, 'x'.repeat(2_000), 'last');
  await until('the failure', () => port.ledger.catalog.webhook('shop')?.state === WebhookState.FAILING);
  expect(accepted.map(({ value }) => value)).toEqual(values);
  expect(new Set(accepted.map(({ id }) => id)).size).toBe(100);
  expect(arrived.filter(({ body }) => body.length > 1_000 && !body.includes('xx')).length).toBeLessThan(6);
  expect(port.ledger.catalog.webhook('shop')?.reason).toMatch(
    /413 to record-100-\d+, which alone has 2\d{3} bytes.*reset-consumer webhook.shop --partition 0 --to 101"/,
  );
  await pauseWebhook(port.backend, 'shop', CONTEXT);
  await dispatcher.stop();
  const to = [{ partition: 0, nextOffset: 101 }];
  await port.backend.streams.changeConsumer({ consumer: 'webhook.shop', stream: '', to }, 5_000);
  await resumeWebhook(port.backend, 'shop', CONTEXT);
  dispatcher = start();
  await until('the last record', () => accepted.length === 101);
  expect(accepted.at(-1)?.value).toBe('last');
});

const NO_FILTER = { types: [], commands: [], ledgers: [], accounts: [], handles: [], results: [] };

test('an update sends the backlog with the new settings', async () => {
  answer = (value) => (value === undefined ? 204 : 308);
  await create();
  await produce('a', 'b');
  await until('a refusal', () => arrived.length > 0);
  await updateWebhook(port.backend, { name: 'shop', url: `${url}/new`, batchSize: 10 }, CONTEXT);
  await until('the position', async () => (await listWebhooks(port.backend, CONTEXT))[0]?.lag === 0);
  expect(JSON.parse(arrived.at(-1)!.body)).toMatchObject([{ value: 'a' }, { value: 'b' }]);
  expect(await state()).toMatchObject({ state: 'active', url: `${url}/new` });
});

test('a record that is written right after an update is selected by the new filter', async () => {
  await createWebhook(port.backend, { name: 'shop', url, filter: { ...NO_FILTER, types: [1] }, from: 0 }, CONTEXT);
  await until('the delivery to start', () => port.waiters > 0);
  await updateWebhook(port.backend, { name: 'shop', clearFilter: ['types'] }, CONTEXT);
  await produce('a');
  await until('the record', () => arrived.length === 1);
  expect(valuesOf(arrived)).toEqual(['a']);
});

test.each([
  [{}, 'WEBHOOK_SETTING_INVALID'],
  [{ concurrency: 0 }, 'WEBHOOK_SETTING_INVALID'],
  [{ filter: { ...NO_FILTER, types: [2] } }, 'WEBHOOK_SETTING_INVALID'],
  [{ filter: { ...NO_FILTER, results: ['fine'] } }, 'FILTER_INVALID'],
  [{ url: 'http://127.0.0.2/' }, 'WEBHOOK_NOT_ALLOWED'],
  [{ url: 'http://127.0.0.1/in?token=***' }, 'WEBHOOK_URL_INVALID'],
  [{ name: 'other', batchSize: 2 }, 'WEBHOOK_NOT_FOUND'],
])('the update %j is refused', async (change, reason) => {
  isLeader = false;
  await create();
  await expect(updateWebhook(port.backend, { name: 'shop', ...change }, CONTEXT)).rejects.toMatchObject({ reason });
});

test('a deletion counts the waiting records that match, and says if some cannot be read', async () => {
  isLeader = false;
  const filter = { ...NO_FILTER, types: [1] };
  await Promise.all([
    create(),
    create('trimmed'),
    createWebhook(port.backend, { name: 'none', url, filter, from: 0 }, CONTEXT),
  ]);
  await produce('a', 'b', 'c');
  expect(await deleteWebhook(port.backend, 'shop', CONTEXT)).toEqual({ count: 3, isComplete: true });
  expect(await deleteWebhook(port.backend, 'none', CONTEXT)).toEqual({ count: 0, isComplete: true });
  port.firstOffset = 1;
  expect(await deleteWebhook(port.backend, 'trimmed', CONTEXT)).toEqual({ count: 0, isComplete: false });
});
