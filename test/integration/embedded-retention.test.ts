import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { fillLog, SHORT_RETENTION, TIMEOUT_MS, withNode } from '../archive/restored-node';
import { runCommand } from '../cli/node-command';
import { ClusterProcess } from '../support/cluster-process';
import { eventually, until } from '../support/until';

test(
  'the embedded Postgres keeps the history of a trimmed log when it is killed with its node, and in backups',
  async () => {
    const cluster = await ClusterProcess.start({ nodes: 1, database: 'embedded', flags: SHORT_RETENTION });
    const client = await LedgerClient.connect({
      addresses: cluster.addresses,
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    const pay = (id: string) => client.transfer({ id, debitAccount: 'a', creditAccount: 'b', amount: '1' });
    const untilListed = (count: number) =>
      eventually('the history', async () => (await client.listTransfers()).transfers.length === count, TIMEOUT_MS);
    try {
      await client.openAccounts(['a', 'b'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
      const { offset } = await pay('before');
      const isTrimmedAfterWrite = async (): Promise<boolean> => {
        await untilListed(1);
        await fillLog(client, 0.25);
        return (await client.logRange()).firstOffset > offset;
      };
      await eventually('retention', isTrimmedAfterWrite, TIMEOUT_MS);
      const lock = readFileSync(join(cluster.node(0).dataDir, 'projection', 'lock'), 'utf8');
      process.kill(Number.parseInt(lock, 10), 'SIGKILL');
      await cluster.kill9(0);
      await cluster.restart(0);
      expect((await pay('after')).result).toBe('ok');
      await untilListed(2);
      const { dataDir } = cluster.node(0);
      const online = await runCommand(['backup', '--addr', cluster.addresses.join(), '--to', `${dataDir}.backup`]);
      expect(online).toMatchObject({ code: 0, stdout: expect.stringContaining('and the embedded Postgres') });
      await checkBackup(dirname(dataDir), `${dataDir}.backup`);
    } finally {
      await client.close();
      await cluster.close();
    }
  },
  5 * TIMEOUT_MS,
);

async function checkBackup(folder: string, backup: string): Promise<void> {
  const restoreAndList = async (from: string, name: string, flags: string[]): Promise<void> => {
    const { stdout } = await runCommand([
      'restore',
      ...flags,
      '--from',
      from,
      '--data-dir',
      join(folder, name),
      '--node-name',
      name,
    ]);
    expect(stdout).toContain('the embedded Postgres was restored');
    await withNode(folder, name, [], async (client) => {
      expect((await client.listTransfers()).transfers.map(({ id }) => id).sort()).toEqual(['after', 'before']);
    });
  };
  await restoreAndList(backup, 'copy', ['--copy']);
  const offline = join(folder, 'offline.backup');
  expect(await runCommand(['backup', '--data-dir', join(folder, 'copy'), '--to', offline])).toMatchObject({ code: 0 });
  await restoreAndList(offline, 'second', []);
  await withNode(folder, 'copy', ['--database-url', 'off'], async (_, { addresses }) => {
    const { stdout } = await runCommand(['backup', '--addr', addresses.rpc, '--to', join(folder, 'idle.backup')]);
    expect(stdout).toContain('and the embedded Postgres');
  });

  rmSync(join(folder, 'second', 'projection'), { recursive: true });
  await withNode(folder, 'second', [], async (client) => {
    const stale = { consistency: 'stale', timeoutMs: 3_000 } as const;
    const reads = [
      () => client.listTransfers({ account: 'b', ...stale }),
      () => client.sql('SELECT * FROM transfers', stale),
    ];
    for (const read of reads) {
      const failureOf = () => read().then(() => 'an answer', String);
      await until('the read names the cause', async () => {
        const failure = await failureOf();
        expect(failure).not.toMatch(/^an answer$|level stale/);
        return failure.includes('has the log from index 1');
      });
    }
  });
}
