import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import clusterProcess from '../../dist/bench/cluster-process.js';
import { LedgerClient } from '../../dist/client/index.js';
import { onInterrupt } from './program.mjs';

const COMMAND = fileURLToPath(new URL('../../dist/cli/ledger.js', import.meta.url));
const TIMEOUT_MS = 120_000;

/**
 * Starts three nodes with the ledger EUR and its chart of accounts.
 * @param {{ partitions: string, chart: URL, database?: string }} options
 */
export async function startCluster({ partitions, chart, database }) {
  const flags = ['--partitions', partitions, '--placement-keys'];
  const cluster = await clusterProcess.ClusterProcess.start({ nodes: 3, flags, database });
  onInterrupt(() => cluster.close());
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS });
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  const connection = ['--addr', cluster.addresses.join(), '--timeout', `${TIMEOUT_MS}ms`];
  await promisify(execFile)(process.execPath, [COMMAND, ...connection, 'chart', 'set', fileURLToPath(chart)]);
  return { cluster, client };
}

/** Resolves to the outcome of a write even if the ledger refuses it, so that an example can show the refusal. */
export function outcomeOf(write) {
  return write.catch((error) => {
    if (error.result === undefined) throw error;
    return error.outcome ?? error.outcomes[0];
  });
}

/** Sends a call twice. `describe` must give the same lines for both outcomes. */
export async function twice(job, describe) {
  const [first, second] = [await job(), await job()];
  if (describe(first).join() !== describe(second).join())
    throw new Error(`A call gave "${describe(first)}", but its repetition gave "${describe(second)}".`);
  return second;
}

/** Kills the leader while the job's first call is in flight, and restarts it after the job. */
export async function throughFailover(cluster, job) {
  const leader = await cluster.leader();
  const [outcome] = await Promise.all([job(), cluster.kill9(leader)]);
  await cluster.restart(leader);
  return outcome;
}
