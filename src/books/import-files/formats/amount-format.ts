/** Parses the amounts of a CSV file, which may have a decimal comma, thousands separators or a currency. */
import { UsageError } from '../../../errors/command-errors';
import { missingOption } from '../needs';

export type DecimalMark = 'point' | 'comma';

export interface Example {
  readonly line: number;
  readonly text: string;
}

const THOUSANDS_SEPARATOR = `[ \\u00a0\\u202f'’]`;
/** Matches plain numbers such as `1234`, `1234.5`, `.5` and `5.`. */
const PLAIN_NUMBER_PATTERN = /^(?:\d+|\d*\.\d+|\d+\.)$/;
/** Matches numbers such as 1.500 or 1,500, whose separator could be a decimal mark or a thousands separator. */
const AMBIGUOUS_NUMBER_PATTERN = /^[1-9]\d{0,2}([.,])\d{3}$/;
const DECIMAL_POINT_PATTERN = new RegExp(
  `^(?:\\d{1,3}(?:(?:,\\d{2})*,\\d{3}|(?:${THOUSANDS_SEPARATOR}\\d{3})+)|\\d*)(?:\\.\\d*)?$`,
);
/**
 * Matches numbers with a decimal comma. `0.500` does not match: a number with thousands separators never starts with
 * zero, so that point is a decimal point.
 */
const DECIMAL_COMMA_PATTERN = new RegExp(
  `^(?:[1-9]\\d{0,2}(?:(?:\\.\\d{3})+|(?:${THOUSANDS_SEPARATOR}\\d{3})+)|\\d*)(?:,\\d*)?$`,
);
const AMOUNT_WITH_CURRENCY_PATTERN = /^(?:([A-Z]{3}|[$€£¥])\s*)?([\d.,\s'’]*\d[\d.,\s'’]*?)(?:\s*([A-Z]{3}|[$€£¥]))?$/;
const CURRENCY_BY_SYMBOL: Readonly<Record<string, string>> = { $: 'USD', '€': 'EUR', '£': 'GBP', '¥': 'JPY' };

/** Matches a leading or trailing minus sign, including the Unicode variants that spreadsheets and documents use. */
const MINUS_PATTERN = /^[-\u2212\u2012\u2013]|[-\u2212\u2012\u2013]$/;
const SIGN_AFTER_CURRENCY = /^([A-Z]{3}|[$€£¥]) *([-\u2212])/;

interface SignedText {
  readonly isNegative: boolean;
  /** The amount without its sign. */
  readonly text: string;
}

/**
 * Converts the full-width digits and signs of East Asian input methods to their usual forms. Other characters are left
 * alone, because normalising would also turn ² into a digit.
 */
function toHalfWidthCharacters(text: string): string {
  return text.replace(/[\uff01-\uff5e\uffe5]+/g, (wide) => wide.normalize('NFKC'));
}

const EXPONENT_PATTERN = /(\d)([.,])(\d+)E\+?(\d{1,2})$/i;

/**
 * Expands scientific notation: `1.23450E+03` becomes 1234.50. `1.23457E+09` is left unchanged, because a spreadsheet
 * has dropped digits from it.
 */
function withoutExponent(input: string): string {
  return input.replace(EXPONENT_PATTERN, (whole, first: string, point: string, digits: string, exponent: string) => {
    const shift = Number(exponent);
    return digits.length < shift ? whole : `${first}${digits.slice(0, shift)}${point}${digits.slice(shift)}`;
  });
}

/** Separates the sign from an amount. Supports `-5`, `5-`, `(5)`, `$-5` and `+5`. */
export function splitSign(input: string): SignedText {
  const text = withoutExponent(toHalfWidthCharacters(input).trim()).replace(SIGN_AFTER_CURRENCY, '$2$1');
  const textInParentheses = /^\((.+)\)$/.exec(text)?.[1];
  if (textInParentheses !== undefined) return { isNegative: true, text: textInParentheses.trim() };
  if (MINUS_PATTERN.test(text)) return { isNegative: true, text: text.replace(MINUS_PATTERN, '').trim() };
  return { isNegative: false, text: text.startsWith('+') ? text.slice(1).trim() : text };
}

/** The fields of a row from which its ledger can be determined. */
export interface AmountOwner {
  readonly account?: string | undefined;
  readonly ledger?: string | undefined;
  /** The id of the transfer that the row posts or reverses. */
  readonly transfer?: string | undefined;
}

/** Maximum number of `AmountOwner` entries to record, so that they can all be looked up in one call. */
const MAX_OWNERS = 1000;

export interface Amount {
  /** A plain decimal if the input could be parsed. Otherwise the original text, which the ledger will refuse. */
  readonly text: string;
  /** The currency code or symbol next to the number. */
  readonly currency?: string;
}

/**
 * Detects the decimal mark from all amounts in a file, then parses the amounts. On its own, `1.500` could be 1.5 or
 * 1500, but a single `12.50` elsewhere in the file resolves the ambiguity.
 */
export class AmountFormat {
  private point: Example | undefined;
  private commaExample: Example | undefined;
  private ambiguousExample: Example | undefined;
  private lastAmbiguousLine = 0;
  private hasAmbiguousComma = false;
  private readonly owners = new Map<string, AmountOwner>();

  /** @param mark the value of `--decimal` */
  constructor(private mark: DecimalMark | undefined) {}

