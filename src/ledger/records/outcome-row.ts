/**
 * The outcome of one record: 64 bytes, little-endian. Outcomes are stored next to the log, in record order.
 *
 * ```
 *  0 u8 result (ResultCode)   1 u8 hold number, bits 24-31   2 u16 flags
 *  4 u24 ledger number (0: unknown)   7 u8 hold number, bits 32-39
 *  8 u48 debit handle (0: no such account)    14 u16 for a leg of a split, the selector of its accounts
 * 16 u48 credit handle                        22 u16 bits 0-9: number of legs; bits 10-15: the condition that failed
 * 24 i64 offset of the record (of the original record for a retry); -1 if it has none
 * 32 u128 amount that was moved, held or released (see the flags), in minor units
 * 48 u56 time of the record's batch in µs (of the original record for a retry)   55 u8 hold number, bits 40-47
 * 56 u8 scale of the ledger  57 u24 hold number, bits 0-23 (a number of 0: none)
 * 60 u32 checksum of the row and the record's own offset, see writeOutcomeChecksums
 * ```
 * For OpenAccount, the credit handle is the account's handle. For CreateLedger, the ledger number is the new ledger's
 * number. A producer's record has a row of zeros.
 *
 * The flags say what happened to the amount:
 * - None of HOLDS, POSTS and RELEASES: the amount was moved.
 * - HOLDS: the amount was put on hold.
 * - POSTS: the amount was moved and the whole hold was released. With POSTS_PART, the hold had another amount.
 * - RELEASES: a void or an expiry released the whole hold, and nothing was moved.
 * - With KEEPS_HOLD, the hold stays open, and only the row's amount was added to it or taken from it.
 *
 * The row of a retry contains the original outcome, including its amount, although nothing was moved again. Skip such
 * rows when summing amounts.
 */
import { u128FromBytes } from '../commands/amounts';
import { invariant } from '../invariant';
import { ResultCode } from '../commands/result-codes';
import { highWord, joinSigned, joinWords, lowWord, wordsOf } from '../codecs/words';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';
import { type TransferId } from '../commands/identifiers';

export { OUTCOME_ROW_BYTES };
export const OUTCOME_ROW_WORDS = 16;
/** The bits of the ledger's word, and of the upper word of the time, that do not belong to the hold number. */
export const BESIDE_HOLD_MASK = 0xff_ffff;

export const OutcomeFlag = {
  /** The command is a retry of one that already succeeded or was refused, and this is the original outcome. */
  REPLAYED: 1,
  /** The transfer opened the debit account (auto_open). */
  OPENED_DEBIT: 2,
  OPENED_CREDIT: 4,
  /** Set together with REPLAYED if the original command was refused. */
  REFUSED_BEFORE: 8,
  /** The amount was put on hold. */
  HOLDS: 0x10,
  /** The amount was posted from a hold, and the whole hold was released. */
  POSTS: 0x20,
  /** Set together with POSTS if the hold was larger than the posted amount, or smaller than a forced post. */
  POSTS_PART: 0x40,
  /** The same bit for an opened grant: its minimum balance is zero instead of the default. */
  ZERO_MINIMUM: 0x40,
  /** A hold of this amount was released without moving any money. */
  RELEASES: 0x80,
  /**
   * Means that this row represents all transfers of its chunk. The flag is used only on disk, in the row of the chunk's
   * first transfer. See group/storage/derivable-outcomes.ts.
   */
  FOR_CHUNK: 0x100,
  /** The record changed a hold that stays open. */
  KEEPS_HOLD: 0x200,
  /** The transfer inherited labels from the transfer that it refers to. */
  INHERITS_LABELS: 0x400,
  /** No bit is free, so an updated account has two that no other row without a hold has together: its kept side is frozen. */
  KEPT_SIDE_FROZEN: 0x440,
  /** The record belongs to a split and became one of the split's legs; see splits/split.ts. */
  LEG: 0x800,
  /**
   * Set together with LEG if the record had no effect. The amount field then contains the amount that the leg
   * requested.
   */
  AMOUNT_IS_REQUESTED: 0x1000,
  /**
   * Set together with REFUSED_BEFORE if the original refusal was part of the same multi-payer transaction. Only rules
   * version 4 and later set this flag.
   */
  REFUSED_IN_TRANSACTION: 0x2000,
  /** The same bit in a successful row, from rules version 5 on: an update of an account or of labels changed nothing. */
  UNCHANGED: 0x2000,
  /**
   * Under rules version 4, the record has started one side of a cross-partition transfer that is not decided yet. Its
   * hold is temporary and its accounts may be provisional, so the history shows only the record that ends the side.
   */
  HIDDEN_STEP: 0x4000,
  /** Set in every row that was written. */
  ROW_IS_SET: 0x8000,
} as const;

/**
 * The first 32 bits of the most common row: a successful record that involves no hold, no new account and no retry.
 * Code that searches for other rows needs to read only this word of each row.
 */
export const FRESH_OK_WORD = ((OutcomeFlag.ROW_IS_SET << 16) | ResultCode.OK) >>> 0;

