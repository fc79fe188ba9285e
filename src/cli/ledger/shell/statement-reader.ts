/** Cuts the lines of the shell's input into commands and SQL statements. */
import { splitCommand } from '../command-line';
import { UsageError } from '../terminal';
import { beginsSql, continuesSql, splitSql } from './sql-text';

/** SQL may end without a semicolon. The next line belongs to it if that line is already there and begins a clause. */
const LOOKAHEAD_MS = 100;
/** An unclosed quote would otherwise take in the whole input, and be scanned again for each line. */
const MAX_STATEMENT_LINES = 1_000;
const COMMENT = /^(?:#|--(?:\s|-|$))/;

export type Statement = { readonly words: readonly string[] } | { readonly sql: string };

export class StatementReader {
  /** The number of the line on which the last statement began. */
  line = 0;
  private linesRead = 0;
  /** What has been read and not yet returned. */
  private text = '';
  private next: Promise<IteratorResult<string>> | undefined;

  /** @param prompt called before a line is waited for, with whether it continues a statement */
  constructor(
    private readonly lines: AsyncIterator<string>,
    private readonly prompt: (isContinued: boolean) => void,
  ) {}

  /**
   * Undefined at the end of the input.
   * @throws UsageError if a statement has no end
   */
  async read(): Promise<Statement | undefined> {
    for (;;) {
      this.text = this.text.trimStart();
      if (COMMENT.test(this.text)) this.text = '';
      if (this.text === '') this.line = this.linesRead + 1;
      else {
        const statement = beginsSql(this.text) ? await this.takeSql() : this.takeCommand();
        if (statement) return statement;
      }
      if (!(await this.append())) return undefined;
    }
  }

  /** Forgets an unfinished statement. @returns whether there was one */
  discard(): boolean {
    const { text } = this;
    this.text = '';
    return text !== '';
  }

  private takeCommand(): Statement | undefined {
    const split = splitCommand(this.text);
    if (split) this.text = split.rest;
    return split && { words: split.words };
  }

  private async takeSql(): Promise<Statement | undefined> {
    const { isIncomplete, rest, sql } = splitSql(this.text);
    if (isIncomplete || (rest === undefined && continuesSql(await this.peek()))) return undefined;
    this.text = rest ?? '';
    return { sql };
  }

  /** @returns false at the end of the input */
  private async append(): Promise<boolean> {
    this.prompt(this.text !== '');
    const next = await (this.next ?? this.lines.next());
    this.next = undefined;
    if (next.done === true || this.linesRead - this.line >= MAX_STATEMENT_LINES) {
      if (!this.discard()) return false;
      const where = next.done === true ? 'at the end of the input' : `after ${MAX_STATEMENT_LINES} lines`;
      throw new UsageError(`the statement is not finished ${where}; a quote or a parenthesis may be open`);
    }
    this.linesRead++;
    this.text = this.text === '' ? next.value : `${this.text}\n${next.value}`;
    return true;
  }

  /** The next line, which stays unread; empty if there is none yet. */
  private async peek(): Promise<string> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<undefined>((resolve) => (timer = setTimeout(() => resolve(undefined), LOOKAHEAD_MS)));
    const next = await Promise.race([(this.next ??= this.lines.next()), late]);
    clearTimeout(timer);
    return next === undefined || next.done === true ? '' : next.value;
  }
}
