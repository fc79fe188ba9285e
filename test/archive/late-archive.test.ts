/** A node has trimmed its log before it gets an archive, so only its embedded Postgres has the older history. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type LedgerClient } from '../../src/client';
import { HISTORY_PREFACE } from '../../src/raft/backup/backup-format';
import { writeHistory } from '../../src/raft/backup/history-section';
import { runOffline } from '../offline/run-offline';
import { eventually, until } from '../support/until';
import { fillLog, firstIndexes, restoreInto, SHORT_RETENTION, TIMEOUT_MS, withNode } from './restored-node';

const folder = mkdtempSync(join(tmpdir(), 'ledger-late-archive-'));
const [archive, dataDir] = [join(folder, 'archive'), join(folder, 'first')];
const flagsFor = (url: string): string[] => ['--archive-url', url, '--archive-interval', '1s', ...SHORT_RETENTION];
let clusterId: string;

const pay = (client: LedgerClient<'return'>, id: string) =>
  client.transfer({ id, debitAccount: 'bank', creditAccount: 'wallet', amount: '1' });
const statement = async (client: LedgerClient<'return'>): Promise<string[]> =>
  (await client.listTransfers({ account: 'wallet' })).transfers.map(({ id }) => id).sort();
const archiveState = async (client: LedgerClient<'return'>): Promise<string> =>
  (await client.status())[0]?.status?.archive ?? '';

beforeAll(async () => {
  mkdirSync(archive);
  await withNode(folder, 'first', ['--bootstrap', ...SHORT_RETENTION], async (client) => {
    clusterId = client.clusterId!;
    await client.openAccounts(['bank', 'wallet'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    const { offset } = await pay(client, 'old');
    await eventually('retention', async () => {
      await fillLog(client, 0.5);
      await statement(client);
      return (await firstIndexes(client))[0]! > 1 && (await client.logRange()).firstOffset > offset;
    });
  });
  await withNode(folder, 'first', flagsFor(archive), async (client) => {
    await until('the older history', () => existsSync(join(archive, clusterId, 'history', 'manifest')));
    await until('health', async () => (await archiveState(client)) === 'running');
    await pay(client, 'new');
  });
}, 3 * TIMEOUT_MS);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test(
  'a restore has the statements from before and after the archive began',
  async () => {
    expect(await runOffline(['verify', '--from', archive])).toMatchObject({ code: 0 });
    const url = join(folder, 'continued');
    cpSync(archive, url, { recursive: true });
    await restoreInto(folder, 'second', ['--from', url, '--copy']);
    await withNode(folder, 'second', flagsFor(url), async (client) => {
      expect(await eventually('the statement', () => statement(client))).toEqual(['new', 'old']);
    });
  },
  3 * TIMEOUT_MS,
);

test(
  'verify fails and restore says so if the archive lacks that history',
  async () => {
    const from = join(folder, 'without');
    cpSync(archive, from, { recursive: true });
    const history = join(from, clusterId, 'history');
    cpSync(join(history, 'manifest'), join(folder, 'manifest'));
    rmSync(history, { recursive: true });
    expect(await runOffline(['verify', '--from', from])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('INCOMPLETE'),
    });
    const restored = await runOffline(['restore', '--from', from, '--data-dir', join(folder, 'third')]);
    expect(restored.stdout).toContain("statements and reports need the original's database");
    cpSync(join(folder, 'manifest'), join(history, 'manifest'));
    expect(await runOffline(['verify', '--from', from])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('DAMAGED'),
    });
  },
  TIMEOUT_MS,
);

test(
  'verify fails for a backup that lacks the history or ends between two of its parts',
  async () => {
    const file = join(folder, 'backup');
    expect(await runOffline(['backup', '--data-dir', dataDir, '--to', file])).toMatchObject({ code: 0 });
    const whole = readFileSync(file);
    const ledger = whole.subarray(0, whole.indexOf(HISTORY_PREFACE));
    const section = await Array.fromAsync(writeHistory({ listing: [], pieces: [], problem: 'It cannot be read.' }));
    writeFileSync(file, Buffer.concat([ledger, ...section]));
    expect(await runOffline(['verify', '--from', file])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('INCOMPLETE'),
    });
    writeFileSync(file, ledger);
    expect(await runOffline(['verify', '--from', file])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('1 of its 2 parts'),
    });
    expect(await runOffline(['verify', '--from', file, '--strict'])).toMatchObject({ code: 2 });
  },
  TIMEOUT_MS,
);

test(
  'verify --projection fails if it cannot open the embedded Postgres',
  async () => {
    rmSync(join(dataDir, 'projection', 'clean'));
    const ended = await runOffline(['verify', '--projection', '--data-dir', dataDir]);
    expect(ended).toMatchObject({ code: 1, stdout: expect.stringContaining('no row was compared') });
    expect(
      await runOffline(['verify', '--data-dir', dataDir, '--database-url', 'postgres://localhost/x']),
    ).toMatchObject({ code: 2 });
  },
  TIMEOUT_MS,
);
