/** Checks the columns that the import has chosen by their titles against the other columns of a journal. */
import { type Decimal } from 'decimal.js';
import { currencyCode, isCurrencyOf } from '../formats/amount-format';
import { RowError } from '../row-values';
import { ZERO } from '../statement/exact';
import { type ValidationErrors } from '../validation-errors';
import { AccountGuess } from './account-guess';
import { CURRENCY_CODE_TITLES, ENTRY_ID_TITLES, ENTRY_TITLES, TYPE_TITLES } from './entry-columns';
import { type AccountAmount, type EntryTable } from './entry-table';
import { type JournalRow } from './journal-rows';
import { quoted } from '../option-text';

/** A column that could have been chosen for a field. */
interface Rival {
  readonly column: number;
  readonly title: string;
}

export class ColumnGuesses {
  private readonly titles: readonly string[];
  private readonly account: AccountGuess;
  private readonly transactionRivals: readonly Rival[];
  /** A column of amounts that has given way to the debits and credits. */
  private readonly idleAmount: number;
  /** GnuCash's columns that reveal an amount in another commodity than that of its transaction. */
  private readonly worth: { readonly value: number; readonly rate: number } | undefined;
  /** A column that may say "debit" or "credit" beside signed amounts whose sign was not given. */
  private readonly sideColumn: number;
  /** A column that may have the currency of the amounts, or only that of the invoice behind them. */
  private readonly currencyColumn: number;
  private currencyDoubt: { readonly line: number; readonly message: string } | undefined;
  private mergeWarning: string | undefined;
  private firstOppositeLine: number | undefined;
  private hasAgreeingSign = false;

  constructor(private readonly table: EntryTable) {
    const { names, header, profile, options } = table;
    const uses = table.columnUses();
    const idle = (titles: readonly string[]): number =>
      names.findIndex(
        (name, i) => name !== '' && titles.includes(name) && !uses[i]?.usedAs.length && !isDeclaredUnused(name),
      );
    const isDeclaredUnused = (name: string): boolean => options.mapping.unused.includes(name);
    this.titles = uses.map(({ column }) => column);
    this.account = new AccountGuess(table, idle);
    this.currencyColumn = this.isGuessed('currency') && !header?.has('currency') ? idle(CURRENCY_CODE_TITLES) : -1;
    this.transactionRivals = this.rivalsOf('transaction');
    this.idleAmount = this.isGuessed('debit') && header?.has('debit') ? idle(ENTRY_TITLES.amount) : -1;
    const isAmountInAnyCommodity = options.mapping.map.get('amount')?.[0] === 'amount_num.' && this.isGuessed('amount');
    this.worth = isAmountInAnyCommodity ? { value: idle(['value_num.']), rate: idle(['rate/price']) } : undefined;
    this.sideColumn = table.hasSignedAmounts && profile.credits === undefined ? idle(TYPE_TITLES) : -1;
  }

  /** The doubts that do not stop the import because of `--ignore-columns`. */
  get warnings(): string[] {
    const doubt = this.currencyDoubt;
    const currencyWarning = doubt && `line ${doubt.line}: ${doubt.message}`;
    return [this.account.warning, this.mergeWarning, currencyWarning].filter((each) => each !== undefined);
  }

  /** Throws RowError if the row contradicts a choice. */
  checkEntry(row: JournalRow, { amount, ledger }: AccountAmount): void {
    if (amount.isZero()) return this.checkIdleAmount(row);
    this.account.checkEntry(row);
    if (this.currencyColumn >= 0) this.noteCurrency(row, ledger);
    if (this.worth) this.checkWorth(row, this.worth);
    const side = /^(?:(debit|dr)|credit|cr)$/i.exec(row.cells[this.sideColumn]?.trim() ?? '');
    if (!side) return;
    if ((side[1] !== undefined) === amount.isNegative()) this.hasAgreeingSign = true;
    else this.firstOppositeLine ??= row.line;
  }

  /** Returns what `checkTransaction` needs to know of a row. */
  otherIdsOf({ cells }: JournalRow): readonly string[] | undefined {
    const rivals = this.transactionRivals;
    return rivals.length === 0 ? undefined : rivals.map(({ column }) => cells[column]?.trim() ?? '');
  }

