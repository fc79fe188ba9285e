/** The sizes that no partition can exceed, however much memory it has; see docs/internals/assertions.md. */
import type { TableSizes } from '../ledger/tables/table-sizes';

export interface PartitionLimit {
  /** Identifies the limit in the notices between nodes. */
  readonly code: number;
  readonly size: keyof TableSizes;
  readonly unit: string;
  /** From this size on, new accounts, holds and other lasting state are refused. */
  readonly full: number;
  /** From this size on, payments are refused too. The rest is left for requests in flight and for holds that expire. */
  readonly exhausted: number;
}

export interface ReachedLimit {
  readonly limit: PartitionLimit;
  readonly isExhausted: boolean;
}

export const PARTITION_LIMITS: readonly PartitionLimit[] = [
  // Row numbers have 32 bits.
  { code: 1, size: 'rows', unit: 'rows', full: 4e9, exhausted: 4e9 },
  // References into the arena address 32 GiB.
  { code: 2, size: 'textBytes', unit: 'bytes of names, metadata and labels of accounts', full: 30e9, exhausted: 32e9 },
  // A Map has 2^24 slots, and deleted entries can take up half of them.
  { code: 3, size: 'crossHolds', unit: 'open cross-partition holds', full: 8e6, exhausted: 8.2e6 },
  // The state hash computes row numbers as signed 32-bit integers.
  { code: 4, size: 'tableRows', unit: 'accounts, holds or limits in memory', full: 2e9, exhausted: 2.1e9 },
];

export const REPARTITION_ADVICE = 'Spread the ledger over more partitions with "ledger-node repartition".';

/** Returns the limit that refuses the most, if one of these partitions has reached any. */
export function reachedLimit(partitions: readonly TableSizes[]): ReachedLimit | undefined {
  for (const level of ['exhausted', 'full'] as const) {
    const limit = PARTITION_LIMITS.find((one) => partitions.some((sizes) => sizes[one.size] >= one[level]));
    if (limit) return { limit, isExhausted: level === 'exhausted' };
  }
  return undefined;
}
