/** Derives ids for rows that have none. */
import { hash } from 'node:crypto';
import { DAY_MICROS } from '../../../text/calendar';
import { formatId, normaliseId } from '../../../ledger/commands/identifiers';
import { UsageError } from '../../../errors/command-errors';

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

const HYPHEN = 0x2d;
const OPENING_BRACE = 0x7b;
const CLOSING_BRACE = 0x7d;
const CAPITAL_A = 0x41;
const CAPITAL_Z = 0x5a;
const INITIAL_SLOTS = 1 << 10;
/** Maximum number of texts. At this size, the table uses 384 MiB of memory. */
const MAX_TEXTS = 16_000_000;

/**
 * A hash table that maps strings to positive numbers. A string is identified by its 64-bit hash. The table stops adding
 * strings once it holds 16 million.
 */
export class SeenTexts {
  private high = new Uint32Array(INITIAL_SLOTS);
  private low = new Uint32Array(INITIAL_SLOTS);
  private lines = new Uint32Array(INITIAL_SLOTS);
  private size = 0;
  /** Hash of the most recently looked-up string. */
  private lastHigh = 0;
  private lastLow = 0;

  /** @param counted what the texts of `count` stand for */
  constructor(private readonly counted = 'rows without ids') {}

  /**
   * Records that a text was seen on a line.
   * @param isUuid whether to treat different spellings of a UUID as equal
   * @returns the line on which the text was first seen, or undefined if it is new
   */
  add(text: string, line: number, isUuid = false): number | undefined {
    const slot = this.find(text, isUuid);
    if (this.lines[slot] !== 0) return this.lines[slot];
    if (this.size < MAX_TEXTS) this.insert(slot, line);
    return undefined;
  }

  get(text: string): number | undefined {
    return this.lines[this.find(text, false)] || undefined;
  }

  /** Increments and returns the count of the text. Throws a UsageError if the table is full. */
  count(text: string): number {
    const slot = this.find(text, false);
    if (this.lines[slot] !== 0) return ++(this.lines[slot] as number);
    if (this.size >= MAX_TEXTS)
      throw new UsageError(`import: a file can have at most ${MAX_TEXTS} ${this.counted}; split the file`);
    this.insert(slot, 1);
    return 1;
  }

  private insert(slot: number, value: number): void {
    this.put(slot, this.lastHigh, this.lastLow, value);
    if (++this.size * 2 > this.lines.length) this.grow();
  }

  private find(text: string, isUuid: boolean): number {
    let high = 0x811c9dc5;
    let low = 0x9e3779b9;
    for (let i = 0; i < text.length; i++) {
      let codeUnit = text.charCodeAt(i);
      if (isUuid) {
        if (codeUnit === HYPHEN || codeUnit === OPENING_BRACE || codeUnit === CLOSING_BRACE) continue;
        if (codeUnit >= CAPITAL_A && codeUnit <= CAPITAL_Z) codeUnit |= 0x20;
      }
      high = Math.imul(high ^ codeUnit, 0x01000193);
      low = Math.imul(low ^ codeUnit, 0x85ebca6b);
      low ^= low >>> 13;
    }
    this.lastHigh = Math.imul(high ^ (high >>> 16), 0xc2b2ae35) >>> 0;
    this.lastLow = low >>> 0;
    return this.slotOf(this.lastHigh, this.lastLow);
  }

  private slotOf(high: number, low: number): number {
    const mask = this.lines.length - 1;
    let slot = (high ^ low) & mask;
    while (this.lines[slot] !== 0 && (this.high[slot] !== high || this.low[slot] !== low)) slot = (slot + 1) & mask;
    return slot;
  }

  private put(slot: number, high: number, low: number, line: number): void {
    this.high[slot] = high;
    this.low[slot] = low;
    this.lines[slot] = line;
  }

  private grow(): void {
    const { high, low, lines } = this;
    this.high = new Uint32Array(lines.length * 2);
    this.low = new Uint32Array(lines.length * 2);
    this.lines = new Uint32Array(lines.length * 2);
    for (let i = 0; i < lines.length; i++) {
      const [hashHigh, hashLow, line] = [high[i] ?? 0, low[i] ?? 0, lines[i] ?? 0];
      if (line !== 0) this.put(this.slotOf(hashHigh, hashLow), hashHigh, hashLow, line);
    }
  }
}
