/** The events of grants, `up_to` and refunds in one currency, and what each reader learns from them. */
import { EventSchema } from '../../src/api/http/event-schema';
import { eventJson } from '../../src/proto/event-json';
import { listEvents } from '../../src/service/events/list-events';
import { typedEventOf } from '../../src/webhooks/webhook-event';
import { createLedger, linked, openAccount } from '../ledger/ledger-under-test';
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
    expect(ownersItem(await seenBy(OWNER, MAY))).toEqual(balance);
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
