/** The history of overlapping cross-partition requests on a real node. */
import { join } from 'node:path';
import { LedgerClient, type ListedTransfer, parseKeys, partitionOfKey, verifyProof } from '../../src/client';
import { checkProjection } from '../../src/offline/projection';
import { NodeFiles } from '../../src/platform/node-files';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { ledger } from '../cli/ledger/run-command';
import { ROOT } from '../docs/documents';
import { ClusterInProcess } from '../support/cluster-process';
import { runProgram } from '../support/run-program';
import { start, type TestPostgres } from '../support/postgres';

const PARTITIONS = 3;
const ORDERS = 9;
const TIMEOUT_MS = 240_000;
jest.setTimeout(TIMEOUT_MS);

const nameIn = (partition: number, prefix = 'user'): string =>
  Array.from({ length: 100 }, (_, i) => `${prefix}:${i}`).find(
    (name) => partitionOfKey(name, PARTITIONS) === partition % PARTITIONS,
  )!;
const pay = (debitAccount: string, creditAccount: string, amount: string) => ({
  debitAccount,
  creditAccount,
  amount,
  ledger: 'PTS',
});

let server: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let database: PostgresDatabase;

const rowsOf = async (sql: string) => (await database.table(sql)).rows;

/** Sends requests of every kind. The conditions lock accounts, so that some plain payments are postponed. */
async function order(n: number): Promise<void> {
  const [a, b, c, fresh] = [nameIn(n), nameIn(n + 1), nameIn(n + 2), nameIn(n + 1, `new${n}`)];
  const outcomes = [
    await client.hold({ id: `hold${n}`, ...pay(a, b, '5'), labels: { order: String(n) }, timeoutMs: 3_600_000 }),
    await client.adjust(`hold${n}`, { amount: '8' }),
    await client.post(`hold${n}`, { id: `post${n}`, amount: '3', keepRest: true }),
    await (n % 2 === 0 ? client.void(`hold${n}`) : client.post(`hold${n}`, { amount: '1' })),
    await client.reverse(`post${n}`, { amount: '1' }),
    await client.transfer({ ...pay(a, c, '2'), if: [{ account: c, availableGte: '0' }] }),
    await client.transaction({ transfers: [pay(a, fresh, '4'), pay(fresh, b, '1'), pay(fresh, c, '1')] }),
    await client.transfer({ ...pay(b, a, '1'), effectiveTime: 1_700_000_000_000_000 }),
    await client.hold({ ...pay(a, c, '1'), timeoutMs: 1 }),
  ];
  expect(outcomes.map(({ result }) => result)).toEqual(outcomes.map(() => 'ok'));
  await client.labelTransfer(`post${n}`, { checked: 'yes' });
  expect((await client.transfer(pay(fresh, a, '100'))).result).toBe('insufficient_funds');
}

async function payments(n: number): Promise<void> {
  for (let i = 0; i < 15; i++) expect((await client.transfer(pay(nameIn(n), nameIn(n + 1), '1'))).result).toBe('ok');
}

async function list(filter: Parameters<LedgerClient['listTransfers']>[0]): Promise<ListedTransfer[]> {
  const transfers: ListedTransfer[] = [];
  for (let pages = 0, pageToken = ''; pages === 0 || pageToken !== ''; pages++) {
    expect(pages).toBeLessThan(100);
    const page = await client.listTransfers({ pageSize: 23, ...filter, pageToken });
    transfers.push(...page.transfers);
    pageToken = page.nextPageToken;
  }
  return transfers;
}

beforeAll(async () => {
  server = await start();
  database = await PostgresDatabase.connect(server.url);
  cluster = await ClusterInProcess.start({
    nodes: 1,
    database: server.url,
    flags: ['--partitions', String(PARTITIONS)],
  });
  client = await LedgerClient.connect({
    addresses: cluster.addresses,
    timeoutMs: 120_000,
    attemptTimeoutMs: 60_000,
    refusals: 'return',
  });
  await client.createLedgers([{ code: 'PTS', scale: 0, autoOpen: true, defaultMinBalance: '0' }]);
  await client.openAccounts([0, 1, 2].map((n) => ({ name: nameIn(n), ledger: 'PTS', minBalance: '-10000' })));
  await Promise.all(Array.from({ length: ORDERS }, (_, n) => Promise.all([order(n), payments(n)])));
  await cluster.node(0).until('the last steps', TIMEOUT_MS, async () => {
    const { rows } = await client.sql(
      `SELECT id FROM crossings WHERE ended_at IS NULL UNION ALL SELECT status FROM holds WHERE status = 'pending'`,
      { consistency: 'linearizable' },
    );
    return rows.length === 0;
  });
});

