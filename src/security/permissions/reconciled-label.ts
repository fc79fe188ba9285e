import { createHash } from 'node:crypto';

export const LABEL_PREFIX = 'reconciled:';
const MAX_LABEL_KEY_BYTES = 64;

/**
 * Marks a transfer whose date is far from the date of its statement line. A reconciliation reads only the transfers
 * near the statement's dates. Without this label, a later reconciliation would miss the match and book the line again.
 */
export const DISTANT_LABEL = { key: LABEL_PREFIX, value: 'distant date' } as const;

/**
 * Returns the label key that marks a transfer as reconciled. The key includes the account, because a transfer between
 * two bank accounts is on both statements.
 */
export function reconciledLabel(account: string): string {
  const key = LABEL_PREFIX + account;
  if (Buffer.byteLength(key) <= MAX_LABEL_KEY_BYTES) return key;
  return LABEL_PREFIX + createHash('sha256').update(account).digest('hex').slice(0, 32);
}

/**
 * Returns the suffix that follows the statement line's id in a transfer's label. A post or reversal inherits the labels
 * of the transfer that it refers to. The suffix therefore contains the id of the post or reversal, to distinguish its
 * own label from an inherited label.
 */
export function labelSuffix({ id, refersTo }: { readonly id: string; readonly refersTo?: string }): string {
  return refersTo === undefined ? '' : ` for ${id}`;
}
