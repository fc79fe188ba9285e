/** Says which columns of a file give which fields, and which rows count. */
import { unescapeFormula } from '../../../api/spreadsheet-text';
import { UsageError } from '../terminal';
import { type Columns, RowFault } from './row-values';

/** `From Account` and `from-account` are `from_account`. */
export function columnName(text: string): string {
  return text
    .normalize('NFKC')
    .trim()
    .toLowerCase()
    .replace(/[\s-]+/g, '_');
}

/** What `--map`, `--set`, `--only` and `--skip` say. Fields and columns are spelled as by `columnName`. */
export interface MappingRules {
  /** The columns that may have a field. The first that the file has is taken. */
  readonly map: ReadonlyMap<string, readonly string[]>;
  /** Fields of `map` that the file need not have. In a profile their list ends with an empty name. */
  readonly optional: ReadonlySet<string>;
  /** The text of a field where no column has one; `{Column}` stands for the text of a column. */
  readonly set: ReadonlyMap<string, string>;
  /** Rows must have one of these texts in each of these columns, or columns of these fields. */
  readonly only: ReadonlyMap<string, readonly string[]>;
  /** Rows with one of these texts are left out. */
  readonly skip: ReadonlyMap<string, readonly string[]>;
  readonly ignoresColumns: boolean;
}

/** Fields for which a wrong choice among several columns would move wrong amounts. */
const NEVER_GUESSED = new Set(['amount', 'debit', 'credit', 'fee', 'net', 'currency']);
/** The header of a column of money may name its currency, as in `Amount (EUR)` or `Betrag in €`. */
const MONEY = new Set(['amount', 'debit', 'credit', 'balance', 'owed']);
const WITH_CURRENCY = /^(.+?)(?:_(?:in_|en_)?|_?[([])([a-z]{3}|[$€£¥]|euros?)[)\]]?$/;
const CURRENCIES: ReadonlySet<string> = new Set(Intl.supportedValuesOf('currency'));
const OCCURRENCE = / \(occurrence (\d+)\)$/;
/** What stands before the columns of a refused row, once for each time that it was refused. */
export const REFUSED = ['line', 'result', 'message'];

/** The id of a statement's row depends on how many like it came before, which a file of refused rows has to keep. */
export function withOccurrence(message: string, occurrence = 1): string {
  return occurrence === 1 ? message : `${message} (occurrence ${occurrence})`;
}

interface Condition {
  readonly column: number;
  readonly texts: readonly RegExp[];
  /** Whether rows with such a text are taken or left out. */
  readonly isTaken: boolean;
}

/** A text with the columns whose text goes into it. */
type Template = readonly (string | number)[];

/** The rules for the header of one file. Throws a UsageError if they don't fit. */
export class HeaderMapping {
  private readonly names: readonly string[];
  /** Where the file's own columns begin. */
  private readonly begin: number;
  private readonly sources: { readonly field: string; readonly column: number }[] = [];
  private readonly templates: { readonly field: string; readonly column: number; readonly parts: Template }[] = [];
  private readonly conditions: readonly Condition[];
  private readonly unnamed: readonly number[];
  /** The currency that the header of the amounts names. */
  currency: string | undefined;

  /** @param implicit fields that a column has by its name alone */
  constructor(
    private readonly given: readonly string[],
    private readonly implicit: Columns,
    private readonly rules: MappingRules,
  ) {
    this.names = given.map(columnName);
    let begin = 0;
    while (REFUSED.every((name, i) => this.names[begin + i] === name)) begin += REFUSED.length;
    this.begin = begin;
    for (const [field, columns] of rules.map) this.addSource(field, columns);
    for (const [field, text] of rules.set) this.addTemplate(field, text);
    this.conditions = [
      ...this.conditionsOf('--only', rules.only, true),
      ...this.conditionsOf('--skip', rules.skip, false),
    ];
    this.addImplicitSources();
    this.unnamed = rules.ignoresColumns ? [] : [...this.names.keys()].filter((i) => this.names[i] === '');
  }

  get width(): number {
    return this.given.length;
  }

  get isOfRefusedRows(): boolean {
    return this.begin > 0;
  }

  /** Whether a column or a text gives this field. */
  has(field: string): boolean {
    return this.columnOf(field) !== undefined || (this.rules.set.get(field) ?? '') !== '';
  }

  /** Whether the field is given, or was left out on purpose with an empty text. */
  isDecided(field: string): boolean {
    return this.has(field) || this.rules.set.has(field);
  }

  cellOf(field: string, cells: readonly string[]): string | undefined {
    return cells[this.columnOf(field) ?? -1];
  }

