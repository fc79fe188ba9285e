import { createHash } from 'node:crypto';

export const LABEL_PREFIX = 'reconciled:';
const MAX_LABEL_KEY_BYTES = 64;

/** A transfer between two bank accounts is on both statements, so the label names the account. */
export function reconciledLabel(account: string): string {
  const key = LABEL_PREFIX + account;
  if (Buffer.byteLength(key) <= MAX_LABEL_KEY_BYTES) return key;
  return LABEL_PREFIX + createHash('sha256').update(account).digest('hex').slice(0, 32);
}
