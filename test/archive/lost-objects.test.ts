import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Archive } from '../../src/archive/archive';
import { ArchivedLog } from '../../src/archive/archived-log';
import { verifyArchive } from '../../src/archive/verify-archive';
import { type LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { NodesInProcess } from '../node/node-in-process';
import { fillLog, firstIndexes, TIMEOUT_MS } from './restored-node';
import { eventually } from '../support/until';

jest.setTimeout(TIMEOUT_MS);

const ACCOUNTS = ['a', 'b', 'c', 'd'];
const path = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const nodes = new NodesInProcess({
  partitions: '2',
  'archive-url': path,
  'archive-interval': '1s',
  'segment-bytes': '1MiB',
  'retention-bytes': '1MiB',
});
let client: LedgerClient<'return'>;
let archive: Archive;

const start = () => nodes.start('n', new Rules(), { alone: true, ids: { runRows: 64, keptRows: 0 } });
const until = (what: string, holds: () => unknown) => eventually(what, () => setTimeout(200).then(holds), 60_000);
const problems = async () => JSON.stringify(await client.health());

function objects(group: number, folder: string, suffix = ''): string[] {
  const parent = join(path, client.clusterId, `${group}`, folder);
  const names = readdirSync(parent).filter((name) => name.endsWith(suffix) && !name.endsWith('.tmp'));
  return names.sort().map((name) => join(parent, name));
}

async function payAndArchive(count: number): Promise<void> {
  const payment = (_: unknown, i: number) => ({
    debitAccount: ACCOUNTS[i % 4]!,
    creditAccount: ACCOUNTS[(i + 1) % 4]!,
    amount: '1',
  });
  await client.transfers(Array.from({ length: count }, payment));
  const now = Date.now() * 1_000;
  for (const group of [0, 1]) {
    const { heads } = new ArchivedLog(archive, client.clusterId, group);
    await until('the upload', async () => (await heads.newest())!.completeUntil > now);
  }
}

async function damage(): Promise<string[]> {
  const found: string[] = [];
  await verifyArchive(archive, client.clusterId, {
    onDamage: (what) => found.push(what),
    onProgress: () => undefined,
  });
  return found;
}

beforeAll(async () => {
  await start();
  client = await nodes.client('n');
  archive = await Archive.open({ location: { kind: 'folder', path }, keyFile: undefined }, {});
  await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
  for (const count of [100, 4]) await payAndArchive(count);
  await client.takeSnapshot();
  await until('the snapshots', () => [0, 1].every((group) => objects(group, 'snapshots').length > 0));
  await payAndArchive(4);
});

afterAll(async () => {
  await client.close();
  await nodes.close();
  rmSync(path, { recursive: true });
});

test.each([
  ['missing', (file: string) => rmSync(file), () => [objects(0, 'log')[0]!, objects(1, 'log').at(-2)!]],
  ['truncated', (file: string) => truncateSync(file, 20), () => []],
])('%s objects of each kind are uploaded again with the same bytes', async (how, spoil, olderLog) => {
  const lost = [
    objects(0, 'files', '.rows.0')[0]!,
    objects(0, 'files', '.snap.0')[0]!,
    objects(1, 'snapshots')[0]!,
    objects(0, 'log').at(-1)!,
    ...olderLog(),
  ];
  const contents = lost.map((file) => readFileSync(file));
  lost.forEach(spoil);
  // A running leader would download the objects again only after a week.
  if (how === 'truncated') await nodes.stop('n').then(start);
  await until('the repair', () => lost.every((file, i) => readFileSync(file).equals(contents[i]!)));
  expect(await damage()).toEqual([]);
  await until('a healthy archive', async () => !(await problems()).includes('archive_'));
});

test('the health check names a lost part of the log that no node has any more', async () => {
  await until('retention', async () => {
    await fillLog(client, 1);
    await client.takeSnapshot();
    return (await firstIndexes(client))[0]! > 1;
  });
  rmSync(objects(0, 'log')[0]!);
  await client.produce('something new for the snapshot');
  await client.takeSnapshot();
  await until('the report', async () => /no object has entries 1 to .*Put the object back/.test(await problems()));
});