  /** Whether `--only` or `--skip` looks at the column of this field. */
  isFiltered(field: string): boolean {
    return this.conditions.some(({ column }) => column === this.columnOf(field));
  }

  /** Whether that column is a reason why the row is left out. */
  filtersBy(field: string, cells: readonly string[]): boolean {
    return this.conditions.some((condition) => condition.column === this.columnOf(field) && !passes(condition, cells));
  }

  /** The columns that give no field and decide about no row. */
  unusedColumns(): { readonly index: number; readonly title: string }[] {
    // A column that names the counter account, such as a type, may still say the direction.
    const used = this.sources.filter(({ field }) => field !== 'counter_account');
    const taken = new Set([...used, ...this.conditions.filter(({ isTaken }) => !isTaken)].map(({ column }) => column));
    return [...this.names.keys()]
      .filter((index) => index >= this.begin && !taken.has(index))
      .map((index) => ({ index, title: this.given[index]?.trim() || String(this.numberOf(index)) }));
  }

  /** The number by which users name a column. */
  numberOf(index: number): number {
    return index - this.begin + 1;
  }

  /** Which of several identical rows of its statement a refused row was. */
  occurrenceIn(cells: readonly string[]): number | undefined {
    return this.begin === 0 ? undefined : Number(OCCURRENCE.exec(cells[this.begin - 1] ?? '')?.[1] ?? 1);
  }

  /** The line that a refused row had in the file that it comes from. */
  lineIn(cells: readonly string[]): number | undefined {
    const text = this.begin === 0 ? '' : (cells[this.begin - REFUSED.length] ?? '');
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
  }

  /** Whether `--only` and `--skip` let the row pass. A row that ends before the column passes: its error must be seen. */
  takes(cells: readonly string[]): boolean {
    return this.conditions.every((condition) => passes(condition, cells));
  }

  /** The cells of these fields exactly as they are written. */
  rawEntriesOf(cells: readonly string[], fields: ReadonlyMap<string, unknown>): [string, string][] {
    const entries: [string, string][] = [];
    for (const { field, column } of this.sources) if (fields.has(field)) entries.push([field, cells[column] ?? '']);
    return entries;
  }

  /** The fields of a row, by name. */
  entriesOf(cells: readonly string[]): [string, string][] {
    const entries: [string, string][] = [];
    for (const { field, column } of this.sources) entries.push([field, textOf(cells, column)]);
    for (const { field, column, parts } of this.templates) {
      if ((cells[column] ?? '').trim() === '') entries.push([field, fill(parts, cells)]);
    }
    return entries;
  }

  /** Throws RowFault if the row has other columns than the header. */
  checkShape(cells: readonly string[]): void {
    if (cells.length < this.width || !isBlank(cells.slice(this.width))) {
      throw new RowFault(`the row has ${cells.length} fields, the header ${this.width}`);
    }
    const strange = this.unnamed.find((column) => (cells[column] ?? '').trim() !== '');
    if (strange !== undefined) throw new RowFault(`column ${strange + 1} has no name`);
  }

  private columnOf(field: string): number | undefined {
    return this.sources.find((source) => source.field === field)?.column;
  }

  private addSource(field: string, columns: readonly string[]): void {
    let found = [...new Set(columns)].filter((name) => this.indexOf(name) >= 0);
    if (found.length === 0 && MONEY.has(field)) {
      found = this.names.filter((name) => columns.includes(splitCurrency(name)?.name ?? ''));
    }
    const [first] = found;
    if (first === undefined) {
      if (this.rules.optional.has(field)) return;
      throw new UsageError(`import: the file has no column ${columns.join(' or ')} for ${field}; ${this.listed()}`);
    }
    if (found.length > 1 && NEVER_GUESSED.has(field)) {
      const names = found.map((name) => this.given[this.indexOf(name)]?.trim()).join(' or ');
      throw new UsageError(`import: ${field} could be in column ${names}: say which with --map ${field}=COLUMN`);
    }
    if (['amount', 'debit', 'credit'].includes(field)) this.currency ??= splitCurrency(first)?.currency;
    // Some banks have a column of that name behind the balance, and another behind the amount.
    const behindAmount = (this.columnOf('amount') ?? -2) + 1;
    const isBehindAmount = field === 'currency' && this.names[behindAmount] === first;
    this.sources.push({ field, column: isBehindAmount ? behindAmount : this.onlyIndexOf(first) });
  }

  private addTemplate(field: string, text: string): void {
    if (text === '') return;
    const column = this.columnOf(field) ?? -1;
    const parts = text.split(/\{([^{}]*)\}/).map((part, i) => (i % 2 === 0 ? part : this.placeholder(field, part)));
    this.templates.push({ field, column, parts });
  }

