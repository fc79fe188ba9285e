import { UsageError } from '../../errors/command-errors';
import { type AmountOwner } from './formats/amount-format';
import { type ColumnUse, type HeaderMapping, isBlank, REFUSED_ROW_COLUMNS } from './profiles/column-mapping';
import { csvFields } from './formats/csv-fields';
import { grantOf, type GrantValues, withGrantColumns } from './grant-values';
import { lineId } from './ids/derived-ids';
import { headerOf, MAPPED_ACCOUNT_COLUMNS, MAPPED_COLUMNS } from './formats/file-header';
import { type ImportedAccountFields, type ImportRow, type NamedTransfer, type VerbatimIds } from './import-row';
import { type InputRecord, JsonDocuments, NumberedRecords, RecordSplitter, splitRecords } from './input-records';
import { type Calendar } from '../../text/calendar';
import { definedFields, isObject } from '../../platform/values';
import { ALL_AMOUNT, type ImportKind, JSON_COLUMNS, readJsonValue, readValues } from './row-columns';
import { type RowFate, RowFates } from './row-fates';
import { ledgerOf, RowError } from './row-values';
import { exportColumnsOf } from './sources/export-reader';
import { type StatementObserver, StatementReader } from './statement/statement-reader';
import { type TableOptions } from './formats/table-options';
import { zoneOfTitle } from './formats/date-format';
import { unescapeCellStart, unescapeFormula } from '../../text/spreadsheet-text';
import { type Readable } from 'node:stream';
import { type Decimal } from 'decimal.js';
import { type ValidationErrors } from './needs';
import { formatDecimal, parseExact, ZERO } from './statement/exact';
import { labelOf } from './statement/words';

export type ImportFormat = 'csv' | 'ndjson';

/**
 * How an input is split into records: by lines, into the objects of a JSON document, into sheet rows, or by length
 * prefixes.
 */
export type RecordForm = 'lines' | 'documents' | 'sheet' | 'numbered';

export const EMPTY_AMOUNT = 'the amount is empty; write the amount, or all for everything that remains';
const NOT_JSON = 'the row is not JSON';

export interface ReaderOptions {
  readonly format: ImportFormat;
  /** How the input is split into records (default: by lines). */
  readonly records?: RecordForm;
  /** If undefined, rows are accounts if they have a `name`, and transfers otherwise. */
  readonly kind: ImportKind | undefined;
  /** Ledger for rows that don't specify one. */
  readonly ledger: string | undefined;
  /** Namespace for deriving an id for each row that has no id. Without a namespace, such rows are refused. */
  readonly namespace: string | undefined;
  /** Whether the ids were exported from a ledger. If so, surrounding whitespace is part of the id. */
  readonly hasExactIds?: boolean;
  /** The zone of the dates in JSON input. */
  readonly zone?: Calendar | undefined;
  /** Table options, for CSV input only. */
  readonly table?: TableOptions;
}

/** Observers for the parts of the file that are not imported, such as balances and totals. */
export interface ReaderObservers {
  readonly statement?: StatementObserver | undefined;
  readonly total?: (row: TotalRow) => void;
  /** Receives the cells of each row of a table that the filters accept. */
  readonly cells?: (cells: readonly string[]) => void;
}

/** Parses records into rows. The header record of a CSV file produces no row. */
export class RowReader {
  header: HeaderMapping | undefined;
  private detectedKind: ImportKind | undefined;

  private statement: StatementReader | undefined;
  /** The lines above the header of a statement. */
  private readonly titles: { readonly cells: readonly string[]; readonly line: number }[] = [];
  private hasRows = false;

  constructor(
    private readonly options: ReaderOptions,
    private readonly observers: ReaderObservers = {},
  ) {
    this.detectedKind = options.kind;
  }

  /** The kind of rows being imported. Defaults to transfers until it has been detected. */
  get kind(): ImportKind {
    return this.detectedKind ?? 'transfers';
  }

  /** Empty unless the user's file is a table. */
  columnUses(): ColumnUse[] {
    return (!this.options.table?.statement?.isBankFile && (this.statement ?? this.header)?.columnUses()) || [];
  }

  /** Number of rows that the mapping excluded or that move no money. */
  skipped = 0;
  /** The number of records so far, and the fates of those that are not rows. */
  recordCount = 0;
  readonly fates = new RowFates();
  /** The first of the transfers that have an imported time but no effective time, and their number. */
  undatedHistory: { readonly line: number; count: number } | undefined;
  /** The first account that gets the default ledger. */
  lineWithoutLedger: number | undefined;

  /** The raw header, kept for writing the file of refused rows. */
  headerBytes: Buffer | undefined;

