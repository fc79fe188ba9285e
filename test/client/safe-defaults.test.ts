/** With default settings, no refusal can be overlooked, and nothing blank means everything. */
import { LedgerClient, LedgerError, packTransfers, type Refusals } from '../../src/client';
import { requireAllOk } from '../../src/client/refusals';
import { InMemoryCluster } from './in-memory-cluster';

type Call = () => Promise<any>;

const payment = { debitAccount: 'a', creditAccount: 'b', amount: '10', ledger: 'USD' };
const order = { amount: '1', from: [{ account: 'a' }], to: [{ account: 'b' }] };
const tooMuch = { ...payment, debitAccount: 'wallet' };
let cluster: InMemoryCluster;
let client: LedgerClient;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(1);
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
  await client.openAccounts([{ name: 'wallet', ledger: 'USD', minBalance: '0' }]);
  await client.transfer({ ...payment, id: 'paid' });
  await client.hold({ ...payment, id: 'held' });
});

afterEach(async () => {
  await client.close();
  await cluster.close();
});

const errorOf = (call: Promise<unknown>): Promise<LedgerError> =>
  call.then(
    () => Promise.reject(new Error('The call has resolved.')),
    (error) => error,
  );

describe('a refusal', () => {
  const fromWallet = { ...order, from: [{ account: 'wallet' }] };
  const WRITES: Record<string, (client: LedgerClient<Refusals>) => Promise<any>> = {
    transfer: (c) => c.transfer(tooMuch),
    'transfer with a signal': (c) => c.transfer(tooMuch, { signal: new AbortController().signal }),
    'invalid transfer': (c) => c.transfer({ ...payment, amount: '1,5' }),
    'reused id': (c) => c.transfer({ ...payment, id: 'paid', amount: '11' }),
    hold: (c) => c.hold(tooMuch),
    post: (c) => c.post('held', { amount: '11' }),
    void: (c) => c.void('none'),
    adjust: (c) => c.adjust('none', { amount: '1' }),
    reverse: (c) => c.reverse('none'),
    transaction: (c) => c.transaction({ transfers: [payment, tooMuch] }),
    send: (c) => c.send(fromWallet),
    'dry run of a send': (c) => c.send({ ...fromWallet, dryRun: true }),
    postTransaction: (c) => c.postTransaction('reserved', { amount: '11' }),
    voidTransaction: (c) => c.voidTransaction('reserved', { amount: '11' }),
    reverseTransaction: (c) => c.reverseTransaction('reserved', { amount: '11' }),
    settle: (c) => c.settle('reserved', { cost: '20', from: order.from, to: [{ account: 'closed' }] }),
    transfers: (c) => c.transfers([tooMuch]),
    batch: (c) => c.batch([{ ...tooMuch, id: 'one' }]),
    createLedgers: (c) => c.createLedgers([{ code: 'USD', scale: 7 }]),
    openAccounts: (c) => c.openAccounts([{ name: 'x', ledger: 'XXX' }]),
    updateAccounts: (c) => c.updateAccounts([{ account: 'walet', frozen: 'all' }]),
  };

  test("rejects each kind of write, and is an outcome with refusals: 'return'", async () => {
    const returning = await cluster.connect();
    await client.send({ ...order, id: 'reserved', pending: true });
    await client.openAccounts([{ name: 'closed', ledger: 'USD' }]);
    await client.updateAccounts([{ account: 'closed', closed: true }]);
    for (const [name, write] of Object.entries(WRITES)) {
      const [{ result }] = [await write(returning)].flat();
      expect([name, result]).not.toEqual([name, 'ok']);
      const error = await errorOf(write(client));
      expect([name, error]).toEqual([name, expect.any(LedgerError)]);
      expect([name, error]).toMatchObject([name, { result, reason: result.toUpperCase(), outcomeUnknown: false }]);
      expect([name, error.outcome ?? error.outcomes![0]]).toMatchObject([name, { result }]);
    }
    await returning.close();
    expect(cluster.shared.posted('b')).toBe('10.00');
  });

  test('concerns only its own call, whereas the repeat of a success resolves', async () => {
    const calls = [{ ...payment, id: 'paid' }, { ...tooMuch, id: 'no' }, payment].map((one) => client.transfer(one));
    expect(await Promise.allSettled(calls)).toMatchObject([
      { value: { result: 'ok', replayed: true } },
      { reason: { id: 'no', code: 'FAILED_PRECONDITION', outcome: { replayed: false } } },
      { value: { result: 'ok', replayed: false } },
    ]);
    expect((await errorOf(client.transfer({ ...tooMuch, id: 'no' }))).outcome).toMatchObject({ replayed: true });
    expect(await client.openAccounts([{ name: 'wallet', ledger: 'USD', minBalance: '0' }])).toMatchObject([
      { result: 'ok' },
    ]);
    expect(await client.dryRun({ transfers: [tooMuch] })).toMatchObject({
      transfers: [{ result: 'insufficient_funds' }],
    });
  });

  test('in a list has every outcome, and names the cause of a failed transaction', async () => {
    const items = [
      { ...payment, id: 'first' },
      { ...payment, id: 'linked', transaction: 'both' },
      { ...tooMuch, id: 'cause', transaction: 'both' },
    ];
    const error = await errorOf(client.batch(items));
    expect(error).toMatchObject({ result: 'insufficient_funds', ids: ['first', 'linked', 'cause'] });
    expect(error.outcomes!.map(({ result }) => result)).toEqual(['ok', 'linked_transfer_failed', 'insufficient_funds']);
    expect(error.message).toContain('(cause, at index 2) 1 of the 3 items succeeded.');
    const { outcomes } = await errorOf(client.transfers([tooMuch, payment]));
    expect(outcomes).toMatchObject([{ result: 'insufficient_funds' }, { amountMoved: '10.00' }]);
    expect((await errorOf(client.transaction({ transfers: [payment, tooMuch] }))).outcome).toMatchObject({ failed: 1 });
  });

  test('of a packed row has the whole outcome, and survives JSON and cloning', async () => {
    const [a, b, wallet] = (await client.accountHandles(['a', 'b', 'wallet'])).map(({ handle }) => handle);
    const rows = packTransfers([
      { debitHandle: b!, creditHandle: a!, amountMinor: 5n, balancing: true },
      { debitHandle: wallet!, creditHandle: b!, amountMinor: 5n },
    ]);
    const error = await errorOf(client.submitRows(rows));
    const expected = { result: 'insufficient_funds', outcome: { count: 2, refused: [{ row: 1 }] } };
    expect(error).toMatchObject(expected);
    expect(LedgerError.from(JSON.parse(JSON.stringify(error)))).toMatchObject(expected);
    expect(LedgerError.from({ message: error.message, stack: error.stack })?.result).toBe('insufficient_funds');
  });

  test.each([
    [['partition_unavailable', 'insufficient_funds'], 'PARTITION_UNAVAILABLE'],
    [['ok', 'insufficient_funds', 'partition_unavailable'], 'OUTCOME_UNKNOWN'],
    [['insufficient_funds', 'transfer_under_way'], 'OUTCOME_UNKNOWN'],
  ])('does not hide the temporary result in %j', (results, reason) => {
    const outcomes = results.map((result) => ({ result, message: '', offset: 0, timestamp: 0, replayed: false }));
    expect(() => requireAllOk(outcomes)).toThrow(expect.objectContaining({ reason, result: undefined, outcomes }));
  });
});

