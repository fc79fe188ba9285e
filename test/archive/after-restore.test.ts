/** What must keep working once the history is spread over the archives of an original and a restored cluster. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { planRestore } from '../../src/archive/restore-source';
import { FolderStore } from '../../src/archive/store/folder-store';
import { verifyArchive } from '../../src/archive/verify-archive';
import { type NodeProcess } from '../../src/bench/node-process';
import { type LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { copyAsImage } from '../support/disk-image';
import { runOffline } from '../offline/run-offline';
import { archiveSnapshot, restoreInto, withNode } from './restored-node';
import { eventually } from '../support/until';

const ACCOUNTS = ['a', 'b', 'c', 'd', 'e'];
const open = (path: string) => new Archive(new FolderStore(path), `${path}/`, undefined);
const namesIn = (...path: string[]) => readdirSync(join(...path), { recursive: true, encoding: 'utf8' }).sort();

let folder: string;
let url: string;
let oldId: string;
let newId: string;
/** A time between the first two snapshots of each cluster. */
const earlyTimes = new Map<string, number>();
const at = (name: string): string => join(folder, name);

async function payAndSnapshot(client: LedgerClient<'return'>): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await client.transfers(
      ACCOUNTS.slice(1).map((creditAccount) => ({ debitAccount: 'a', creditAccount, amount: '1' })),
    );
    await archiveSnapshot(client, open(url));
    if (round === 0) earlyTimes.set(client.clusterId, Date.now() * 1_000);
  }
  await eventually('the end of all transfers', async () => (await client.sagas()).length === 0);
}

async function save(node: NodeProcess, file: string, ...words: string[]): Promise<void> {
  const result = await ledger(['--addr', node.addresses.rpc, '--timeout', '60s', ...words]);
  expect(result).toMatchObject({ exitCode: 0 });
  writeFileSync(at(file), result.stdout);
}

const untilFailing = (client: LedgerClient<'return'>, reason: string) =>
  eventually(reason, async () => (await client.status())[0]?.status?.archive.includes(reason));

async function writeHistory(partitions: number): Promise<void> {
  folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
  mkdirSync((url = at('archive')));
  const flags = ['--archive-url', url, '--archive-interval', '1s', '--database-url', 'off'];
  await withNode(folder, 'old', ['--bootstrap', '--partitions', `${partitions}`, ...flags], async (client, node) => {
    oldId = client.clusterId;
    await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await client.createStream('events');
    await client.stream('events').produce('first');
    await save(node, 'old-keys', 'keys');
    await save(node, 'head', 'proof', 'head', '--partition', `${partitions - 1}`);
    await payAndSnapshot(client);
  });
  newId = (await restoreInto(folder, 'new', ['--from', url])).clusterId;
  renameSync(url, at('share'));
  mkdirSync(url);
  await withNode(folder, 'new', flags, async (client, node) => {
    await untilFailing(client, 'from which this cluster was restored');
    renameSync(at('share'), url);
    await eventually('the inherited snapshot', () => planRestore(open(url), newId, undefined));
    await payAndSnapshot(client);
    await save(node, 'new-keys', 'keys');
    await save(node, 'proof', 'proof', 'consistency', at('head'));
    expect(await runOffline(['backup', '--addr', node.addresses.rpc, '--to', at('backup')])).toMatchObject({ code: 0 });
  });
}

function copyOfArchive(): string {
  const copy = mkdtempSync(at('copy-'));
  cpSync(url, copy, { recursive: true });
  return copy;
}

async function damageIn(path: string, clusterId: string): Promise<string> {
  const damage: string[] = [];
  await verifyArchive(open(path), clusterId, { onDamage: (what) => damage.push(what), onProgress: () => undefined });
  return damage.join('\n');
}

const expire = (from: string, cluster: string, ...flags: string[]) =>
  runOffline(['expire-snapshots', '--from', from, '--cluster', cluster, '--older-than', ...flags]);

function testHistory(): void {
  test('a head from before the restore is proven with the keys of both clusters, and not with fewer', async () => {
    const verify = (...keys: string[]) =>
      ledger(['verify-proof', at('proof'), ...keys.flatMap((name) => ['--keys', at(name)])]);
    expect(await verify('old-keys', 'new-keys')).toMatchObject({ exitCode: 0 });
    expect(await verify('new-keys')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(oldId) });
    expect(await verify('old-keys')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(newId) });
  });

  test("verify reports the loss of the earlier cluster's history", async () => {
    const copy = copyOfArchive();
    expect(await damageIn(copy, newId)).toBe('');
    rmSync(join(copy, oldId, '0/log', namesIn(copy, oldId, '0/log')[0]!));
    expect(await damageIn(copy, newId)).toContain(`${oldId}/0/log/`);
    rmSync(join(copy, oldId), { recursive: true });
    expect(await damageIn(copy, newId)).toContain('Put back the folder');
    // An older release wrote no identity.
    rmSync(join(copy, newId, 'identity'), { recursive: true });
    expect(await damageIn(copy, newId)).toContain('Put back the folder');
  });

  test('repartition takes the beginning of the log from the archive', async () => {
    const divide = (name: string, ...flags: string[]) =>
      runOffline(['repartition', '--partitions', '2', '--data-dir', at(name), '--from', ...flags]);
    const done = { code: 0, stderr: '', stdout: expect.stringContaining('USD: 5 accounts with 24.00 together') };
    expect(await divide('from-backup', at('backup'), '--archive-url', url)).toMatchObject(done);
    expect(await divide('from-archive', url, '--cluster', newId)).toMatchObject(done);
    const copy = copyOfArchive();
    rmSync(join(copy, oldId), { recursive: true });
    expect(await divide('never', copy)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('entry 1 is missing'),
    });
    await withNode(folder, 'new', ['--data-dir', at('from-archive'), '--database-url', 'off'], async (client) => {
      expect((await client.balance('a')).posted).toBe('-24.00');
      expect(await client.stream('events').produce('second')).toMatchObject({ offset: 1 });
    });
  });
}

