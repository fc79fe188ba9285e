/** The profit of earlier periods is never booked. Reports and journals compute it, and show it as equity. */
import { type AccountType } from '../../ledger/accounting/chart';

export const RETAINED_EARNINGS = 'retained earnings';

export function isIncomeOrExpense({ type }: { readonly type: AccountType | null | undefined }): boolean {
  return type === 'income' || type === 'expense';
}
