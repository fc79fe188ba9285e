/**
 * Generates transfer ids that belong to the payer's partition. On a ledger with several partitions, every id belongs to
 * one partition. An id that belongs to a partition other than the payer's must first be claimed from that partition, at
 * the cost of one more commit.
 */
import { likelyPartition } from '../../ledger/commands/id-placement';
import { partitionOfHandle, type Placement } from '../../placement/account-placement';
import { type TransferInput } from '../types';
import { uuidV7, uuidV7EndingIn } from './uuid-v7';

/**
 * Returns a new UUIDv7 for a transfer whose payer is in this partition of the ledger. Its last byte is the partition.
 *
 * @example
 * const id = uuidForPartition(partitionOfKey('Alice', 4));
 */
export function uuidForPartition(partition: number): string {
  if (!Number.isInteger(partition) || partition < 0 || partition > 0xff) {
    throw new RangeError(`A partition is an integer from 0 to 255, but it is ${partition}.`);
  }
  return uuidV7EndingIn(partition);
}

/** Returns a new id for a transfer whose payer has this handle. The handle has not been validated yet. */
export function uuidForHandle(handle: unknown): string {
  const partition = partitionOfHandle(Number(handle));
  return partition >= 0 && partition <= 0xff ? uuidForPartition(partition) : uuidV7();
}

/** Returns a new id for a transfer that has not been validated yet. */
export function newTransferId(transfer: TransferInput, placement: Placement): string {
  return newIdIn(placement.partitions <= 1 ? undefined : payerPartition(transfer, placement));
}

/** Returns a new id that belongs to the partition, if one is given. */
export function newIdIn(partition: number | undefined): string {
  return partition === undefined ? uuidV7() : uuidForPartition(partition);
}

/** Returns the payer's partition, or undefined if it is unknown. The transfer has not been validated yet. */
export function payerPartition(transfer: TransferInput, placement: Placement): number | undefined {
  return partitionOfParty(transfer.debitAccount, transfer.debitHandle, transfer, placement);
}

/** Like `payerPartition`, but for the payee. */
export function payeePartition(transfer: TransferInput, placement: Placement): number | undefined {
  return partitionOfParty(transfer.creditAccount, transfer.creditHandle, transfer, placement);
}

function partitionOfParty(
  payer: string | undefined,
  handle: unknown,
  { pendingId, reverses }: TransferInput,
  placement: Placement,
): number | undefined {
  return likelyPartition({ payer, payerHandle: Number(handle), reference: pendingId ?? reverses }, placement);
}
