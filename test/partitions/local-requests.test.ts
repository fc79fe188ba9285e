/** With placement keys, a request whose accounts and ids share a key involves one partition. */
import { transferIdsOf } from '../../src/client/ids/transaction-ids';
import { uuidForPartition } from '../../src/client/ids/transfer-ids';
import { NodeError } from '../../src/errors/node-error';
import { partitionOfKey } from '../../src/placement/key-partition';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { type Answer, hasSucceeded, resultsOf, sendTogether, serviceOf } from '../support/service-calls';
import { type Access } from '../../src/security/access';
import { Policy } from '../../src/security/permissions/policy';
import { accessUnder } from '../support/policy-access';
import { NumberedPort } from './numbered-port';
import { InMemoryPartitions } from './in-memory-partitions';
import { chunkOf } from '../../src/partitions/requests';

/** Returns a text that belongs to the partition, both among 4 and among 16. */
function textIn(partition: number, stem: string): string {
  for (let n = 100; ; n++) if (partitionOfKey(`${stem}${n}`, 16) === partition) return `${stem}${n}`;
}

const [SHOP, OTHER] = [1, 2].map((partition) => `{${textIn(partition, 'shop-')}}`) as [string, string];

let partitions: InMemoryPartitions;
let call: (method: string, request: object, access?: Access) => Promise<Answer>;

async function start({ count = 4, placesIds = true, isRestored = false } = {}): Promise<void> {
  partitions = new InMemoryPartitions(
    { partitions: count, hasKeys: placesIds, isRestored },
    undefined,
    (number) => new NumberedPort(number),
  );
  if (!placesIds) {
    // Clusters that were created under older rules place only their accounts.
    const chunk = chunkOf([{ kind: 'use_placement_keys', placesIds }]);
    partitions.groups[0]!['commit']({ type: 1, kind: 'system', chunk, count: 1, subject: '' });
  }
  await partitions.submit(createLedger('USD'));
  for (const shop of [SHOP, OTHER])
    await partitions.submit(
      openAccount(`${shop}buyer`, { min: 'none' }),
      openAccount(`${shop}seller`),
      openAccount(`${shop}fees`),
    );
  const service = serviceOf(partitions.ledger, setImmediate);
  call = (method, request, access) => service({ method, request }, 20_000, access);
  await call('Send', order(`${SHOP}first`));
}

afterEach(async () => {
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
});

function order(id: string, shop = SHOP, feesOf = shop): object {
  const to = [
    { account: `${shop}seller`, share: '90%' },
    { account: `${feesOf}fees`, share: 'remaining' },
  ];
  return { id, amount: '10', from: [{ account: `${shop}buyer` }], to };
}

function payment(id: string, fields = {}): object {
  return { id, debit_account: `${SHOP}buyer`, credit_account: `${SHOP}seller`, amount: '1', ...fields };
}

/** Resolves to the number of records in each commit of the work, by partition. */
async function commitsOf(work: () => Promise<unknown>): Promise<Record<number, number[]>> {
  for (const { submitted } of partitions.groups) submitted.length = 0;
  await work();
  const counts = partitions.groups.map(
    ({ submitted }, number) => [number, submitted.map(({ count }) => count)] as const,
  );
  return Object.fromEntries(counts.filter(([, commits]) => commits.length > 0));
}

function stopOtherPartitions(): void {
  for (const group of partitions.groups.slice(2))
    group.beforeCommit = group.beforeRead = () => Promise.reject(new NodeError('NO_LEADER', 'The partition is down.'));
}

async function tenantOf(shop: string): Promise<Access> {
  const lines = [SHOP, OTHER].flatMap((key, i) => [
    ...['debit', 'credit'].map((side) => `p, t${i}, ${side}/USD/${key}*, transfer`),
    `p, t${i}, account/USD/${key}*, read`,
    `p, t${i}, account/USD/${key}buyer, force`,
  ]);
  return accessUnder(await Policy.read(lines.join('\n')), shop === SHOP ? 't0' : 't1');
}

