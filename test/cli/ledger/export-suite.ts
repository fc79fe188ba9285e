import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient, type LedgerInput, type TransferInput } from '../../../src/client';
import { type EmbeddedLedger } from '../../../src/embedded';
import { ClusterInProcess, STEADY } from '../../support/cluster-process';
import { start, type TestPostgres } from '../../support/postgres';
import { type CommandResult, ledger, matching } from './run-command';
import { startLedger } from '../../support/embedded-ledger';

const LEDGERS: LedgerInput[] = [
  { code: 'KWD', scale: 3 },
  { code: 'JPY', scale: 0, autoOpen: true },
];
const NAMES = ['=1+1', "'quoted", "'=x", 'Doe, "Jane"; Ltd', 'two\r\nlines', '#N/A', 'Total', '-5', '007', 'José 日本'];
/** More items than fit on one page. */
const MANY = 1_050;

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let source: LedgerClient<'return'>;
let target: EmbeddedLedger<'return'>;
let folder: string;

const move = (
  debitAccount: string,
  creditAccount: string,
  amount: string,
  more: TransferInput = {},
): TransferInput => ({
  debitAccount,
  creditAccount,
  amount,
  ...more,
});

async function makeHistory(): Promise<void> {
  await source.createLedgers(LEDGERS);
  await source.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    { name: 'shop', ledger: 'USD', maxBalance: '100000', userData: 2n ** 64n - 1n, metadata: Buffer.from([0xfb, 0]) },
    { name: 'owner', ledger: 'USD', minBalance: '-0.50', labels: { tier: 'gold' } },
    { name: 'dinars', ledger: 'KWD', minBalance: null },
    { name: 'yen', ledger: 'JPY', minBalance: null },
    ...NAMES.map((name) => ({ name, ledger: 'KWD' })),
  ]);
  const hold = (id: string, more: TransferInput = {}): TransferInput =>
    move('shop', 'owner', '10', { id, kind: 'pending', ...more });
  const steps: TransferInput[] = [
    move('bank', 'shop', '8400', { id: 'in', code: 7, metadata: Buffer.from([0xfb, 1]), effectiveTime: 1.7e15 + 1 }),
    ...NAMES.map((name) => move('dinars', name, '1.500', { id: ` ${name} ` })),
    hold('whole', { timeoutMs: 3_600_000 }),
    hold('part'),
    hold('voided'),
    hold('open', { timeoutMs: 3_600_000 }),
    { id: 'posted', kind: 'post', pendingId: 'whole' },
    { kind: 'post', pendingId: 'part', amount: '4.33' },
    { kind: 'void', pendingId: 'voided' },
    hold('stay', { timeoutMs: 1_800_000, labels: { note: '=1,"a"\n' } }),
    { id: 'night', kind: 'post', pendingId: 'stay', amount: '3', keepRest: true, labels: { night: '1' } },
    { kind: 'adjust', pendingId: 'stay', amount: '20' },
    { kind: 'adjust', pendingId: 'stay', timeoutMs: 3_600_000 },
    { kind: 'void', pendingId: 'stay', amount: '2', keepRest: true },
    { id: 'longer', kind: 'adjust', pendingId: 'stay', timeoutMs: 7_200_000 },
    { reverses: 'in', amount: '110' },
    { reverses: 'posted' },
    { reverses: ' =1+1 ', amount: '0.250' },
    move('shop', 'owner', '999999999999', { id: 'payout', balancing: true }),
    move('owner', 'shop', '1', { id: 'expires', kind: 'pending', timeoutMs: 1 }),
  ];
  for (const step of steps) expect(await source.transfer(step)).toMatchObject({ result: 'ok' });
  for await (const { balances } of source.watchBalances(['owner'])) if (balances[0]?.debitsPending === '0.00') break;
  const refused = [
    await source.transfer(move('shop', 'bank', '1')),
    await source.transfer(move('nobody', 'bank', '1')),
  ];
  expect(refused.map(({ result }) => result)).toEqual(['insufficient_funds', 'debit_account_not_found']);
  await source.labelTransfer('in', { invoice: '7' });
  const shares = [
    { account: 'owner', share: '1/3' },
    { account: 'shop', share: 'remaining' },
  ];
  await source.send({ id: 'split', amount: '3', from: [{ account: 'bank' }], to: shares, pending: true });
  await source.postTransaction('split', { amount: '1.50', keepRest: true });
  await source.transaction({ id: 'sale', transfers: [move('bank', 'shop', '5'), move('bank', 'owner', '2')] });
  await source.transaction({ transfers: [move('bank', 'shop', '5'), move('shop', 'bank', '500')] });
  await source.transfer(move('shop', 'owner', '77', { kind: 'pending', balancing: true }));
  await source.transfers(Array.from({ length: MANY }, (_, i) => move('yen', `saver ${i}`, '1000', { ledger: 'JPY' })));
}

