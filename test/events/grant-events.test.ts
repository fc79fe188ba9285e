/** The events of grants, `up_to` and refunds in one currency, and what each reader learns from them. */
import { EventSchema } from '../../src/api/http/event-schema';
import { eventJson } from '../../src/proto/event-json';
import { type EventMessage } from '../../src/service/events/event-content';
import { sizeOf } from '../../src/service/events/event-size';
import { listEvents } from '../../src/service/events/list-events';
import { storedId, StoredRows } from '../../src/service/events/stored-rows';
import { typedEventOf } from '../../src/webhooks/webhook-event';
import { createLedger, linked, openAccount } from '../ledger/ledger-under-test';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import { listed, sendRequest } from '../ledger/money-flows/send-texts';
import { pay } from '../partitions/funded-partitions';
import { type Call } from '../support/service-calls';
import { EventLedger, filterOf, readerOf } from './event-ledger';

const [OWNER, MAY, JUNE] = ['{c7}', '{c7}:may', '{c7}:june'];
const FAR = Date.UTC(2099, 0, 1) * 1000;

let ledger: EventLedger;

function opening(name: string, terms: object): Call {
  return { method: 'OpenAccounts', request: { accounts: [{ name, ledger: 'USD', grant: { of: OWNER, ...terms } }] } };
}

function usage(id: string, amount: string, more: object = {}): Call {
  const [from, to] = [[{ account: OWNER, grants: true }], [{ account: 'used' }]];
  return { method: 'Send', request: { id, amount, from, to, return_balances: true, ...more } };
}

/** Makes a call twice, and returns a way to read its one event with permission for some accounts, or else for all. */
async function eventOf(call: Call): Promise<(...names: string[]) => Promise<any>> {
  const { next_cursor: after } = await ledger.page('latest');
  const events = await ledger.eventsOf(() => ledger.run(call, call));
  expect(events).toEqual([EventSchema.parse(events[0])]);
  return async (...names) => {
    const reader = readerOf(...names.map((name) => `USD/${name}`));
    const page = await listEvents(ledger.otherNode(), { after, pageSize: 9, filter: filterOf({}) }, reader);
    return page.events.map(eventJson)[0]?.data;
  };
}

const halves = (...names: string[]) => names.map((account) => ({ account, share: '50%' }));
const ownersItem = (data: any) => data.balances.find(({ account }) => account === OWNER);

