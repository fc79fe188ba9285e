/** What the events of a card's life contain. Accounts a, d, c and b are in partitions 0 to 3. */
import { EventSchema } from '../../src/api/http/event-schema';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { EventCursors, positionOf } from '../../src/service/events/event-cursor';
import { listEvents } from '../../src/service/events/list-events';
import { eventJson } from '../../src/proto/event-json';
import { createLedger, linked, openAccount } from '../ledger/ledger-under-test';
import { pay } from '../partitions/funded-partitions';
import { transfers } from '../partitions/races/scene';
import { type Call } from '../support/service-calls';
import { EventLedger, byId, filterOf, readerOf, rebuiltBalances } from './event-ledger';
import { until } from '../support/until';

const ACCOUNTS = [...'abcd'];
const labels = [{ key: 'order', value: '7' }];
const send = (id: string, more: object = {}): Call => ({
  method: 'Send',
  request: {
    id,
    labels,
    amount: '50',
    from: [{ account: 'a', max: '20' }, { account: 'b' }],
    to: [
      { account: 'c', share: '90%' },
      { account: 'd', share: 'remaining' },
    ],
    ...more,
  },
});

let ledger: EventLedger;

async function start(partitions: number): Promise<void> {
  ledger = new EventLedger(partitions);
  await ledger.submit(createLedger('USD'));
  await ledger.submit(openAccount('bank', { min: 'none' }), ...ACCOUNTS.map((name) => openAccount(name)));
  await ledger.submit(...ACCOUNTS.map((to) => pay(`fund ${to}`, 'bank', to, '100')));
}

afterEach(() => ledger.finish());

