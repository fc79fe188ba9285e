import { decodeLedgerRecord, type LedgerClient, packTransfers } from '../../src/client';
import { InMemoryCluster, noLeader } from './in-memory-cluster';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;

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

describe('grants, upTo and the divisions of rules version 8', () => {
  const MAY = Date.parse('2090-05-31T22:00Z') * 1000;
  const spending = { from: [{ account: 'Alice', grants: true }], to: [{ account: 'Bob' }] };
  const openGrant = (name: string, terms: object = {}, fields: object = {}) =>
    client.openAccounts([{ name: `Alice:${name}`, ledger: 'USD', grant: { of: 'Alice', ...terms }, ...fields }]);
  const fund = (creditAccount: string, amount: string) =>
    client.transfer({ debitAccount: 'funds', creditAccount, amount });
  const posted = async (...names: string[]) => (await client.balances(names)).balances.map((one) => one.posted);

  test('an account and its record have the terms, which can open it again', async () => {
    const [opened] = await openGrant('may', { expiresAt: '2090-06-01', priority: 0 }, { timeZone: 'Europe/Berlin' });
    await openGrant('plan');
    await openGrant('old', { expiresAt: '2020-01-01' });
    await fund('Alice:old', '1');
    const { accounts } = await client.listAccounts({ prefix: 'Alice', unswept: false });
    expect(accounts.map(({ account }) => account.grant)).toStrictEqual([
      undefined,
      { of: 'Alice', expiresAt: MAY, priority: 0, expired: false },
      { of: 'Alice', priority: 50, expired: false },
      { of: 'Alice', expiresAt: Date.parse('2020-01-01') * 1000, priority: 50, expired: true },
    ]);
    expect((await client.listAccounts({ unswept: true })).accounts).toEqual([accounts[3]]);
    expect(await client.openAccounts([accounts[1]!.account])).toMatchObject([{ result: 'ok', replayed: true }]);
    expect(decodeLedgerRecord((await client.consume(opened!.offset)).value).fields).toMatchObject({
      grant_of: 'Alice',
      grant_expires_at: String(MAY),
      grant_priority: 0,
    });
    for (const terms of [{ expiresAt: 0 }, { expiresAt: '0' }])
      await expect(openGrant('never', terms)).rejects.toThrow(/expiresAt must not be 0/);
    await expect(openGrant('never', { expire: 1 })).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
  });

  test('a send spends grants, and only a balance that asks for them lists them, also among other reads', async () => {
    await openGrant('may', { expiresAt: MAY, priority: 1 });
    await openGrant('plan');
    for (const name of ['Alice:may', 'Alice:plan']) await fund(name, '5');
    const { balances } = await client.send({ ...spending, amount: '2', pending: true, returnBalances: true });
    expect(balances.filter((one) => 'spendable' in one)).toMatchObject([{ account: 'Alice', spendable: '18.00' }]);
    const reads = await Promise.all([false, true, true, false].map((grants) => client.balance('Alice', { grants })));
    expect(reads.map((one) => 'spendable' in one || 'grants' in one)).toEqual([false, true, true, false]);
    expect([reads[1]!.spendable, reads[2]!.grants]).toStrictEqual([
      '18.00',
      [
        { account: 'Alice:may', expiresAt: MAY, priority: 1, posted: '5.00', spendable: '3.00' },
        { account: 'Alice:plan', priority: 50, posted: '5.00', spendable: '5.00' },
      ],
    ]);
  });

  test('concurrent reads of a balance keep their own consistency', async () => {
    const reads = (cluster.shared.beforeRead = jest.fn());
    await Promise.all(
      (['at-least', 'linearizable'] as const).map((consistency) => client.balance('Bob', { consistency })),
    );
    expect(reads.mock.calls.map(([{ level }]) => level).sort()).toEqual(['AT_LEAST', 'LINEARIZABLE']);
  });

  test.each([
    [{ upTo: '12' }, '12.00'],
    [{ upTo: '19', max: '3' }, '13.00'],
    [{ upTo: '19', amount: '4' }, '14.00'],
    [{ upTo: '19', share: '50%' }, '15.00'],
  ])('a destination with %j is filled to %s', async (fields, balance) => {
    const to = [
      { account: 'Alice', ...fields },
      { account: 'Bob', share: 'remaining' },
    ];
    await client.send({ amount: '10', from: [{ account: 'funds' }], to });
    expect(await posted('Alice')).toEqual([balance]);
  });

  test.each([
    [{ max: '3' }, '7.00'],
    [{ keep: '4' }, '4.00'],
  ])('a source with grants set to false keeps %j', async (fields, balance) => {
    await client.send({ ...spending, amount: 'all', from: [{ account: 'Alice', grants: false, ...fields }] });
    expect(await posted('Alice')).toEqual([balance]);
  });

  test('a refund has the ledger of its amount and its division', async () => {
    await client.openAccounts([{ name: 'fees', ledger: 'USD' }]);
    const transfers = [
      { ...pay, amount: '4' },
      { ...pay, creditAccount: 'fees', amount: '4' },
      { ...pay, debitAccount: 'funds', amount: '12' },
    ];
    await client.transaction({ id: 'sale', transfers });
    const refund = (ledger: string) => client.reverseTransaction('sale', { amount: '5', ledger, divide: 'per_payee' });
    expect((await refund('EUR')).result).toBe('accounts_must_have_the_same_ledger');
    await refund('USD');
    expect(await posted('Alice', 'funds', 'Bob', 'fees')).toEqual(['3.00', '-18.00', '12.00', '3.00']);
  });
});
