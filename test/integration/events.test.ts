/** Every way to receive events gives the same ones, also on a node that holds none of the partitions with accounts. */
import { type LedgerClient, type LedgerEvent } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { byId, polledEvents, rebuiltBalances } from '../events/event-ledger';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';
import { pinnedClient } from '../support/pinned-client';
import { until } from '../support/until';

const NAMES = ['bank', 'a', 'b', 'c'];
const TYPES = [
  ...NAMES.map(() => 'account.opened'),
  'transfer.posted',
  'transaction.posted',
  'transaction.reversed',
  'transaction.refused',
  'transaction.held',
  'transaction.expired',
];

let cluster: ClusterInProcess;
let holder: LedgerClient<'return'>;
let client: LedgerClient<'return'>;
let events: LedgerEvent[];
const posted: LedgerEvent[] = [];
const receiver = new HttpReceiver(({ body }) => void posted.push(JSON.parse(body) as LedgerEvent));

const request = (path: string, init?: RequestInit): Promise<Response> =>
  fetch(`http://${cluster.node(1).addresses.http}/api/v1${path}`, init);

async function take(source: AsyncIterable<LedgerEvent>, count: number): Promise<LedgerEvent[]> {
  const taken: LedgerEvent[] = [];
  for await (const event of source) if (taken.push(event) === count) break;
  return taken;
}

beforeAll(async () => {
  await receiver.listen();
  const flags = [...STEADY, '--partitions', '4', '--partition-replicas', '3', '--webhook-allow', '127.0.0.1'];
  cluster = await ClusterInProcess.start({ nodes: 2, nonVoters: 1, flags, processes: [1] });
  [holder, client] = await Promise.all([pinnedClient(cluster.addresses[0]!), pinnedClient(cluster.addresses[1]!)]);
  await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true }]);
  // The payments open the other accounts.
  await client.openAccounts([{ name: 'bank', ledger: 'EUR', minBalance: null }]);
  const watched = take(client.events.watch({ signal: AbortSignal.timeout(120_000) }), TYPES.length);
  const order = {
    amount: '10',
    ledger: 'EUR',
    labels: { order: '7' },
    from: [{ account: 'a' }],
    to: [
      { account: 'b', share: '85%' },
      { account: 'c', share: 'remaining' },
    ],
  };
  await client.transfer({ debitAccount: 'bank', creditAccount: 'a', amount: '100', ledger: 'EUR' });
  await client.send({ ...order, id: 'order' });
  await client.reverseTransaction('order', { amount: '2' });
  await client.send({ ...order, id: 'large', amount: '500' });
  await client.send({ ...order, from: [{ account: 'a', max: '9' }, { account: 'bank' }], pending: true, timeoutMs: 1 });
  const live = await watched;
  events = await take(holder.events.watch({ signal: AbortSignal.timeout(120_000) }), TYPES.length);
  expect(byId(live)).toEqual(byId(events));
});

afterAll(async () => {
  await Promise.all([holder?.close(), client?.close()]);
  await cluster?.close();
  receiver.close();
});

test('each request has one event, and the balances follow from them', async () => {
  expect(events.map(({ type }) => type).sort()).toEqual([...TYPES].sort());
  expect(rebuiltBalances(events, NAMES)).toEqual(['-10000/0/0', '9200/0/0', '680/0/0', '120/0/0']);
});

test('HTTP continues after a cursor, in a page and in a stream', async () => {
  expect(await (await request(`/events?after=${events[4]!.cursor}&page_size=1`)).json()).toEqual({
    events: [events[5]],
    next_cursor: events[5]!.cursor,
    has_more: true,
  });
  let text = '';
  for await (const part of (
    await request('/events/stream?after=latest', { headers: { 'last-event-id': events[4]!.cursor } })
  ).body!)
    if (/^data: .*\n/m.test((text += Buffer.from(part).toString()))) break;
  expect(text).toContain(`id: ${events[5]!.cursor}\ndata: ${JSON.stringify(events[5])}\n`);
});

