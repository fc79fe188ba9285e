/** Ids for rows that have none. */
import { hash } from 'node:crypto';
import { formatUuid } from '../../../ledger/commands/identifiers';

/** A UUID of version 8 (RFC 9562, 5.8) out of the SHA-256 of a text. */
export function hashedId(text: string): string {
  const bytes = hash('sha256', text, 'buffer').subarray(0, 16);
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x80;
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
  return formatUuid(bytes);
}

/** The content is not in this id, so a row that was done and is then changed in the file is refused, not paid again. */
export function lineId(namespace: string, line: number): string {
  return hashedId(`${namespace}\n${line}`);
}
