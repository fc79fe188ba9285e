import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient, type TransferInput } from '../../../src/client';
import { type EmbeddedLedger } from '../../../src/embedded';
import { ClusterInProcess, STEADY } from '../../support/cluster-process';
import { start, type TestPostgres } from '../../support/postgres';
import { runOffline } from '../../offline/run-offline';
import { type CommandResult, ledger, matching } from './run-command';
import { startLedger } from '../../support/embedded-ledger';
import { auditAndClose } from '../../support/final-audit';

const LIMIT = { amount: '1.00', count: 2, per: 'day', timeZone: 'Europe/Berlin' } as const;
const NAMES = ['bank', 'a', 'b', 'c'];
const move = (
  debitAccount: string,
  creditAccount: string,
  amount: string,
  more: TransferInput = {},
): TransferInput => ({ debitAccount, creditAccount, amount, ...more });

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let source: LedgerClient<'return'>;
let target: EmbeddedLedger<'return'>;
let folder: string;

async function make(...steps: TransferInput[]): Promise<void> {
  for (const step of steps) expect(await source.transfer(step)).toMatchObject({ result: 'ok' });
}

async function atSource(line: string): Promise<string> {
  const result = await ledger(['--addr', cluster.addresses.join(','), '--timeout', '2m', ...line.split(' ')]);
  expect(result).toEqual({ ...result, exitCode: 0 });
  return result.stdout;
}

function importText(text: string, ...options: string[]): Promise<CommandResult> {
  const file = join(mkdtempSync(join(folder, 'import-')), 'rows');
  writeFileSync(file, text);
  return ledger(['--addr', target.address, '--timeout', '2m', 'import', file, ...options]);
}

async function stateOf(client: LedgerClient<'return'>, name: string): Promise<object> {
  const { account, balance } = await client.account(name);
  const spendingLimits = account.spendingLimits?.map((limit) => ({ ...limit, resetsAt: 0 }));
  return { ...account, ...balance, spendingLimits, handle: 0, openedAt: 0, version: 0 };
}