describe('a blank value', () => {
  async function expectRefusals(calls: [Call, string][]): Promise<void> {
    const { reads, writes } = cluster.apis[0]!;
    for (const [call, field] of calls)
      expect([field, await errorOf((async () => call())())]).toMatchObject([
        field,
        { reason: 'INVALID_ARGUMENT', details: { field }, address: undefined },
      ]);
    expect(cluster.apis[0]).toMatchObject({ reads, writes });
  }

  test.each<any>([undefined, null, ''])('%p is refused as an amount or a bound', async (amount) => {
    const refund = { id: 'refund', reverses: 'paid', amount };
    class Refund {
      amount = amount;
    }
    const condition = (field: string) => ({ ...payment, if: [{ account: 'a', version: 2, [field]: amount }] });
    const party = (side: string, field: string) => ({ ...order, [side]: [{ account: 'wallet', [field]: amount }] });
    const limit = (field: string) => [{ per: 'day', amount: '1', count: 1, [field]: amount } as const];
    await expectRefusals([
      [() => client.transfer(refund), 'transfer.amount'],
      [() => client.reverse('paid', { amount }), 'transfer.amount'],
      [() => client.reverse('paid', new Refund()), 'transfer.amount'],
      [() => client.post('held', { amount }), 'transfer.amount'],
      [() => client.void('held', { amount }), 'transfer.amount'],
      [() => client.adjust('held', { amount, timeoutMs: 60_000 }), 'transfer.amount'],
      [() => client.transfers([payment, refund]), 'transfers[1].amount'],
      [() => client.batch([refund]), 'transfers[0].amount'],
      [() => client.transaction({ transfers: [payment, refund] }), 'transaction.transfers[1].amount'],
      [() => client.dryRun({ transfers: [refund] }), 'items.transfers[0].amount'],
      [() => client.postTransaction('held', { amount }), 'input.amount'],
      [() => client.voidTransaction('held', { share: amount }), 'input.share'],
      [() => client.reverseTransaction('paid', { amount }), 'input.amount'],
      [() => client.transfer({ ...payment, if: amount }), 'transfer.if'],
      [() => client.transfer({ ...payment, reverses: amount }), 'transfer.reverses'],
      [() => client.batch([{ ...payment, id: 'x', reverses: amount }]), 'transfers[0].reverses'],
      [() => client.transfer({ ...payment, kind: amount }), 'transfer.kind'],
      [() => client.post('held', { amount: '1', keepRest: amount }), 'transfer.keepRest'],
      [() => client.postTransaction('held', { amount: '1', keepRest: amount }), 'input.keepRest'],
      [() => client.send({ ...order, pending: amount }), 'send.pending'],
      [() => client.send({ ...order, dryRun: amount }), 'send.dryRun'],
      [() => client.settle('held', { cost: '1', dryRun: amount }), 'input.dryRun'],
      [() => client.accounting.balanceProof('a', { before: amount }), 'options.before'],
      ...['at', 'before'].flatMap((field): [Call, string][] => [
        [() => client.balance('a', { [field]: amount }), `options.${field}`],
        [() => client.accounting.totals('USD', 'a', { [field]: amount }), `options.${field}`],
      ]),
      [() => client.send({ ...order, if: amount }), 'send.if'],
      [() => client.batch([{ ...payment, id: 'x', transactionIf: amount }]), 'transfers[0].transactionIf'],
      [() => client.settle('held', { cost: '1', from: [{ account: 'a', max: amount }] }), 'input.from[0].max'],
      ...['version', 'availableGte', 'postedLessHoldsGte', 'postedGte', 'postedLte'].map((field): [Call, string] => [
        () => client.transfer(condition(field)),
        `transfer.if[0].${field}`,
      ]),
      ...['from.max', 'from.keep', 'to.amount', 'to.share', 'to.max', 'to.upTo'].map((path): [Call, string] => [
        () => client.send(party(...(path.split('.') as [string, string]))),
        `send.${path.replace('.', '[0].')}`,
      ]),
      ...['amount', 'count'].map((field): [Call, string] => [
        () => client.updateAccounts([{ account: 'a', spendingLimits: limit(field) }]),
        `changes[0].spendingLimits[0].${field}`,
      ]),
      [() => client.updateAccounts([{ account: 'a', frozen: amount, locked: false }]), 'changes[0].frozen'],
    ]);
    expect(await client.reverse('paid', { id: 'refund' })).toMatchObject({ amountMoved: '10.00' });
  });

  test.each<any>([[undefined], [null], [''], [[]], [{}]])('%p is refused in every filter', async (blank) => {
    const { accounting, events } = client;
    const range = 'fromOffset toOffset fromTime toTime';
    const lists = 'types commands ledgers accounts handles results';
    const url = 'https://shop.example/';
    const filters: [(options: any) => Promise<unknown>, string, string?][] = [
      [
        (o) => client.listTransfers(o),
        `account side ids ledger kinds results codes minAmount maxAmount labels ${range}`,
      ],
      [(o) => client.iterateTransfers(o).next(), 'account'],
      [(o) => client.listAccounts(o), 'ledger prefix pattern labels minPosted maxPosted minAvailable maxAvailable'],
      [(o) => client.iterateAccounts(o).next(), 'prefix'],
      [(o) => client.listHolds('a', o), 'side ledger'],
      [(o) => client.sagas(o), 'id'],
      [(o) => client.consumeStream(0, o).next(), 'filter until'],
      [(filter) => client.stream().consume({ filter }).next(), lists, 'options.filter'],
      [(o) => client.createWebhook('shop', url, o), 'filter'],
      [(filter) => client.createWebhook('shop', url, { filter }), `${lists} eventTypes`, 'options.filter'],
      [(filter) => client.updateWebhook('shop', { filter }), `${lists} eventTypes`, 'options.filter'],
      [(filter) => client.stream().updateConsumer('c', { filter }), 'types accounts ledgers', 'update.filter'],
      [(o) => client.stream().resetConsumer('c', 'latest', o), 'partition'],
      [(o) => events.list(o), 'types accounts ledgers fromTime'],
      [(o) => events.watch(o).next(), 'accounts'],
      [(o) => events.join('c', o).next(), 'types accounts ledgers'],
      [(o) => accounting.chart('USD', o), 'account'],
      [(o) => accounting.statement('a', o), `ledger labels ${range}`],
      [(o) => accounting.dailyBalances('a', o), 'from to'],
      [(o) => accounting.sums('USD', '*', o), 'from to labels ledgers'],
      [(o) => accounting.trialBalance('USD', o), 'from to prefix ledgers'],
      [(o) => accounting.trialBalanceCsv('USD', o).next(), 'from to prefix'],
      [(o) => accounting.journal('USD', 'hledger', o).next(), 'from to'],
    ];
    await expectRefusals([
      ...filters.flatMap(([call, fields, path = 'options']) =>
        fields.split(' ').map((field): [Call, string] => [() => call({ [field]: blank }), `${path}.${field}`]),
      ),
      [() => events.list({ accounts: ['a', blank] }), 'options.accounts[1]'],
    ]);
  });

  test('is accepted where it is harmless', async () => {
    const blanks = (names: string): object => Object.fromEntries(names.split(' ').map((name) => [name, undefined]));
    const options = blanks('timeoutMs signal consistency');
    await client.transfer({ ...payment, ...blanks('id code labels metadata effectiveTime force') }, options);
    await client.send({ ...order, if: [], ...blanks('id ledger labels') });
    await client.updateAccounts([{ account: 'wallet', maxBalance: '5', ...blanks('minBalance frozen labels') }]);
    const { accounts } = await client.listAccounts({ prefix: 'wal', ...blanks('pageToken pageSize') });
    expect(accounts).toMatchObject([{ account: { minBalance: '0.00', maxBalance: '5.00' } }]);
  });
});
