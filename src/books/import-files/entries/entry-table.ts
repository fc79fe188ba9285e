/** Reads a table in which each row has one account and an amount. */
import { type Decimal } from 'decimal.js';
import { isEndRowName } from '../../../text/end-row';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { requireKnownFields, requireUnstoredDescriptions, tableOptions } from '../formats/file-header';
import { FilePasses, openText, type PassControl } from '../import-input';
import { currencyCode, isCurrencyOf } from '../formats/amount-format';
import { csvFields, SEPARATORS } from '../formats/csv-fields';
import { looksLikeDate, zoneOfTitle } from '../formats/date-format';
import { type TableOptions } from '../formats/table-options';
import { hasTotalLabel } from '../row-reader';
import { type InputRecord } from '../input-records';
import { MissingOptions, throwIfNeeded, ValidationErrors } from '../needs';
import { columnName, type ColumnUse, describeUnused, HeaderMapping, isBlank } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { CELL_ERROR_PATTERN } from '../row-columns';
import { type RowFate } from '../row-fates';
import { type Columns, ledgerOf, RowError } from '../row-values';
import { parseExact, ZERO } from '../statement/exact';
import { requireUnitOfTitles } from '../statement/row-amounts';
import { type FieldTexts } from '../statement/statement-fields';
import { type Direction, DIRECTION_WORDS, directionChoices, labelOf, Vocabulary } from '../statement/words';
import { UsageError } from '../../../errors/command-errors';
import { UndeclaredColumns } from '../undeclared-columns';
import { AMOUNT_COLUMNS, balancesProfileOf } from './entry-columns';

/** The line below the header and the last line of what `psql` prints. */
const PSQL_DECORATION_PATTERN = /^(?:-+(?:\+-+)+|\(\d+ \p{L}+\))$/u;

/** NULL in the text format of Postgres' COPY and in MySQL's exports. It must not become an account, an id or a label. */
const COPY_NULL = '\\N';

/** QuickBooks writes each amount as a formula that consists of a number. */
const NUMBER_FORMULA_PATTERN = /^=(?:([-+]?[\d.]+)|"([^"]*)")$/;

export interface AccountAmount {
  readonly account: string;
  readonly ledger: string | undefined;
  /** Credits minus debits. */
  readonly amount: Decimal;
}

/** Is told of each row that has no entry or balance. */
export type SkipObserver = (fate: RowFate, line: number) => void;

export class EntryTable {
  header: HeaderMapping | undefined;
  /** The titles of the columns, normalized by `columnName`. */
  names: readonly string[] = [];
  /** The number of rows that the last pass has read, including titles, the header and empty rows. */
  rowCount = 0;
  readonly options: TableOptions;
  private moneyFields: readonly string[] = [];
  private readonly directions: Vocabulary<Direction>;

  /** @param scales the decimal places of the ledgers that the caller may read */
  constructor(
    private readonly passes: FilePasses,
    private readonly columns: Columns,
    readonly profile: ImportProfile,
    private readonly scales: ReadonlyMap<string, number>,
  ) {
    this.options = passes.reader.table!;
    this.directions = new Vocabulary(DIRECTION_WORDS, profile.direction);
  }

  /** Whether only its sign tells a debit from a credit. */
  get hasSignedAmounts(): boolean {
    return this.moneyFields.length === 1 && this.header?.has('direction') === false;
  }

  /** Reads a table whose rows do not depend on one another. A RowError, also one of `visit`, is added to `errors`. */
  read(
    errors: ValidationErrors,
    visit: (texts: FieldTexts, line: number, cells: readonly string[]) => void,
    skip?: SkipObserver,
  ): Promise<void> {
    const visitRow = (cells: readonly string[], { line }: InputRecord): void => {
      if (!this.header!.accepts(cells)) return skip?.('filtered', line);
      const texts = this.textsOf(cells);
      // hledger's total of balances can have several currencies, or a sign after the currency.
      if (this.isTotal(cells, texts) || texts.get('account') === 'total') return skip?.('total', line);
      if (this.isFooter(cells, texts) || isEndRowName(cells[0] ?? '')) return skip?.('text', line);
      this.check(cells, texts);
      visit(texts, line, cells);
    };
    return this.scan(errors, visitRow, skip);
  }

  /** Passes the cells of each row below the header to `visit`, until `isFinished` is true. */
  async scan(
    errors: ValidationErrors,
    visit: (cells: readonly string[], record: InputRecord) => void,
    skip?: SkipObserver,
    isFinished?: () => boolean,
  ): Promise<void> {
    const { headerLine, names } = this.options.layout;
    this.header = names && this.headerOf(names);
    this.rowCount = 0;
    for await (const records of this.passes.records()) {
      for (const record of records) {
        this.rowCount++;
        try {
          const cells = record.line < headerLine ? titleFateOf(record) : this.cellsOf(record);
          if (typeof cells === 'string') skip?.(cells, record.line);
          else visit(cells, record);
        } catch (error) {
          if (!(error instanceof RowError)) throw error;
          errors.add(record.line, error.mistake);
        }
      }
      if (isFinished?.()) return;
    }
  }

