import { type Report } from '../api/types';
import { sum } from '../format/money';

export interface SummaryLine {
  readonly title: string;
  readonly amount: string;
  /** Otherwise the line belongs to equity, but to no account. */
  readonly isTotal: boolean;
}

/** Returns the lines that follow the accounts of a balance sheet or an income statement. */
export function summaryLines({ earnings, types, net_income: netIncome }: Report): SummaryLine[] {
  if (!earnings) return [{ title: 'Net income', amount: netIncome, isTotal: true }];
  const lines = [
    { title: 'Retained earnings', amount: earnings.retained, isTotal: false },
    { title: 'Net income of the fiscal year', amount: earnings.current_year, isTotal: false },
  ];
  if (types.some(({ type }) => type === null)) return lines;
  const claims = types.filter(({ type }) => type !== 'asset').map(({ amount }) => amount);
  return [...lines, { title: 'Liabilities, equity and earnings', amount: sum([netIncome, ...claims]), isTotal: true }];
}
