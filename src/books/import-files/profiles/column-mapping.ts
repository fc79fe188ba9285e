/** Maps the columns of a file to fields, and decides which rows are imported. */
import { unescapeCellStart, unescapeFormula } from '../../../text/spreadsheet-text';
import { UsageError } from '../../../errors/command-errors';
import { mapOption, missingOption } from '../needs';
import { type Columns, RowError } from '../row-values';

/** Normalizes a column name. For example, `From Account` and `from-account` both become `from_account`. */
export function columnName(text: string): string {
  return text
    .normalize('NFKC')
    .trim()
    .toLowerCase()
    .replace(/[\s-]+/g, '_');
}

/**
 * The rules given by `--map`, `--set`, `--only` and `--skip`. Field and column names are normalized by `columnName`.
 */
export interface MappingRules {
  /** Candidate columns for each field. The first one that exists in the file is used. */
  readonly map: ReadonlyMap<string, readonly string[]>;
  /**
   * Fields of `map` that may be missing from the file. A profile marks such a field by ending the field's column list
   * with an empty name.
   */
  readonly optional: ReadonlySet<string>;
  /** The value of each field when no column provides a value. `{Column}` is replaced by the value of that column. */
  readonly set: ReadonlyMap<string, string>;
  /**
   * Required values, keyed by column or field name. A row is imported only if each listed column holds one of that
   * column's required values.
   */
  readonly only: ReadonlyMap<string, readonly string[]>;
  /**
   * Excluded values, keyed by column or field name. A row is skipped if a listed column holds one of that column's
   * excluded values.
   */
  readonly skip: ReadonlyMap<string, readonly string[]>;
  /** Titles that the profile knows to be irrelevant, unless a field reads them. `*` is a wildcard. */
  readonly ignored: readonly string[];
  readonly omitsDescriptions?: boolean;
  /** The columns that `--unused` declares to be irrelevant. A file need not have them. */
  readonly unused: readonly string[];
}

/**
 * If several columns match one of these fields, the import does not guess, because a wrong choice would move wrong
 * amounts.
 */
const NEVER_GUESSED_FIELDS = new Set(['amount', 'debit', 'credit', 'fee', 'net', 'currency']);
/** Fields that read all of their columns, and add them up. */
export const SUMMED_FIELDS = ['included_fee', 'gross'];
/**
 * Fields that hold money. The column name of such a field may include a currency, as in `Amount (EUR)` or
 * `Betrag in €`.
 */
const MONEY_FIELDS = new Set(['amount', 'debit', 'credit', 'balance', 'owed']);
const CURRENCY_SUFFIX_PATTERN = /^(.+?)(?:_(?:in_|en_)?|_?[([])([a-z]{3}|[$€£¥]|euros?)[)\]]?$/;
export const CURRENCIES: ReadonlySet<string> = new Set(Intl.supportedValuesOf('currency'));
const OCCURRENCE_PATTERN = / \(occurrence (\d+)\)$/;
/**
 * Columns that are prepended to a row in the file of refused rows. They are prepended again each time the row is
 * refused.
 */
export const REFUSED_ROW_COLUMNS = ['line', 'result', 'message'];

/**
 * Appends the occurrence number to a message. The id of a statement row depends on how many identical rows precede it,
 * so the file of refused rows must preserve that number.
 */
export function withOccurrence(message: string, occurrence = 1): string {
  return occurrence === 1 ? message : `${message} (occurrence ${occurrence})`;
}

/** The fields and filters that read a column. */
export interface ColumnUse {
  readonly column: string;
  readonly usedAs: readonly string[];
  /** Why a column of a journal is not used. */
  readonly reason?: string;
}

/** Completes a message about a file with the columns that may be what is missing. */
export function describeUnused(uses: readonly ColumnUse[]): string {
  const titles = uses.flatMap(({ column, usedAs }) => (usedAs.length === 0 ? column : []));
  return titles.length === 0 ? 'all columns are used' : `these columns are not used: ${titles.join(', ')}`;
}