  /** Returns the fields that are not empty. */
  textsOf(cells: readonly string[]): Map<string, string> {
    const texts = new Map<string, string>();
    for (const [field, cell] of this.header!.entriesOf(cells)) {
      const text = cell.trim();
      if (text !== '') texts.set(field, this.moneyFields.includes(field) ? withoutFormula(text) : text);
    }
    return texts;
  }

  /** Throws RowError if the row does not fit the header, or a field has the error of a formula. */
  check(cells: readonly string[], texts: FieldTexts): void {
    for (const [field, text] of texts)
      if (CELL_ERROR_PATTERN.test(text)) throw new RowError(`${field} is ${text}, a spreadsheet error`);
    this.header!.checkShape(cells);
  }

  hasMoney(texts: FieldTexts): boolean {
    return this.moneyFields.some((field) => texts.has(field));
  }

  isTotal(cells: readonly string[], texts: FieldTexts): boolean {
    const account = texts.get('account');
    if (account !== undefined && texts.has('transaction')) return false;
    const first = cells.find((cell) => cell.trim() !== '')!.trim();
    // "Total" in the description of an entry is the name of a company.
    if (account !== undefined && first === texts.get('metadata_text') && first !== account) return false;
    if (labelOf(withoutFormula(first)) === undefined) return false;
    if (hasTotalLabel(cells.map(withoutFormula))) return true;
    // A label that goes on, as in "Total for 25", could also begin the name of an account or a description.
    const isLabelled = account === undefined && this.hasMoney(texts) && labelOf(first)?.kind === 'total';
    return isLabelled && !looksLikeDate(texts.get('effective_time') ?? '');
  }

  /** Returns the only cell of a row that has nothing but a heading or a remark. */
  noteOf(cells: readonly string[], texts: FieldTexts): string | undefined {
    if (this.hasMoney(texts)) return undefined;
    const [text = '', second] = cells.filter((cell) => cell.trim() !== '');
    // A row with the wrong separator, or in one pair of quotes, also has only one cell.
    const isWholeRow = SEPARATORS.some((separator) => text.split(separator).length >= Math.max(3, this.names.length));
    return second !== undefined || isWholeRow ? undefined : text.trim();
  }

  /** Shows a row to the detection of the decimal mark. */
  learn(texts: FieldTexts, line: number): void {
    for (const field of this.moneyFields) this.options.amounts.learn(texts.get(field) ?? '', line);
  }

  /** Reads the text of an amount, with its sign. Throws RowError. */
  numberOf(text: string | undefined): Decimal {
    return isEmptyAmount(text) ? ZERO : this.figureOf(withoutFormula(text!.trim())).value;
  }

  /** Returns the credits minus the debits of a row as they are written, and the currency beside them. Throws RowError. */
  moneyOf(texts: FieldTexts): { readonly amount: Decimal; readonly currency: string | undefined } {
    let amount = ZERO;
    let currency: string | undefined;
    for (const field of this.moneyFields) {
      const text = texts.get(field);
      if (text === undefined && field === 'amount') throw new RowError('the amount is missing');
      if (isEmptyAmount(text)) continue;
      const figure = this.figureOf(text!);
      currency ??= figure.currency;
      const value = this.isDebit(field, texts, figure.value) ? figure.value.negated() : figure.value;
      amount = amount === ZERO && !value.isZero() ? value : amount.plus(value);
    }
    return { amount, currency };
  }

  /** Throws RowError. The account may be empty only if the amount is zero. */
  amountOf(texts: FieldTexts): AccountAmount {
    const { amount, currency: amountCurrency } = this.moneyOf(texts);
    const ledger = ledgerOf(texts.get('ledger') ?? this.profile.ledger, this.currencyOf(texts), amountCurrency);
    const name = texts.get('account') ?? '';
    const account = normaliseName(name) ?? '';
    if (amount.isZero()) return { account, ledger, amount };
    if (account === '') throw new RowError(name ? `${name} is not a valid account name` : 'the account is missing');
    return { account, ledger, amount: this.inWholeUnits(amount, ledger) };
  }

  private figureOf(text: string): { readonly value: Decimal; readonly currency: string | undefined } {
    const read = this.options.amounts.readSigned(text);
    const value = parseExact(read.text);
    if (!value) throw new RowError(`${JSON.stringify(text)} is not an amount`);
    return { value, currency: read.currency };
  }

