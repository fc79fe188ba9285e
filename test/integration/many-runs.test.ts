/** Real nodes whose runs have 64 rows each. With LEDGER_RUNS=290000, they get as many files as the largest partition. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type LedgerClient, packTransfers } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { restore } from '../../src/offline/restore';
import { NodeFiles } from '../../src/platform/node-files';
import { BackupReader } from '../../src/raft/backup';
import { portOf } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';
import { testSize } from '../support/test-size';
import { eventually } from '../support/until';

const RUNS = Number(process.env['LEDGER_RUNS'] ?? testSize(300, 15_000));
const RUNS_PER_BATCH = 100;
const PARTS = { ids: { runRows: 64, keptRows: 0 } };
const TIMEOUT_MS = 240_000 + 100 * RUNS;
jest.setTimeout(TIMEOUT_MS);

const nodes = new NodesInProcess({ 'segment-bytes': '1MiB', 'retention-bytes': '1MiB', 'election-timeout': '5s-10s' });
const idOf = (n: number) => `${n.toString(16).padStart(8, '0')}-0000-4000-8000-000000000000`;
const groupOf = (name: string, of = nodes) => of.node(name)['group']!;
const openFiles = () => readdirSync('/dev/fd').length;
const until = (what: string, holds: () => unknown) => eventually(what, () => setTimeout(100).then(holds), TIMEOUT_MS);
let filesAtStart: number;

async function withClient(name: string, of: NodesInProcess, work: (client: LedgerClient<'return'>) => Promise<void>) {
  const client = await of.client(name);
  await work(client).finally(() => client.close());
}

/** Retries payments from 300 different runs at once. */
async function expectWholeHistory(name: string, of = nodes): Promise<void> {
  const ids = Array.from({ length: 300 }, (_, i) => idOf(64 * Math.floor((i * RUNS) / 300)));
  await withClient(name, of, async (client) => {
    const retries = ids.map((id) => ({ id, debitAccount: 'bank', creditAccount: 'shop', amount: '1' }));
    expect(await client.transfers(retries)).toMatchObject(ids.map(() => ({ result: 'ok', replayed: true })));
    expect(await client.balance('shop')).toMatchObject({ posted: `${64 * RUNS}.00` });
  });
  expect(groupOf(name, of).machine.attachments().length).toBe(RUNS);
  expect(openFiles() - filesAtStart).toBeLessThan(200);
}

beforeAll(async () => {
  await nodes.start('a', new Rules(), PARTS);
  filesAtStart = openFiles();
  await withClient('a', nodes, async (client) => {
    const accounts = ['bank', 'shop'].map((name) => ({ name, ledger: 'USD', minBalance: null }));
    const [bank, shop] = await client.openAccounts(accounts);
    const payment = { debitHandle: bank!.handle, creditHandle: shop!.handle, amountMinor: 100n };
    for (let run = 0; run < RUNS; run += RUNS_PER_BATCH) {
      const length = 64 * Math.min(RUNS_PER_BATCH, RUNS - run);
      await client.submitRows(
        packTransfers(Array.from({ length }, (_, i) => ({ ...payment, id: idOf(64 * run + i) }))),
      );
      await groupOf('a')['storage'].ids.idle();
    }
    await until('all runs, and a log that a new member cannot start from', async () => {
      const hasAllRuns = groupOf('a').machine.attachments().length === RUNS;
      await client.produce(Buffer.alloc(900_000));
      await client.takeSnapshot();
      return hasAllRuns && groupOf('a').log.firstOffset > 64 * RUNS;
    });
  });
});
afterAll(() => nodes.close());

test(`a node with ${RUNS} runs starts again`, async () => {
  await nodes.stop('a');
  await nodes.start('a', new Rules(), PARTS);
  await expectWholeHistory('a');
});

test('its backup is restored', async () => {
  const others = new NodesInProcess();
  const backup = await portOf(nodes.node('a')).cluster.backup(60_000);
  try {
    const target = { dataDir: join(others.folder, 'r'), nodeName: 'r', files: new NodeFiles() };
    const source = await BackupReader.open(backup.bytes);
    await restore({ ...target, source, expectedBytes: 0, onProgress: () => undefined });
    await others.start('r', new Rules(), PARTS);
    await expectWholeHistory('r', others);
  } finally {
    await backup.close();
    await others.close();
  }
});

test('a new member receives them', async () => {
  await nodes.start('b', new Rules(), PARTS);
  await until('the same state', () => groupOf('b').machine.hash() === groupOf('a').machine.hash());
  await expectWholeHistory('b');
});