  learn(input: string, line: number): void {
    const text = PLAIN_NUMBER_PATTERN.test(input)
      ? input
      : (AMOUNT_WITH_CURRENCY_PATTERN.exec(splitSign(input).text)?.[2] ?? '').trim();
    if (!/[.,]/.test(text)) return;
    if (AMBIGUOUS_NUMBER_PATTERN.test(text)) {
      this.ambiguousExample ??= { line, text };
      this.lastAmbiguousLine = line;
      this.hasAmbiguousComma ||= text.includes(',');
    } else if (DECIMAL_COMMA_PATTERN.test(text)) this.commaExample ??= { line, text };
    else if (DECIMAL_POINT_PATTERN.test(text)) this.point ??= { line, text };
  }

  /**
   * Records the fields that identify the ledger of a row with an ambiguous amount. Call this after `learn` has seen the
   * row's amounts.
   */
  noteOwner(line: number, owner: AmountOwner): void {
    if (line !== this.lastAmbiguousLine || this.owners.size >= MAX_OWNERS) return;
    this.owners.set(JSON.stringify(owner), owner);
  }

  /**
   * For each row with an ambiguous amount such as `1.500`, the fields that identify the row's ledger. Empty if
   * something else in the file determines the decimal mark.
   */
  get ambiguousOwners(): readonly AmountOwner[] {
    return this.mark || this.point || this.commaExample || this.hasAmbiguousComma ? [] : [...this.owners.values()];
  }

  /**
   * Chooses the decimal mark. Throws a UsageError if the file is ambiguous.
   * @param implied the mark implied by the ledgers of `ambiguousOwners`
   */
  decide(implied?: DecimalMark): void {
    this.mark ??= implied;
    const { point, commaExample, ambiguousExample } = this;
    // With the wrong mark, these amounts would be booked a thousand times too high or too low.
    const contrary = ambiguousExample && (this.mark === 'comma' ? point : this.mark === 'point' && commaExample);
    if (point && commaExample && (this.mark === undefined || contrary)) {
      const examples = `line ${point.line} has ${point.text}, line ${commaExample.line} has ${commaExample.text}`;
      throw new UsageError(`import: amounts are written in two ways: ${examples}; correct the file`);
    }
    if (contrary) {
      const choices = { [`--decimal ${point ? 'point' : 'comma'}`]: '' };
      throw missingOption(`${contrary.text} has no decimal ${this.mark}`, choices, contrary.line);
    }
    if (this.mark !== undefined) return;
    if (ambiguousExample && !point && !commaExample) {
      const { text, line } = ambiguousExample;
      const [whole, fraction] = [text.replace(/[.,]/, ''), text.replace(',', '.')];
      const [ifPoint, ifComma] = text.includes(',') ? [whole, fraction] : [fraction, whole];
      const choices = { '--decimal point': `for ${ifPoint}`, '--decimal comma': `for ${ifComma}` };
      throw missingOption(`${text} could be ${whole} or ${fraction}`, choices, line);
    }
    this.mark = commaExample ? 'comma' : 'point';
  }

  /** The `--decimal` option that was inferred from other rows. Undefined if the file has no ambiguous amounts. */
  get inferredOption(): string | undefined {
    return this.ambiguousExample && `--decimal ${this.mark ?? 'point'}`;
  }

  read(input: string): Amount {
    if (PLAIN_NUMBER_PATTERN.test(input) && this.mark !== 'comma') return { text: normalizeDecimal(input) };
    const { isNegative, text: unsigned } = splitSign(input);
    const [, before, number, after] = isNegative ? [] : (AMOUNT_WITH_CURRENCY_PATTERN.exec(unsigned) ?? []);
    const pattern = this.mark === 'comma' ? DECIMAL_COMMA_PATTERN : DECIMAL_POINT_PATTERN;
    if (number === undefined || !pattern.test(number) || (before !== undefined && after !== undefined)) {
      return { text: input.trim() };
    }
    const [integerPart = '', fraction = ''] = number.split(this.mark === 'comma' ? ',' : '.');
    const text = normalizeDecimal(`${integerPart.replace(/\D/g, '')}.${fraction}`);
    const currency = before ?? after;
    return currency === undefined ? { text } : { text, currency };
  }

  /** Like `read`, but accepts negative amounts and returns them with a leading minus sign. */
  readSigned(input: string): Amount {
    const { isNegative, text } = splitSign(input);
    const amount = this.read(text);
    return isNegative ? { ...amount, text: `-${amount.text}` } : amount;
  }
}

/** Converts a currency such as `usd`, `EUR` or `$` to a ledger code. */
export function currencyCode(text: string): string {
  const input = text.trim();
  return CURRENCY_BY_SYMBOL[input] ?? (/^[a-z]{3}$/i.test(input) ? input.toUpperCase() : input);
}

/**
 * Normalizes `.5` and `5.`, which databases and spreadsheets produce, to `0.5` and `5`. Other numbers are unchanged.
 */
function normalizeDecimal(text: string): string {
  const withLeadingZero = text.startsWith('.') ? `0${text}` : text;
  return withLeadingZero.endsWith('.') ? withLeadingZero.slice(0, -1) : withLeadingZero;
}

const symbolByLedger = new Map<string, string>();

/**
 * Returns whether the currency next to an amount matches the ledger. For example, both `$` and `CAD` match the ledger
 * CAD.
 */
export function isCurrencyOf(ledger: string, currency: string): boolean {
  if (currencyCode(currency) === ledger) return true;
  if (!/^[A-Z]{3}$/.test(ledger)) return false;
  const symbol = symbolByLedger.getOrInsertComputed(ledger, () => {
    const format = new Intl.NumberFormat('en', {
      style: 'currency',
      currency: ledger,
      currencyDisplay: 'narrowSymbol',
    });
    return format.formatToParts(1).find(({ type }) => type === 'currency')?.value ?? '';
  });
  return symbol === currency;
}