  /** `{Type|Description}`: the first column that the file has. */
  private placeholder(field: string, text: string): number {
    const name = text
      .split('|')
      .map(columnName)
      .find((each) => this.indexOf(each) >= 0);
    if (name !== undefined) return this.onlyIndexOf(name);
    throw new UsageError(`import: the file has no column ${text} for ${field}; ${this.listed()}`);
  }

  private conditionsOf(option: string, rules: MappingRules['only'], isTaken: boolean): Condition[] {
    return [...rules].map(([name, texts]) => {
      const ofField = this.columnOf(name);
      if (this.indexOf(name) < 0 && ofField === undefined) {
        throw new UsageError(`import: the file has no column ${name} for ${option}; ${this.listed()}`);
      }
      const column = this.indexOf(name) < 0 ? (ofField ?? 0) : this.onlyIndexOf(name);
      return { column, texts: texts.map(patternOf), isTaken };
    });
  }

  private addImplicitSources(): void {
    const { map, set, ignoresColumns } = this.rules;
    const used = new Set([...this.sources, ...this.conditions].map(({ column }) => column));
    for (const { parts } of this.templates) for (const part of parts) if (typeof part === 'number') used.add(part);
    for (const [column, name] of this.names.entries()) {
      if (column < this.begin || name === '') continue;
      // Columns that were named for debits or credits win over one that is merely called Amount.
      if (name === 'amount' && (this.has('debit') || this.has('credit'))) continue;
      if (this.implicit.has(name) && !map.has(name) && !set.has(name)) {
        if (this.names.indexOf(name, this.begin) !== column) {
          throw new UsageError('import: a name stands in the header twice');
        }
        this.sources.push({ field: name, column });
      } else if (!used.has(column) && !ignoresColumns) {
        const known = [...this.implicit.keys()].join(', ');
        const what = `import: ${JSON.stringify(this.given[column])} in the header is no column of the import`;
        throw new UsageError(
          `${what}; they are ${known}. --map from=COLUMN names another, --ignore-columns leaves them out`,
        );
      }
    }
  }

  /** A number from 1 names a column by its place. With `#` before it, it is never taken for a name. */
  private indexOf(name: string): number {
    const named = this.names.indexOf(name, this.begin);
    if (named >= 0 || !/^#?[1-9]\d*$/.test(name)) return named;
    const index = this.begin + Number(name.replace('#', '')) - 1;
    return index < this.width ? index : -1;
  }

  private onlyIndexOf(name: string): number {
    const at = this.indexOf(name);
    if (this.names.lastIndexOf(name) <= at) return at;
    throw new UsageError(`import: the header has the column ${this.given[at]?.trim()} twice; name it by its number`);
  }

  private listed(): string {
    const names = this.given.slice(this.begin).map((name) => name.trim());
    return `it has ${names.filter((name) => name !== '').join(', ')}`;
  }
}

export function isBlank(cells: readonly string[]): boolean {
  return cells.every((cell) => cell.trim() === '');
}

/** @param name as `columnName` spells it */
export function splitCurrency(name: string): { readonly name: string; readonly currency: string } | undefined {
  const [, bare, given = ''] = WITH_CURRENCY.exec(name) ?? [];
  const currency = given.startsWith('euro') ? 'EUR' : given.toUpperCase();
  return bare !== undefined && (currency.length === 1 || CURRENCIES.has(currency))
    ? { name: bare, currency }
    : undefined;
}

function passes({ column, texts, isTaken }: Condition, cells: readonly string[]): boolean {
  if (column >= cells.length) return true;
  const text = textOf(cells, column).trim();
  return texts.some((pattern) => pattern.test(text)) === isTaken;
}

function textOf(cells: readonly string[], column: number): string {
  const text = cells[column] ?? '';
  return text.startsWith("'") ? unescapeFormula(text) : text;
}

/** Empty if all columns in it are. */
function fill(parts: Template, cells: readonly string[]): string {
  const isEmpty =
    parts.length > 1 && parts.every((part) => typeof part === 'string' || textOf(cells, part).trim() === '');
  if (isEmpty) return '';
  return parts
    .map((part) => (typeof part === 'string' ? part : textOf(cells, part).trim()))
    .join('')
    .trim();
}

/** The whole text, in small or capital letters; `*` stands for anything. */
export function patternOf(text: string): RegExp {
  const escaped = text
    .trim()
    .split('*')
    .map((part) => part.replace(/[\\^$.|?+()[\]{}]/g, '\\$&'));
  return new RegExp(`^${escaped.join('.*')}$`, 'isu');
}
