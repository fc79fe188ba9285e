import { type Command, type UpdateAccountCommand } from '../../src/ledger/codecs/command-codec';
import { COMPARISON_SETUP_SQL, OUTPUT_SETTINGS_SQL } from '../../src/projection/compare/text';
import { type Database, type Transaction } from '../../src/projection/database';
import { compared } from './compared';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from './databases';
import { eventsOf, isTransferRow } from './expected-transfers';
import { DatedHistory } from './history/dated-history';
import { account, uuid } from './random-history';
import { RunningProjector } from './running-projector';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const MINUTES = 600_000;
const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/rows.test.ts`;
const BATCHES = testSize(20, 80);
/** Both databases run the same statements, so by day only the server has every column changed. */
const SAMPLES_EMBEDDED = testSize(1, 0) === 1;

interface Table {
  readonly name: string;
  /** A column that uniquely identifies the rows that the test changes. */
  readonly key: string;
  /** Columns that the test does not change, because they identify the row or do not come from the log. */
  readonly leftOut: readonly string[];
  /** SQL that drops any constraint or index that would prevent the change. */
  readonly dropConstraints?: string;
  /** Returns the start of the difference message for the row with this key. */
  readonly at: (key: string) => string;
}

const OFFSET = { key: 'log_offset', leftOut: ['log_offset', 'partition'] };
const NO_TIMES = 'DROP INDEX ledger.batches_time;';
const NO_LEDGER_KEY = 'ALTER TABLE ledger.accounts DROP CONSTRAINT accounts_ledger_fkey;';
const NO_ACCOUNT_KEY = 'ALTER TABLE ledger.balances DROP CONSTRAINT balances_account_fkey;';
const TABLES: readonly Table[] = [
  { name: 'transfers', ...OFFSET, at: (key) => `The transfer at offset ${key} ` },
  { name: 'charts', ...OFFSET, at: (key) => `The chart at offset ${key} ` },
  // A restore is all that reads the labels before a later change.
  {
    name: 'label_changes',
    ...OFFSET,
    leftOut: ['log_offset', 'labels_before'],
    at: (key) => `The change of labels at offset ${key} `,
  },
  { name: 'account_changes', ...OFFSET, at: (key) => `The change of an account at offset ${key} ` },
  { name: 'malformed_records', ...OFFSET, at: (key) => `The malformed record at offset ${key} ` },
  {
    name: 'batches',
    key: 'last_offset',
    leftOut: ['last_offset', 'partition'],
    dropConstraints: NO_TIMES,
    at: (key) => `The batch at offset ${key} `,
  },
  {
    name: 'callers',
    key: 'last_offset',
    leftOut: ['last_offset', 'partition'],
    at: (key) => `The row of callers at offset ${key} `,
  },
  { name: 'holds', key: 'number', leftOut: ['number', 'partition'], at: () => '' },
  { name: 'accounts', key: 'handle', leftOut: ['handle'], dropConstraints: NO_LEDGER_KEY, at: () => 'Account "' },
  {
    name: 'balances',
    key: 'account',
    leftOut: ['account', 'posted'],
    dropConstraints: NO_ACCOUNT_KEY,
    at: () => 'Account "',
  },
  { name: 'ledgers', key: 'number', leftOut: [], dropConstraints: NO_LEDGER_KEY, at: () => '' },
  {
    name: 'dated_totals',
    key: 'account',
    leftOut: ['account', 'by_effective', 'level', 'at'],
    at: () => 'The dated totals',
  },
  {
    name: 'group_totals',
    key: 'name_group',
    leftOut: ['span', 'hour', 'name_group', 'is_dated'],
    at: (key) => `The totals of name group ${key} `,
  },
  {
    name: 'checkpoint',
    key: 'partition',
    at: () => 'The checkpoint at entry ',
    leftOut: [
      'partition',
      'cluster_id',
      'raft_index',
      'epoch',
      'projector',
      'updated_at',
      'grouped_cluster',
      'grouped_offset',
    ],
  },
];

/** For each column type, an SQL expression for a value that differs from the current one. */
const OTHER: Record<string, string> = {
  bigint: 'coalesce(%, 0) + 1000',
  integer: 'coalesce(%, 0) + 1000',
  boolean: 'NOT coalesce(%, false)',
  jsonb: `coalesce(%, '{}') || '{"x": "y"}'`,
  numeric: 'coalesce(%, 0) + 1',
  text: `coalesce(%, '') || 'x'`,
  bytea: `coalesce(%, '') || '\\x07'::bytea`,
  'timestamp with time zone': `coalesce(%, timestamptz '2020-01-01') + interval '1 microsecond'`,
};

describe.each(KINDS)(`rows in %s against the log (${REPEAT})`, (kind) => {
  let place: TestDatabase;
  let database: Database;
  const history = new DatedHistory(SEED);
  const isSampled = kind === 'embedded' && SAMPLES_EMBEDDED;
  const tables = isSampled ? TABLES.slice(0, 1) : TABLES;

  beforeAll(async () => {
    place = await makeWarmTestDatabase(kind);
    history.expireOneHold();
    history.grow(BATCHES);
    openAndChange(history);
    while (!isEnough(history)) history.grow(1);
    history.switchRules();
    addLabelsAndChart(history);
    history.appendSigned(
      ['shop', [account('by the shop', 'USD', 'given')]],
      ['', [account('by nobody', 'USD', 'given')]],
      ['till', [account('by the till', 'USD', 'given')]],
    );
    history.grow(1);
    const projector = new RunningProjector(place, history);
    await projector.reaches(history.lastIndex);
    await projector.stop();
    database = await place.open();
  }, MINUTES);

  afterAll(async () => {
    await database.close();
    await place.remove();
  }, MINUTES);

  /** Returns the name and type of each column. */
  const columnsOf = async ({ name }: Table): Promise<(readonly [string, string])[]> => {
    const { rows } = await database.query(
      `SELECT attname AS name, format_type(atttypid, NULL) AS type FROM pg_attribute
        WHERE attrelid = 'ledger.${name}'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum`,
    );
    return rows.map((row) => [row['name'] ?? '', row['type'] ?? '']);
  };

  /** Applies a change, returns the differences that a comparison reports, and rolls the change back. */
  const differencesAfter = async (
    change: (queries: Transaction) => Promise<unknown>,
    begin = 0,
  ): Promise<readonly string[]> => {
    const taken: string[] = [];
    const done = database.transaction(async (queries) => {
      await change(queries);
      await queries.script(OUTPUT_SETTINGS_SQL);
      taken.push(...(await compared(queries, history, begin)));
      throw new TakenBack();
    });
    await expect(done).rejects.toThrow(TakenBack);
    return taken;
  };

  test(
    'are equal where nothing was changed, from the first record on and from a later one on',
    async () => {
      for (const begin of [0, Math.floor(history.lastIndex / 2), history.lastIndex]) {
        const found = await database.transaction(async (queries) => {
          await queries.script(COMPARISON_SETUP_SQL);
          return compared(queries, history, begin);
        });
        expect(found).toEqual([]);
      }
    },
    MINUTES,
  );

  test.each(tables)(
    'every column of $name is compared, and changed or unexpected values are reported',
    async (table) => {
      const { at, key, leftOut, dropConstraints = '', name } = table;
      const columns = (await columnsOf(table)).filter(([column]) => !leftOut.includes(column));
      for (const [column, type] of isSampled ? oneOfEachType(columns) : columns) {
        const keys: string[] = [];
        const found = await differencesAfter(async (queries) => {
          await queries.script(dropConstraints);
          const { rows } = await queries.query(
            `SELECT DISTINCT ON (${column} IS NULL) ${key} AS key FROM ledger.${name}
              ORDER BY ${column} IS NULL, md5(${key}::text || '${SEED}')`,
          );
          keys.push(...rows.map((row) => row['key'] ?? ''));
          const value = OTHER[type]?.replaceAll('%', column);
          const changed = `UPDATE ledger.${name} SET ${column} = ${value} WHERE ${key} = ANY ('{${keys.join(',')}}')`;
          expect((await queries.query(changed)).affected).toBeGreaterThan(0);
        });
        for (const one of keys) {
          const named = found.filter((text) => text.startsWith(at(one)) && mentionsColumn(text, column));
          expect({ column, one, named }).not.toEqual({ column, one, named: [] });
        }
        // Not every message identifies its row, so only check that there is at least one message per row.
        expect(found.filter((text) => mentionsColumn(text, column)).length).toBeGreaterThanOrEqual(keys.length);
      }
    },
    MINUTES,
  );

  const PLAIN = tables.filter(({ name }) => !['accounts', 'ledgers', 'group_totals', 'checkpoint'].includes(name));
  test.each(PLAIN)(
    'a missing or extra row of $name is reported',
    async (table) => {
      const { at, key, dropConstraints = '', name } = table;
      const { rows } = await database.query(
        `SELECT ${key} AS key FROM ledger.${name} ORDER BY md5(${key}::text || '${SEED}') LIMIT 1`,
      );
      const one = rows[0]?.['key'] ?? '';
      const missing = await differencesAfter((queries) =>
        queries.query(`DELETE FROM ledger.${name} WHERE ${key} = ${one}`),
      );
      expect(missing.some((text) => text.startsWith(at(one)) && text.includes('missing'))).toBe(true);
      const columns = (await columnsOf(table)).map(([column]) => column);
      const tooMuch = await differencesAfter(async (queries) => {
        await queries.script(dropConstraints);
        if (name === 'transfers') await queries.script(ROOM_BEYOND);
        await queries.query(
          `INSERT INTO ledger.${name} (${columns.join(', ')})
           SELECT ${columns.map((column) => (column === key ? '9000000' : column)).join(', ')}
             FROM ledger.${name} WHERE ${key} = ${one}`,
        );
      });
      expect(tooMuch.some((text) => /^The rows have a .*9000000/.test(text))).toBe(true);
    },
    MINUTES,
  );

  test.each([
    ['as it was sent', `id = 'as-sent'`],
    ['that were changed', `id = 'changed'`],
    ['that were inherited', `id = 'refund'`],
  ])(
    'a transfer that has lost the labels %s is reported',
    async (_, condition) => {
      const found = await differencesAfter((queries) =>
        queries.query(`UPDATE ledger.transfers SET labels = NULL WHERE labels IS NOT NULL AND ${condition}`),
      );
      expect(found).toEqual([
        expect.stringMatching(/^The transfer at offset \d+ has labels null in the rows; the \w+ has \{"/),
      ]);
    },
    MINUTES,
  );

  test(
    'a missing chart is reported even if the comparison begins after its record',
    async () => {
      const found = await differencesAfter((queries) => queries.query('DELETE FROM ledger.charts'), history.lastIndex);
      expect(found).toEqual(['Ledger "USD" has another chart in the rows than in the state.']);
    },
    MINUTES,
  );

  test(
    'unknown ledgers, unknown accounts and rows of another partition are reported',
    async () => {
      const found = await differencesAfter((queries) =>
        queries.script(
          `INSERT INTO ledger.ledgers (code, number, scale, auto_open, rounding, created_at, created_offset)
           SELECT 'NONE', 77, scale, auto_open, rounding, created_at, created_offset FROM ledger.ledgers LIMIT 1;
           INSERT INTO ledger.accounts (handle, name, ledger, closed, user_data, metadata, opened_at, opened_offset)
           SELECT 9000000, 'nobody', ledger, closed, user_data, metadata, opened_at, opened_offset FROM ledger.accounts LIMIT 1;
           UPDATE ledger.malformed_records SET partition = 1
            WHERE log_offset = (SELECT min(log_offset) FROM ledger.malformed_records)`,
        ),
      );
      expect(found).toEqual(
        expect.arrayContaining([
          'The rows have a ledger with code "NONE", the state has none.',
          'The rows have a row of accounts with handle 9000000, the state has no such account.',
          'The rows have 1 rows of malformed_records of partition 1; the log is of 0.',
        ]),
      );
    },
    MINUTES,
  );

  test(
    'a transfer at the offset of a retry is reported, and many differences are counted',
    async () => {
      const columns = (await columnsOf(TABLES[0]!)).map(([column]) => column);
      const { rows } = await database.query(
        `SELECT g AS gap FROM generate_series(0, (SELECT max(log_offset) FROM ledger.transfers)) g
          WHERE NOT EXISTS (SELECT FROM ledger.transfers t WHERE t.log_offset = g) ORDER BY md5(g::text || '${SEED}') LIMIT 1`,
      );
      const gap = rows[0]?.['gap'] ?? '';
      const copy = columns.map((name) => (name === 'log_offset' ? gap : name)).join(', ');
      const found = await differencesAfter((queries) =>
        queries.query(
          `INSERT INTO ledger.transfers (${columns.join(', ')}) SELECT ${copy} FROM ledger.transfers WHERE result = 'ok' LIMIT 1`,
        ),
      );
      expect(found).toContain(`The rows have a transfer at offset ${gap}; the log has none there.`);
      const many = await differencesAfter((queries) => queries.query('UPDATE ledger.transfers SET code = code + 1'));
      const counted = await database.query('SELECT count(*) FROM ledger.transfers');
      expect(many).toHaveLength(101);
      expect(many.at(-1)).toBe(`There are ${Number(counted.rows[0]?.['count']) - 100} more differences.`);
    },
    MINUTES,
  );
});

function oneOfEachType(columns: readonly (readonly [string, string])[]): (readonly [string, string])[] {
  return columns.filter(([, type], i) => columns.findIndex(([, other]) => other === type) === i);
}

class TakenBack extends Error {}

const ROOM_BEYOND = `
  CREATE TABLE ledger.beyond (LIKE ledger.transfers INCLUDING DEFAULTS);
  ALTER TABLE ledger.transfers ATTACH PARTITION ledger.beyond FOR VALUES FROM (8388608) TO (10485760);`;

/** Whether a difference message is about a column. */
function mentionsColumn(text: string, column: string): boolean {
  return [`has ${column} `, `has holds.${column} `, `are ${column} `, `, ${column} `, `with ${column} `].some((part) =>
    text.includes(part),
  );
}

/** Opens and changes accounts in one batch, so that the state before the batch does not contain them. */
function openAndChange(history: DatedHistory): void {
  const change = (name: string, terms: Partial<UpdateAccountCommand>): Command => ({
    kind: 'update_account',
    account: { name },
    min: undefined,
    max: undefined,
    closed: undefined,
    ...terms,
  });
  history.appendCommands(
    account('opened here', 'USD', 'given'),
    change('opened here', { closed: true }),
    change('opened here', { max: { kind: 'none' } }),
    change('opened here', { min: { kind: 'default' }, closed: false }),
    {
      kind: 'transfer',
      id: { kind: 'uuid', bytes: uuid(3_000_000) },
      amount: { minor: 3n },
      ledger: 'POINTS',
      debit: { name: 'opened by paying' },
      credit: { name: 'opened by being paid' },
      code: 0,
      userData: 0n,
      metadata: Buffer.alloc(0),
      flags: 0,
    },
    change('opened by paying', { max: { kind: 'given', text: '7' } }),
    change('opened by being paid', { closed: true }),
  );
  for (const name of ['opened here', 'opened by paying', 'opened by being paid']) {
    expect(history.state.reader.account(name)).toMatchObject({ closed: name === 'opened by being paid' });
  }
}

function addLabelsAndChart(history: DatedHistory): void {
  const fields = { ledger: '', code: 0, userData: 0n, metadata: Buffer.alloc(0) };
  const idOf = (text: string) => ({ kind: 'text', text }) as const;
  const accounts = { debit: { name: 'labelled payer' }, credit: { name: 'labelled payee' } };
  const labels = { order: '1234', é: 'a "quoted"\tvalue', 10: 'x', z: '' };
  const payment = (id: string): Command => ({
    kind: 'transfer',
    id: idOf(id),
    amount: { minor: 3n },
    flags: 0,
    labels,
    ...accounts,
    ...fields,
  });
  const entry = {
    pattern: 'fees:*',
    type: 'income',
    autoOpen: true,
    defaultMinBalance: 0n,
    defaultMaxBalance: undefined,
  } as const;
  history.appendCommands(
    { kind: 'set_chart', ledger: 'USD', strict: false, entries: [entry], revision: 0 },
    ...Object.values(accounts).map(({ name }) => account(name, 'USD', 'none')),
    payment('as-sent'),
    payment('changed'),
  );
  const { offset } = history.state.reader.transferById(idOf('changed'))!;
  history.appendCommands(
    { kind: 'label_transfer', id: idOf('changed'), offset, change: { order: null, checked: 'yes' } },
    {
      kind: 'refer',
      action: 'reverse',
      id: idOf('refund'),
      to: idOf('changed'),
      amount: undefined,
      debit: undefined,
      credit: undefined,
      ...fields,
    },
    { kind: 'label_transfer', id: idOf('changed'), offset, change: { checked: 'twice' } },
  );
  expect(history.state.reader.transferById(idOf('refund'))?.labels).toMatchObject({ checked: 'yes' });
}

/** One test needs more than 100 transfers, and another a malformed record. */
function isEnough(history: DatedHistory): boolean {
  const events = eventsOf(history, history.lastIndex);
  return events.filter(isTransferRow).length > 110 && events.some(({ kind }) => kind === 'malformed');
}
