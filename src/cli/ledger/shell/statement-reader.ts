/** Splits the input lines of the shell into commands and SQL statements. */
import { waitAtMost } from '../../../platform/waiting';
import { splitCommand } from '../command-line';
import { UsageError } from '../terminal';
import { beginsSql, continuesSql, splitSql } from './sql-text';

/**
 * How long to wait for another line after SQL that has no semicolon. The next line continues the statement if that line
 * starts with an SQL clause.
 */
const LOOKAHEAD_MS = 100;
/**
 * Maximum number of lines in a statement. Without a limit, an unclosed quote would turn all remaining input into one
 * statement, and that statement would be scanned again for each new line.
 */
const MAX_STATEMENT_LINES = 1_000;
const COMMENT_PATTERN = /^(?:#|--(?:\s|-|$))/;

export type Statement = { readonly words: readonly string[] } | { readonly sql: string };

export class StatementReader {
  /** The number of the line on which the last statement began. */
  line = 0;
  private linesRead = 0;
  /** Input that has been read but not yet returned as a statement. */
  private text = '';
  private next: Promise<IteratorResult<string>> | undefined;

  /** @param prompt called before waiting for a line. Its argument says whether that line continues a statement. */
  constructor(
    private readonly lines: AsyncIterator<string>,
    private readonly prompt: (isContinued: boolean) => void,
  ) {}

  /**
   * Returns the next statement, or undefined at the end of the input.
   * @throws UsageError if a statement is not terminated
   */
  async read(): Promise<Statement | undefined> {
    for (;;) {
      this.text = this.text.trimStart();
      if (COMMENT_PATTERN.test(this.text)) this.text = '';
      if (this.text === '') this.line = this.linesRead + 1;
      else {
        const statement = beginsSql(this.text) ? await this.takeSql() : this.takeCommand();
        if (statement) return statement;
      }
      if (!(await this.append())) return undefined;
    }
  }

  /**
   * Discards an unfinished statement.
   * @returns whether there was an unfinished statement
   */
  discard(): boolean {
    const { text } = this;
    this.text = '';
    return text !== '';
  }

  private takeCommand(): Statement | undefined {
    const splitLine = splitCommand(this.text);
    if (splitLine) this.text = splitLine.rest;
    return splitLine && { words: splitLine.words };
  }

  private async takeSql(): Promise<Statement | undefined> {
    const { isIncomplete, rest, sql } = splitSql(this.text);
    if (isIncomplete || (rest === undefined && continuesSql(await this.peek()))) return undefined;
    this.text = rest ?? '';
    return { sql };
  }

  /**
   * Reads another line into `text`.
   * @returns false at the end of the input
   */
  private async append(): Promise<boolean> {
    this.prompt(this.text !== '');
    const next = await (this.next ?? this.lines.next());
    this.next = undefined;
    if (next.done === true || this.linesRead - this.line >= MAX_STATEMENT_LINES) {
      if (!this.discard()) return false;
      const location = next.done === true ? 'at the end of the input' : `after ${MAX_STATEMENT_LINES} lines`;
      throw new UsageError(`the statement is not finished ${location}; a quote or a parenthesis may be open`);
    }
    this.linesRead++;
    this.text = this.text === '' ? next.value : `${this.text}\n${next.value}`;
    return true;
  }

  /** Returns the next line without consuming it, or an empty string if none is available yet. */
  private async peek(): Promise<string> {
    const next = await waitAtMost((this.next ??= this.lines.next()), LOOKAHEAD_MS);
    return next === undefined || next.done === true ? '' : next.value;
  }
}
