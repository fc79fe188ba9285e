import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../src/client';
import { fillLog } from '../../archive/restored-node';
import { ClusterProcess } from '../../support/cluster-process';
import { eventually, failureTable } from './failure-table';

const nodeOptions = process.env['NODE_OPTIONS'] ?? '';
const RECORD = 'the first record';
let cluster: ClusterProcess;
let client: LedgerClient<'return'>;
let writes: Promise<unknown>;

const marker = (fault: string) => `${cluster.node(0).dataDir}.${fault}`;
const firstRecord = async (timeoutMs?: number) => String((await client.consume(0, { timeoutMs })).value);

function overwriteInLog(before: string, after: string): void {
  const path = join(cluster.node(0).dataDir, 'groups/0/log/00000000000000000001.log');
  writeFileSync(path, readFileSync(path, 'latin1').replace(before, after), { encoding: 'latin1', flag: 'r+' });
}

async function hang(): Promise<void> {
  writeFileSync(marker('hung'), '');
  // The first sync may still run on the main thread, where it is only slow.
  writes = fillLog(client, 0.5);
  await eventually(async () => expect(await cluster.node(0).metrics()).toMatch(/^ledger_disk_stalled 1/m));
}

async function release(): Promise<void> {
  rmSync(marker('hung'));
  await writes;
}

async function restart(): Promise<void> {
  await cluster.stop(0);
  await cluster.restart(0);
}

failureTable('a node with a faulty disk', {
  async start() {
    process.env['NODE_OPTIONS'] = `${nodeOptions} --require "${join(__dirname, '../../support/faulty-disk.cjs')}"`;
    cluster = await ClusterProcess.start({ nodes: 1, flags: ['--segment-bytes', '1MiB'] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.produce(RECORD);
    await fillLog(client, 3);
    await client.takeSnapshot();
    return cluster;
  },
  async stop() {
    process.env['NODE_OPTIONS'] = nodeOptions;
    await client?.close();
    await cluster?.close();
  },
  async checkAnswers(mayRefuse) {
    expect([RECORD, 'refused']).toContain(await (mayRefuse ? firstRecord(500).catch(() => 'refused') : firstRecord()));
  },
  rows: [
    {
      failure: 'the disk is almost full',
      inject: () => writeFileSync(marker('free'), String(20 * 2 ** 20)),
      reported: { cause: 'disk_low', alert: 'LedgerResourcesAreLow' },
      repair: () => rmSync(marker('free')),
    },
    {
      failure: 'the disk is full',
      inject: () => writeFileSync(marker('free'), '0'),
      reported: { cause: 'disk_full', alert: 'LedgerDiskFull' },
      repair: () => rmSync(marker('free')),
    },
    {
      failure: 'the disk of the only replica hangs',
      inject: hang,
      reported: { cause: 'node_not_ready', message: /stalled/, alert: 'LedgerReplicaIsUnhealthy' },
      repair: release,
    },
    {
      failure: 'the disk hangs repeatedly',
      // Only a sync that has finished counts towards the latency.
      inject: () => hang().then(release).then(hang),
      reported: { cause: 'disk_stalled', alert: 'LedgerDiskIsSlow' },
      repair: release,
    },
    {
      failure: 'a record changes on the disk',
      async inject() {
        // The restart empties the cache.
        await restart();
        overwriteInLog(RECORD, RECORD.toUpperCase());
        await eventually(async () => {
          await expect(firstRecord(1_000)).rejects.toThrow();
          expect(await cluster.node(0).metrics()).toMatch(/^ledger_log_damage_total\S* [1-9]/m);
        });
      },
      reported: { cause: 'log_damaged', alert: 'LedgerLogDamaged' },
      async repair() {
        overwriteInLog(RECORD.toUpperCase(), RECORD);
        await restart();
      },
    },
  ],
});
