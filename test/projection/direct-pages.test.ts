/** Small pages, which the node reads from a server itself, and which share their statements. */
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { type HistoryQuery, type PastTransfersQuery } from '../../src/partitions/history';
import { pageConnections, slowConnections } from '../../src/projection/connection-budget';
import { HistoryNotReadyError, type StatementGuard } from '../../src/projection/history/history-database';
import { PendingHistoryQueries } from '../../src/projection/history/pending-history-queries';
import { ServerHistory } from '../../src/projection/history/server-history';
import { ORDINAL_COLUMN, Parameters } from '../../src/projection/history/sql-parameters';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { start, type TestPostgres } from '../support/postgres';
import { until } from '../support/until';
import { ProjectingNode } from './lived-in/projecting-node';
import { startPooler } from './poolers';
import { RandomHistory } from './random-history';
import { rewritingProxy } from './rewriting-proxy';
import { message } from './wire';

jest.setTimeout(300_000);

const TIMEOUT_MS = 120_000;
const TEXTS = ['plain', 'a "quote", Zoë', 'a \\ and {braces}', 'NULL'];
const log = new RandomHistory(7);
const cleanUps: (() => Promise<void>)[] = [];
let server: TestPostgres;
let admin: PostgresDatabase;

beforeAll(async () => {
  server = await start({ migrated: true });
  admin = await PostgresDatabase.connect(server.url, { name: 'admin' });
  log.grow(80);
  log.switchRules();
  for (const text of TEXTS) {
    const accounts = { debit: { name: 'one' }, credit: { name: 'other' }, ledger: 'DEEP' };
    const rest = {
      amount: { minor: 1n },
      code: 0,
      userData: 0n,
      metadata: Buffer.alloc(0),
      flags: TransferFlag.PENDING,
    };
    log.appendCommands({ kind: 'transfer', id: { kind: 'text', text }, labels: { order: text }, ...accounts, ...rest });
  }
});
afterEach(async () => {
  jest.restoreAllMocks();
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});
afterAll(async () => {
  await admin.close();
  await server.stop();
});

describe('calls of one statement', () => {
  const values = new Parameters<{ divisor: number; text?: string; list?: number[] }>();
  const divisor = values.declare('divisor', 'integer', (input) => input.divisor);
  const text = values.declare('text', 'text', (input) => input.text);
  const list = values.declare('list', 'bigint[]', (input) => input.list ?? [0]);
  const built = values.build(`SELECT 6 / ${divisor} AS quotient, ${text} AS text, item FROM unnest(${list}) item`);
  const statement = { name: 'divide', isShort: true, ...built, sharedSql: `${built.sharedSql} ORDER BY 1 DESC, item` };
  let history: ServerHistory;

  beforeEach(() => {
    history = new ServerHistory(server.url);
    cleanUps.push(() => history.close());
  });

  test('run as one, and get their own rows in whatever order these arrive', async () => {
    const prepared = jest.spyOn(PostgresDatabase.prototype, 'prepared');
    const inputs = [
      { divisor: 1, text: 'a "quote", a \\ and {braces}', list: [1, 2] },
      { divisor: 2, text: 'no rows', list: [] },
      { divisor: 3, text: 'NULL', list: [3] },
      { divisor: 6, text: '', list: [4] },
      { divisor: 6, list: [5] },
    ];
    const answers = await Promise.all(inputs.map((input) => history.rows(statement, statement.valuesOf(input))));
    expect(answers).toMatchObject(
      inputs.map((input) =>
        input.list.map((item) => ({ quotient: `${6 / input.divisor}`, text: input.text ?? null, item: `${item}` })),
      ),
    );
    expect(prepared).toHaveBeenCalledTimes(1);
  });

  test('fail one by one', async () => {
    const calls = [1, 0, 3].map((n) => history.rows(statement, statement.valuesOf({ divisor: n })));
    expect(await Promise.allSettled(calls)).toMatchObject([
      { value: [{ quotient: '6' }] },
      { reason: { code: '22012' } },
      { value: [{ quotient: '2' }] },
    ]);
  });

  test('are refused one by one by their guards', async () => {
    const guardOf = (n: number): StatementGuard => ({
      run: async (_session, calls, run) => {
        const results = await run(calls);
        if (n === 2) throw new HistoryNotReadyError('too old');
        return results;
      },
    });
    const calls = [1, 2, 3].map((n) =>
      history.guardedBy(guardOf(n)).rows(statement, statement.valuesOf({ divisor: n })),
    );
    expect(await Promise.allSettled(calls)).toMatchObject([
      { value: [{ quotient: '6', [ORDINAL_COLUMN]: '1' }] },
      { reason: { message: 'too old' } },
      { value: [{ quotient: '2', [ORDINAL_COLUMN]: '3' }] },
    ]);
  });
});