afterEach(() => ledger.finish());

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeEach(async () => {
    ledger = new EventLedger({ partitions, hasKeys: true });
    await ledger.submit(createLedger('USD'), createLedger('EUR'));
    await ledger.submit(openAccount('bank', { min: 'none' }), openAccount(OWNER), openAccount('used'));
    await ledger.run(opening(MAY, { priority: 10 }), opening(JUNE, { expires_at: FAR }));
    await ledger.submit(...[OWNER, MAY, JUNE].map((to) => pay(`fund ${to}`, 'bank', to, '100')));
  });

  test('the opening of a grant has its terms, and that of another account has none', async () => {
    const opened = (await ledger.events()).flatMap(({ data }) => ('name' in data ? [[data.name, data.grant]] : []));
    expect(Object.fromEntries(opened)).toEqual({
      [MAY]: { of: OWNER, expires_at: null, priority: 10 },
      [JUNE]: { of: OWNER, expires_at: FAR, priority: 50 },
    });
  });

  test('spendable is that directly after the send, for a reader of the owner and all its grants', async () => {
    const seenBy = await eventOf(usage('first', '30'));
    await ledger.run(usage('second', '200'), opening('{c7}:july', {}));
    const balance = { account: OWNER, ledger: 'USD', posted: '100.00', available: '100.00' };
    for (const names of [[], [OWNER, MAY, JUNE]])
      expect(ownersItem(await seenBy(...names))).toEqual({ ...balance, spendable: '270.00' });
    expect(ownersItem(await seenBy(OWNER, MAY))).toStrictEqual(balance);
    expect((await seenBy(MAY, JUNE, 'used')).balances.map(({ account }) => account)).toEqual([MAY, 'used']);
    expect(JSON.stringify(await seenBy(OWNER, MAY))).not.toContain('june');
  });

  test.each(['0', '1'])('an earlier source of another partition that pays %s does not hide spendable', async (max) => {
    const from = [
      { account: 'bank', max },
      { account: OWNER, grants: true },
    ];
    const seenBy = await eventOf(usage('shared', '10', { from }));
    expect(ownersItem(await seenBy())).toMatchObject({ spendable: `29${max}.00` });
  });

  test('a send has spendable only if it asks for balances, also if it moves nothing', async () => {
    expect(await (await eventOf(usage('quiet', '1', { return_balances: false })))()).not.toHaveProperty('balances');
    expect(ownersItem(await (await eventOf(usage('rest', 'all')))())).toMatchObject({ spendable: '0.00' });
    const empty = await (await eventOf(usage('nothing', 'all')))();
    expect(empty).toMatchObject({ result: 'ok', transfers: [], balances: [{ account: OWNER, spendable: '0.00' }] });
  });

  test('a webhook keeps the sends of an owner in order, whichever grants have paid', async () => {
    const { next_cursor: after } = await ledger.page('latest');
    await ledger.eventsOf(() => ledger.run(usage('may', '100'), usage('june', '1')));
    expect((await ledger.page(after)).events.map((event) => typedEventOf(event, 0).payers)).toEqual([
      [MAY, OWNER],
      [JUNE, OWNER],
    ]);
  });

  test('a declined send names only the owner, and its total needs permission for the grants too', async () => {
    const seenBy = await eventOf(usage('large', '301'));
    const requested = { amount: '301.00', ledger: 'USD', from: [OWNER], to: ['used'] };
    for (const names of [[], [OWNER, MAY, JUNE]])
      expect(await seenBy(...names)).toMatchObject({ requested, transfers: [{ from: OWNER, amount: '301.00' }] });
    expect(await seenBy(OWNER, MAY)).toMatchObject({ requested: { amount: null }, transfers: [{ amount: '0.00' }] });
  });

  test('the total of a declined send needs permission for each named source and each grant', async () => {
    const from = [{ account: 'used' }, { account: OWNER, grants: true }];
    const fromTwo = await eventOf(usage('from two', '301', { from, to: [{ account: 'bank' }] }));
    expect(await fromTwo(OWNER, MAY, JUNE)).toMatchObject({ requested: { amount: null } });
    const toTwo = await eventOf(usage('to two', '302', { to: halves('used', 'bank') }));
    for (const grant of [MAY, JUNE]) expect(await toTwo(OWNER, grant)).toMatchObject({ requested: { amount: null } });
  });

  test('a payer sees the amount of its declined transfer, although it may not read the rest of the transaction', async () => {
    const transfers = [
      { id: 'other', group: 'both', debit_account: 'bank', credit_account: 'used', amount: '1' },
      { id: 'own', group: 'both', debit_account: OWNER, credit_account: 'used', amount: '101' },
    ];
    const seenBy = await eventOf({ method: 'CreateTransfers', request: { transfers } });
    expect(await seenBy(OWNER)).toMatchObject({ transfers: [{ id: 'own', amount: '101.00' }] });
  });

  test('a declined send whose record names no ledger has that of its payer', async () => {
    const request = listed(sendRequest('job', `301: ${OWNER} grants → used`, { ledger: '' }), ledger.ledger.reader);
    const [event] = await ledger.eventsOf(() => ledger.submit(...recordsOf(request)));
    expect(event!.data).toMatchObject({ requested: { amount: '301.00', ledger: 'USD' } });
  });

  test('a transfer has balances without spendable, and a change of labels has no balances', async () => {
    const transfers = [{ id: 'one', debit_account: OWNER, credit_account: 'used', amount: '1', return_balances: true }];
    const single = await (await eventOf({ method: 'CreateTransfers', request: { transfers } }))();
    expect(ownersItem(single)).toStrictEqual({ account: OWNER, ledger: 'USD', posted: '99.00', available: '99.00' });
    await ledger.run(usage('job', '1'));
    const request = { id: 'job', labels: [{ key: 'state', value: 'done' }] };
    const [labelled] = await ledger.eventsOf(() => ledger.run({ method: 'LabelTransaction', request }));
    expect(labelled!.data).not.toHaveProperty('balances');
  });

  test('the names of the grants count towards the size of an event, which stays in memory with them', async () => {
    const { next_cursor: after } = await ledger.page('latest');
    await ledger.eventsOf(() => ledger.run(usage('paid', '1')));
    const [paid] = (await ledger.page(after)).events as EventMessage[];
    const attempt = { from: ['a'], to: ['b', 'c'], grants: ['d', 'e', 'f', 'g'] };
    const refusal = { attempts: [attempt, attempt] } as any;
    const plain = { ...paid!, countedGrants: undefined };
    expect([paid!, { ...plain, refusal }].map((event) => sizeOf(event) - sizeOf(plain))).toEqual([2 * 150, 14 * 150]);
  });

  test("a send's grants are not taken from a replica that lacks the newest record of the page", async () => {
    const partition = ledger.ledger.partitionOf(OWNER);
    const { nextOffset } = ledger.ledger.readerOf(partition);
    const awaitedFor = (lastOffset: number): number[] => {
      const rows = new StoredRows(ledger.ledger, partition, lastOffset, new Set());
      rows.grantsOfSend(storedId('job'));
      return [...rows.awaited];
    };
    expect([nextOffset - 1, nextOffset].map(awaitedFor)).toEqual([[], [partition]]);
  });

  test('a send with up_to has the amounts that it has moved', async () => {
    const request = { id: 'refill', amount: 'all', from: [{ account: 'bank' }], to: [{ account: MAY, up_to: '130' }] };
    expect(await (await eventOf({ method: 'Send', request }))()).toMatchObject({
      transfers: [{ from: 'bank', to: MAY, amount_moved: '30.00' }],
    });
  });

  test('a refund in one currency has its amounts in all currencies', async () => {
    await ledger.submit(openAccount('fx', { min: 'none', ledger: 'EUR' }), openAccount('euros', { ledger: 'EUR' }));
    await ledger.submit(...linked('exchange', pay('in', OWNER, 'bank', '10'), pay('out', 'fx', 'euros', '9')));
    const request = { id: 'back', transaction: 'exchange', amount: '4.5', ledger: 'EUR' };
    const { reverses, transfers } = await (await eventOf({ method: 'ReverseTransaction', request }))();
    expect([reverses, ...transfers.map((leg) => `${leg.amount_moved} ${leg.ledger}`).sort()]).toEqual([
      'exchange',
      '4.50 EUR',
      '5.00 USD',
    ]);
  });
});
