import { setTimeout as pause } from 'node:timers/promises';
import { type LedgerClient, type LedgerPartitionView } from '../client';
import { REPLICAS } from '../ledger/metadata/replication';

const POLL_INTERVAL_MS = 250;

/**
 * Waits until every partition except partition 0 is on three members and has a leader, and the nodes' partition counts
 * differ by at most one. Resolves to the list of partitions other than partition 0.
 * @param nodes the number of members that may hold partitions
 */
export async function waitForPlacement(
  client: LedgerClient<'return'>,
  nodes: number,
  timeoutMs: number,
): Promise<readonly LedgerPartitionView[]> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const [first, ...others] = (await client.partitions()).partitions;
    const isPlaced = ({ leader, moving, nodes: holders }: LedgerPartitionView): boolean =>
      leader !== '' &&
      !moving &&
      holders.length === Math.min(REPLICAS, nodes) &&
      holders.every((name) => first?.nodes.includes(name));
    const partitionCounts = (first?.nodes ?? []).map(
      (name) => others.filter((other) => other.nodes.includes(name)).length,
    );
    if (
      partitionCounts.length === nodes &&
      others.every(isPlaced) &&
      Math.max(...partitionCounts) - Math.min(...partitionCounts) <= 1
    )
      return others;
    if (performance.now() > deadline)
      throw new Error(
        `The partitions were not spread over ${nodes} nodes in ${timeoutMs} ms: ${JSON.stringify(others)}`,
      );
    await pause(POLL_INTERVAL_MS);
  }
}
