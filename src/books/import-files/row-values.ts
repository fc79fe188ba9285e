/** Parsers for the individual values of a row. */
import { describeNeed, type Need } from './needs';
import { currencyCode, isCurrencyOf } from './formats/amount-format';

/** Thrown when a row cannot be parsed. The message says why. */
export class RowError extends Error {
  override readonly name = 'RowError';

  /** @param mistake a need if an option settles it */
  constructor(readonly mistake: string | Need) {
    super(typeof mistake === 'string' ? mistake : describeNeed(mistake));
  }
}

/**
 * Converts a value to the form that the client expects. CSV values are strings; JSON values can also be numbers or
 * booleans. Throws RowError.
 */
export type ValueReader = (value: unknown) => unknown;

/** Maps each column name to the field of the client's input and the parser for its values. */
export type Columns = ReadonlyMap<string, readonly [field: string, read: ValueReader]>;

/** The start of the field that `--label KEY=TEXT` sets. The key follows. */
export const LABEL_PREFIX = 'label:';

const LONE_SURROGATE = /\p{Surrogate}/u;

export function readText(value: unknown): string {
  // JSON can contain lone surrogates, which UTF-8 cannot encode, so the text would change when it is sent.
  if (typeof value === 'string' && !LONE_SURROGATE.test(value)) return value;
  throw new RowError('must be a string');
}

/** Parses a name or an id. Surrounding whitespace is removed, as the ledger does for names. */
export function readTrimmedText(value: unknown): string {
  return readText(value).trim();
}

/**
 * Returns the ledger of a row. Throws RowError if a currency does not match it.
 * @param named the ledger of the row's own column, or else of `--ledger`
 * @param currencies those of the row's column and of its amount
 */
export function ledgerOf(named: string | undefined, ...currencies: (string | undefined)[]): string | undefined {
  let ledger = named;
  for (const currency of currencies) {
    if (currency === undefined) continue;
    ledger ??= currencyCode(currency);
    if (!isCurrencyOf(ledger, currency)) {
      throw new RowError(`amount is in ${currencyCode(currency)}, the row in another ledger, ${ledger}`);
    }
  }
  return ledger;
}
