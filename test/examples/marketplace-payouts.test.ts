import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ROOT } from '../docs/documents';
import { DevNode } from '../support/dev-node';
import { start, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';

const EXAMPLE = join(ROOT, 'examples', 'marketplace');
const bank = mkdtempSync(join(tmpdir(), 'ledger-bank-'));
let postgres: TestPostgres;
let node: DevNode;
let client: LedgerClient;

jest.setTimeout(300_000);

beforeAll(async () => {
  postgres = await start();
  const flags = [`--database-url=${postgres.url}`, '--partitions', String(testSize(1, 4))];
  node = await DevNode.start({ hasDatabase: true, flags });
  client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: 60_000 });
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  expect((await ledger(['--addr', node.rpc, 'chart', 'set', join(EXAMPLE, 'chart.yaml')])).stderr).toBe('');
});

afterAll(async () => {
  await client?.close();
  await node?.stop();
  await postgres?.stop();
  rmSync(bank, { recursive: true });
});

async function sell(seller: string, amount: string, day: string): Promise<void> {
  const accounts = { ledger: 'EUR', debitAccount: 'bank:eur', creditAccount: `sellers:${seller}:payable` };
  const { result } = await client.transfer({ ...accounts, amount, effectiveTime: new Date(`${day}T12:00:00Z`) });
  expect(result).toBe('ok');
}

/** Resolves to the signal that has ended the job, or to its status. */
async function runJob(): Promise<string | number> {
  const program = ['--import', join(__dirname, 'killed-after-effect.mjs'), join(EXAMPLE, 'lib', 'pay-out.mjs')];
  const job = spawn(process.execPath, [...program, '--addr', node.rpc, '--day', '2025-12-01', '--bank', bank], {
    env: { ...process.env, EXAMPLE_TIMEOUT_MS: '60000' },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const [status, signal] = await once(job, 'exit');
  return signal ?? status;
}

test('a payout job that is killed after each of its effects pays each seller once', async () => {
  for (const [seller, amount] of Object.entries({ a: '200', b: '100', small: '40' }))
    await sell(seller, amount, '2025-12-01');
  // Three reserves, and a hold, an order at the bank and a post for each of two sellers.
  for (let effect = 1; effect <= 9; effect++) {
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
    ['sellers:a:payable', '180.00', '20.00'],
    ['sellers:b:payable', '90.00', '10.00'],
    ['sellers:small:payable', '0.00', '4.00'],
  ]);
});
