/** A real node compresses its runs in a thread, and the offline commands work on its directory. The tests build on each other. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import type { writeCompressedCopy } from '../../src/row-store/compressed-writer';
import { compressInThread } from '../../src/row-store/compression-thread';
import { NodesInProcess } from '../node/node-in-process';
import { isCompressedFile, middleOfBlock } from '../row-store/stored-blocks';
import { eventually, until } from '../support/until';
import { runOffline } from './run-offline';

const ENTRY = resolve(__dirname, '../../dist/row-store/compression-thread-main.js');
const compressor: typeof writeCompressedCopy = (folder, name, signal) => compressInThread(folder, name, signal, ENTRY);
const PARTS = { alone: true, ids: { runRows: 128, keptRows: 0, keptExtras: 0, compressor } };
const PAYMENTS = Array.from({ length: 300 }, (_, n) => ({
  id: `pay-${n}`,
  ledger: 'EUR',
  debitAccount: 'bank',
  creditAccount: 'shop',
  amount: '1',
}));

const clusters: NodesInProcess[] = [];
const newCluster = (flags = {}) => clusters[clusters.push(new NodesInProcess(flags)) - 1]!;
const dataDirOf = (nodes: NodesInProcess) => join(nodes.folder, 'a');
const source = newCluster();
const backup = (name: string) => join(source.folder, name);

function runsOf(nodes: NodesInProcess): string[] {
  const folder = join(dataDirOf(nodes), 'groups/0/ids');
  return readdirSync(folder).flatMap((file) => (file.endsWith('.rows') ? [join(folder, file)] : []));
}

async function withNode(nodes: NodesInProcess, work: (client: LedgerClient<'return'>) => Promise<void>): Promise<void> {
  await nodes.start('a', new Rules(), PARTS);
  const client = await nodes.client('a');
  await work(client).finally(() => client.close());
  await nodes.stop('a');
}

async function expectKnownPayments(client: LedgerClient<'return'>): Promise<void> {
  const outcomes = await client.transfers(PAYMENTS);
  expect(outcomes.filter(({ result, replayed }) => result !== 'ok' || !replayed)).toEqual([]);
}

async function succeed(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runOffline(args);
  expect([code, code === 0 ? '' : stdout + stderr]).toEqual([0, '']);
  return stdout;
}

beforeAll(() =>
  withNode(source, async (client) => {
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await client.transfers(PAYMENTS);
    await until('two compressed runs', () => runsOf(source).filter(isCompressedFile).length === 2);
    await eventually('a snapshot', () => client.takeSnapshot());
    await expectKnownPayments(client);
    await succeed('backup', '--addr', source.address('a'), '--to', backup('online'));
  }),
);

afterAll(async () => {
  for (const nodes of clusters) await nodes.close();
});

test('verify and dump read the directory', async () => {
  await succeed('verify', '--data-dir', dataDirOf(source));
  expect(await succeed('dump', '--data-dir', dataDirOf(source))).toContain('pay-299');
});

test.each(['online', 'offline'])(
  'an %s backup has the plain runs, which the restored node compresses',
  async (kind) => {
    if (kind === 'offline') await succeed('backup', '--data-dir', dataDirOf(source), '--to', backup(kind));
    const restored = newCluster();
    await succeed('restore', '--from', backup(kind), '--data-dir', dataDirOf(restored));
    expect(runsOf(restored).map(isCompressedFile)).toEqual([false, false]);
    await withNode(restored, async (client) => {
      await until('the compression', () => runsOf(restored).every(isCompressedFile));
      await expectKnownPayments(client);
    });
  },
);

test('repartition and recover keep every id', async () => {
  const spread = newCluster();
  await succeed('repartition', '--from', backup('offline'), '--partitions', '2', '--data-dir', dataDirOf(spread));
  await withNode(spread, expectKnownPayments);
  await succeed('recover', '--force-new-cluster', '--yes', '--data-dir', dataDirOf(source));
  await withNode(source, expectKnownPayments);
});

test('verify names the damaged rows of a compressed run', async () => {
  const path = runsOf(source).find((run) => run.includes('/0-128-'))!;
  const bytes = readFileSync(path);
  bytes[middleOfBlock(path, 1)]! ^= 1;
  writeFileSync(path, bytes);
  const { code, stdout } = await runOffline(['verify', '--data-dir', dataDirOf(source)]);
  expect([code, stdout]).toEqual([1, expect.stringContaining('the checksum of the rows from 64 on does not match')]);
});