test.each([
  ['after=7', 'cursor_invalid'],
  ['after=c_0_TAG', 'cursor_invalid'],
  ['after=c_0-0-0-zzzz_TAG', 'cursor_invalid'],
  ['after=t_4-0-0_TAG', 'cursor_invalid'],
  ['after=c_0-0-0-0_00000000', 'cursor_invalid'],
  ['after=latest&from_time=2026-01-01', 'start_invalid'],
  ['type=transfer.paid', 'filter_invalid'],
  ['account=', 'account_name_invalid'],
])('%s is refused', async (query, code) => {
  for (const path of ['/events', '/events/stream']) {
    const response = await request(`${path}?${query.replace('TAG', events[0]!.cursor.slice(-8))}`);
    expect([response.status, await response.json()]).toMatchObject([400, { code }]);
  }
});

test('the command prints the events that match', async () => {
  const { stdout } = await ledger([
    '--addr',
    cluster.addresses[0]!,
    'events',
    '--account',
    'a',
    '--type',
    'transfer.*',
    '--start',
    '2020-01-01T00:00:00Z',
  ]);
  expect(JSON.parse(stdout)).toEqual(events.find(({ type }) => type === 'transfer.posted'));
});

test('a named consumer gets them, and its position passes the records without events', async () => {
  const stop = new AbortController();
  const taken = take(
    client.events.join('mailer', { types: ['transaction.*', 'account.*'], signal: stop.signal }),
    Infinity,
  );
  await until(
    'the consumer has no lag',
    async () =>
      (await holder.describeStream()).positions.filter(({ consumer, lag }) => consumer === 'mailer' && lag === 0)
        .length === 4,
  );
  stop.abort();
  expect(byId(await taken)).toEqual(byId(events.filter(({ type }) => type !== 'transfer.posted')));
});

test('a webhook posts them', async () => {
  const body = JSON.stringify({
    name: 'shop',
    url: receiver.url(),
    format: 'events',
    from: 0,
    filter: { ledgers: ['EUR'] },
  });
  expect((await request('/webhooks', { method: 'POST', body })).status).toBe(201);
  await until('the webhook has no lag', async () => (await holder.webhooks())[0]?.lag === 0);
  expect(byId(posted)).toEqual(byId(events));
  expect(await holder.webhooks()).toMatchObject([{ format: 'events', filter: { ledgers: ['EUR'] } }]);
});

test('a poll continues after the cursor that a webhook has got', async () => {
  for (const [i, { id }] of events.entries()) {
    const { cursor } = posted.find((event) => event.id === id)!;
    expect(await polledEvents(holder, cursor)).toEqual(events.slice(i + 1));
  }
});

test('a webhook refuses the filter of the other format', async () => {
  for (const options of [
    { format: 'events', filter: { results: ['ok'] } },
    { filter: { eventTypes: ['account.*'] } },
  ] as const)
    await expect(client.createWebhook('other', receiver.url(), options)).rejects.toMatchObject({
      reason: 'FILTER_INVALID',
    });
});

test('the record of a refused send names it', async () => {
  const partition = events.find(({ type }) => type === 'transaction.refused')!.id.split('-')[1];
  let text = '';
  for await (const part of (await request(`/records/events?from=0&partition=${partition}&result=insufficient_funds`))
    .body!)
    if (/^data: .*\n/m.test((text += Buffer.from(part).toString()))) break;
  expect(JSON.parse(/^data: (.*)/m.exec(text)![1]!).fields).toMatchObject({ id: 'large', labels: { order: '7' } });
});

test('a node that has fallen behind answers with everything that was acknowledged', async () => {
  const { nextCursor } = await client.events.list({ after: 'latest' });
  cluster.node(1).suspend();
  await holder.reverseTransaction('order', { id: 'late', amount: '1' });
  const polled = polledEvents(client, nextCursor);
  cluster.node(1).resume();
  expect(await polled).toMatchObject([{ type: 'transaction.reversed', data: { id: 'late', reverses: 'order' } }]);
});
