/** Finds out from its cells whether an unused column has dates or amounts. The file's formats are not known yet. */
import { isCalendarDate } from '../formats/date-format';
import { type FieldTexts } from './statement-fields';

const AMOUNT_PATTERN = /^[^\p{L}\d]{0,3}(?:[A-Z]{3} ?[+-]?)?(\d{1,3}(?:[.,'’\s]\d{3})+|\d+)(?:[.,](\d\d?))?\D{0,5}$/u;

/** Returns the size of an amount in hundredths. It is only good for comparing the cells of a file. */
function roughSizeOf(text = ''): bigint | undefined {
  const [, whole, fraction = ''] = AMOUNT_PATTERN.exec(text) ?? [];
  return whole === undefined ? undefined : BigInt(whole.replace(/\D/g, '') + fraction.padEnd(2, '0'));
}

export class ColumnShape {
  private cells = 0;
  private dates = 0;
  private firstOtherDate: number | undefined;
  private hasOnlyAmounts = true;
  private hasFraction = false;
  private readonly feeLikeLines: number[] = [];
  private previous: { readonly size: bigint; readonly payment: bigint } | undefined;
  /** How many more steps from one row to the next fit a running balance than contradict it. */
  private balanceSteps = 0;

  /** @param isNamedDate whether the column's title says that it has dates, which may then be in any format */
  constructor(private readonly isNamedDate: boolean) {}

  learn(text: string, texts: FieldTexts, line: number): void {
    if (/^[-–—]*$/.test(text)) return;
    this.cells++;
    if (this.isNamedDate ? /\d/.test(text) : isCalendarDate(text)) {
      this.dates++;
      if (text !== texts.get('effective_time')) this.firstOtherDate ??= line;
    }
    if (this.hasOnlyAmounts) this.learnAmount(text, texts, line);
  }

  /** If the column has dates, the first line on which it differs from the row's date. */
  get otherDateLine(): number | undefined {
    return this.dates * 2 >= this.cells ? this.firstOtherDate : undefined;
  }

  /** If the column has amounts other than balances, the first lines on which it could have a fee or the payment. */
  get otherAmountLines(): readonly number[] {
    return this.hasOnlyAmounts && this.hasFraction && this.balanceSteps <= 0 ? this.feeLikeLines : [];
  }

  private learnAmount(text: string, texts: FieldTexts, line: number): void {
    const size = roughSizeOf(text);
    this.hasOnlyAmounts = size !== undefined;
    if (size === undefined) return;
    this.hasFraction ||= /[.,](?:\d\d|[1-9])\D*$/.test(text);
    const sizes = ['amount', 'debit', 'credit'].flatMap((field) => roughSizeOf(texts.get(field)) ?? []);
    const payment = sizes.find(Boolean) ?? sizes[0];
    if (payment === undefined) return;
    if (size > 0n && (size < payment || payment === 0n) && this.feeLikeLines.length < 2) this.feeLikeLines.push(line);
    const { previous } = this;
    if (previous && payment > 0n && previous.payment > 0n) {
      // The rows may be in either order, and the balance may change its sign.
      const steps = [size - previous.size, previous.size - size, size + previous.size];
      this.balanceSteps += steps.includes(payment) || steps.includes(previous.payment) ? 1 : -1;
    }
    this.previous = { size, payment };
  }
}