  /**
   * Parses a record into a row. Returns undefined if the record is not a row, such as the header or an empty line.
   * Throws a UsageError if the header is invalid.
   */
  read(record: InputRecord): ImportRow | undefined {
    this.recordCount++;
    const row = this.rowOrFateOf(record);
    if (typeof row !== 'string') return row;
    this.fates.add(row);
    return undefined;
  }

  private rowOrFateOf(record: InputRecord): ImportRow | RowFate | undefined {
    const { bytes, line } = record;
    if (bytes.length === 0) return 'empty';
    const text = bytes.toString('utf8');
    try {
      if (this.options.format === 'csv') return this.readCsv(record, text);
      return this.readJson(record, readJsonValue(text, NOT_JSON));
    } catch (error) {
      if (!(error instanceof RowError)) throw error;
      return { record, line, parseError: error.message, mistake: error.mistake, transaction: undefined };
    }
  }

  /**
   * Parses a JSON value into a row.
   * @param line the row's original line number, if it comes from a file of refused rows
   */
  private readJson(record: InputRecord, value: unknown, line = record.line): ImportRow | undefined {
    if (!isObject(value)) throw new RowError('the row is not a JSON object');
    const { line: rawValue, row } = value;
    const isRefused =
      typeof rawValue === 'number' && row !== undefined && REFUSED_ROW_COLUMNS.every((name) => name in value);
    if (isRefused) return this.readJson(record, readJsonValue(row, NOT_JSON), rawValue);
    const entries = Object.entries(value);
    return this.rowOf(record, line, entries, extractVerbatimIds(entries));
  }

  private readCsv(record: InputRecord, text: string): ImportRow | RowFate | undefined {
    const { layout, hasQuotes = true } = this.options.table ?? {};
    const { separator = ',', headerLine = 1, names } = layout ?? {};
    const fields = hasQuotes ? csvFields(text, separator) : text.split(separator);
    if (!this.header && record.line < headerLine) {
      if (typeof fields !== 'string') this.titles.push({ cells: fields, line: record.line });
      return 'text';
    }
    if (!this.header && names === undefined) {
      if (typeof fields === 'string') throw new UsageError(`import: the header has ${fields}`);
      this.readHeader(fields, text);
      return 'header';
    }
    const header = this.header ?? this.readHeader(names ?? [], (names ?? []).join(separator));
    if (typeof fields === 'string') throw new RowError(`the row has ${fields}`);
    if (isBlank(fields)) return 'empty';
    const row = this.statement ? this.statement.read(record, fields) : this.tableRow(header, record, fields);
    const isRow = typeof row === 'object';
    if (this.observers.cells && header.accepts(fields)) this.observers.cells(fields);
    // The balance rows of a bank file don't count as skipped, because the user does not think of them as rows.
    if (!isRow && (header.cellOf('row_type', fields) ?? 'payment') === 'payment') this.skipped++;
    return row;
  }

  private readHeader(names: readonly string[], text: string): HeaderMapping {
    const { table, ledger, namespace } = this.options;
    const { kind, header } = headerOf(names, this.options);
    this.detectedKind = kind;
    this.headerBytes = Buffer.from(text, 'utf8');
    if (table) table.dates.title = zoneOfTitle(header);
    if (table?.statement && kind === 'transfers') {
      const observer = this.observers.statement;
      const options = { table, rules: table.statement, ledger, namespace, observer };
      this.statement = new StatementReader(header, options);
      for (const { cells, line } of this.titles) this.statement.title(cells, line);
    }
    return (this.header = header);
  }

  private tableRow(header: HeaderMapping, record: InputRecord, cells: readonly string[]): ImportRow | RowFate {
    if (!header.accepts(cells)) return 'filtered';
    if (this.hasRows && hasTotalLabel(cells) && this.options.table?.dataLines?.has(record.line) !== true) {
      const entries = header.entriesOf(cells);
      if (!['from', 'to'].every((field) => header.cellOf(field, cells)?.trim())) {
        this.observers.total?.({ line: record.line, entries });
        return 'total';
      }
    }
    this.hasRows = true;
    header.checkShape(cells);
    const verbatim = extractVerbatimIds(header.rawEntriesOf(cells, ID_COLUMNS), true);
    return this.rowOf(record, header.lineIn(cells) ?? record.line, header.entriesOf(cells), verbatim);
  }

