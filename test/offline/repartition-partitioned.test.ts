import { join } from 'node:path';
import { LedgerClient, partitionOfKey, placementKeyOf, type SendInput, type TransferInput } from '../../src/client';
import { DirectorySource } from '../../src/offline/directory-source';
import { repartition } from '../../src/offline/repartition/repartition';
import { partitionOfHandle } from '../../src/placement/account-placement';
import { NodeFiles } from '../../src/platform/node-files';
import { ClusterInProcess } from '../support/cluster-process';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const NAMES = Array.from({ length: 8 }, (_, i) => `{shop-${i >> 1}}:wallet-${i}`);
/** The second account passes on more than it has. */
const SALE = {
  id: 'sale',
  transfers: [
    { debitAccount: 'bank', creditAccount: NAMES[0]!, amount: '8' },
    { debitAccount: NAMES[0]!, creditAccount: 'bank', amount: '15' },
    { debitAccount: 'bank', creditAccount: NAMES[0]!, amount: '7' },
    ...[2, 4, 6].map((i) => ({ debitAccount: 'bank', creditAccount: NAMES[i]!, amount: '1' })),
  ],
};
/** The first send crosses partitions, and the second one stays within the first shop. */
const SENDS = [
  {
    id: 'payout',
    from: [{ account: 'bank' }],
    amount: '2',
    to: [2, 3].map((i) => ({ account: NAMES[i]!, share: '50%' })),
  },
  { id: 'tip', from: [{ account: NAMES[0]! }], amount: '1', to: [{ account: NAMES[1]!, share: '100%' }] },
];
/** Creates a hold, posts a part of it, and passes some of that on. */
const CAPTURE: Parameters<LedgerClient<'return'>['transaction']>[0] = {
  id: 'capture',
  transfers: [
    { id: 'reserved', debitAccount: 'bank', creditAccount: NAMES[7]!, amount: '3', kind: 'pending' },
    { id: 'captured', kind: 'post', pendingId: 'reserved', amount: '2' },
    { debitAccount: NAMES[7]!, creditAccount: NAMES[4]!, amount: '1' },
  ],
};
/** Each shop has a local order, and one that is refused until its buyer gets money. Half of the ids have no key. */
const ORDERS = [0, 1, 2, 3, 4, 5].flatMap((shop) =>
  ['rich', 'poor'].map((buyer) => ({
    id: `${shop % 2 ? shop : `{shop-${shop}}`}:${buyer}`,
    from: [{ account: `{shop-${shop}}:${buyer}` }],
    to: [{ account: `{shop-${shop}}:${buyer}:seller` }],
    amount: '1',
  })),
);
const CALLERS = 12;
const CALLS = 12;

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  cluster = await ClusterInProcess.start({ nodes: 1, flags: ['--partitions', '3', '--placement-keys'] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

async function expectPlacedByKeys(partitions: number): Promise<void> {
  const handles = await Promise.all(NAMES.map(async (name) => (await client.account(name)).account.handle));
  const expected = NAMES.map((_, i) => partitionOfKey(`shop-${i >> 1}`, partitions));
  expect(handles.map((handle) => partitionOfHandle(Number(handle)))).toEqual(expected);
  expect(expected).not.toEqual(NAMES.map((name) => partitionOfKey(name, partitions)));
}

/**
 * Makes payments, holds, adjustments, reversals and transactions among accounts with tight limits, so that their order
 * matters.
 */
async function write(random: SeededRandom, caller: number, sent: [TransferInput, string][]): Promise<void> {
  const draw = (id: string): TransferInput => {
    const payer = random.below(NAMES.length);
    const payee = (payer + 1 + random.below(NAMES.length - 1)) % NAMES.length;
    return { id, debitAccount: NAMES[payer]!, creditAccount: NAMES[payee]!, amount: String(1 + random.below(6)) };
  };
  for (let call = 0; call < CALLS; call++) {
    const id = `${caller}-${call}`;
    const transfer = draw(id);
    const action = random.below(7);
    if (action === 0) await client.transaction({ id: `${id} all`, transfers: [transfer, draw(`${id} second`)] });
    else if (action === 1) await client.hold({ ...transfer, timeoutMs: 1 + random.below(20) });
    else if (action <= 3) {
      await client.hold(transfer);
      const adjustment = { kind: 'adjust', pendingId: id, amount: String(1 + random.below(8)) } as const;
      await client.transaction({ id: `${id} changed`, transfers: [adjustment, draw(`${id} fee`)] });
      await (action === 2 ? client.post(id, { amount: '1' }) : client.void(id));
    } else {
      sent.push([transfer, (await client.transfer(transfer)).result]);
      if (action === 4) await client.reverse(id, { amount: '1' });
    }
  }
}

/**
 * Empties the first source of a send by a transaction that is still in flight, so that the send uses its second source. The
 * replay completes that transaction after the send.
 */
async function sendDuringTransaction(round: number): Promise<SendInput> {
  const [first, second, payee] = ['first', 'second', 'payee'].map((role) => `{shop-0}:${role}-${round}`);
  const outside = NAMES.find((name) => partitionOfKey(placementKeyOf(name), 3) !== partitionOfKey('shop-0', 3))!;
  await client.openAccounts([first, second, payee, `${outside}-${round}`].map((name) => ({ name, ledger: 'USD' })));
  for (const creditAccount of [first, second])
    await client.transfer({ debitAccount: 'bank', creditAccount, amount: '5' });
  const send = {
    id: `overlap-${round}`,
    from: [{ account: first }, { account: second }],
    amount: '5',
    to: [{ account: payee, share: '100%' }],
  };
  const [, sent] = await Promise.all([
    client.transaction({
      transfers: ['2', '3'].map((amount) => ({ debitAccount: first, creditAccount: `${outside}-${round}`, amount })),
    }),
    client.send(send),
  ]);
  expect(sent.result).toBe('ok');
  return send;
}

async function placeOrders() {
  await client.openAccounts(
    ORDERS.flatMap(({ from, to }) => [...from, ...to]).map(({ account: name }) => ({ name, ledger: 'USD' })),
  );
  const fund = ({ from }) => client.transfer({ debitAccount: 'bank', creditAccount: from[0].account, amount: '5' });
  await Promise.all(ORDERS.filter(({ id }) => id.endsWith('rich')).map(fund));
  const orders = await Promise.all(ORDERS.map((order) => client.send(order)));
  await Promise.all(ORDERS.map(fund));
  return orders;
}

async function expectIdsStayUsed(orders: Awaited<ReturnType<typeof placeOrders>>) {
  for (const [i, order] of ORDERS.entries()) {
    const [retry, legs] = [await client.send(order), orders[i]!.transfers.map(({ id }) => ({ id }))];
    if (order.id.endsWith('rich')) expect(retry).toMatchObject({ result: 'ok', replayed: true, transfers: legs });
    else expect(retry.result).toMatch(/^exists|insufficient_funds/);
    const others = ORDERS.filter((other) => other !== order);
    const reuses = others.flatMap((other) => [
      client.send({ ...other, id: order.id }),
      ...legs.map(({ id }) =>
        client.transfer({ id, debitAccount: other.from[0]!.account, creditAccount: other.to[0]!.account, amount: '1' }),
      ),
    ]);
    for (const { result } of await Promise.all(reuses)) expect(result).toMatch(/^exists/);
  }
}

async function restartWithTwoPartitions(seed: number) {
  const node = cluster.node(0);
  await client.close();
  await cluster.stop(0);

  const files = new NodeFiles();
  const old = join(cluster.folder, 'old');
  await files.rename(node.dataDir, old);
  const source = await DirectorySource.open(files, old, () => undefined);
  const options = { source, files, partitions: 2, nodeName: node.name, dataDir: node.dataDir, expectedBytes: 0 };
  await repartition({ ...options, onProgress: () => undefined }).catch((error: Error) => {
    throw new Error(`${error.message}\nTo repeat: LEDGER_SEED=${seed} npm test -- repartition-partitioned`, {
      cause: error,
    });
  });
  await cluster.restart(0);
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
}

test('a ledger with three partitions, placement keys, holds and reversals becomes one with two', async () => {
  const seed = testSeed('LEDGER_SEED');
  const limits = { ledger: 'USD', minBalance: '-10', maxBalance: '10' };
  await client.openAccounts([
    ...NAMES.map((name) => ({ name, ...limits })),
    { name: 'bank', ledger: 'USD', minBalance: null },
  ]);
  await expectPlacedByKeys(3);
  const kept = NAMES.map((creditAccount) => ({
    id: `kept ${creditAccount}`,
    debitAccount: 'bank',
    creditAccount,
    amount: '1',
  }));
  for (const hold of kept) await client.hold(hold);
  // A new maximum has to be checked against the holds of other partitions.
  for (const maxBalance of ['11', '10'])
    for (const account of NAMES)
      expect(await client.updateAccounts([{ account, maxBalance }])).toMatchObject([{ result: 'ok' }]);
  expect((await client.transaction(SALE)).result).toBe('ok');
  for (const send of SENDS) expect((await client.send(send)).result).toBe('ok');
  expect((await client.transaction(CAPTURE)).result).toBe('ok');
  const orders = await placeOrders();
  const refund = () => client.reverseTransaction('{shop-0}:rich', { id: '{shop-0}:refund', amount: '0.25' });
  expect(await refund()).toMatchObject({ result: 'ok', replayed: false });
  const overlapping: SendInput[] = [];
  for (let round = 0; round < 5; round++) overlapping.push(await sendDuringTransaction(round));
  const sent: [TransferInput, string][] = [];
  await Promise.all(Array.from({ length: CALLERS }, (_, i) => write(new SeededRandom(seed + i), i, sent)));
  const balances = async (): Promise<string[][]> =>
    (await client.balances(NAMES)).balances.map(({ posted, debitsPending, creditsPending }) => [
      posted,
      debitsPending,
      creditsPending,
    ]);
  const node = cluster.node(0);
  await node.until('the short holds to expire', 60_000, async () =>
    (await balances()).every(([, debits, credits]) => debits === '0.00' && credits === '1.00'),
  );
  await node.until('all transfers to finish', 60_000, async () => (await client.sagas()).length === 0);
  const before = await balances();
  await restartWithTwoPartitions(seed);

  await Promise.all(
    sent.map(async ([transfer, result]) => {
      const again = await client.transfer(transfer);
      if (result === 'ok') expect(again).toMatchObject({ result, replayed: true });
      else expect({ was: result, ...again }).not.toMatchObject({ result: 'ok' });
    }),
  );
  for (const transaction of [SALE, CAPTURE])
    expect(await client.transaction(transaction)).toMatchObject({ result: 'ok', replayed: true });
  for (const send of [...SENDS, ...overlapping])
    expect(await client.send(send)).toMatchObject({ result: 'ok', replayed: true });
  expect(await client.getTransaction('sale')).toMatchObject({ posted: '33.00' });
  await expectIdsStayUsed(orders);
  expect(await refund()).toMatchObject({ result: 'ok', replayed: true });
  expect(await balances()).toEqual(before);
  await expectPlacedByKeys(2);
  for (const { id } of kept) expect(await client.post(id)).toMatchObject({ result: 'ok', amountMoved: '1.00' });
}, 240_000);
