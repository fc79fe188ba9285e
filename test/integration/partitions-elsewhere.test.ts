/** Every kind of call, through a node that holds none of the partitions that have accounts. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, packTransfers, partitionOfKey, verifyConsistency, verifyProof } from '../../src/client';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { pinnedClient } from '../support/pinned-client';
import { start, type TestPostgres } from '../support/postgres';

/** Returns the first name of this form in the partition, of partitions 1 and 2. */
function nameIn(partition: number, kind: string): string {
  for (let i = 0; ; i++) if (1 + partitionOfKey(`${kind}-${i}`, 2) === partition) return `${kind}-${i}`;
}

const [bank, near, shop, other] = [nameIn(1, 'bank'), nameIn(1, 'near'), nameIn(2, 'shop'), nameIn(2, 'bank')];
const ALL = [bank, near, shop, other];
const pay = (debitAccount: string, creditAccount: string, amount = '1') => ({ debitAccount, creditAccount, amount });

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let holder: LedgerClient<'return'>;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  postgres = await start();
  const flags = [...STEADY, '--partitions', '3', '--partition-replicas', '3'];
  cluster = await ClusterInProcess.start({ nodes: 2, nonVoters: 1, databases: ['off', postgres.url], flags });
  [holder, client] = await Promise.all([pinnedClient(cluster.addresses[0]!), pinnedClient(cluster.addresses[1]!)]);
  const opened = await client.openAccounts(
    ALL.map((name) => ({ name, ledger: 'USD', ...(name.startsWith('bank') && { minBalance: null }) })),
  );
  expect(opened.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok']);
});

afterAll(async () => {
  await Promise.all([holder?.close(), client?.close()]);
  await cluster?.close();
  await postgres?.stop();
});

/** Makes a read through both nodes, which must agree, and returns its result without the position. */
async function fromBoth<T extends object>(read: (from: LedgerClient<'return'>) => Promise<T>): Promise<T> {
  const [own, remote] = [await read(holder), await read(client)];
  expect({ ...remote, position: undefined }).toEqual({ ...own, position: undefined });
  return remote;
}

const posted = async (name: string): Promise<number> => Number((await client.balance(name)).posted);

test('the node lists all partitions, and has the files of only the first', async () => {
  const { replicas, partitions } = await client.partitions();
  expect([replicas, partitions.map(({ nodes }) => nodes)]).toEqual([3, [['node-1', 'node-2'], ['node-1'], ['node-1']]]);
  const has = (group: number): boolean => existsSync(join(cluster.node(1).dataDir, 'groups', String(group)));
  expect([0, 1, 2].map(has)).toEqual([true, false, false]);
  const view = await (await fetch(`http://${cluster.node(1).addresses.http}/api/v1/cluster`)).json();
  expect(view).toMatchObject({ partition_replicas: 3, partitions: [{}, { leader: 'node-1', moving: false }, {}] });
});

test('transfers are paid once, whichever payer reuses the id, and can be looked up', async () => {
  const first = { id: 'order-1', ...pay(bank, shop, '10') };
  expect(await client.transfer(first)).toMatchObject({ result: 'ok', replayed: false });
  expect(await client.transfer(first)).toMatchObject({ result: 'ok', replayed: true });
  expect((await client.transfer({ ...first, debitAccount: other })).result).toBe('exists_with_different_debit_account');
  expect((await client.transfer(pay(bank, nameIn(2, 'missing')))).result).toBe('credit_account_not_found');
  expect(await fromBoth((from) => from.getTransfer('order-1'))).toMatchObject({ creditAccount: shop });
  await expect(client.getTransfer('no-such-order')).rejects.toMatchObject({ reason: 'TRANSFER_NOT_FOUND' });
  expect(await posted(shop)).toBe(10);
});

