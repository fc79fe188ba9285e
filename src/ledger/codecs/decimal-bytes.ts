/**
 * Reads plain decimals (`digits[.digits]`) from a record's bytes into 128-bit minor units. The state machine uses this
 * module because the module allocates no memory. The results are the same as those of `normaliseAmount` and
 * `minorFromText`.
 */
import { MAX_DIGITS } from '../commands/amounts';
import { ResultCode } from '../commands/result-codes';
import { copy128, isZero128, multiplyAdd128 } from './words';

/** Copying this is faster than `fill`, which is a call into C++. */
const ZERO = new Uint32Array(4);
const POWERS_OF_TEN = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000];
const ASCII_POINT = 46;
const ASCII_ZERO = 48;
const ASCII_NINE = 57;
const ASCII_FIVE = 53;
/** Maximum length of a decimal. Longer text is never a valid amount. */
const MAX_TEXT_LENGTH = 128;

/** A decimal that was found in a record's bytes. Instances are reused. */
export class DecimalBytes {
  private bytes: Uint8Array = new Uint8Array(0);
  /** The digits before the point, without leading zeros. */
  private integerStart = 0;
  private integerEnd = 0;
  /** The digits after the point, without trailing zeros. */
  private fractionStart = 0;
  private fractionEnd = 0;

  /** Locates the significant digits of a decimal. Returns false if the bytes are not a plain decimal. */
  scan(bytes: Uint8Array, start: number, length: number): boolean {
    if (length === 0 || length > MAX_TEXT_LENGTH) return false;
    const end = start + length;
    let at = start;
    while (at < end && isDigit(bytes[at])) at++;
    if (at === start) return false;
    this.bytes = bytes;
    this.integerStart = start;
    this.integerEnd = at;
    while (this.integerStart < this.integerEnd && bytes[this.integerStart] === ASCII_ZERO) this.integerStart++;
    this.fractionStart = this.fractionEnd = at;
    if (at === end) return true;
    if (bytes[at] !== ASCII_POINT || at + 1 === end) return false;
    this.fractionStart = at + 1;
    for (at++; at < end; at++) if (!isDigit(bytes[at])) return false;
    this.fractionEnd = end;
    while (this.fractionEnd > this.fractionStart && bytes[this.fractionEnd - 1] === ASCII_ZERO) this.fractionEnd--;
    return true;
  }

  /** Number of digits after the decimal point, not counting trailing zeros. */
  get fractionDigits(): number {
    return this.fractionEnd - this.fractionStart;
  }

  /**
   * The position at which the normalised text starts. Normalised text has no insignificant zeros; see
   * `normaliseAmount`.
   */
  get normalisedStart(): number {
    return Math.min(this.integerStart, this.integerEnd - 1);
  }

  get normalisedEnd(): number {
    return this.fractionDigits > 0 ? this.fractionEnd : this.integerEnd;
  }

  /** Runs the checks of an amount that do not depend on the ledger's scale. */
  checkAtAnyScale(): ResultCode {
    const integerDigits = this.integerEnd - this.integerStart;
    if (integerDigits === 0 && this.fractionDigits === 0) return ResultCode.AMOUNT_MUST_NOT_BE_ZERO;
    if (integerDigits > MAX_DIGITS) return ResultCode.AMOUNT_TOO_LARGE;
    return integerDigits + this.fractionDigits > MAX_DIGITS ? ResultCode.AMOUNT_PRECISION : ResultCode.OK;
  }

  /**
   * Writes all digits as one integer, so that the value is `coefficient / 10^fractionDigits`. Call this only after
   * `checkAtAnyScale` has returned OK.
   */
  readCoefficient(target: Uint32Array, at: number): void {
    copy128(target, at, ZERO, 0);
    this.appendDigits(target, at, this.integerStart, this.integerEnd);
    this.appendDigits(target, at, this.fractionStart, this.fractionEnd);
  }

  /**
   * Writes the value to `target` in minor units at `scale`. If `halfUp` is set, half a unit is rounded away from zero,
   * so only the first dropped digit affects the rounding.
   */
  readMinor(scale: number, halfUp: boolean, target: Uint32Array, at: number): ResultCode {
    const excessDigits = this.fractionDigits - scale;
    if (this.integerEnd - this.integerStart > MAX_DIGITS - scale) return ResultCode.AMOUNT_TOO_LARGE;
    if (excessDigits > 0 && !halfUp) return ResultCode.AMOUNT_PRECISION;
    copy128(target, at, ZERO, 0);
    this.appendDigits(target, at, this.integerStart, this.integerEnd);
    this.appendDigits(target, at, this.fractionStart, excessDigits > 0 ? this.fractionStart + scale : this.fractionEnd);
    for (let missingDigits = -excessDigits; missingDigits > 0; missingDigits -= 6) {
      multiplyAdd128(target, at, POWERS_OF_TEN[Math.min(missingDigits, 6)] as number, 0);
    }
    if (excessDigits > 0 && (this.bytes[this.fractionStart + scale] as number) >= ASCII_FIVE) {
      multiplyAdd128(target, at, 1, 1);
      if (isTenToThe38(target, at)) return ResultCode.AMOUNT_TOO_LARGE;
    }
    return isZero128(target, at) ? ResultCode.AMOUNT_MUST_NOT_BE_ZERO : ResultCode.OK;
  }

  private appendDigits(target: Uint32Array, at: number, start: number, end: number): void {
    for (let i = start; i < end;) {
      let digits = 0;
      let factor = 1;
      for (; i < end && factor < 1_000_000; i++) {
        digits = digits * 10 + (this.bytes[i] as number) - ASCII_ZERO;
        factor *= 10;
      }
      multiplyAdd128(target, at, factor, digits);
    }
  }
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= ASCII_ZERO && byte <= ASCII_NINE;
}

/** Whether the value is 10^38 (0x4b3b4ca8_5a86c47a_098a2240_00000000), which results from rounding 38 nines up. */
function isTenToThe38(words: Uint32Array, at: number): boolean {
  return (
    words[at] === 0 && words[at + 1] === 0x098a2240 && words[at + 2] === 0x5a86c47a && words[at + 3] === 0x4b3b4ca8
  );
}
