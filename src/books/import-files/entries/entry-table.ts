/** Reads a table in which each row has one account and an amount. */
import { isUtf8 } from 'node:buffer';
import { type Decimal } from 'decimal.js';
import { UsageError } from '../../../errors/command-errors';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { type FilePasses } from '../file-passes';
import { csvFields } from '../formats/csv-fields';
import { requireKnownFields } from '../formats/file-header';
import { type TableOptions } from '../formats/table-options';
import { hasTotalLabel } from '../formats/table-totals';
import { type InputRecord } from '../input-records';
import { columnName, HeaderMapping, isBlank } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { CELL_ERROR_PATTERN } from '../row-columns';
import { ledgerOf } from '../row-ledger';
import { type Columns, RowError } from '../row-values';
import { parseExact, ZERO } from '../statement/exact';
import { type FieldTexts } from '../statement/statement-fields';
import { type Direction, DIRECTION_WORDS, Vocabulary } from '../statement/words';
import { type ValidationErrors } from '../validation-errors';

/** The line below the header and the last line of what `psql` prints. */
const PSQL_DECORATION_PATTERN = /^(?:-+(?:\+-+)+|\(\d+ \p{L}+\))$/u;

/** NULL in the text format of Postgres' COPY and in MySQL's exports. It must not become an account, an id or a label. */
const COPY_NULL = '\\N';

/** In hledger, a tag `date:` or a date in brackets gives a posting its own date. */
const POSTING_DATE_PATTERN = /(?:^|[\s,])date: *\d|\[\d+[-/.]\d[\d/.=-]*\]/;

export interface AccountAmount {
  readonly account: string;
  readonly ledger: string | undefined;
  /** Credits minus debits. */
  readonly amount: Decimal;
}

export class EntryTable {
  header: HeaderMapping | undefined;
  readonly options: TableOptions;
  /** The first line on which `hledger print` has left a posting's own date in its comment. */
  postingDateLine: number | undefined;
  private commentColumn = -1;
  private moneyFields: readonly string[] = [];
  private readonly directions: Vocabulary<Direction>;

  /** @param scales the decimal places of the ledgers that the caller may read */
  constructor(
    private readonly passes: FilePasses,
    private readonly columns: Columns,
    private readonly profile: ImportProfile,
    private readonly scales: ReadonlyMap<string, number>,
  ) {
    this.options = passes.reader.table!;
    this.directions = new Vocabulary(DIRECTION_WORDS, profile.direction);
  }

  /** Whether only its sign tells a debit from a credit. */
  get hasSignedAmounts(): boolean {
    return this.moneyFields.length === 1 && this.header?.has('direction') === false;
  }

  /** Reads the file once. A RowError, including one that `visit` throws, is added to `errors`. */
  async read(errors: ValidationErrors, visit: (texts: FieldTexts, line: number) => void): Promise<void> {
    const { headerLine, names } = this.options.layout;
    this.header = names && this.headerOf(names);
    for await (const records of this.passes.records()) {
      for (const record of records) {
        try {
          const texts = record.line < headerLine ? undefined : this.textsOf(record);
          if (texts) visit(texts, record.line);
        } catch (error) {
          if (!(error instanceof RowError)) throw error;
          errors.add(record.line, error.message);
        }
      }
    }
  }

  /** Shows a row to the detection of the decimal mark. */
  learn(texts: FieldTexts, line: number): void {
    for (const field of this.moneyFields) this.options.amounts.learn(texts.get(field) ?? '', line);
  }

  /** Throws RowError. The account may be empty only if the amount is zero. */
  amountOf(texts: FieldTexts): AccountAmount {
    const currency = texts.get('currency') ?? this.header?.currency;
    const values: Record<string, unknown> = { ledger: texts.get('ledger'), currency };
    let amount = ZERO;
    for (const field of this.moneyFields) {
      const text = texts.get(field);
      if (text === undefined && field === 'amount') throw new RowError('the amount is missing');
      // Accounting formats show zero as a dash.
      if (text === undefined || text === '-') continue;
      const read = this.options.amounts.readSigned(text);
      const value = parseExact(read.text);
      if (!value) throw new RowError(`${JSON.stringify(text)} is not an amount`);
      values['amountCurrency'] ??= read.currency;
      amount = this.isDebit(field, texts, value) ? amount.minus(value) : amount.plus(value);
    }
    const ledger = ledgerOf(values, this.profile.ledger);
    const name = texts.get('account') ?? '';
    const account = normaliseName(name) ?? '';
    if (amount.isZero()) return { account, ledger, amount };
    if (account === '') throw new RowError(name ? `${name} is not a valid account name` : 'the account is missing');
    return { account, ledger, amount: this.inWholeUnits(amount, ledger) };
  }

