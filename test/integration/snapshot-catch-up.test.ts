import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { LedgerClient, packTransfers } from '../../src/client';
import { testSize } from '../support/test-size';

const ROWS_PER_BATCH = 8_000;
/** Twelve batches fill several segments, and cause several snapshots. */
const BATCHES = testSize(12, 40);

describe('a node that was away for longer than the log is kept', () => {
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    const flags = [...STEADY, '--snapshot-bytes', '2MiB', '--segment-bytes', '1MiB', '--retention-bytes', '1MiB'];
    cluster = await ClusterInProcess.start({ nodes: 3, flags });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  });

  test('catches up from a snapshot, has the same hash, and serves older records from its peers', async () => {
    const [funding, alice] = await client.openAccounts([
      { name: 'funding', ledger: 'USD', minBalance: null },
      { name: 'Alice', ledger: 'USD' },
    ]);
    const leader = await cluster.leader();
    const away = (leader + 1) % 3;
    await cluster.stop(away);
    let sequence = 0;
    const batch = (): Promise<unknown> =>
      client.submitRows(
        packTransfers(
          Array.from({ length: ROWS_PER_BATCH }, () => ({
            id: `00000000-0000-4000-8000-${String(++sequence).padStart(12, '0')}`,
            debitHandle: funding!.handle,
            creditHandle: alice!.handle,
            amountMinor: 1n,
          })),
        ),
      );
    const missing = Number(
      /^ledger_raft_last_index\{group="0"\} (\d+)$/m.exec(await cluster.node(leader).metrics())?.[1],
    );
    for (let round = 0; round < BATCHES; round += 1) await batch();
    await cluster.node(leader).until('all nodes to have dropped what it misses', 120_000, async () => {
      const groups = (await client.status()).flatMap(({ status }) => status?.groups ?? []);
      return groups.length === 2 && groups.every(({ firstIndex }) => firstIndex > missing + 1);
    });
    await cluster.restart(away);

    const back = await LedgerClient.connect({
      addresses: [cluster.addresses[away] as string],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    expect((await back.balance('Alice')).posted).toBe(((BATCHES * ROWS_PER_BATCH) / 100).toFixed(2));
    expect(cluster.node(away).log(1 << 20)).toContain('installed a snapshot from the leader');
    const transfer = await back.getTransfer('00000000-0000-4000-8000-000000000001');
    expect(transfer.amount).toBe('0.01');
    await batch();
    await Promise.all(
      cluster.addresses.map(async (address) => {
        const one = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000, refusals: 'return' });
        await one.balance('Alice');
        await one.close();
      }),
    );
    const hashes = (await client.status({ stateHash: true })).map(
      (server) => JSON.stringify(server).match(/"stateHash":"([0-9a-f]{64})"/)?.[1],
    );
    expect(new Set(hashes).size).toBe(1);
    expect(hashes).toHaveLength(3);
    await back.close();
  });
});
