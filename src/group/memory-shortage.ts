import { NodeError } from '../errors/node-error';
import { type PartitionLimit } from './partition-limits';

/** Why a node refuses the requests that would add to its memory; see docs/recovery.md#memory-full. */
export interface MemoryShortage {
  /** The name of the node whose memory is full, which may be another one. */
  readonly node: string;
  /** Whether there is no room even for the few bytes that a payment leaves in memory. */
  readonly isExhausted: boolean;
  /** Whether the reserve is used up too, which refunds, captures and voids may take when new payments are refused. */
  readonly isFinal?: boolean;
  /** Set if a partition has reached a fixed limit, so that more memory would not help. */
  readonly limit?: PartitionLimit;
}

/** Returns undefined while there is enough memory. */
export type FindShortage = () => MemoryShortage | undefined;

/** @param what the refused things, such as `new accounts` */
export function memoryFullText({ node, limit }: MemoryShortage, what: string): string {
  if (limit)
    return `A partition on node "${node}" has reached its limit of ${limit.full} ${limit.unit}, so ${what} are refused. Nothing was done. ${limit.advice}`;
  return `The memory of node "${node}" is nearly full, so ${what} are refused. Nothing was done. An operator must give the node more memory.`;
}

export function memoryFullError(shortage: MemoryShortage, what: string): NodeError {
  return new NodeError('MEMORY_FULL', memoryFullText(shortage, what), { retryAfterMs: 1_000 });
}