  private currencyOf(texts: FieldTexts): string | undefined {
    const inTitle = this.header?.currency;
    // GnuCash puts the kind of the commodity first.
    const inCell = texts.get('currency')?.replace(/^CURRENCY::/, '');
    if (inCell === undefined || inTitle === undefined || isCurrencyOf(currencyCode(inCell), inTitle))
      return inCell ?? inTitle;
    const problem = `the currency is ${inCell}, but the title of the amount says ${inTitle}`;
    throw new RowError({ problem, choices: { '--set currency=': `if all amounts are in ${inTitle}` } });
  }

  private isDebit(field: string, texts: FieldTexts, value: Decimal): boolean {
    if (field === 'debit') return this.profile.charges !== 'minus';
    if (field === 'credit' || this.hasSignedAmounts || value.isZero()) return this.profile.credits === 'minus';
    if (value.isNegative())
      throw new RowError({
        problem: 'the amount has both a minus and a direction',
        choices: { '--set direction=': 'if the signs decide' },
      });
    const word = texts.get('direction') ?? '';
    const direction = this.directions.meaningOf(word);
    if (direction) return direction === 'out';
    throw new RowError({
      problem: `the direction "${word}" is unknown`,
      choices: directionChoices(word, 'for a credit', 'for a debit'),
    });
  }

  private inWholeUnits(given: Decimal, ledger: string | undefined): Decimal {
    const scale = this.scales.get(ledger ?? '');
    const unit = this.profile['minor-units'];
    const places = unit === 'ledger' ? scale : Number(unit ?? 0);
    if (places === undefined)
      throw new RowError(
        ledger
          ? `there is no ledger ${ledger} that you may read`
          : { problem: 'the row has no ledger', choices: { '--ledger CODE': '' } },
      );
    if (places > 0 && !given.isInteger()) throw new RowError(`${given.toFixed()} is no whole number of minor units`);
    const amount = places === 0 ? given : given.times(`1e-${places}`);
    if (scale === undefined || amount.decimalPlaces() <= scale) return amount;
    throw new RowError(`${amount.toFixed()} has more decimal places than the ledger ${ledger}, which has ${scale}`);
  }

  /** QuickBooks ends a report with the time at which it was made, in the column of the accounts. */
  private isFooter(cells: readonly string[], texts: FieldTexts): boolean {
    const note = this.noteOf(cells, texts);
    return note !== undefined && (!texts.has('account') || /\b(?:accrual|cash) basis\b/i.test(note));
  }

  private cellsOf({ bytes }: InputRecord): readonly string[] | RowFate {
    const { hasQuotes, layout } = this.options;
    const text = bytes.toString('utf8');
    const fields = hasQuotes ? csvFields(text, layout.separator) : text.split(layout.separator);
    if (typeof fields === 'string') throw new RowError(`the row has ${fields}`);
    const cells = text.includes(COPY_NULL) ? fields.map((cell) => (cell === COPY_NULL ? '' : cell)) : fields;
    if (isBlank(cells)) return 'empty';
    if (PSQL_DECORATION_PATTERN.test(text)) return 'text';
    if (this.header) return cells;
    this.header = this.headerOf(cells);
    return 'header';
  }

  private headerOf(given: readonly string[]): HeaderMapping {
    const { mapping } = this.options;
    // The trial balance of QuickBooks has no title above its accounts.
    const lacksAccountTitle =
      !this.columns.has('transaction') &&
      given[0]?.trim() === '' &&
      mapping.optional.has('account') &&
      !given.some((title) => mapping.map.get('account')?.includes(columnName(title)));
    const titles = lacksAccountTitle ? ['Account', ...given.slice(1)] : given;
    requireKnownFields('these rows', this.columns, mapping);
    // In other systems, `code` is an account's or a document's number. Debits and credits give way to a mapped amount.
    const isImplicit = (name: string): boolean =>
      !/^(?:code|debit|credit|value|rate)$/.test(name) || mapping.map.has(name);
    const implicitColumns = new Map([...this.columns].filter(([name]) => isImplicit(name)));
    const mapped = new HeaderMapping(titles, implicitColumns, mapping);
    this.requireColumns(mapped);
    // Beside debits and credits, an amount or a direction is not read, even if its title has matched.
    const idle = this.moneyFields.length > 1 ? ['amount', 'direction'] : [];
    const map = new Map([...mapping.map, ...idle.map((field) => [field, []] as const)]);
    const optional = new Set([...mapping.optional, ...idle]);
    const header = new HeaderMapping(titles, implicitColumns, { ...mapping, map, optional });
    if (mapping.omitsDescriptions) requireUnstoredDescriptions(header);
    this.names = titles.map(columnName);
    this.options.dates.title = zoneOfTitle(header);
    if (this.profile['minor-units'] === undefined) requireUnitOfTitles(header.columnUses());
    return header;
  }