/** The effect of a record on a hold. `posted_part`: the posted amount differs from the hold's. */
export type HoldEffect = 'none' | 'held' | 'posted' | 'posted_part' | 'released';

export interface OutcomeRow {
  readonly result: ResultCode;
  readonly replayed: boolean;
  readonly refusedBefore: boolean;
  readonly openedDebit: boolean;
  readonly openedCredit: boolean;
  readonly ledgerNumber: number;
  readonly debitHandle: number;
  readonly creditHandle: number;
  readonly offset: number;
  /** The amount that was moved, held or released; see `effect`. */
  readonly amount: bigint;
  /** Equal to `amount` if the amount was moved, and 0 if it was held or released. */
  readonly amountMoved: bigint;
  readonly timestamp: number;
  readonly scale: number;
  readonly effect: HoldEffect;
  /** Number of the hold that was created, posted or released; 0 if there is none. */
  readonly hold: number;
  /** Set if the hold stays open. `amount` is then only the change to the hold. */
  readonly keepsHold?: true | undefined;
  readonly inheritsLabels?: true | undefined;
  readonly isHiddenStep?: true | undefined;
  readonly hasZeroMinimum?: true | undefined;
  readonly keptSideFrozen?: true | undefined;
  /** Number of the condition that failed, counted from 1. */
  readonly condition?: number | undefined;
  /** Set if the record is a leg of a split. */
  readonly leg?: LegMark | undefined;
  /** The transfer's id, if it is not that of the command; see legacy/stored-ids.ts. It is not part of the row. */
  readonly storedId?: TransferId | undefined;
}

/** The outcome of one leg of a split. */
export interface LegMark {
  readonly selector: number;
  /** Number of legs in the split. */
  readonly size: number;
  /** The amount of the leg in minor units. It is set even if the leg was refused. */
  readonly amount: bigint;
}

const SELECTOR_AT = 14;
const LEGS_AND_CONDITION_AT = 22;
/** The bit position of the condition's number. That number shares a 16-bit field with the number of legs. */
export const CONDITION_SHIFT = 10;
const LEGS_MASK = (1 << CONDITION_SHIFT) - 1;

export function isLegRow(rows: Buffer, at = 0): boolean {
  return (rows.readUInt16LE(at + 2) & OutcomeFlag.LEG) !== 0;
}

export function isUnchangedRow(rows: Buffer, at: number): boolean {
  return rows[at] === (ResultCode.OK as number) && (u16(rows, at + 2) & OutcomeFlag.UNCHANGED) !== 0;
}

export function readLegMark(rows: Buffer, at = 0, amount = u128FromBytes(rows, at + 32)): LegMark {
  return { selector: u16(rows, at + SELECTOR_AT), size: u16(rows, at + LEGS_AND_CONDITION_AT) & LEGS_MASK, amount };
}

/**
 * Overwrites an outcome row with a later outcome of the same transfer. If the row is marked as the leg of a split, the
 * mark is kept.
 */
export function replaceOutcome(rows: Buffer, at: number, later: Buffer, laterAt: number): void {
  const mark = isLegRow(rows, at) ? readLegMark(rows, at) : undefined;
  // For one row, a loop is faster than a call into C++.
  for (let i = 0; i < OUTCOME_ROW_BYTES; i++) rows[at + i] = later[laterAt + i] as number;
  if (mark === undefined) return;
  rows.writeUInt16LE(rows.readUInt16LE(at + 2) | OutcomeFlag.LEG, at + 2);
  rows.writeUInt16LE(mark.selector, at + SELECTOR_AT);
  rows.writeUInt16LE(mark.size, at + LEGS_AND_CONDITION_AT);
}

/** Whether the ledger has written the row at `at`. Missing rows and the rows of producers' records are all zeros. */
export function isOutcomeRowSet(rows: Buffer, at = 0): boolean {
  return (rows.readUInt16LE(at + 2) & OutcomeFlag.ROW_IS_SET) !== 0;
}