  /** Throws RowError if another column divides the entries into several transactions that each balance. */
  checkTransaction(
    name: string,
    entries: readonly (AccountAmount & { readonly otherIds: readonly string[] | undefined })[],
  ): void {
    for (const [i, { title }] of this.transactionRivals.entries()) {
      const sums = new Map<string, Decimal>();
      for (const { otherIds, amount } of entries)
        if (!amount.isZero()) sums.set(otherIds![i]!, (sums.get(otherIds![i]!) ?? ZERO).plus(amount));
      if (sums.size < 2 || sums.has('') || ![...sums.values()].every((sum) => sum.isZero())) continue;
      const advice = `add --map ${quoted(`transaction=${title}`)}, or ${this.keepOption('transaction')} to book them as one`;
      const problem = `consists of ${sums.size} transactions according to the column ${title}`;
      // The balances are the same either way, and scripts with this option rely on the ids.
      if (!this.table.options.mapping.ignoresColumns) throw new RowError(`${problem}; ${advice}`);
      this.mergeWarning ??= `transaction ${name} ${problem}, and is booked as one because of --ignore-columns; ${advice}`;
    }
  }

  /** Call this after the last row. */
  finish(errors: ValidationErrors): void {
    const doubt = this.currencyDoubt;
    if (doubt && !this.table.options.mapping.ignoresColumns) errors.add(doubt.line, doubt.message);
    this.account.finish(errors);
    this.checkSigns(errors);
  }

  private checkSigns(errors: ValidationErrors): void {
    if (this.firstOppositeLine === undefined || this.hasAgreeingSign) return;
    const title = this.titles[this.sideColumn]!;
    const problem = `according to the column ${title}, debits are positive`;
    errors.add(this.firstOppositeLine, `${problem}; add --credits minus, or --credits plus to ignore that column`);
  }

  private isGuessed(field: string): boolean {
    return this.table.options.mapping.optional.has(field);
  }

  private rivalsOf(field: string): Rival[] {
    const columns = this.isGuessed(field) ? (this.table.header?.rivalColumnsOf(field) ?? []) : [];
    return columns.map((column) => ({ column, title: this.titles[column]! }));
  }

  private keepOption(field: string): string {
    return `--map ${quoted(`${field}=${this.chosenTitle(field)}`)}`;
  }

  private chosenTitle(field: string): string {
    return this.table.header!.cellOf(field, this.titles)!;
  }

  private noteCurrency({ cells, line }: JournalRow, ledger: string | undefined): void {
    const currency = cells[this.currencyColumn]?.trim() ?? '';
    if (this.currencyDoubt || currency === '' || ledger === undefined || isCurrencyOf(ledger, currency)) return;
    const title = this.titles[this.currencyColumn]!;
    const advice = `add --map ${quoted(`currency=${title}`)} instead of --ledger, or --unused ${quoted(title)} if the amounts are in ${ledger}`;
    const message = `the ${title} is ${currencyCode(currency)}, but the ledger is ${ledger}; ${advice}`;
    this.currencyDoubt = { line, message };
  }

  private checkIdleAmount({ cells, texts }: JournalRow): void {
    const text = cells[this.idleAmount] ?? '';
    if (!/[1-9]/.test(text) || /[1-9]/.test(`${texts.get('debit') ?? ''}${texts.get('credit') ?? ''}`)) return;
    const title = this.titles[this.idleAmount]!;
    const advice = `add --map ${quoted(`amount=${title}`)} to read that column, or --unused ${quoted(title)}`;
    throw new RowError(`the row has no debit or credit, but its ${title} is ${text.trim()}; ${advice}`);
  }

  private checkWorth({ cells, texts }: JournalRow, { value, rate }: NonNullable<ColumnGuesses['worth']>): void {
    const { table } = this;
    const isForeign =
      value >= 0
        ? !table.numberOf(cells[value]).equals(table.numberOf(texts.get('amount')))
        : !/^(?:1(?:[.,]0*)?)?$/.test(cells[rate]?.trim() ?? '');
    if (!isForeign) return;
    const { ignoresColumns, unused } = table.options.mapping;
    // With these options, a mapped amount turns off everything that the import knows about GnuCash.
    const rest =
      ignoresColumns || unused.some((name) => !ENTRY_ID_TITLES.includes(name))
        ? ` ${this.keepOption('account')} --map currency=Commodity/Currency --credits minus`
        : '';
    const advice =
      value >= 0
        ? `add --map ${quoted(`amount=${this.titles[value]}`)}${rest} to book every entry at its value in that currency`
        : 'export the file with a GnuCash that writes the column Value Num.';
    throw new RowError(`${texts.get('account')} is not kept in the currency of its transaction; ${advice}`);
  }
}
