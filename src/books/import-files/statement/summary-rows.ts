/** Distinguishes the balances, totals and remarks in a statement from its payments, and parses their figures. */
import { type Decimal } from 'decimal.js';
import { looksLikeDate } from '../formats/date-format';
import { type StatementAmounts } from './row-amounts';
import { type FieldTexts, MONEY_FIELDS, type MoneyField } from './statement-fields';
import { labelOf, mayHaveLabel, type SummaryKind } from './summary-labels';
import { type Direction, type Vocabulary } from './words';

export interface SummaryRow {
  readonly line: number;
  readonly kind: SummaryKind;
  /** The key of the account, if the row names one. */
  readonly account: string | undefined;
  /** The balance, if this is a balance row. */
  readonly balance: Decimal | undefined;
  /** The figure in each column, if this is a total row. */
  readonly totals: Readonly<Partial<Record<MoneyField, Decimal>>>;
  /** Whether the row has a date and an amount, like a payment. */
  readonly looksLikePayment: boolean;
  /** The row's fields, unless it is above the header or the options exclude it. */
  readonly texts?: FieldTexts | undefined;
}

export interface TableRow {
  readonly cells: readonly string[];
  readonly texts: FieldTexts;
  /** Whether the row has all columns of the header. */
  readonly isFull: boolean;
}

/**
 * Returns the kind of summary row, or undefined if the row is a payment.
 * @param hasDates whether the statement has a date column
 */
export function summaryKindOf({ cells, texts, isFull }: TableRow, hasDates: boolean): SummaryKind | undefined {
  const type = texts.get('row_type');
  if (type !== undefined) return type === 'opening' || type === 'closing' ? type : undefined;
  const moneyTexts = MONEY_FIELDS.flatMap((field) => texts.get(field) ?? []);
  const labels = cells.some(mayHaveLabel) ? cells.flatMap((cell) => labelOf(cell) ?? []) : [];
  const hasBalance = texts.has('balance') || texts.has('owed');
  if (labels.length === 0 && moneyTexts.length > 0 && /^\d/.test(texts.get('effective_time') ?? '')) return undefined;
  const id = texts.get('id');
  const hasId = id !== undefined && labelOf(id) === undefined;
  const [label] = labels;
  if (hasDates && !looksLikeDate(texts.get('effective_time') ?? '')) {
    // "Total Energies" with an unreadable date is still a payment.
    const hasLabelInDateColumn = labelOf(texts.get('effective_time') ?? '') !== undefined;
    const isPayment = !hasLabelInDateColumn && label?.isWholeCell === false && (hasId || texts.has('effective_time'));
    if (label && !isPayment) return label.kind;
    if (moneyTexts.length === 0 || (!isFull && !moneyTexts.some((text) => /\d/.test(text)))) return 'other';
    const hasOnlyNumbers = !texts.has('effective_time') && cells.every((cell) => !/\p{L}{4}/u.test(cell));
    return hasOnlyNumbers && !hasId && !hasBalance && !texts.has('metadata_text') ? 'total' : undefined;
  }
  const wholeCellKind = labels.find(({ isWholeCell }) => isWholeCell)?.kind;
  if (moneyTexts.length === 0 && isFull && hasBalance) return wholeCellKind ?? 'balance';
  if (hasId || wholeCellKind === undefined) return undefined;
  return !hasDates || wholeCellKind === 'opening' || wholeCellKind === 'closing' ? wholeCellKind : undefined;
}

/**
 * Returns the only number in the cells. The number may follow a label and a colon. Returns undefined unless there is
 * exactly one number.
 */
export function soleFigure(cells: readonly string[]): string | undefined {
  const texts = cells.map((cell) => cell.slice(cell.lastIndexOf(':') + 1).trim());
  const figures = texts.filter((text) => /^\D{0,5}\d[\d.,'’\s]*\D{0,5}$/.test(text) && !/\.\d\d?\./.test(text));
  return figures.length === 1 ? figures[0] : undefined;
}

export function balanceOfRow(
  { cells, texts, isFull }: TableRow,
  amounts: StatementAmounts,
  directions: Vocabulary<Direction>,
): Decimal | undefined {
  const statedBalance = amounts.number(texts.get('balance')) ?? amounts.number(texts.get('owed'))?.negated();
  if (statedBalance) return statedBalance;
  if (!isFull) return amounts.number(soleFigure(cells));
  const amount = amounts.number(texts.get('amount'));
  if (amount) return directions.meaningOf(texts.get('direction') ?? '') === 'out' ? amount.abs().negated() : amount;
  const credit = amounts.number(texts.get('credit'));
  if (credit && !credit.isZero()) return credit;
  return amounts.number(texts.get('debit'))?.abs().negated() ?? credit ?? amounts.number(soleFigure(cells));
}

export function totalsOfRow({ texts }: TableRow, amounts: StatementAmounts): SummaryRow['totals'] {
  const figures = MONEY_FIELDS.map((field) => [field, amounts.number(texts.get(field))] as const);
  return Object.fromEntries(figures.filter(([, figure]) => figure !== undefined));
}