function testExpiry(): void {
  test('expiry keeps every restore point, and finishes an interrupted run', async () => {
    const copy = copyOfArchive();
    for (const id of [oldId, newId]) {
      const all = namesIn(copy, id, '0/snapshots');
      expect(await expire(copy, id, '0s')).toMatchObject({ code: 0 });
      expect(namesIn(copy, id, '0/snapshots')).toEqual(id === oldId ? [all.at(-1)] : [all[0], all.at(-1)]);
      expect(namesIn(copy, id, '0/heads')).toHaveLength(3);
      expect(await damageIn(copy, id)).toBe('');
      await restoreInto(folder, id, ['--from', copy, '--cluster', id, '--until', String(earlyTimes.get(id))]);
    }
    const remaining = namesIn(copy);
    cpSync(join(url, newId, '0/snapshots'), join(copy, newId, '0/snapshots'), { recursive: true });
    expect(await damageIn(copy, newId)).toBe('');
    await expire(copy, newId, '0s');
    expect(namesIn(copy)).toEqual(remaining);
    const [base = ''] = namesIn(copy, newId, '0/snapshots');
    rmSync(join(copy, newId, '0/snapshots', base));
    expect(await damageIn(copy, newId)).toContain(`${base} is missing`);
  });

  test('expiry deletes nothing in a dry run, within the age, or if what remains is damaged', async () => {
    const copy = copyOfArchive();
    expect((await expire(copy, oldId, '0s', '--dry-run')).stdout).toMatch(/^would delete [1-9]/m);
    expect((await expire(copy, oldId, '1d')).stdout).toMatch(/^deleted 0 /);
    expect(await expire(copy, oldId, '30')).toMatchObject({ code: 2 });
    const [{ snapshot }] = await planRestore(open(copy), oldId, undefined);
    truncateSync(join(copy, oldId, '0/files', `${snapshot!.file.name}.0`), 20);
    expect(await expire(copy, oldId, '0s')).toMatchObject({ code: 1, stderr: expect.stringContaining('truncated') });
    expect(namesIn(copy)).toEqual(namesIn(url));
    rmSync(join(copy, newId, '0/log', namesIn(copy, newId, '0/log')[0]!));
    expect(await expire(copy, newId, '0s')).toMatchObject({ code: 1, stderr: expect.stringContaining('is missing') });
  });
}

function testRenaming(): void {
  test('an image in another container does not take the archive from the running original', async () => {
    const flags = ['--archive-url', url, '--archive-interval', '1s', '--database-url', 'off'];
    await copyAsImage(at('new'), at('twin/new'), { host: 'the container of the original' });
    await withNode(folder, 'new', flags, async (original) => {
      await withNode(at('twin'), 'new', flags, async (clone) => {
        await clone.produce('only a test');
        await untilFailing(clone, 'its archive is used by nodes that it cannot reach');
      });
      await archiveSnapshot(original, open(url));
    });
  });

  test('a named copy of a node cannot write to the archive, but the original can be named', async () => {
    const flags = [
      '--archive-url',
      url,
      '--archive-interval',
      '1s',
      '--database-url',
      'off',
      '--cluster-name',
      'books',
    ];
    const names = namesIn(url);
    cpSync(at('new'), at('clone/new'), { recursive: true });
    await withNode(at('clone'), 'new', flags, async (client, node) => {
      await client.produce('only a test');
      await untilFailing(client, 'This node may be a copy');
      expect(await node.metrics()).toMatch(/^ledger_archive_failing 1$/m);
    });
    expect(namesIn(url)).toEqual(names);
    await withNode(folder, 'new', flags, (client) => archiveSnapshot(client, open(url)));
  });
}

/** @param testMore adds the tests that need to run with only one number of partitions */
function describeRestoredCluster(partitions: number, testMore: () => void): void {
  describe(`a restored cluster with ${partitions} partitions`, () => {
    beforeAll(() => writeHistory(partitions));
    afterAll(() => rmSync(folder, { recursive: true, force: true }));
    testHistory();
    testMore();
  });
}

describeRestoredCluster(1, testRenaming);
describeRestoredCluster(4, testExpiry);
