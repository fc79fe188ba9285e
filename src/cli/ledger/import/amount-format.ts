/** Reads the amounts of a CSV file, whose numbers may have a decimal comma, thousands separators or a currency. */
import { UsageError } from '../terminal';

export type DecimalMark = 'point' | 'comma';

interface Seen {
  readonly line: number;
  readonly text: string;
}

const GROUP = `[ \\u00a0\\u202f'’]`;
/** 1234, 1234.5, .5 and 5., where the point can't be a thousands separator. */
const PLAIN = /^(?:\d+|\d*\.\d+|\d+\.)$/;
/** 1.500 or 1,500. */
const EITHER = /^[1-9]\d{0,2}([.,])\d{3}$/;
const POINT = new RegExp(`^(?:\\d{1,3}(?:(?:,\\d{2})*,\\d{3}|(?:${GROUP}\\d{3})+)|\\d*)(?:\\.\\d*)?$`);
/** No number begins with a group of zeros, so 0.500 has a decimal point. */
const COMMA = new RegExp(`^(?:[1-9]\\d{0,2}(?:(?:\\.\\d{3})+|(?:${GROUP}\\d{3})+)|\\d*)(?:,\\d*)?$`);
const CURRENCY = /^(?:([A-Z]{3}|[$€£¥])\s*)?([\d.,\s'’]*\d[\d.,\s'’]*?)(?:\s*([A-Z]{3}|[$€£¥]))?$/;
const SYMBOLS: Readonly<Record<string, string>> = { $: 'USD', '€': 'EUR', '£': 'GBP', '¥': 'JPY' };

/** Minus signs as people, spreadsheets and typesetters write them. */
const MINUS = /^[-\u2212\u2012\u2013]|[-\u2212\u2012\u2013]$/;
const SIGN_BEHIND_CURRENCY = /^([A-Z]{3}|[$€£¥]) *([-\u2212])/;

interface Signed {
  readonly isNegative: boolean;
  /** Without the sign. */
  readonly text: string;
}

const EXPONENT = /(\d)([.,])(\d+)E\+?(\d{1,2})$/i;

/** `1.23450E+03` is 1234.50. `1.23457E+09` stays: a spreadsheet has cut off digits. */
function withoutExponent(given: string): string {
  return given.replace(EXPONENT, (whole, first: string, point: string, digits: string, exponent: string) => {
    const moved = Number(exponent);
    return digits.length < moved ? whole : `${first}${digits.slice(0, moved)}${point}${digits.slice(moved)}`;
  });
}

/** Reads `-5`, `5-`, `(5)`, `$-5` and `+5`. */
export function splitSign(given: string): Signed {
  const text = withoutExponent(given.trim()).replace(SIGN_BEHIND_CURRENCY, '$2$1');
  const inner = /^\((.+)\)$/.exec(text)?.[1];
  if (inner !== undefined) return { isNegative: true, text: inner.trim() };
  if (MINUS.test(text)) return { isNegative: true, text: text.replace(MINUS, '').trim() };
  return { isNegative: false, text: text.startsWith('+') ? text.slice(1).trim() : text };
}

/** What tells the ledger of a row. */
export interface AmountOwner {
  readonly account?: string | undefined;
  readonly ledger?: string | undefined;
  /** The id of the transfer that the row posts or reverses. */
  readonly transfer?: string | undefined;
}

/** The ledger is asked about them in one call. */
const MAX_OWNERS = 1000;

export interface Amount {
  /** Plain decimal where the text is understood, else as it was: the ledger refuses it. */
  readonly text: string;
  /** A code or symbol beside the number. */
  readonly currency?: string;
}

/**
 * Learns from all amounts of the file how decimals are written, then reads them. `1.500` alone could be 1.5 or 1500; one `12.50`
 * elsewhere in the file settles it.
 */
export class AmountFormat {
  private point: Seen | undefined;
  private comma: Seen | undefined;
  private unclear: Seen | undefined;
  private lastUnclearLine = 0;
  private hasUnclearComma = false;
  private readonly owners = new Map<string, AmountOwner>();

  /** @param mark the value of `--decimal` */
  constructor(private mark: DecimalMark | undefined) {}

