/**
 * Maps accounts to the partitions of a ledger, and converts between local and global handles. A global handle is the
 * account's local handle, with the partition number in bits 32 to 37. So global handles are safe integers and unique in
 * the cluster, and in partition 0 they equal the local handles.
 */
import { partitionOfKey, partitionOfRange } from './key-partition';

/** Size of each partition's range of global handles. */
const HANDLES_PER_PARTITION = 0x1_0000_0000;
/** Name prefix of the in-transit accounts, through which money passes from one partition to another. */
export const IN_TRANSIT_PREFIX = 'in-transit:';
const IN_TRANSIT_NAME_PATTERN = /^in-transit:(\d{1,4}):/;

/** The rule that maps account names to partitions. It is fixed when a cluster is created. */
export interface Placement {
  readonly partitions: number;
  /** Whether only the placement key of a name is hashed. */
  readonly hasKeys: boolean;
  /**
   * Whether partition 0 is kept free of accounts. Unlike the other partitions, partition 0 is replicated on every node.
   */
  readonly skipsFirst?: boolean;
  /** Whether ids are placed with the accounts; see ledger/commands/id-placement.ts. It implies `hasKeys`. */
  readonly placesIds?: boolean;
}

export const SINGLE_PARTITION: Placement = { partitions: 1, hasKeys: false };

/**
 * Returns the part of an account's name that selects its partition in a cluster with `--placement-keys`: the text
 * between the first `{` and the next `}`. If there is no such text, it returns the whole name.
 *
 * @example
 * const partition = partitionOfKey(placementKeyOf('{shop-7}:cash'), 4);
 */
export function placementKeyOf(name: string): string {
  const openBraceAt = name.indexOf('{');
  const closeBraceAt = openBraceAt < 0 ? -1 : name.indexOf('}', openBraceAt);
  return closeBraceAt > openBraceAt + 1 ? name.slice(openBraceAt + 1, closeBraceAt) : name;
}

/**
 * Returns the number of the partition that holds an account.
 * @param name a normalized account name
 */
export function partitionOfAccount(name: string, { partitions: count, hasKeys, skipsFirst }: Placement): number {
  if (count === 1) return 0;
  const transitPartition = name.startsWith(IN_TRANSIT_PREFIX)
    ? Number(IN_TRANSIT_NAME_PATTERN.exec(name)?.[1] ?? count)
    : count;
  if (transitPartition < count) return transitPartition;
  const firstPartition = skipsFirst ? 1 : 0;
  return firstPartition + partitionOfKey(hasKeys ? placementKeyOf(name) : name, count - firstPartition);
}

/** Like `partitionOfAccount`, for a name that is encoded in `bytes`. Returns -1 if the name is reserved. */
export function partitionOfEncodedName(bytes: Buffer, start: number, end: number, placement: Placement): number {
  if (placement.hasKeys || bytes[start] === IN_TRANSIT_PREFIX.charCodeAt(0)) {
    const name = bytes.toString('utf8', start, end);
    return isReservedName(name) ? -1 : partitionOfAccount(name, placement);
  }
  const firstPartition = placement.skipsFirst ? 1 : 0;
  return firstPartition + partitionOfRange(bytes, start, end, placement.partitions - firstPartition);
}

export function isReservedName(name: string): boolean {
  return name.startsWith(IN_TRANSIT_PREFIX);
}

export function partitionOfHandle(handle: number): number {
  return Math.floor(handle / HANDLES_PER_PARTITION);
}

/** Converts a global handle to the handle within the account's partition. */
export function localHandle(handle: number): number {
  return handle % HANDLES_PER_PARTITION;
}

/** Converts a partition-local handle to a global one. Handle 0, which means no account, stays 0. */
export function globalHandle(partition: number, local: number): number {
  return local === 0 ? 0 : partition * HANDLES_PER_PARTITION + local;
}
