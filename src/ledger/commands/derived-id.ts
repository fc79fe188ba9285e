import { hash } from 'node:crypto';
import { timeOfIdMs } from './id-time';
import { formatId, type TransferId } from './identifiers';

const UUID_BYTES = 16;
const TIME_BYTES = 6;

/**
 * Returns a function that derives the id of a transfer from the SHA-256 of its transaction's id, a line feed and `part`,
 * which is usually its index. If the transaction's id contains a timestamp, the result is a version 7 UUID with the same
 * timestamp, which clusters with --dedup-age need. Otherwise it is a version 8 UUID (RFC 9562, 5.7 and 5.8).
 */
export function idDeriver(transaction: TransferId): (part: number | string) => Extract<TransferId, { kind: 'uuid' }> {
  const prefix = `${formatId(transaction)}\n`;
  const timeMs = timeOfIdMs(transaction);
  return (part) => {
    // Get the digest as a string with one character per byte, which is much cheaper to create than a Buffer.
    const digest = hash('sha256', `${prefix}${part}`, 'binary');
    const bytes = Buffer.allocUnsafe(UUID_BYTES);
    for (let i = 0; i < UUID_BYTES; i++) bytes[i] = digest.charCodeAt(i);
    if (timeMs !== undefined) bytes.writeUIntBE(timeMs, 0, TIME_BYTES);
    bytes[6] = (digest.charCodeAt(6) & 0x0f) | (timeMs === undefined ? 0x80 : 0x70);
    bytes[8] = (digest.charCodeAt(8) & 0x3f) | 0x80;
    return { kind: 'uuid', bytes };
  };
}

/** Derives a single id; see `idDeriver`. */
export function derivedId(transaction: TransferId, part: number | string): TransferId {
  return idDeriver(transaction)(part);
}
