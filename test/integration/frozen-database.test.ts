/** The node reads pages from Postgres on the thread that also makes payments, so a payment must not wait for a page. */
import { LedgerClient } from '../../src/client';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { until } from '../support/until';

jest.setTimeout(180_000);

const READERS = 40;
const PAYMENTS = 20;
/** A page that has timed out behind other pages gets 429. */
const REFUSALS: readonly unknown[] = [429, 503];

let postgres: TestPostgres;
let cluster: ClusterProcess;
let client: LedgerClient<'return'>;
let frozen: readonly number[] = [];
let paid = 0;

beforeAll(async () => {
  postgres = await start({ migrated: true });
  cluster = await ClusterProcess.start({ nodes: 1, database: postgres.url, flags: STEADY });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  await client.openAccounts([
    { name: 'funding', ledger: 'USD', minBalance: null },
    { name: 'wallet', ledger: 'USD' },
  ]);
});

afterEach(thaw);

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
});

/** Suspends the server and its sessions. Its sockets stay open, as they do if its machine hangs. */
async function freeze(): Promise<void> {
  const admin = await PostgresDatabase.connect(postgres.url);
  const { rows } = await admin.query(`SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1) AS pid
    UNION ALL SELECT pid::text FROM pg_stat_activity WHERE application_name LIKE 'ledger-node %' AND pid <> pg_backend_pid()`);
  await admin.close();
  frozen = rows.map(({ pid }) => Number(pid));
  for (const pid of frozen) process.kill(pid, 'SIGSTOP');
}

function thaw(): void {
  for (const pid of frozen) process.kill(pid, 'SIGCONT');
  frozen = [];
}

async function pay(): Promise<void> {
  for (let i = 0; i < PAYMENTS; i++, paid++) {
    const transfer = await client.transfer({ debitAccount: 'funding', creditAccount: 'wallet', amount: '1' });
    expect(transfer.result).toBe('ok');
  }
}

/** Resolves to the closing balance of the newest page, or to the status of the refusal. */
async function readPage(): Promise<string | number> {
  const response = await fetch(
    `http://${cluster.node(0).addresses.http}/api/v1/transfers?account=wallet&newest_first=true&page_size=20`,
  );
  const page = (await response.json()) as { closing: { posted: string } };
  return response.ok ? page.closing.posted : response.status;
}

function readPages(): Promise<(string | number)[]> {
  return Promise.all(Array.from({ length: READERS }, readPage));
}

function untilPagesAreRight(): Promise<void> {
  return until('the page has every payment', async () => (await readPage()) === `${paid}.00`);
}

test('payments go on while the database is frozen and pages wait for it', async () => {
  await pay();
  await untilPagesAreRight();
  await freeze();
  const pages = readPages();
  await pay();
  for (const page of await pages) expect(REFUSALS).toContain(page);
  await pay();
  thaw();
  await untilPagesAreRight();
});

test('payments go on while the database is killed under pages', async () => {
  const before = paid;
  const pages = readPages();
  await Promise.all([postgres.kill9(), pay()]);
  for (const page of await pages) expect(REFUSALS.includes(page) || Number(page) >= before).toBe(true);
  expect(await readPage()).toBe(503);
  await pay();
  await postgres.restart();
  await untilPagesAreRight();
});

test('the node exits while pages wait for a frozen database', async () => {
  await freeze();
  const pages = Promise.allSettled([readPages()]);
  await pay();
  expect((await cluster.stop(0)).code).toBe(0);
  await pages;
  thaw();
  await cluster.restart(0);
  await untilPagesAreRight();
});
