/** The text form of exchange rates, `JPY:0.0061,USD:0.92`, which the HTTP API and the command share. */

export interface RateText {
  readonly ledger: string;
  readonly rate: string;
}

/**
 * Splits a list of rates without validating them. A comma separates two rates only if a ledger's code follows it, so
 * that `USD:1,08` is refused as one rate with a decimal comma, and never read as 1.
 */
export function splitRates(text: string): RateText[] {
  if (text === '') return [];
  return text.split(/,(?=[^,:]*:)/).map((item) => {
    const [ledger = '', ...rate] = item.split(':');
    return { ledger: ledger.trim(), rate: rate.join(':').trim() };
  });
}

export function formatRates(rates: readonly RateText[]): string {
  return rates.map(({ ledger, rate }) => `${ledger}:${rate}`).join(',');
}

/** Splits a list such as `EUR,JPY` without validating its elements. */
export function splitList(text: string): string[] {
  return text.split(',').map((code) => code.trim());
}
