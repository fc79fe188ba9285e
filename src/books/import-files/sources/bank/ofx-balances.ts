/**
 * Derives closing balances from the dated balances of an OFX file. LEDGERBAL is the balance at DTASOF, which is often
 * the time of the download. It may therefore include entries of a later statement, or lack some of its own.
 */
import { type Decimal } from 'decimal.js';
import { ExactDecimal, ZERO } from '../../statement/exact';
import { BankFileError, type BankRow } from './bank-row';

/** Maximum number of statements and daily sums that are kept until the end of the file. */
const MAX_KEPT = 1_000_000;
/** Maximum product of an account's balances and daily sums, because each balance is compared with each sum. */
const MAX_COMPARISONS = 20_000_000;

/** Days are counted from the Unix epoch. */
export interface OfxStatement {
  account: string;
  currency: string;
  /** Whether this is a card or a credit line, where a payment is money that comes in. */
  isCredit: boolean;
  firstDay?: number | undefined;
  lastDay?: number | undefined;
  balance?: { readonly line: number; readonly amount: string; readonly day: number | undefined };
  readonly sumsByDay: Map<number, Decimal>;
}

export class OfxBalances {
  readonly statements: OfxStatement[] = [];
  private kept = 0;

  open(line: number, isCredit: boolean): OfxStatement {
    this.count(line);
    const statement: OfxStatement = { account: '', currency: '', isCredit, sumsByDay: new Map() };
    this.statements.push(statement);
    return statement;
  }

  addEntry({ sumsByDay }: OfxStatement, line: number, day: number, amount: string): void {
    if (!sumsByDay.has(day)) this.count(line);
    sumsByDay.set(day, (sumsByDay.get(day) ?? ZERO).plus(amount));
  }

  /** Returns each account's balance after all its entries. An account has several rows if its statements disagree. */
  closingRows(): BankRow[] {
    const byAccount = Map.groupBy(this.statements, ({ account, currency }) => `${account}\n${currency}`);
    return [...byAccount.values()].flatMap(closingRowsOf);
  }

  private count(line: number): void {
    if (++this.kept > MAX_KEPT) throw tooManyStatements(line);
  }
}

function tooManyStatements(line: number): BankFileError {
  return new BankFileError(line, 'the file has too many statements to check their balances; split it');
}

function closingRowsOf(statements: readonly OfxStatement[]): BankRow[] {
  const stated = statements.filter(({ balance }) => balance !== undefined);
  const sumCount = statements.reduce((count, { sumsByDay }) => count + sumsByDay.size + 1, 0);
  if (stated.length * sumCount > MAX_COMPARISONS) throw tooManyStatements(stated[0]!.balance!.line);
  // A balance from after the file's period may include entries that are not listed, so it is only the last resort.
  const end = statements.reduce((day, { lastDay = Infinity }) => Math.max(day, lastDay), -Infinity);
  const timely = stated.filter(({ balance }) => (balance!.day ?? end) <= end + 1);
  const rows = new Map<string, BankRow>();
  for (const statement of timely.length > 0 ? timely : stated) {
    const { account, currency, balance } = statement;
    const amount = new ExactDecimal(balance!.amount).plus(sumNotIncluded(statement, statements)).toFixed();
    rows.set(amount, { account, currency, line: balance!.line, type: 'closing', amount });
  }
  return [...rows.values()];
}

/** Returns the sum of the file's entries that a statement's balance does not include. */
function sumNotIncluded(own: OfxStatement, statements: readonly OfxStatement[]): Decimal {
  const stated = own.balance!.day;
  const firstDay = own.firstDay ?? [...own.sumsByDay.keys()].reduce((a, b) => Math.min(a, b), Infinity);
  // A date from before the statement is a placeholder. The balance then applies where it stands in the file.
  const asOf = stated !== undefined && stated >= firstDay - 1 ? stated : undefined;
  let [sum, isBelow] = [ZERO, false];
  for (const other of statements) {
    for (const [day, amount] of other.sumsByDay) {
      // The date cannot decide about a day that both statements list, so a repeated statement still fails the check.
      const isUndecided = asOf === undefined || own.sumsByDay.has(day) || (day === asOf && other.balance?.day !== asOf);
      if (day > (asOf ?? Infinity) || (isBelow && isUndecided)) sum = sum.plus(amount);
    }
    isBelow ||= other === own;
  }
  return sum;
}