async function startNode(url: string, readConnections = 8) {
  const node = new ProjectingNode(url, [log], { readConnections });
  cleanUps.push(() => node.stop());
  await node.catchUp();
  const [process] = node.processes;
  return {
    ask: (query: HistoryQuery) => process!.queryHistory(query, { index: log.lastIndex, offset: -1 }, TIMEOUT_MS),
    sql: (sql: string) => process!.read({ sql, parameters: [], maxRows: 1, timeoutMs: TIMEOUT_MS }),
    stop: () => node.stop(),
  };
}

const PAGE: PastTransfersQuery = { kind: 'transfers', by: 'posting', limit: 20, newestFirst: true };

function pagesOfAllAccounts(): PastTransfersQuery[] {
  return Array.from({ length: log.state.reader.counts().accounts }, (_, i) => ({ ...PAGE, account: i + 1 }));
}

/** The pages of each list have the same statement. */
function alikePages(): PastTransfersQuery[][] {
  return [
    pagesOfAllAccounts().slice(0, 16),
    [1, 2, 3, 4].map((account) => ({ ...PAGE, account, newestFirst: false, asJson: true, results: ['ok'] })),
    [1, 2, 3].map((account) => ({ ...PAGE, account, limit: account, side: 'credit' })),
    TEXTS.map((order) => ({ ...PAGE, labels: { order } })),
    TEXTS.map((id) => ({ ...PAGE, ids: [id] })),
  ];
}

test.each(['directly', 'through a pooler'])('pages that are read together %s equal single ones', async (way) => {
  const alone = await startNode(server.url, 2);
  const queries = alikePages().flat();
  const expected = [];
  for (const query of queries) expected.push(await alone.ask(query));
  await alone.stop();
  expect(expected.slice(-2 * TEXTS.length)).toMatchObject([...TEXTS, ...TEXTS].map((id) => ({ transfers: [{ id }] })));

  const pooler = way === 'directly' ? undefined : await startPooler('own', server.url);
  if (pooler) cleanUps.push(() => pooler.close());
  const node = await startNode(pooler?.url ?? server.url);
  const sentToProcess = jest.spyOn(PendingHistoryQueries.prototype, 'submit');
  expect(await node.ask(queries[0]!)).toEqual(expected[0]);
  expect(sentToProcess).not.toHaveBeenCalled();
  const prepared = jest.spyOn(PostgresDatabase.prototype, 'prepared');
  const pages = [];
  for (const alike of alikePages()) pages.push(...(await Promise.all(alike.map(node.ask))));
  expect(pages).toEqual(expected);
  expect(await Promise.all(queries.map(node.ask))).toEqual(expected);
  if (pooler) return;
  // The pages would also be right if a shared statement had failed, because each is then repeated alone.
  await Promise.all(prepared.mock.results.map(({ value }) => value));
  const sharedNames = prepared.mock.calls.filter(([, sql]) => sql.includes(ORDINAL_COLUMN)).map(([name]) => name);
  for (const index of ['bothSides', 'credit', 'labels', 'ids', 'holds']) expect(sharedNames.join()).toContain(index);
});