test.each([
  [false, false],
  [true, false],
  [false, true],
])(
  'each takes one commit while the other partitions are down (restored: %s, by a tenant: %s)',
  async (isRestored, isTenant) => {
    await start({ isRestored });
    stopOtherPartitions();
    const access = isTenant ? await tenantOf(SHOP) : undefined;
    const labels = [{ key: 'invoice', value: '7' }];
    const writes: [string, object][] = [
      ['Send', { ...order(`${SHOP}order`), return_balances: true }],
      ['Send', { ...order(`${SHOP}forced`), force: true }],
      ['Send', order(uuidForPartition(1))],
      ['Send', { ...order(`${SHOP}held`), pending: true }],
      ['PostTransaction', { id: `${SHOP}capture`, transaction: `${SHOP}held`, amount: '5', keep_rest: true }],
      ['VoidTransaction', { id: `${SHOP}release`, transaction: `${SHOP}held` }],
      ['ReverseTransaction', { id: `${SHOP}refund`, transaction: `${SHOP}held` }],
      ['LabelTransaction', { id: `${SHOP}order`, labels }],
      ['CreateTransfers', { transfers: [0, 1].map(() => payment('', { group: `${SHOP}both` })) }],
      ['CreateTransfers', { transfers: [payment(`${SHOP}hold`, { kind: TransferKind.PENDING })] }],
      ['CreateTransfers', { transfers: [{ id: `${SHOP}post`, kind: TransferKind.POST, pending_id: `${SHOP}hold` }] }],
      ['CreateTransfers', { transfers: [{ group: `${SHOP}back`, reverses: `${SHOP}post` }] }],
      ['LabelTransfer', { id: `${SHOP}hold`, labels }],
    ];
    for (const [method, request] of [...writes, ...writes]) {
      let answer: Answer;
      const commits = await commitsOf(async () => (answer = await call(method, request, access)));
      expect({ request, isOk: hasSucceeded(answer) || answer, commits }).toEqual({
        request,
        isOk: true,
        commits: { 1: [expect.any(Number)] },
      });
    }
    const { transfers } = await call('GetTransaction', { id: `${SHOP}held` });
    const { id } = transfers[0].transfer;
    expect(await call('GetTransfer', { id })).toMatchObject({ transfer: { id } });
  },
);

test('an unknown account and a balance with a local hold need no other partition', async () => {
  await start();
  stopOtherPartitions();
  const tenant = await tenantOf(SHOP);
  const unknown = await call('Send', order(`${SHOP}unknown`, `${SHOP}nobody:`), tenant);
  expect(unknown).toMatchObject({ result: { result: 'debit_account_not_found' } });
  await call('Send', { ...order(`${SHOP}held`), pending: true }, tenant);
  const { value } = await partitions.ledger
    .ofAccounts([`${SHOP}seller`])
    .read({ level: 'LINEARIZABLE' }, 20_000, (reader) => reader.balance(reader.account(`${SHOP}seller`)!.handle));
  expect(value).toMatchObject({ creditsPending: 900n });
});

test("a tenant can neither read, refund nor repeat another tenant's order", async () => {
  await start();
  const [id, stranger] = [`${SHOP}first`, await tenantOf(OTHER)];
  const { transfers } = await call('GetTransaction', { id });
  expect(await call('GetTransaction', { id }, stranger)).toMatchObject({ code: 'NOT_FOUND' });
  expect(await call('ReverseTransaction', { id: `${OTHER}back`, transaction: id }, stranger)).toMatchObject({
    code: 'NOT_FOUND',
  });
  await expect(call('Send', order(id), stranger)).rejects.toThrow('debit/');
  const reuse = await call('Send', order(id, OTHER), stranger);
  expect(reuse).toMatchObject({ result: { result: expect.stringMatching(/^exists/) }, transfers: [] });
  expect((await call('GetTransaction', { id })).transfers).toEqual(transfers);
});

test('an order writes the same records and bytes with 4 and with 16 partitions', async () => {
  const written: Buffer[][] = [];
  for (const count of [4, 16]) {
    await start({ count });
    expect(await commitsOf(() => call('Send', order(`${SHOP}order`)))).toEqual({ 1: [2] });
    written.push(partitions.groups[1]!.submitted.map(({ chunk }) => chunk));
    await partitions.finish();
  }
  expect(written[1]).toEqual(written[0]);
});

test.each([textIn(2, 'order-'), `${OTHER}order`, `${'1'.repeat(30)}02`])(
  'the id %s costs one claim, and is used once',
  async (id) => {
    await start();
    expect(await commitsOf(() => call('Send', order(id)))).toEqual({ 1: [2], 2: [1] });
    expect((await call('Send', order(id))).result).toMatchObject({ result: 'ok', replayed: true });
    expect((await call('Send', order(id, OTHER))).result.result).toBe('exists_with_different_transfers');
    expect((await call('GetTransaction', { id })).transfers).toHaveLength(2);
  },
);

test('no other partition can use the id of a local order or of its leg', async () => {
  await start();
  const { transfers } = await call('Send', order(`${SHOP}order`));
  expect((await call('Send', order(`${SHOP}order`, OTHER))).result.result).toBe('exists_with_different_transfers');
  const reuse = payment(transfers[0].id, { debit_account: `${OTHER}buyer`, credit_account: `${OTHER}fees` });
  expect((await call('CreateTransfers', { transfers: [reuse] })).results[0].result.result).toMatch(/^exists_with/);
});

test('a cluster from an older release keeps the homes and the derivation of its ids', async () => {
  await start({ placesIds: false });
  const id = textIn(3, SHOP);
  expect(await commitsOf(() => call('CreateTransfers', { transfers: [payment(id)] }))).toEqual({ 1: [1], 3: [1] });
  const sent = `${id} send`;
  expect((await call('Send', order(sent))).transfers.map((leg) => leg.id)).toEqual(transferIdsOf(sent, [{}, {}]));
});

