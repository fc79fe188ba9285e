/** A running node reports a planted bug of each kind by itself, and the steps of docs/recovery.md balance the books. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Client } from 'pg';
import { PROGRAM_PATH } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterProcess } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';
import { eventually } from '../support/until';

const TIMEOUT_MS = 240_000;
/** Of two partitions, a, c, e and g are in 0, and b, d, f and h in 1. */
const ACCOUNTS = [...'abcdefgh'];
/** The audits take seconds at any load, and the later tests have to project, audit and restore all these payments. */
const PAYMENT_PAUSE_MS = testSize(100, 0);
const YESTERDAY = new Date(Date.now() - 86_400_000);
const archive = mkdtempSync(join(tmpdir(), 'ledger-audit-'));
let postgres: TestPostgres;
let cluster: ClusterProcess;
let client: LedgerClient<'return'>;
let lastPassedAt: number;

const connect = async () =>
  (client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' }));
const command = (...words: string[]) => ledger(['--addr', cluster.addresses.join(), '--timeout', '60s', ...words]);
const offline = (...words: string[]) => spawnSync(process.execPath, [PROGRAM_PATH, ...words], { encoding: 'utf8' });
const pay = (id: string, debitAccount: string, creditAccount: string) => ({
  id,
  debitAccount,
  creditAccount,
  amount: '1',
});

async function untilReported(...causes: string[]): Promise<void> {
  let reported: string[] = [];
  const areReported = async () => {
    const { problems } = await client.health();
    reported = problems.flatMap(({ check, cause }) => (check === 'audit' ? cause : []));
    return causes.every((cause) => reported.includes(cause));
  };
  await eventually(`health to report ${causes.join(', ')}`, areReported, TIMEOUT_MS / 2).catch((cause) => {
    throw new Error(`Health reports only ${reported.join(', ')}.\n${cluster.logs()}`, { cause });
  });
}

async function sql(statement: string): Promise<void> {
  const connection = new Client(postgres.url);
  await connection.connect();
  await connection.query(statement).finally(() => connection.end());
}

async function restartAfter(step: () => void): Promise<void> {
  await client.close();
  await cluster.stop(0);
  step();
  await cluster.restart(0);
  await connect();
}

beforeAll(async () => {
  postgres = await start();
  cluster = await ClusterProcess.start({
    nodes: 1,
    program: join(__dirname, '../support/planted-books.cjs'),
    database: postgres.url,
    flags: ['--partitions', '2', '--audit-interval', '1s', '--archive-url', archive],
  });
  await connect();
  await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
}, TIMEOUT_MS);

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  rmSync(archive, { recursive: true, force: true });
});

test(
  'the audit passes while all accounts keep changing',
  async () => {
    let isBusy = true;
    const work = ACCOUNTS.map(async (name, i) => {
      for (let n = 0; isBusy; n++) {
        const input = pay(`${name}-${n}`, name, ACCOUNTS[(i + 1 + (n % 3)) % ACCOUNTS.length]!);
        await (n % 2 === 0 ? client.transfer(input) : client.hold(input));
        if (n % 4 === 1) await client.post(input.id, { id: `post-${input.id}` });
        if (PAYMENT_PAUSE_MS > 0) await pause(PAYMENT_PAUSE_MS);
      }
    });
    try {
      for (let i = 0; i < 3; i++) expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
    } finally {
      isBusy = false;
      await Promise.all(work);
    }
    expect(await command('audit')).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('has passed') });
    expect((await command('health')).stdout).toMatch(/audit +ok, last passed at 2/);
    expect(cluster.node(0).log(1 << 20)).not.toContain('the audit');
  },
  TIMEOUT_MS,
);

test(
  'a changed balance in Postgres is reported until the projection is rebuilt',
  async () => {
    await sql(`UPDATE ledger_1.balances SET credits_posted = credits_posted + 3 WHERE account = 1`);
    await untilReported('projection_differs');
    expect((await client.audit()).differences).toMatchObject([{ ledger: 'USD', partitions: [1], amount: '3.00' }]);
    await restartAfter(() => {
      const flags = ['--data-dir', cluster.node(0).dataDir, '--database-url', postgres.url];
      expect(offline('rebuild-projection', ...flags)).toMatchObject({ status: 0 });
    });
    expect(await client.audit()).toMatchObject({ differences: [], unchecked: [] });
  },
  TIMEOUT_MS,
);

test(
  'planted bugs are reported, named by the command, and keep a period open',
  async () => {
    await client.transfer(pay('good', 'a', 'b'));
    await client.audit();
    lastPassedAt = (await client.health()).auditPassedAt!;
    await client.hold({ ...pay('plant:no-expiry', 'b', 'f'), timeoutMs: 1 });
    await client.transfer(pay('plant:lock-stays.plant:one-side', 'b', 'f'));
    await client.transfer(pay('plant:extra-credit.plant:extra-held', 'a', 'e'));
    const causes = ['ledger_unbalanced', 'in_transit_unbalanced', 'held_amount_wrong', 'hold_overdue', 'request_stuck'];
    await untilReported(...causes);
    expect(await cluster.node(0).metrics()).toContain(
      'ledger_health_problems{check="audit",cause="ledger_unbalanced"}',
    );
    await expect(
      client.accounting.closePeriod('USD', YESTERDAY, { accept: ['uncovered_accounts'] }),
    ).rejects.toMatchObject({ reason: 'AUDIT_FAILED' });
    const { exitCode, stdout } = await command('audit');
    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/ledger USD sum to 8.63 in partition 0/);
    expect(stdout).toMatch(/partitions 0 and 1 sum to -7.00 in the ledger USD/);
    expect(stdout).toMatch(/Requests: plant:no-expiry/);
  },
  TIMEOUT_MS,
);

test(
  'health is never green after a restart with wrong books',
  async () => {
    const wrong = await ClusterProcess.start({ nodes: 1, database: 'off', program: cluster.node(0).program });
    wrong.hasBrokenBooks = true;
    const own = await LedgerClient.connect({ addresses: wrong.addresses, timeoutMs: 60_000, refusals: 'return' });
    try {
      await own.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
      await own.transfer(pay('plant:extra-credit', 'a', 'e'));
      await wrong.stop(0);
      await wrong.restart(0);
      expect(await own.health()).toMatchObject({ healthy: false, problems: [{ check: 'audit' }] });
    } finally {
      await own.close();
      await wrong.close();
    }
  },
  TIMEOUT_MS,
);

test(
  'a restore to the last audit that passed balances the books',
  async () => {
    const { dataDir, name } = cluster.node(0);
    await restartAfter(() => {
      renameSync(dataDir, `${dataDir}.old`);
      cluster.node(0).program = PROGRAM_PATH;
      const until = new Date(lastPassedAt / 1_000).toISOString();
      const flags = ['--from', archive, '--until', until, '--data-dir', dataDir, '--node-name', name];
      expect(offline('restore', ...flags)).toMatchObject({ status: 0 });
    });
    expect(await client.transfers([pay('good', 'a', 'b'), pay('plant:extra-credit', 'a', 'e')])).toMatchObject([
      { result: 'ok' },
      { result: 'ok' },
    ]);
    await eventually('a passed audit', async () => (await client.audit()).passed, TIMEOUT_MS / 2);
    await client.accounting.closePeriod('USD', YESTERDAY, { accept: ['uncovered_accounts'] });
  },
  TIMEOUT_MS,
);
