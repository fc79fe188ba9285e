/** A forced post of a transaction whose holds have had different histories. */
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { Shop } from './shop';

const HOUR_MS = 3_600_000;
const [force, keep_rest, divide] = [true, true, 'in_order'];
const [POSTED, VOIDED] = ['pending_transfer_already_posted', 'pending_transfer_already_voided'];

let shop: Shop;

afterEach(() => shop.finish());

/** Two buyers hold 60 and 40, each for its own seller. The second hold expires later. */
async function hold(partitions: number, rules?: number, ledger = 'L'): Promise<void> {
  shop = await Shop.open(partitions, rules);
  await shop.call('CreateLedgers', { ledgers: [{ code: 'M', scale: 0 }] });
  await shop.openAccounts(['buyer 0', 'seller 0'], { no_min_balance: true });
  await shop.openAccounts(['buyer 1', 'seller 1'], { no_min_balance: true, ledger });
  const holds = ['60', '40'].map((amount, i) => ({
    id: `hold ${i}`,
    debit_account: `buyer ${i}`,
    credit_account: `seller ${i}`,
    amount,
    kind: TransferKind.PENDING,
    timeout_ms: (1 + 10 * i) * HOUR_MS,
  }));
  expect(await shop.pay(holds, 'order')).toBe('ok');
}

const post = (fields: object) => () => shop.follow('Post', 'order', fields);
const voidAll = () => shop.follow('Void', 'order');
const change =
  (i: number, kind: TransferKind, fields = {}, group = '') =>
  () =>
    shop.pay([{ kind, pending_id: `hold ${i}`, ...fields }], group);
const cancel = (i: number, fields = {}, group = '') => change(i, TransferKind.VOID, fields, group);
const after = (hours: number) => () => shop.expireAfter(hours * HOUR_MS).then(() => 'ok');
const [expireFirst, expireAll] = [after(2), after(20)];

async function received(): Promise<number[]> {
  await shop.untilIdle();
  return (await shop.balances('seller 0', 'seller 1')).map((balance) => parseInt(balance));
}

