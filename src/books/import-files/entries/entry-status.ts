/** Decides whether an entry counts, because exports keep the amounts of voided transactions and of drafts. */
import { RowError } from '../row-values';
import { foldText, type Status, STATUS_WORDS, Vocabulary } from '../statement/words';
import { STATUS_TITLES, VOID_MARKS } from './entry-columns';
import { type EntryTable } from './entry-table';
import { type JournalRow } from './journal-rows';
import { quoted } from '../option-text';

/** A journal keeps a reversed transaction beside its reversal, so unlike in a bank statement, both count. */
const WORDS: ReadonlyMap<string, Status> = new Map([
  ...STATUS_WORDS,
  ...['reversed', 'reverted', 'storniert', 'uncleared', 'unreconciled', 'active'].map(
    (word) => [word, 'booked'] as const,
  ),
  ...['draft', 'deleted', 'unposted', 'not posted'].map((word) => [foldText(word), 'failed'] as const),
]);

const UNMARKED_PATTERN = /^(?:|0|f|false|n|no|null|-)$/i;
const MAX_REPORTED_WORDS = 20;

export class EntryStatus {
  /** Describes the first row that was booked despite its status, because of `--ignore-columns`. */
  warning: string | undefined;
  private readonly words: Vocabulary<Status>;
  private readonly statusColumn: number;
  private readonly voidReasonColumn: number;
  private readonly reconcileColumn: number;
  private readonly markColumns: readonly number[];
  private readonly reported = new Set<string>();

  constructor(private readonly table: EntryTable) {
    const { names, header, options, profile } = table;
    const uses = header?.columnUses() ?? [];
    // An option that names the column has decided what it means.
    const isUndecided = (name: string, i: number): boolean =>
      uses[i]?.usedAs.length === 0 && !options.mapping.unused.includes(name);
    this.words = new Vocabulary(WORDS, profile.status);
    this.statusColumn = names.findIndex(
      (name, i) => STATUS_TITLES.includes(name) && (profile.status !== undefined || isUndecided(name, i)),
    );
    this.markColumns = names.flatMap((name, i) => (VOID_MARKS.has(name) && isUndecided(name, i) ? [i] : []));
    this.voidReasonColumn = names.findIndex((name, i) => name === 'void_reason' && isUndecided(name, i));
    this.reconcileColumn = this.voidReasonColumn < 0 ? -1 : names.indexOf('reconcile');
  }

  /** The columns that decide. */
  get columns(): number[] {
    return [this.statusColumn, ...this.markColumns, this.voidReasonColumn, this.reconcileColumn].filter(
      (column) => column >= 0,
    );
  }

  get hasStatusColumn(): boolean {
    return this.statusColumn >= 0 || this.markColumns.length > 0;
  }

  isVoided(row: JournalRow): boolean {
    if (this.voidReasonColumn >= 0 && (cellOf(row, this.voidReasonColumn) || cellOf(row, this.reconcileColumn) === 'v'))
      return true;
    return this.hasStatusColumn && this.words.meaningOf(this.wordOf(row)) === 'skip';
  }

  /** Throws RowError, once for each word, if the status of an entry that moves money may mean that it does not count. */
  check(row: JournalRow): void {
    if (!this.hasStatusColumn || this.reported.size >= MAX_REPORTED_WORDS) return;
    const word = this.wordOf(row);
    const meaning = this.words.meaningOf(word);
    // hledger's marks, `*` and `!`, have no letters.
    const isDoubtful = meaning === undefined ? /\p{L}/u.test(word) : meaning === 'failed' || meaning === 'pending';
    if (!isDoubtful || this.reported.has(foldText(word))) return;
    this.reported.add(foldText(word));
    const advice = `add --status ${quoted(`${word}=skip`)} to leave such entries out, or --status ${quoted(`${word}=take`)}`;
    if (!this.table.options.mapping.ignoresColumns) throw new RowError(`the status is ${word}; ${advice}`);
    this.warning ??= `line ${row.line} has the status ${word}, and is booked because of --ignore-columns; ${advice}`;
  }

  /** A mark such as `is_deleted` counts as the status `deleted`. */
  private wordOf(row: JournalRow): string {
    const marked = this.markColumns.find((column) => !UNMARKED_PATTERN.test(cellOf(row, column)));
    return marked === undefined ? cellOf(row, this.statusColumn) : VOID_MARKS.get(this.table.names[marked]!)!;
  }
}

function cellOf({ cells, headingCells }: JournalRow, column: number): string {
  return cells[column]?.trim() || (headingCells[column]?.trim() ?? '');
}
