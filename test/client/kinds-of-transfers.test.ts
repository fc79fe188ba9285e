import { decodeLedgerRecord, type LedgerClient, packTransfers } from '../../src/client';
import { InMemoryCluster, noLeader } from './in-memory-cluster';

let cluster: InMemoryCluster;
let client: LedgerClient;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(3);
  client = await cluster.connect();
  await client.openAccounts([
    { name: 'funds', ledger: 'USD', minBalance: null, importedTime: 1_400_000_000_000_000 },
    { name: 'Alice', ledger: 'USD', minBalance: '0' },
    { name: 'Bob', ledger: 'USD', minBalance: '0' },
  ]);
  await client.transfer({ id: 'seed', debitAccount: 'funds', creditAccount: 'Alice', amount: '10' });
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const pay = { debitAccount: 'Alice', creditAccount: 'Bob' };

test('a hold is made, posted in part, and looked up', async () => {
  const held = await client.hold({ ...pay, id: 'h', amount: '6', timeoutMs: 60_000 });
  expect(held).toMatchObject({ id: 'h', result: 'ok', amountMoved: '0.00', amountHeld: '6.00' });
  const made = await client.getTransfer('h');
  expect(made).toMatchObject({ kind: 'pending', timeoutMs: 60_000, transaction: '', effectiveTime: 0 });
  expect(made.hold).toEqual({
    amount: '6.00',
    status: 'pending',
    expiresAt: made.timestamp + 60_000_000,
    resolvedBy: '',
  });
  expect(await client.post('h', { id: 'p', amount: '4' })).toMatchObject({ result: 'ok', amountMoved: '4.00' });
  expect((await client.getTransfer('h')).hold).toMatchObject({ status: 'posted', resolvedBy: 'p' });
  expect(await client.getTransfer('p')).toMatchObject({ kind: 'post', pendingId: 'h', hold: undefined });
  expect(await client.void('h')).toMatchObject({ result: 'pending_transfer_already_posted', amountHeld: '' });
});

test('a transfer balances, is reversed, and keeps its times', async () => {
  const times = { effectiveTime: 1_500_000_000_000_000, importedTime: 1_400_000_000_000_000 };
  const all = await client.transfer({ ...pay, id: 'all', amount: '99', balancing: true, ...times });
  expect(all.amountMoved).toBe('10.00');
  expect(await client.reverse('all', { id: 'back' })).toMatchObject({ result: 'ok', amountMoved: '10.00' });
  const seen = { ...times, balancing: true, amount: '99.00', reversedBy: ['back'] };
  expect(await client.getTransfer('all')).toMatchObject(seen);
  expect(await client.getTransfer('back')).toMatchObject({ kind: 'plain', reverses: 'all' });
});

describe('a transaction', () => {
  const transfers = [
    { ...pay, id: 'a', amount: '10' },
    { id: 'b', debitAccount: 'Bob', creditAccount: 'Alice', amount: '1' },
  ];

  test('is applied once, and returns all results', async () => {
    const done = await client.transaction({ id: 'g', transfers });
    expect(done).toMatchObject({ id: 'g', result: 'ok', replayed: false, failed: undefined });
    expect(done.transfers).toMatchObject([
      { id: 'a', amountMoved: '10.00' },
      { id: 'b', amountMoved: '1.00' },
    ]);
    const again = await client.transaction({ id: 'g', transfers });
    expect(again).toMatchObject({ result: 'ok', replayed: true, offset: done.offset });
    expect(cluster.shared.posted('Alice')).toBe('1.00');
    expect(client.newestToken).toBe(again.token);
  });

  test('names the transfer that failed', async () => {
    const refused = await client.transaction({ id: 'g', transfers: [...transfers, { ...pay, id: 'c', amount: '5' }] });
    expect(refused).toMatchObject({ result: 'insufficient_funds', failed: 2 });
    expect(refused.transfers.map(({ result }) => result)).toEqual([
      'linked_transfer_failed',
      'linked_transfer_failed',
      'insufficient_funds',
    ]);
  });

  test('is sent again with the same ids when the answer is lost', async () => {
    const leader = cluster.api(0);
    leader.beforeAnswer = () => {
      leader.beforeAnswer = () => undefined;
      throw noLeader();
    };
    const anonymous = [{ ...pay, amount: '4' }];
    expect(await client.transaction({ transfers: anonymous })).toMatchObject({ result: 'ok', replayed: true });
    expect(cluster.shared.posted('Bob')).toBe('4.00');
  });
});

