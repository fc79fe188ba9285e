/** Derives ids for rows that have none. */
import { hash } from 'node:crypto';

/** Returns a version 8 UUID (RFC 9562, section 5.8) made from the SHA-256 hash of the text. */
export function hashedId(text: string): string {
  // Allocating a buffer for the digest would take longer than the hash.
  const hex = hash('sha256', text);
  const variant = '89ab'[parseInt(hex[16]!, 16) & 3]!;
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/**
 * Derives an id from the line number. The row's content is deliberately not part of the id. If a row is edited after it
 * was imported, the row is therefore refused instead of being paid again.
 */
export function lineId(namespace: string, line: number): string {
  return hashedId(`${namespace}\n${line}`);
}
