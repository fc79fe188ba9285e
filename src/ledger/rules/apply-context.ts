import { rarelyCountedMemory } from '../../platform/tuning/rarely-counted-memory';
import {
  BESIDE_HOLD_MASK,
  CONDITION_SHIFT,
  OUTCOME_ROW_BYTES,
  OUTCOME_ROW_WORDS,
  OutcomeFlag,
} from '../records/outcome-row';
import { type ResultCode } from '../commands/result-codes';
import { fromBigInt128, highWord, isZero128, lowWord, word, WORD_RANGE } from '../codecs/words';
import { type LedgerEntry } from '../tables/ledger-table';

/** The batch being applied, the current record in it, and the outcome rows written so far. */
export class ApplyContext {
  batchTime = 0;
  /** The time of the current record. A record that completes an earlier request has the time of that request. */
  time = 0;
  timeLow = 0;
  timeHigh = 0;
  /** Offset of the current record. It is -1 in a system batch, because system records have no offsets. */
  offset = -1;
  /** The outcome rows as words, one row for each record. */
  rows: Uint32Array = new Uint32Array(0);
  /** Index of the first word of the current record's row. */
  at = 0;
  /** Number of the subject (caller) that wrote the current record, already shifted into its position in Row.EXTRAS. */
  subject = 0;
  private offsetStep = 0;

  begin(time: number, firstOffset: number, takesOffsets: boolean, records: number): void {
    this.batchTime = time;
    this.setTime(time);
    this.offset = takesOffsets ? firstOffset : -1;
    this.offsetStep = takesOffsets ? 1 : 0;
    this.rows = new Uint32Array(rarelyCountedMemory(records * OUTCOME_ROW_BYTES));
    this.at = 0;
  }

  setTime(time: number): void {
    this.time = time;
    this.timeLow = lowWord(time);
    this.timeHigh = highWord(time);
  }

  nextRecord(): void {
    this.offset += this.offsetStep;
    this.at += OUTCOME_ROW_WORDS;
  }

  /** Skips records that are not ledger commands. Their outcome rows stay zero. */
  skip(records: number): void {
    this.offset += this.offsetStep * records;
    this.at += OUTCOME_ROW_WORDS * records;
  }

  /** The result that was written for the current record. */
  get result(): ResultCode {
    return word(this.rows, this.at) & 0xff;
  }

  get recordsLeft(): number {
    return (this.rows.length - this.at) / OUTCOME_ROW_WORDS;
  }

  /** Writes the current record's row, with its own offset and time and an amount of zero. */
  write(result: ResultCode, flags: number, debit: number, credit: number, ledger: LedgerEntry | undefined): void {
    const { rows, at } = this;
    rows[at] = result | ((flags | OutcomeFlag.ROW_IS_SET) << 16);
    rows[at + 2] = debit;
    rows[at + 4] = credit;
    rows[at + 13] = 0;
    if (ledger !== undefined) {
      rows[at + 1] = ledger.number;
      rows[at + 14] = ledger.scale;
    }
    this.setOffsetAndTime(this.offset, this.time);
  }

  /** Writes the outcome of a command that concerns no account and no ledger. */
  writeResult(result: ResultCode, flags = 0): void {
    this.write(result, flags, 0, 0, undefined);
  }

  /** Sets the amount that was moved, held or released. The outcome's flags say which of these applies. */
  setAmount(words: Uint32Array, from: number): void {
    for (let i = 0; i < 4; i++) this.rows[this.at + 8 + i] = words[from + i] as number;
  }

  /**
   * Sets the hold number. Call this after `write`, because the hold number is stored in the same 32-bit words as other
   * fields; see outcome-row.ts.
   */
  setHold(hold: number): void {
    const { at, rows } = this;
    rows[at] = (rows[at] as number) | ((hold >>> 24) << 8);
    rows[at + 14] = (rows[at + 14] as number) | (hold << 8);
    if (hold < WORD_RANGE) return;
    rows[at + 1] = word(rows, at + 1) | (highWord(hold) << 24);
    rows[at + 13] = word(rows, at + 13) | ((highWord(hold) >>> 8) << 24);
  }

  /** @param number the condition that failed, counted from 1; 0 if none did */
  setCondition(number: number): void {
    this.rows[this.at + 5] = number << (16 + CONDITION_SHIFT);
  }

  /** Adds flags to the outcome row that was just written. */
  addFlags(flags: number): void {
    this.rows[this.at] = word(this.rows, this.at) | (flags << 16);
  }

  /** Marks the outcome row that is `recordsAgo` records back as a leg of a split. The split has `size` legs. */
  markLeg(recordsAgo: number, selector: number, size: number, amount: bigint): void {
    const { rows } = this;
    const at = this.at - recordsAgo * OUTCOME_ROW_WORDS;
    const hasAmount = !isZero128(rows, at + 8);
    if (!hasAmount) fromBigInt128(rows, at + 8, amount);
    rows[at] = word(rows, at) | ((OutcomeFlag.LEG | (hasAmount ? 0 : OutcomeFlag.AMOUNT_IS_REQUESTED)) << 16);
    rows[at + 3] = selector << 16;
    rows[at + 5] = word(rows, at + 5) | (size << 16);
  }

  /** Moves back by `records` records and clears their outcome rows, so that the rows can be rewritten. */
  rewind(records: number): void {
    this.offset -= this.offsetStep * records;
    this.at -= OUTCOME_ROW_WORDS * records;
    this.rows.fill(0, this.at, this.at + OUTCOME_ROW_WORDS * records);
  }

  setOffsetAndTime(offset: number, time: number): void {
    this.rows[this.at + 6] = lowWord(offset);
    this.rows[this.at + 7] = highWord(offset);
    this.rows[this.at + 12] = lowWord(time);
    this.rows[this.at + 13] = highWord(time) | (word(this.rows, this.at + 13) & ~BESIDE_HOLD_MASK);
  }
}
