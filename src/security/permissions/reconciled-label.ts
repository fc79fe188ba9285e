import { createHash } from 'node:crypto';

const LABEL_PREFIX = 'reconciled:';
const DAYS_PREFIX = 'reconciled-on:';
const MAX_LABEL_KEY_BYTES = 64;

/**
 * Marks a transfer whose date is far from the date of its statement line, or that is not completely matched. Other
 * reconciled transfers are read only near the statement's dates, so a later run would miss it and book its line.
 */
export const DISTANT_LABEL = { key: LABEL_PREFIX, value: 'distant date' } as const;

/**
 * Returns the label key that marks a transfer as reconciled. The key includes the account, because a transfer between
 * two bank accounts is on both statements.
 */
export function reconciledLabel(account: string): string {
  return keyOf(LABEL_PREFIX, account);
}

/** Returns the key of the label with the bank's dates. They identify the lines in an export that has other ids. */
export function bankDaysLabel(account: string): string {
  return keyOf(DAYS_PREFIX, account);
}

export function isMatchLabel(key: string): boolean {
  return key.startsWith(LABEL_PREFIX) || key.startsWith(DAYS_PREFIX);
}

function keyOf(prefix: string, account: string): string {
  if (Buffer.byteLength(prefix + account) <= MAX_LABEL_KEY_BYTES) return prefix + account;
  return prefix + createHash('sha256').update(account).digest('hex').slice(0, 32);
}

/**
 * Returns the suffix that follows the statement line's id in a transfer's label. A post or reversal inherits the labels
 * of the transfer that it refers to. The suffix therefore contains the id of the post or reversal, to distinguish its
 * own label from an inherited label.
 */
export function labelSuffix({ id, refersTo }: { readonly id: string; readonly refersTo?: string }): string {
  return refersTo === undefined ? '' : ` for ${id}`;
}
