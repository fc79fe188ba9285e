/** Derives ids for rows that have none. */
import { hash } from 'node:crypto';
import { DAY_MICROS } from '../../../text/calendar';
import { formatId, normaliseId } from '../../../ledger/commands/identifiers';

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

// Derives ids for statement rows. A row gets the same id in every export that contains it.

export interface RowContent {
  readonly account: string;
  /** The date and time as written in the file, in microseconds, ignoring `--time-zone`. */
  readonly localTime: number;
  /** Signed amount without trailing zeros. */
  readonly amount: string;
  readonly text: string;
}

/** Normalizes a description for comparison, because different exports wrap and pad the same text differently. */
export function comparableText(text: string): string {
  return text.normalize('NFKC').toLowerCase().replace(/\s+/g, '');
}

/** Returns a text that is equal for identical rows. */
export function contentKey({ account, localTime, amount, text }: RowContent): string {
  return JSON.stringify(['statement', account, localTime, amount, comparableText(text)]);
}

/** Whether a row's key has neither a time of day nor a reference, so that another payment can have the same key. */
export function isAmbiguousKey(key: string, description: string): boolean {
  const [, , localTime, , text] = JSON.parse(key) as [string, string, number, string, string];
  return localTime % DAY_MICROS === 0 && text === comparableText(description);
}

export function contentId(key: string, occurrence: number): string {
  return hashedId(`${key}\n${occurrence}`);
}

/**
 * Returns an account-specific id to use instead of a bank's id. This is needed if another account's statement has
 * already used the bank's id.
 */
export function scopedId(account: string, id: string): string {
  return hashedId(JSON.stringify(['account', account, id]));
}

export function openingId(account: string): string {
  return hashedId(JSON.stringify(['opening', account]));
}

// Derives the ids under which the ledger has the transactions of a journal.

export interface TransactionIds {
  readonly transaction: string;
  /** Returns the id of one transfer, if the transaction has several. */
  readonly transferAt: (index: number) => string;
}

export function transactionIdsOf(name: string, namespace: string | undefined): TransactionIds {
  // The spellings of a UUID are one transaction for the ledger, so they must give the same transfers.
  const id = normaliseId(name);
  const canonicalName = id ? formatId(id) : name;
  const fullName = namespace === undefined ? canonicalName : `${namespace}:${canonicalName}`;
  return {
    transaction: normaliseId(fullName) ? fullName : hashedId(fullName),
    transferAt: (index) => hashedId(`entries\n${fullName}\n${index}`),
  };
}

/** Returns the name of a transaction in a journal without ids. The first position of a day is 1. */
export function nameAt(day: string, position: number): string {
  return `${day}/${position}`;
}