describe.each([
  ['ok', {}],
  ['ok', { credit_account: `${OTHER}seller` }],
  ['insufficient_funds', { debit_account: `${SHOP}fees`, amount: '500' }],
])('a transaction with the result %s and %j', (result, fields) => {
  test.each([
    [undefined, 1],
    [1, undefined],
  ])('is recognized if its ids were derived for %s and then for %s', async (...homes) => {
    await start();
    const group = `${SHOP}both`;
    const [first, second] = homes.map((home) => transferIdsOf(group, [{}, {}], home));
    const request = (ids: string[], amount = '1') => ({
      transfers: [payment(ids[0]!, { group, amount }), payment(ids[1]!, { group, ...fields })],
    });
    await call('CreateTransfers', request(first!));
    for (const method of ['CreateTransfers', 'DryRun']) {
      const retry = await call(method, request(second!));
      expect(retry.groups[0].result).toMatchObject({ result, replayed: true });
      expect((retry.results ?? retry.transfers).map((one) => one.stored_id)).toEqual(first);
    }
    const other = await call('CreateTransfers', request(second!, '2'));
    expect(other.groups[0].result.result).toBe('exists_with_different_transfers');
  });
});

describe.each([false, true])('if its legs were copied as separate transfers (restored: %s),', (isRestored) => {
  const [id, across] = [`${SHOP}old`, `${SHOP}across`];
  const fromOther = { debit_account: `${OTHER}buyer` };
  test.each([
    ['a local send', payment(''), 'Send', order(id)],
    ['a send across partitions', payment(''), 'Send', order(id, SHOP, OTHER)],
    [
      'a send from its second source',
      payment('', fromOther),
      'Send',
      { ...order(id), from: [{ account: `${SHOP}buyer` }, { account: `${OTHER}buyer` }] },
    ],
    ['a transaction', payment(''), 'CreateTransfers', { transfers: [payment('', { group: id })] }],
    [
      'a reversal',
      { reverses: across, amount: '0.1' },
      'CreateTransfers',
      { transfers: [{ group: id, reverses: across, amount: '0.1' }] },
    ],
  ])('%s is not made again', async (_, leg, method, request) => {
    await start({ isRestored });
    const transfers = [
      payment(across, { credit_account: `${OTHER}seller` }),
      { ...leg, id: transferIdsOf(id, [{}])[0] },
    ];
    expect(hasSucceeded(await call('CreateTransfers', { transfers }))).toBe(true);
    const [retry, other] = await Promise.all([call(method, request), call('Send', order(`${SHOP}new`))]);
    expect(resultsOf(retry)[0]!.result).toMatch(/^exists/);
    expect(hasSucceeded(other)).toBe(true);
  });
});

test('each request is counted under its path', async () => {
  await start();
  const { local } = partitions.ledger.pathCounts;
  await call('Send', order(`${SHOP}local`));
  await call('Send', order(`${OTHER}claimed`));
  await call('Send', order(`${SHOP}coordinated`, SHOP, OTHER));
  for (const newId of [() => uuidForPartition(1), () => SHOP + uuidForPartition(0)])
    for (const fields of [{}, { credit_account: `${OTHER}fees` }])
      await call('CreateTransfers', { transfers: [payment(newId(), fields)] });
  expect(partitions.ledger.pathCounts).toEqual({ local: local + 3, claimed: 1, plain: 2, coordinated: 1 });
  // The second transfer has to stay behind the first, which has the same payer.
  const transfers = [payment(uuidForPartition(1)), payment(uuidForPartition(1), { credit_account: `${OTHER}fees` })];
  await call('CreateTransfers', { transfers });
  expect(partitions.ledger.pathCounts).toEqual({ local: local + 4, claimed: 1, plain: 2, coordinated: 2 });
});

test('concurrent orders share one commit in each partition', async () => {
  await start();
  const orders = [SHOP, OTHER, SHOP, OTHER, SHOP].map((shop, i) => order(`${shop}${i}`, shop));
  let answers: Answer[] = [];
  const commits = await commitsOf(async () => (answers = await Promise.all(orders.map((one) => call('Send', one)))));
  expect(commits).toEqual({ 1: [6], 2: [4] });
  for (const { id, transfers, position } of answers) {
    const stored = await call('GetTransaction', { id });
    expect(stored.transfers[1].transfer).toMatchObject({ id: transfers[1].id, offset: position.offset });
  }
});

test('an order that waits for the coordinator does not delay the others of its commit', async () => {
  await start();
  await partitions.submit(
    openAccount(`${SHOP}b:buyer`, { min: 'none' }),
    openAccount(`${SHOP}b:seller`),
    openAccount(`${SHOP}b:fees`),
  );
  const round = partitions.holdBack(0, 'commit_round');
  const locking = call('Send', { ...order(`${SHOP}across`, SHOP, OTHER), return_balances: true });
  await round.arrived;
  const [postponed, free] = await sendTogether(partitions.ledger, [
    order(`${SHOP}postponed`),
    order(`${SHOP}free`, `${SHOP}b:`),
  ]);
  expect(free).toMatchObject({ result: { result: 'ok' } });
  round.release();
  for (const { result } of await Promise.all([locking, postponed]))
    expect(result).toMatchObject({ result: 'ok', replayed: false });
  expect(partitions.ledger.pathCounts.coordinated).toBe(2);
});
