import { currencyCode, isCurrencyOf } from './formats/amount-format';
import { RowError } from './row-values';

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
