import { type TransferId } from '../ledger/commands/identifiers';
import { partitionOfKey } from '../placement/key-partition';

/** Index of the byte of a UUID that selects its home partition. */
export const HOME_PARTITION_BYTE_AT = 15;

/**
 * Returns the home of an id: the partition that owns the id until another partition claims it. For a UUID, the home is
 * the UUID's last byte modulo the number of partitions, so that a client can choose an id whose home is the payer's
 * partition.
 */
export function homeOfId(id: TransferId, count: number): number {
  return id.kind === 'uuid' ? (id.bytes[HOME_PARTITION_BYTE_AT] as number) % count : partitionOfKey(id.text, count);
}
