/**
 * Gives a retry the derived ids of its first attempt. The last byte of such an id is either a part of the hash or a
 * partition (see derived-id.ts), so it can differ after `repartition` or an import, and between versions of a client.
 * The id of the transaction keeps such a retry from moving money, but the rules would take it for another request.
 */
import { type Command } from '../../ledger/commands/commands';
import { derivedId, idDeriver } from '../../ledger/commands/derived-id';
import { HOME_PARTITION_BYTE_AT } from '../../ledger/commands/id-placement';
import { type TransferId, normaliseId } from '../../ledger/commands/identifiers';
import { payersOf } from '../../ledger/splits/split';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type PartitionSet } from '../partition-set';
import { partitionOfRef } from '../routing';

/**
 * Replaces the derived ids of a request that is stored with other ones. Otherwise it returns the same list. Call this
 * in a lookup.
 */
export function withStoredIds(request: readonly Command[], partitions: PartitionSet): readonly Command[] {
  const transaction = transactionOf(request[0]);
  if (!transaction) return request;
  const derive = idDeriver(transaction);
  const plainIds = request.map((command, index) => {
    const id = derive(index);
    return isVariant(idOf(command), id) ? id : undefined;
  });
  const storedId = plainIds.some(Boolean)
    ? (firstDeriver(transaction, plainIds, partitions) ?? (hasLooseLeg(request[0], partitions) ? derive : undefined))
    : undefined;
  const adopted = request.map((command, index) => {
    const id = plainIds[index] && storedId?.(index);
    return id && lastByteOf(id) !== lastByteOf(idOf(command)) ? ({ ...command, id } as Command) : command;
  });
  return adopted.some((command, index) => command !== request[index]) ? adopted : request;
}

/**
 * Returns how the first attempt has derived its ids, or undefined if there was none.
 * @param plainIds for each command with a derived id, the variant without a partition
 */
function firstDeriver(
  transaction: TransferId,
  plainIds: readonly (TransferId | undefined)[],
  partitions: PartitionSet,
): ((index: number) => TransferId) | undefined {
  // The combined view would refuse an id that an old release has used twice.
  const parts =
    partitions.placesIds && partitions.hasOnlyClaimedIds
      ? [partitions.wholeReader.transactionById(transaction, NO_PARTS) ?? []].flat()
      : partitions.all.flatMap(
          (partition) => partitions.reader(partition).transactionById(transaction, NO_PARTS) ?? [],
        );
  if (parts.length === 0) {
    const isUsed = (id: TransferId | undefined): boolean =>
      id !== undefined && partitions.combinedReader.partitionsWith(id).length > 0;
    return partitions.placesIds && !partitions.hasOnlyClaimedIds && plainIds.some(isUsed)
      ? idDeriver(transaction)
      : undefined;
  }
  for (const { index, transfer } of parts.flatMap(({ members }) => members)) {
    const [id, plain] = [normaliseId(transfer.id), plainIds[index]];
    if (isPlacedVariant(id, plain)) return idDeriver(transaction, lastByteOf(id));
  }
  return idDeriver(transaction);
}

/**
 * Whether a request's first transfer is stored under the id that it gets without placement. An import, and `repartition`
 * in older releases, can store the transfers of a request without the id of their transaction. Only its payer's
 * partition can have stored the transfer, so a local request reads no other. Call this in a lookup.
 */
export function hasLooseLeg(first: Command | undefined, partitions: PartitionSet): boolean {
  const transaction = transactionOf(first);
  if (!first || !transaction) return false;
  const [id, plain] = [idOf(first), derivedId(transaction, 0)];
  if (!isPlacedVariant(id, plain)) return false;
  return partitionsOfPayers(first, partitions).some(
    (partition) => partition < partitions.count && partitions.reader(partition).inFlight.isUsed(plain, false),
  );
}

function partitionsOfPayers(command: Command, { combinedReader: reader }: PartitionSet): readonly number[] {
  if (command.kind === 'split' && command.request)
    return [...new Set(payersOf(command.request.order).map((name) => reader.partitionOf(name)))];
  if (command.kind !== 'transfer' && command.kind !== 'refer') return [];
  if (command.debit) return [partitionOfRef(command.debit, reader.placement)];
  if (command.kind !== 'refer') return [];
  return reader.partitionsWith(command.to).map((partition) => {
    const payee = command.action === 'reverse' && reader.transferIn(partition, command.to)?.creditAccount;
    return payee ? reader.partitionOf(payee) : partition;
  });
}

function transactionOf(command: Command | undefined): TransferId | undefined {
  if (command?.kind === 'split') return command.request?.id;
  return command?.kind === 'transfer' || command?.kind === 'refer' ? command.group?.id : undefined;
}

function idOf(command: Command | undefined): TransferId | undefined {
  return command?.kind === 'split' || command?.kind === 'transfer' || command?.kind === 'refer'
    ? command.id
    : undefined;
}

/** Whether an id is the derived id `plain` with a partition in place of its last byte. */
export function isPlacedVariant(id: TransferId | undefined, plain: TransferId | undefined): boolean {
  return isVariant(id, plain) && lastByteOf(id) !== lastByteOf(plain);
}

/** Whether two ids are UUIDs that differ at most in their last byte. */
function isVariant(a: TransferId | undefined, b: TransferId | undefined): boolean {
  const end = HOME_PARTITION_BYTE_AT;
  return a?.kind === 'uuid' && b?.kind === 'uuid' && a.bytes.compare(b.bytes, 0, end, 0, end) === 0;
}

function lastByteOf(id: TransferId | undefined): number | undefined {
  return id?.kind === 'uuid' ? id.bytes[HOME_PARTITION_BYTE_AT] : undefined;
}