const atSource = (args: readonly string[], stdin = ''): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), '--timeout', '2m', ...args], { stdin });
const atTarget = (args: readonly string[]): Promise<CommandResult> =>
  ledger(['--addr', target.address, '--timeout', '2m', ...args]);

async function copy(list: readonly string[], ...options: string[]): Promise<CommandResult> {
  const file = join(folder, 'export.csv');
  const exported = await atSource(['--output', 'csv', ...list]);
  expect(exported.exitCode).toBe(0);
  writeFileSync(file, exported.stdout);
  return atTarget(['import', file, ...options]);
}

async function balancesOf(client: LedgerClient<'return'>): Promise<object> {
  const found = new Map<string, object>();
  let pageToken = '';
  do {
    const page = await client.listAccounts({ pageSize: 1000, pageToken });
    for (const { account, balance } of page.accounts) {
      found.set(account.name, { ...account, ...balance, handle: 0, openedAt: 0, version: 0 });
    }
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return Object.fromEntries(found);
}

describe('exports', () => {
  beforeAll(async () => {
    postgres = await start();
    cluster = await ClusterInProcess.start({ nodes: 1, databases: [postgres.url], flags: STEADY });
    source = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    target = await startLedger({ inMemory: true });
    folder = mkdtempSync(join(tmpdir(), 'ledger-export-'));
    await makeHistory();
  }, 600_000);

  afterAll(async () => {
    await source.close();
    await target.stop();
    await cluster.close();
    await postgres.stop();
    rmSync(folder, { recursive: true });
  });

  test('an export, imported into an empty ledger, gives the same balances', async () => {
    await target.client.createLedgers(LEDGERS);
    expect(await copy(['account', 'list'])).toMatchObject({
      exitCode: 0,
      stderr: expect.not.stringContaining('used-ids'),
    });
    expect(await copy(['transfers', '--newest-first'])).toMatchObject({
      exitCode: 2,
      stderr: matching('--newest-first'),
    });
    expect(await copy(['transfers', '--result', 'any'], '--yes')).toMatchObject({
      exitCode: 0,
      stderr: matching('used-ids'),
    });
    const expected = await balancesOf(source);
    expect(Object.keys(expected)).toHaveLength(5 + NAMES.length + MANY);
    expect(await balancesOf(target.client)).toEqual(expected);
    for (const id of ['in', 'open', ' #N/A ', 'night', 'longer']) {
      const { code, effectiveTime, metadata, labels, timestamp } = await source.getTransfer(id);
      expect(await target.client.getTransfer(id)).toMatchObject({
        code,
        effectiveTime: effectiveTime || timestamp,
        metadata,
        ...(labels && { labels }),
      });
    }
    for (const id of ['open', 'stay']) {
      const [original, copied] = [await source.getTransfer(id), await target.client.getTransfer(id)];
      expect((copied.hold!.expiresAt - original.hold!.expiresAt) / 600e6).toBeCloseTo(0, 0);
    }
    expect(await copy(['transfers'], '--ignore-columns')).toMatchObject({ exitCode: 0 });
    expect(await balancesOf(target.client)).toEqual(expected);
  }, 600_000);

  test('an export of version 0.1.0, which has no labels, is still recognized', async () => {
    const { stdout } = await atSource(['--output', 'csv', 'transfers', '--id', 'payout']);
    const file = join(folder, 'old.csv');
    writeFileSync(
      file,
      stdout
        .replace(',labels,keep_rest,force,after_expiry,spending_used,whole_transaction', '')
        .replace(/,,,,,,(\r?\n)$/, '$1'),
    );
    expect(await atTarget(['import', file])).toMatchObject({ exitCode: 0 });
  });

  test('a list shows the amount that moved', async () => {
    const { stdout } = await atSource(['transfers', '--id', 'payout']);
    expect(stdout).toMatch(/payout +plain +shop +owner +8254\.67 +USD/);
  });

  test('CSV has one page only if it is asked for', async () => {
    const lines = (text: string): number => text.trimEnd().split('\n').length;
    expect(lines((await atSource(['--output', 'csv', 'transfers', '--limit', '1'])).stdout)).toBe(2);
    const statement = await fetch(
      `http://${cluster.nodes[0]!.addresses.http}/api/v1/accounts/yen/statement?format=csv`,
    );
    expect(lines(await statement.text())).toBe(MANY + 3);
    const sql = (rows: number): Promise<CommandResult> =>
      atSource(['sql', '--csv', '--param', String(rows), 'SELECT generate_series(1, $1::int)']);
    expect(lines((await sql(MANY)).stdout)).toBe(MANY + 1);
    expect(await sql(10_001)).toMatchObject({ exitCode: 1, stdout: '', stderr: matching('only its first 10000 rows') });
  });

  test('SQL returns all rows or fails, unless it is asked for the first ones', async () => {
    const series = (rows: number, value = 'n'): string => `SELECT ${value} FROM generate_series(1, ${rows}) n`;
    const tooLarge = { reason: 'RESULT_TOO_LARGE' };
    expect(await source.sql(series(10_000))).toMatchObject({ rows: { length: 10_000 }, truncated: false });
    expect(await source.sql(series(10_001), { maxRows: 7 })).toMatchObject({ rows: { length: 7 }, truncated: true });
    await expect(source.sql(series(10_001))).rejects.toMatchObject(tooLarge);
    for (const options of [{}, { maxRows: 50 }])
      await expect(source.sql(series(50, `repeat('x', 100000)`), options)).rejects.toMatchObject(tooLarge);
    const printed = async (...args: string[]): Promise<unknown> =>
      JSON.parse((await atSource(['--output', 'json', 'sql', series(1_500), ...args])).stdout);
    expect(await printed()).toMatchObject({ rows: { length: 1_500 }, truncated: false });
    expect(await printed('--max-rows', '2', '--consistency', 'stale')).toMatchObject({
      rows: [['1'], ['2']],
      truncated: true,
    });
  });

  test('listed transfers and positions can be passed back', async () => {
    const { position, transfers } = await source.listTransfers({ ledger: 'USD' });
    // A list shows the current and inherited labels, whereas a retry is compared with those that were first sent.
    const requested = transfers.filter(({ kind, labels }) => kind !== 'expiry' && !labels) as TransferInput[];
    for (const outcome of await source.transfers(requested))
      expect(outcome).toMatchObject({ result: 'ok', replayed: true });
    expect((await source.balance('shop', { at: position })).posted).toBe('34.00');
  });

  test('SQL takes parameters, and sees the writes of its client or shell', async () => {
    await source.transfer(move('bank', 'shop', '1', { id: "it's" }));
    const statement =
      'SELECT amount, $2::bytea, $3::timestamptz = to_timestamp(0), $4::int FROM transfers WHERE id = ANY($1)';
    const parameters = [["it's", 'a"b\\', null], Buffer.from([1]), new Date(0), null];
    expect((await source.sql(statement, { parameters })).rows).toEqual([['1.00', '\\x01', 't', null]]);
    await expect(source.sql('SELECT $1', { parameters: [0.1] })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
    const script = "transfer bank shop 12.34 --id mine;\nSELECT 'found', amount\nFROM transfers\nWHERE id = 'mine';";
    expect(await atSource(['shell'], script)).toMatchObject({ exitCode: 0, stdout: matching(/found +12\.34/) });
  });

  test('aborting client.sql() cancels the statement in Postgres', async () => {
    const sleeping = `SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'`;
    const caller = new AbortController();
    const aborted = source
      .sql('SELECT pg_sleep(3600)', { signal: caller.signal, timeoutMs: 3_600_000 })
      .catch((error: unknown) => error);
    while ((await source.sql(sleeping)).rows.length === 0);
    caller.abort();
    expect(await aborted).toMatchObject({ reason: 'ABORTED' });
    while ((await source.sql(sleeping)).rows.length > 0);
  });
});
