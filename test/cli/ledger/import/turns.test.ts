/** Imports that overlap in time, on three real nodes with four partitions. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { RowSender } from '../../../../src/cli/ledger/import/row-sender';
import { CheckedStatement } from '../../../../src/cli/ledger/import/statement/statement-import';
import { LedgerClient, LedgerError, packTransfers } from '../../../../src/client';
import { Accounting } from '../../../../src/client/accounting/accounting';
import { unknownOutcome } from '../../../../src/client/errors';
import { clientDefinition } from '../../../../src/proto/load';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { until } from '../../../support/until';
import { type CommandResult, ledger, matching } from '../run-command';

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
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
function afterComparison(interruption: (id: string) => Promise<void>) {
  const calls = jest.spyOn(Accounting.prototype, 'importTurn');
  const prepare = jest.spyOn(CheckedStatement.prototype, 'prepare');
  return prepare.mockImplementationOnce(async function (this: CheckedStatement, ...args) {
    await this.prepare(...args);
    await interruption(calls.mock.calls[0]![1].id);
  });
}

beforeAll(async () => {
  postgres = await start();
  cluster = await ClusterInProcess.start({ nodes: 3, flags: [...STEADY, '--partitions', '4'], database: postgres.url });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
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
  afterComparison(async (id) => {
    await until('the rival has the turn', async () => {
      await isGranted(0, 'end', id, account);
      return isGranted(0, 'take', 'rival', account);
    });
    const wages = { debitAccount: 'employer', creditAccount: account, amount: '900', ledger: 'CAD' };
    if (account === 'busy') await client.transfer({ ...wages, effectiveTime: Date.UTC(2025, 4, 2) * 1000 });
    await isGranted(0, 'end', 'rival', account);
  });
  expect(await importStatement(1, account)).toMatchObject(result);
  expect(await posted(account)).toBe('900.00');
});

test('an import compares again if a write loses its turn after an attempt with an unknown outcome', async () => {
  const calls = jest.spyOn(Accounting.prototype, 'importTurn');
  jest.spyOn(RowSender.prototype, 'submit').mockImplementationOnce(async function (this: RowSender, units) {
    await this.submit(units);
    await isGranted(0, 'end', calls.mock.calls[0]![1].id, 'doubt');
    throw unknownOutcome(await this.submit(units).catch((error) => error));
  });
  expect(await importStatement(1, 'doubt')).toMatchObject({ exitCode: 0, stderr: matching(/lost its turn/) });
  expect(await posted('doubt')).toBe('900.00');
});

test('no form of write that arrives after its turn does anything or uses an id', async () => {
  const payment = { debitAccount: 'early', creditAccount: 'late', amount: '1', ledger: 'CAD' };
  await client.transfer(payment);
  const [debit, credit] = await client.accountHandles(['early', 'late']);
  const id = 'a0eebc99-9c0b-4ef8-bb6d-000000000001';
  const rows = packTransfers([{ id, debitHandle: debit!.handle, creditHandle: credit!.handle, amountMinor: 100n }]);
  const writesOf = (sender: LedgerClient<'return'>): Promise<unknown>[] => [
    sender.transfer({ ...payment, id: 'late-1' }),
    sender.batch([{ ...payment, id: 'late-2' }]),
    sender.transaction({ id: 'late-3', transfers: [payment] }),
    sender.submitRows(rows),
    sender.openAccounts([{ name: 'unopened', ledger: 'CAD' }]),
  ];
  const turn = { id: 'delayed', accounts: ['late'], isJournal: false };
  const connectInNewTurn = async (): Promise<LedgerClient<'return'>> => {
    await client.accounting.importTurn('end', turn);
    const { key } = await client.accounting.importTurn('take', turn);
    return LedgerClient.connectInTurn({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' }, key);
  };
  const delayed = await connectInNewTurn();
  const current = await connectInNewTurn();
  try {
    const refused = { status: 'rejected', reason: { reason: 'IMPORT_TURN_LOST', outcomeUnknown: false } };
    expect(await Promise.allSettled(writesOf(delayed))).toMatchObject(Array(5).fill(refused));
    expect(await posted('late')).toBe('1.00');
    await Promise.all(writesOf(current));
    expect(await posted('late')).toBe('5.00');
  } finally {
    await Promise.all([delayed.close(), current.close()]);
  }
});

test('the turn of a journal covers its accounts beyond the first 1,000', async () => {
  const entries = Array.from({ length: 501 }, (_, i) => [`${i},2025-06-02,from${i},1,`, `${i},2025-06-02,to${i},,1`]);
  let isRivalGranted: boolean | undefined;
  jest.spyOn(RowSender.prototype, 'submit').mockImplementationOnce(async function (this: RowSender, units) {
    isRivalGranted = await isGranted(2, 'take', 'rival', 'to500');
    return this.submit(units);
  });
  const result = await importOn(1, ['txn,date,account,debit,credit', ...entries.flat()], 'wide', '--yes');
  expect([result.exitCode, isRivalGranted]).toEqual([0, false]);
});

describe('without a history, a resumed', () => {
  let node: ClusterInProcess;
  const run = (args: string): Promise<CommandResult> =>
    ledger(['--addr', node.addresses[0]!, '--timeout', '120s', ...args.split(' ')]);
  const KINDS = {
    statement: (account: string, amounts: number[]) => ({
      lines: ['Description,Amount', ...amounts.map((amount) => `Wages,${amount}`)],
      options: ` --profile bank --own-account ${account} --set counter_account=${account}-payer`,
    }),
    journal: (account: string, amounts: number[]) => ({
      lines: ['txn,date,account,debit,credit'].concat(
        ...amounts.map((n) => [`${n},2025-05-02,${account}-payer,${n},`, `${n},2025-05-02,${account},,${n}`]),
      ),
      options: '',
    }),
  };

  beforeAll(async () => {
    node = await ClusterInProcess.start({ nodes: 1, flags: STEADY });
    const admin = await LedgerClient.connect({ addresses: node.addresses, timeoutMs: 120_000, refusals: 'return' });
    const cad = { code: 'CAD', scale: 2, autoOpen: true, defaultMinBalance: null };
    await admin.createLedgers([cad]).finally(() => admin.close());
  });
  afterAll(() => node?.close());

  test.each([
    ['statement', 'passes its own rows', 0],
    ['statement', "stops at another import's rows", 1],
    ['journal', 'passes its own rows', 0],
    ['journal', "stops at another import's rows", 1],
  ] as const)('%s %s', async (kind, _, exitCode) => {
    const account = `${kind}${exitCode}`;
    const load = (name: string, amounts: number[], further = ''): Promise<CommandResult> => {
      const { lines, options } = KINDS[kind](account, amounts);
      const path = join(node.folder, `${account}-${name}`);
      writeFileSync(path, lines.join('\n'));
      return run(`import ${path} --ledger CAD --derive-ids ${account}-${name}${options}${further}`);
    };
    jest.spyOn(RowSender.prototype, 'submit').mockImplementationOnce(async function (this: RowSender, units) {
      await this.submit(units.slice(0, 1));
      throw new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The node is busy.');
    });
    expect((await load('first', [100, 900])).stderr).toMatch(/--resume/);
    if (exitCode === 1) expect(await load('second', [900], ' --overlap take')).toMatchObject({ exitCode: 0 });
    expect(await load('first', [100, 900], ' --resume')).toMatchObject({ exitCode });
    expect(JSON.parse((await run(`--output json balance ${account}`)).stdout)).toMatchObject({ posted: '1000.00' });
  });
});

test("a resumed journal does not take its own transactions for an export that lacks last month's", async () => {
  const load = (month: number, amounts: number[], options = ''): Promise<CommandResult> => {
    const entries = amounts.flatMap((n) => [`chief,${n},`, `monthly,,${n}`].map((e) => `${n},2025-0${month}-02,${e}`));
    const lines = ['txn,date,account,debit,credit', ...entries];
    return importOn(1, lines, 'monthly', `--trial-balance none --state ${join(cluster.folder, 'state')}${options}`);
  };
  expect(await load(1, [1])).toMatchObject({ exitCode: 0 });
  jest.spyOn(RowSender.prototype, 'submit').mockImplementationOnce(async function (this: RowSender, units) {
    await this.submit(units.slice(0, 2));
    throw new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The node is busy.');
  });
  expect((await load(2, [2, 3, 4])).stderr).toMatch(/--resume/);
  expect(await load(2, [2, 3, 4], ' --resume')).toMatchObject({ exitCode: 0 });
  expect(await posted('monthly')).toBe('10.00');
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

test('a resumed journal does not apply --overlap take to a transaction that another import has booked since', async () => {
  const load = (rows: string[], options = ''): Promise<CommandResult> => {
    const entries = rows.map((row) => row.split(' '));
    const lines = entries.flatMap(([id, day, n]) =>
      [`donor,${n},`, `fund,,${n}`].map((entry) => `${id},2025-05-0${day},${entry}`),
    );
    const common = `--trial-balance none --state ${join(cluster.folder, `fund-${rows.length}`)}`;
    return importOn(1, ['txn,date,account,debit,credit', ...lines], 'fund', common + options);
  };
  const rows = ['a 2 100', 'b 2 1', 'c 2 100', 'd 3 20'];
  expect(await load(['a 2 100'])).toMatchObject({ exitCode: 0 });
  const refusal = new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The node is busy.');
  jest.spyOn(RowSender.prototype, 'submit').mockRejectedValueOnce(refusal);
  expect((await load(rows, ' --overlap take')).stderr).toMatch(/same command with --resume/);
  expect(await load(['e 3 20'])).toMatchObject({ exitCode: 0 });
  const stopped = await load(rows, ' --overlap take --resume');
  expect(stopped).toMatchObject({ exitCode: 1, stderr: matching(/--overlap skip=8\. .*--overlap take=8/) });
  expect(await load(rows, ' --overlap take --resume --overlap skip=8')).toMatchObject({ exitCode: 0 });
  expect(await posted('fund')).toBe('221.00');
});

describe('a resumed statement', () => {
  const load = (account: string, rows: string[], options: string): Promise<CommandResult> =>
    importOn(
      1,
      ['Date,Description,Amount', ...rows.map((row) => `2025-05-${row}`)],
      account,
      `--profile bank --own-account ${account} --set counter_account=guests --closing-balance ${options}`,
    );
  async function interrupt(account: string, rows: string[], options: string, sent: number): Promise<void> {
    jest.spyOn(RowSender.prototype, 'submit').mockImplementationOnce(async function (this: RowSender, units) {
      await this.submit(units.slice(0, sent));
      throw new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The node is busy.');
    });
    expect((await load(account, rows, options)).stderr).toMatch(/same command with --resume/);
  }

  test.each([
    ['unsent', 'none --overlap take=3', 1],
    ['sent', 'none --overlap take=3', 2],
    ['unsent-by-balance', '221', 1],
    ['sent-by-balance', '221', 2],
  ])('pays a row once that is identical to an imported one: %s', async (account, answer, sent) => {
    const rows = ['02,Tea,1', '02,Coffee,100', '02,Cake,20'];
    const options = `${answer} --state ${join(cluster.folder, account)}`;
    expect(await load(account, ['02,Coffee,100'], 'none')).toMatchObject({ exitCode: 0 });
    await interrupt(account, rows, options, sent);
    await interrupt(account, rows, `${options} --resume`, 0);
    expect(await load(account, rows, `${options} --resume`)).toMatchObject({ exitCode: 0 });
    expect(await posted(account)).toBe('221.00');
  });

  test('does not apply --overlap take to a row that another import has booked since', async () => {
    const rows = ['02,Tea,1', '02,Espresso,100', '03,Rent,20'];
    const options = `none --overlap take --state ${join(cluster.folder, 'since')}`;
    expect(await load('since', ['02,Coffee,100'], 'none')).toMatchObject({ exitCode: 0 });
    await interrupt('since', rows, options, 1);
    expect(await load('since', ['03,Rent for May,20'], 'none')).toMatchObject({ exitCode: 0 });
    const stopped = await load('since', rows, `${options} --resume`);
    expect([stopped.exitCode, stopped.stderr.match(/line \d+/g)]).toEqual([1, ['line 4']]);
    expect(await load('since', rows, `${options} --resume --overlap skip=4`)).toMatchObject({ exitCode: 0 });
    expect(await posted('since')).toBe('221.00');
  });
});

test('an import takes a new turn when the leader stops', async () => {
  afterComparison(async () => {
    const leader = await cluster.leader();
    await cluster.stop(leader);
    await cluster.restart(leader);
  });
  expect(await importStatement(1, 'election')).toMatchObject({ exitCode: 0, stderr: matching(/lost its turn/) });
  expect(await posted('election')).toBe('900.00');
});