/** Makes the call twice, and expects exactly one event. */
async function expectEvent(call: Call, type: string, data: object): Promise<void> {
  const events = await ledger.eventsOf(() => ledger.run(call, call));
  expect(events).toMatchObject([{ type, data }]);
  expect(EventSchema.parse(events[0])).toEqual(events[0]);
  expect(rebuiltBalances(await ledger.events(), ACCOUNTS)).toEqual(await ledger.balances(...ACCOUNTS));
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeEach(() => start(partitions));

  test('the events of an order name it, and carry its labels', async () => {
    const order = { labels: { order: '7' } };
    const followUp = (method: string, id: string, amount: string): Call => ({
      method,
      request: { id, transaction: 'order', amount },
    });
    await expectEvent(send('order', { pending: true }), 'transaction.held', { id: 'order', ...order });
    await expectEvent(followUp('VoidTransaction', 'less', '10'), 'transaction.voided', {
      pending_id: 'order',
      ...order,
    });
    await expectEvent(followUp('PostTransaction', 'ship', '30'), 'transaction.captured', {
      id: 'ship',
      pending_id: 'order',
      ...order,
    });
    await expectEvent(followUp('ReverseTransaction', 'back', '5'), 'transaction.reversed', {
      reverses: 'order',
      ...order,
    });
    await expectEvent(
      { method: 'LabelTransaction', request: { id: 'ship', labels: [{ key: 'state', value: 'done' }] } },
      'transaction.labelled',
      { id: 'ship', labels: { order: '7', state: 'done' }, label_change: { set: { state: 'done' }, deleted: [] } },
    );
    await expectEvent(send('large', { amount: '900' }), 'transaction.refused', {
      id: 'large',
      result: 'insufficient_funds',
      transfers: [{ from: 'a', amount: '900.00', amount_moved: '0.00' }],
      ...order,
    });
  });

  test('a declined order names its amount, its ledger and all its accounts', async () => {
    const requested = { amount: '50.00', ledger: 'USD', from: ['a', 'b'], to: ['c', 'd'] };
    await expectEvent(send('large', { amount: '900' }), 'transaction.refused', {
      requested: { ...requested, amount: '900.00' },
    });
    await ledger.run({ method: 'UpdateAccounts', request: { accounts: [{ account: 'd', frozen: 'credits' }] } });
    await expectEvent(send('frozen'), 'transaction.refused', { requested, transfers: [{ to: 'd', amount: '5.00' }] });
    const sale = { id: 'sale', group: 'list', debit_account: 'a', credit_account: 'c', amount: '100' };
    const fee = { id: 'fee', group: 'list', debit_account: 'c', credit_account: 'd', amount: '15' };
    await expectEvent(transfers(sale, fee), 'transaction.refused', {
      requested: { ...requested, amount: '100.00', from: ['a', 'c'] },
    });
  });

  test('a payee hears of a declined order, but learns neither its total nor the other payees', async () => {
    const { next_cursor: after } = await ledger.page('latest');
    await ledger.run(send('large', { amount: '900' }));
    const seenBy = async (reader: string, account: string) => {
      const query = { after, pageSize: 9, filter: filterOf({ accounts: [account] }) };
      return (await listEvents(ledger.ledger, query, readerOf(`USD/${reader}`))).events.map(eventJson);
    };
    expect(await seenBy('d', 'd')).toMatchObject([
      { data: { transfers: [], requested: { amount: null, from: ['a', 'b'], to: ['d'] } } },
    ]);
    expect([await seenBy('d', 'c'), await seenBy('bank', 'a')]).toEqual([[], []]);
    await expect(seenBy('d', 'd*')).rejects.toMatchObject({ reason: 'FILTER_INVALID' });
  });

  test('a request with return_balances has those that the reader may read', async () => {
    const { next_cursor: after } = await ledger.page('latest');
    const balances = Object.entries({ a: '80.00', c: '145.00', b: '70.00', d: '105.00' }).map(([account, posted]) => ({
      account,
      ledger: 'USD',
      posted,
      available: posted,
    }));
    await expectEvent(send('order', { return_balances: true }), 'transaction.posted', { balances });
    await ledger.run(
      transfers({ id: 'more', debit_account: 'a', credit_account: 'b', amount: '1', return_balances: true }),
    );
    const { events } = await listEvents(ledger.ledger, { after, pageSize: 9, filter: filterOf({}) }, readerOf('USD/a'));
    expect(events.map((event) => event.balances)).toMatchObject([[balances[0]], [{ account: 'a', posted: '79.00' }]]);
  });

  test('the holds of an order expire in one event, which a forced capture does not change', async () => {
    await ledger.run(send('order', { pending: true, timeout_ms: 60_000 }));
    await ledger.untilIdle();
    const expired = await ledger.eventsOf(() => ledger.expireAfter(120_000));
    expect(expired).toMatchObject([{ type: 'transaction.expired', data: { id: 'order', labels: { order: '7' } } }]);
    await expectEvent(
      { method: 'PostTransaction', request: { id: 'late', transaction: 'order', force: true } },
      'transaction.captured',
      { pending_id: 'order' },
    );
    expect((await ledger.events()).find(({ id }) => id === expired[0]!.id)?.data).toEqual(expired[0]!.data);
  });

  test('labelling a transaction gives an event even if only its last transfer changes', async () => {
    await ledger.submit(...linked('swap', pay('there', 'a', 'c'), pay('back', 'b', 'c')));
    const labelAll = { method: 'LabelTransaction', request: { id: 'swap', labels } };
    await ledger.run(labelAll, { method: 'LabelTransfer', request: { id: 'back', delete_labels: ['order'] } });
    await expectEvent(labelAll, 'transaction.labelled', { id: 'swap', labels: { order: '7' } });
  });

  test.each([
    ['LabelTransfer', 'back'],
    ['LabelTransaction', 'swap'],
  ])('the event of %s includes earlier changes, but no later ones', async (method, id) => {
    const leg = { credit_account: 'c', amount: '1', group: 'swap', labels };
    await ledger.run(
      transfers({ ...leg, id: 'there', debit_account: 'a' }, { ...leg, id: 'back', debit_account: 'b' }),
    );
    const changes = [
      { delete_labels: ['order'] },
      ...['paid', 'sent'].map((key) => ({ labels: [{ key, value: 'yes' }] })),
    ];
    const events = await ledger.eventsOf(() =>
      ledger.run(...changes.map((change) => ({ method, request: { id, ...change } }))),
    );
    expect(events.map(({ data }) => 'labels' in data && data.labels)).toEqual([
      {},
      { paid: 'yes' },
      { paid: 'yes', sent: 'yes' },
    ]);
  });

  test('the newest of overlapping label changes has the current labels, and no event changes later', async () => {
    await ledger.run(send('order'));
    const label = (key: string) =>
      ledger.run({ method: 'LabelTransaction', request: { id: 'order', labels: [{ key, value: 'yes' }] } });
    const events = await ledger.eventsOf(() => Promise.all(['paid', 'packed', 'sent'].map(label)));
    expect(events.at(-1)?.data).toMatchObject({ labels: { order: '7', paid: 'yes', packed: 'yes', sent: 'yes' } });
    for (const key of 'vwxyz') await label(key);
    expect(byId((await ledger.events()).slice(-8, -5))).toEqual(byId(events));
  });

  test('a tip moves more than it releases', async () => {
    const hold = {
      id: 'auth',
      debit_account: 'a',
      credit_account: 'b',
      amount: '10',
      kind: TransferKind.PENDING,
      labels,
    };
    await expectEvent(transfers(hold), 'transfer.held', { id: 'auth', from: 'a', to: 'b', amount_held: '10.00' });
    await expectEvent(
      transfers({ id: 'more', pending_id: 'auth', amount: '15', kind: TransferKind.ADJUST }),
      'transfer.adjusted',
      { amount_held: '5.00' },
    );
    await expectEvent(
      transfers({ id: 'tip', pending_id: 'auth', amount: '18', kind: TransferKind.POST, force: true }),
      'transfer.captured',
      { amount_moved: '18.00', amount_released: '15.00', force: true, labels: { order: '7' } },
    );
  });

  test('a payment that opens its accounts gives their events too, and a page can end between them', async () => {
    await ledger.submit(createLedger('EUR', { autoOpen: true, min: undefined }));
    const { next_cursor } = await ledger.page('latest');
    for (let attempt = 0; attempt < 2; attempt++) await ledger.submit(pay('first', 'g', 'h', '1', 'EUR'));
    const events = await ledger.events(next_cursor, 1);
    expect(events.map(({ type, data }) => `${type} ${'name' in data ? data.name : ''}`).sort()).toEqual([
      'account.opened g',
      'account.opened h',
      'transfer.posted ',
    ]);
    expect(new Set(events.map(({ id }) => id)).size).toBe(3);
  });

  test('accounts and periods have events', async () => {
    await expectEvent(
      { method: 'OpenAccounts', request: { accounts: [{ name: 'f', ledger: 'USD', min_balance: '-5', labels }] } },
      'account.opened',
      { name: 'f', min_balance: '-5.00', labels: { order: '7' } },
    );
    const update = {
      account: 'f',
      frozen: 'debits',
      delete_labels: ['order'],
      spending_limits: { limits: [{ amount: '500', per: 'day' }] },
    };
    await expectEvent({ method: 'UpdateAccounts', request: { accounts: [update] } }, 'account.updated', {
      frozen: 'debits',
      label_change: { deleted: ['order'] },
      spending_limits: [{ amount: '500.00', time_zone: 'UTC' }],
    });
    await expectEvent({ method: 'ClosePeriod', request: { ledger: 'USD', before: 1e15 } }, 'period.closed', {
      ledger: 'USD',
      before: 1e15,
    });
  });
});

