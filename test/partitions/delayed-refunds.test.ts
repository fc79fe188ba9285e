/** The refund of one transfer releases the holds that delay its money (docs/rules-of-money.md, "Refunds of money on hold"). */
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { resultsOf } from '../support/service-calls';
import { Shop } from './shop';

const DAY_MS = 86_400_000;

let shop: Shop;

const delay = (id: string, amount: string, days: number) => ({
  id,
  debit_account: 'seller',
  credit_account: 'mint',
  amount,
  kind: TransferKind.PENDING,
  timeout_ms: days * DAY_MS,
  force: true,
});
const SALE = [
  { id: 'net', debit_account: 'mint', credit_account: 'seller', amount: '90' },
  { id: 'fee', debit_account: 'mint', credit_account: 'fees', amount: '10' },
  delay('week', '81', 7),
  delay('reserve', '9', 90),
].map((one) => ({ ...one, group: 'sale' }));

const refund = (fields: object = {}) => ({ id: 'refund', reverses: 'net', ...fields });
/** Posted, outgoing holds and incoming holds. */
const seller = async (): Promise<string> => (await shop.balances('seller'))[0]!;

async function open(partitions: number, rules?: number): Promise<void> {
  shop = await Shop.open(partitions, rules);
  await shop.openAccounts(['seller', 'fees']);
}

