/** What docs/splits.md promises, through every API of a real node. */
import { type FlowOutcome, LedgerClient, partitionOfKey, type SendInput } from '../../../src/client';
import { ledgerOutput } from '../../cli/ledger/run-command';
import { runOffline } from '../../offline/run-offline';
import { ClusterInProcess } from '../../support/cluster-process';
import { fetchHistory } from '../../support/fetch-history';
import { start, type TestPostgres } from '../../support/postgres';

interface Running {
  cluster: ClusterInProcess;
  client: LedgerClient<'return'>;
  postgres?: TestPostgres;
}
const running = {} as Running;

/** Returns a name that a ledger with four partitions places in this one. */
function nameIn(partition: number, role: string): string {
  return Array.from({ length: 100 }, (_, i) => `${role}:${i}`).find((name) => partitionOfKey(name, 4) === partition)!;
}

let shops = 0;
/** The partition of the buyer's cash. The bonus is in partition 1. */
let cashPartition = 1;

/** Opens the accounts of a marketplace. The buyer has 30.00 of bonus and 200.00 of cash. */
async function marketplace() {
  const name = (partition: number, role: string): string => nameIn(partition, `${role}-${shops}`);
  shops++;
  const [bonus, cash, shipping] = [name(1, 'bonus'), name(cashPartition, 'cash'), name(1, 'shipping')];
  const [seller, fees, tax] = [name(2, 'seller'), name(3, 'fees'), name(0, 'tax')];
  const { client } = running;
  const names = [bonus, cash, shipping, seller, fees, tax];
  await client.openAccounts(names.map((one) => ({ name: one, ledger: 'EUR' })));
  await client.transfer({ debitAccount: 'bank', creditAccount: bonus, amount: '30' });
  await client.transfer({ debitAccount: 'bank', creditAccount: cash, amount: '200' });
  const order = {
    amount: '100.00',
    from: [{ account: bonus, max: '20.00' }, { account: cash }],
    to: [
      { account: shipping, amount: '4.90' },
      { account: seller, share: '85%' },
      { account: fees, share: '12%' },
      { account: tax, share: 'remaining' },
    ],
  } satisfies SendInput;
  const balances = async (field: 'posted' | 'available' = 'posted') =>
    (await client.balances(names)).balances.map((balance) => balance[field]);
  return { id: `order-${shops}`, bonus, cash, shipping, seller, fees, tax, order, balances };
}

const BEFORE = ['30.00', '200.00', '0.00', '0.00', '0.00', '0.00'];
const AFTER = ['10.00', '120.00', '4.90', '80.84', '11.41', '2.85'];
const LEGS = ['4.90', '15.10', '65.74', '11.41', '2.85'];
const moved = ({ transfers }: FlowOutcome): string[] => transfers.map(({ amountMoved }) => amountMoved);

