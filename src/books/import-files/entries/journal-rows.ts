/**
 * Finds the transaction of each row of a journal. A row is placed before the filters see it, so that skipping a row
 * never moves another one into a different transaction.
 */
import { crc32 } from 'node:zlib';
import { dateText } from '../../../text/time-text';
import { isCalendarDate } from '../formats/date-format';
import { type InputRecord } from '../input-records';
import { MissingOptions, type Need, ValidationErrors } from '../needs';
import { columnName } from '../profiles/column-mapping';
import { LABEL_PREFIX, RowError } from '../row-values';
import { ZERO } from '../statement/exact';
import { type FieldTexts } from '../statement/statement-fields';
import { type EntryTable, type SkipObserver } from './entry-table';
import { nameAt, SeenTexts } from '../ids/derived-ids';
import { foldText, JOURNAL_STATUS_WORDS, type Status, statusOption, Vocabulary } from '../statement/words';
import { STATUS_TITLES } from './entry-columns';

const NO_IDS: Need = {
  problem: 'the transactions have no ids',
  choices: { '--derive-ids NAMESPACE': 'to number them within each day' },
  remark: 'if a column has them, use --map transaction=COLUMN, and for a bank statement --own-account NAME',
};
const REPEATED_HEADER = 'the header appears again; import each export by itself, because its transactions have no ids';

export interface JournalRow {
  readonly line: number;
  readonly transaction: string;
  /** Consecutive rows of one transaction have the same number. */
  readonly run: number;
  readonly texts: FieldTexts;
  readonly cells: readonly string[];
  /** The first row of a printed transaction, which has what the others leave out. Otherwise the same as `cells`. */
  readonly headingCells: readonly string[];
  /** False for a heading that has neither an account nor an amount. */
  readonly isEntry: boolean;
  /** Equal for identical rows. */
  readonly checksum: number;
}

export interface JournalVisitor {
  row(row: JournalRow): void;
  total?(texts: FieldTexts, line: number): void;
  skip?: SkipObserver;
}

interface Heading {
  readonly transaction: string | undefined;
  readonly cells: readonly string[];
  readonly texts: FieldTexts;
  /** Whether it is a row with only a number, below which each entry has a date. */
  readonly isSection?: boolean;
}

type RowKind = 'total' | 'note' | 'section' | 'header' | 'row';

export class JournalRows {
  /** If the journal has no ids: the number of transactions on each date in the last pass, including skipped ones. */
  readonly numberedDays = new Map<string, number>();
  /** The columns that have a value in some row that continues a transaction. All others describe whole transactions. */
  private readonly entryColumns = new Set<number>();
  /** Whether some entries have no date. A date then begins a transaction. */
  private isPrinted = false;
  private heading: Heading | undefined;
  /** The sum of the entries since the heading, if the file has no ids. */
  private openAmount = ZERO;
  private lastTransaction: string | undefined;
  private run = 0;

  constructor(
    private readonly table: EntryTable,
    private readonly namespace: string | undefined,
  ) {}

  /** Must be called first. It reads the whole file only if there are filters, or no ids. */
  async survey(): Promise<void> {
    const { table } = this;
    const { mapping, amounts, dates } = table.options;
    const isNeeded = (): boolean => mapping.only.size + mapping.skip.size > 0 || !this.hasIds;
    let lastId: string | undefined;
    const visit = (cells: readonly string[], { line }: InputRecord): void => {
      const texts = table.textsOf(cells);
      if (this.kindOf(cells, texts) !== 'row') return;
      if (!this.hasIds) table.learn(texts, line);
      if (!this.hasIds) dates.learn(texts.get('effective_time') ?? '', line);
      const continues = this.continues(texts, lastId);
      lastId = texts.get('transaction') ?? lastId;
      if (!continues) return;
      this.isPrinted = true;
      for (const [column, cell] of cells.entries()) if (cell.trim() !== '') this.entryColumns.add(column);
    };
    // The next pass reports the same errors.
    await table.scan(new ValidationErrors(), visit, undefined, () => table.header !== undefined && !isNeeded());
    if (this.hasIds) return;
    amounts.decide();
    dates.decide();
  }

  /** Reads the file once. A RowError, including one that the visitor throws, is added to `errors`. */
  read(errors: ValidationErrors, visitor: JournalVisitor): Promise<void> {
    this.heading = this.lastTransaction = undefined;
    this.numberedDays.clear();
    return this.table.scan(errors, (cells, record) => this.readRow(cells, record, visitor), visitor.skip);
  }

  private get hasIds(): boolean {
    return this.table.header?.has('transaction') !== false;
  }