async function take(...steps: (() => Promise<string>)[]): Promise<number[]> {
  for (const step of steps) expect(await step()).toBe('ok');
  return received();
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  describe.each([
    ['a void', [voidAll]],
    ['an expiry', [expireAll]],
  ])('after %s', (_, end) => {
    test.each([
      ['a cancelled hold is not charged', [cancel(1)], [{}], [60, 0]],
      ['nor one that a list has cancelled', [cancel(1, {}, 'list')], [{}], [60, 0]],
      ['nor with an amount', [cancel(1)], [{ amount: '70' }], [70, 0]],
      ['nor by a second clearing', [cancel(1)], [{ amount: '50' }, { amount: '10' }], [60, 0]],
      ['a hold that was posted by its id is not charged', [change(0, TransferKind.POST)], [{ amount: '40' }], [60, 40]],
      ['a hold that expired earlier counts', [expireFirst], [{}], [60, 40]],
      ['an adjustment counts', [change(1, TransferKind.ADJUST, { amount: '20' })], [{ amount: '40' }], [30, 10]],
      ['the order continues', [post({ amount: '50', keep_rest, divide })], [{ amount: '50', divide }], [60, 40]],
      [
        'the first payer is not charged again',
        [],
        [
          { amount: '60', divide },
          { amount: '40', divide },
        ],
        [60, 40],
      ],
      [
        'late parts use up the payers in order',
        [],
        ['30', '20', '50'].map((amount) => ({ amount, keep_rest, divide })),
        [60, 40],
      ],
      [
        'an excess ignores the rounding of a void',
        [() => shop.follow('Void', 'order', { amount: '99' })],
        [{ amount: '100' }],
        [60, 40],
      ],
      ['an excess is divided like the whole', [post({ amount: '99', keep_rest })], [{ amount: '21' }], [72, 48]],
    ])('%s', async (__, before, posts, expected) => {
      await hold(partitions);
      expect(await take(...before, ...end, ...posts.map((fields) => post({ force, ...fields })))).toEqual(expected);
    });

    test.each([
      ['in full', [{}], ['40'], [60, 40]],
      ['for less', [{ amount: '50' }], ['40'], [50, 40]],
      ['twice', [{ amount: '50' }, { amount: '10' }], ['40'], [60, 40]],
      ['in parts', [{ amount: '50', keep_rest }, { amount: '5' }, { amount: '1', keep_rest }], ['40'], [56, 40]],
      ['before an excess', [{}], ['50'], [60, 50]],
      ['before a clearing and a tip', [{}], ['40', '10'], [66, 44]],
    ])('a hold that is posted by its id %s pays as if it had been open', async (__, own, amounts, expected) => {
      const ownPosts = own.map((fields) => change(0, TransferKind.POST, { force, ...fields }));
      const clearings = amounts.map((amount) => post({ force, amount }));
      await hold(partitions);
      expect(await take(...end, ...ownPosts, ...clearings)).toEqual(expected);
      await shop.finish();
      await hold(partitions);
      expect(await take(...ownPosts, ...end, ...clearings)).toEqual(expected);
    });
  });

  test.each([
    ['all holds were voided one by one', [cancel(0), cancel(1), post({ force })], [60, 40]],
    [
      'voids have used up all holds',
      [cancel(0, { amount: '60', keep_rest }), cancel(1, { amount: '40', keep_rest }), post({ force })],
      [60, 40],
    ],
    [
      'one hold has expired',
      [expireFirst, post({ force, amount: '10', keep_rest }), post({ force, amount: '90' })],
      [60, 40],
    ],
    [
      'one hold was cleared late',
      [expireFirst, change(0, TransferKind.POST, { force, amount: '50' }), post({ force })],
      [50, 40],
    ],
    ['a cancelled hold pays no tip', [cancel(1), post({}), post({ force, amount: '10' })], [70, 0]],
    [
      'a hold that the final post released takes part',
      [post({ amount: '20', divide }), post({ force, amount: '10' })],
      [26, 4],
    ],
    ['only a rounding remainder is open', [post({ amount: '99', keep_rest }), post({ force, amount: '21' })], [72, 48]],
  ])('%s', async (_, steps, expected) => {
    await hold(partitions);
    expect(await take(...steps)).toEqual(expected);
  });

  describe.each([false, true])('if a void of one hold names all that is left: %s', (hasAmount) => {
    const all = (i: number, amount: string) => cancel(i, hasAmount ? { amount, keep_rest } : {});
    const clear = (amount: string, fields = {}) => post({ force, amount, ...fields });

    test.each([
      ['it pays no tip', [all(0, '60'), post({}), clear('30')], [0, 70]],
      ['nor as the last payer', [all(1, '40'), post({}), clear('30', { divide })], [90, 0]],
      [
        'nor after a capture',
        [change(0, TransferKind.POST, { amount: '20', keep_rest }), all(0, '40'), clear('70')],
        [20, 70],
      ],
      [
        'it is no rounding error',
        [all(0, '60'), cancel(1, { amount: '39', keep_rest }), expireAll, clear('100')],
        [0, 100],
      ],
      ['it counts once all are voided', [all(0, '60'), cancel(1), post({ force })], [60, 40]],
      [
        'it is cleared once',
        [all(0, '60'), all(1, '40'), change(0, TransferKind.POST, { force }), clear('40')],
        [60, 40],
      ],
      [
        'it counts if nothing else was left',
        [() => shop.follow('Void', 'order', { amount: '40', divide }), all(0, '60'), clear('30')],
        [30, 0],
      ],
    ])('%s', async (_, steps, expected) => {
      await hold(partitions);
      expect(await take(...steps)).toEqual(expected);
    });
  });

  test.each([
    ['PostTransaction', { id: 'try', transaction: 'order', force, dry_run: true }],
    [
      'DryRun',
      { transfers: [0, 1].map((i) => ({ id: `try ${i}`, kind: TransferKind.POST, pending_id: `hold ${i}`, force })) },
    ],
  ])('a dry run with %s waits until an expiry has reached the payee', async (method, request) => {
    await hold(partitions);
    await expireAll();
    const answer = await shop.call(method, request);
    expect(await received()).toEqual([0, 0]);
    expect(JSON.stringify(answer)).toContain('"posted":"60"');
  });

  test('nothing is left once all but a cancelled hold is captured', async () => {
    await hold(partitions);
    await take(cancel(1), post({ amount: '60', keep_rest }));
    expect(await post({ force })()).toBe(POSTED);
    expect(await take(post({ force, amount: '5' }))).toEqual([65, 0]);
  });

  test.each([
    [7, 'ok', [60, 40]],
    [6, VOIDED, [0, 0]],
  ])('an exchange that ended under rules version %i never moves only one side', async (rules, result, expected) => {
    await hold(partitions, rules, 'M');
    await take(expireFirst, voidAll);
    if (rules < 7) shop.upgrade(7);
    expect([await post({ force })(), await received()]).toEqual([result, expected]);
  });

  test('a post in the transaction of its hold counts once', async () => {
    await hold(partitions);
    const held = {
      id: 'own',
      debit_account: 'mint',
      credit_account: 'seller 0',
      amount: '50',
      kind: TransferKind.PENDING,
    };
    await shop.pay([held, { kind: TransferKind.POST, pending_id: 'own', amount: '20' }], 'both');
    const posted = JSON.stringify(await shop.call('GetTransaction', { id: 'both' })).match(/"posted":"\d+"/g);
    expect(new Set(posted)).toEqual(new Set(['"posted":"20"']));
  });
});