  private rowOf(
    record: InputRecord,
    line: number,
    entries: readonly (readonly [string, unknown])[],
    verbatim: VerbatimIds | undefined,
  ): ImportRow {
    this.detectedKind ??= entries.some(([name]) => name === 'name') ? 'accounts' : 'transfers';
    const { table } = this.options;
    const rawValue = entries.find(([name]) => name === 'transaction')?.[1] ?? '';
    const transaction = typeof rawValue === 'string' ? rawValue.trim() : undefined;
    try {
      if (!table && this.kind === 'transfers') rejectJournalEntry(entries);
      const columns = !table
        ? JSON_COLUMNS[this.kind]
        : this.kind === 'transfers'
          ? MAPPED_COLUMNS
          : MAPPED_ACCOUNT_COLUMNS;
      const flatEntries = !table && this.kind === 'accounts' ? withGrantColumns(entries) : entries;
      const values = readValues(columns, flatEntries, record.line, table, this.options.zone);
      if (table?.isLearning) table.amounts.noteOwner(record.line, ownerOf(values, this.options.ledger));
      if (this.kind === 'accounts') return { record, line, ...this.accountOf(values, record.line), transaction: '' };
      const has = (field: string): boolean =>
        entries.some(([name, value]) => name === field && (typeof value === 'string' ? value.trim() : value));
      if (!has('effective_time') && has('imported_time'))
        (this.undatedHistory ??= { line: record.line, count: 0 }).count++;
      if (mayOmitAmount(values) && !has('amount') && entries.some(([name]) => name === 'amount') && !this.isExport)
        return { record, line, parseError: EMPTY_AMOUNT, transaction };
      if (values['amount'] === ALL_AMOUNT) {
        if (!mayOmitAmount(values)) throw new RowError('amount can be all only in a post, a void or a reversal');
        delete values['amount'];
      }
      const row = { record, line, transfer: this.transferOf(values, line), transaction };
      if (!verbatim) return row;
      if (this.options.hasExactIds !== true) return { ...row, verbatim };
      const { transaction: exactTransaction = transaction, ...ids } = verbatim;
      return { ...row, transfer: { ...row.transfer, ...ids }, transaction: exactTransaction };
    } catch (error) {
      if (error instanceof RowError) return { record, line, parseError: error.message, transaction };
      throw error;
    }
  }

  /** The ledger's own export has voids without an amount. Parsing options make it an ordinary table. */
  private get isExport(): boolean {
    return this.headerBytes !== undefined && exportColumnsOf(this.headerBytes.toString()) !== undefined;
  }

  private accountOf(
    { frozen, closed, lock, grantOf: owner, grantExpiryTime, grantPriority, ...values }: Record<string, unknown>,
    line: number,
  ): Pick<ImportRow, 'account' | 'controls'> {
    if ((values['ledger'] ?? this.options.ledger) === undefined) this.lineWithoutLedger ??= line;
    if (values['name'] === undefined) throw new RowError('name is missing');
    const grant = grantOf({ grantOf: owner, grantExpiryTime, grantPriority } as GrantValues);
    const account = {
      ledger: this.options.ledger ?? 'USD',
      ...values,
      ...(grant && { grant }),
    } as unknown as ImportedAccountFields;
    const controls = definedFields({ frozen, closed, lock }) as NonNullable<ImportRow['controls']>;
    return Object.keys(controls).length === 0 ? { account } : { account, controls };
  }

  private transferOf(read: Readonly<Record<string, unknown>>, line: number): NamedTransfer {
    const { namespace, table } = this.options;
    // Deleting these properties instead would make every later use of the transfer much slower.
    const { transaction: _, currency, amountCurrency, ...values } = read as Record<string, string | undefined>;
    const ledger = ledgerOf(values['ledger'] ?? this.options.ledger, currency, amountCurrency);
    const { amount } = values;
    if (table?.unit && typeof amount === 'string') values['amount'] = table.unit.amountIn(ledger, amount);
    if (values['id'] === undefined) {
      if (namespace === undefined) throw new RowError('id is missing; --derive-ids makes ids from the line numbers');
      values['id'] = lineId(namespace, line);
    }
    if (ledger !== undefined) values['ledger'] = ledger;
    return values as unknown as NamedTransfer;
  }
}

/** Without an amount, such a transfer takes everything that remains. */
function mayOmitAmount({ kind, reverses }: Readonly<Record<string, unknown>>): boolean {
  return kind === 'post' || kind === 'void' || reverses !== undefined;
}

function ownerOf(values: Readonly<Record<string, unknown>>, ledger: string | undefined): AmountOwner {
  const texts = values as Readonly<Record<string, string | undefined>>;
  return {
    account: texts['debitAccount'],
    ledger: texts['ledger'] ?? texts['currency'] ?? ledger,
    transfer: texts['pendingId'] ?? texts['reverses'],
  };
}

/** Without this check, the error would name whichever field of the entry comes first, and not the cause. */
function rejectJournalEntry(entries: readonly (readonly [string, unknown])[]): void {
  const [name] = entries.find(([field, value]) => /^account(?:_|$)/.test(field) && (value ?? '') !== '') ?? [];
  if (name === undefined) return;
  throw new RowError(`"${name}" is not a known column. Journal entries must be a table such as CSV, not JSON`);
}

// Finds a row's ids that parsing has changed, compared with their text in the file.

