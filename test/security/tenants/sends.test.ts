/** A tenant's sends, conditions and grants, through a node that holds none of the partitions with accounts. */
import { partitionOfKey } from '../../../src/client';
import { paidBy, spendableIn } from '../../api/credit-shop';
import { until } from '../../support/until';
import { START_TIMEOUT_MS, TenantCluster } from './tenant-cluster';
import { type Caller } from './caller';

/** Returns the first name of this form in the partition, of partitions 1 to 3. */
function nameIn(partition: number, kind: string): string {
  for (let i = 0; ; i++) if (1 + partitionOfKey(`${kind}-${i}`, 3) === partition) return `${kind}-${i}`;
}

const [bonus, cash, foreign] = [nameIn(1, 'a:bonus'), nameIn(2, 'a:cash'), nameIn(3, 'b:shop')];
const SEND = { amount: '15', from: [{ account: bonus }, { account: cash }], to: [{ account: foreign }] };
const owner = nameIn(1, 'a:c');
const [soon, plan, promo] = ['soon', 'plan', 'promo'].map((kind) => nameIn(1, `${owner}:${kind}`)) as [
  string,
  string,
  string,
];
const debt = nameIn(2, 'a:debt');
const SPEND = { from: [{ account: owner, grants: true }], to: [{ account: foreign }], return_balances: true };
const LIFETIME_MS = 8_000;

let cluster: TenantCluster;
let [a, b] = [] as unknown as [Caller, Caller];

beforeAll(async () => {
  cluster = new TenantCluster({ partitions: 4, isSpread: true, processes: 'leader' });
  await cluster.start();
  const accounts = [bonus, cash, foreign].map((name) => ({ name, ledger: 'USD' }));
  await cluster.root.must('OpenAccounts', {
    accounts: [...accounts, { name: 'bank', ledger: 'USD', no_min_balance: true }],
  });
  const transfers = [bonus, cash].map((to) => ({ id: to, debit_account: 'bank', credit_account: to, amount: '10' }));
  await cluster.root.must('CreateTransfers', { transfers });
  const node = await cluster.launch();
  await node.untilReady(START_TIMEOUT_MS);
  [a, b] = [cluster.as('a', node), cluster.as('b', node)];
}, 2 * START_TIMEOUT_MS);

afterAll(() => cluster?.close());

test('a foreign source is refused, even if it would not have to pay', async () => {
  for (const dry_run of [false, true]) {
    const from = [...SEND.from, { account: foreign }];
    const send = { id: 'probe', amount: '1', from, to: [{ account: 'a:other' }], dry_run };
    expect(await a.call('Send', send)).toMatchObject({ error: 'PERMISSION_DENIED' });
  }
});

test('a condition on a foreign account is refused, even if nothing would be moved', async () => {
  const conditions = [{ account: foreign, version: '7' }];
  for (const amount of ['1', '1000'])
    expect(await a.call('Send', { ...SEND, id: 'probe', amount, conditions })).toMatchObject({
      error: 'PERMISSION_DENIED',
    });
});

test('a send with sources and conditions in several partitions is paid once, and its id is taken for others', async () => {
  const send = (id: string, available_gte: string) =>
    a.must('Send', { ...SEND, id, conditions: [{ account: cash, available_gte }] });
  expect((await send('too careful', '5.01')).result).toMatchObject({ result: 'condition_failed', replayed: false });
  expect((await send('too careful', '5.01')).result).toMatchObject({ result: 'condition_failed', replayed: true });
  const [first, again] = [await send('order', '5'), await send('order', '5')];
  expect([first.result, again.result]).toMatchObject([false, true].map((replayed) => ({ result: 'ok', replayed })));
  expect(again.transfers.map(({ id }: { id: string }) => id)).toEqual(
    first.transfers.map(({ id }: { id: string }) => id),
  );
  const stolen = { id: 'order', amount: '1', from: [{ account: foreign }], to: [{ account: cash }] };
  expect(await b.must('Send', stolen)).toMatchObject({
    result: { result: 'exists_with_different_transfers' },
    transfers: [],
  });
  const { balances } = await cluster.root.must('GetBalances', { accounts: [bonus, cash, foreign] });
  expect(balances.map(({ posted }: { posted: string }) => posted)).toEqual(['0.00', '5.00', '15.00']);
});

