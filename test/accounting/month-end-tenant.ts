/** A tenant's bank accounts on four partitions, and a follower, for the tests of the file that imports this one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NodeProcess } from '../../src/bench/node-process';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { type Booking, microsOf } from '../books/reconciliation/simulated-business';
import { decimal } from '../cli/ledger/import/random-statement';
import { type CommandOptions, ledger } from '../cli/ledger/run-command';
import { START_TIMEOUT_MS, TenantCluster } from '../security/tenants/tenant-cluster';
import { start, type TestPostgres } from '../support/postgres';

/** It is in the partition of `a:other`, because its many rows would cost far more across partitions. */
export const LONG_BANK = Array.from({ length: 100 }, (_, i) => `a:bank:long${i}`).find(
  (name) => partitionOfKey(name, 4) === partitionOfKey('a:other', 4),
)!;

let postgres: TestPostgres;
export let cluster: TenantCluster;
export let follower: NodeProcess;
export let root: LedgerClient<'return'>;
let files = 0;

export const posted = async (account: string) => (await root.balance(account)).posted;
export const run = (who: string, command: string, options?: CommandOptions) =>
  ledger(
    [
      '--addr',
      follower.addresses.rpc,
      '--timeout',
      '120s',
      '--access-token',
      cluster.keys[who]!,
      ...command.trim().split(' '),
    ],
    options,
  );

export function csv(rows: string, header = 'Date,Description,Amount'): string {
  const path = join(cluster.folder, `statement-${++files}`);
  writeFileSync(path, [header, ...rows.split('|').map((row) => `2025-${row}`)].join('\n'));
  return path;
}

export async function http(who: string, path: string, body?: string, node = follower, key?: string) {
  const headers = { authorization: `Bearer ${cluster.keys[who]}`, ...(key && { 'idempotency-key': key }) };
  const response = await fetch(`http://${node.addresses.http}/api/v1/${path}`, {
    method: body ? 'POST' : 'GET',
    headers,
    body,
  });
  return { status: response.status, ...((await response.json()) as any) };
}

export async function book(bank: string, ...bookings: Booking[]): Promise<void> {
  for (const { id, cents, day, labels, posts, isHold } of bookings) {
    const [debitAccount, creditAccount] = cents > 0 ? [bank, 'a:other'] : ['a:other', bank];
    const common = { id, effectiveTime: microsOf(day) };
    const payment = { ...common, debitAccount, creditAccount, amount: decimal(Math.abs(cents)), labels };
    const { result } = await (posts
      ? root.post(posts, common)
      : root.transfer({ ...payment, kind: isHold ? 'pending' : 'plain' }));
    expect(result).toBe('ok');
  }
}

export async function reconcile(bank: string, file: string, flags = '--apply --book a:other') {
  const done = await run('a', `--output json reconcile ${file} --account ${bank} ${flags}`);
  return done.exitCode === 0 ? (done.json()[0] as any) : done.stderr + done.stdout;
}

beforeAll(async () => {
  postgres = await start();
  cluster = new TenantCluster({ partitions: 4, databaseUrl: postgres.url });
  await cluster.start();
  await cluster.setPolicy(['p, a, account/USD/a:*, open']);
  follower = await cluster.launch(postgres.url);
  await follower.untilReady(START_TIMEOUT_MS);
  root = await LedgerClient.connect({
    addresses: [cluster.leader.addresses.rpc],
    accessToken: cluster.keys['root'],
    timeoutMs: 120_000,
    refusals: 'return',
  });
  await root.accounting.setChart('USD', { accounts: [{ pattern: '*:bank:*', type: 'asset', minBalance: null }] });
  const names = [
    'a:other',
    LONG_BANK,
    ...['shop', 'old', 'hand', 'club', 'closed', 'race', 'late'].map((name) => `a:bank:${name}`),
  ];
  await root.openAccounts(names.map((name) => ({ name, ledger: 'USD', minBalance: null })));
});

afterAll(async () => {
  await root?.close();
  await cluster?.close();
  await postgres?.stop();
});