  private isDebit(field: string, texts: FieldTexts, value: Decimal): boolean {
    if (field === 'debit') return this.profile.charges !== 'minus';
    if (field === 'credit' || this.hasSignedAmounts || value.isZero()) return this.profile.credits === 'minus';
    if (value.isNegative())
      throw new RowError('the amount has both a minus and a direction; add --set direction= if the signs decide');
    const word = texts.get('direction') ?? '';
    const direction = this.directions.meaningOf(word);
    if (direction) return direction === 'out';
    throw new RowError(`the direction "${word}" is unknown; add --direction '${word}=in' for a credit, or =out`);
  }

  private inWholeUnits(given: Decimal, ledger: string | undefined): Decimal {
    const scale = this.scales.get(ledger ?? '');
    const unit = this.profile['minor-units'];
    const places = unit === 'ledger' ? scale : Number(unit ?? 0);
    if (places === undefined)
      throw new RowError(ledger ? `there is no ledger ${ledger} that you may read` : 'add --ledger CODE');
    if (places > 0 && !given.isInteger()) throw new RowError(`${given.toFixed()} is no whole number of minor units`);
    const amount = places === 0 ? given : given.times(`1e-${places}`);
    if (scale === undefined || amount.decimalPlaces() <= scale) return amount;
    throw new RowError(`${amount.toFixed()} has more decimal places than the ledger ${ledger}, which has ${scale}`);
  }

  private textsOf({ bytes, line }: InputRecord): FieldTexts | undefined {
    const { header } = this;
    const { hasQuotes, layout } = this.options;
    if (!isUtf8(bytes)) throw new RowError('the row is not UTF-8');
    const text = bytes.toString('utf8').replace(/^\ufeff/, '');
    const fields = hasQuotes ? csvFields(text, layout.separator) : text.split(layout.separator);
    if (typeof fields === 'string') throw new RowError(`the row has ${fields}`);
    const cells = fields.map((cell) => (cell === COPY_NULL ? '' : cell));
    if (isBlank(cells) || PSQL_DECORATION_PATTERN.test(text)) return undefined;
    this.header ??= this.headerOf(cells);
    if (!header?.accepts(cells)) return undefined;
    const texts = new Map<string, string>();
    for (const [field, cell] of header.entriesOf(cells)) {
      if (CELL_ERROR_PATTERN.test(cell)) throw new RowError(`${field} is ${cell}, a spreadsheet error`);
      if (cell.trim() !== '') texts.set(field, cell.trim());
    }
    if (!(texts.has('account') && texts.has('transaction')) && hasTotalLabel(cells)) return undefined;
    // hledger's total of balances can have several currencies, or a sign after the currency.
    if (!this.columns.has('transaction') && texts.get('account') === 'total') return undefined;
    header.checkShape(cells);
    if (POSTING_DATE_PATTERN.test(cells[this.commentColumn] ?? '')) this.postingDateLine ??= line;
    return texts;
  }

  private headerOf(titles: readonly string[]): HeaderMapping {
    const { mapping } = this.options;
    requireKnownFields('these rows', this.columns, mapping);
    // In other systems, `code` is an account's or a document's number. Debits and credits give way to a mapped amount.
    const isImplicit = (name: string): boolean => !/^(?:code|debit|credit)$/.test(name) || mapping.map.has(name);
    const header = new HeaderMapping(titles, new Map([...this.columns].filter(([name]) => isImplicit(name))), mapping);
    this.commentColumn = titles.map(columnName).indexOf('posting_comment');
    this.moneyFields = header.has('debit') || header.has('credit') ? ['debit', 'credit'] : ['amount'];
    for (const field of ['transaction', 'account', ...this.moneyFields]) {
      if (this.columns.has(field) && !header.has(field))
        throw new UsageError(`import: no column has the ${field}; add --map ${field}=COLUMN`);
    }
    const inCents = header
      .columnUses()
      .find(
        ({ column, usedAs }) => /cent|minor|pence/i.test(column) && usedAs.some((f) => this.moneyFields.includes(f)),
      );
    if (!inCents || this.profile['minor-units'] !== undefined) return header;
    const advice = 'add --minor-units 2 if 150 means 1.50, or --minor-units 0 if it means 150';
    throw new UsageError(`import: column ${inCents.column} seems to have minor units; ${advice}`);
  }
}
