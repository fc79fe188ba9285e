/** Measures how long a restored node needs to fill an empty projection from an archive of many small objects. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Archive } from '../../src/archive/archive';
import { ArchivedLog } from '../../src/archive/archived-log';
import { ArchivedSnapshots } from '../../src/archive/archived-snapshots';
import { encodeEntry, encodeLogObjectStart } from '../../src/archive/log-object';
import { type NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { type LoadedCluster, TIMEOUT_MS, untilArchived, withCluster } from './loaded-cluster';

interface RefillOptions {
  readonly objects: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

export async function measureRefill(folder: string, { objects, signal, onStep }: RefillOptions): Promise<string[]> {
  const path = mkdtempSync(join(folder, 'refill-'));
  const archive = await Archive.open({ location: { kind: 'folder', path }, keyFile: undefined }, {});
  const flags = ['--archive-url', path, '--archive-interval', '1s'];
  return withCluster(1, flags, signal, async (loaded) => {
    const node = loaded.cluster.node(0);
    const log = new ArchivedLog(archive, loaded.workload.client.clusterId, 0);
    onStep(`refill: archiving ${objects} payments in one object each`);
    await archivePayments(loaded, log, objects, signal);
    await loaded.workload.client.close();
    await node.stop();
    const count = await divideObjects(log, signal);
    rmSync(node.dataDir, { recursive: true });
    await promisify(execFile)(process.execPath, [node.program, 'restore', '--from', path, '--data-dir', node.dataDir]);
    onStep('refill: filling the embedded Postgres');
    node.flags = flags;
    const { startMs, fillMs } = await timeRefill(node);
    const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
    return [
      `refill from ${count} objects: ${seconds(startMs + fillMs)}; the first rows came after ${seconds(startMs)}`,
    ];
  });
}

/** Ends with a snapshot, so that a restored node has none of the payments in its own log. */
async function archivePayments(
  { cluster, workload: { client } }: LoadedCluster,
  log: ArchivedLog,
  count: number,
  signal: AbortSignal,
): Promise<void> {
  await client.openAccounts(['payer', 'payee'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  for (let i = 0; i < count; i++) {
    signal.throwIfAborted();
    const { result } = await client.transfer({
      id: `p${i}`,
      debitAccount: 'payer',
      creditAccount: 'payee',
      amount: '1',
    });
    if (result !== 'ok') throw new Error(`A payment was refused with ${result}.`);
  }
  await untilArchived(cluster);
  await client.takeSnapshot();
  const { nextOffset } = await client.logRange();
  const isArchived = async (): Promise<boolean> =>
    (await new ArchivedSnapshots(log).newest())?.last.nextOffset === nextOffset;
  await cluster.node(0).until('the snapshot in the archive', TIMEOUT_MS, isArchived);
}

/** Gives each entry its own object, as if an interval had passed between the payments. Returns their number. */
async function divideObjects(log: ArchivedLog, signal: AbortSignal): Promise<number> {
  let count = 0;
  for await (const name of log.objects(0)) {
    const { entries } = await log.load(name);
    await log.archive.store.delete(log.keyOf(name));
    for (const { header, batch, runs } of entries) {
      signal.throwIfAborted();
      const { index, baseOffset, time } = header;
      const key = log.keyOf({
        firstIndex: index,
        lastIndex: index,
        nextOffset: baseOffset + header.count,
        lastTime: time,
      });
      const entry = { batch, runs: Array.from(runs, ([record, rows]) => ({ offset: baseOffset + record, rows })) };
      await log.archive.write(key, [...encodeLogObjectStart([]), ...encodeEntry(entry)]);
      count++;
    }
  }
  return count;
}

async function timeRefill(node: NodeProcess): Promise<Record<'startMs' | 'fillMs', number>> {
  const startedAt = performance.now();
  node.start();
  await node.untilReady(TIMEOUT_MS);
  const client = await LedgerClient.connect({
    addresses: [node.addresses.rpc],
    timeoutMs: TIMEOUT_MS,
    refusals: 'return',
  });
  let runningAt = Infinity;
  const isFilled = async (): Promise<boolean> => {
    const status = (await client.status())[0]?.status;
    if (status?.projection !== 'running') return false;
    runningAt = Math.min(runningAt, performance.now());
    return status.projectionLagRecords === 0;
  };
  await node.until('the projection', TIMEOUT_MS, isFilled).finally(() => client.close());
  return { startMs: runningAt - startedAt, fillMs: performance.now() - runningAt };
}
