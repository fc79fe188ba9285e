/** Validates the base currency and the rates of a report. */
import { MAX_DIGITS, normaliseAmount } from '../../ledger/commands/amounts';
import { isLedgerCode } from '../../ledger/commands/identifiers';
import { type RateText } from '../../text/rates';
import { type ApiError, invalid } from '../errors';

/** Maximum number of ledgers in one report. Each costs up to two queries. */
export const MAX_CONVERTED_LEDGERS = 200;

export interface Conversion {
  /** The ledger whose unit and scale the report uses. */
  readonly base: string;
  /** What one unit of each ledger is worth in the base currency. */
  readonly rates: readonly RateText[];
  /** The ledgers that the report covers. If it is empty, these are all that the caller may read. */
  readonly ledgers: readonly string[];
}

/** Returns the normalised rate of each ledger that has one. The base has the rate 1. */
export function checkedRates({ base, rates, ledgers }: Conversion): Map<string, string> {
  if (base === '') throw conversionError('base', 'Rates and a list of ledgers need a base currency, such as EUR.');
  checkCode(base, 'base');
  checkLedgerCount(Math.max(rates.length, ledgers.length));
  for (const code of ledgers) checkCode(code, 'ledgers');
  const normalised = new Map<string, string>();
  for (const { ledger, rate } of rates) {
    checkCode(ledger, 'rates');
    if (normalised.has(ledger)) throw conversionError('rates', `${ledger} has more than one rate.`);
    if (ledger !== base && ledgers.length > 0 && !ledgers.includes(ledger))
      throw conversionError(
        'rates',
        `${ledger} has a rate, but is not in the list of ledgers. Add it, or drop its rate.`,
      );
    normalised.set(ledger, checkedRate(ledger, rate));
  }
  if ((normalised.get(base) ?? '1') !== '1')
    throw conversionError('rates', `${base} is the base currency, so its rate can only be 1.`);
  return normalised.set(base, '1');
}

export function checkLedgerCount(count: number): void {
  if (count <= MAX_CONVERTED_LEDGERS) return;
  const message = `A report covers at most ${MAX_CONVERTED_LEDGERS} ledgers, not ${count}. Choose some with "ledgers".`;
  throw conversionError('ledgers', message);
}

export function conversionError(field: string, message: string): ApiError {
  return invalid(field, 'CONVERSION_INVALID', message);
}

export function missingRatesError(codes: readonly string[], base: string): ApiError {
  const message =
    `These ledgers have postings but no rate: ${codes.join(', ')}. Give the value of one unit of each in ${base}, ` +
    'or choose the ledgers of the report with "ledgers".';
  return invalid('rates', 'RATE_MISSING', message);
}

function checkCode(code: string, field: string): void {
  if (isLedgerCode(code)) return;
  const example = { rates: 'JPY:0.0061,USD:0.92', ledgers: 'EUR,JPY' }[field] ?? 'EUR';
  const quoted = JSON.stringify(code.slice(0, 64));
  throw conversionError(field, `${quoted} is not the code of a ledger. Write "${field}" like ${example}.`);
}

function checkedRate(ledger: string, text: string): string {
  const rate = normaliseAmount(text);
  if ('text' in rate) return rate.text;
  // A zero more likely comes from a failed lookup than from the wish to hide a currency.
  if (rate.error === 'amount_must_not_be_zero')
    throw conversionError(
      'rates',
      `The rate of ${ledger} is zero. To leave a ledger out, list the others in "ledgers".`,
    );
  const advice = text.includes(',')
    ? 'Write it with a decimal point and without commas'
    : `Write a positive decimal of at most ${MAX_DIGITS} digits`;
  const quoted = JSON.stringify(text.slice(0, 64));
  throw conversionError('rates', `The rate of ${ledger} is ${quoted}. ${advice}, such as 0.92.`);
}
