import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { fillLog, SHORT_RETENTION, TIMEOUT_MS } from '../archive/restored-node';
import { runCommand } from '../cli/node-command';
import { ClusterProcess } from '../support/cluster-process';
import { eventually } from '../support/until';

test(
  'the embedded Postgres keeps the history of a trimmed log when it is killed with its node',
  async () => {
    const cluster = await ClusterProcess.start({ nodes: 1, database: 'embedded', flags: SHORT_RETENTION });
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS });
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
      const backup = `${cluster.node(0).dataDir}.backup`;
      await runCommand(['backup', '--addr', cluster.addresses.join(), '--to', backup]);
      const { stdout } = await runCommand(['restore', '--copy', '--from', backup, '--data-dir', `${backup}.copy`]);
      expect(stdout).toMatch(/the original's --archive-url\n.*--database-url off/);
    } finally {
      await client.close();
      await cluster.close();
    }
  },
  3 * TIMEOUT_MS,
);
