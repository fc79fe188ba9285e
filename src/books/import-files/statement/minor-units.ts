/** The unit of the amounts of a statement or a table of transfers. Stripe's reports have dollars, but its API has cents under the same titles. */
import { type Decimal } from 'decimal.js';
import { UsageError } from '../../../errors/command-errors';
import { missingOption } from '../needs';
import { type ColumnUse } from '../profiles/column-mapping';
import { RowError } from '../row-values';
import { parseExact } from './exact';
import { type FieldTexts, MONEY_FIELDS } from './statement-fields';

/** A program that converts whole cents to floating point writes 4200.0, which does not show the unit either. */
const DECIMALS_PATTERN = /[.,](?:[1-9]|\d\d)(?!\d)|^-?0[.,]\d*[1-9]|\.\d{3}$/;
const CHOICES = { '--minor-units 2': 'if 150 means 1.50', '--minor-units 0': 'if it means 150' };
/** Stripe's API has these in whole units. It has hundredths of some other currencies without coins, such as ISK. */
const WHOLE_CURRENCIES = /^(?:BIF|CLP|DJF|GNF|JPY|KMF|KRW|MGA|PYG|RWF|VND|VUV|XAF|XOF|XPF)$/i;

export class MinorUnits {
  private readonly places: number;
  private hasDecimals = false;
  private firstStripeLine: number | undefined;

  /** @param option the value of `--minor-units` */
  constructor(private readonly option: string | undefined) {
    if (option === 'ledger')
      throw new UsageError('import: except in a journal, --minor-units must be a number of decimal places, such as 2');
    this.places = Number(option ?? 0);
  }

  /** The value of an amount of 1, as a decimal. */
  get size(): string {
    return `1e-${this.places}`;
  }

  learn(texts: FieldTexts, line: number): void {
    this.hasDecimals ||= MONEY_FIELDS.some((field) => DECIMALS_PATTERN.test(texts.get(field) ?? ''));
    if (this.hasDecimals || !texts.get('id')?.startsWith('txn_')) return;
    if (!WHOLE_CURRENCIES.test(texts.get('currency') ?? '')) this.firstStripeLine ??= line;
  }

  /** Throws a UsageError if the amounts may be in minor units, and no option says whether they are. */
  decide(uses: readonly ColumnUse[]): void {
    if (this.option !== undefined || this.hasDecimals) return;
    if (this.firstStripeLine !== undefined)
      throw missingOption(
        "no amount has decimals, and Stripe's API gives amounts in cents",
        CHOICES,
        this.firstStripeLine,
      );
    requireUnitOfTitles(uses);
  }

  /** Converts a plain decimal. Any other text stays as it is, and the ledger refuses it. */
  amountIn(ledger: string | undefined, text: string): string {
    const figure = this.places === 0 ? undefined : parseExact(text);
    if (!figure) return text;
    if (WHOLE_CURRENCIES.test(ledger ?? ''))
      throw new RowError(`${ledger} has no minor unit; import these rows separately, with --minor-units 0`);
    return this.toMajor(figure).toFixed();
  }

  /** Throws RowError if one option cannot be right for all currencies of the file. */
  checkCurrency(currency = ''): void {
    if (this.places === 0 || !WHOLE_CURRENCIES.test(currency)) return;
    const advice = `import these rows separately, with --only currency=${currency} --minor-units 0`;
    throw new RowError(`${currency} has no minor unit; ${advice}`);
  }

  toMajor(figure: Decimal): Decimal {
    if (this.places === 0) return figure;
    if (!figure.isInteger()) throw new RowError(`${figure.toFixed()} is no whole number of minor units`);
    return figure.times(this.size);
  }
}

/** Throws a UsageError if a title of the amounts speaks of minor units. Call this if no option gives them. */
export function requireUnitOfTitles(uses: readonly ColumnUse[]): void {
  const inCents = uses.find(
    ({ column, usedAs }) =>
      /(?<!per)cents?(?![a-z])|minor|pence/i.test(column) && MONEY_FIELDS.some((field) => usedAs.includes(field)),
  );
  if (inCents) throw missingOption(`column ${inCents.column} seems to have minor units`, CHOICES);
}