test('an event waits for the partitions that have not applied their part yet', async () => {
  await start(4);
  const { next_cursor } = await ledger.page('latest');
  const delivery = ledger.holdBack(3, 'apply_round');
  const written = ledger.submit(...linked('swap', pay('there', 'a', 'c'), pay('back', 'b', 'c')));
  await until(
    'partition 0 has its part',
    () => ledger.groups[0]!.reader.transferById(normaliseId('there')!) !== undefined,
  );
  await expect(ledger.events(next_cursor, 10, 50)).rejects.toMatchObject({ reason: 'NOT_READY' });
  const events = ledger.events(next_cursor);
  delivery.release();
  await written;
  expect(await events).toMatchObject([{ data: { transfers: [{ id: 'there' }, { id: 'back' }] } }]);
});

test('a cursor before the retained log is refused, and a new reader starts with what remains', async () => {
  await start(4);
  const { next_cursor } = await ledger.page('latest');
  await ledger.submit(pay('cut', 'a', 'b'));
  await ledger.untilIdle();
  for (const group of ledger.groups) group.firstOffset = group.reader.nextOffset - Number(group === ledger.groups[0]);
  await expect(ledger.page(next_cursor)).rejects.toMatchObject({ reason: 'OFFSET_NOT_RETAINED' });
  expect(await ledger.events()).toMatchObject([{ data: { id: 'cut', from: 'a', to: 'b', amount_moved: '1.00' } }]);
});

