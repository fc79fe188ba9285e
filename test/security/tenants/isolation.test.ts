/** What tenant a sees stays the same when only the data of tenant b changes, except for log positions. */
import { start, type TestPostgres } from '../../support/postgres';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { START_TIMEOUT_MS, type Tenant, TenantCluster } from './tenant-cluster';

const seed = testSeed('ISOLATION_SEED');
const REPEAT = `ISOLATION_SEED=${seed} npm test -- test/security/tenants/isolation`;
const ROUNDS = testSize(1, 20);
/** More than a list scans in one step. At night, it is also more than the tail of the log that a search reads. */
const BULK = { accounts: 21_000, transfers: testSize(12_000, 120_000) };
/** By day, only the ledger with one partition gets all these rows. */
const SPREAD_BULK = { accounts: testSize(3_000, BULK.accounts), transfers: testSize(2_000, BULK.transfers) };
const [PENDING, EFFECTIVE] = [1, 1];
const PAST = 1_600_000_000_000_000;
const VOUCHERS = ['GIFT-1', 'GIFT-2', 'GIFT-31'];
const SEARCHES = ['gift', 'GIFT-3', 'voucher=GIFT-1', 'SECRET', 'order', 'order-1', ':', '1'];
const voucher = (value: string): object[] => [{ key: 'voucher', value }];
const times = <T>(length: number, item: (i: number) => T): T[] => Array.from({ length }, (_, i) => item(i));

const TRANSFER_LISTS = [
  {},
  { results: ['refused'] },
  { min_amount: '50', kinds: ['plain'] },
  { ids: times(60, (i) => `order-${i}`) },
  { labels: voucher('GIFT-1') },
  { labels: voucher('SECRET') },
  { account: 'a:0', results: ['any'] },
  { account: 'a:1', labels: voucher('GIFT-1') },
];
const ORDERS = [{}, { newest_first: true }, { by: EFFECTIVE }, { by: EFFECTIVE, newest_first: true }];
const ACCOUNT_LISTS = [{}, { name_prefix: 'b:' }, { ledger: 'USD', labels: voucher('GIFT-1') }];
const PATHS = [
  ...SEARCHES.map((text) => `search?q=${encodeURIComponent(text)}`),
  ...['a:0', 'b:0', 'b:new-0'].flatMap((name) => [`accounts/${name}`, `accounts/${name}/balance`]),
  ...times(8, (i) => `transfers/order-${i * 7}`),
  'ledgers',
  'sagas',
  'totals?ledger=USD&pattern=a:*',
  'reports/trial-balance?ledger=USD&prefix=a:',
];

