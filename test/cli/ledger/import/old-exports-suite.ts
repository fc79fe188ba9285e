/** Imports exports that were made some time ago, or under older rules. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type EmbeddedLedger, startLedger } from '../../../../src/embedded';
import { TRANSFER_EXPORT_COLUMNS } from '../../../../src/books/import-files/sources/export-columns';
import { ledger } from '../run-command';

const folder = mkdtempSync(join(tmpdir(), 'ledger-old-exports-'));
let node: EmbeddedLedger<'return'>;

const run = (...args: string[]) => ledger(['--addr', node.address, '--timeout=2m', ...args]);
const posted = async (name: string) => (await node.client.balance(name)).posted;

function file(text: string): string {
  const path = join(mkdtempSync(join(folder, 'import-')), 'export.csv');
  writeFileSync(path, text);
  return path;
}

const HOUR_MS = 3_600_000;
const time = new Date(Date.now() - 10 * HOUR_MS).toISOString();

function load(rows: Record<string, unknown>[], ...options: string[]) {
  const defaults = { time, kind: 'plain', from: 'bank', to: 'shop', amount: '10.00', ledger: 'USD', result: 'ok' };
  const lines = rows.map((row) => TRANSFER_EXPORT_COLUMNS.map((name) => row[name] ?? defaults[name] ?? ''));
  return run('import', file([TRANSFER_EXPORT_COLUMNS, ...lines].join('\n')), '--yes', ...options);
}

const hold = (id: string, hours: number, more = {}) => ({ id, kind: 'pending', timeout_ms: hours * HOUR_MS, ...more });
const part = (of: string) => ({ id: `${of}-part`, kind: 'post', pending_id: of, amount: '3.00', keep_rest: true });

describe('exports of earlier releases', () => {
  beforeAll(async () => {
    node = await startLedger({ inMemory: true, refusals: 'return' });
    const names = ['bank', 'shop', 'seller', 'pieces', 'hotel', 'inn'];
    await node.client.openAccounts(names.map((name) => ({ name, ledger: 'USD', minBalance: null })));
  });
  afterAll(async () => {
    await node.stop();
    rmSync(folder, { recursive: true });
  });

  test('interleaved transactions are copied whole, and after the rows that fund them', async () => {
    await node.client.openAccounts([{ name: 'wallet', ledger: 'USD', minBalance: '0' }]);
    const rows = [
      { id: 'a1', transaction: 'a', to: 'seller' },
      { id: 'b1', transaction: 'b' },
      { id: 'funds', to: 'wallet' },
      { id: 'a2', transaction: 'a', from: 'wallet', to: 'seller' },
      { id: 'a3', transaction: 'a', to: 'seller' },
      { id: 'b2', transaction: 'b' },
    ];
    expect((await load([...rows, { id: 'x', from: 'wallet' }])).stderr).toContain('line 8: insufficient_funds');
    expect((await load(rows.toSpliced(1, 0, { id: 'x', reverses: 'a1' }))).stderr).toContain('refers to transaction a');
    for (let round = 0; round < 2; round++) expect(await load(rows)).toMatchObject({ exitCode: 0 });
    expect(await posted('seller')).toBe('30.00');
    expect(await node.client.reverseTransaction('a')).toMatchObject({ result: 'ok' });
    expect([await posted('seller'), await posted('wallet')]).toEqual(['0.00', '10.00']);
  });

  test('a transaction that version 0.3 copied in pieces is not paid again', async () => {
    const rows = [{ id: 'c1', transaction: 'c', to: 'pieces' }, { id: 'between' }, { id: 'c2', to: 'pieces' }];
    expect(await load(rows)).toMatchObject({ exitCode: 0 });
    expect(await load(rows.with(2, { id: 'c2', transaction: 'c', to: 'pieces' }))).toMatchObject({ exitCode: 0 });
    expect(await posted('pieces')).toBe('20.00');
  });

  test('holds keep their deadlines, and an overdue one still gets its partial posts', async () => {
    const rows = [
      hold('open', 12),
      hold('leg', 12, { transaction: 'order' }),
      hold('used', 12),
      part('used'),
      hold('overdue', 9),
      hold('late', 9),
      part('late'),
      { ...part('late'), id: 'second-part' },
    ].map((row) => ({ ...row, to: 'hotel' }));
    for (let round = 0; round < 2; round++) expect(await load(rows)).toMatchObject({ exitCode: 0 });
    for (const id of ['open', 'leg', 'used'])
      expect(((await node.client.getTransfer(id)).hold!.expiresAt / 1000 - Date.parse(time)) / HOUR_MS).toBeCloseTo(
        12,
        0,
      );
    for (const pendingId of ['overdue', 'late'])
      expect(await node.client.transfer({ kind: 'post', pendingId })).toMatchObject({
        result: 'pending_transfer_expired',
      });
    expect(await posted('hotel')).toBe('9.00');
  });

  test('a later export stops at the post of a hold that has expired in the copy, and --force pays it', async () => {
    const rows = [hold('first', 9), part('first')].map((row) => ({ ...row, to: 'inn' }));
    expect(await load(rows.slice(0, 1))).toMatchObject({ exitCode: 0 });
    for await (const { balances } of node.client.watchBalances(['inn']))
      if (balances[0]?.creditsPending === '0.00') break;
    expect(await load(rows)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--force') });
    expect(await load(rows, '--force')).toMatchObject({ exitCode: 0 });
    expect(await posted('inn')).toBe('3.00');
  });

  test('the description keeps its position in an export of accounts', async () => {
    await node.client.openAccounts([{ name: 'described', ledger: 'USD', metadata: Buffer.from('Savings') }]);
    await node.client.updateAccounts([{ account: 'described', locked: true }]);
    const { stdout } = await run('--output=csv', 'account', 'list', '--details', '--prefix=described');
    expect(
      stdout
        .trim()
        .split(/\r?\n/)
        .map((line) => line.split(',').slice(14)),
    ).toEqual([
      ['description', 'locked'],
      ['Savings', 'all'],
    ]);
    expect(await run('import', file(stdout.replace('described', 'copied')), '--yes')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('--controls'),
    });
  });
});