/** The columns that hold ids, with their fields. */
const ID_COLUMNS: ReadonlyMap<string, keyof VerbatimIds> = new Map([
  ['id', 'id'],
  ['request_id', 'id'],
  ['pending_id', 'pendingId'],
  ['reverses', 'reverses'],
  ['transaction', 'transaction'],
]);

/** @param isTable whether the entries are cells of a table, from which version 0.6 removed quotes within an id too */
function extractVerbatimIds(entries: Iterable<readonly [string, unknown]>, isTable = false): VerbatimIds | undefined {
  let verbatimIds: VerbatimIds | undefined;
  for (const [name, text] of entries) {
    const field = ID_COLUMNS.get(name);
    if (field === undefined || typeof text !== 'string') continue;
    if (unescapeCellStart(text).trim() !== text) verbatimIds = { ...verbatimIds, [field]: text };
    else if (isTable && unescapeFormula(text) !== text)
      verbatimIds = { ...verbatimIds, [field]: unescapeFormula(text) };
  }
  return verbatimIds;
}

/** Yields the records of an input, one array for each read from the stream. */
export function recordsOf(input: Readable, { format, records, table }: ReaderOptions): AsyncGenerator<InputRecord[]> {
  if (records === 'documents') return splitRecords(input, new JsonDocuments());
  if (records === 'numbered') return splitRecords(input, new NumberedRecords());
  const hasQuotes = format === 'csv' && table?.hasQuotes !== false;
  return splitRecords(input, new RecordSplitter(hasQuotes, table?.layout.separator, records === 'sheet'));
}

// Recognizes and verifies the totals row below a list of accounts or transfers.

export interface TotalRow {
  readonly line: number;
  /** The row's values as pairs of field and text. */
  readonly entries: readonly (readonly [string, string])[];
}

/** Returns whether the first non-empty cell is a word like "Total" and all other cells are numbers or empty. */
export function hasTotalLabel(cells: readonly string[]): boolean {
  const first = cells.find((cell) => cell !== '' && cell.trim() !== '') ?? '';
  if (first.length > 30) return false;
  const label = labelOf(first);
  if (label?.kind !== 'total' || !label.isWholeCell) return false;
  return cells.slice(cells.indexOf(first) + 1).every((cell) => /^\s*$|^\D{0,4}\d[\d.,'’\s]*\D{0,4}$/.test(cell));
}

const MAX_NOTES = 20;

/**
 * Verifies totals. Rows must be added in order. A total may cover all rows above it, or only the rows since the
 * previous total.
 */
export class TableTotals {
  private readonly fileSums = new Map<string, Decimal>();
  private readonly sectionSums = new Map<string, Decimal>();
  /**
   * Lines that look like a total but define an account, such as one named "Total". A line counts as an account if its
   * limits differ from the sums of the rows above it.
   */
  readonly dataLines = new Set<number>();
  readonly notes: string[] = [];

  /** @param errors undefined if the totals should not be verified */
  constructor(
    private readonly table: Pick<TableOptions, 'amounts' | 'unit'>,
    private readonly errors: ValidationErrors | undefined,
  ) {}

  row({ transfer, account }: ImportRow): void {
    const moneyValues = {
      amount: transfer?.amount,
      min_balance: account?.minBalance,
      max_balance: account?.maxBalance,
    };
    for (const [field, text] of Object.entries(moneyValues)) {
      const figure = parseExact(text ?? '');
      if (!figure) continue;
      for (const sums of [this.fileSums, this.sectionSums]) sums.set(field, figure.plus(sums.get(field) ?? 0));
    }
  }

  total({ line, entries }: TotalRow): void {
    const mismatch = this.mismatch(entries, this.sectionSums) && this.mismatch(entries, this.fileSums);
    this.sectionSums.clear();
    const name = entries.find(([field]) => field === 'name')?.[1].trim();
    if (mismatch !== undefined && name && this.errors) {
      this.dataLines.add(line);
      return this.note(
        `line ${line} opens an account named ${name}, since its limits are not the totals of the others`,
      );
    }
    if (mismatch !== undefined) this.errors?.addMismatch(line, mismatch);
    this.note(`line ${line} is a total, and is not imported`);
  }

  private note(text: string): void {
    if (this.notes.length < MAX_NOTES) this.notes.push(text);
  }

  private mismatch(entries: TotalRow['entries'], sums: ReadonlyMap<string, Decimal>): string | undefined {
    for (const [field, text] of entries) {
      if (!['amount', 'min_balance', 'max_balance'].includes(field)) continue;
      const figure = parseExact(this.table.amounts.readSigned(text).text)?.times(this.table.unit?.size ?? 1);
      const sum = sums.get(field) ?? ZERO;
      if (figure && !figure.equals(sum))
        return `the total is ${formatDecimal(figure)}, but the rows add up to ${formatDecimal(sum)}`;
    }
    return undefined;
  }
}