  private readRow(cells: readonly string[], { line, bytes }: InputRecord, visitor: JournalVisitor): void {
    const { table } = this;
    const texts = table.textsOf(cells);
    const kind = this.kindOf(cells, texts);
    if (kind === 'header' && !this.hasIds) throw new RowError(REPEATED_HEADER);
    if (kind !== 'row') {
      // A note in place of a date may be the heading of the rows below it, which then must not join those above it.
      if (kind === 'header' || (kind === 'note' && texts.has('effective_time'))) this.heading = undefined;
      // Without ids, nothing would show that a row below a total belongs to the transaction above it.
      if (kind === 'total' && !this.hasIds) this.heading = undefined;
      if (kind === 'section') this.heading = { transaction: cells[0]!.trim(), cells, texts, isSection: true };
      if (kind === 'total') visitor.total?.(texts, line);
      return visitor.skip?.(kind === 'total' || kind === 'header' ? kind : 'text', line);
    }
    const heading = (this.heading = this.headingOf(cells, texts));
    if (!table.header!.accepts(this.withHeading(cells, heading))) return visitor.skip?.('filtered', line);
    table.check(cells, texts);
    const { transaction } = heading;
    if (transaction === undefined) throw new RowError('the transaction is missing');
    if (/^\d[.,]\d+E\+\d+$/.test(transaction))
      throw new RowError(`a spreadsheet has shortened the id ${transaction}: format the column as text`);
    if (transaction !== this.lastTransaction) this.run++;
    this.lastTransaction = transaction;
    if (heading.texts !== texts) inherit(texts, heading.texts);
    const isEntry = texts.has('account') || table.hasMoney(texts);
    const { run } = this;
    visitor.row({ line, transaction, run, texts, cells, headingCells: heading.cells, isEntry, checksum: crc32(bytes) });
  }

  private kindOf(cells: readonly string[], texts: FieldTexts): RowKind {
    const { table } = this;
    const { names } = table;
    if (table.isTotal(cells, texts)) return 'total';
    if (texts.has('account')) {
      const isHeader = !/\d/.test(texts.get('amount') ?? texts.get('debit') ?? '0');
      return isHeader && names.every((name, i) => name === columnName(cells[i] ?? '')) ? 'header' : 'row';
    }
    const date = texts.get('effective_time');
    const note = table.noteOf(cells, texts);
    if (note === undefined) {
      // QuickBooks puts the sums of each transaction below it, without a label.
      const isSum = texts.has('debit') && texts.get('debit') === texts.get('credit');
      return isSum && date === undefined && !texts.has('transaction') ? 'total' : 'row';
    }
    // Its newer reports put the id of each transaction into a row above it.
    if (!this.hasIds && names[0] === '' && /^\d+$/.test(cells[0]!.trim())) return 'section';
    const beginsTransaction = texts.has('transaction') && (cells.length >= names.length || !/\s/.test(note));
    return beginsTransaction || (date !== undefined && isCalendarDate(date)) ? 'row' : 'note';
  }

  /** A printed journal has the date, and often the id, only in the first row of each transaction. */
  private continues(texts: FieldTexts, openId: string | undefined): boolean {
    if (texts.has('effective_time') || !this.table.header!.has('effective_time')) return false;
    return (texts.get('transaction') ?? openId) === openId;
  }

  private headingOf(cells: readonly string[], texts: FieldTexts): Heading {
    const { heading, table } = this;
    if (heading?.isSection) return heading;
    const continues = heading !== undefined && this.continues(texts, heading.transaction);
    if (this.hasIds) return continues ? heading : { transaction: texts.get('transaction'), cells, texts };
    const date = texts.get('effective_time');
    const isOpen = !this.isPrinted && !this.openAmount.isZero() && date === heading?.texts.get('effective_time');
    const amount = !this.isPrinted && table.hasMoney(texts) ? table.moneyOf(texts).amount : ZERO;
    this.openAmount = isOpen ? this.openAmount.plus(amount) : amount;
    if (heading && (continues || isOpen)) return heading;
    return { transaction: date === undefined ? undefined : this.nextIdOn(date), cells, texts };
  }

  /**
   * Names a transaction by its day and its position in that day. If a later export has changed or voided it, the import
   * then finds the difference. With an id from its content, it would be booked again.
   */
  private nextIdOn(date: string): string {
    if (this.namespace === undefined) throw new MissingOptions([NO_IDS]);
    const day = dateText(this.table.options.dates.localTime(date));
    const count = (this.numberedDays.get(day) ?? 0) + 1;
    this.numberedDays.set(day, count);
    return nameAt(day, count);
  }

  /** Returns the cells that the filters see, so that a filter on a column of headings decides whole transactions. */
  private withHeading(cells: readonly string[], heading: Heading): readonly string[] {
    if (cells === heading.cells) return cells;
    return cells.map((cell, i) => (cell.trim() !== '' || this.entryColumns.has(i) ? cell : (heading.cells[i] ?? '')));
  }
}

