/** Detects whether a debit, credit or fee column writes its normal amounts as 5.00 or as -5.00. */
import { missingOption } from '../needs';
import { type Sign } from './words';

export class ColumnSign {
  /** The first line with each sign. */
  private readonly lineBySign = new Map<Sign, number>();

  /** @param sign the value of `--charges` or `--credits` */
  constructor(
    private readonly field: 'debit' | 'credit' | 'fee',
    private sign: Sign | undefined,
  ) {}

  learn(sign: Sign | undefined, line: number): void {
    if (sign !== undefined && !this.lineBySign.has(sign)) this.lineBySign.set(sign, line);
  }

  /** Chooses the sign. Throws a UsageError if it is unclear which amounts are refunds. */
  decide(): void {
    if (this.sign !== undefined) return;
    const minusLine = this.lineBySign.get('minus');
    const plusLine = this.lineBySign.get('plus');
    if (this.field === 'credit') {
      this.sign = 'plus';
      if (minusLine === undefined || plusLine !== undefined) return;
      const choices = { '--credits minus': 'if that money came in', '--credits plus': 'if it was taken back' };
      throw missingOption(`every credit has a minus, as in line ${minusLine}`, choices);
    }
    if (minusLine !== undefined && plusLine !== undefined) {
      throw missingOption(`the ${this.field} has a minus in line ${minusLine} and none in line ${plusLine}`, {
        '--charges minus': 'if money that was taken has a minus',
        '--charges plus': 'if it has none',
        ...(this.field === 'fee' && { '--map net=COLUMN': 'if a column has the net amount' }),
      });
    }
    this.sign = minusLine === undefined ? 'plus' : 'minus';
  }

  /**
   * Returns whether an amount with this sign is a refund. A refund moves money the opposite way: in a debit column, for
   * example, a refund is a credit.
   */
  isRefund(isNegative: boolean): boolean {
    return isNegative !== (this.sign === 'minus');
  }
}
