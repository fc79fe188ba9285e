import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../cli/node-command';
import { type EmbeddedLedger, LedgerClient } from '../../src/embedded';
import { startLedger } from '../support/embedded-ledger';

const USD = 'USD';

async function pay(ledger: EmbeddedLedger<'return'>, amount: string): Promise<void> {
  const { client } = ledger;
  await client.openAccounts([
    { name: 'Alice', ledger: USD, minBalance: '-100' },
    { name: 'Bob', ledger: USD },
  ]);
  const outcome = await client.transfer({ debitAccount: 'Alice', creditAccount: 'Bob', amount });
  expect(outcome.result).toBe('ok');
}

describe('a ledger in memory', () => {
  test('moves exact amounts, isolated from another ledger in the same process', async () => {
    const [one, other] = await Promise.all([startLedger({ inMemory: true }), startLedger({ inMemory: true })]);
    await pay(one, '0.50');
    expect((await one.client.balance('Bob')).posted).toBe('0.50');
    await expect(other.client.balance('Bob')).rejects.toMatchObject({ code: 'NOT_FOUND' });
    await Promise.all([one.stop(), other.stop()]);
    await expect(LedgerClient.connect({ addresses: [one.address], timeoutMs: 500 })).rejects.toThrow();
  });

  test('handles several segments, a snapshot and a dry run, and leaves no files', async () => {
    const left = (): string[] => readdirSync(tmpdir()).filter((name) => name.startsWith('ledger-embedded-'));
    const before = left();
    const ledger = await startLedger({ inMemory: true, dev: true });
    const value = Buffer.alloc(900_000, 'x');
    for (let i = 0; i < 6; i++) await ledger.client.produce(value);
    expect(Buffer.from((await ledger.client.consume(0)).value as Uint8Array).equals(value)).toBe(true);
    await ledger.client.takeSnapshot();
    const trial = await ledger.client.dryRun({
      transfers: [{ debitAccount: 'a', creditAccount: 'b', amount: '7', ledger: 'USD' }],
    });
    expect(trial.transfers).toMatchObject([{ result: 'ok' }]);
    const proof = await ledger.client.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '8', ledger: 'USD' });
    expect((await ledger.client.proof(proof.id)).head).toBeDefined();
    expect(left()).toEqual(before);
    await ledger.stop();
  });

  test('serves HTTP on request', async () => {
    const ledger = await startLedger({ inMemory: true, httpPort: 0, dev: true });
    const body = JSON.stringify({
      from: 'a',
      to: 'b',
      amount: '0.5',
      request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11',
    });
    const answer = await fetch(`${ledger.url}/api/v1/transfers`, { method: 'POST', body });
    expect([answer.status, ((await answer.json()) as { amount: string }).amount]).toEqual([201, '0.50']);
    await ledger.stop();
  });
});

describe('a ledger in a folder', () => {
  const folder = mkdtempSync(join(tmpdir(), 'embedded-'));
  const dataDir = join(folder, 'ledger');
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test('keeps its data after a restart, also at another address', async () => {
    const first = await startLedger({ dataDir });
    await pay(first, '12.34');
    await expect(startLedger({ dataDir })).rejects.toThrow(/in use|uses|lock/i);
    await first.stop();
    const again = await startLedger({ dataDir });
    expect((await again.client.balance('Bob')).posted).toBe('12.34');
    await pay(again, '1');
    expect((await again.client.balance('Bob')).posted).toBe('13.34');
    await again.stop();
    await again.stop();
    expect(existsSync(dataDir)).toBe(true);
  });

  test('moves elsewhere by backup and restore', async () => {
    const [backup, restored] = [join(folder, 'ledger.backup'), join(folder, 'restored')];
    const restore = ['restore', '--from', backup, '--data-dir', restored, '--node-name', 'embedded'];
    for (const args of [['backup', '--data-dir', dataDir, '--to', backup], restore])
      expect(await runCommand(args)).toMatchObject({ code: 0 });
    const ledger = await startLedger({ dataDir: restored });
    expect((await ledger.client.balance('Bob')).posted).toBe('13.34');
    await ledger.stop();
  });
});

test.each([
  [{ datadir: '/x' }, /"datadir" is not an option.*dataDir/],
  [{ port: 70_000 }, /port is a whole number/],
  [{ httpPort: '80' }, /httpPort is a whole number/],
  [{ dataDir: '' }, /dataDir is empty/],
  [undefined, /dataDir is missing.*inMemory/],
  [{ dataDir: undefined }, /dataDir is missing/],
  [{ dataDir: null, inMemory: false }, /dataDir is missing/],
  [{ inMemory: 'false' }, /inMemory is true or false/],
  [{ dataDir: '/x', inMemory: true }, /not both/],
  [{ inMemory: true, databaseUrl: 'mysql://x' }, /not a database/],
])('%j is refused', async (options, message) => {
  await expect(startLedger(options as never)).rejects.toThrow(message);
});
