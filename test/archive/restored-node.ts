import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Archive } from '../../src/archive/archive';
import { planRestore } from '../../src/archive/restore-source';
import { freePorts } from '../../src/bench/free-ports';
import { type NodeProcess } from '../../src/bench/node-process';
import { type CredentialOptions, LedgerClient } from '../../src/client';
import { runOffline } from '../offline/run-offline';
import { auditAndClose } from '../support/final-audit';
import { NodeInProcess } from '../support/node-in-process';
import { eventually } from '../support/until';

export const TIMEOUT_MS = 180_000;
/** With these flags, a node drops its log after a few MiB. */
export const SHORT_RETENTION = ['--segment-bytes', '1MiB', '--snapshot-bytes', '1MiB', '--retention-bytes', '1MiB'];

export interface RestoreSummary {
  readonly clusterId: string;
  readonly groups: readonly { group: number; snapshotIndex: number; nextOffset: number; recordsLeftOut: number }[];
}

/** Runs `ledger-node restore` into `folder/name`, and expects it to succeed. */
export async function restoreInto(folder: string, name: string, flags: readonly string[]): Promise<RestoreSummary> {
  const ended = await runOffline([
    'restore',
    '--data-dir',
    join(folder, name),
    '--node-name',
    name,
    '--json',
    ...flags,
  ]);
  expect(ended).toMatchObject({ code: 0, stderr: '' });
  return JSON.parse(ended.stdout) as RestoreSummary;
}

/** Runs the node of `folder/name` for the duration of `work`. */
export async function withNode(
  folder: string,
  name: string,
  flags: readonly string[],
  work: (client: LedgerClient<'return'>, node: NodeProcess) => Promise<void>,
  credentials: CredentialOptions = {},
): Promise<void> {
  const [rpc = '', gossip = '', http = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const node = new NodeInProcess(name, { rpc, gossip, http }, folder, flags, { first: [], again: [] });
  node.start();
  try {
    await node.untilReady(TIMEOUT_MS);
    const client = await LedgerClient.connect({
      ...credentials,
      addresses: [rpc],
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    await work(client, node).finally(() => client.close());
  } catch (error) {
    // The cause comes first, because a long report may be truncated.
    throw new Error(`${String(error).slice(0, 1_000)}\nThe log of ${name}:\n${node.log(3_000)}`, { cause: error });
  } finally {
    await auditAndClose([node], () => node.stop());
  }
}

/** Adds about this many MiB to the log of partition 0. */
export async function fillLog(client: LedgerClient<'return'>, mebibytes: number): Promise<void> {
  for (let i = 0; i < 4 * mebibytes; i++) await client.produce(Buffer.alloc(256 << 10, i));
}

/** Returns the first entry of partition 0 that each node still has on its disk. */
export async function firstIndexes(client: LedgerClient<'return'>): Promise<number[]> {
  return (await client.status()).map(({ status }) => status?.groups[0]?.firstIndex ?? 0);
}

/** Takes a snapshot on a cluster of one node, and waits until a restore of partition 0 would start from it. */
export async function archiveSnapshot(client: LedgerClient<'return'>, archive: Archive): Promise<void> {
  const offset = await client.produce('something new for the snapshot');
  await client.takeSnapshot();
  await eventually(
    'the snapshot in the archive',
    async () => {
      await setTimeout(200);
      return (await planRestore(archive, client.clusterId, undefined))[0].snapshot!.last.nextOffset > offset;
    },
    TIMEOUT_MS,
  );
}
