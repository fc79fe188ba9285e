/**
 * Three real nodes on real disks, with a run size small enough to produce several runs. One node is down until the log
 * entries that it needs have been dropped.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LedgerClient, TransferInput } from '../../src/client';
import { IDS_DIRECTORY } from '../../src/row-store/id-store';
import { parseRunFileName } from '../../src/row-store/run-format';
import { DamagedCluster, NODES, until } from '../damage/damaged-cluster';

const TIMEOUT_MS = 120_000;
const KIB = 1024;
/** Each round writes a third of a MiB to the log, of which one MiB is retained. */
const ROUNDS = 15;
const TRANSFERS = 40;
const FLAGS = { 'segment-bytes': '1MiB', 'snapshot-bytes': '1MiB', 'retention-bytes': '1MiB' };

let folder: string;
let cluster: DamagedCluster;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-far-behind-'));
  cluster = await DamagedCluster.at(folder, FLAGS);
  for (let n = 0; n < NODES; n++) expect(await cluster.start(n, n === 0)).toBeUndefined();
  client = await cluster.client([0, 1], TIMEOUT_MS);
  await until('three voters', TIMEOUT_MS, async () => {
    const members = await client.members();
    return members.filter(({ suffrage }) => suffrage === 'voter').length === NODES;
  });
  await client.createLedgers([{ code: 'USD', scale: 2 }]);
  await client.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    { name: 'alice', ledger: 'USD' },
  ]);
}, TIMEOUT_MS);

afterAll(async () => {
  await client.close();
  await cluster.stopAll();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}, TIMEOUT_MS);

function transfersOf(round: number): (TransferInput & { readonly id: string })[] {
  return Array.from({ length: TRANSFERS }, (_, i) => ({
    id:
      i % 2 === 0 ? `00000000-0000-7000-8000-${String(round * 100 + i).padStart(12, '0')}` : `order ${round * 100 + i}`,
    metadata: metadataOf(i),
    debitAccount: 'bank',
    creditAccount: 'alice',
    amount: '0.25',
  }));
}

/** Returns metadata that is empty, of medium size or of the maximum size. */
function metadataOf(i: number): Buffer {
  return Buffer.alloc([0, 30, 1024][i % 3]!, `${i};`);
}

async function agree(): Promise<boolean> {
  const answers = await client.status({ stateHash: true });
  const groups = answers.flatMap(({ status }) => status?.groups[0] ?? []);
  return groups.length === NODES && new Set(groups.map((one) => `${one.appliedIndex} ${one.stateHash}`)).size === 1;
}

test(
  'a lagging node receives runs with the snapshot, knows every id, and can lead',
  async () => {
    const away = NODES - 1;
    const [before] = await client.status({});
    await cluster.stop(away);
    const done = new Map<string, number>();
    for (let round = 0; round < ROUNDS; round++) {
      for (let i = 0; i < 5; i++) await client.produce(Buffer.alloc(60 * KIB, `${round} ${i} `), { atLeastOnce: true });
      for (const { id, offset, result } of await client.transfers(transfersOf(round))) {
        expect(result).toBe('ok');
        done.set(id, offset);
      }
    }
    const left = before!.status!.groups[0]!.lastIndex;
    await until('the others to drop what it lacks', TIMEOUT_MS, async () => {
      const serving = (await client.status({})).flatMap(({ status }) => status?.groups[0] ?? []);
      return serving.length === NODES - 1 && serving.every(({ firstIndex }) => firstIndex > left + 1);
    });
    expect(await cluster.start(away)).toBeUndefined();
    await until('one state on all nodes', TIMEOUT_MS, agree);

    const returned = await cluster.client([away], TIMEOUT_MS);
    const [server] = (await returned.status({})).filter(({ address }) => address === cluster.rpcAddress(away));
    // The first entries that the node missed are not in its log, because it received them as a snapshot.
    expect(server?.status?.groups[0]?.firstIndex).toBeGreaterThan(left + 1);
    let runs: string[] = [];
    await until('some runs', TIMEOUT_MS, async () => {
      runs = readdirSync(join(cluster.dataDir(away), 'groups', '0', IDS_DIRECTORY)).filter((file) =>
        file.endsWith('.rows'),
      );
      return runs.length > 3;
    });
    // Text ids and metadata were written to the runs together with their rows.
    expect(runs.every((file) => (parseRunFileName(file)?.extras ?? 0) > 64 * 200)).toBe(true);
    for (const [id, offset] of done) {
      expect(await returned.getTransfer(id, { consistency: 'stale' })).toMatchObject({ id, offset, result: 'ok' });
    }
    const shown = await returned.getTransfer('order 5', { consistency: 'stale' });
    expect(Buffer.from(shown.metadata)).toEqual(metadataOf(5));
    await until('it to lead', TIMEOUT_MS, async () => (await returned.transferLeadership('node-3')) === 'node-3');
    for (let round = 0; round < ROUNDS; round++) {
      for (const { id, offset, replayed } of await client.transfers(transfersOf(round))) {
        expect([replayed, offset]).toEqual([true, done.get(id)]);
      }
    }
    await until('one state on all nodes', TIMEOUT_MS, agree);
    expect(cluster.fatal).toEqual([]);
    await returned.close();
  },
  3 * TIMEOUT_MS,
);