function inherit(texts: Map<string, string>, heading: FieldTexts): void {
  const [date, currency] = [heading.get('effective_time'), heading.get('currency')];
  if (date !== undefined && !texts.has('effective_time')) texts.set('effective_time', date);
  // GnuCash's currency is that of the whole transaction.
  if (currency?.startsWith('CURRENCY::') && !texts.has('currency')) texts.set('currency', currency);
}

/** Compares the totals of a printed journal with the entries above them. */
export class JournalTotals {
  /** The line of the first total that is not the sum of any rows. */
  firstMismatch: number | undefined;
  private debits = ZERO;
  private credits = ZERO;
  /** The sums at each row where a total can begin, which is the first row of any transaction. */
  private readonly starts = new SeenTexts();
  private run = -1;

  constructor(private readonly table: EntryTable) {}

  /** Throws RowError if the row has no valid amounts. */
  add({ texts, run, line }: JournalRow): void {
    if (run !== this.run) this.starts.add(`${this.debits.toFixed()} ${this.credits.toFixed()}`, line);
    this.run = run;
    this.debits = this.debits.plus(this.table.numberOf(texts.get('debit')));
    this.credits = this.credits.plus(this.table.numberOf(texts.get('credit')));
  }

  check(texts: FieldTexts, line: number): void {
    // The next row begins a new total even if it repeats the transaction above.
    this.run = -1;
    try {
      const [debits, credits] = [this.table.numberOf(texts.get('debit')), this.table.numberOf(texts.get('credit'))];
      // A workbook whose formulas were never calculated has totals of zero.
      if (debits.isZero() || credits.isZero()) return;
      const start = `${this.debits.minus(debits).toFixed()} ${this.credits.minus(credits).toFixed()}`;
      if (this.starts.get(start) === undefined) this.firstMismatch ??= line;
    } catch (error) {
      if (!(error instanceof RowError)) throw error;
      this.firstMismatch ??= line;
    }
  }
}

const MAX_REPORTED_WORDS = 20;

/** Decides whether an entry counts, because exports keep the amounts of voided transactions and of drafts. */
export class EntryStatus {
  private readonly words: Vocabulary<Status>;
  readonly hasStatusColumn: boolean;
  private readonly statusColumn: number;
  private readonly voidReasonColumn: number;
  private readonly reconcileColumn: number;
  private readonly reported = new Set<string>();

  constructor(table: EntryTable) {
    const { names, header, options, profile } = table;
    const uses = header?.columnUses() ?? [];
    // An option that names the column has decided what it means, unless it only copies the column into a label.
    const isUndecided = (name: string, i: number): boolean =>
      uses[i]!.usedAs.every((field) => field.startsWith(LABEL_PREFIX)) && !options.mapping.unused.includes(name);
    this.words = new Vocabulary(JOURNAL_STATUS_WORDS, profile.status);
    this.statusColumn = names.findIndex(
      (name, i) => STATUS_TITLES.includes(name) && (profile.status !== undefined || isUndecided(name, i)),
    );
    this.hasStatusColumn = this.statusColumn >= 0;
    this.voidReasonColumn = names.findIndex((name, i) => name === 'void_reason' && isUndecided(name, i));
    this.reconcileColumn = this.voidReasonColumn < 0 ? -1 : names.indexOf('reconcile');
  }

  /** The columns that decide. */
  get columns(): number[] {
    return [this.statusColumn, this.voidReasonColumn, this.reconcileColumn].filter((column) => column >= 0);
  }

  isVoided(row: JournalRow): boolean {
    if (this.voidReasonColumn >= 0 && (cellOf(row, this.voidReasonColumn) || cellOf(row, this.reconcileColumn) === 'v'))
      return true;
    return this.hasStatusColumn && this.words.meaningOf(cellOf(row, this.statusColumn)) === 'skip';
  }

  /** Throws RowError, once for each word, if the status of an entry that moves money may mean that it does not count. */
  check(row: JournalRow): void {
    if (!this.hasStatusColumn || this.reported.size >= MAX_REPORTED_WORDS) return;
    const word = cellOf(row, this.statusColumn);
    const meaning = this.words.meaningOf(word);
    // hledger's marks, `*` and `!`, have no letters.
    const isDoubtful = meaning === undefined ? /[\p{L}\d]/u.test(word) : meaning === 'failed' || meaning === 'pending';
    if (!isDoubtful || this.reported.has(foldText(word))) return;
    this.reported.add(foldText(word));
    const [skip, take] = [statusOption(word, 'skip'), statusOption(word, 'take')];
    const choices =
      meaning === 'failed' ? { [skip]: '' } : { [skip]: 'to leave such entries out', [take]: 'if they count' };
    throw new RowError({ problem: `the status is ${word}`, choices });
  }
}

function cellOf({ cells, headingCells }: JournalRow, column: number): string {
  return cells[column]?.trim() || (headingCells[column]?.trim() ?? '');
}