  learn(given: string, line: number): void {
    const text = PLAIN.test(given) ? given : (CURRENCY.exec(splitSign(given).text)?.[2] ?? '').trim();
    if (!/[.,]/.test(text)) return;
    if (EITHER.test(text)) {
      this.unclear ??= { line, text };
      this.lastUnclearLine = line;
      this.hasUnclearComma ||= text.includes(',');
    } else if (COMMA.test(text)) this.comma ??= { line, text };
    else if (POINT.test(text)) this.point ??= { line, text };
  }

  /** Call this after the amounts of a row have been learned. */
  noteOwner(line: number, owner: AmountOwner): void {
    if (line !== this.lastUnclearLine || this.owners.size >= MAX_OWNERS) return;
    this.owners.set(JSON.stringify(owner), owner);
  }

  /** The rows with amounts such as `1.500`, if nothing else in the file says how to read them. */
  get ownersInDoubt(): readonly AmountOwner[] {
    return this.mark || this.point || this.comma || this.hasUnclearComma ? [] : [...this.owners.values()];
  }

  /**
   * Throws a UsageError if the file can be read in two ways.
   * @param implied what follows from the ledgers of `ownersInDoubt`
   */
  decide(implied?: DecimalMark): void {
    this.mark ??= implied;
    const { point, comma, unclear } = this;
    if (this.mark !== undefined) return;
    const ask = 'add --decimal point or --decimal comma';
    if (point && comma) {
      const both = `line ${point.line} has ${point.text}, line ${comma.line} has ${comma.text}`;
      throw new UsageError(`import: amounts are written in two ways: ${both}; ${ask}`);
    }
    if (unclear && !point && !comma) {
      const digits = unclear.text.replace(/[.,]/, '');
      const plain = unclear.text.replace(',', '.');
      throw new UsageError(`import: line ${unclear.line}: ${unclear.text} could be ${digits} or ${plain}; ${ask}`);
    }
    this.mark = comma ? 'comma' : 'point';
  }

  /** The option that decides about amounts which other rows of the file have made clear. */
  get settled(): string | undefined {
    return this.unclear && `--decimal ${this.mark ?? 'point'}`;
  }

  read(given: string): Amount {
    if (PLAIN.test(given) && this.mark !== 'comma') return { text: tidy(given) };
    const { isNegative, text: unsigned } = splitSign(given);
    const [, before, number, behind] = isNegative ? [] : (CURRENCY.exec(unsigned) ?? []);
    const form = this.mark === 'comma' ? COMMA : POINT;
    if (number === undefined || !form.test(number) || (before !== undefined && behind !== undefined)) {
      return { text: given.trim() };
    }
    const [whole = '', fraction = ''] = number.split(this.mark === 'comma' ? ',' : '.');
    const text = tidy(`${whole.replace(/\D/g, '')}.${fraction}`);
    const currency = before ?? behind;
    return currency === undefined ? { text } : { text, currency };
  }

  /** The same with a minus in front of negative amounts. */
  readSigned(given: string): Amount {
    const { isNegative, text } = splitSign(given);
    const amount = this.read(text);
    return isNegative ? { ...amount, text: `-${amount.text}` } : amount;
  }
}

/** `usd`, `EUR` and `$` as the code of a ledger. */
export function currencyCode(text: string): string {
  const given = text.trim();
  return SYMBOLS[given] ?? (/^[a-z]{3}$/i.test(given) ? given.toUpperCase() : given);
}

/** `.5` and `5.`, as databases and spreadsheets print them, without changing what is plain already. */
function tidy(text: string): string {
  const full = text.startsWith('.') ? `0${text}` : text;
  return full.endsWith('.') ? full.slice(0, -1) : full;
}

const symbols = new Map<string, string>();

/** Whether `$` or `CAD` beside an amount fits the ledger CAD. */
export function isCurrencyOf(ledger: string, currency: string): boolean {
  if (currencyCode(currency) === ledger) return true;
  if (!/^[A-Z]{3}$/.test(ledger)) return false;
  let symbol = symbols.get(ledger);
  if (symbol === undefined) {
    const parts = new Intl.NumberFormat('en', {
      style: 'currency',
      currency: ledger,
      currencyDisplay: 'narrowSymbol',
    }).formatToParts(1);
    symbol = parts.find(({ type }) => type === 'currency')?.value ?? '';
    symbols.set(ledger, symbol);
  }
  return symbol === currency;
}