export function decodeOutcomeRow(rows: Buffer, at = 0): OutcomeRow {
  if (!(at >= 0 && at + OUTCOME_ROW_BYTES <= rows.length))
    throw new RangeError(`There is no outcome row at byte ${at}.`);
  const flags = u16(rows, at + 2);
  const effect = effectOf(flags);
  const stored = u128FromBytes(rows, at + 32);
  const amount = (flags & OutcomeFlag.AMOUNT_IS_REQUESTED) === 0 ? stored : 0n;
  return {
    result: rows[at] as number,
    replayed: (flags & OutcomeFlag.REPLAYED) !== 0,
    refusedBefore: (flags & OutcomeFlag.REFUSED_BEFORE) !== 0,
    openedDebit: (flags & OutcomeFlag.OPENED_DEBIT) !== 0,
    openedCredit: (flags & OutcomeFlag.OPENED_CREDIT) !== 0,
    ledgerNumber: u32(rows, at + 4) & BESIDE_HOLD_MASK,
    debitHandle: readHandle(rows, at + 8),
    creditHandle: readHandle(rows, at + 16),
    offset: joinSigned(u32(rows, at + 24), u32(rows, at + 28)),
    amount,
    amountMoved: effect === 'held' || effect === 'released' ? 0n : amount,
    timestamp: joinWords(u32(rows, at + 48), u32(rows, at + 52) & BESIDE_HOLD_MASK),
    scale: rows[at + 56] as number,
    effect,
    hold: readHoldNumber(rows, at),
    keepsHold: (flags & OutcomeFlag.KEEPS_HOLD) !== 0 || undefined,
    inheritsLabels: (flags & OutcomeFlag.INHERITS_LABELS) !== 0 || undefined,
    hasZeroMinimum: (effect === 'none' && (flags & OutcomeFlag.ZERO_MINIMUM) !== 0) || undefined,
    keptSideFrozen:
      (effect === 'none' && (flags & OutcomeFlag.KEPT_SIDE_FROZEN) === OutcomeFlag.KEPT_SIDE_FROZEN) || undefined,
    isHiddenStep: (flags & OutcomeFlag.HIDDEN_STEP) !== 0 || undefined,
    condition: u16(rows, at + LEGS_AND_CONDITION_AT) >>> CONDITION_SHIFT || undefined,
    leg: (flags & OutcomeFlag.LEG) === 0 ? undefined : readLegMark(rows, at, stored),
  };
}

function readHandle(rows: Buffer, at: number): number {
  return joinWords(u32(rows, at), u16(rows, at + 4));
}

export function readHoldNumber(rows: Buffer, at: number): number {
  const low = (rows[at + 1] as number) * 0x100_0000 + (u32(rows, at + 56) >>> 8);
  return joinWords(low, (rows[at + 7] as number) | ((rows[at + 55] as number) << 8));
}

/** Replaces the hold number of a row. The rules use `ApplyContext.setHold`. */
export function writeHoldNumber(row: Buffer, hold: number): void {
  row.writeUIntLE(hold & 0xff_ffff, 57, 3);
  row[1] = hold >>> 24;
  row[7] = highWord(hold);
  row[55] = highWord(hold) >>> 8;
}

/** The methods of Buffer validate their arguments, which makes them too large to be inlined this often. */
function u16(rows: Buffer, at: number): number {
  return (rows[at] as number) | ((rows[at + 1] as number) << 8);
}

function u32(rows: Buffer, at: number): number {
  return (u16(rows, at) | (u16(rows, at + 2) << 16)) >>> 0;
}

function effectOf(flags: number): HoldEffect {
  if ((flags & OutcomeFlag.HOLDS) !== 0) return 'held';
  if ((flags & OutcomeFlag.RELEASES) !== 0) return 'released';
  if ((flags & OutcomeFlag.POSTS) === 0) return 'none';
  return (flags & OutcomeFlag.POSTS_PART) === 0 ? 'posted' : 'posted_part';
}

const CHECKSUM_INDEX = OUTCOME_ROW_WORDS - 1;

/**
 * Writes the checksum of every row that is set. The rows must not change afterwards.
 * @param rows outcome rows of consecutive records
 * @param firstOffset offset of the first record
 */
export function writeOutcomeChecksums(rows: Buffer, firstOffset: number): void {
  invariant(isAligned(rows), 'Outcome checksums are written in place, so the rows must be aligned to four bytes.');
  const words = wordsOf(rows, rows.length);
  for (let at = 0, offset = firstOffset; at < words.length; at += OUTCOME_ROW_WORDS, offset++) {
    if (words[at] !== 0) words[at + CHECKSUM_INDEX] = rowChecksum(words, at, offset);
  }
}

/**
 * Returns the index of the first row whose checksum does not match its offset and content, or -1. Rows of zeros count
 * as missing, not as corrupt.
 */
export function firstCorruptOutcome(rows: Buffer, firstOffset: number): number {
  const words = wordsOf(rows, rows.length);
  for (let at = 0, offset = firstOffset; at < words.length; at += OUTCOME_ROW_WORDS, offset++) {
    if (words[at + CHECKSUM_INDEX] === rowChecksum(words, at, offset)) continue;
    for (let word = at; word < at + OUTCOME_ROW_WORDS; word++) {
      if (words[word] !== 0) return at / OUTCOME_ROW_WORDS;
    }
  }
  return -1;
}

/**
 * Computes the checksum of a row. Every step is a bijection, so any change within one word is detected, and other
 * changes go undetected with probability 2^-32. This runs for every write, and a CRC over so few bytes would take ten
 * times as long.
 */
function rowChecksum(words: Uint32Array, at: number, offset: number): number {
  let checksumState = 0x9e3779b9 ^ lowWord(offset) ^ Math.imul(highWord(offset), 0xc2b2ae35);
  for (let word = at; word < at + CHECKSUM_INDEX; word++) {
    checksumState = Math.imul(checksumState ^ words[word]!, 0x85ebca6b);
    checksumState ^= checksumState >>> 15;
  }
  return checksumState >>> 0;
}

function isAligned(rows: Buffer): boolean {
  return rows.byteOffset % Uint32Array.BYTES_PER_ELEMENT === 0;
}