export interface Column {
  readonly index: number;
  /** As the file has it, or else the column's number. */
  readonly title: string;
  /** The title, normalized by `columnName`. */
  readonly name: string;
  /** What an option calls the column. A title with `=` cannot stand before the `=` of `--skip`. */
  readonly reference: string;
  readonly usedAs: readonly string[];
  /** Whether the profile or `--unused` says that it does not matter. */
  readonly isDeclared: boolean;
}

interface Condition {
  readonly column: number;
  readonly texts: readonly RegExp[];
  /** True if matching rows are included, false if they are excluded. */
  readonly isIncluded: boolean;
}

/** A template is a list of literal strings and column indexes. Each index is replaced by the value of that column. */
type Template = readonly (string | number)[];

/**
 * The mapping rules applied to the header of one file. The constructor throws a UsageError if the rules don't match the
 * header.
 */
export class HeaderMapping {
  private readonly names: readonly string[];
  /** Index of the file's first original column, after any columns prepended to refused rows. */
  private readonly firstColumn: number;
  /** Returns the text of a cell without the quotes that protect it in a spreadsheet. */
  private readonly textOf: (cells: readonly string[], column: number) => string;
  private readonly sources: { readonly field: string; readonly column: number }[] = [];
  private readonly templates: { readonly field: string; readonly column: number; readonly parts: Template }[] = [];
  private readonly conditions: readonly Condition[];
  private readonly declaredUnused: ReadonlySet<number>;
  /** The file's own columns. */
  readonly columns: readonly Column[];
  /** The number of cells that a row needs. Some banks end only the header with a separator. */
  readonly minWidth: number;
  /** The currency named in the header of the amount column, if any. */
  currency: string | undefined;

  /** @param implicitColumns fields that are mapped automatically to a column of the same name */
  constructor(
    private readonly given: readonly string[],
    private readonly implicitColumns: Columns,
    readonly rules: MappingRules,
  ) {
    this.names = given.map(columnName);
    let firstColumn = 0;
    while (REFUSED_ROW_COLUMNS.every((name, i) => this.names[firstColumn + i] === name))
      firstColumn += REFUSED_ROW_COLUMNS.length;
    this.firstColumn = firstColumn;
    const unescape = this.isRefusedRowsFile ? unescapeFormula : unescapeCellStart;
    this.textOf = (cells, column) => unescape(cells[column] ?? '');
    for (const [field, columns] of rules.map) this.addSource(field, columns);
    for (const [field, text] of rules.set) this.addTemplate(field, text);
    this.conditions = [
      ...this.conditionsOf('--only', rules.only, true),
      ...this.conditionsOf('--skip', rules.skip, false),
    ];
    this.declaredUnused = new Set(rules.unused.flatMap((name) => [this.indexOf(name), this.names.lastIndexOf(name)]));
    this.addImplicitSources();
    const ignored = rules.ignored.map(patternOf);
    this.columns = [...this.names.keys()].slice(firstColumn).map((index) => this.columnAt(index, ignored));
    this.minWidth = (this.columns.findLast(({ name, usedAs }) => name !== '' || usedAs.length > 0)?.index ?? 0) + 1;
    this.requireUnused();
  }

  get width(): number {
    return this.given.length;
  }

  get isRefusedRowsFile(): boolean {
    return this.firstColumn > 0;
  }

  /** Returns whether a column or a `--set` value provides this field. */
  has(field: string): boolean {
    return this.columnOf(field) !== undefined || (this.rules.set.get(field) ?? '') !== '';
  }

  /** Returns whether the field is provided, or was deliberately disabled with an empty `--set` value. */
  isDecided(field: string): boolean {
    return this.has(field) || this.rules.set.has(field);
  }

  isCandidate(field: string, name: string): boolean {
    return this.rules.map.get(field)?.includes(name) === true;
  }

