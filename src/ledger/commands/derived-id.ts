import { hash } from 'node:crypto';
import { timeOfIdMs } from './id-time';
import { formatId, type TransferId, UUID_TEXT_LENGTH, writeUuidText } from './identifiers';
import { HOME_PARTITION_BYTE_AT } from './id-placement';

const UUID_BYTES = 16;
const TIME_BYTES = 6;
const DIGIT_ZERO = 0x30;
/** A reusable buffer for the most common hash input: the text of a UUID, a line feed and one digit. */
const scratchHashInput = Buffer.alloc(UUID_TEXT_LENGTH + 2, '\n');

/**
 * Returns a function that derives the ids of a transaction's transfers. Each id comes from the SHA-256 of the
 * transaction's id, a line feed and `part`. `part` is usually the transfer's index. If the transaction's id contains a
 * timestamp, the derived id is a version 7 UUID with the same timestamp, because clusters with --dedup-age need ids
 * with timestamps. Otherwise the derived id is a version 8 UUID (RFC 9562, 5.7 and 5.8).
 * @param home the partition that the ids are to belong to, which replaces their last byte. A ledger that places ids
 * uses the partition of the first payer
 */
export function idDeriver(transaction: TransferId, home?: number): (part: number | string) => TransferId {
  const timeMs = timeOfIdMs(transaction);
  return (part) => {
    const bytes = Buffer.allocUnsafe(UUID_BYTES);
    writeDerivedId(transaction, timeMs, part, bytes);
    if (home !== undefined) bytes[HOME_PARTITION_BYTE_AT] = home;
    return { kind: 'uuid', bytes };
  };
}

/**
 * Writes the 16 bytes of a derived id; see `idDeriver`.
 * @param timeMs the result of `timeOfIdMs(transaction)`
 */
function writeDerivedId(
  transaction: TransferId,
  timeMs: number | undefined,
  part: number | string,
  bytes: Buffer,
): void {
  // Get the digest as a string with one character per byte, which is much cheaper to create than a Buffer.
  const digest = hash('sha256', hashInputOf(transaction, part), 'binary');
  for (let i = 0; i < UUID_BYTES; i++) bytes[i] = digest.charCodeAt(i);
  if (timeMs !== undefined) bytes.writeUIntBE(timeMs, 0, TIME_BYTES);
  bytes[6] = (digest.charCodeAt(6) & 0x0f) | (timeMs === undefined ? 0x80 : 0x70);
  bytes[8] = (digest.charCodeAt(8) & 0x3f) | 0x80;
}

/** Returns the input to hash. The most common form of input is written as bytes, which avoids building a string. */
function hashInputOf(transaction: TransferId, part: number | string): Buffer | string {
  if (transaction.kind !== 'uuid' || typeof part !== 'number' || part > 9) return `${formatId(transaction)}\n${part}`;
  writeUuidText(transaction.bytes, scratchHashInput);
  scratchHashInput[UUID_TEXT_LENGTH + 1] = DIGIT_ZERO + part;
  return scratchHashInput;
}

/** Derives a single id; see `idDeriver`. */
export function derivedId(transaction: TransferId, part: number | string): TransferId {
  return idDeriver(transaction)(part);
}
