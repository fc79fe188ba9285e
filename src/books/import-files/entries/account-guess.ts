/** Checks that the column which the import has chosen for the account tells apart all that other columns do. */
import { SeenTexts } from '../ids/seen-texts';
import { quoted } from '../option-text';
import { RowError } from '../row-values';
import { type ValidationErrors } from '../validation-errors';
import { ACCOUNT_CLASS_TITLES } from './entry-columns';
import { type EntryTable } from './entry-table';
import { type JournalRow } from './journal-rows';

/** Finds the rows in which a key has another value than it had before. */
class SecondValues {
  private readonly keys = new SeenTexts();
  private readonly pairs = new SeenTexts();
  hasRepeatedPair = false;

  /** Returns the first line of the key, if this is a new value for it. */
  add(key: string, value: string, line: number): number | undefined {
    if (this.pairs.add(`${key}\n${value}`, line) === undefined) return this.keys.add(key, line);
    this.hasRepeatedPair = true;
    return undefined;
  }
}

interface Rival {
  readonly column: number;
  readonly values: SecondValues;
}

/** `Code` can also be the number of a document or an item. It names accounts if every entry has one, for one account. */
interface CodeRival extends Rival {
  readonly accounts: SecondValues;
  conflict?: { readonly line: number; readonly message: string };
}

export class AccountGuess {
  /** Describes the first account whose number has two names, if `--ignore-columns` lets the import continue. */
  warning: string | undefined;
  private readonly titles: readonly string[];
  private readonly rivals: readonly Rival[];
  private code: CodeRival | undefined;

  /** @param idle finds a column that has one of the titles, and that no option uses */
  constructor(
    private readonly table: EntryTable,
    idle: (titles: readonly string[]) => number,
  ) {
    const { header, names, options } = table;
    const isGuessed = options.mapping.optional.has('account');
    const columns = [...(header?.rivalColumnsOf('account') ?? []), ...ACCOUNT_CLASS_TITLES.map((each) => idle([each]))];
    this.titles = table.columnUses().map(({ column }) => column);
    this.rivals = columns
      .filter((column) => isGuessed && column >= 0)
      .map((column) => ({ column, values: new SecondValues() }));
    const column = isGuessed && !names.includes('txnidx') ? idle(['code']) : -1;
    if (column >= 0) this.code = { column, values: new SecondValues(), accounts: new SecondValues() };
  }

  /** Throws RowError if another column shows that the account is not the one of an earlier row with its name. */
  checkEntry(row: JournalRow): void {
    for (const rival of this.rivals) {
      const message = this.conflictOf(row, rival);
      if (message === undefined) continue;
      if (!this.mayBeRenamed(row, rival)) throw new RowError(message);
      this.warning ??= `line ${row.line}: ${message}. They are merged because of --ignore-columns`;
    }
    if (this.code) this.noteCode(row, this.code);
  }

  /** Call this after the last row. */
  finish(errors: ValidationErrors): void {
    const { code } = this;
    // Codes that never repeat may only number the rows.
    if (code?.conflict && (code.accounts.hasRepeatedPair || !this.table.options.mapping.ignoresColumns))
      errors.add(code.conflict.line, code.conflict.message);
  }

  /** A number identifies its account, whose name can change. Scripts with `--ignore-columns` rely on that. */
  private mayBeRenamed({ texts }: JournalRow, { column }: Rival): boolean {
    const { names, options } = this.table;
    return options.mapping.ignoresColumns && /^account_?name$/.test(names[column]!) && /\d/.test(texts.get('account')!);
  }

  private noteCode(row: JournalRow, code: CodeRival): void {
    const { cells, texts, line } = row;
    const text = cells[code.column]?.trim() ?? '';
    if (text === '' || code.accounts.add(text, texts.get('account')!, line) !== undefined) {
      this.code = undefined;
      return;
    }
    const message = this.conflictOf(row, code);
    if (message !== undefined) code.conflict ??= { line, message };
  }

  private conflictOf({ texts, cells, line }: JournalRow, { column, values }: Rival): string | undefined {
    const [account, other] = [texts.get('account')!, cells[column]?.trim() ?? ''];
    const firstLine = other === '' ? undefined : values.add(account, other, line);
    if (firstLine === undefined) return undefined;
    const [title, chosen] = [this.titles[column]!, this.table.header!.cellOf('account', this.titles)!];
    const isClass = ACCOUNT_CLASS_TITLES.includes(this.table.names[column]!);
    const alone = isClass ? '' : `--map ${quoted(`account=${title}`)} or `;
    return (
      `the account ${account} has the ${title} ${other}, but another one in line ${firstLine}; add ${alone}--set ` +
      `${quoted(`account={${title}} {${chosen}}`)} to keep them apart, or --map ${quoted(`account=${chosen}`)} to merge them`
    );
  }
}
