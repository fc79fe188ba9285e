/** Imports that overlap in time, on three real nodes with four partitions. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { RowSender } from '../../../../src/cli/ledger/import/row-sender';
import { CheckedStatement } from '../../../../src/cli/ledger/import/statement/statement-import';
import { LedgerClient, LedgerError } from '../../../../src/client';
import { Accounting } from '../../../../src/client/accounting/accounting';
import { clientDefinition } from '../../../../src/proto/load';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { until } from '../../../support/until';
import { type CommandResult, ledger, matching } from '../run-command';

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient;
let files = 0;

function importOn(node: number, lines: string[], account: string, options: string): Promise<CommandResult> {
  const path = join(cluster.folder, `file-${++files}`);
  writeFileSync(path, lines.join('\n'));
  const args = `--timeout 120s import ${path} --ledger CAD --derive-ids ${account} ${options}`.split(' ');
  return ledger(['--addr', cluster.addresses[node]!, ...args]);
}

const importStatement = (node: number, account: string, text = 'Wages', options = ''): Promise<CommandResult> =>
  importOn(
    node,
    ['Date,Description,Amount', `2025-05-02,${text},900`],
    account,
    `--profile bank --own-account ${account} --set counter_account=employer${options}`,
  );
const importJournal = (node: number, account: string): Promise<CommandResult> =>
  importOn(
    node,
    ['txn,date,account,debit,credit', `${node},2025-05-02,payer,900,`, `${node},2025-05-02,${account},,900`],
    account,
    '--trial-balance none',
  );
const posted = async (account: string): Promise<string> => (await client.balance(account)).posted;

/** Asks one node, whereas the client prefers the leader. */
async function isGranted(node: number, step: string, id: string, account: string): Promise<boolean> {
  const { path, requestSerialize, responseDeserialize } = clientDefinition('ledger.v1.Accounting').ImportTurn;
  const direct = new Client(cluster.addresses[node]!, credentials.createInsecure());
  return new Promise<boolean>((resolve, reject) =>
    direct.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      { step, id, accounts: [account] },
      (error, answer) => (error ? reject(error) : resolve(answer!.granted)),
    ),
  ).finally(() => direct.close());
}

/** Runs `interruption` between the first comparison of the next statement and its first row. */
function afterComparison(interruption: (id: string, renewals: () => number) => Promise<void>) {
  const calls = jest.spyOn(Accounting.prototype, 'importTurn');
  const renewals = (): number => calls.mock.calls.filter(([step]) => step === 'keep').length;
  const prepare = jest.spyOn(CheckedStatement.prototype, 'prepare');
  return prepare.mockImplementationOnce(async function (this: CheckedStatement, ...args) {
    await this.prepare(...args);
    await interruption(calls.mock.calls[0]![1].id, renewals);
  });
}

/** The second renewal from now begins after the first has been answered. */
async function afterRenewal(renewals: () => number): Promise<void> {
  const wanted = renewals() + 2;
  await until('a renewal', () => renewals() >= wanted);
}

beforeAll(async () => {
  postgres = await start();
  cluster = await ClusterInProcess.start({ nodes: 3, flags: [...STEADY, '--partitions', '4'], database: postgres.url });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000 });
  await client.createLedgers([{ code: 'CAD', scale: 2, autoOpen: true, defaultMinBalance: null }]);
});
afterEach(() => jest.restoreAllMocks());
afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
});

test.each([
  ['statements', (node: number) => importStatement(node, 'statements', `Wages ${node}`)],
  ['journals', (node: number) => importJournal(node, 'journals')],
])('%s that are imported at the same time do not pay twice', async (account, run) => {
  const exitCodes = (await Promise.all([1, 2].map(run))).map(({ exitCode }) => exitCode);
  expect([exitCodes.sort((a, b) => a - b), await posted(account)]).toEqual([[0, 1], '900.00']);
});

test('a turn from one node holds on all, but not for a dry run or another account', async () => {
  expect(await isGranted(1, 'take', 'first', 'held')).toBe(true);
  for (const node of [0, 1, 2]) expect(await isGranted(node, 'take', 'second', 'held')).toBe(false);
  expect(await importStatement(2, 'held', 'Wages', ' --dry-run')).toMatchObject({ exitCode: 0 });
  expect(await importStatement(2, 'free')).toMatchObject({ exitCode: 0 });
  await isGranted(2, 'end', 'first', 'held');
  expect(await isGranted(0, 'take', 'second', 'held')).toBe(true);
});

test.each([
  ['goes on if nothing has changed', 'quiet', { exitCode: 0, stderr: matching(/lost its turn/) }],
  ['stops at a row that was booked meanwhile', 'busy', { exitCode: 1, stderr: matching(/lost its turn[^]*--overlap/) }],
])('an import that has lost its turn compares again, and %s', async (_, account, result) => {
  afterComparison(async (id, renewals) => {
    await until('the rival has the turn', async () => {
      await isGranted(0, 'end', id, account);
      return isGranted(0, 'take', 'rival', account);
    });
    const wages = { debitAccount: 'employer', creditAccount: account, amount: '900', ledger: 'CAD' };
    if (account === 'busy') await client.transfer({ ...wages, effectiveTime: Date.UTC(2025, 4, 2) * 1000 });
    await afterRenewal(renewals);
    await isGranted(0, 'end', 'rival', account);
  });
  expect(await importStatement(1, account)).toMatchObject(result);
  expect(await posted(account)).toBe('900.00');
});

test('a resumed journal stops at a similar transaction that another import has booked since', async () => {
  const load = (name: string, day: number, ...options: string[]): Promise<CommandResult> => {
    const path = join(cluster.folder, name);
    const entries = ['boss,900,', 'resumed,,900'].map((entry) => `${name},2025-05-0${day},${entry}`);
    writeFileSync(path, ['txn,date,account,debit,credit', ...entries].join('\n'));
    const args = `--timeout 120s import ${path} --ledger CAD --derive-ids resumed`.split(' ');
    return ledger(['--addr', cluster.addresses.join(), ...args, ...options]);
  };
  const refusal = new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The node is busy.');
  jest.spyOn(RowSender.prototype, 'submit').mockRejectedValueOnce(refusal);
  expect((await load('first', 2)).stderr).toMatch(/--resume/);
  expect(await load('second', 3)).toMatchObject({ exitCode: 0 });
  expect(await load('first', 2, '--resume')).toMatchObject({ exitCode: 1, stderr: matching(/entered this again/) });
  expect(await posted('resumed')).toBe('900.00');
});

test('an import keeps its turn when the leader stops', async () => {
  afterComparison(async (_, renewals) => {
    const leader = await cluster.leader();
    await cluster.stop(leader);
    await afterRenewal(renewals);
    await cluster.restart(leader);
    expect(await isGranted(await cluster.leader(), 'take', 'rival', 'election')).toBe(false);
  });
  expect(await importStatement(1, 'election')).toMatchObject({ exitCode: 0 });
  expect(await posted('election')).toBe('900.00');
});
