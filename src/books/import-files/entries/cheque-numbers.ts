/** Notices numbers that a bank statement may quote, but that the import does not store. */
import { type EntryTable } from './entry-table';
import { type JournalRow } from './journal-rows';

/** The titles of hledger, QuickBooks and GnuCash, and those that say what they are. */
const TITLE_PATTERN = /^(?:code|num|number|(?:check|cheque)(?:_(?:no\.?|num|number|#))?)$/;
/** A reconciliation does not take a shorter number for a reference. */
const NUMBER_PATTERN = /^\d{3,12}$/;

export class ChequeNumbers {
  note: string | undefined;
  private readonly columns: readonly { readonly index: number; readonly title: string }[];

  constructor(table: EntryTable) {
    const { names, options } = table;
    this.columns = table.columnUses().flatMap(({ column: title, usedAs }, index) => {
      const name = names[index]!;
      const isIdle = usedAs.length === 0 && !options.mapping.unused.includes(name);
      return isIdle && TITLE_PATTERN.test(name) ? { index, title } : [];
    });
  }

  check({ cells }: JournalRow): void {
    if (this.note !== undefined) return;
    const column = this.columns.find(({ index }) => NUMBER_PATTERN.test(cells[index]?.trim() ?? ''));
    if (!column) return;
    this.note =
      `the column ${column.title} has numbers such as ${cells[column.index]!.trim()}, which are not stored. If they ` +
      `are cheque numbers, add --label 'check={${column.title}}', so that a reconciliation finds a cheque that clears ` +
      'late. Transactions that are already there keep their labels';
  }
}