  /** Returns whether `--only` lists the values of this column. */
  isSelected(index: number): boolean {
    return this.conditions.some(({ column, isIncluded }) => column === index && isIncluded);
  }

  /** Returns whether `--unused` names this column. */
  isNamedUnused(index: number): boolean {
    return this.declaredUnused.has(index);
  }

  columnUses(): ColumnUse[] {
    return this.columns.map(({ title, usedAs }) => ({ column: title, usedAs }));
  }

  columnOfField(field: string): Column | undefined {
    return this.columns.find(({ usedAs }) => usedAs.includes(field));
  }

  cellOf(field: string, cells: readonly string[]): string | undefined {
    return cells[this.columnOf(field) ?? -1];
  }

  /** Returns whether `--only` or `--skip` filters on the column of this field. */
  isFiltered(field: string): boolean {
    return this.conditions.some(({ column }) => column === this.columnOf(field));
  }

  /** Returns whether a filter on the column of this field excludes the row. */
  isExcludedBy(field: string, cells: readonly string[]): boolean {
    return this.conditions.some(
      (condition) => condition.column === this.columnOf(field) && !this.meets(condition, cells),
    );
  }

  /** Returns whether no field but the counter account is mapped to a column, and `--skip` and `--unused` do not name it. */
  isFree(index: number): boolean {
    const isMapped = this.sources.some(({ field, column }) => column === index && field !== 'counter_account');
    const isSkipped = this.conditions.some(({ column, isIncluded }) => column === index && !isIncluded);
    return !isMapped && !isSkipped && !this.declaredUnused.has(index);
  }

  /** Returns the cells of a row, except those of the given fields. */
  cellsExcept(fields: readonly string[], cells: readonly string[]): string[] {
    const columns = this.sources.flatMap(({ field, column }) => (fields.includes(field) ? column : []));
    return cells.filter((_, column) => column >= this.firstColumn && !columns.includes(column));
  }

  /** For a refused row, returns its occurrence number among the identical rows of the original statement. */
  occurrenceIn(cells: readonly string[]): number | undefined {
    return this.firstColumn === 0
      ? undefined
      : Number(OCCURRENCE_PATTERN.exec(cells[this.firstColumn - 1] ?? '')?.[1] ?? 1);
  }

  /** For a refused row, returns its line number in the original file. */
  lineIn(cells: readonly string[]): number | undefined {
    const text = this.firstColumn === 0 ? '' : (cells[this.firstColumn - REFUSED_ROW_COLUMNS.length] ?? '');
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
  }

  /**
   * Returns whether the row passes `--only` and `--skip`. A row that is too short to have the filtered column passes,
   * so that the row is reported as an error.
   */
  accepts(cells: readonly string[]): boolean {
    return this.conditions.every((condition) => this.meets(condition, cells));
  }

  /** Returns the cells of the given fields exactly as they appear in the file. */
  rawEntriesOf(cells: readonly string[], fields: ReadonlyMap<string, unknown>): [string, string][] {
    const entries: [string, string][] = [];
    for (const { field, column } of this.sources) if (fields.has(field)) entries.push([field, cells[column] ?? '']);
    return entries;
  }

  /** Returns the fields of a row as pairs of name and value. */
  entriesOf(cells: readonly string[]): [string, string][] {
    const entries: [string, string][] = [];
    for (const { field, column } of this.sources) entries.push([field, this.textOf(cells, column)]);
    for (const { field, column, parts } of this.templates) {
      if ((cells[column] ?? '').trim() === '') entries.push([field, this.fill(parts, cells)]);
    }
    return entries;
  }

  /** Throws a row error if the columns of the row don't match the header. */
  checkShape(cells: readonly string[]): void {
    if (cells.length < this.minWidth || !isBlank(cells.slice(this.width))) {
      throw new RowError(`the row has ${cells.length} fields, the header ${this.width}`);
    }
  }

