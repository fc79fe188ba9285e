/** What events say about each way of naming an account, and which accounts order them in a webhook. */
import { eventOf, typedEventOf } from '../../src/webhooks/webhook-event';
import {
  createLedger,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
  update,
} from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { pay } from '../partitions/funded-partitions';
import { EventLedger } from './event-ledger';

describe.each([1, 4])('with %i partitions', (partitions) => {
  let ledger: EventLedger;

  beforeEach(async () => {
    ledger = new EventLedger(partitions);
    await ledger.submit(createLedger('USD'), createLedger('EUR'));
    await ledger.submit(openAccount('poor'), ...[...'abcd'].map((name) => openAccount(name, { min: 'none' })));
    await ledger.submit(...[...'ef'].map((name) => openAccount(name, { ledger: 'EUR' })));
    await ledger.submit(pending({ id: 'held', from: 'c', to: 'd', amount: '2' }));
  });
  afterEach(() => ledger.finish());

  test('a refused transaction lists the accounts that it names, and has a total only if it names all', async () => {
    const [c, d] = await ledger.read((reader) => [...'cd'].map((name) => reader.account(name)!.handle));
    const requestedWith = async (id: string, member: ReturnType<typeof pay>): Promise<unknown> =>
      (await ledger.eventsOf(() => ledger.submit(...linked(id, pay(`${id} 1`, 'poor', 'b'), member)))).map(
        ({ data }) => 'requested' in data && data.requested,
      );
    for (const from of ['c', c!, undefined])
      for (const into of ['d', d!, undefined]) {
        const id = `${from} ${into}`;
        const member = post({
          id: `${id} 2`,
          to: 'held',
          amount: '2',
          ledger: 'USD',
          ...(from && { from }),
          ...(into && { payee: into }),
        });
        expect(await requestedWith(id, member)).toStrictEqual([
          {
            amount: from && into ? '3.00' : null,
            ledger: 'USD',
            from: from ? ['poor', 'c'] : ['poor'],
            to: into ? ['b', 'd'] : ['b'],
          },
        ]);
      }
    expect(await requestedWith('minor', transfer({ id: 'minor 2', from: 'b', to: 'd', amount: 150n }))).toMatchObject([
      { amount: '1.50' },
    ]);
    expect(await requestedWith('exchange', pay('exchange 2', 'e', 'f'))).toMatchObject([
      { amount: null, ledger: null },
    ]);
  });

  test('a refused transaction lists the accounts of the refund that failed, although it does not name them', async () => {
    await ledger.submit(transfer({ id: 'sale', from: 'c', to: 'poor', amount: '5' }));
    await ledger.submit(pay('spent', 'poor', 'd'));
    const commands = linked('order', pay('order 1', 'a', 'b'), reversal({ id: 'order 2', to: 'sale', amount: '5' }));
    expect(await ledger.eventsOf(() => ledger.submit(...commands))).toMatchObject([
      { data: { requested: { amount: '6.00', ledger: 'USD', from: ['a', 'poor'], to: ['b', 'c'] } } },
    ]);
  });

  test('a refused transaction has an event even if its ledgers and accounts are unknown', async () => {
    for (const from of ['b', 'unknown', 999])
      for (const code of ['', 'USD', 'NONE'])
        for (const amount of ['1', 100n]) {
          const id = `${from} ${code} ${amount}`;
          const commands = linked(
            id,
            pay(`${id} 1`, 'poor', 'b'),
            transfer({ id: `${id} 2`, from, to: 'd', amount, ledger: code }),
          );
          const isKnown = code === 'USD' || (code === '' && from === 'b');
          expect(await ledger.eventsOf(() => ledger.submit(...commands))).toMatchObject([
            { data: { id, requested: { ledger: isKnown ? 'USD' : null } } },
          ]);
        }
  });

  test('a webhook orders a request by its payers, and a refund also by the payer of the original', async () => {
    for (const [commands, ...payers] of [
      [[pay('paid', 'a', 'b')], 'a'],
      [[pay('refused', 'poor', 'b')], 'poor'],
      [[post({ id: 'post', to: 'held' })], 'c'],
      [[reversal({ id: 'back', to: 'paid' })], 'a', 'b'],
      [linked('order', pay('1', 'a', 'b'), reversal({ id: '2', to: 'post' })), 'a', 'c', 'd'],
      [linked('declined', pay('3', 'a', 'b'), pay('4', 'poor', 'b')), 'a', 'poor'],
      [recordsOf(sendOf('d', 'a', '1')), 'd'],
      [[openAccount('new')], 'new'],
      [[update('new', { closed: true })], 'new'],
    ] as const) {
      const [{ next_cursor }, log] = [await ledger.page('latest'), ledger.groups[0]!];
      const from = log.reader.nextOffset;
      await ledger.submit(...commands);
      await ledger.untilIdle();
      expect((await ledger.page(next_cursor)).events.map((event) => typedEventOf(event, 0).payers.toSorted())).toEqual([
        payers,
      ]);
      // With several partitions, the records also include the steps of the payees.
      if (partitions > 1) continue;
      const { records } = await log.readRecords(from, 1 << 20, 60_000);
      const events = await Promise.all(records.map((record) => eventOf(ledger.ledger, 0, record)));
      expect([...new Set(events.flatMap((event) => event?.payers ?? []))].sort()).toEqual(payers);
    }
  });
});
