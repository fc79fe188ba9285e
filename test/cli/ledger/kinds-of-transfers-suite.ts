import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { InMemoryCluster } from '../../client/in-memory-cluster';
import { anyNumber, anyText, type CommandOptions, type CommandResult, ledger, matching } from './run-command';

let cluster: InMemoryCluster;
let folder: string;

const run = (args: string, options?: CommandOptions): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), ...args.split(' ')], options);
const runJson = async (args: string, options?: CommandOptions): Promise<Record<string, unknown>> =>
  (await run(`--output json ${args}`, options)).json()[0]!;

describe('kinds of transfers', () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-command-'));
    cluster = await InMemoryCluster.start(2);
    await run('account open funds --min-balance none');
    await run('account open Alice Bob --min-balance 0');
    await run('transfer funds Alice 10 --id seed');
  });

  afterEach(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true });
    expect(cluster.unexpectedErrors).toEqual([]);
  });

  describe('hold, post, void, lookup', () => {
    test('hold money and post part of it', async () => {
      const held = await run('hold Alice Bob 6 --id h --expires-in 7d');
      expect(held).toMatchObject({ exitCode: 0, stderr: '' });
      expect(held.stdout).toMatch(/moved +0\.00\nheld +6\.00\n/);
      expect((await run('post h 4 --id p')).stdout).toMatch(/moved +4\.00\n/);
      const shown = await run('lookup h');
      expect(shown.stdout).toMatch(/hold +posted\nheld +6\.00\nexpires at +20\S+Z\nresolved by +p\n/);
      expect((await run('lookup p')).stdout).toMatch(/of the hold +h\n/);
      expect(await runJson('lookup h')).toMatchObject({
        id: 'h',
        kind: 'pending',
        amount: '6.00',
        timeoutMs: 604_800_000,
        metadata: '',
        offset: anyNumber,
        hold: { amount: '6.00', status: 'posted', expiresAt: anyNumber, resolvedBy: 'p' },
      });
      expect(await runJson('lookup p')).toMatchObject({ hold: null, token: anyText });
      // The output has both the transfer's own offset and the offset of the state that was read.
      const { offset, token } = await runJson('transfer funds Alice 1 --id later');
      expect(await runJson('lookup later')).toMatchObject({ offset, asOf: { offset, token } });
      expect(await runJson('lookup seed')).toMatchObject({
        offset: Number(offset) - 3,
        asOf: { offset, token },
        token,
      });
      expect(cluster.shared.posted('Alice')).toBe('7.00');
    });

    test('void a hold only once', async () => {
      await run('hold Alice Bob 6 --id h');
      expect(await run('void h')).toMatchObject({ exitCode: 0, stdout: matching(/result +ok\n/) });
      expect(await run('post h')).toMatchObject({
        exitCode: 1,
        stderr: matching(/^ledger: pending_transfer_already_voided/),
      });
      expect(await run('lookup nothing')).toMatchObject({
        exitCode: 1,
        stderr: matching(/transfer_not_found.* No transaction has this id either/),
      });
      await run('send 9999999 --from Bob --to Alice --id too-much');
      expect((await run('lookup too-much')).stdout).toMatch(/insufficient_funds.*made no transfers/s);
    });
  });

  test('a balancing transfer moves the available amount and keeps its attributes', async () => {
    const kept =
      '--code 7 --user-data 8 --metadata why --effective-time 2023-05-31 --imported-time 2023-05-31T12:00:00.5+02:00';
    expect(await runJson(`transfer Alice Bob 99 --id t --balancing ${kept}`)).toMatchObject({ amountMoved: '10.00' });
    expect(await runJson('lookup t')).toMatchObject({
      amount: '99.00',
      balancing: true,
      code: 7,
      userData: '8',
      metadata: 'd2h5',
      effectiveTime: Date.UTC(2023, 4, 31) * 1000,
      importedTime: Date.UTC(2023, 4, 31, 10) * 1000 + 500_000,
    });
  });

  test('reverse sends it back, in parts', async () => {
    await run('transfer Alice Bob 5 --id t');
    expect((await run('reverse t 2 --id r')).stdout).toMatch(/moved +2\.00\n/);
    expect(await run('reverse t 4')).toMatchObject({
      exitCode: 1,
      stderr: matching('reversed_transfer_amount_exceeded'),
    });
    expect((await run('reverse t 3')).exitCode).toBe(0);
    expect((await run('lookup t')).stdout).toMatch(/reversed by +r, /);
  });

  describe('transaction', () => {
    const members = [
      { request_id: 'a', from: 'Alice', to: 'Bob', amount: '10', code: 7, user_data: '9', metadata: 'bQ==' },
      { request_id: 'b', from: 'Bob', to: 'Alice', amount: '1', kind: 'pending', timeout_ms: 60_000, pending_id: null },
    ];

    test('applies the transfers in a file once', async () => {
      const file = join(folder, 'sale.json');
      writeFileSync(file, JSON.stringify({ id: 'sale', transfers: members }, undefined, 2));
      const done = await run(`transaction ${file}`);
      expect(done).toMatchObject({ exitCode: 0, stderr: 'transaction sale: all done\n' });
      expect(done.stdout).toMatch(/a +ok +10\.00 +- +4\n/);
      expect(done.stdout).toMatch(/b +ok +0\.00 +1\.00 +5\n/);
      expect(await run(`transaction ${file}`)).toMatchObject({
        exitCode: 0,
        stderr: 'transaction sale, a repeat: all done\n',
      });
      expect(await runJson('lookup a')).toMatchObject({
        transaction: 'sale',
        code: 7,
        userData: '9',
        metadata: 'bQ==',
      });
    });

    test('reads one transfer per line from stdin', async () => {
      const stdin = members.map((member) => JSON.stringify(member)).join('\n');
      expect(await runJson('transaction --id sale', { stdin })).toMatchObject({ id: 'sale', failed: null });
      const one = await runJson('transaction -', { stdin: '{"from":"Bob","to":"Alice","amount":"2"}' });
      expect(one).toMatchObject({ result: 'ok', transfers: [{ amountMoved: '2.00' }] });
    });

    test('does a dry run if the document asks for one', async () => {
      const stdin = JSON.stringify({ id: 'sale', dry_run: true, transfers: members });
      expect(await runJson('transaction', { stdin })).toMatchObject({
        dryRun: true,
        transfers: [{ amountMoved: '10.00' }, {}],
      });
      expect(cluster.shared.posted('Alice')).toBe('10.00');
      await run('transaction', { stdin: JSON.stringify({ id: 'sale', dry_run: false, transfers: members }) });
      expect(cluster.shared.posted('Alice')).toBe('0.00');
    });

    test('is not split into single transfers if its id is empty', async () => {
      const transfers = [members[0], { from: 'Alice', to: 'Bob', amount: '1' }];
      const stdin = transfers.map((member) => JSON.stringify(member)).join('\n');
      const refusals = [
        await ledger(['--addr', cluster.addresses.join(','), 'transaction', '--id', ''], { stdin }),
        await run('transaction', { stdin: JSON.stringify({ id: '', transfers }) }),
        await run('transaction --dry-run', { stdin: JSON.stringify({ id: '', transfers }) }),
      ];
      for (const refused of refusals) expect(refused).toMatchObject({ exitCode: 2, stderr: matching('id') });
      expect(cluster.shared.posted('Alice')).toBe('10.00');
    });

    test('exits 1 and names the transfer that failed', async () => {
      const stdin = JSON.stringify({ transfers: [members[0], { from: 'Alice', to: 'Bob', amount: '1' }] });
      const refused = await run('transaction', { stdin });
      expect(refused).toMatchObject({ exitCode: 1, stderr: matching(/^ledger: insufficient_funds: /) });
      expect(refused.stdout).toMatch(/a +linked_transfer_failed +-/);
    });

    test.each([
      ['nonsense', 'this is not JSON: Unexpected token'],
      ['{"transfers":[\n{"from":"A"},\n]}', "this is not JSON: Unexpected token ']'"],
      ['{"from":"A"}\n[]', 'line 2 is not a JSON object'],
      ['{"id":5,"transfers":[]}', 'id must be text'],
      ['{"transfers":[5]}', 'transfer 1 is not a JSON object'],
      ['{"amount":5}', 'amount must be text, such as "0.50"'],
      ['[{"from":"A"},{"amount":5}]', 'transfer 2: amount must be text'],
      ['{"code":"5"}', 'code must be a number'],
      ['{"pending":true}', 'there is no field "pending"'],
      ['{"kind":"other"}', 'kind must be plain, pending'],
      ['{"user_data":"-1"}', 'user_data must be a whole number'],
      ['{"toString":"x"}', 'there is no field "toString"'],
      ['{"metadata":"!!!"}', 'metadata must be base64'],
      ['{"reverses":""}', 'reverses must be the id'],
      ['{"pending_id":""}', 'pending_id must be the id'],
      ['{"transfers":[],"dryrun":true}', '"dryrun" is not one of its fields'],
      ['{"transfers":[],"dry_run":"true"}', 'dry_run must be true or false'],
    ])('refuses %s as wrong usage', async (stdin, line) => {
      expect(await run('transaction', { stdin })).toMatchObject({
        exitCode: 2,
        stderr: matching(line.replaceAll('"', '.')),
      });
    });
  });

  describe('account close, reopen, limits', () => {
    test('change accounts', async () => {
      expect(await run('account close Alice Bob')).toMatchObject({
        exitCode: 0,
        stdout: matching(/Alice +ok\nBob +ok\n/),
      });
      expect(await run('transfer Alice funds 1')).toMatchObject({
        exitCode: 1,
        stderr: matching('debit_account_closed'),
      });
      expect(await runJson('account reopen Alice')).toMatchObject({ results: [{ name: 'Alice', result: 'ok' }] });
      await run('account limits Alice --min-balance=-5 --max-balance 20');
      const limits = (await run('account get Alice')).stdout;
      expect(limits).toMatch(/minimum balance +-5\.00\nmaximum balance +20\.00\nclosed +no\n/);
      await run('account limits Alice --min-balance none --max-balance none');
      expect((await run('account get Alice')).stdout).toMatch(/minimum balance +none\nmaximum balance +none\n/);
      expect(await run('account limits Alice Bob nobody --max-balance 5')).toMatchObject({
        exitCode: 1,
        stdout: matching(/Alice +limit_violated\nBob +ok\nnobody +account_not_found\n/),
        stderr: matching(/^ledger: limit_violated: Alice: /),
      });
    });
  });

  test('lookup pages through the reversals of a transfer', async () => {
    for (const id of ['r1', 'r2', 'r3']) await run(`reverse seed 1 --id ${id}`);
    const { stdout, stderr } = await run('lookup seed --limit 2');
    expect(stdout).toMatch(/reversed by +r2, r3\n/);
    const option = /--page-token \S+/.exec(stdout + stderr)![0];
    expect(await runJson(`lookup seed ${option}`)).toMatchObject({ reversedBy: ['r1'] });
  });

  describe('lookup of a transaction', () => {
    beforeEach(async () => {
      expect(await run('send 4 --id sale --from funds --to Alice=25% --to Bob=remaining')).toMatchObject({
        exitCode: 0,
      });
    });

    test.each(['table', 'json'])('prints the same %s as lookup-transaction', async (format) => {
      const { stdout } = await run(`lookup-transaction sale --output ${format}`);
      expect(stdout).toContain('3.00');
      expect(await run(`lookup sale --output ${format}`)).toMatchObject({ exitCode: 0, stdout, stderr: '' });
    });

    test('prints one table as CSV', async () => {
      expect((await run('lookup sale --output csv')).stdout.trim().split('\n')).toEqual([
        'id,from,to,amount,held,posted,reversed',
        matching(',funds,Alice,1.00,'),
        matching(',funds,Bob,3.00,'),
      ]);
    });

    test('prefers a transfer with the same id', async () => {
      const stdin = '{"id":"order","from":"funds","to":"Bob","amount":"7"}';
      expect(await run('transaction --id order', { stdin })).toMatchObject({ exitCode: 0 });
      expect(await runJson('lookup order')).toMatchObject({ creditAccount: 'Bob', amount: '7.00' });
    });

    test('refuses its id to a new transfer', async () => {
      const refusal = await run('transfer funds Bob 7 --id sale');
      expect([refusal.exitCode, refusal.stdout + refusal.stderr]).toEqual([1, matching(/exists_with_different_kind/)]);
    });
  });

  test('the examples in the help work', async () => {
    const examples = [...(await run('--help')).stdout.matchAll(/^ {2}ledger (.*)/gm)];
    for (const [, args] of examples) expect(await run(args!)).toMatchObject({ exitCode: 0 });
    expect(await runJson('balance wallet:1')).toMatchObject({ posted: '25.00' });
  });
});
