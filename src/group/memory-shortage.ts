import { NodeError } from '../errors/node-error';

/** Why a node refuses the requests that would add to its memory; see docs/operations.md#memory. */
export interface MemoryShortage {
  /** The name of the node whose memory is full, which may be another one. */
  readonly node: string;
  /** Whether there is no room even for the few bytes that a payment leaves in memory. */
  readonly isExhausted: boolean;
  /** Set if a partition has reached `MAX_PARTITION_ROWS`, so that more memory would not help. */
  readonly isOutOfRows?: true;
}

/** Row numbers have 32 bits. The rest is left for requests in flight and for holds that expire. */
export const MAX_PARTITION_ROWS = 4_000_000_000;
export const ROWS_ADVICE = 'Spread the ledger over more partitions with "ledger-node repartition".';

/** Returns undefined while there is enough memory. */
export type FindShortage = () => MemoryShortage | undefined;

/** @param what the refused things, such as `new accounts` */
export function memoryFullText({ node, isOutOfRows }: MemoryShortage, what: string): string {
  if (isOutOfRows)
    return `A partition on node "${node}" has reached its limit of ${MAX_PARTITION_ROWS} rows, so ${what} are refused. Nothing was done. ${ROWS_ADVICE}`;
  return `The memory of node "${node}" is nearly full, so ${what} are refused. Nothing was done. An operator must give the node more memory.`;
}

export function memoryFullError(shortage: MemoryShortage, what: string): NodeError {
  return new NodeError('MEMORY_FULL', memoryFullText(shortage, what), { retryAfterMs: 1_000 });
}
