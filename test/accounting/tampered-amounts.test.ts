/** A changed amount fails the full audit, in every kind of row that a history can have. */
import { Client } from 'pg';
import { LedgerClient } from '../../src/client';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { testSize } from '../support/test-size';
import { start, type TestPostgres } from '../support/postgres';
import { SeededRandom } from '../support/seeded-random';
import { RandomHistory } from './random-history';

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let sql: Client;

/** Of two partitions, `a` and `c` are in the first, and `b` is in the second. */
async function addRareRows(): Promise<void> {
  await client.openAccounts(['a', 'b', 'c'].map((name) => ({ name, ledger: 'EUR', minBalance: '-10' })));
  await client.openAccounts(['d', 'e', 'f', 'g'].map((name) => ({ name, ledger: 'EUR', maxBalance: '0' })));
  for (const [debitAccount, creditAccount] of ['ab', 'ac', 'ba']) {
    const payment = { debitAccount, creditAccount, amount: '1.50' };
    const { id: pendingId } = await client.transfer({ ...payment, kind: 'pending' });
    await client.transfer({ kind: 'adjust', pendingId, timeoutMs: 86_400_000 });
    await client.transfer({ kind: 'post', pendingId, amount: '99' });
    await client.transfer({ kind: 'void', pendingId });
    await client.transfer({ kind: 'void', pendingId });
    await client.transfer({ ...payment, amount: '500' });
    await client.transfer({ ...payment, amount: '1.005' });
    for (const full of 'defg') await client.transfer({ ...payment, creditAccount: full });
    await client.transfer({ ...payment, debitAccount: 'nobody' });
    await client.transaction({ transfers: [payment, { ...payment, amount: '500' }] });
    await client.send({ amount: '500', from: [{ account: debitAccount }], to: [{ account: creditAccount }] });
    await client.transfer({ ...payment, amount: '500', balancing: true });
    await client.transfer({ ...payment, debitAccount: creditAccount, creditAccount: debitAccount, amount: '9' });
  }
}

beforeAll(async () => {
  postgres = await start();
  const flags = [...STEADY, '--partitions', '2', '--audit-interval', 'off'];
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 240_000, refusals: 'return' });
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  await new RandomHistory(client, new SeededRandom(1), 'EUR').make(2);
  await addRareRows();
  expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
  sql = new Client(postgres.url);
  await sql.connect();
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await sql?.end();
  await postgres?.stop();
});

interface Row {
  readonly partition: number;
  readonly key: string;
  readonly value: string | null;
  readonly class: string;
}

/** Takes one row of each class, and makes pairs of rows from different partitions where it can. */
function pairsOf(rows: readonly Row[]): Row[][] {
  const chosen: [Row[], Row[]] = [[], []];
  for (const options of Map.groupBy(rows, (row) => row.class).values()) {
    const row = options.at(chosen[0].length <= chosen[1].length ? 0 : -1)!;
    chosen[row.partition]!.push(row);
  }
  const length = Math.max(chosen[0].length, chosen[1].length);
  return Array.from({ length }, (_, i) => chosen.flatMap((own) => own[i] ?? []));
}

/** Returns the classes of rows in which the audit misses a change of the column. */
async function unnoticed(table: string, column: string, key: string, classSql: string, where = 'true') {
  const from = [0, 1].map(
    (n) => `SELECT partition, ${key} AS key, ${column}::text AS value, concat_ws(' ', ${classSql}) AS class
                                    FROM ledger_${n}.${table} WHERE ${where}`,
  );
  const { rows } = await sql.query<Row>(
    `SELECT DISTINCT ON (class, partition) * FROM (${from.join(' UNION ALL ')}) r ORDER BY class, partition, key DESC`,
  );
  expect(new Set(rows.map((row) => row.class)).size).toBeGreaterThan(1);
  const set = (row: Row, value: string, ...more: unknown[]) =>
    sql.query(`UPDATE ledger_${row.partition}.${table} SET ${column} = ${value} WHERE ${key} = $1`, [row.key, ...more]);
  const missed: string[] = [];
  // The audit checks the history of each partition from that partition's tables alone, so one audit can test two rows.
  for (const pair of pairsOf(rows)) {
    for (const row of pair) await set(row, `coalesce(${column}, 0) + 1`);
    const restore = async () => {
      for (const row of pair) await set(row, '$2', row.value);
    };
    const { differences, unchecked } = await client.audit().finally(restore);
    expect(unchecked).toEqual([]);
    const messages = differences.filter(({ cause }) => cause === 'projection_differs').map(({ message }) => message);
    for (const row of pair)
      if (!messages.some((text) => text.startsWith(`The history of partition ${row.partition} `)))
        missed.push(row.class);
  }
  return missed;
}

const EVERY_KIND = `kind, result = 'ok', spends_id, balancing, unknown_credit IS NULL`;
const EVERY_SHAPE = `result = 'ok', debit_account IS NULL, credit_account IS NULL`;

test('the requested amount of every kind of transfer is checked', async () => {
  expect(await unnoticed('transfers', 'amount', 'log_offset', EVERY_KIND)).toEqual([]);
});

test('the other amounts of transfers are checked', async () => {
  const { rows } = await sql.query(`SELECT column_name FROM information_schema.columns WHERE table_schema = 'ledger_0'
    AND table_name = 'transfers' AND data_type = 'numeric' AND column_name NOT IN ('amount', 'user_data')`);
  expect(rows.length).toBeGreaterThan(10);
  for (const { column_name: column } of rows)
    expect([
      column,
      await unnoticed('transfers', column, 'log_offset', testSize(0, 1) === 0 ? EVERY_SHAPE : EVERY_KIND),
    ]).toEqual([column, []]);
});

test('the amounts of cross-partition transfers are checked', async () => {
  const kind = `(SELECT kind FROM ledger_0.transfers t WHERE t.id = crossings.id LIMIT 1)`;
  const hasRow = `(side = 'payer' OR status = 'posted')`;
  expect(await unnoticed('crossings', 'amount', 'ended_offset', `side, status, ${kind}`, hasRow)).toEqual([]);
});

test('the audit passes once the amounts are right again', async () => {
  expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
});
