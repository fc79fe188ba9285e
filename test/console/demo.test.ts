import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../src/client';
import { DevNode } from '../support/dev-node';

const MAX_TRIES = 600;

async function checkControlsAndStatement(rpc: string, statement: string): Promise<void> {
  const client = await LedgerClient.connect({ addresses: [rpc], timeoutMs: 120_000, refusals: 'return' });
  try {
    expect((await client.account('customers:c106:cash')).account.frozen).toBe('debits');
    expect((await client.account('customers:c107:cash')).account.spendingLimits).toMatchObject([{ amount: '200.00' }]);
    expect((await client.balance('customers:c108:cash')).available).toBe('-40.00');
    expect((await client.balance('{acme}', { grants: true })).spendable).toBe('5550');
    expect(await client.accounting.reconcile('bank:eur', readFileSync(statement))).toMatchObject({
      onlyAtBank: [{ amount: '-9.50' }],
      onlyInLedger: [{ transfer: 'withdrawal-c107' }],
      balances: { unexplained: '0.00' },
    });
  } finally {
    await client.close();
  }
}

test('--dev --demo starts with three months of orders, and serves their summary and its own metrics', async () => {
  const node = await DevNode.start({ hasDatabase: true, flags: ['--demo'] });
  const url = `http://${node.http}/`;
  const get = async (path: string) => (await fetch(`${url}api/v1/${path}`)).json() as Promise<any>;
  try {
    const statement = await node.untilDemoData();
    const { days, ...activity } = await get('ledgers/EUR/activity');
    expect(days.length).toBeGreaterThan(90);
    expect(activity).toEqual({
      holds: { count: 6, amount: '344.90' },
      refusals: [
        { result: 'insufficient_funds', transfers: 20 },
        { result: 'credit_account_closed', transfers: 1 },
      ],
      complete: true,
    });
    const cents = (amount: string): bigint => BigInt(amount.replace('.', ''));
    const { total } = await get('reports/trial-balance?ledger=EUR&depth=1');
    expect(days.reduce((sum, { amount }) => sum + cents(amount), 0n)).toBe(cents(total.credits));
    expect((await get('search?q=order%3D1234')).transfers[0].transaction).toBe('order-1234');
    expect(await get('search?q=%25')).toEqual({ accounts: [], transfers: [] });
    expect((await get('search?q=%00')).code).toBe('filter_invalid');
    await checkControlsAndStatement(node.rpc, statement);
    expect((await get('streams')).streams).toMatchObject([{ name: 'shipments' }]);
    const hasWrites = (sample): boolean => sample.records_per_second > 0 && sample.write_p99_ms > 0;
    // On a fast machine, the demo data is complete before the first sample.
    const body = JSON.stringify({ from: 'Alice', to: 'Bob', amount: '1', ledger: 'USD' });
    for (let tries = 0; !(await get('cluster/history')).samples.some(hasWrites); tries++) {
      expect(tries).toBeLessThan(MAX_TRIES);
      const headers = { 'Idempotency-Key': randomUUID() };
      expect((await fetch(`${url}api/v1/transfers`, { method: 'POST', headers, body })).status).toBe(201);
      await pause(200);
    }
  } finally {
    await node.stop();
  }
});

test('--demo is refused without --dev', () => {
  const { status, stderr } = spawnSync(process.execPath, ['dist/cli/ledger-node.js', '--demo'], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([2, expect.stringContaining('needs --dev')]);
});
