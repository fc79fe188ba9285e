/** Real nodes with an archive, whose lists have two names and whose tree pages have one block. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type LedgerClient, packTransfers, type SignedHead, verifyConsistency, verifyProof } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { restoreInto } from '../archive/restored-node';
import { NodesInProcess } from '../node/node-in-process';
import { runOffline } from '../offline/run-offline';
import { eventually } from '../support/until';

const RUNS = 5;
const PARTS = { ids: { runRows: 64, keptRows: 0, pageSizes: { treeBlocks: 1, listNames: 2 } } };
const TIMEOUT_MS = 240_000;
jest.setTimeout(TIMEOUT_MS);

const archive = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const ARCHIVE_URL = pathToFileURL(archive).href;
const nodes = new NodesInProcess({
  'segment-bytes': '1MiB',
  'retention-bytes': '1MiB',
  'election-timeout': '2s-4s',
  'archive-url': ARCHIVE_URL,
  'archive-interval': '1s',
});
let earlyHead: SignedHead;

const idOf = (n: number) => `${n.toString(16).padStart(8, '0')}-0000-4000-8000-000000000000`;
const groupOf = (name: string, of = nodes) => of.node(name)['group']!;
const until = (what: string, holds: () => unknown) => eventually(what, () => setTimeout(100).then(holds), TIMEOUT_MS);
const filesIn = (folder: string, pattern: RegExp): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => pattern.test(path))
    .map((path) => join(folder, path));
/** The files that begin with row 0 or block 0. A snapshot refers to the run and the tree page only through the lists. */
const firstFile = (folder: string, kind: string): string =>
  filesIn(folder, new RegExp(`/0-[^/]*\\.${kind}(\\.0)?$`))[0]!;

async function withClient<T>(
  name: string,
  of: NodesInProcess,
  work: (client: LedgerClient<'return'>) => Promise<T>,
): Promise<T> {
  const client = await of.client(name);
  return work(client).finally(() => client.close());
}

async function archiveSnapshot(client: LedgerClient<'return'>): Promise<void> {
  await client.produce('something new for the snapshot');
  await client.takeSnapshot();
  const manifest = new RegExp(`/0/snapshots/0*${groupOf('a').snapshotIndex}$`);
  await until('the snapshot in the archive', () => filesIn(archive, manifest).length > 0);
}

async function expectAllIds(name: string, of = nodes): Promise<void> {
  const retries = Array.from({ length: RUNS }, (_, run) => idOf(64 * run)).map((id) => ({
    id,
    debitAccount: 'bank',
    creditAccount: 'shop',
    amount: '1',
  }));
  const results = await withClient(name, of, (client) => client.transfers(retries));
  expect(results).toMatchObject(retries.map(() => ({ result: 'ok', replayed: true })));
}

/** Both proofs need the first page of the tree. */
async function expectProofs(name: string): Promise<void> {
  const { proofs } = groupOf(name);
  const head = proofs!.head();
  const keys = {
    clusterId: head.clusterId,
    keys: new Map([earlyHead, head].map((one) => [one.nodeId, one.publicKey])),
  };
  const { path, newer } = await proofs!.continuation(earlyHead.size, 0);
  verifyConsistency({ older: earlyHead, newer: newer!, path }, keys);
  verifyProof(await proofs!.prove(idOf(0), earlyHead.nextOffset - 64 * RUNS), keys);
}

async function expectRestored(name: string, from: string): Promise<void> {
  const others = new NodesInProcess();
  try {
    await restoreInto(others.folder, name, ['--from', from]);
    expect(filesIn(join(others.folder, name), /\.tree$/)).toHaveLength(3);
    await others.start(name, new Rules(), PARTS);
    await expectAllIds(name, others);
  } finally {
    await others.close();
  }
}

beforeAll(async () => {
  await nodes.start('a', new Rules(), PARTS);
  await withClient('a', nodes, async (client) => {
    const accounts = ['bank', 'shop'].map((name) => ({ name, ledger: 'USD', minBalance: null }));
    const [bank, shop] = await client.openAccounts(accounts);
    const payment = { debitHandle: bank!.handle, creditHandle: shop!.handle, amountMinor: 100n };
    await client.submitRows(packTransfers(Array.from({ length: 64 * RUNS }, (_, i) => ({ ...payment, id: idOf(i) }))));
    earlyHead = await client.head();
    await groupOf('a')['storage'].ids.idle();
    await archiveSnapshot(client);
    while (groupOf('a').replica.appliedIndex < 3 * 128 + 10) await client.produce('value');
    await until('a log that a new member cannot start from', async () => {
      await client.produce(Buffer.alloc(900_000));
      await client.takeSnapshot();
      return groupOf('a').log.firstIndex > 3 * 128;
    });
    await archiveSnapshot(client);
  });
  const kinds = groupOf('a').snapshots.newest!.meta.attachments!.map(({ name }) => name.split('.').at(-1));
  expect(kinds).toEqual(['runs', 'runs', 'rows', 'trees', 'tree']);
});

