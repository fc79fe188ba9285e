/** A wrong row in any table that reports, statements or seals read fails the full audit, and a rebuild cures it. */
import { Client } from 'pg';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { runOffline } from '../offline/run-offline';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { SeededRandom } from '../support/seeded-random';
import { eventually } from '../support/until';
import { RandomHistory } from './random-history';

const TIMEOUT_MS = 240_000;
jest.setTimeout(TIMEOUT_MS);

interface Tampering {
  /** Selects the rows of which one is changed, deleted and copied. */
  readonly where?: string;
  readonly changes: readonly string[];
  /** Gives the copy a key of its own. */
  readonly copy: string;
}

const plus = (...columns: string[]) => columns.map((column) => `${column} = coalesce(${column}, 0) + 1`);
const earlier = (column: string) => `${column} = ${column} - interval '400 days'`;
const FREE_OFFSET = `(SELECT opened_offset FROM accounts WHERE handle = 1)`;

const TAMPERINGS: Record<string, Tampering> = {
  account_changes: {
    where: 'max_balance = 700',
    changes: plus('max_balance', 'max_balance_before'),
    copy: `log_offset = ${FREE_OFFSET}`,
  },
  account_controls: {
    where: `spending_limits::text LIKE '%90000.50%'`,
    changes: [`spending_limits = replace(spending_limits::text, '90000.50', '90000.51')::jsonb`, `frozen = 'all'`],
    copy: `log_offset = log_offset + 1, spending_limits = '[]'`,
  },
  accounts: { changes: [`name = 'other'`, ...plus('min_balance')], copy: `handle = 5000, name = 'other'` },
  amount_blocks: { where: 'first_offset = 1024', changes: [`amounts = '{55}'`], copy: `ledger = 'USD'` },
  balances: {
    where: 'credits_posted > 0',
    changes: [...plus('credits_posted'), 'as_of_offset = 0', earlier('first_effective')],
    copy: 'account = 5000',
  },
  batches: {
    where: 'last_offset - first_offset > 100',
    changes: [earlier('time')],
    copy: `last_offset = first_offset, ${earlier('time')}`,
  },
  dated_totals: { where: 'level = 2', changes: plus('debits'), copy: earlier('at') },
  group_totals: { changes: plus('credits', 'opened'), copy: earlier('hour') },
  holds: { where: `status = 'pending'`, changes: [...plus('amount'), `status = 'voided'`], copy: 'number = 900' },
  label_changes: {
    where: `labels_before ? 'first'`,
    changes: ['labels_before = NULL'],
    copy: `log_offset = ${FREE_OFFSET}, key = key + 1`,
  },
  ledgers: { changes: plus('scale', 'default_min_balance', 'default_max_balance'), copy: `code = 'X', number = 9` },
  name_groups: { changes: [`pattern = 'other:*'`], copy: 'number = 900' },
  shifted_records: {
    where: 'last_offset IN (SELECT log_offset FROM transfers)',
    changes: [earlier('time')],
    copy: `first_offset = ${FREE_OFFSET}, last_offset = ${FREE_OFFSET}`,
  },
  transfers: {
    where: `id = 'bulk-7'`,
    changes: [
      ...plus('amount', 'amount_moved', 'amount_held', 'payee_credits'),
      earlier('time'),
      'effective_time = now()',
      `id = 'other'`,
      `kind = 'reversal'`,
      `metadata = 'other'`,
    ],
    copy: `log_offset = ${FREE_OFFSET}`,
  },
};

const OTHER_TABLES = {
  'Its amounts are changed in tampered-amounts.test.ts.': ['crossings'],
  'It is empty without grants, so integration/stored-grants.test.ts changes it.': ['grant_terms'],
  'No report, statement or seal reads it.': [
    'charts',
    'time_zones',
    'malformed_records',
    'refused_parties',
    'refused_parties_range',
  ],
  'It only orders the transfers of one moment in a list of several partitions.': ['rounds'],
  'It is the state of the projector, without which no read succeeds.': [
    'checkpoint',
    'migrations',
    'compatible_migrations',
  ],
  'It is empty without authentication, so it has a test of its own.': ['callers'],
};

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let sql: Client;

/** Refusals are the rows that cost an audit least. */
async function addRefusals(length: number): Promise<void> {
  await client.transfers(Array.from({ length }, () => ({ debitAccount: 'e', creditAccount: 'g', amount: '1' })));
}