afterEach(() => shop.finish());

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeEach(async () => {
    await open(partitions);
    expect(await shop.pay(SALE, 'sale')).toBe('ok');
  });

  test.each([{}, { force: true }, { amount: '90' }])(
    'a whole refund with %j leaves nothing on hold',
    async (fields) => {
      const first = await shop.call('CreateTransfers', { transfers: [refund(fields)] });
      expect(resultsOf(first)).toMatchObject([{ result: 'ok', replayed: false }]);
      expect(await shop.balances('seller', 'fees')).toEqual(['0/0/0', '10/0/0']);
      const again = await shop.call('CreateTransfers', { transfers: [refund(fields)] });
      expect(resultsOf(again)).toMatchObject([
        { result: 'ok', replayed: true, timestamp: resultsOf(first)[0]!.timestamp },
      ]);
      expect(await seller()).toBe('0/0/0');
    },
  );

  test('partial refunds release what they return, and never more than was paid', async () => {
    expect(await shop.pay([refund({ amount: '36' })])).toBe('ok');
    expect(await seller()).toBe('54/54/0');
    expect(await shop.pay([refund({ amount: '36' })])).toBe('ok');
    expect(await shop.pay([refund({ amount: '35' })])).toBe('exists_with_different_amount');
    expect(await shop.pay([refund({ id: 'all' })])).toBe('reversed_transfer_amount_exceeded');
    expect(await shop.pay([refund({ id: 'more', amount: '50' })])).toBe('ok');
    expect(await seller()).toBe('4/4/0');
    expect(await shop.follow('Reverse', 'sale')).toBe('ok');
    expect(await shop.balances('seller', 'fees')).toEqual(['0/0/0', '0/0/0']);
  });

  test('concurrent attempts at one refund pay once', async () => {
    const attempts = [1, 2, 3].map(() => shop.pay([refund({ amount: '85' })]));
    expect(await Promise.all(attempts)).toEqual(['ok', 'ok', 'ok']);
    expect(await seller()).toBe('5/5/0');
  });

  test('a refund that races with a payment for its id is compared with that payment', async () => {
    const payment = { id: 'refund', debit_account: 'mint', credit_account: 'fees', amount: '1' };
    const results = await Promise.all([shop.pay([payment]), shop.pay([refund()])]);
    expect(results.toSorted()).toEqual(['exists_with_different_reverses', 'ok']);
  });

  test('a dry run, a refused refund and the refund of the fee release nothing', async () => {
    const { transfers } = await shop.call('DryRun', { transfers: [refund()] });
    expect(resultsOf({ results: transfers })).toMatchObject([{ result: 'ok' }]);
    expect(await shop.pay([refund({ conditions: [{ account: 'seller', posted_gte: '1' }] })])).toBe('condition_failed');
    expect(await shop.pay([refund({ id: 'other', reverses: 'fee' })])).toBe('ok');
    expect(await seller()).toBe('90/90/0');
  });

  test('a batch can make a sale, refund it and go on', async () => {
    const sale = SALE.map((one) => ({ ...one, id: `${one.id} 2`, group: 'sale 2' }));
    const gift = { id: 'gift', debit_account: 'mint', credit_account: 'seller', amount: '7' };
    const payout = { id: 'payout', debit_account: 'seller', credit_account: 'mint', amount: '7' };
    const transfers = [refund(), ...sale, refund({ id: 'refund 2', reverses: 'net 2' }), gift, payout];
    const answer = await shop.call('CreateTransfers', { transfers });
    expect(resultsOf(answer).map(({ result }) => result)).toEqual(transfers.map(() => 'ok'));
    expect(await seller()).toBe('0/0/0');
  });

  /** Writes a second sale after the node has planned the refund, and before it writes that. */
  async function overtakenBySale(transfers: object[], group?: string, delays = true): Promise<string> {
    const sale = SALE.slice(0, delays ? 4 : 2).map((one) => ({ ...one, id: `${one.id} 2`, group: 'sale 2' }));
    const checkGrowth = shop.ledger.checkGrowth.bind(shop.ledger);
    jest.spyOn(shop.ledger, 'checkGrowth').mockImplementationOnce(async (...parameters) => {
      expect(await shop.pay(sale)).toBe('ok');
      return checkGrowth(...parameters);
    });
    return shop.pay(transfers, group);
  }

  test.each([{}, { force: true }])(
    'a refund with %j releases the holds of a sale that has overtaken it',
    async (fields) => {
      const early = refund({ reverses: 'net 2', ...fields });
      expect(await overtakenBySale([early])).toBe('ok');
      expect(await seller()).toBe('90/90/0');
      expect([await shop.pay([early]), await seller()]).toEqual(['ok', '90/90/0']);
    },
  );

  test.each([
    [[], 'reverses_invalid', '180/180/0'],
    [['week 2', 'reserve 2'], 'ok', '90/90/0'],
  ])('a transaction that voids %j of a sale that has overtaken it is %s', async (holds, result, balance) => {
    const voids = holds.slice(0, 1).map((id) => ({ kind: TransferKind.VOID, pending_id: id }));
    const rest = holds.slice(1).map((id) => ({ kind: TransferKind.VOID, pending_id: id }));
    const transfers = [...voids, refund({ reverses: 'net 2', force: true }), ...rest];
    expect([await overtakenBySale(transfers, 'back'), await seller()]).toEqual([result, balance]);
  });

  test('an overtaken refund without a delay passes once, and one without a sale keeps its id free', async () => {
    const early = { id: 'early', reverses: 'fee 2' };
    expect(await shop.pay([early], 'back')).toBe('reversed_transfer_not_found');
    expect([await overtakenBySale([early], 'back', false), await shop.pay([early], 'back')]).toEqual(['ok', 'ok']);
    expect(await shop.balances('fees')).toEqual(['10/0/0']);
  });

  test('a transaction has to release the hold itself', async () => {
    expect(await shop.pay([refund({ amount: '81', force: true })], 'back')).toBe('reverses_invalid');
    const release = { kind: TransferKind.VOID, pending_id: 'week' };
    const transfers = [{ ...release, id: 'release' }, refund({ force: true })].map((one) => ({
      ...one,
      group: 'back',
    }));
    expect(resultsOf(await shop.call('CreateTransfers', { transfers }))[1]).toMatchObject({
      result: 'reverses_invalid',
    });
    expect(await shop.pay([release, refund({ amount: '81' })], 'back')).toBe('ok');
    expect(await seller()).toBe('9/9/0');
  });

  test('a copied refund leaves the releases to the rows of its source', async () => {
    expect(await shop.pay([refund({ force: true, whole_transaction: true })])).toBe('ok');
    expect(await seller()).toBe('0/90/0');
  });
});

test('a refund of rules version 9 released nothing, and its retry does not either', async () => {
  await open(4, 9);
  await shop.pay(SALE, 'sale');
  expect(await shop.pay([refund({ amount: '40', force: true })])).toBe('ok');
  shop.upgrade(10);
  expect(await shop.pay([refund({ amount: '40', force: true })])).toBe('ok');
  expect(await seller()).toBe('50/90/0');
});