describe.each([1, 4])('with %i partitions', (partitions) => {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  const idsOf: Record<Tenant, string[]> = { a: [], b: [] };
  let postgres: TestPostgres;
  let cluster: TenantCluster;

  beforeAll(async () => {
    postgres = await start({ migrated: partitions === 1 });
    cluster = new TenantCluster({ partitions, databaseUrl: postgres.url });
    await cluster.start();
    await open(times(5, (i) => [`a:${i}`, `b:${i}`]).flat());
  });

  afterAll(async () => {
    await cluster?.close();
    await postgres?.stop();
  });

  async function open(names: string[]): Promise<void> {
    const accounts = names.map((name) => ({
      name,
      ledger: 'USD',
      min_balance: '-99999',
      labels: voucher(pick(VOUCHERS)),
    }));
    await cluster.root.must('OpenAccounts', { accounts });
  }

  function randomTransfer(tenant: Tenant, id: string): object {
    const payer = random.below(5);
    return {
      id,
      debit_account: `${tenant}:${payer}`,
      credit_account: `${tenant}:${(payer + 1 + random.below(4)) % 5}`,
      amount: random.chance(0.2) ? '999999' : String(1 + random.below(99)),
      labels: voucher(tenant === 'b' && random.chance(0.5) ? 'SECRET' : pick(VOUCHERS)),
      ...pick([{}, { kind: PENDING }, { effective_time: PAST + random.below(1_000) }]),
    };
  }

  async function write(tenant: Tenant, count: number, fields: object = {}): Promise<void> {
    const ids = times(count, (i) => `order-${idsOf.a.length + idsOf.b.length + i}`);
    idsOf[tenant].push(...ids);
    await cluster
      .as(tenant)
      .must('CreateTransfers', { transfers: ids.map((id) => ({ ...randomTransfer(tenant, id), ...fields })) });
  }

  async function writeBulk(): Promise<void> {
    const bulk = partitions === 1 ? BULK : SPREAD_BULK;
    for (let done = 0; done < bulk.accounts; done += 3_000) await open(times(3_000, (i) => `b:bulk-${done + i}`));
    for (let done = 0; done < bulk.transfers; done += 2_000) {
      const fields = { debit_account: 'b:0', credit_account: 'b:1', amount: '0.01', labels: voucher('GIFT-1') };
      const transfers = times(2_000, (i) => ({ ...fields, id: String(done + i), effective_time: i % 2 && PAST + i }));
      await cluster.as('b').must('CreateTransfers', { transfers });
    }
  }

  /** Waits for the projection, and for the last steps of cross-partition transfers. */
  async function settle(): Promise<void> {
    await cluster.leader.until('the projection', START_TIMEOUT_MS, async () => {
      const lists = await Promise.all(times(partitions, (partition) => cluster.root.must('ListSagas', { partition })));
      return (
        lists.every(({ sagas }) => sagas.length === 0) &&
        !(await cluster.root.call('ListTransfers', { page_size: 1 })).error
      );
    });
  }

  async function pages(method: string, request: object, who = 'a'): Promise<{ items: any[]; token: string }[]> {
    const found = [];
    let page_token = '';
    do {
      const page = await cluster.as(who).must(method, { page_size: 4, ...request, page_token });
      page_token = page.next_page_token;
      // The first 17 bytes of a transfer list's token hold the log position of the first page. The cluster's tag
      // follows the tilde.
      const token = Buffer.from(page_token.split('~')[0]!, 'base64url').toString(
        'hex',
        method === 'ListTransfers' ? 17 : 0,
      );
      found.push({ items: page.transfers ?? page.accounts, token });
    } while (page_token !== '');
    return found;
  }

  async function get(path: string): Promise<any> {
    let reply = { status: 0, text: '' };
    const isAnswered = async () =>
      ![429, 503].includes((reply = await cluster.as('a').http('GET', `/api/v1/${path}`)).status);
    await cluster.leader.until(path, START_TIMEOUT_MS, isAnswered);
    expect([path, reply.status]).toEqual([path, [403, 404].includes(reply.status) ? reply.status : 200]);
    return { ...JSON.parse(reply.text), token: undefined, offset: undefined, as_of: undefined };
  }

  async function viewOfA(lists: object[]): Promise<Record<string, unknown>> {
    await settle();
    const view: Record<string, unknown> = {};
    for (const list of lists) view[`transfers ${JSON.stringify(list)}`] = await pages('ListTransfers', list);
    for (const list of ACCOUNT_LISTS) view[`accounts ${JSON.stringify(list)}`] = await pages('ListAccounts', list);
    for (const path of PATHS) view[path] = await get(path);
    return view;
  }

  test(`changes of another tenant change nothing that a tenant sees (${REPEAT})`, async () => {
    for (let round = 0; round < ROUNDS; round++) {
      for (const tenant of ['a', 'b', 'a', 'b'] as const) await write(tenant, 4);
      await write('b', 1, { credit_account: `a:${round % 5}`, labels: [] });
      const ownIdsOfB = idsOf.b.slice(-9, -1);
      await cluster
        .as('a')
        .must('CreateTransfers', { transfers: ownIdsOfB.slice(0, 3).map((id) => randomTransfer('a', id)) });
      const lists = TRANSFER_LISTS.map((list) => ({ ...list, ...pick(ORDERS) }));
      const before = await viewOfA(lists);

      await open([`b:new-${round}`]);
      await write('b', 10);
      for (const id of ownIdsOfB)
        await cluster.as('b').call('LabelTransfer', { id, labels: voucher(pick(['SECRET', ...VOUCHERS])) });
      if (round === ROUNDS - 1) await writeBulk();

      expect(await viewOfA(lists)).toEqual(before);
      expect((await get('search?q=SECRET')).transfers).toEqual([]);
      expect((await get('search?q=gift')).transfers.length).toBeGreaterThan(0);
    }
  }, 600_000);

  test('a tenant finds all its rows before and after many rows of another tenant', async () => {
    await open(['a:last']);
    await write('a', 4);
    await settle();
    expect(await pages('ListAccounts', { name_prefix: 'a:last' })).toMatchObject([{ items: [{}] }]);
    const transfersOf = async (list: object, who: string): Promise<any[]> =>
      (await pages('ListTransfers', { ...list, page_size: 20 }, who)).flatMap(({ items }) => items);
    for (const order of ORDERS) {
      const all = await transfersOf({ ...order, ids: [...idsOf.a, ...idsOf.b] }, 'root');
      expect(await transfersOf(order, 'a')).toEqual(
        all.filter(({ transfer }) => transfer.credit_account.startsWith('a:')),
      );
    }
  });

  test.each([
    ['ListTransfers', { account: 'b:2', page_size: 1 }, { account: 'a:0' }],
    ['GetConsistencyProof', { from_size: 1 }, { from_size: 1 }],
  ])('%s answers a tenant while another one has many calls in flight', async (method, ofB, ofA) => {
    const calls = times(150, () => cluster.as('b').must(method, ofB));
    await Promise.all([...calls, Promise.race(calls).then(() => cluster.as('a').must(method, ofA))]);
  });
});
