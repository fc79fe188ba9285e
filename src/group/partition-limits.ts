/** The sizes that no partition can exceed, however much memory it has; see docs/internals/assertions.md. */
import type { TableSizes } from '../ledger/tables/table-sizes';

export interface PartitionSizes extends TableSizes {
  /** The files of rows on the disk. */
  readonly runs: number;
}

export interface PartitionLimit {
  /** Identifies the limit in the notices between nodes. */
  readonly code: number;
  readonly size: keyof PartitionSizes;
  readonly unit: string;
  /** From this size on, new accounts, holds and other lasting state are refused. */
  readonly full: number;
  /** From this size on, new payments are refused too. */
  readonly exhausted: number;
  /** From this size on, so are refunds, captures and voids. The rest is left for retries and for holds that expire. */
  readonly final: number;
  readonly advice: string;
}

export interface ReachedLimit {
  readonly limit: PartitionLimit;
  readonly isExhausted: boolean;
  /** See MemoryShortage. */
  readonly isFinal: boolean;
}

/** More partitions are no remedy for a long history, because an order that crosses them takes more rows in each. */
const NEW_CLUSTER_ADVICE = 'Carry the balances over to a new cluster; see docs/limits.md#size-of-a-partition.';
const REPARTITION_ADVICE = 'Spread the accounts over more partitions with "ledger-node repartition".';

/** From 2^45 on, the numbers belong to the transfers that the coordinator decides; see FIRST_DECIDED_START. */
export const OFFSET_LIMIT: PartitionLimit = {
  code: 5,
  size: 'offsets',
  unit: 'records',
  full: 32e12,
  exhausted: 32e12,
  final: 34e12,
  advice: NEW_CLUSTER_ADVICE,
};

/** Code 1 is reserved, because earlier releases send it for a limit of 4 billion rows. */
export const PARTITION_LIMITS: readonly PartitionLimit[] = [
  // Row numbers have 48 bits.
  { code: 7, size: 'rows', unit: 'rows', full: 250e12, exhausted: 250e12, final: 270e12, advice: NEW_CLUSTER_ADVICE },
  // References into the arena address 32 GiB.
  {
    code: 2,
    size: 'textBytes',
    unit: 'bytes of names, metadata and labels of accounts',
    full: 30e9,
    exhausted: 32e9,
    final: 33e9,
    advice: REPARTITION_ADVICE,
  },
  // A Map has 2^24 slots, and deleted entries can take up half of them.
  {
    code: 3,
    size: 'crossHolds',
    unit: 'open cross-partition holds',
    full: 8e6,
    exhausted: 8.2e6,
    final: 8.3e6,
    advice: 'Post or void holds that are no longer needed.',
  },
  // The state hash and the indexes number the rows in memory with 31 bits.
  {
    code: 4,
    size: 'tableRows',
    unit: 'accounts, holds, limits or transfers in memory',
    full: 2e9,
    exhausted: 2.1e9,
    final: 2.12e9,
    advice: REPARTITION_ADVICE,
  },
  OFFSET_LIMIT,
  // All runs share one folder, and each takes 48 bytes of memory.
  { code: 6, size: 'runs', unit: 'files of rows', full: 2e6, exhausted: 2e6, final: 2.2e6, advice: NEW_CLUSTER_ADVICE },
];

export interface SizedPartition {
  readonly sizes: PartitionSizes;
}

/** Returns the limit that refuses the most, if one of these partitions has reached any. */
export function reachedLimit(partitions: readonly SizedPartition[]): ReachedLimit | undefined {
  for (const level of ['final', 'exhausted', 'full'] as const) {
    for (const { sizes } of partitions) {
      const limit = PARTITION_LIMITS.find((one) => sizes[one.size] >= one[level]);
      if (limit) return { limit, isExhausted: level !== 'full', isFinal: level === 'final' };
    }
  }
  return undefined;
}
