/** Parses the amounts in a statement row, from the point of view of the statement's account. */
import { type Decimal } from 'decimal.js';
import { type AmountFormat, currencyCode, splitSign } from '../formats/amount-format';
import { RowError } from '../row-values';
import { mapOption, missingOption, type Need } from '../needs';
import { type ColumnUse, type HeaderMapping } from '../profiles/column-mapping';
import { formatDecimal, parseExact, ZERO } from './exact';
import { CELL_SEPARATOR, type FieldTexts, hasComparableGross, MONEY_FIELDS, TYPE_TITLES } from './statement-fields';
import { type Direction, directionChoices, type Sign, type Vocabulary } from './words';
import { UsageError } from '../../../errors/command-errors';
import { type ImportProfile } from '../profiles/import-profile';

export interface RowAmounts {
  /** Amount that the account receives before the fee. Negative if money is paid out. */
  readonly gross: Decimal;
  /** Fee charged to the account. */
  readonly fee: Decimal;
  readonly net: Decimal;
  /** The currency code or symbol next to the amount. */
  readonly currency: string | undefined;
  /** The amount from which the row's id is derived. It lacks `total_fee` and `other_fee`, as stored ids do. */
  readonly identifying: Decimal;
}

/** Matches a credit/debit marker after an amount, as in `80.00 DR` and `80,00 H`. OD means overdrawn. */
const DIRECTION_MARKER_PATTERN = /(?<=[\d\s])(CR|DR|OD|[CDSH])\.?$/i;
const LEARNED_FIELDS = [...MONEY_FIELDS, 'balance', 'owed', 'total_fee', 'other_fee'];
/** A card issuer thanks for the money that it has received. */
const CARD_PAYMENT_PATTERN = /\b(?:payment|pymt)\b.{0,20}thank you/i;

interface Figure {
  readonly value: Decimal;
  readonly marker: Direction | undefined;
  readonly currency: string | undefined;
}

/** Returns the sign of an amount, or undefined for zero. This works before the decimal mark is known. */
function signOf(text: string | undefined): Sign | undefined {
  if (text === undefined || !/[1-9]/.test(text)) return undefined;
  const { number, marker } = splitMarker(text);
  return marker === 'out' || splitSign(number).isNegative ? 'minus' : 'plus';
}

function splitMarker(text: string): { readonly number: string; readonly marker: Direction | undefined } {
  const markerMatch = DIRECTION_MARKER_PATTERN.exec(text);
  if (!markerMatch) return { number: text, marker: undefined };
  return { number: text.slice(0, markerMatch.index).trim(), marker: /^[CH]/i.test(markerMatch[0]) ? 'in' : 'out' };
}

/** Detects the sign conventions from the whole file, then parses the amounts of each row. */
export class StatementAmounts {
  private readonly debits: ColumnSign;
  private readonly credits: ColumnSign;
  private readonly fees: ColumnSign;
  private readonly unit: MinorUnits;
  /**
   * The number of the first line with each kind of amount: `marked` as a credit, `negative`, or `bare` (with neither a
   * marker nor a direction).
   */
  private readonly firstLineByForm: { marked?: number; negative?: number; bare?: number; cardPayment?: number } = {};
  private hasIncomingWord = false;
  private readonly creditSign: Sign | undefined;

  constructor(
    private readonly format: AmountFormat,
    private readonly directions: Vocabulary<Direction>,
    { charges, credits, 'minor-units': minorUnits }: ImportProfile,
  ) {
    this.creditSign = credits;
    this.unit = new MinorUnits(minorUnits);
    this.debits = new ColumnSign('debit', charges);
    this.credits = new ColumnSign('credit', credits);
    this.fees = new ColumnSign('fee', charges);
  }

  learn(texts: FieldTexts, line: number): void {
    for (const field of LEARNED_FIELDS) this.learnFigure(texts.get(field), line);
    for (const text of cellsOf(texts, 'included_fee')) this.learnFigure(text, line);
    this.unit.learn(texts, line);
    this.debits.learn(signOf(texts.get('debit')), line);
    this.credits.learn(signOf(texts.get('credit')), line);
    if (!texts.has('net')) this.fees.learn(signOf(texts.get('fee')), line);
    for (const text of cellsOf(texts, 'included_fee')) this.fees.learn(signOf(text), line);
    const amount = texts.get('amount') ?? '';
    const sign = signOf(amount);
    if (sign === 'minus') this.firstLineByForm.negative ??= line;
    else if (splitMarker(amount).marker === 'in') this.firstLineByForm.marked ??= line;
    else if (sign === 'plus' && !texts.has('direction')) this.firstLineByForm.bare ??= line;
    const hasBalance = texts.has('balance') || texts.has('owed');
    if (sign === 'minus' && !hasBalance && CARD_PAYMENT_PATTERN.test(texts.get('metadata_text') ?? ''))
      this.firstLineByForm.cardPayment ??= line;
    if (texts.has('direction')) this.hasIncomingWord ||= this.directions.meaningOf(texts.get('direction')!) === 'in';
  }

