import { hash } from 'node:crypto';
import { timeOfIdMs } from './id-time';
import { formatId, type TransferId } from './identifiers';

/**
 * Derives the id of a transfer from the SHA-256 of its transaction's id, a line feed and `part`, which is usually its
 * index. If the transaction's id contains a timestamp, the result is a version 7 UUID with the same timestamp, which
 * clusters with --dedup-age need. Otherwise it is a version 8 UUID (RFC 9562, 5.7 and 5.8).
 */
export function derivedId(transaction: TransferId, part: number | string): TransferId {
  const bytes = Buffer.from(hash('sha256', `${formatId(transaction)}\n${part}`, 'hex').slice(0, 32), 'hex');
  const timeMs = timeOfIdMs(transaction);
  if (timeMs !== undefined) bytes.writeUIntBE(timeMs, 0, 6);
  bytes[6] = (bytes.readUInt8(6) & 0x0f) | (timeMs === undefined ? 0x80 : 0x70);
  bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80;
  return { kind: 'uuid', bytes };
}