test('accounts are closed, opened again and given other limits', async () => {
  const changes = [
    { account: 'Alice', minBalance: '-5', maxBalance: '20' },
    { account: 'Bob', closed: true },
    { handle: 3, minBalance: null, maxBalance: 'default' },
  ];
  expect(await client.updateAccounts(changes)).toMatchObject([{ result: 'ok' }, { result: 'ok' }, { result: 'ok' }]);
  const alice = (await client.account('Alice')).account;
  expect(alice).toMatchObject({ minBalance: '-5.00', maxBalance: '20.00', importedTime: 0 });
  expect((await client.account('Bob')).account).toMatchObject({ closed: true, minBalance: undefined });
  expect((await client.account('funds')).account.importedTime).toBe(1_400_000_000_000_000);
  expect(await client.transfer({ ...pay, amount: '1' })).toMatchObject({ result: 'credit_account_closed' });
  await expect(client.updateAccounts([{ handle: -1 }])).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

test('an argument that would encode as a different transfer is refused before it is sent', async () => {
  const invalid = { code: 'INVALID_ARGUMENT' };
  const transfers = [
    { ...pay, amount: '10' },
    { ...pay, amount: '1' },
  ];
  // With an empty transaction id, the transfers would be applied independently.
  await expect(client.transaction({ id: '', transfers })).rejects.toMatchObject(invalid);
  // A JavaScript caller can misspell the kind. The hold must not turn into an immediate payment.
  const held = { ...pay, amount: '1', kind: 'PENDING' as 'pending' };
  await expect(client.transfer(held)).rejects.toMatchObject(invalid);
  await expect(client.transaction({ transfers: [held] })).rejects.toMatchObject(invalid);
  await expect(client.createLedgers([{ code: 'EUR', scale: 2.5 }])).rejects.toMatchObject(invalid);
  expect((await client.balance('Alice')).posted).toBe('10.00');
});

test('a time that is not in microseconds is refused before it is sent', async () => {
  const now = Date.now();
  const invalid = {
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(`${now} looks like another unit`) as string,
  };
  const paid = { ...pay, amount: '1' };
  await expect(client.transfer({ ...paid, effectiveTime: now })).rejects.toMatchObject(invalid);
  await expect(client.transaction({ transfers: [{ ...paid, importedTime: now }] })).rejects.toMatchObject(invalid);
  await expect(client.openAccounts([{ name: 'Carol', ledger: 'USD', importedTime: now }])).rejects.toMatchObject(
    invalid,
  );
  await expect(client.listTransfers({ toTime: now })).rejects.toMatchObject(invalid);
  await expect(client.balance('Alice', { at: { time: now } })).rejects.toMatchObject(invalid);
  expect(await client.transfer({ ...paid, effectiveTime: now * 1000 })).toMatchObject({ result: 'ok' });
});

test('packed rows can be pending or balancing', async () => {
  const handles = { debitHandle: 2, creditHandle: 3 };
  const id = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
  const rows = packTransfers([
    { ...handles, id, amountMinor: 300n, pending: true },
    { ...handles, amountMinor: 9_999n, balancing: true },
  ]);
  expect(await client.submitRows(rows)).toMatchObject({ refused: [], amounts: [{ row: 1, amountMinor: 700n }] });
  expect(await client.post(id)).toMatchObject({ result: 'ok', amountMoved: '3.00' });
});

test('records report only their own effect on a hold', async () => {
  await client.hold({ ...pay, id: 'h', amount: '6', timeoutMs: 1_000 });
  await client.post('h', { id: 'p', amount: '4' });
  await client.updateAccounts([{ account: 'Alice', closed: true }]);
  await client.transaction({
    id: 'g',
    transfers: [{ id: 'm', debitAccount: 'funds', creditAccount: 'Bob', amount: '1' }],
  });
  const read = async (offset: number): Promise<object> => decodeLedgerRecord((await client.consume(offset)).value);
  expect(await read(4)).toMatchObject({
    fields: { text_id: 'h', flags: 1, timeout_ms: '1000' },
    outcome: { amount_moved: '0.00', amount_held: '6.00', hold: '1', hold_text_id: 'h' },
  });
  expect(await read(5)).toMatchObject({
    fields: { pending_text_id: 'h', flags: 2 },
    outcome: { amount_moved: '4.00', amount_released: '6.00', hold_text_id: 'h' },
  });
  expect(await read(6)).toMatchObject({ command: 'update_account', fields: { account: 'Alice', closed: 1 } });
  expect(await read(7)).toMatchObject({ fields: { group_text_id: 'g', group_index: 0, group_size: 1 } });
  const seed = decodeLedgerRecord((await client.consume(3)).value);
  expect(Object.keys(seed.fields).filter((name) => /group|pending|reverses|time/.test(name))).toEqual([]);
  expect(Object.keys(seed.outcome!).filter((name) => /hold|held|released/.test(name))).toEqual([]);
});

test('decoded records show labels, label changes and refused sends', async () => {
  const { nextOffset } = await client.logRange();
  await client.createLedgers([{ code: 'LBL', scale: 2, autoOpen: true, defaultMinBalance: null }]);
  const payment = { debitAccount: 'payer', creditAccount: 'payee', ledger: 'LBL', amount: '1' };
  await client.transfer({ ...payment, id: 'labelled', labels: { order: '7' } });
  await client.labelTransfer('labelled', { invoice: '9', order: null });
  await client.send({ id: 'refused', amount: '5', from: [{ account: 'payer', max: '1' }], to: [{ account: 'payee' }] });
  const records = [];
  for (let i = 1; i <= 3; i++) records.push(decodeLedgerRecord((await client.consume(nextOffset + i)).value));
  expect(records).toMatchObject([
    { command: 'transfer', labels: { order: '7' } },
    { command: 'label_transfer', fields: { id: 'labelled' }, labels: { invoice: '9' }, deletedLabels: ['order'] },
    { command: 'split', fields: { id: 'refused', amount: '5' }, outcome: { result: 'insufficient_funds' } },
  ]);
});

test('the changes of a hold are read in pages, starting from its transaction', async () => {
  await client.transaction({ id: 'order', transfers: [{ ...pay, id: 'h', amount: '6', kind: 'pending' }] });
  for (const id of ['p1', 'p2', 'p3'])
    await client.transfer({ id, kind: 'post', pendingId: 'h', amount: '1', keepRest: true });
  const [first] = (await client.getTransaction('order', { pageSize: 2 })).transfers;
  expect(first).toMatchObject({ posted: '3.00', hold: { changedBy: ['p2', 'p3'] } });
  const last = await client.getTransfer('h', { pageSize: 2, pageToken: first!.nextPageToken! });
  expect([last.hold?.changedBy, last.nextPageToken]).toEqual([['p1'], undefined]);
  await expect(client.getTransfer('h', { pageSize: 1001 })).rejects.toMatchObject({ reason: 'PAGE_TOO_LARGE' });
});