afterAll(async () => {
  await nodes.close();
  rmSync(archive, { recursive: true, force: true });
});

test('a node gets its lost pages and the runs that they list from the archive', async () => {
  await nodes.stop('a');
  const folder = join(nodes.folder, 'a');
  const lost = ['runs', 'rows', 'trees', 'tree'].map((kind) => firstFile(folder, kind));
  const firstPage = readFileSync(lost[3]!);
  for (const path of lost) rmSync(path);
  await nodes.start('a', new Rules(), PARTS);
  await expectAllIds('a');
  await until('the page', () => firstFile(folder, 'tree'));
  expect(readFileSync(lost[3]!)).toEqual(firstPage);
  await expectProofs('a');
});

test('the archive reports the loss of a list or a listed file, expires nothing then, and gets them again', async () => {
  await withClient('a', nodes, archiveSnapshot);
  await nodes.stop('a');
  const verify = () => runOffline(['verify', '--from', ARCHIVE_URL]);
  const expire = () => runOffline(['expire-snapshots', '--from', ARCHIVE_URL, '--older-than', '1ms']);
  const manifests = filesIn(archive, /snapshots\/\d+$/);
  const lost = ['tree', 'rows', 'runs'].map((kind) => firstFile(archive, kind));
  for (const path of lost) {
    rmSync(path);
    const { code, stdout, stderr } = await verify();
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(path.slice(archive.length + 1))]);
    expect((await expire()).code).toBe(1);
  }
  expect(filesIn(archive, /snapshots\/\d+$/)).toEqual(manifests);
  await nodes.start('a', new Rules(), PARTS);
  await until('the uploads', () => ['tree', 'rows', 'runs'].every((kind) => firstFile(archive, kind)));
  expect(await expire()).toMatchObject({ code: 0 });
  expect(filesIn(archive, /snapshots\/\d+$/).length).toBeLessThan(manifests.length);
  expect(await verify()).toMatchObject({ code: 0 });
  await expectRestored('from-archive', ARCHIVE_URL);
});

test('a backup of the running node is restored', async () => {
  const file = join(nodes.folder, 'online.backup');
  expect(await runOffline(['backup', '--addr', nodes.address('a'), '--to', file])).toMatchObject({ code: 0 });
  expect(readFileSync(file).readUInt16LE(4)).toBe(4);
  expect(await runOffline(['verify', '--from', file])).toMatchObject({ code: 0 });
  await expectRestored('from-online', file);
});

test('the offline commands verify and back up the pages of a stopped node', async () => {
  await nodes.stop('a');
  const [folder, file] = [join(nodes.folder, 'a'), join(nodes.folder, 'offline.backup')];
  for (const path of ['tree', 'trees', 'runs'].map((kind) => firstFile(folder, kind))) {
    const intact = readFileSync(path);
    writeFileSync(path, Buffer.from(intact).reverse());
    const { code, stdout } = await runOffline(['verify', '--data-dir', folder]);
    expect([code, stdout]).toEqual([1, expect.stringContaining(path)]);
    writeFileSync(path, intact);
  }
  expect(await runOffline(['verify', '--data-dir', folder])).toMatchObject({ code: 0 });
  expect(await runOffline(['backup', '--data-dir', folder, '--to', file])).toMatchObject({ code: 0 });
  await expectRestored('from-offline', file);
  await nodes.start('a', new Rules(), PARTS);
});

test('a new member receives the pages, and gives a good copy back', async () => {
  await nodes.start('b', new Rules(), PARTS);
  await until('the same root', () => groupOf('b').machine.logTreeRoot === groupOf('a').machine.logTreeRoot);
  await expectAllIds('b');
  await expectProofs('b');
  const [own, copy] = ['a', 'b'].map((name) => firstFile(join(nodes.folder, name), 'tree')) as [string, string];
  rmSync(firstFile(archive, 'tree'));
  writeFileSync(own, Buffer.alloc(32));
  await expectProofs('a');
  expect(readFileSync(own)).toEqual(readFileSync(copy));
});