test('the client sends local and cross-partition transfers in separate batches, so that they need not wait', async () => {
  const routing = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  const payees = [near, other, near, other];
  const outcomes = await Promise.all(payees.map((payee) => routing.transfer(pay(bank, payee))));
  await routing.close();
  expect(outcomes.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok']);
  // The transfers of one batch have the same token.
  const [local, crossing] = outcomes.map(({ token }) => token);
  expect(outcomes.map(({ token }) => token)).toEqual([local, crossing, local, crossing]);
  expect(local).not.toBe(crossing);
});

test('the client puts local transfers into the same batches once most transfers cross partitions', async () => {
  const routing = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  await Promise.all(Array.from({ length: 300 }, () => routing.transfer(pay(bank, other))));
  const [local, crossing] = await Promise.all([near, other].map((payee) => routing.transfer(pay(bank, payee))));
  await routing.close();
  expect(local).toMatchObject({ result: 'ok', token: crossing!.token });
});

test('many callers are each paid once, also when they retry', async () => {
  const routing = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  const before = (await posted(near)) + (await posted(shop));
  const payAndRetry = async (_: unknown, i: number): Promise<string> => {
    const crosses = i % 10 < 2;
    const transfer = i % 2 === 0 ? pay(bank, crosses ? shop : near) : pay(other, crosses ? near : shop);
    const first = await routing.transfer(transfer);
    const second = await routing.transfer({ ...transfer, id: first.id });
    return [first.result, first.replayed, second.result, second.replayed].join();
  };
  const results = await Promise.all(Array.from({ length: 400 }, payAndRetry));
  await routing.close();
  expect(new Set(results)).toEqual(new Set(['ok,false,ok,true']));
  expect((await posted(near)) + (await posted(shop))).toBe(before + 400);
});

test('transfers are paid once while the client begins to merge local and cross-partition batches', async () => {
  const routing = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  const before = (await posted(near)) + (await posted(shop));
  const transferAt = (i: number) => (i % 2 === 0 ? pay(bank, shop) : pay(other, near));
  const payAll = (length: number) => Promise.all(Array.from({ length }, (_, i) => routing.transfer(transferAt(i))));
  await payAll(140);
  const paid = await payAll(300);
  const retried = await Promise.all(paid.map(({ id }, i) => routing.transfer({ ...transferAt(i), id })));
  await routing.close();
  expect(new Set(retried.map(({ result, replayed }) => `${result} ${replayed}`))).toEqual(new Set(['ok true']));
  expect((await posted(near)) + (await posted(shop))).toBe(before + 440);
});

test('holds, reversals, labels and packed rows', async () => {
  const before = await posted(shop);
  const hold = await client.hold(pay(bank, shop, '5'));
  expect(await fromBoth((from) => from.balance(shop))).toMatchObject({ creditsPending: '5.00' });
  const post = await client.post(hold.id, { amount: '3' });
  expect((await client.reverse(post.id, { amount: '1' })).result).toBe('ok');
  await client.labelTransfer(post.id, { order: '7' });
  expect(await fromBoth((from) => from.getTransfer(post.id))).toMatchObject({ labels: { order: '7' } });
  expect((await client.sagas({ id: post.id })).map(({ side }) => side)).toContain('payer');
  const [from, ...payees] = (await client.accountHandles([bank, near, shop])).map(({ handle }) => handle);
  const rows = packTransfers(payees.map((creditHandle) => ({ debitHandle: from!, creditHandle, amountMinor: 100n })));
  expect((await client.submitRows(rows)).refused).toEqual([]);
  expect(await posted(shop)).toBe(before + 3);
});

test('transactions, sends and refunds', async () => {
  const before = await posted(shop);
  const transaction = { id: 'both', transfers: [pay(bank, shop), pay(other, near)] };
  expect((await client.transaction(transaction)).result).toBe('ok');
  expect((await client.transaction(transaction)).result).toBe('ok');
  const to = [shop, near].map((account) => ({ account, share: '50%' }));
  expect((await client.send({ id: 'sale', amount: '8', from: [{ account: bank }], to })).result).toBe('ok');
  expect((await client.reverseTransaction('sale', { amount: '4' })).result).toBe('ok');
  expect(await fromBoth((from) => from.getTransaction('sale'))).toMatchObject({ reversed: '4.00' });
  expect(await posted(shop)).toBe(before + 3);
});

test('new ledgers, changed accounts and lists', async () => {
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  const euro = nameIn(2, 'euro');
  expect(await client.openAccounts([{ name: euro, ledger: 'EUR' }])).toMatchObject([{ result: 'ok' }]);
  expect(await client.updateAccounts([{ account: euro, maxBalance: '9' }])).toMatchObject([{ result: 'ok' }]);
  expect((await fromBoth((from) => from.account(euro))).account.maxBalance).toBe('9.00');
  const first = await fromBoth((from) => from.listAccounts({ pageSize: 2 }));
  await fromBoth((from) => from.listAccounts({ pageToken: first.nextPageToken }));
  expect((await fromBoth((from) => from.listAccounts({ prefix: 'euro' }))).accounts).toHaveLength(1);
  const search = { labels: { tier: 'gold' }, pageSize: 1 };
  expect((await client.listAccounts(search)).accounts).toEqual([]);
  await client.updateAccounts([near, euro].map((account) => ({ account, labels: search.labels })));
  const page = await fromBoth((from) => from.listAccounts(search));
  const last = await fromBoth((from) => from.listAccounts({ ...search, pageToken: page.nextPageToken }));
  expect([page, last]).toMatchObject([
    { accounts: [{ account: { name: near } }] },
    { accounts: [{ account: { name: euro } }], nextPageToken: '' },
  ]);
});

test('the node learns that another node has closed a payee that it has cached', async () => {
  const [poor, payee] = [nameIn(1, 'poor'), nameIn(2, 'closing')];
  await holder.openAccounts([poor, payee].map((name) => ({ name, ledger: 'EUR' })));
  // The payer's partition refuses the transfer, so only the routing node can put the payee's refusal first.
  const refusal = async (): Promise<string> => (await client.transfer(pay(poor, payee))).result;
  expect(await refusal()).toBe('insufficient_funds');
  await holder.updateAccounts([{ account: payee, closed: true }]);
  await cluster.node(1).until('the closed payee', 60_000, async () => (await refusal()) === 'credit_account_closed');
});

test('small, wide and streamed dry runs give the results of the node that holds the partitions', async () => {
  const fresh = nameIn(2, 'fresh');
  const accounts = [{ name: fresh, ledger: 'USD' }];
  const few = [pay(bank, fresh, '2'), pay(fresh, near, '2'), pay(fresh, near), { id: 'order-1', ...pay(other, near) }];
  const named = (transfers: typeof few) => transfers.map((transfer, i) => ({ id: `trial-${i}`, ...transfer }));
  const small = await fromBoth((from) => from.dryRun({ accounts, transfers: named(few) }));
  const expected = ['ok', 'ok', 'insufficient_funds', 'exists_with_different_debit_account'];
  expect(small.transfers.map(({ result }) => result)).toEqual(expected);
  const both = named([pay(bank, shop), pay(other, near)]).map((transfer) => ({ ...transfer, transaction: 'trial' }));
  expect((await fromBoth((from) => from.dryRun({ transfers: both }))).transfers[1]?.result).toBe('ok');
  const many = named(Array.from({ length: 60 }, () => pay(bank, fresh)));
  const wide = await fromBoth((from) => from.dryRun({ accounts, transfers: many }));
  expect(wide.balances.find(({ account }) => account === fresh)?.posted).toBe('60.00');
  const send = { id: 'tried', amount: '2', from: [{ account: bank }], to: [{ account: shop }], dryRun: true };
  expect((await client.send(send)).balances).toEqual((await holder.send(send)).balances);
  await expect(client.account(fresh)).rejects.toMatchObject({ reason: 'ACCOUNT_NOT_FOUND' });
});

test('reads of all balances sum to zero while transfers cross in both directions', async () => {
  let isDone = false;
  const keepPaying = async (from: string, to: string): Promise<void> => {
    while (!isDone) await holder.transfer(pay(from, to));
  };
  const paying = [keepPaying(bank, other), keepPaying(other, bank), keepPaying(bank, shop), keepPaying(other, near)];
  const sums: number[] = [];
  for (let i = 0; i < 40; i++) {
    const { balances } = await client.balances(ALL);
    sums.push(balances.reduce((sum, balance) => sum + Number(balance?.posted) + Number(balance?.debitsPending), 0));
  }
  isDone = true;
  await Promise.all(paying);
  expect(new Set(sums)).toEqual(new Set([0]));
});

test('proofs and heads are signed by a node that holds the partition', async () => {
  const older = await client.head('', { partition: 1 });
  const { id } = await client.transfer(pay(bank, shop));
  const { nodeId, publicKey } = await holder.head();
  const published = { clusterId: client.clusterId, keys: new Map([[nodeId, publicKey]]) };
  expect(verifyProof(await client.proof(id), published).id).toBe(id);
  verifyConsistency(await client.consistencyProof(older), published);
  expect(await client.checkpoint('', { partition: 2 })).toContain('\n');
});

test('history, SQL, reports and seals cover all partitions', async () => {
  const { id, token } = await client.transfer(pay(other, near, '7'));
  expect((await client.listTransfers({ account: near, newestFirst: true })).transfers[0]?.id).toBe(id);
  expect((await client.listTransfers({ newestFirst: true })).transfers[0]?.id).toBe(id);
  const sum = `SELECT sum(posted) = 0, count(*) FROM ledger.account_balances WHERE ledger = 'USD' AND NOT in_transit`;
  expect((await client.sql(sum, { consistency: { atLeast: token } })).rows).toEqual([['t', '4']]);
  expect(Number((await client.accounting.totals('USD', shop)).posted)).toBe(await posted(shop));
  await client.accounting.setChart('USD', { accounts: [{ pattern: '*', type: 'asset' }] });
  const period = await client.accounting.closePeriod('USD', Date.now() * 1_000, { accept: ['uncovered_accounts'] });
  expect(period.seal).toBeDefined();
});

test('watches and filtered feeds follow the partitions', async () => {
  const watch = client.watchBalances([near]);
  const before = (await watch.next()).value!.balances[0]!;
  const { nextOffset } = await client.stream().range(1);
  await holder.transfer(pay(other, shop));
  const { offset } = await holder.transfer(pay(bank, near));
  expect(Number((await watch.next()).value!.balances[0]!.posted)).toBe(Number(before.posted) + 1);
  const feed = client.stream().consume({ from: nextOffset, partition: 1, filter: { accounts: [near] } });
  expect((await feed.next()).value?.offset).toBe(offset);
  await Promise.all([watch.return(), feed.return()]);
});

test('a named consumer receives the records of all partitions, and continues after those that it has processed', async () => {
  const offsetsUntil = async (last: ReadonlyMap<number, number>): Promise<Map<number, number[]>> => {
    const offsets = new Map([...last.keys()].map((partition) => [partition, [] as number[]]));
    for await (const { partition, offset } of client.stream().join('audit')) {
      offsets.get(partition)?.push(offset);
      if ([...last].every(([number, end]) => offsets.get(number)!.includes(end))) break;
    }
    return offsets;
  };
  const payInBoth = async (): Promise<Map<number, number>> =>
    new Map([
      [1, (await holder.transfer(pay(bank, near))).offset],
      [2, (await holder.transfer(pay(other, shop))).offset],
    ]);
  const first = await payInBoth();
  for (const [partition, offsets] of await offsetsUntil(first))
    expect(offsets.slice(0, first.get(partition)! + 1)).toEqual([...Array(first.get(partition)! + 1).keys()]);
  // The record at which the loop ended was not processed, so it arrives again.
  for (const [partition, offsets] of await offsetsUntil(await payInBoth()))
    expect(offsets[0]).toBeGreaterThanOrEqual(first.get(partition)!);
});
