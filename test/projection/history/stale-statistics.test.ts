/**
 * Postgres analyzes a table at most once a minute, so after a burst of writes its statistics and its plans describe other
 * rows. A page must still read only the rows of its accounts.
 */
import { type PastTransfersQuery } from '../../../src/partitions/history';
import { type Database, PLAN_ONCE_SETTINGS } from '../../../src/projection/database';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { queryTransfers } from '../../../src/projection/history/transfer-page';
import { makeTestDatabase, type TestDatabase } from '../databases';
import { History } from '../history';
import { account, ledger } from '../random-history';
import { RunningProjector } from '../running-projector';
import { transfer } from '../two-logs';

const WALLETS = Array.from({ length: 400 }, (_, n) => `wallets:${n}`);
const ORDERS = 6_000;
/** The wallet has 16 transfers. */
const MAX_ROWS_READ = 100;
const EFFECTIVE_TIME = 1_600_000_000_000_000;

jest.setTimeout(120_000);

let place: TestDatabase;

beforeAll(async () => {
  place = await makeTestDatabase('postgres');
  const database = await place.open();
  await database.script('ALTER SYSTEM SET autovacuum = off');
  await database.script('SELECT pg_reload_conf()').finally(() => database.close());
});

afterAll(() => place?.remove());

/** Keeps one plan for each statement, as a node's connection does. */
class Plans {
  private readonly prepared = new Set<string>();

  constructor(
    private readonly database: Database,
    private readonly history: ServerHistory,
  ) {}

  /** Returns the steps of a page's statements that read too many rows. */
  async largeSteps(query: PastTransfersQuery): Promise<string[]> {
    const spy = jest.spyOn(this.history, 'rows');
    expect((await queryTransfers(this.history, 0, query, () => false))?.transfers.length).toBeGreaterThan(0);
    const calls = spy.mock.calls.flatMap(([{ name, sql, sharedSql, isShort }, parameters]) => {
      const arrays = parameters.map((value) => `{${value === null ? 'NULL' : JSON.stringify(value)}}`);
      const shared = isShort && sharedSql ? [{ name: `*${name}`, sql: sharedSql, parameters: arrays }] : [];
      return [{ name, sql, parameters }, ...shared];
    });
    spy.mockRestore();
    const steps: string[] = [];
    for (const { name, sql, parameters } of calls) {
      if (!this.prepared.has(name)) await this.database.script(`PREPARE "${name}" AS ${sql}`);
      this.prepared.add(name);
      const values = parameters.map((value) => (value === null ? 'NULL' : `'${value}'`)).join();
      const { rows } = await this.database.query(`EXPLAIN ANALYZE EXECUTE "${name}"(${values})`);
      let scan = '';
      for (const line of rows.map((row) => row['QUERY PLAN'] ?? '')) {
        scan = /Scan .*? on \w+/.exec(line)?.[0] ?? scan;
        const count = Number(/(?:Filter: |actual time=\S+ rows=)(\d+)/.exec(line)?.[1]);
        if (count > MAX_ROWS_READ) steps.push(`${name}: ${scan}: ${count} rows`);
      }
    }
    return steps;
  }
}

function pagesOf(handle: number): PastTransfersQuery[] {
  const tree = { name: WALLETS[0]!, ledger: 'USD', scale: 2 };
  const orders = [{ by: 'posting', newestFirst: true }, { by: 'posting' }, { by: 'effective' }] as const;
  return [{ account: handle }, { account: handle, side: 'credit' as const }, { tree }].flatMap((owner) =>
    orders.map((order) => ({ kind: 'transfers', results: ['ok'], limit: 20, ...owner, ...order })),
  );
}

test.each([
  [1, 'never'],
  [1, 'at once'],
  [WALLETS.length, 'never'],
  [WALLETS.length, 'at once'],
])('a page reads only its own rows if %i wallets were funded, which was analyzed %s', async (funded, analyzed) => {
  await place.empty();
  const log = new History();
  log.switchRules();
  log.appendCommands(ledger('USD', 2, {}), ...['bank', 'shop', ...WALLETS].map((name) => account(name, 'USD', 'none')));
  const payment = (n: number, from: string, to: string) => ({
    ...transfer(`${from} ${n}`, from, to, '1'),
    ...(n % 2 === 0 && { effectiveTime: EFFECTIVE_TIME + n }),
  });
  log.appendCommands(...WALLETS.slice(0, funded).map((wallet, n) => payment(n, 'bank', wallet)));
  const pages = pagesOf(log.state.reader.account(WALLETS[0]!)!.handle);
  const [projector, history] = [new RunningProjector(place, log), new ServerHistory(place.server!.url)];
  const database = await place.open();
  try {
    for (const [name, value] of Object.entries(PLAN_ONCE_SETTINGS)) await database.script(`SET ${name} = ${value}`);
    const plans = new Plans(database, history);
    await projector.reaches(log.lastIndex);
    if (analyzed !== 'never') await database.script('ANALYZE');
    for (const page of pages) await plans.largeSteps(page);
    log.appendCommands(...Array.from({ length: ORDERS }, (_, n) => payment(n, WALLETS[n % WALLETS.length]!, 'shop')));
    await projector.reaches(log.lastIndex);
    const steps: string[] = [];
    for (const page of pages) steps.push(...(await plans.largeSteps(page)));
    await database.script('DISCARD PLANS');
    for (const page of pages) steps.push(...(await plans.largeSteps(page)).map((step) => `planned again: ${step}`));
    expect([...new Set(steps)]).toEqual([]);
  } finally {
    await Promise.all([projector.stop(), history.close(), database.close()]);
  }
});
