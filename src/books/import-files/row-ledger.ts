import { currencyCode, isCurrencyOf } from './formats/amount-format';
import { RowError } from './row-values';

/**
 * Returns the ledger of a row. Also removes the currency from `values`. The currency comes from a column or from the
 * amount. Throws RowError if the currency does not match the ledger.
 *
 * @param fallback the value of `--ledger`
 */
export function ledgerOf(values: Record<string, unknown>, fallback: string | undefined): string | undefined {
  let ledger = (values['ledger'] as string | undefined) ?? fallback;
  for (const field of ['currency', 'amountCurrency']) {
    if (!(field in values)) continue;
    const currency = values[field] as string | undefined;
    delete values[field];
    if (currency === undefined) continue;
    ledger ??= currencyCode(currency);
    if (!isCurrencyOf(ledger, currency)) {
      throw new RowError(`amount is in ${currencyCode(currency)}, the row in another ledger, ${ledger}`);
    }
  }
  return ledger;
}