  learnFigure(text: string | undefined, line: number): void {
    if (text !== undefined) this.format.learn(splitMarker(text).number, line);
  }

  /** Chooses the unit and the sign conventions. Throws a UsageError if the file is ambiguous. */
  decide(header: HeaderMapping | undefined): void {
    this.unit.decide(header?.columnUses() ?? []);
    for (const column of [this.debits, this.credits, this.fees]) column.decide();
    const { marked, negative, bare, cardPayment } = this.firstLineByForm;
    // American Express and Discover write purchases without a minus.
    if (cardPayment !== undefined && header?.rules.optional.has('direction') && !header.has('debit'))
      throw missingOption('a payment to a card has a minus', signChoices(header), cardPayment);
    if (marked === undefined || bare === undefined || negative !== undefined) return;
    const problem = `the amount is marked as a credit in line ${marked} and has no mark in line ${bare}`;
    throw missingOption(problem, { '--set direction=out': 'if amounts without a mark went out' });
  }

  /** Returns the texts with the word that decides the direction of the amount, or without one. Throws RowError. */
  withDirection(texts: FieldTexts, header: HeaderMapping): FieldTexts {
    if (!header.has('direction') || texts.has('debit') || texts.has('credit')) return texts;
    const [word, isPositive] = [texts.get('direction') ?? '', signOf(texts.get('amount')) === 'plus'];
    const [meaning, isGiven] = [this.directions.meaningOf(word), this.directions.isUserDefined(word)];
    // A column that was found by its title never overrules the signs of a file.
    if (header.rules.optional.has('direction') && this.firstLineByForm.negative !== undefined) {
      if (!isPositive || meaning !== 'out' || word === '-')
        return new Map([...texts].filter(([field]) => field !== 'direction'));
      const { title } = header.columnOfField('direction')!;
      const choices = { [mapOption('direction', title)]: 'if that column decides', ...signChoices(header) };
      throw new RowError({ problem: `column ${title} says ${word}, but the amount has no minus`, choices });
    }
    if (isGiven) return new Map([...texts, ['direction', word]]);
    // By itself, the type D may stand for a deposit, and S for a sale.
    const isType =
      header.rules.optional.has('direction') && TYPE_TITLES.includes(header.columnOfField('direction')!.name);
    const isLoneLetter = isType && word.length === 1 && !this.hasIncomingWord;
    if (!isPositive || splitMarker(texts.get('amount')!).marker || (meaning && !isLoneLetter)) return texts;
    const problem = word === '' ? 'the direction is empty' : `the direction ${JSON.stringify(word)} is unknown`;
    const allIncoming = isType && { '--set direction=in': 'if all money came in' };
    throw new RowError({ problem, choices: { ...directionChoices(word), ...allIncoming } });
  }

  /** Parses the amounts of a row. Throws RowError. */
  read(texts: FieldTexts): RowAmounts {
    const [amount, debit, credit, fee, net] = MONEY_FIELDS.map((field) => this.figure(field, texts.get(field)));
    const currencies = [amount, debit, credit, fee, net].flatMap((figure) => figure?.currency ?? []);
    if (new Set(currencies.map(currencyCode)).size > 1) throw new RowError('the amounts are in different currencies');
    const gross = this.grossOf(amount, this.debitCreditAmount(debit, credit), texts.get('direction'));
    this.unit.checkCurrency(texts.get('currency'));
    // If the direction has given the amount its sign, the net amount gets the same one.
    const isTurned = amount !== undefined && gross.isNegative() !== amount.value.isNegative();
    const chargedFee = this.feeOf(gross, fee?.value, isTurned ? net?.value.abs().times(gross.s) : net?.value);
    const included = this.sumOf(texts, 'included_fee');
    const other = this.sumOf(texts, 'other_fee', ...(texts.has('included_fee') ? [] : ['total_fee']));
    const [identifying, before] = [gross.plus(included), gross.plus(included).plus(other)];
    if (hasComparableGross(texts) && !this.sumOf(texts, 'gross').abs().equals(before.abs())) {
      const problem = `the net amount and the fees make ${formatDecimal(before)}, which is not the gross amount`;
      throw new RowError({ problem, choices: { '--set gross=': 'if the net amount and the fees are right' } });
    }
    const fees = chargedFee.plus(included).plus(other);
    return { gross: before, fee: fees, net: gross.minus(chargedFee), currency: currencies[0], identifying };
  }

  private sumOf(texts: FieldTexts, ...fields: string[]): Decimal {
    const figures = fields.flatMap((field) => cellsOf(texts, field).map((text) => this.figure(field, text)));
    return figures.reduce((sum, figure) => sum.plus(this.fees.normalize(figure?.value)), ZERO);
  }

  /** Parses the running balance of a row. Throws RowError. */
  balance(texts: FieldTexts): Decimal | undefined {
    const owed = this.figure('owed', texts.get('owed'));
    if (owed) return owed.marker === undefined ? owed.value.negated() : owed.value;
    return this.figure('balance', texts.get('balance'))?.value;
  }

