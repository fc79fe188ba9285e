/** Derives ids for rows that have none. */
import { hash } from 'node:crypto';
import { formatUuid } from '../../../ledger/commands/identifiers';

/** Returns a version 8 UUID (RFC 9562, section 5.8) made from the SHA-256 hash of the text. */
export function hashedId(text: string): string {
  const bytes = hash('sha256', text, 'buffer').subarray(0, 16);
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x80;
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
  return formatUuid(bytes);
}

/**
 * Derives an id from the line number. The row's content is deliberately not part of the id. If a row is edited after it
 * was imported, the row is therefore refused instead of being paid again.
 */
export function lineId(namespace: string, line: number): string {
  return hashedId(`${namespace}\n${line}`);
}
