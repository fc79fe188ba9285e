/**
 * Maps ids to partitions. With `Placement.placesIds`, all ids of a request can belong to the partition of its accounts,
 * which then decides the request without any other partition.
 */
import { type Placement, partitionOfAccount, partitionOfHandle } from '../../placement/account-placement';
import { partitionOfKey } from '../../placement/key-partition';
import { type TransferId, normaliseId, normaliseName } from './identifiers';

/** Index of the byte of a UUID that selects its home partition. */
export const HOME_PARTITION_BYTE_AT = 15;

/**
 * Returns the home of an id: the partition that owns the id until another partition claims it. For a UUID, the home is
 * the UUID's last byte modulo the number of partitions, so that a client can choose an id whose home is the payer's
 * partition. The home of an id must never change within a cluster, or two partitions could use the id.
 */
export function homeOfId(id: TransferId, placement: Placement): number {
  if (id.kind === 'uuid') return (id.bytes[HOME_PARTITION_BYTE_AT] as number) % placement.partitions;
  return placement.placesIds ? partitionOfAccount(id.text, placement) : partitionOfKey(id.text, placement.partitions);
}

/** The fields of a request that suggest its partition. They have not been validated, and may be empty. */
export interface PartitionHints {
  readonly payer?: string | undefined;
  readonly payerHandle?: number | undefined;
  /** The id of the transfer or transaction that the request refers to. */
  readonly reference?: string | undefined;
}

/** Returns the payer's partition, or else, if ids are placed, that of the reference. A wrong guess only costs time. */
export function likelyPartition(
  { payer, payerHandle, reference }: PartitionHints,
  placement: Placement,
): number | undefined {
  if (placement.partitions === 1) return undefined;
  const name = payer && normaliseName(payer);
  if (name) return partitionOfAccount(name, placement);
  const partition = payerHandle ? partitionOfHandle(payerHandle) : -1;
  if (partition >= 0 && partition < placement.partitions) return partition;
  const id = placement.placesIds && reference && normaliseId(reference);
  return id ? homeOfId(id, placement) : undefined;
}
