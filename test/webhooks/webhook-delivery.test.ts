/** A delivery with a scripted feed, receiver and consumer membership. */
import { getEventListeners, once } from 'node:events';
import { WebhookState } from '../../src/ledger/metadata/webhook-table';
import { yieldToEventLoop } from '../../src/platform/waiting';
import { BodyLimit } from '../../src/webhooks/body-limit';
import { type DeliveryOptions, WebhookDelivery } from '../../src/webhooks/webhook-delivery';
import { type WebhookRequest, type WebhookResponse } from '../../src/webhooks/webhook-post';
import { until } from '../support/until';

const mockAborted = async (signal: AbortSignal): Promise<never> => {
  if (!signal.aborted) await once(signal, 'abort');
  throw signal.reason;
};

jest.mock('../../src/webhooks/retry-delay', () => ({ backoffMs: () => 0, retryAfterMs: () => 0 }));
jest.mock('../../src/service/streams/webhook-settings', () => ({ decodeWebhookSettings: () => ({ concurrency: 2 }) }));
jest.mock('../../src/webhooks/webhook-feed', () => ({
  async *webhookFeed(_ledger: unknown, _start: unknown, _filter: unknown, { signal }: { signal: AbortSignal }) {
    for (const offset of [0, 1])
      yield { event: { id: `${offset}`, offset, body: `${offset}`, payers: [`${offset}`] }, next: offset + 1 };
    await mockAborted(signal);
  },
}));

/** The receiver gives these answers to one of the two events, and lets every other request wait. */
function start(answered: number, statuses: number[]) {
  const [stop, membership] = [new AbortController(), new AbortController()];
  const webhook = {
    name: 'hook',
    url: 'http://127.0.0.1/',
    filter: Buffer.alloc(0),
    secret: Buffer.alloc(32),
    oldSecrets: [],
    state: WebhookState.ACTIVE,
  };
  const assigned = async (known: unknown, signal: AbortSignal): Promise<unknown> =>
    known ? Promise.race([mockAborted(signal), mockAborted(membership.signal)]) : [{ partition: 0, nextOffset: 0 }];
  const member = { assigned, done: jest.fn(), leave: jest.fn() };
  const post = jest.fn(async ({ body, signal }: WebhookRequest): Promise<WebhookResponse> => {
    const status = body === `${answered}` ? statuses.shift() : undefined;
    return status === undefined ? mockAborted(signal) : { status, retryAfter: undefined };
  });
  const report = jest.fn(async (state: WebhookState, reason: string) => void Object.assign(webhook, { state, reason }));
  const node = { streams: { joinConsumer: () => member, group: jest.fn() }, cluster: { info: {} } };
  const onAttempt = jest.fn();
  const options = {
    node,
    post,
    report,
    onAttempt,
    filter: jest.fn(),
    bodyLimit: new BodyLimit(),
    now: () => 0,
    current: () => webhook,
  } as unknown as DeliveryOptions;
  const ended = Promise.allSettled([new WebhookDelivery(options.current()!, options).run(stop.signal)]);
  return { stop, membership, member, post, report, onAttempt, ended };
}

test.each([199, 300, 413, 500])(
  'status %i is reported from the third failure on, unless its advice would skip an open event',
  async (status) => {
    for (const event of [0, 1])
      for (const failures of [0, 2, 3, 5]) {
        const { stop, report, onAttempt, ended } = start(event, [...new Array<number>(failures).fill(status), 299]);
        await until('the event is accepted', () => onAttempt.mock.calls.length > failures).finally(() => stop.abort());
        await ended;
        const reports = [
          [WebhookState.FAILING, expect.stringContaining(`answered ${status}`)],
          [WebhookState.ACTIVE, ''],
        ];
        expect(report.mock.calls).toEqual(failures < 3 || (status === 413 && event === 1) ? [] : reports);
      }
  },
);

test.each(['stop', 'membership'] as const)(
  'an error of the %s ends all requests, and leaves the consumer',
  async (cause) => {
    const [delivery, reason] = [start(0, []), new Error(cause)];
    const { post, member, stop, ended } = delivery;
    await until('both requests are open', () => post.mock.calls.length === 2);
    delivery[cause].abort(reason);
    await yieldToEventLoop();
    expect(post.mock.calls.map(([{ signal }]) => signal.aborted)).toEqual([true, true]);
    expect(await ended).toEqual([{ status: 'rejected', reason }]);
    expect([member.leave.mock.calls.length, getEventListeners(stop.signal, 'abort')]).toEqual([1, []]);
  },
);