async function http(method: string, path: string, body?: object) {
  const response = await fetchHistory(`http://${running.cluster.node(0).addresses.http}/api/v1${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    ...(body && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (response.status >= 500) throw new Error(`${method} ${path} answered ${response.status}: ${text}`);
  return { status: response.status, body: JSON.parse(text) as Record<string, never> };
}

function ledger(...args: string[]): Promise<string> {
  return ledgerOutput(['--addr', running.cluster.addresses[0]!, ...args]);
}

/** Resolves to `ok`, or to the output of a command that failed. */
async function nodeCommand(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runOffline(args);
  return code === 0 ? 'ok' : stdout + stderr;
}

function runNode(partitions: number, database: 'embedded' | 'server'): void {
  beforeAll(async () => {
    if (database === 'server') running.postgres = await start({ migrated: partitions === 1 });
    running.cluster = await ClusterInProcess.start({
      nodes: 1,
      database: running.postgres?.url ?? 'embedded',
      flags: ['--partitions', String(partitions)],
    });
    running.client = await LedgerClient.connect({
      addresses: running.cluster.addresses,
      timeoutMs: 60_000,
      refusals: 'return',
    });
    await running.client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await running.client.openAccounts([{ name: 'bank', ledger: 'EUR', minBalance: null }]);
    // On a busy machine, the start of the embedded Postgres can outlast the client's timeout.
    await running.cluster.node(0).until('the projection', 300_000, async () => {
      return (await running.client.status())[0]?.status?.projection === 'running';
    });
  }, 480_000);

  afterAll(async () => {
    await running.client?.close();
    await running.cluster?.close();
    await running.postgres?.stop();
  }, 60_000);
}

export function moneyFlowsContract(partitions: number, database: 'embedded' | 'server'): void {
  runNode(partitions, database);
  jest.setTimeout(300_000);
  describe('a send', sends);
  describe('a send', refusedOpenings);
  describe('a transaction as a whole', wholeTransactions);
  describe('concurrent and retried parts of a transaction', concurrentParts);
  describe('a hold', holds);
  describe('labels', labels);
  describe('conditions', conditions);
  describe('the command line', commandLine);
  if (partitions > 1) {
    describe('with sources in two partitions', () => {
      beforeAll(() => void (cashPartition = 2));
      afterAll(() => void (cashPartition = 1));
      describe('a send', sends);
      describe('a transaction as a whole', wholeTransactions);
      describe('concurrent and retried parts of a transaction', concurrentParts);
      describe('conditions', conditions);
    });
  }

  test('the ledger can be divided into another number of partitions', async () => {
    const folder = running.cluster.node(0).dataDir;
    const backup = `${folder}.backup`;
    expect(await nodeCommand('backup', '--addr', running.cluster.addresses[0]!, '--to', backup)).toBe('ok');
    expect(await nodeCommand('repartition', '--from', backup, '--partitions', '3', '--data-dir', `${folder}-new`)).toBe(
      'ok',
    );
  });

  test('the projection agrees with the log', async () => {
    const { cluster, client, postgres } = running;
    const flags = ['--data-dir', cluster.node(0).dataDir, ...(postgres ? ['--database-url', postgres.url] : [])];
    await client.sql('SELECT 1', { consistency: 'linearizable' });
    await cluster.stop(0);
    expect(await nodeCommand('verify', '--projection', ...flags)).toBe('ok');
  });
}

function sends(): void {
  test('drains the sources in order, and a repeat gets the first answer', async () => {
    const { client } = running;
    const { id, order, balances, bonus, seller } = await marketplace();
    const trial = await client.send({ id, ...order, dryRun: true });
    expect([trial.result, moved(trial), trial.balances.length, await balances()]).toEqual(['ok', LEGS, 6, BEFORE]);
    const first = await client.send({ id, ...order });
    expect([first.result, moved(first), await balances()]).toEqual(['ok', LEGS, AFTER]);
    expect(first.transfers[1]).toMatchObject({ from: bonus, to: seller });
    const again = await client.send({ id, ...order });
    expect([again.replayed, moved(again), await balances()]).toEqual([true, LEGS, AFTER]);
    expect((await client.send({ id, ...order, amount: '99' })).result).toBe('exists_with_different_transfers');
    expect((await client.send({ id, ...order, labels: { a: 'b' } })).result).toBe('exists_with_different_labels');
    expect((await client.proof(first.transfers[2]!.id)).id).toBe(first.transfers[2]!.id);
  });

  test('moves nothing if the sources fall short or a payee refuses', async () => {
    const { client } = running;
    const { id, order, balances, fees } = await marketplace();
    expect(await client.send({ id, ...order, amount: '220.01' })).toMatchObject({
      result: 'insufficient_funds',
      transfers: [],
    });
    expect(await client.send({ id, ...order, amount: '220.01' })).toMatchObject({
      result: 'insufficient_funds',
      replayed: true,
    });
    await client.updateAccounts([{ account: fees, closed: true }]);
    expect((await client.send({ ...order, dryRun: true })).result).toBe('credit_account_closed');
    expect((await client.send(order)).result).toBe('credit_account_closed');
    expect(await balances('available')).toEqual(BEFORE);
  });

  test('of everything may find nothing', async () => {
    const { cash, seller } = await marketplace();
    const send = { amount: 'all', from: [{ account: cash }], to: [{ account: seller }] };
    const sweep = (id: string) => http('POST', '/transactions', { id: `${id} ${cash}`, send });
    expect(await sweep('first')).toMatchObject({
      status: 201,
      body: { transfers: [{ from: cash, to: seller, amount_moved: '200.00' }] },
    });
    expect(await sweep('second')).toMatchObject({ status: 201, body: { result: 'ok', transfers: [] } });
    expect(await http('GET', `/transactions/second ${cash}`)).toMatchObject({
      status: 200,
      body: { result: 'ok', transfers: [] },
    });
  });

  test('with bad input names the field', async () => {
    const { id, order, balances, seller, cash } = await marketplace();
    const cases: [object, string][] = [
      [{ to: [{ account: seller, share: '90%' }] }, 'to: The shares must sum'],
      [{ to: [{ account: seller, share: 'half' }] }, 'to[0].share'],
      [{ to: [{ account: seller, part: '1' }] }, 'send.to[0]'],
      [{ from: [{ account: cash, max: '0.001' }] }, 'from[0].max'],
      [{ from: [] }, 'from:'],
      [{ amount: 100 }, 'amount must be text'],
    ];
    for (const [change, text] of cases) {
      const { status, body } = await http('POST', '/transactions', { id, send: { ...order, ...change } });
      expect([status, JSON.stringify(body)]).toEqual([400, expect.stringContaining(text)]);
    }
    expect(await balances()).toEqual(BEFORE);
  });
}

function wholeTransactions(): void {
  test('is refunded in parts, and the last one clears every leg', async () => {
    const { id, order, balances } = await marketplace();
    await http('POST', '/transactions', { id, labels: { order: id }, send: order });
    const refund = (name: string, amount?: string) =>
      http('POST', `/transactions/${id}/reverse`, { request_id: `${id} ${name}`, amount });
    const first = await refund('first', '33.33');
    expect(first.status).toBe(201);
    expect(await refund('first', '33.33')).toMatchObject({ status: 201, body: { transfers: first.body['transfers'] } });
    expect((await refund('first', '33.34')).status).toBe(409);
    expect(await http('GET', `/transactions/${id}`)).toMatchObject({
      body: { labels: { order: id }, held: '0.00', posted: '100.00', reversed: '33.33' },
    });
    expect(await refund('too much', '66.68')).toMatchObject({
      status: 422,
      body: { code: 'reversed_transfer_amount_exceeded' },
    });
    expect((await refund('rest')).status).toBe(201);
    expect(await balances()).toEqual(BEFORE);
    expect((await refund('again')).status).toBe(422);
    expect((await running.client.listTransfers({ labels: { order: id } })).transfers).toHaveLength(15);
    expect((await http('POST', '/transactions/unknown/reverse', { request_id: 'r' })).status).toBe(404);
  });

  test('is held, posted in parts, voided and refunded', async () => {
    const { client } = running;
    const { id, order, balances } = await marketplace();
    expect(
      (await client.send({ id, ...order, pending: true, timeoutMs: 600_000 })).transfers.map(
        ({ amountHeld }) => amountHeld,
      ),
    ).toEqual(LEGS);
    expect((await client.postTransaction(id, { amount: '30', keepRest: true, dryRun: true })).result).toBe('ok');
    expect((await client.postTransaction(id, { amount: '30', keepRest: true })).result).toBe('ok');
    expect((await client.voidTransaction(id, { amount: '10' })).result).toBe('ok');
    expect(await client.getTransaction(id)).toMatchObject({ held: '60.00', posted: '30.00' });
    expect((await client.postTransaction(id, { amount: '60.01' })).result).toBe('pending_transfer_amount_exceeded');
    expect((await client.postTransaction(id, { id: `${id} last`, amount: '0.02' })).result).toBe('ok');
    expect(await client.postTransaction(id, { id: `${id} last`, amount: '0.02' })).toMatchObject({
      result: 'ok',
      replayed: true,
    });
    expect(await client.getTransaction(id)).toMatchObject({ held: '0.00', posted: '30.02' });
    expect((await client.reverseTransaction(id, { amount: '7' })).result).toBe('ok');
    expect((await client.reverseTransaction(id)).result).toBe('ok');
    expect([await balances(), await balances('available')]).toEqual([BEFORE, BEFORE]);
  });

  test('may have been given as a list of transfers', async () => {
    const { client } = running;
    const { id, cash, seller, fees, balances } = await marketplace();
    const transfers = [
      { debitAccount: cash, creditAccount: seller, amount: '10' },
      { debitAccount: cash, creditAccount: fees, amount: '1', labels: { part: 'fee' } },
    ];
    await client.transaction({ id, transfers, labels: { order: id } });
    const found = await client.getTransaction(id);
    expect([found.labels, found.transfers[1]?.labels]).toEqual([{ order: id }, { order: id, part: 'fee' }]);
    expect(moved(await client.reverseTransaction(id, { amount: '5.50' }))).toEqual(['5.00', '0.50']);
    await client.reverseTransaction(id);
    expect(await balances()).toEqual(BEFORE);
  });
}

/** The amounts do not divide evenly among the legs. */
const PARTS = ['0.01', '0.03', '7.77', '13.01', '19.99', '23.23'];
const cents = (amounts: readonly string[]): number[] => amounts.map((amount) => Math.round(100 * Number(amount)));
const sum = (amounts: readonly string[]): number => cents(amounts).reduce((total, one) => total + one, 0);
const answerOf = ({ result, transfers }: FlowOutcome) => ({
  result,
  legs: transfers.map(({ id, from, to, amountMoved }) => [id, from, to, amountMoved]),
});

/** Makes each request twice at the same time, and once more afterwards. Returns the answers, which must agree. */
async function eachThreeTimes(amounts: readonly string[], call: (amount: string) => Promise<FlowOutcome>) {
  const all = () => Promise.all(amounts.map(async (amount) => answerOf(await call(amount))));
  const [first, second] = await Promise.all([all(), all()]);
  expect([second, await all()]).toEqual([first, first]);
  return first;
}

function concurrentParts(): void {
  test('refund what was asked for, and the last refund clears every leg', async () => {
    const { client } = running;
    const { id, order, balances } = await marketplace();
    await client.send({ id, ...order });
    const answers = await eachThreeTimes(PARTS, (amount) => client.reverseTransaction(id, { id: id + amount, amount }));
    expect(answers.map(({ result, legs }) => [result, sum(legs.map((leg) => leg[3]!))])).toEqual(
      cents(PARTS).map((amount) => ['ok', amount]),
    );
    // Only one of these fits into the 35.96 that are left.
    const rivals = await Promise.all(['20', '21', '22'].map((amount) => client.reverseTransaction(id, { amount })));
    expect(rivals.map(({ result }) => result).sort()).toEqual([
      'ok',
      ...Array<string>(2).fill('reversed_transfer_amount_exceeded'),
    ]);
    await eachThreeTimes(['rest'], () => client.reverseTransaction(id, { id: `${id} rest` }));
    expect((await client.getTransaction(id)).transfers.map(({ reversed }) => reversed)).toEqual(LEGS);
    expect(await balances()).toEqual(BEFORE);
  });

  test('post and void what was asked for, until nothing is held', async () => {
    const { client } = running;
    const { id, order } = await marketplace();
    await client.send({ id, ...order, pending: true });
    const answers = await eachThreeTimes([...PARTS, '35.96'], (amount) =>
      amount === '35.96'
        ? client.voidTransaction(id, { id: id + amount, amount })
        : client.postTransaction(id, { id: id + amount, amount, keepRest: true }),
    );
    expect(new Set(answers.map(({ result }) => result))).toEqual(new Set(['ok']));
    expect(await client.getTransaction(id)).toMatchObject({ held: '0.00', posted: '64.04' });
  });

  test('repeat the refusal of a refund whose payee has spent the money', async () => {
    const { client } = running;
    const { id, order, fees } = await marketplace();
    await client.send({ id, ...order });
    await client.transfer({ debitAccount: fees, creditAccount: 'bank', amount: '11.41' });
    const [answer] = await eachThreeTimes(['50'], (amount) =>
      client.reverseTransaction(id, { id: id + amount, amount }),
    );
    expect([answer?.result, answer?.legs.length]).toEqual(['insufficient_funds', LEGS.length]);
  });

  test('refund a transaction that passed money through an empty account', async () => {
    const { client } = running;
    const { id, cash, seller, fees, balances } = await marketplace();
    const transfers = [
      { debitAccount: cash, creditAccount: seller, amount: '10' },
      { debitAccount: seller, creditAccount: fees, amount: '10' },
    ];
    expect((await client.transaction({ id, transfers })).result).toBe('ok');
    await eachThreeTimes(['2', '4'], (amount) => client.reverseTransaction(id, { id: id + amount, amount }));
    expect(moved(await client.reverseTransaction(id))).toEqual(['4.00', '4.00']);
    expect(await balances()).toEqual(BEFORE);
  });
}

function refusedOpenings(): void {
  test('that is refused opens no account, and is listed', async () => {
    const { client } = running;
    await client.createLedgers([
      { code: 'PTS', scale: 0, autoOpen: true, defaultMinBalance: '-50', defaultMaxBalance: '10' },
    ]);
    const [from, first, second] = [nameIn(1, 'issuer'), nameIn(2, 'member'), nameIn(3, 'member')];
    const to = [
      { account: first, amount: '5' },
      { account: second, amount: '11' },
    ];
    const send = { id: 'points', ledger: 'PTS', amount: '16', from: [{ account: from }], to };
    expect(await client.send(send)).toMatchObject({ result: 'exceeds_max_balance', replayed: false });
    expect(await client.send(send)).toMatchObject({ result: 'exceeds_max_balance', replayed: true });
    for (const name of [from, first, second]) expect((await http('GET', `/accounts/${name}`)).status).toBe(404);
    expect((await http('GET', '/transfers?ledger=PTS&result=exceeds_max_balance')).body['transfers']).toMatchObject([
      { from, to: second, amount: '11' },
    ]);
  });
}

function holds(): void {
  test.each(['bonus', 'seller'] as const)('for the %s is captured several times and adjusted', async (payee) => {
    const { client } = running;
    const { id, cash, [payee]: to } = await marketplace();
    await client.hold({ id, debitAccount: cash, creditAccount: to, amount: '50', timeoutMs: 600_000 });
    const change = (action: string, name: string, body: object) =>
      http('POST', `/transfers/${id}/${action}`, { request_id: `${id} ${name}`, ...body });
    expect(await change('post', 'first', { amount: '20', keep_rest: true })).toMatchObject({
      status: 201,
      body: { amount_moved: '20.00' },
    });
    expect((await change('post', 'first', { amount: '20', keep_rest: true })).status).toBe(201);
    expect(await change('adjust', 'too much', { amount: '180.01' })).toMatchObject({
      body: { code: 'insufficient_funds' },
    });
    expect((await change('adjust', 'more', { amount: '100' })).status).toBe(201);
    expect((await client.adjust(id, { amount: '70', timeoutMs: 900_000 })).result).toBe('ok');
    expect((await client.getTransfer(id)).hold).toMatchObject({ amount: '70.00', status: 'pending' });
    expect([(await client.balance(cash)).available, (await client.balance(to)).creditsPending]).toEqual([
      '110.00',
      '70.00',
    ]);
    expect((await client.post(id)).amountMoved).toBe('70.00');
    expect(await client.balance(cash)).toMatchObject({ posted: '110.00', debitsPending: '0.00' });
    expect((await client.adjust(id, { amount: '1' })).result).toBe('pending_transfer_already_posted');
  });

  test.each(['bonus', 'seller'] as const)('for the %s is adjusted in a transaction', async (payee) => {
    const { client } = running;
    const { id, cash, fees, [payee]: to } = await marketplace();
    await client.hold({ id, debitAccount: cash, creditAccount: to, amount: '150' });
    const change = (name: string, amount: string, fee: string) => {
      const transfers = [
        { kind: 'adjust', pendingId: id, amount },
        { debitAccount: cash, creditAccount: fees, amount: fee },
      ] as const;
      return client.transaction({ id: `${id} ${name}`, transfers });
    };
    expect((await change('too much', '160', '41')).result).toBe('insufficient_funds');
    expect((await change('more', '160', '10')).result).toBe('ok');
    // The fee needs the money that the decrease releases.
    expect((await change('less', '60', '100')).result).toBe('ok');
    expect(await change('less', '60', '100')).toMatchObject({ result: 'ok', replayed: true });
    expect((await client.getTransfer(id)).hold).toMatchObject({ amount: '60.00', status: 'pending' });
    expect(await client.balance(cash)).toMatchObject({ posted: '90.00', available: '30.00' });
    expect((await client.balance(to)).creditsPending).toBe('60.00');
    expect((await http('GET', `/transfers?account=${to}&kind=adjust&result=ok`)).body['transfers']).toHaveLength(2);
  });

  test('expires at its adjusted time', async () => {
    const { client } = running;
    const { id, cash, seller } = await marketplace();
    await client.hold({ id, debitAccount: cash, creditAccount: seller, amount: '50' });
    await client.post(id, { amount: '5', keepRest: true });
    await client.adjust(id, { timeoutMs: 50 });
    for await (const { balances } of client.watchBalances([seller])) if (balances[0]?.creditsPending === '0.00') break;
    expect(await client.balance(cash)).toMatchObject({ posted: '195.00', available: '195.00' });
  });
}

function labels(): void {
  test('of a transfer are inherited, changed and searched', async () => {
    const { client } = running;
    const { id, cash, seller } = await marketplace();
    const payment = { id, debitAccount: cash, creditAccount: seller, amount: '5', labels: { order: id, draft: 'yes' } };
    await client.transfer(payment);
    expect(await http('PATCH', `/transfers/${id}`, { labels: { draft: null, invoice: '7' } })).toMatchObject({
      status: 200,
      body: { labels: { order: id, invoice: '7' } },
    });
    expect(await client.transfer(payment)).toMatchObject({ result: 'ok', replayed: true });
    expect((await client.transfer({ ...payment, labels: { order: id, invoice: '7' } })).result).toBe(
      'exists_with_different_labels',
    );
    const refund = await client.reverse(id, { amount: '1', labels: { reason: 'broken' } });
    expect((await client.getTransfer(refund.id)).labels).toEqual({ order: id, invoice: '7', reason: 'broken' });
    expect((await http('GET', `/transfers?label.order=${id}&label.invoice=7`)).body['transfers']).toHaveLength(2);
    expect((await http('GET', `/transfers?label.order=${id}&label.draft=yes`)).body['transfers']).toHaveLength(0);
    expect((await http('GET', `/transfers?label=order%3D${id}&label.invoice=7`)).body['transfers']).toHaveLength(2);
    expect((await http('GET', `/transfers?label=order=${id}&label=draft=yes`)).body['transfers']).toHaveLength(0);
    expect((await http('GET', '/transfers?label=order')).body['code']).toBe('query_invalid');
    for (const account of [cash, seller]) {
      expect((await http('GET', `/accounts/${account}/statement?label.invoice=7`)).body['entries']).toHaveLength(2);
    }
  });

  test('of an account are changed and searched', async () => {
    const { id } = await marketplace();
    expect(
      (await http('POST', '/accounts', { name: id, ledger: 'EUR', labels: { owner: id, tier: '1' } })).status,
    ).toBe(201);
    expect((await http('PATCH', `/accounts/${id}`, { labels: { tier: null, city: 'Graz' } })).body['labels']).toEqual({
      owner: id,
      city: 'Graz',
    });
    expect((await http('GET', `/accounts?label.owner=${id}`)).body['accounts']).toMatchObject([{ name: id }]);
    // The client has not seen the writes through HTTP, so its default consistency would not wait for them.
    const inGraz = `SELECT name FROM ledger.accounts WHERE labels @> '{"city": "Graz"}'`;
    const { rows } = await running.client.sql(inGraz, { consistency: 'linearizable' });
    expect(rows).toEqual([[id]]);
    expect(await http('PATCH', `/accounts/${id}`, { labels: { big: 'x'.repeat(2048) } })).toMatchObject({
      body: { code: 'labels_too_large' },
    });
  });
}

function conditions(): void {
  test('are named when they fail, and a retry replays', async () => {
    const { client } = running;
    const { id, cash, seller, order } = await marketplace();
    const { version } = await client.balance(cash);
    const payment = { id, debitAccount: cash, creditAccount: seller, amount: '5', if: [{ account: cash, version }] };
    expect((await client.transfer(payment)).result).toBe('ok');
    expect(await client.transfer(payment)).toMatchObject({ result: 'ok', replayed: true });
    expect(await client.transfer({ ...payment, id: `${id} stale` })).toMatchObject({
      result: 'condition_failed',
      message: expect.stringContaining(`version ${version}`),
    });
    expect((await client.send({ ...order, if: [{ account: cash, availableGte: '115.01' }] })).result).toBe(
      'condition_failed',
    );
    expect((await client.send({ ...order, if: [{ account: cash, availableGte: '115' }] })).result).toBe('ok');
    const transfers = ['a', 'b'].map((name) => ({ request_id: `${id} ${name}`, from: cash, to: seller, amount: '10' }));
    const refused = await http('POST', '/transactions', {
      id: `${id} both`,
      transfers,
      if: [{ account: cash, available_gte: '100' }],
    });
    expect(refused).toMatchObject({ status: 422, body: { code: 'condition_failed' } });
    expect((await client.balance(cash)).available).toBe('115.00');
  });

  test.each(['shipping', 'tax'] as const)('can test the payee and any other account when %s is paid', async (payee) => {
    const { client } = running;
    const { id, bonus, fees, [payee]: to } = await marketplace();
    const payment = { debitAccount: bonus, creditAccount: to, amount: '5' };
    const upTo = (postedLte: string) => ({
      if: [
        { account: fees, version: 0 },
        { account: to, postedLte },
      ],
    });
    const refused = { ...payment, id: `${id} refused`, ...upTo('4.99') };
    const refusal = { result: 'condition_failed', message: expect.stringContaining('posted_lte 4.99') };
    expect(await client.transfer(refused)).toMatchObject({ ...refusal, replayed: false });
    expect(await client.transfer(refused)).toMatchObject({ ...refusal, replayed: true });
    expect((await client.transfer({ ...payment, id: `${id} paid`, ...upTo('5') })).result).toBe('ok');
    await client.hold({ ...payment, id });
    expect((await client.adjust(id, { amount: '8', ...upTo('4') })).result).toBe('condition_failed');
    expect((await client.adjust(id, { amount: '7', ...upTo('5') })).result).toBe('ok');
    expect((await client.post(id, upTo('11.99'))).result).toBe('condition_failed');
    expect(await client.post(id, upTo('12'))).toMatchObject({ result: 'ok', amountMoved: '7.00' });
    expect((await client.reverse(`${id} paid`, upTo('7'))).result).toBe('ok');
    expect(await client.balance(to)).toMatchObject({ posted: '7.00', creditsPending: '0.00', version: 5 });
    expect((await http('GET', `/transfers?account=${to}&result=ok`)).body['transfers']).toHaveLength(5);
  });
}

function commandLine(): void {
  test('sends, refunds and labels', async () => {
    const { id, cash, seller, fees } = await marketplace();
    const parts = ['--from', cash, '--to', `${seller}=2/3`, '--to', `${fees}=remaining`];
    expect(
      await ledger('send', '10', ...parts, '--id', id, '--label', 'via=cli', '--if', `${cash} posted>=190`),
    ).toContain('6.67');
    await ledger('reverse-transaction', id, '1');
    expect(await ledger('lookup-transaction', id)).toMatch(/reversed\s+1\.00[^]*via=cli/);
    const [leg] = (await running.client.getTransaction(id)).transfers;
    expect(await ledger('label', leg!.id, 'seen=yes', '--delete', 'via')).toContain('seen=yes');
    expect(await ledger('transfers', '--label', 'seen=yes')).toContain(leg!.id);
  });
}