test('the cursor of a consumer is refused if another partition may have lost later events', async () => {
  await start(4);
  const cursor = new EventCursors(ledger.ledger).ofOne({ partition: 0, position: positionOf(1), time: 1 });
  expect(await ledger.events(cursor)).not.toEqual([]);
  ledger.groups[2]!.firstOffset = 1;
  await expect(ledger.page(cursor)).rejects.toMatchObject({ reason: 'OFFSET_NOT_RETAINED' });
});

test('a new reader also gets the events that only a peer retains', async () => {
  await start(1);
  const group = ledger.groups[0]!;
  group.firstOffset = 3;
  const expected = await ledger.events();
  const read = group.readRecords.bind(group);
  group.readRecords = async (...args) => ({ ...(await read(...args)), firstOffset: 9 });
  expect(await ledger.events()).toEqual(expected);
});

test('inherited labels cannot make an event too large for its readers', async () => {
  await start(1);
  const ids = Array.from({ length: 2_250 }, (_, i) => `hold ${i}`);
  const receipt = 'x'.repeat(2_000);
  const hold = {
    debit_account: 'bank',
    credit_account: 'a',
    amount: '1',
    kind: TransferKind.PENDING,
    labels: [{ key: 'receipt', value: receipt }],
  };
  for (let i = 0; i < ids.length; i += 250)
    await ledger.run(transfers(...ids.slice(i, i + 250).map((id) => ({ ...hold, id }))));
  const posts = ids.map((id) => ({ id: `post ${id}`, group: 'all', pending_id: id, kind: TransferKind.POST }));
  const events = await ledger.eventsOf(() => ledger.run(transfers(...posts)));
  expect(events).toMatchObject([
    { data: { abridged: true, labels: { receipt }, transfers: ids.map(() => ({ amount_moved: '1.00' })) } },
  ]);
  expect(JSON.stringify(events).length).toBeLessThan(2_000_000);
});

test.each([1, 4])(
  'with %i partitions, a forced post that names itself as its hold has an event',
  async (partitions) => {
    await start(partitions);
    const parties = { debit_account: 'a', credit_account: 'b', amount: '1' };
    const post = transfers({ ...parties, id: 'x', pending_id: 'x', group: 'g', kind: TransferKind.POST, force: true });
    const refund = { method: 'ReverseTransaction', request: { id: 'refund', transaction: 'g' } };
    for (const call of [post, refund]) expect(await ledger.eventsOf(() => ledger.run(call))).toHaveLength(1);
  },
);