describe('exports of controls', () => {
  beforeAll(async () => {
    postgres = await start();
    cluster = await ClusterInProcess.start({
      nodes: 1,
      databases: [postgres.url],
      flags: ['--partitions', '2', ...STEADY],
    });
    source = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    target = await startLedger({ inMemory: true });
    folder = mkdtempSync(join(tmpdir(), 'ledger-export-'));
    await source.openAccounts(
      NAMES.map((name) => ({ name, ledger: 'USD', minBalance: name === 'bank' ? null : '0', maxBalance: '50' })),
    );
    await make(
      move('bank', 'a', '50'),
      move('a', 'b', '10', { id: 'meal', kind: 'pending' }),
      ...['b', 'c'].map((shop) => move('a', shop, '20', { id: `fuel-${shop}`, kind: 'pending', timeoutMs: 1 })),
    );
    for await (const { balances } of source.watchBalances(['a'])) if (balances[0]?.debitsPending === '10.00') break;
    await make(
      // This needs the money that the expiries have released.
      move('a', 'bank', '40'),
      { id: 'tip', kind: 'post', pendingId: 'meal', amount: '12', force: true },
      ...['b', 'c'].map((shop) => ({
        id: `late-${shop}`,
        kind: 'post' as const,
        pendingId: `fuel-${shop}`,
        force: true,
      })),
      { reverses: 'late-b', amount: '3' },
      move('a', 'c', '70', { force: true }),
      move('a', 'b', '1', { kind: 'pending', force: true }),
    );
    await source.updateAccounts([
      { account: 'a', frozen: 'debits', spendingLimits: [LIMIT] },
      { account: 'b', spendingLimits: [] },
    ]);
  });

  afterAll(async () => {
    await source.close();
    await target.stop();
    await cluster.close();
    await postgres.stop();
    rmSync(folder, { recursive: true });
  });

  test('an export keeps forced transfers, overdrafts, freezes and spending limits, also if it is imported twice', async () => {
    const [accounts, transfers] = [
      await atSource('--output csv account list'),
      await atSource('--output csv transfers'),
    ];
    for (let round = 0; round < 2; round++) {
      expect(await importText(accounts)).toMatchObject({ exitCode: 2, stderr: matching('could pay here') });
      expect(await importText(accounts, '--yes')).toMatchObject({
        exitCode: 0,
        stderr: matching(/of 2 of these.*--controls/),
      });
      expect(await importText(transfers, '--dry-run')).toMatchObject({ exitCode: 0 });
      expect(await importText(transfers, ...(round === 0 ? ['--yes'] : []))).toMatchObject({ exitCode: 0 });
      expect(await importText(accounts, '--controls')).toMatchObject({ exitCode: 0 });
      for (const name of NAMES) expect(await stateOf(target.client, name)).toEqual(await stateOf(source, name));
    }
    expect(await stateOf(target.client, 'a')).toMatchObject({
      available: '-110.00',
      frozen: 'debits',
      spendingLimits: [LIMIT],
    });
    expect(await target.client.getTransfer('tip')).toMatchObject({ kind: 'post', force: true });
    expect(await importText(transfers, '--controls')).toMatchObject({ exitCode: 2, stderr: matching('not accounts') });
  });

  test('the import of the transfers sets the controls of the accounts beside it, or fails', async () => {
    const [copy, files] = [await startLedger({ inMemory: true }), mkdtempSync(join(folder, 'export-'))];
    const run = (name: string, ...flags: string[]) =>
      ledger(['--addr', copy.address, 'import', join(files, name), ...flags]);
    try {
      const accounts = await atSource('--output csv account list');
      writeFileSync(join(files, 'accounts.csv'), accounts);
      writeFileSync(join(files, 'payments.csv'), await atSource('--output csv transfers'));
      writeFileSync(join(files, 'used-ids.csv'), await atSource('--output csv used-ids'));
      expect(await run('accounts.csv')).toMatchObject({ exitCode: 0 });
      expect(await run('payments.csv', '--dry-run')).toMatchObject({ exitCode: 0 });
      expect(await stateOf(copy.client, 'a')).not.toMatchObject({ frozen: 'debits' });
      // This leaves what an import leaves that is interrupted before the controls.
      rmSync(join(files, 'accounts.csv'));
      expect(await run('payments.csv')).toMatchObject({ exitCode: 0 });
      expect(await stateOf(copy.client, 'a')).not.toMatchObject({ frozen: 'debits' });
      writeFileSync(join(files, 'accounts.csv'), accounts);
      expect(await run('payments.csv')).toMatchObject({ exitCode: 0 });
      for (const name of NAMES) expect(await stateOf(copy.client, name)).toEqual(await stateOf(source, name));
      const { handle } = (await copy.client.account('a')).account;
      await copy.client.updateAccounts([
        { handle, frozen: 'none' },
        { account: 'b', spendingLimits: [{ amount: '0.10', per: 'day' }] },
      ]);
      const states = () => Promise.all(NAMES.map((name) => stateOf(copy.client, name)));
      const changed = await states();
      expect(await run('payments.csv')).toMatchObject({
        exitCode: 0,
        stderr: matching('stay as they are, in a and 1'),
      });
      expect(await states()).toEqual(changed);
      writeFileSync(join(files, 'accounts.csv'), accounts.replace(/^a,/m, 'not-open,'));
      expect(await run('payments.csv')).toMatchObject({
        exitCode: 1,
        stderr: matching('1 accounts lack their controls'),
      });
    } finally {
      await copy.stop();
    }
  });

  test('a benchmark refuses a cluster with other data, and leaves no value or stream behind', async () => {
    const empty = await startLedger({ inMemory: true });
    const bench = (address: string) =>
      ledger(['--addr', address, '--timeout', '2m', ...'bench --seconds 1 --accounts 2 --only produce-256'.split(' ')]);
    try {
      expect(await bench(target.address)).toMatchObject({
        exitCode: 1,
        stderr: matching('accounts in the ledger USD'),
      });
      expect(await bench(empty.address)).toMatchObject({ exitCode: 0, stdout: matching('produce-256') });
      expect((await empty.client.streams()).filter(({ name }) => name !== '')).toEqual([]);
      const until = (await empty.client.logRange()).nextOffset;
      const records = await Array.fromAsync(empty.client.stream().consume({ until }));
      expect(records.filter(({ type }) => type === 0)).toEqual([]);
      await empty.client.produce('a real command');
      expect(await bench(empty.address)).toMatchObject({ exitCode: 1, stderr: matching('records of a producer') });
    } finally {
      await empty.stop();
    }
  });

  test('an exported limit that an earlier release stored in IST keeps its offset', async () => {
    const accounts = (await atSource('--output csv account list')).replace('Europe/Berlin', 'IST');
    expect(await importText(accounts, '--controls')).toMatchObject({ exitCode: 0 });
    expect(await stateOf(target.client, 'a')).toMatchObject({ spendingLimits: [{ timeZone: 'Asia/Kolkata' }] });
  });

  test('JSON rows open accounts with their controls, and a row with a bad control opens none', async () => {
    const rows = [
      { name: 'new:1', frozen: 'all', spending_limits: [{ count: 1, per: 'week' }] },
      { name: 'new:2', frozen: 'yes' },
      { name: 'new:3', spending_limits: [{ amount: 5, per: 'day' }] },
      { name: 'new:4', spending_limits: [{ count: 1, per: 'day', time_zone: 'Europe/Nowhere' }] },
    ];
    expect(await importText(JSON.stringify(rows))).toMatchObject({ exitCode: 1, stderr: matching('3 of 4 rows') });
    expect((await target.client.listAccounts({ prefix: 'new:' })).accounts).toMatchObject([
      { account: { frozen: 'all', spendingLimits: [{ count: 1 }] } },
    ]);
  });

  test('reports and checks accept accounts that are outside their limits', async () => {
    await source.accounting.setChart('USD', { accounts: [{ pattern: '*', type: 'liability' }] });
    expect(await atSource('statement a')).toContain('-109.00');
    expect(await atSource('report trial-balance --ledger USD')).toContain('109.00');
    const journal = await atSource('export --format hledger --ledger USD');
    for (const text of ['late-b', 'late-c', '12.00', '70.00']) expect(journal).toContain(text);
    await auditAndClose(cluster.nodes, () => cluster.stop(0));
    const verify = ['verify', '--projection', '--data-dir', cluster.node(0).dataDir, '--database-url', postgres.url];
    const { code, stdout, stderr } = await runOffline(verify);
    expect(code === 0 ? 'ok' : stdout + stderr).toBe('ok');
  });
});
