/**
 * Validates the whole file before anything is sent, so that a file with an error neither uses up ids nor moves money.
 */
import { crc32 } from 'node:zlib';
import { csvFields } from './formats/csv-fields';
import { grownFor } from './grown-array';
import { type ImportRow, type NamedTransfer } from './import-row';
import { type InputRecord } from './input-records';
import { mapOption, MissingOptions, type Need, type ValidationErrors } from './needs';
import { type ColumnUse, type HeaderMapping } from './profiles/column-mapping';
import { EMPTY_AMOUNT, type ReaderOptions, RowReader } from './row-reader';
import { SeenTexts } from './ids/seen-texts';
import { type StatementObserver } from './statement/statement-reader';
import { undatedNeed, UndeclaredColumns } from './undeclared-columns';

const LINE_FEED = 0x0a;
/**
 * Maximum number of accounts checked in advance. Any further accounts are checked by the ledger as the rows are sent.
 */
const MAX_ACCOUNTS = 200_000;
/** Maximum number of row checksums. It matches the number of ids that are checked for duplicates. */
const MAX_CHECKSUMS = 16_000_000;
/** Matches scientific notation, which Excel uses to shorten long numbers. */
const SCIENTIFIC_NOTATION = /^\d(?:[.,]\d+)?E\+\d+$/;

export interface TransferAtLine {
  readonly line: number;
  readonly transfer: NamedTransfer;
}

export class FileCheck {
  private readonly ids = new SeenTexts();
  private readonly transactions = new SeenTexts();
  /** The first row that mentions each account. */
  readonly accounts = new Map<string, TransferAtLine>();
  /** Row checksums by line number, used to distinguish a duplicated row from a reused id. */
  private checksums = new Uint32Array(1024);
  private currentTransaction = '';
  /** Number of rows that the mapping excludes or that move no money. */
  skipped = 0;
  /** Set for a table. */
  header: HeaderMapping | undefined;
  undeclared: UndeclaredColumns | undefined;
  /** What the file needs if rows that are evidently history would count on the day of the import. */
  dateNeeds: readonly Need[] = [];
  /** See `RowReader`. */
  lineWithoutLedger: number | undefined;
  hasAccountRows = false;
  columnUses: readonly ColumnUse[] = [];
  hasTotals = false;
  /** The highest line number that has a transfer. */
  lastLine = 0;

  constructor(
    private readonly options: ReaderOptions,
    private readonly errors: ValidationErrors,
  ) {}

  /**
   * Reads and checks the file. Throws a UsageError if a stray quote joins lines that look like separate rows.
   * @param statement receives the rows of a statement. If given, an unreadable row is an error, because the balance
   * check needs every row.
   */
  async read(
    batches: AsyncIterable<readonly InputRecord[]>,
    checksQuotes: boolean,
    statement?: StatementObserver,
  ): Promise<void> {
    const { format, table, ledger } = this.options;
    const undeclared = (): UndeclaredColumns =>
      (this.undeclared ??= new UndeclaredColumns(reader.header!, table?.statement ? 'statement' : reader.kind, ledger));
    const reader: RowReader = new RowReader(this.options, {
      statement,
      total: () => (this.hasTotals = true),
      ...(table?.isLearning && { cells: (cells) => undeclared().learn(cells) }),
    });
    for await (const records of batches) {
      for (const record of records) {
        // Check skipped rows too, because a stray quote in a skipped row may have joined other rows to it.
        const header = format === 'csv' && record.line >= (table?.layout.headerLine ?? 1) && reader.header;
        const row = reader.read(record);
        if (header && checksQuotes) this.rejectJoinedRows(record, row?.parseError, header.width);
        // The rows after a missing post or refund could end its hold, or spend its money.
        if (row?.parseError !== undefined && (statement || row.parseError === EMPTY_AMOUNT))
          this.errors.add(record.line, row.mistake ?? row.parseError);
        if (row) this.check(row);
      }
    }
    this.columnUses = reader.columnUses();
    this.skipped = reader.skipped;
    this.header = reader.header;
    this.dateNeeds = dateNeedsOf(reader);
    this.lineWithoutLedger = reader.lineWithoutLedger;
    this.hasAccountRows = reader.kind === 'accounts';
  }

  /** The names of all accounts, or undefined if there are too many. */
  get allAccounts(): string[] | undefined {
    return this.accounts.size < MAX_ACCOUNTS ? [...this.accounts.keys()] : undefined;
  }

  firstTransferOf(account: string): NamedTransfer | undefined {
    return this.accounts.get(account)?.transfer;
  }