  private meets({ column, texts, isIncluded }: Condition, cells: readonly string[]): boolean {
    if (column >= cells.length) return true;
    const text = this.textOf(cells, column).trim();
    return texts.some((pattern) => pattern.test(text)) === isIncluded;
  }

  /** Fills in a template. Returns an empty string if every column in the template is empty. */
  private fill(parts: Template, cells: readonly string[]): string {
    const texts = parts.map((part) => (typeof part === 'string' ? part : this.textOf(cells, part).trim()));
    const isEmpty = parts.length > 1 && parts.every((part, i) => typeof part === 'string' || texts[i] === '');
    return isEmpty ? '' : texts.join('').trim();
  }

  private columnAt(index: number, ignored: readonly RegExp[]): Column {
    const [name, title] = [this.names[index]!, this.titleOf(index)];
    const usedAs = [
      ...this.sources.flatMap(({ field, column }) => (column === index ? field : [])),
      ...this.templates.flatMap(({ field, parts }) => (parts.includes(index) ? field : [])),
      ...(this.conditions.some(({ column }) => column === index) ? ['filter'] : []),
    ];
    const isIgnored = ignored.some((pattern) => pattern.test(name) || pattern.test(splitCurrency(name)?.name ?? name));
    const reference = title.includes('=') ? `#${index - this.firstColumn + 1}` : title;
    return { index, title, name, reference, usedAs, isDeclared: isIgnored || this.declaredUnused.has(index) };
  }

  private requireUnused(): void {
    const used = this.columns.find(({ usedAs, index }) => usedAs.length > 0 && this.declaredUnused.has(index));
    if (!used) return;
    const advice = 'map that field to another column, or leave it out with --set FIELD=';
    throw new UsageError(
      `import: --unused names the column ${used.title}, which is used as ${used.usedAs[0]}; ${advice}`,
    );
  }

  /** A line break in a title must not begin a line of a message. */
  private titleOf(index: number): string {
    return this.given[index]?.trim().replace(/[\r\n]+/g, ' ') || String(index - this.firstColumn + 1);
  }

  private columnOf(field: string): number | undefined {
    return this.sources.find((source) => source.field === field)?.column;
  }

  private addSource(field: string, columns: readonly string[]): void {
    let presentColumns = [...new Set(columns)].filter((name) => this.indexOf(name) >= 0);
    if (presentColumns.length === 0 && MONEY_FIELDS.has(field)) {
      presentColumns = this.names.filter((name) => columns.includes(splitCurrency(name)?.name ?? ''));
    }
    const [first] = presentColumns;
    if (first === undefined) {
      if (this.rules.optional.has(field)) return;
      throw new UsageError(
        `import: the file has no column ${columns.join(' or ')} for ${field}; ${this.describeColumns()}`,
      );
    }
    if (SUMMED_FIELDS.includes(field)) {
      this.sources.push(...presentColumns.map((name) => ({ field, column: this.uniqueIndexOf(name) })));
      return;
    }
    if (presentColumns.length > 1 && NEVER_GUESSED_FIELDS.has(field)) {
      const titles = presentColumns.map((name) => this.titleOf(this.indexOf(name)));
      const choices = Object.fromEntries(titles.map((title) => [mapOption(field, title), `if it is ${title}`]));
      throw missingOption(`${field} could be in column ${titles.join(' or ')}`, choices);
    }
    if (['amount', 'debit', 'credit'].includes(field)) this.currency ??= splitCurrency(first)?.currency;
    // Some banks have two currency columns with the same name, one after the balance and one after the amount. Use the
    // column after the amount.
    const columnAfterAmount = (this.columnOf('amount') ?? -2) + 1;
    const isAfterAmount = field === 'currency' && this.names[columnAfterAmount] === first;
    this.sources.push({ field, column: isAfterAmount ? columnAfterAmount : this.uniqueIndexOf(first) });
  }