afterAll(async () => {
  await Promise.all([client?.close(), database?.close()]);
  await cluster?.close();
  await server?.stop();
});

test('the balances of all partitions sum to zero at every instant', async () => {
  const sums = await rowsOf(`
    SELECT DISTINCT sum(b.posted), sum(b.debits_pending - b.credits_pending), sum(ledger.effective_balance(a.name, t.time))
      FROM (SELECT DISTINCT time FROM ledger.transfers) t CROSS JOIN ledger.accounts a
      LEFT JOIN LATERAL ledger.posting_balance_at(a.name, t.time) b ON true
     WHERE NOT starts_with(a.name, 'in-transit:') GROUP BY t.time`);
  expect(sums).toEqual([['0', '0', '0']]);
});

test('lists have each request once, in order of time, and statements add up', async () => {
  const all = await list({ results: ['any'] });
  const times = all.map(({ timestamp }) => timestamp);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect(all).toHaveLength(28 * ORDERS);
  const account = nameIn(1);
  const statement = await list({ account, results: ['any'] });
  const own = all.filter(({ debitAccount, creditAccount }) => [debitAccount, creditAccount].includes(account));
  expect(statement.map(({ timestamp }) => timestamp)).toEqual(own.map(({ timestamp }) => timestamp));
  let balance = 0;
  for (const { entry, result } of statement)
    if (result === 'ok') expect(Number(entry?.balance)).toBe((balance += Number(entry?.change)));
});

test('ledger.sagas has each cross-partition transfer once, whoever decided it', async () => {
  expect(await rowsOf('SELECT phase, reason, count(*) FROM ledger.sagas GROUP BY 1, 2 ORDER BY 1')).toEqual([
    ['cancelled', 'insufficient_funds', '9'],
    ['expired', null, '9'],
    ['posted', null, '211'],
    ['voided', null, '5'],
  ]);
});

test('lists and exports have the requests of a round in the order in which they were decided', async () => {
  // The money passes through the partitions in descending order, so no other order could be imported.
  const link = (n: number) => ({
    id: `chain${n}`,
    ...pay(n === 0 ? nameIn(0) : nameIn(2 * n, `chain${n}`), nameIn(2 * n + 2, `chain${n + 1}`), '7'),
  });
  const chain = Array.from({ length: 9 }, (_, n) => link(n));
  const { timestamp: fromTime } = (await client.transaction({ transfers: chain.slice(0, 4) })).transfers[0]!;
  await client.transfers(chain.slice(4));
  const ids = chain.map(({ id }) => id);
  for (const by of ['posting', 'effective'] as const)
    for (const newestFirst of [false, true])
      for (const pageSize of [1, 2, 100]) {
        const listed = await list({ by, newestFirst, pageSize, fromTime });
        expect(listed.map(({ id }) => id)).toEqual(newestFirst ? ids.toReversed() : ids);
      }
  const { stdout } = await ledger([
    '--addr',
    cluster.addresses[0]!,
    '--timeout',
    '60s',
    '--output',
    'csv',
    'transfers',
  ]);
  expect(stdout.match(/(?<=,)chain\d(?=,)/g)).toEqual(ids);
});

test('the proof of a cross-partition transfer has its result, amount and time', async () => {
  const keys = parseKeys((await ledger(['--addr', cluster.addresses[0]!, '--timeout', '60s', 'keys'])).stdout);
  const all = (await list({ results: ['any'] })).filter(({ id }) => id !== '');
  for (const { id, result, amountMoved: amount, timestamp } of all.filter(
    ({ result }, i) => i % 5 === 0 || result !== 'ok',
  ))
    expect(verifyProof(await client.proof(id), keys)).toMatchObject({ id, result, amount, timestamp });
});

test('the example rebuilds the balances from the logs of all partitions', async () => {
  const example = join(ROOT, 'examples', 'rebuild-balances.mjs');
  const printed = await runProgram(process.execPath, [example, cluster.addresses[0]!]);
  expect(printed).toMatch(/\d\d accounts, 0 differ from the ledger/);
});

test('the rows match a replay of the logs', async () => {
  await cluster.stop(0);
  const node = { dataDir: cluster.node(0).dataDir, files: new NodeFiles(), onProgress: () => undefined };
  expect((await checkProjection({ ...node, database: { kind: 'postgres', url: server.url } }))?.differences).toEqual(
    [],
  );
});
