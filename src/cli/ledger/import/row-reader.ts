import { isUtf8 } from 'node:buffer';
import { type AccountInput } from '../../../client';
import { UsageError } from '../terminal';
import { type AmountOwner } from './amount-format';
import { type HeaderMapping, isBlank, REFUSED } from './column-mapping';
import { csvFields } from './csv-fields';
import { lineId } from './derived-ids';
import { headerOf, MAPPED_COLUMNS } from './file-header';
import { type ImportRow, type NamedTransfer, type VerbatimIds } from './import-row';
import { type InputRecord, type RecordForm } from './input-records';
import { ACCOUNT_COLUMNS, type ImportKind, readValues, TRANSFER_COLUMNS } from './row-columns';
import { ledgerOf } from './row-ledger';
import { type Columns, RowFault } from './row-values';
import { type EarlierImport } from './statement/earlier-import';
import { type StatementObserver, StatementReader } from './statement/statement-reader';
import { type TableOptions } from './table-options';
import { hasTotalLabel, type TotalRow } from './table-totals';
import { ID_COLUMNS, verbatimIdsIn } from './verbatim-ids';

export type ImportFormat = 'csv' | 'ndjson';

export interface ReaderOptions {
  readonly format: ImportFormat;
  /** By lines unless given. */
  readonly records?: RecordForm;
  /** Left out: accounts where there is a `name`, else transfers. */
  readonly kind: ImportKind | undefined;
  /** Of rows that name none. */
  readonly ledger: string | undefined;
  /** Makes the ids of rows that have none; without it they are refused. */
  readonly namespace: string | undefined;
  /** The ids come from a ledger, so blanks around them are part of them. */
  readonly hasExactIds?: boolean;
  /** Of CSV. */
  readonly table?: TableOptions;
  /** Rows of the statement that were imported with the ids of their lines. */
  readonly earlier?: EarlierImport;
}

/** They are told what the file has besides the rows that are imported. */
export interface ReaderObservers {
  readonly statement?: StatementObserver | undefined;
  readonly total?: (row: TotalRow) => void;
}

const BYTE_ORDER_MARK = '\ufeff';
/** Makes rows of records. The first record of CSV is the header and gives none. */
export class RowReader {
  private header: HeaderMapping | undefined;
  private known: ImportKind | undefined;

  private statement: StatementReader | undefined;
  /** The lines above the header of a statement. */
  private readonly titles: { readonly cells: readonly string[]; readonly line: number }[] = [];
  private hasRows = false;

  constructor(
    private readonly options: ReaderOptions,
    private readonly observers: ReaderObservers = {},
  ) {
    this.known = options.kind;
  }

  /** What is imported; transfers where no row has been seen yet. */
  get kind(): ImportKind {
    return this.known ?? 'transfers';
  }

  /** How many columns a table has; 0 before its header has been read. */
  get width(): number {
    return this.header?.width ?? 0;
  }

  get isOfRefusedRows(): boolean {
    return this.header?.isOfRefusedRows === true;
  }

  has(field: string): boolean {
    return this.header?.has(field) === true;
  }

  /** Rows that the mapping left out, or that move nothing. */
  skipped = 0;

  /** The record of the header is kept for whoever writes rows down again. */
  headerBytes: Buffer | undefined;

  /** Undefined: the record is no row (the header, an empty line). Throws UsageError for a header that cannot be. */
  read(record: InputRecord): ImportRow | undefined {
    const { bytes, line } = record;
    if (bytes.length === 0) return undefined;
    if (!isUtf8(bytes)) return { record, line, fault: 'the row is not UTF-8', transaction: undefined };
    const decoded = bytes.toString('utf8');
    const text = line === 1 && decoded.startsWith(BYTE_ORDER_MARK) ? decoded.slice(1) : decoded;
    try {
      if (this.options.format === 'csv') return this.readCsv(record, text);
      return this.readJson(record, parsed(text));
    } catch (error) {
      if (error instanceof RowFault) return { record, line, fault: error.message, transaction: undefined };
      throw error;
    }
  }

