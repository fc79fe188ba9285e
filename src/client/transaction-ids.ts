/**
 * Generates ids for those transfers of a transaction that have none. The ids are derived from the transaction's id, so
 * the transaction can be resent with only its own id, even after a restart.
 */
import { createHash } from 'node:crypto';
import { timeOfIdMs } from '../ledger/commands/id-time';
import { formatId, formatUuid, normaliseId } from '../ledger/commands/identifiers';
import { type TransferInput } from './types';

/** @param transaction the id of the transaction */
export function transferIdsOf(transaction: string, transfers: readonly TransferInput[]): string[] {
  return transfers.map(({ id }, i) => id ?? deriveTransferId(transaction, i));
}

/**
 * Derives a UUID from the SHA-256 of the transaction's id, a line feed and the transfer's index. If the transaction's
 * id contains a timestamp, the result is a version 7 UUID with the same timestamp, which clusters with --dedup-age
 * need. Otherwise it is a version 8 UUID (RFC 9562, 5.7 and 5.8).
 */
function deriveTransferId(transaction: string, index: number): string {
  // Different spellings of the same transaction id must produce the same transfer ids.
  const id = normaliseId(transaction);
  const canonical = id === undefined ? transaction : formatId(id);
  const bytes = createHash('sha256').update(`${canonical}\n${index}`).digest().subarray(0, 16);
  const timeMs = id === undefined ? undefined : timeOfIdMs(id);
  if (timeMs !== undefined) bytes.writeUIntBE(timeMs, 0, 6);
  bytes[6] = (bytes[6]! & 0x0f) | (timeMs === undefined ? 0x80 : 0x70);
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return formatUuid(bytes);
}