  /** Parses a signed number. Returns undefined if the text is not a number. */
  number(text: string | undefined): Decimal | undefined {
    const value = text === undefined ? undefined : this.parse(text)?.value;
    return value && this.unit.toMajor(value);
  }

  private parse(text: string): Figure | undefined {
    const { number, marker } = splitMarker(text);
    const { text: plain, currency } = this.format.readSigned(number);
    const value = parseExact(plain);
    if (value === undefined || (marker === 'in' && value.lt(0))) return undefined;
    return { value: marker === 'out' ? value.abs().negated() : value, marker, currency };
  }

  private figure(field: string, text: string | undefined): Figure | undefined {
    // Accounting formats show a dash for an empty amount.
    if (text === undefined || /^[-–—]+$/.test(text)) return undefined;
    const figure = this.parse(text);
    if (figure) return { value: this.unit.toMajor(figure.value), marker: figure.marker, currency: figure.currency };
    const advice = field === 'balance' ? '; --set balance= leaves the column out' : '';
    throw new RowError(`${field} ${JSON.stringify(text)} is not an amount${advice}`);
  }

  private debitCreditAmount(debit: Figure | undefined, credit: Figure | undefined): Decimal | undefined {
    if (!debit && !credit) return undefined;
    if (debit?.value.isZero() === false && credit?.value.isZero() === false) {
      throw new RowError('debit and credit both have an amount');
    }
    const receivedAmount = credit?.marker ? credit.value : this.credits.normalize(credit?.value);
    return debit?.marker ? receivedAmount.plus(debit.value) : receivedAmount.minus(this.debits.normalize(debit?.value));
  }

  private grossOf(
    amount: Figure | undefined,
    debitCreditAmount: Decimal | undefined,
    word: string | undefined,
  ): Decimal {
    if (!amount) {
      if (debitCreditAmount === undefined) throw new RowError('amount is missing');
      return debitCreditAmount;
    }
    const { value, marker } = amount;
    if (debitCreditAmount !== undefined) {
      if (value.equals(debitCreditAmount) || value.equals(debitCreditAmount.abs())) return debitCreditAmount;
      const problem = `the amount is ${formatDecimal(value)}, but debit and credit say ${formatDecimal(debitCreditAmount)}`;
      throw new RowError(`${problem}; --map amount=COLUMN or --map debit=COLUMN selects the one to use`);
    }
    if (word === undefined || marker !== undefined || value.isZero()) return value;
    const direction = this.directions.meaningOf(word);
    if (direction === undefined)
      throw new RowError({
        problem: `the direction ${JSON.stringify(word)} is unknown`,
        choices: directionChoices(word),
      });
    if (direction === 'in' && value.isNegative() && this.creditSign !== 'minus')
      throw new RowError('amount is negative, but the direction is in');
    return direction === 'in' ? value.abs() : value.abs().negated();
  }

  /**
   * Returns the fee. If the row has a net amount, the net amount determines whether the fee was charged or refunded.
   */
  private feeOf(gross: Decimal, fee: Decimal | undefined, net: Decimal | undefined): Decimal {
    if (net === undefined) return this.fees.normalize(fee);
    const difference = gross.minus(net);
    if (fee === undefined || fee.abs().equals(difference.abs())) return difference;
    throw new RowError(
      `net is ${formatDecimal(net)}, but the amount is ${formatDecimal(gross)} and the fee ${formatDecimal(fee)}`,
    );
  }
}

function signChoices(header: HeaderMapping): Need['choices'] {
  return {
    [`${mapOption('debit', header.columnOfField('amount')!.title)} --charges plus`]:
      'if amounts without a minus went out',
    '--set direction=': 'if the signs are right',
  };
}

function cellsOf(texts: FieldTexts, field: string): readonly string[] {
  return texts.get(field)?.split(CELL_SEPARATOR) ?? [];
}

/** Detects whether a debit, credit or fee column writes its normal amounts as 5.00 or as -5.00. */
class ColumnSign {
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

  /** The result is positive if the money moved as the column's name says, and negative for a refund. */
  normalize(amount: Decimal | undefined): Decimal {
    if (amount === undefined) return ZERO;
    return amount.isNegative() === (this.sign === 'minus') ? amount.abs() : amount.abs().negated();
  }
}

/** A program that converts whole cents to floating point writes 4200.0, which does not show the unit either. */
const DECIMALS_PATTERN = /[.,](?:[1-9]|\d\d)(?!\d)|^-?0[.,]\d*[1-9]|\.\d{3}$/;
const CHOICES = { '--minor-units 2': 'if 150 means 1.50', '--minor-units 0': 'if it means 150' };
/** Stripe's API has these in whole units. It has hundredths of some other currencies without coins, such as ISK. */
const WHOLE_CURRENCIES = /^(?:BIF|CLP|DJF|GNF|JPY|KMF|KRW|MGA|PYG|RWF|VND|VUV|XAF|XOF|XPF)$/i;

/** The unit of the amounts of a statement or a table of transfers. Stripe's reports have dollars, but its API has cents under the same titles. */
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
