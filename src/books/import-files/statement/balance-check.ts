/** Checks the rows of one account against the balances given in the statement. */
import { type Decimal } from 'decimal.js';
import { formatDecimal, ZERO } from './exact';
import { type StatementEntry } from './statement-reader';
import { type SummaryKind } from './summary-labels';

/**
 * Maximum number of balances that are kept from the lines above the first row. A real statement has only a few such
 * balances.
 */
const MAX_DEFERRED = 100;

interface StatedBalance {
  readonly line: number;
  readonly kind: SummaryKind;
  readonly value: Decimal;
}

/**
 * Checks the balances of a statement. An opening balance can be computed from each stated balance, and the result must
 * always be the same. Rows must be added oldest first.
 */
export class BalanceCheck {
  /** The sum of the rows so far. */
  private sum = ZERO;
  private rowCount = 0;
  private impliedOpening: Decimal | undefined;
  /** Line of the most recent stated balance, and the sum of the rows at that point. */
  private anchor = { line: 0, sum: ZERO };
  private hasOpening = false;
  private readonly deferredBalances: StatedBalance[] = [];
  /** The kinds of checks that were made. */
  readonly checks = new Set<string>();

  constructor(private readonly report: (line: number, message: string) => void) {}

  get opening(): Decimal | undefined {
    return this.impliedOpening;
  }

  get closing(): Decimal | undefined {
    return this.impliedOpening?.plus(this.sum);
  }

  entry({ line, net, balance, isCounted }: StatementEntry): void {
    if (isCounted) this.sum = this.sum.plus(net);
    this.rowCount++;
    if (balance) this.compare(line, balance, 'running balance');
  }

  stated(stated: StatedBalance): void {
    const { line, kind, value } = stated;
    const matchesCurrentBalance = this.closing?.equals(value) === true;
    if (kind === 'opening' && !this.hasOpening && !matchesCurrentBalance) {
      // Some banks write the opening balance below the rows.
      this.hasOpening = true;
      if (this.impliedOpening) this.compare(line, value.plus(this.sum), 'opening and closing balance', stated);
      else [this.impliedOpening, this.anchor] = [value, { line, sum: ZERO }];
    } else if (
      kind !== 'opening' &&
      this.rowCount === 0 &&
      this.deferredBalances.length < MAX_DEFERRED &&
      !matchesCurrentBalance
    ) {
      this.deferredBalances.push(stated);
    } else {
      this.hasOpening ||= kind === 'opening' && this.rowCount === 0;
      this.compare(line, value, 'opening and closing balance');
    }
  }

  finish(): void {
    for (const { line, kind, value } of this.deferredBalances) {
      if (kind === 'balance' && this.impliedOpening === undefined) continue;
      if (kind === 'balance' && this.impliedOpening?.equals(value)) {
        this.hasOpening = true;
        this.checks.add('opening and closing balance');
      } else this.compare(line, value, 'opening and closing balance');
    }
  }

  /**
   * Checks that a stated balance implies the same opening balance as the previous stated balance.
   * @param opening the opening balance row, if `value` was computed from it
   */
  private compare(line: number, value: Decimal, check: string, opening?: StatedBalance): void {
    const { impliedOpening, sum, anchor } = this;
    const impliedBalance = value.minus(sum);
    this.impliedOpening = impliedBalance;
    this.anchor = { line, sum };
    if (impliedOpening === undefined) return;
    this.checks.add(check);
    if (impliedBalance.equals(impliedOpening)) return;
    if (opening) {
      return this.report(
        line,
        `the opening balance is ${formatDecimal(opening.value)}, but the rows need ${formatDecimal(impliedOpening)}`,
      );
    }
    const balanceBefore = impliedOpening.plus(anchor.sum);
    const movedAmount = sum.minus(anchor.sum);
    const sumsText = `${formatDecimal(balanceBefore)} in line ${anchor.line} and ${formatDecimal(movedAmount)} since then make ${formatDecimal(impliedOpening.plus(sum))}`;
    const hasOppositeSign = value.equals(balanceBefore.minus(movedAmount));
    const hint = hasOppositeSign
      ? '. Either the direction is wrong, or the column has what you owe (--map owed=COLUMN)'
      : '';
    this.report(line, `the balance is ${formatDecimal(value)}, but ${sumsText}${hint}`);
  }
}
