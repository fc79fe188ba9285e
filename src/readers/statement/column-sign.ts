/** Detects whether a debit, credit or fee column writes its normal amounts as 5.00 or as -5.00. */
import { UsageError } from '../../errors/command-errors';

export const SIGNS = ['plus', 'minus'] as const;
export type Sign = (typeof SIGNS)[number];

export class ColumnSign {
  /** The first line with each sign. */
  private readonly seen = new Map<Sign, number>();

  /** @param sign the value of `--charges` or `--credits` */
  constructor(
    private readonly field: 'debit' | 'credit' | 'fee',
    private sign: Sign | undefined,
  ) {}

  learn(sign: Sign | undefined, line: number): void {
    if (sign !== undefined && !this.seen.has(sign)) this.seen.set(sign, line);
  }

  /** Chooses the sign. Throws a UsageError if it is unclear which amounts are refunds. */
  decide(): void {
    if (this.sign !== undefined) return;
    const minus = this.seen.get('minus');
    const plus = this.seen.get('plus');
    if (this.field === 'credit') {
      this.sign = 'plus';
      if (minus === undefined || plus !== undefined) return;
      const advice = 'add --credits minus if that money came in, or --credits plus if it was taken back';
      throw new UsageError(`import: every credit has a minus, as in line ${minus}: ${advice}`);
    }
    if (minus !== undefined && plus !== undefined) {
      const problem = `the ${this.field} has a minus in line ${minus} and none in line ${plus}`;
      const net = this.field === 'fee' ? ', or name the column of the net amount with --map net=COLUMN' : '';
      throw new UsageError(`import: ${problem}: add --charges minus or plus, the sign of money that was taken${net}`);
    }
    this.sign = minus === undefined ? 'plus' : 'minus';
  }

  /**
   * Returns whether an amount with this sign is a refund, which flows in the opposite direction to the column's name.
   */
  isRefund(isNegative: boolean): boolean {
    return isNegative !== (this.sign === 'minus');
  }
}