  /** @param line the one that a file of refused rows says beside a row */
  private readJson(record: InputRecord, value: unknown, line = record.line): ImportRow | undefined {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      throw new RowFault('the row is no JSON object');
    }
    const { line: said, row } = value as Readonly<Record<string, unknown>>;
    const isRefused = typeof said === 'number' && row !== undefined && REFUSED.every((name) => name in value);
    if (isRefused) return this.readJson(record, typeof row === 'string' ? parsed(row) : row, said);
    const entries = Object.entries(value);
    return this.rowOf(record, line, entries, verbatimIdsIn(entries));
  }

  private readCsv(record: InputRecord, text: string): ImportRow | undefined {
    const { layout, hasQuotes = true } = this.options.table ?? {};
    const { separator = ',', headerLine = 1, names } = layout ?? {};
    const fields = hasQuotes ? csvFields(text, separator) : text.split(separator);
    if (!this.header && record.line < headerLine) {
      if (typeof fields !== 'string') this.titles.push({ cells: fields, line: record.line });
      return undefined;
    }
    if (!this.header && names === undefined) {
      if (typeof fields === 'string') throw new UsageError(`import: the header has ${fields}`);
      this.takeHeader(fields, text);
      return undefined;
    }
    const header = this.header ?? this.takeHeader(names ?? [], (names ?? []).join(separator));
    if (typeof fields === 'string') throw new RowFault(`the row has ${fields}`);
    if (isBlank(fields)) return undefined;
    const row = this.statement ? this.statement.read(record, fields) : this.tableRow(header, record, fields);
    // The balances of a bank file are no rows to the user.
    if (!row && (header.cellOf('row_type', fields) ?? 'payment') === 'payment') this.skipped++;
    return row;
  }

  private takeHeader(names: readonly string[], text: string): HeaderMapping {
    const { table, ledger, namespace, earlier } = this.options;
    const { kind, header } = headerOf(names, this.options);
    this.known = kind;
    this.headerBytes = Buffer.from(text, 'utf8');
    if (table?.statement && kind === 'transfers') {
      const observer = this.observers.statement;
      const options = { table, rules: table.statement, ledger, namespace, observer, earlier: earlier?.matcher() };
      this.statement = new StatementReader(header, options);
      for (const { cells, line } of this.titles) this.statement.title(cells, line);
    }
    return (this.header = header);
  }

  private tableRow(header: HeaderMapping, record: InputRecord, cells: readonly string[]): ImportRow | undefined {
    if (!header.takes(cells)) return undefined;
    if (this.hasRows && hasTotalLabel(cells) && this.options.table?.dataLines?.has(record.line) !== true) {
      const entries = header.entriesOf(cells);
      if (!['from', 'to'].every((field) => header.cellOf(field, cells)?.trim())) {
        this.observers.total?.({ line: record.line, entries });
        return undefined;
      }
    }
    this.hasRows = true;
    header.checkShape(cells);
    const verbatim = verbatimIdsIn(header.rawEntriesOf(cells, ID_COLUMNS));
    return this.rowOf(record, header.lineIn(cells) ?? record.line, header.entriesOf(cells), verbatim);
  }

  private get columns(): Columns {
    return this.kind === 'accounts' ? ACCOUNT_COLUMNS : TRANSFER_COLUMNS;
  }

  private rowOf(
    record: InputRecord,
    line: number,
    entries: readonly (readonly [string, unknown])[],
    verbatim: VerbatimIds | undefined,
  ): ImportRow {
    this.known ??= entries.some(([name]) => name === 'name') ? 'accounts' : 'transfers';
    const { table } = this.options;
    const said = entries.find(([name]) => name === 'transaction')?.[1] ?? '';
    const transaction = typeof said === 'string' ? said.trim() : undefined;
    try {
      const columns = table && this.kind === 'transfers' ? MAPPED_COLUMNS : this.columns;
      const values = readValues(columns, entries, record.line, table);
      if (table?.isLearning) table.amounts.noteOwner(record.line, ownerOf(values, this.options.ledger));
      if (this.kind === 'accounts') return { record, line, account: this.accountOf(values), transaction: '' };
      const row = { record, line, transfer: this.transferOf(values, line), transaction };
      if (!verbatim) return row;
      if (this.options.hasExactIds !== true) return { ...row, verbatim };
      const { transaction: exactTransaction = transaction, ...ids } = verbatim;
      return { ...row, transfer: { ...row.transfer, ...ids }, transaction: exactTransaction };
    } catch (error) {
      if (error instanceof RowFault) return { record, line, fault: error.message, transaction };
      throw error;
    }
  }

  private accountOf(values: Record<string, unknown>): AccountInput {
    if (values['name'] === undefined) throw new RowFault('name is missing');
    return { ledger: this.options.ledger ?? 'USD', ...values } as unknown as AccountInput;
  }

  private transferOf(values: Record<string, unknown>, line: number): NamedTransfer {
    const { namespace } = this.options;
    delete values['transaction'];
    const ledger = ledgerOf(values, this.options.ledger);
    if (values['id'] === undefined) {
      if (namespace === undefined) throw new RowFault('id is missing; --derive-ids makes ids of the line numbers');
      values['id'] = lineId(namespace, line);
    }
    if (ledger !== undefined) values['ledger'] = ledger;
    return values as unknown as NamedTransfer;
  }
}

function ownerOf(values: Readonly<Record<string, unknown>>, ledger: string | undefined): AmountOwner {
  const texts = values as Readonly<Record<string, string | undefined>>;
  return {
    account: texts['debitAccount'],
    ledger: texts['ledger'] ?? texts['currency'] ?? ledger,
    transfer: texts['pendingId'] ?? texts['reverses'],
  };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new RowFault('the row is not JSON');
  }
}