  private addTemplate(field: string, text: string): void {
    if (text === '') return;
    const column = this.columnOf(field) ?? -1;
    const parts = text
      .split(/\{([^{}]*)\}/)
      .map((part, i) => (i % 2 === 0 ? part : this.columnOfPlaceholder(field, part)));
    this.templates.push({ field, column, parts });
  }

  /** Resolves a placeholder such as `{Type|Description}` to the first of these columns that exists in the file. */
  private columnOfPlaceholder(field: string, text: string): number {
    const name = text
      .split('|')
      .map(columnName)
      .find((candidate) => this.indexOf(candidate) >= 0);
    if (name !== undefined) return this.uniqueIndexOf(name);
    throw new UsageError(`import: the file has no column ${text} for ${field}; ${this.describeColumns()}`);
  }

  private conditionsOf(option: string, rules: MappingRules['only'], isIncluded: boolean): Condition[] {
    return [...rules].map(([name, texts]) => {
      const fieldColumn = this.columnOf(name);
      if (this.indexOf(name) < 0 && fieldColumn === undefined) {
        throw new UsageError(`import: the file has no column ${name} for ${option}; ${this.describeColumns()}`);
      }
      const column = this.indexOf(name) < 0 ? (fieldColumn ?? 0) : this.uniqueIndexOf(name);
      return { column, texts: texts.map(patternOf), isIncluded };
    });
  }

  private addImplicitSources(): void {
    const { map, set } = this.rules;
    for (const [column, name] of this.names.entries()) {
      if (column < this.firstColumn || name === '' || this.declaredUnused.has(column)) continue;
      // Columns mapped to debit or credit take precedence over a column that just happens to be called Amount.
      if (name === 'amount' && (this.has('debit') || this.has('credit'))) continue;
      if (!this.implicitColumns.has(name) || map.has(name) || set.has(name)) continue;
      if (this.names.indexOf(name, this.firstColumn) !== column)
        throw new UsageError('import: a column name appears in the header twice');
      this.sources.push({ field: name, column });
    }
  }

  /**
   * Returns the index of a column that is given by name or by 1-based position. Returns -1 if there is no such column.
   * A number prefixed with `#` is always a position.
   */
  private indexOf(name: string): number {
    const namedIndex = this.names.indexOf(name, this.firstColumn);
    if (namedIndex >= 0 || !/^#?[1-9]\d*$/.test(name)) return namedIndex;
    const index = this.firstColumn + Number(name.replace('#', '')) - 1;
    return index < this.width ? index : -1;
  }

  private uniqueIndexOf(name: string): number {
    const at = this.indexOf(name);
    if (this.names.lastIndexOf(name) <= at) return at;
    throw new UsageError(`import: the header has the column ${this.titleOf(at)} twice; name it by its number`);
  }

  private describeColumns(): string {
    const named = [...this.names.keys()].filter((index) => index >= this.firstColumn && this.names[index] !== '');
    return `it has ${named.map((index) => this.titleOf(index)).join(', ')}`;
  }
}

export function isBlank(cells: readonly string[]): boolean {
  return cells.every((cell) => cell.trim() === '');
}

/**
 * Splits a column name such as `amount_(eur)` into the bare name and the currency.
 * @param name a name normalized by `columnName`
 */
export function splitCurrency(name: string): { readonly name: string; readonly currency: string } | undefined {
  const [, bare, given = ''] = CURRENCY_SUFFIX_PATTERN.exec(name) ?? [];
  const currency = given.startsWith('euro') ? 'EUR' : given.toUpperCase();
  return bare !== undefined && (currency.length === 1 || CURRENCIES.has(currency))
    ? { name: bare, currency }
    : undefined;
}

/** Returns a case-insensitive pattern that matches the whole text, with `*` as a wildcard. */
export function patternOf(text: string): RegExp {
  const escaped = text
    .trim()
    .split('*')
    .map((part) => RegExp.escape(part));
  return new RegExp(`^${escaped.join('.*')}$`, 'isu');
}