  /**
   * Throws a UsageError if a stray quote has joined several rows into one record.
   * @param columns number of columns in the header
   */
  private rejectJoinedRows({ bytes, line }: InputRecord, rowError: string | undefined, columns: number): void {
    if (!bytes.includes(LINE_FEED)) return;
    const { separator = ',' } = this.options.table?.layout ?? {};
    const [first = '', ...laterLines] = bytes.toString('utf8').split('\n');
    const countColumns = (text: string): number => text.split(separator).length;
    const isSingleRecord =
      rowError === undefined && countColumns(first) + countColumns(laterLines.at(-1) ?? '') - 1 === columns;
    if (isSingleRecord) return;
    const looksJoined = laterLines.every(
      (text) => countColumns(text) > 1 && countColumns(text) === countColumns(first),
    );
    const isBroken = rowError !== undefined && typeof csvFields(bytes.toString('utf8'), separator) === 'string';
    if (!looksJoined && !isBroken) return;
    const problem = `a quote in line ${line} spans ${laterLines.length} more lines`;
    const choices = { '--quotes none': 'if quotes are ordinary text', '--quotes csv': 'if it is one field' };
    throw new MissingOptions([{ problem, choices, remark: 'otherwise close or remove it' }]);
  }

  private check(row: ImportRow): void {
    const { record, line, transfer, fee, transaction } = row;
    if (record.bytes.includes(0)) this.errors.add(record.line, 'the row contains a NUL character');
    // An exact duplicate is not an error: it is sent again, and the ledger replays the original result.
    if (transfer && this.checkId(row, transfer.id) === 'repeated') {
      if (transaction !== this.currentTransaction) this.currentTransaction = '';
      return;
    }
    this.checkTransaction(record.line, transaction);
    if (!transfer) return;
    this.lastLine = Math.max(this.lastLine, line);
    this.noteAccounts(record.line, transfer);
    if (fee) this.noteAccounts(record.line, fee);
  }

  private checkId({ record, line, origin }: ImportRow, id: string): 'repeated' | undefined {
    if (origin?.hasContentId || (line !== record.line && this.options.namespace !== undefined)) return;
    if (SCIENTIFIC_NOTATION.test(id)) {
      this.errors.add(record.line, `a spreadsheet has shortened the id ${id}: format the column as text`);
      return;
    }
    const first = this.ids.add(id, record.line, id.length >= 32);
    // In a statement, two identical rows may be two separate payments, so they don't count as duplicates.
    const checksum = origin ? undefined : crc32(record.bytes);
    if (first === undefined) return this.keepChecksum(record.line, checksum);
    if (checksum !== undefined && this.checksums[first] === checksum) return 'repeated';
    const advice = origin ? "; if both are payments, make the ids unique, as with --set 'id={COLUMN}-{OTHER}'" : '';
    this.errors.add(record.line, `the id ${id} is also in line ${first}${advice}`);
    return undefined;
  }

  private keepChecksum(line: number, checksum: number | undefined): undefined {
    if (checksum === undefined || line >= MAX_CHECKSUMS) return;
    this.checksums = grownFor(this.checksums, line);
    this.checksums[line] = checksum;
  }

  private noteAccounts(line: number, transfer: NamedTransfer): void {
    const { debitAccount = '', creditAccount = '' } = transfer;
    const { accounts } = this;
    if (accounts.size >= MAX_ACCOUNTS || (accounts.has(debitAccount) && accounts.has(creditAccount))) return;
    const isNew = (name: string): boolean => name !== '' && !name.includes('\0') && !this.accounts.has(name);
    if (!isNew(debitAccount) && !isNew(creditAccount)) return;
    const first = { line, transfer };
    for (const name of [debitAccount, creditAccount]) if (isNew(name)) this.accounts.set(name, first);
  }

  private checkTransaction(line: number, transaction: string | undefined): void {
    if (transaction === undefined || transaction === this.currentTransaction) return;
    this.currentTransaction = transaction;
    const first = transaction === '' ? undefined : this.transactions.add(transaction, line);
    if (first === undefined) return;
    this.errors.add(line, `transaction ${transaction} began in line ${first}: its rows must follow one another`);
  }
}

function dateNeedsOf({ header, kind, undatedHistory }: RowReader): Need[] {
  const title =
    kind === 'transfers' && !header?.isDecided('effective_time') && header?.columnOfField('imported_time')?.title;
  if (title)
    return [{ problem: 'imported_time is only a note', choices: { [mapOption('effective_time', title)]: '' } }];
  const remark = 'otherwise give it one, because imported_time is only a note';
  return undatedHistory ? [{ ...undatedNeed(undatedHistory.count, undatedHistory.line), remark }] : [];
}
