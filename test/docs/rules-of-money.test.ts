/** Runs the tables of docs/rules-of-money.md and of the two pages in docs/internals that continue it. */
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { Shop } from '../partitions/shop';
import { tablesUnder } from './documents';

const HOUR_MS = 3_600_000;
const REQUEST =
  /^(capture|post|force|void|adjust) `(order|wallet|card)`(?: (\d+)| (\d+%))?(?: with `(keep_rest|in_order)`)?$/;
const KINDS: Record<string, number> = {
  capture: TransferKind.POST,
  post: TransferKind.POST,
  force: TransferKind.POST,
  void: TransferKind.VOID,
  adjust: TransferKind.ADJUST,
};
const HOURS_UNTIL: Record<string, number> = { '`card` expires': 2, '`order` expires': 20 };

function hold(id: string, debit_account: string, credit_account: string, amount: string, hours = 10): object {
  return { id, debit_account, credit_account, amount, kind: TransferKind.PENDING, timeout_ms: hours * HOUR_MS };
}

let shop: Shop;

/** @param suffix makes the ids of one row unique */
async function perform(step: string, suffix: string): Promise<string> {
  if (step === 'none') return 'ok';
  if (step in HOURS_UNTIL) return (await shop.expireAfter(HOURS_UNTIL[step]! * HOUR_MS)) > 0 ? 'ok' : 'no expiry';
  const [, verb, target, amount, share, option] = REQUEST.exec(step) ?? [];
  if (verb === undefined) throw new Error(`The test cannot read "${step}". Write it like the other rows of the table.`);
  const fields = {
    ...(amount && { amount }),
    ...(share && { share }),
    ...(verb === 'force' && { force: true }),
    ...(option === 'keep_rest' && { keep_rest: true }),
    ...(option === 'in_order' && { divide: option }),
  };
  if (target === 'order') return shop.follow(verb === 'void' ? 'Void' : 'Post', `order${suffix}`, fields);
  return shop.pay([{ kind: KINDS[verb], pending_id: `${target}${suffix}`, ...fields }]);
}

async function balances(...names: string[]): Promise<number[]> {
  await shop.untilIdle();
  return (await shop.balances(...names)).map((balance) => parseInt(balance));
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeAll(async () => {
    shop = await Shop.open(partitions);
    // Of four partitions, each has one of these accounts, so the coordinator decides on copies of the holds.
    await shop.openAccounts([...'abcd'], { no_min_balance: true });
  });
  afterAll(() => shop.finish());

  const rows = [
    ...tablesUnder('Forced captures', 'docs/rules-of-money.md'),
    ...tablesUnder('The cases', 'docs/internals/forced-posts.md'),
  ].flat();
  const cases = rows.map(([earlier = '', request = '', paid], row) => ({
    earlier,
    request,
    paid,
    suffix: ` ${row}`,
  }));

  test.each(cases)('after $earlier, $request gives $paid', async ({ earlier, request, paid, suffix }) => {
    const holds = [hold(`wallet${suffix}`, 'a', 'c', '60'), hold(`card${suffix}`, 'b', 'c', '40', 1)];
    expect(await shop.pay(holds, `order${suffix}`)).toBe('ok');
    for (const step of earlier.split('; ')) expect(await perform(step, suffix)).toBe('ok');
    const before = await balances('a', 'b');
    const result = await perform(request, suffix);
    const moved = (await balances('a', 'b')).map((balance, i) => before[i]! - balance).join(' + ');
    expect([result, moved]).toEqual(paid === 'refused' ? ['pending_transfer_already_posted', '0 + 0'] : ['ok', paid]);
  });

  const [rounding, order] = tablesUnder('The choices', 'docs/internals/rounding-and-order.md').map((rows) =>
    rows.find(([name]) => name === 'chosen')![1]!.match(/\d+/g),
  );
  const movedBy = async (method: string, request: object) =>
    (await shop.call(method, { id: method, ...request })).transfers.map((leg: any) => leg.result.amount_moved);

  test('half of a transaction is rounded as shown', async () => {
    const holds = ['ab', 'bc', 'db'].map((id) => hold(id, id[0]!, id[1]!, '5'));
    expect(await shop.pay(holds, 'reward')).toBe('ok');
    expect(await movedBy('PostTransaction', { transaction: 'reward', share: '50%' })).toEqual(rounding);
  });

  test('posts are reversed in the order shown', async () => {
    expect(await shop.pay([hold('in', 'a', 'b', '7'), hold('out', 'b', 'c', '7')], 'cleared')).toBe('ok');
    for (const change of [2, -4, 5, -3]) {
      const fields = { pending_id: change > 0 ? 'in' : 'out', amount: String(Math.abs(change)), keep_rest: true };
      expect(await shop.pay([{ kind: TransferKind.POST, ...fields }])).toBe('ok');
    }
    expect(await movedBy('ReverseTransaction', { transaction: 'cleared' })).toEqual(order);
  });
});
