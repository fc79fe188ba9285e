/** The client of 0.7.0 settled with several requests. The server must repeat or finish those, and never charge a job twice. */
import { formatId } from '../../src/ledger/commands/identifiers';
import { settlementIdOf } from '../../src/ledger/commands/settlement-ids';
import { recordingOfRules8, upgradedShop } from '../old-data/rules-8';
import { type Answer } from '../support/service-calls';
import { type Shop } from './shop';

let shop: Shop;

/**
 * Each recorded job has reserved up to 100 from a customer with a grant of 60 and 500 of its own.
 * @param step how far the old client came
 */
function jobOf(step: 'settled' | 'refunded' | 'posted' | 'refused', kind: string, cost = '150') {
  const id = `${step}-${kind}-${cost}`;
  const [owner, seller, platform] = [`{${id}-owner}`, `{${id}-seller}`, `{${id}-platform}`];
  const shares = [
    { account: seller, share: '70%' },
    { account: platform, share: 'remaining' },
  ];
  const parties = { from: [{ account: owner, grants: true }], to: kind === 'shares' ? shares : [{ account: seller }] };
  const request = { reservation: id, cost, labels: [{ key: 'team', value: 'a' }], ...(kind !== 'hold' && parties) };
  const settle = async (fields: object = {}) => {
    const { result, posted, sent, transactions } = await shop.call('Settle', { ...request, ...fields });
    return { ...result, posted, sent, ids: transactions.map((one: Answer) => one.id) };
  };
  const charged = async (): Promise<number> =>
    (await shop.balances(seller, platform)).reduce((sum, balance) => sum + parseInt(balance), 0);
  return { id, seller, settle, charged };
}

describe.each([1, 4])('with %i partitions, the client of 0.7.0', (partitions) => {
  const recording = recordingOfRules8('settlements', partitions);

  beforeAll(() => void (shop = upgradedShop(recording)));
  afterAll(() => shop.finish());

  test.each(['send', 'shares', 'hold', 'expired', 'empty'])(
    'has settled, and the server repeats its answer: %s',
    async (kind) => {
      for (const cost of ['0', '70', '150']) {
        const { id, settle, charged } = jobOf('settled', kind, cost);
        expect(await settle()).toMatchObject({ ...recording.answers![id], result: 'ok', replayed: true });
        expect((await settle({ cost: '170' })).result).toMatch(/^exists_with/);
        expect(await charged()).toBe(Number(cost));
      }
    },
  );

  test.each(['send', 'shares', 'hold'])('has posted, and the server charges the rest once: %s', async (kind) => {
    const { settle, charged } = jobOf('posted', kind);
    expect((await settle({ cost: '170' })).result).toMatch(/^exists_with_different_/);
    const parts = { result: 'ok', posted: '100', sent: '50' };
    expect(await Promise.all([settle(), settle()])).toMatchObject([parts, parts]);
    expect(await settle()).toMatchObject({ ...parts, replayed: true });
    expect(await charged()).toBe(150);
  });

  test.each(['send', 'expired'])('was refused for a closed payee, and the server pays once: %s', async (kind) => {
    const { seller, settle, charged } = jobOf('refused', kind);
    expect((await settle()).result).toBe('credit_account_closed');
    await shop.call('UpdateAccounts', { accounts: [{ account: seller, closed: false }] });
    expect(await settle()).toMatchObject({ result: 'ok', replayed: false });
    expect(await settle()).toMatchObject({ result: 'ok', replayed: true });
    expect(await charged()).toBe(150);
  });

  test.each(['shares', 'expired'])(
    'has settled with a send, and a refund of the reservation returns the whole cost: %s',
    async (kind) => {
      const { id, charged } = jobOf('refunded', kind);
      expect([await charged(), await shop.follow('Reverse', id), await charged()]).toEqual([150, 'ok', 0]);
    },
  );

  test('has settled an empty send of rules version 8, which names no payer, so only the settlement is refunded', async () => {
    const { id, charged } = jobOf('refunded', 'empty');
    expect(await shop.follow('Reverse', id)).toBe('reversed_transfer_not_posted');
    expect([await shop.follow('Reverse', recording.answers![id]!.ids[0]!), await charged()]).toEqual(['ok', 0]);
  });

  test('has settled an empty send of later rules, and a refund of the reservation returns the whole cost', async () => {
    await shop.openAccounts(['buyer', 'seller']);
    const parties = { from: [{ account: 'buyer' }], to: [{ account: 'seller' }] };
    await shop.call('Send', { id: 'job', amount: 'all', ...parties, pending: true });
    const id = formatId(settlementIdOf({ kind: 'text', text: 'job' }));
    const labels = Object.entries({ settled_cost: '150', settles: 'job' }).map(([key, value]) => ({ key, value }));
    expect((await shop.call('Send', { id, amount: '150', ...parties, force: true, labels })).result.result).toBe('ok');
    expect([await shop.follow('Reverse', 'job'), ...(await shop.balances('seller'))]).toEqual(['ok', '0/0/0']);
  });
});