test('requests of two tenants that share rounds are each recorded under their own caller', async () => {
  const requests = Array.from({ length: 20 }, async (_, i) => {
    const [subject, caller, from, to] =
      i % 2 === 0 ? (['a', a, cash, foreign] as const) : (['b', b, foreign, cash] as const);
    const { transfers } = await caller.must('Send', {
      id: `shared-${i}`,
      amount: '0.10',
      from: [{ account: from }],
      to: [{ account: to }],
    });
    const [{ id }] = transfers;
    expect((await cluster.root.must('GetTransfer', { id })).transfer).toMatchObject({ subject });
    expect((await cluster.root.must('ListSagas', { id })).sagas).toMatchObject([
      { side: 'payer', subject },
      { side: 'payee', subject },
    ]);
  });
  await Promise.all(requests);
});

test('only the payee can refund a send, and the refund is recorded under the payee', async () => {
  const refund = { id: 'refund', transaction: 'shared-0' };
  expect(await a.call('ReverseTransaction', refund)).toMatchObject({ error: 'PERMISSION_DENIED' });
  const { result, transfers } = await b.must('ReverseTransaction', refund);
  expect(result).toMatchObject({ result: 'ok', replayed: false });
  expect((await cluster.root.must('GetTransfer', { id: transfers[0].id })).transfer).toMatchObject({ subject: 'b' });
});

async function open(name: string, fields: object, amount?: string): Promise<string> {
  const { results } = await cluster.root.must('OpenAccounts', { accounts: [{ name, ledger: 'USD', ...fields }] });
  const transfers = [{ id: name, debit_account: 'bank', credit_account: name, amount }];
  if (amount) await cluster.root.must('CreateTransfers', { transfers });
  return results[0].result.result;
}

describe('grants', () => {
  beforeAll(async () => {
    await open(owner, { min_balance: '0' }, '10');
    await open(plan, { grant: { of: owner } }, '5');
    await open(debt, {});
  });

  test("a grant cannot be in another partition than its owner's", async () => {
    expect(await open(nameIn(2, `${owner}:far`), { grant: { of: owner } })).toBe('grant_invalid');
  });

  test('only its own tenant learns what an owner can spend, or what an account lacks', async () => {
    const balance = { account: owner, grants: true };
    expect(await a.must('GetBalance', balance)).toMatchObject({
      balance: { spendable: '15.00' },
      grants: [{ account: plan }],
    });
    expect(await b.call('GetBalance', balance)).toMatchObject({ error: 'PERMISSION_DENIED' });
    expect((await b.http('GET', `/api/v1/accounts/${owner}/balance?grants=true`)).status).toBe(403);
    const fill = (account: string) => ({
      ...SPEND,
      id: 'fill',
      amount: 'all',
      to: [{ account, up_to: '7' }],
      dry_run: true,
    });
    const dryRun = await a.must('Send', fill(debt));
    expect([paidBy(dryRun), spendableIn(dryRun)]).toEqual([[`${plan} 5.00`, `${owner} 2.00`], { [owner]: '8.00' }]);
    expect(await a.call('Send', { ...fill(foreign), dry_run: false })).toMatchObject({ error: 'PERMISSION_DENIED' });
  });

  test('a retry gets its first answer after an expiry, a new grant and a crash', async () => {
    await open(soon, { grant: { of: owner, expires_at: (Date.now() + LIFETIME_MS) * 1_000 } }, '2');
    const job = { ...SPEND, id: 'job', amount: '3', pending: true };
    const first = await a.must('Send', job);
    // On a stalled machine, the grant has expired before the send.
    expect([[`${soon} 2.00`, `${plan} 1.00`], [`${plan} 3.00`]]).toContainEqual(paidBy(first));
    await until(
      'the grant has expired',
      async () => (await a.must('GetAccount', { name: soon })).account.grant_expired,
    );
    await open(promo, { grant: { of: owner, priority: 1 } }, '100');
    await cluster.leader.kill9();
    cluster.leader.start();
    await cluster.leader.untilReady(START_TIMEOUT_MS);
    let again: any;
    await until('the other node answers', async () => !(again = await a.call('Send', job)).error);
    expect([again.result.replayed, paidBy(again), again.balances]).toEqual([true, paidBy(first), first.balances]);
    const capture = { id: 'capture', transaction: 'job', amount: '2' };
    expect(await cluster.as('root', a.node).call('PostTransaction', { ...capture, force: true })).toMatchObject({
      reason: 'FLAGS_INVALID',
    });
    const { transfers } = await a.must('PostTransaction', capture);
    expect(transfers[0].result.amount_moved).toBe('2.00');
  });
});