test('large pages and reports stay out of the node', async () => {
  const node = await startNode(server.url);
  const sentToProcess = jest.spyOn(PendingHistoryQueries.prototype, 'submit');
  const queries: HistoryQuery[] = [
    { ...PAGE, limit: 101 },
    { ...PAGE, account: 1, grouped: true },
    { ...PAGE, minAmount: '1' },
    { ...PAGE, by: 'effective' },
    { kind: 'balance', account: 1, at: { offset: 50 } },
  ];
  for (const query of queries) await node.ask(query);
  expect(sentToProcess.mock.calls.map(([query]) => query)).toEqual(queries);
});

test('the node and the projection process divide the connections for reads', () => {
  expect([2, 3, 4, 8, 40].map((reads) => [pageConnections(reads), slowConnections(reads)])).toEqual([
    [0, 1],
    [0, 2],
    [1, 2],
    [2, 5],
    [10, 29],
  ]);
});

test('pages behind a lock use the whole budget of connections, and no more', async () => {
  const node = await startNode(server.url, 4);
  const countSql = `SELECT count(*) FILTER (WHERE application_name LIKE 'ledger-node %' AND application_name NOT LIKE '% projection') AS open,
    count(*) FILTER (WHERE wait_event_type = 'Lock') AS waiting FROM pg_stat_activity`;
  const locker = await PostgresDatabase.connect(server.url, { name: 'locker' });
  cleanUps.push(() => locker.close());
  await locker.script('BEGIN; LOCK ledger.transfers');
  const reads: Promise<unknown>[] = [node.sql('SELECT count(*) FROM ledger.transfers')];
  let counts: Record<string, string | null> = {};
  await until('four connections wait', async () => {
    if (reads.length < 40) reads.push(node.ask({ ...PAGE, account: 1 }));
    counts = (await admin.query(`${countSql} WHERE application_name <> 'ledger-node projection'`)).rows[0]!;
    return Number(counts['waiting']) >= 4;
  });
  await locker.script('ROLLBACK');
  await Promise.all([...reads, ...pagesOfAllAccounts().map(node.ask)]);
  expect(counts).toEqual({ open: '4', waiting: '4' });
  expect(Number((await admin.query(countSql)).rows[0]?.['open'])).toBeLessThanOrEqual(4);
});

test.each(['a page', 'a statement'])(
  'if the server has one connection for reads, and %s has taken it, the other gets it',
  async (first) => {
    const url = new URL(await server.createDatabase());
    const role = `limited_${first.slice(2)}`;
    await admin.script(`CREATE ROLE ${role} LOGIN; ALTER DATABASE "${url.pathname.slice(1)}" OWNER TO ${role}`);
    const owner = await PostgresDatabase.connect(url.href);
    await owner.script('DROP SCHEMA ledger CASCADE').finally(() => owner.close());
    url.username = role;
    const node = await startNode(url.href);
    const countSql = `SELECT count(*) AS n FROM pg_stat_activity WHERE usename = '${role}' AND application_name LIKE '% projection'`;
    await admin.script(
      `ALTER ROLE ${role} CONNECTION LIMIT ${Number((await admin.query(countSql)).rows[0]?.['n']) + 1}`,
    );
    const reads = [
      async () => expect(await node.ask(PAGE)).toMatchObject({ asOf: { index: log.lastIndex } }),
      async () => expect((await node.sql('SELECT 1')).rows).toEqual([['1']]),
    ];
    if (first === 'a statement') reads.reverse();
    const submit = jest.spyOn(PendingHistoryQueries.prototype, 'submit');
    for (const read of [...reads, ...reads]) await read();
    expect(submit).toHaveBeenCalled();
  },
);

test('a malformed message of the server fails the page, and not the process', async () => {
  let isBroken = false;
  const truncatedRow = message('D', Buffer.from([0x7f, 0xff]));
  const proxy = await rewritingProxy(server.url, 'D', (row) => (isBroken ? truncatedRow : row));
  cleanUps.push(() => proxy.close());
  const node = await startNode(proxy.url);
  const page = await node.ask(PAGE);
  isBroken = true;
  await expect(node.ask(PAGE)).rejects.toMatchObject({
    reason: 'FAILED',
    message: expect.stringContaining('invalid message'),
  });
  isBroken = false;
  expect(await node.ask(PAGE)).toEqual(page);
});