  private requireColumns(header: HeaderMapping): void {
    this.moneyFields = header.has('debit') || header.has('credit') ? ['debit', 'credit'] : ['amount'];
    const isJournal = this.columns.has('transaction');
    const grouping = isJournal && !header.has('effective_time') ? ['transaction'] : [];
    const fields = [...grouping, 'account', ...this.moneyFields].filter((each) => !header.has(each));
    if (fields.length === 0) return;
    const alternative =
      isJournal && fields.includes('account') ? '; a bank statement needs --own-account NAME instead' : '';
    throw new MissingOptions([
      {
        problem: `no column has the ${fields.join(' or the ')}`,
        choices: { [fields.map((field) => `--map ${field}=COLUMN`).join(' ')]: '' },
        remark: describeUnused(header.columnUses()) + alternative,
      },
    ]);
  }
}

function titleFateOf({ bytes }: InputRecord): RowFate {
  return /^[\s,;|"]*$/.test(bytes.toString('utf8')) ? 'empty' : 'text';
}

/** Accounting formats show zero as a dash. */
function isEmptyAmount(text: string | undefined): boolean {
  return text === undefined || text === '' || text === '-';
}

function withoutFormula(text: string): string {
  return text.startsWith('=') ? text.replace(NUMBER_FORMULA_PATTERN, '$1$2') : text;
}

// Reads a file of the balances that accounts should have.

export const MAX_COMPARED_ACCOUNTS = 1_000_000;
const MAX_LISTED_LINES = 10;

type Balances = ReadonlyMap<string, AccountAmount>;

/** The rows with figures that are not compared, for one reason. */
export interface SkippedRows {
  readonly reason: 'total' | 'filtered' | 'no account';
  count: number;
  /** The first few of them. */
  readonly lines: number[];
}

export interface ExpectedBalances {
  readonly balances: Balances;
  readonly columns: readonly ColumnUse[];
  readonly skipped: readonly SkippedRows[];
}

/** Throws a UsageError if a row cannot be read. */
export async function readExpectedBalances(
  { path, isSheet }: { readonly path: string; readonly isSheet: boolean },
  flags: ImportProfile,
  scales: ReadonlyMap<string, number>,
  control: PassControl,
): Promise<ExpectedBalances> {
  const { text, open } = await openText(path, flags.encoding, isSheet);
  const profile = balancesProfileOf(text, flags);
  const file = {
    format: 'csv',
    records: isSheet ? 'sheet' : 'lines',
    table: tableOptions(text, profile, false),
    open,
  } as const;
  const passes = new FilePasses(control, file, { kind: undefined, ledger: undefined, namespace: undefined });
  const table = new EntryTable(passes, AMOUNT_COLUMNS, profile, scales);
  let undeclared: UndeclaredColumns | undefined;
  // The second pass reports the same errors.
  await table.read(new ValidationErrors(), (texts, line, cells) => {
    table.learn(texts, line);
    (undeclared ??= new UndeclaredColumns(table.header!, 'balances', undefined)).learn(cells);
  });
  throwIfNeeded(undeclared?.needs() ?? []);
  table.options.amounts.decide();
  const errors = new ValidationErrors();
  const balances = new Map<string, AccountAmount>();
  const skipped: SkippedRows[] = [];
  const skip = (reason: RowFate | 'no account', line: number): void => {
    if (reason !== 'total' && reason !== 'filtered' && reason !== 'no account') return;
    let rows = skipped.find((each) => each.reason === reason);
    if (!rows) skipped.push((rows = { reason, count: 0, lines: [] }));
    if (rows.count++ < MAX_LISTED_LINES) rows.lines.push(line);
  };
  const visit: Parameters<EntryTable['read']>[1] = (texts, line) => {
    const balance = table.amountOf(texts);
    if (balance.account === '') return skip('no account', line);
    if (balances.has(balance.account)) throw new RowError(`${balance.account} is listed twice`);
    balances.set(balance.account, balance);
    if (balances.size > MAX_COMPARED_ACCOUNTS)
      throw new UsageError(`the file has more than ${MAX_COMPARED_ACCOUNTS} accounts; split it, and add --only-listed`);
  };
  await table.read(errors, visit, skip);
  const mistakes = errors.list(20);
  if (mistakes !== '') throw new UsageError(`nothing was compared, because the file has mistakes:${mistakes}`);
  return { balances, columns: table.header?.columnUses() ?? [], skipped };
}
