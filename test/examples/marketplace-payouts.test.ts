import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ROOT } from '../docs/documents';
import { ClusterInProcess } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';

const EXAMPLE = join(ROOT, 'examples', 'marketplace');
const bank = mkdtempSync(join(tmpdir(), 'ledger-bank-'));
let postgres: TestPostgres;
let cluster: ClusterInProcess;
let address: string;
let client: LedgerClient<'return'>;

jest.setTimeout(300_000);

beforeAll(async () => {
  const partitions = testSize(1, 4);
  postgres = await start({ migrated: partitions === 1 });
  cluster = await ClusterInProcess.start({
    nodes: 1,
    database: postgres.url,
    flags: ['--partitions', String(partitions)],
  });
  address = cluster.addresses[0]!;
  client = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000, refusals: 'return' });
  // This waits until the projection has started.
  await client.listTransfers();
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  expect((await ledger(['--addr', address, 'chart', 'set', join(EXAMPLE, 'chart.yaml')])).stderr).toBe('');
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  rmSync(bank, { recursive: true });
});

async function sell(seller: string, amount: string, day: string): Promise<string> {
  const accounts = { ledger: 'EUR', debitAccount: 'bank:eur', creditAccount: `sellers:${seller}:payable` };
  const { id, result } = await client.transfer({ ...accounts, amount, effectiveTime: new Date(`${day}T12:00:00Z`) });
  expect(result).toBe('ok');
  return id;
}

/** Resolves to the signal that has ended the job, or to its status. */
async function runJob(day = '2025-12-01'): Promise<string | number> {
  const program = ['--import', join(__dirname, 'killed-after-effect.mjs'), join(EXAMPLE, 'lib', 'pay-out.mjs')];
  const job = spawn(process.execPath, [...program, '--addr', address, '--day', day, '--bank', bank], {
    env: { ...process.env, EXAMPLE_TIMEOUT_MS: '60000' },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const [status, signal] = await once(job, 'exit');
  return signal ?? status;
}

test('a payout job that is killed after each of its effects pays each seller once', async () => {
  for (const [seller, amount] of Object.entries({ a: '200', b: '100', small: '40' }))
    await sell(seller, amount, '2025-12-01');
  // Three reserves and one for the late sale, and a hold, an order at the bank and a post for each of two sellers.
  for (let effect = 1; effect <= 10; effect++) {
    expect([effect, await runJob()]).toEqual([effect, 'SIGKILL']);
    await sell('b', '60', '2025-12-02');
    // A late sale of the same day puts a seller whose payout is on hold above the threshold again.
    if (effect === 5) await sell('a', '70', '2025-12-01');
  }
  expect(await runJob()).toBe(0);

  const orders = readdirSync(bank).map((name) => readFileSync(join(bank, name), 'utf8'));
  expect(orders.sort()).toEqual(['180.00 to sellers:a:payable\n', '90.00 to sellers:b:payable\n']);
  const { accounts } = await client.listAccounts({ pattern: 'sellers:*:payable' });
  expect(accounts.map(({ balance }) => [balance.account, balance.debitsPosted, balance.debitsPending]).sort()).toEqual([
    ['sellers:a:payable', '180.00', '27.00'],
    ['sellers:b:payable', '90.00', '10.00'],
    ['sellers:small:payable', '0.00', '4.00'],
  ]);
});

/** Runs the job to its end, and resolves to what the seller has been paid in all, and has on hold. */
async function payOut(day: string, seller: string, status = 0): Promise<unknown> {
  const program = [join(EXAMPLE, 'lib', 'pay-out.mjs'), '--addr', address, '--day', day, '--bank', bank];
  const job = spawn(process.execPath, program, {
    env: { ...process.env, EXAMPLE_TIMEOUT_MS: '60000' },
    stdio: 'inherit',
  });
  expect(await once(job, 'exit')).toEqual([status, null]);
  const account = `sellers:${seller}:payable`;
  const orders = readdirSync(bank).map((name) => readFileSync(join(bank, name), 'utf8').trim().split(' to '));
  const paid = orders.filter(([, payee]) => payee === account).map(([amount]) => amount);
  return { paid: paid.sort(), held: (await client.balance(account)).debitsPending };
}

test('a seller whose name is longer than an id is paid', async () => {
  const seller = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'.repeat(2);
  await sell(seller, '100', '2026-01-01');
  expect(await payOut('2026-01-01', seller)).toEqual({ paid: ['90.00'], held: '10.00' });
});

test('the job leaves a payout that was put on hold by hand', async () => {
  await sell('by-hand', '200', '2026-01-02');
  await client.hold({ debitAccount: 'sellers:by-hand:payable', creditAccount: 'bank:eur', amount: '100' });
  expect(await payOut('2026-01-02', 'by-hand')).toEqual({ paid: ['80.00'], held: '120.00' });
});

test('the reserve covers a night on which the job did not run, and covers it once', async () => {
  await sell('missed', '100', '2026-01-03');
  expect(await payOut('2026-01-03', 'missed')).toEqual({ paid: ['90.00'], held: '10.00' });
  await sell('missed', '1000', '2026-01-04');
  await sell('missed', '100', '2026-01-05');
  for (const day of ['2026-01-05', '2026-01-04'])
    expect(await payOut(day, 'missed')).toEqual({ paid: ['90.00', '990.00'], held: '120.00' });
});

test('a sale that is dated back into a day with a reserve gets its own, once', async () => {
  await sell('late', '100', '2026-01-05');
  expect(await payOut('2026-01-05', 'late')).toEqual({ paid: ['90.00'], held: '10.00' });
  await sell('late', '1000', '2026-01-04');
  for (const day of ['2026-01-06', '2026-01-05'])
    expect(await payOut(day, 'late')).toEqual({ paid: ['90.00', '900.00'], held: '110.00' });
});

test('the reserve leaves out what was refunded', async () => {
  const sale = await sell('refunded', '200', '2026-01-06');
  await client.reverse(sale, { amount: '190', effectiveTime: new Date('2026-01-06T13:00:00Z') });
  expect(await payOut('2026-01-06', 'refunded')).toEqual({ paid: [], held: '1.00' });
});

test('a payout that is on hold waits while its seller is frozen', async () => {
  const account = 'sellers:frozen:payable';
  await sell('frozen', '100', '2026-01-07');
  // The job is killed after it has placed the payout's hold.
  for (let effect = 1; (await client.balance(account)).debitsPending !== '100.00'; effect++)
    expect([effect < 20, await runJob('2026-01-07')]).toEqual([true, 'SIGKILL']);
  await client.updateAccounts([{ account, frozen: 'debits' }]);
  expect(await payOut('2026-01-07', 'frozen', 1)).toEqual({ paid: [], held: '100.00' });
  await client.updateAccounts([{ account, frozen: 'none' }]);
  expect(await payOut('2026-01-07', 'frozen')).toEqual({ paid: ['90.00'], held: '10.00' });
});