beforeAll(async () => {
  postgres = await start();
  const flags = [...STEADY, '--partitions', '2', '--audit-interval', 'off'];
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  // Of two partitions, these accounts are in the first, whose tables are changed.
  await client.openAccounts(['a', 'c'].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
  await new RandomHistory(client, new SeededRandom(1), 'EUR').make(2);
  const payment = { debitAccount: 'a', creditAccount: 'c', amount: '1' };
  await client.transfer({ ...payment, id: 'held', kind: 'pending' });
  for (const maxBalance of ['600', '700', '800']) await client.updateAccounts([{ account: 'a', maxBalance }]);
  await client.transfers(
    Array.from({ length: 9 }, (_, i) => ({
      ...payment,
      id: `bulk-${i}`,
      ...(i === 0 && { labels: { first: 'yes' } }),
    })),
  );
  await client.labelTransfer('bulk-0', { first: 'no' });
  await client.updateAccounts([{ account: 'c', spendingLimits: [] }]);
  for (const amount of ['0', '90000.5']) {
    const monthly = { count: 9000, per: 'month', timeZone: 'Europe/Berlin' } as const;
    await client.updateAccounts([{ account: 'a', spendingLimits: [monthly, { amount, per: 'day' }] }]);
  }
  await addRefusals(150);
  expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
  sql = new Client(postgres.url);
  await sql.connect();
  // This role turns off the foreign keys.
  await sql.query('SET search_path = ledger_0; SET session_replication_role = replica');
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await sql?.end();
  await postgres?.stop();
});

/** Runs a check while a statement has spoiled one row of a table, and then puts the rows back. */
async function whileWrong(table: string, statementOf: (columns: string) => string, check: () => Promise<unknown>) {
  const { rows } = await sql.query(`SELECT string_agg(attname, ', ') AS columns FROM pg_attribute
    WHERE attrelid = '${table}'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''`);
  const [{ columns }] = rows;
  await sql.query(`CREATE TEMP TABLE saved AS TABLE ${table}; ${statementOf(columns)}`);
  try {
    await check();
  } finally {
    await sql.query(`DELETE FROM ${table} WHERE ${table}::text NOT IN (SELECT saved::text FROM saved);
      INSERT INTO ${table} (${columns}) SELECT ${columns} FROM saved EXCEPT SELECT ${columns} FROM ${table}; DISCARD TEMP`);
  }
}

const oneRowOf = (table: string) =>
  `ctid = (SELECT min(ctid) FROM ${table} WHERE ${TAMPERINGS[table]!.where ?? 'true'})`;

async function causesOf(): Promise<string[]> {
  const { differences, unchecked } = await client.audit();
  // A step that is left out keeps its earlier difference.
  expect(unchecked).toEqual([]);
  return differences.map(({ cause }) => cause);
}

test('every table of the schema is tampered with, or is listed with a reason', async () => {
  const { rows } = await sql.query(`SELECT relname FROM pg_class
    WHERE relnamespace = 'ledger_0'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition`);
  expect(rows.map(({ relname }) => relname).sort()).toEqual(
    [...Object.keys(TAMPERINGS), ...Object.values(OTHER_TABLES).flat()].sort(),
  );
});

async function expectWrongRowsToFail(table: string): Promise<void> {
  const { changes, copy } = TAMPERINGS[table]!;
  const row = oneRowOf(table);
  const statements = [
    ...changes.map((change) => () => `UPDATE ${table} SET ${change} WHERE ${row}`),
    () => `DELETE FROM ${table} WHERE ${row}`,
    (columns: string) => `CREATE TEMP TABLE added AS SELECT * FROM ${table} WHERE ${row}; UPDATE added SET ${copy};
                          INSERT INTO ${table} (${columns}) SELECT ${columns} FROM added`,
  ];
  for (const statementOf of statements) {
    await whileWrong(table, statementOf, async () =>
      expect([statementOf('…'), ...(await causesOf())]).toContain('projection_differs'),
    );
  }
  expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
}

test.each(Object.keys(TAMPERINGS).filter((table) => table !== 'amount_blocks'))(
  'a changed, a deleted and an added row of %s fail the audit',
  expectWrongRowsToFail,
);

test.each([
  [
    'an invented caller',
    'callers',
    `INSERT INTO callers SELECT 0, log_offset, log_offset, 'eve' FROM transfers WHERE id = 'bulk-7'`,
  ],
  ['a hold that is marked as refused', 'transfers', `UPDATE transfers SET result = 'overflow' WHERE id = 'held'`],
  ['a wrong current label', 'transfers', `UPDATE transfers SET labels = '{"first":"maybe"}' WHERE id = 'bulk-0'`],
  ['a wrong payee', 'transfers', `UPDATE transfers SET unknown_credit = 'eve' WHERE id = 'bulk-7'`],
  [
    'a wrong payer in another partition',
    'transfers',
    `UPDATE transfers SET unknown_debit = 'eve' WHERE kind = 'arrival_plain'`,
  ],
  ['a wrong date of a hold', 'transfers', `UPDATE transfers SET effective_time = now() WHERE id = 'held'`],
  ['a wrong deadline of a hold', 'holds', `UPDATE holds SET expires_at = now() WHERE status = 'pending'`],
  ['a side without dated totals', 'dated_totals', 'UPDATE dated_totals SET debits = 0'],
])('%s fails the audit', async (_, table, statement) => {
  await whileWrong(
    table,
    () => statement,
    async () => expect(await causesOf()).toEqual(['projection_differs']),
  );
});

// This table needs thousands of records, which would slow down the many audits above.
test('a changed, a deleted and an added row of amount_blocks fail the audit', async () => {
  await addRefusals(4050);
  await eventually('the blocks of amounts', async () => (await sql.query('TABLE amount_blocks')).rows.length > 3);
  expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
  await expectWrongRowsToFail('amount_blocks');
});

test('labels that change during the audit are no difference', async () => {
  const audited = new AbortController();
  const relabel = async () => {
    for (let i = 0; i < 500 && !audited.signal.aborted; i++) await client.labelTransfer('bulk-1', { turn: String(i) });
  };
  const [causes] = await Promise.all([causesOf().finally(() => audited.abort()), relabel()]);
  expect(causes).toEqual([]);
});

test.each(['transfers', 'dated_totals'])(
  'a period is not sealed from wrong %s that still sum to zero',
  async (table) => {
    expect(await causesOf()).toEqual([]);
    const change = plus(...(table === 'transfers' ? ['payer_debits', 'payee_credits'] : ['debits', 'credits'])).join();
    await whileWrong(
      table,
      () => `UPDATE ${table} SET ${change} WHERE ${oneRowOf(table)}`,
      () =>
        expect(
          client.accounting.closePeriod('EUR', new Date('2025-01-01'), { accept: ['uncovered_accounts'] }),
        ).rejects.toMatchObject({
          reason: 'AUDIT_FAILED',
          message: expect.stringContaining('not sealed'),
          details: { period_closed: 'true' },
          outcomeUnknown: true,
        }),
    );
  },
);

test('a rebuild cures all tables, and the period can then be sealed', async () => {
  const audit = () => ledger(['--addr', cluster.addresses.join(), '--timeout=120s', 'audit']);
  for (const [table, { changes }] of Object.entries(TAMPERINGS))
    await sql.query(`UPDATE ${table} SET ${changes[0]} WHERE ${oneRowOf(table)}`);
  expect(await audit()).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('rebuild-projection') });
  await cluster.stop(0);
  const words = ['rebuild-projection', '--data-dir', cluster.node(0).dataDir, '--database-url', postgres.url];
  expect(await runOffline(words)).toMatchObject({ code: 0 });
  await cluster.restart(0);
  await eventually('a passed audit', async () => (await audit()).exitCode === 0, TIMEOUT_MS / 2);
  expect(
    await client.accounting.closePeriod('EUR', new Date('2025-01-01'), { accept: ['uncovered_accounts'] }),
  ).toHaveProperty('seal.root');
});

test('the command waits for a seal that takes longer than its timeout', async () => {
  // Without the search for a divided day, only the check of the history waits for this table.
  await sql.query('BEGIN; LOCK TABLE label_changes');
  const close = jest.spyOn(Object.getPrototypeOf(client.accounting), 'closePeriod');
  const words =
    'period close --ledger EUR --before 2025-02-01 --accept uncovered_accounts --accept divided_day --yes --timeout=5s'.split(
      ' ',
    );
  const closing = ledger(['--addr', cluster.addresses.join(), ...words]);
  try {
    await eventually('a second call', async () => close.mock.calls.length > 1, TIMEOUT_MS / 4);
  } finally {
    close.mockRestore();
    await sql.query('ROLLBACK');
  }
  expect(await closing).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/seal +[0-9a-f]{64}/) });
});
