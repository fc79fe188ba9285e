/** What a file leaves open, and the options that settle it. `ledger import` collects these into one message. */
import { CommandRefusedError, UsageError } from '../../errors/command-errors';
import { printable } from '../../text/printable';

export interface Need {
  readonly problem: string;
  readonly line?: number | undefined;
  /**
   * The options as they are typed in a shell, each with the case in which they are right, as in
   * `{ '--dates dmy': 'if the day comes first' }`. A sole choice without a condition goes into the advised command as it
   * is, so the file must prove it. `NAME`, `NAMESPACE`, `ACCOUNT`, `CODE`, `DATE`, `ZONE` and `COLUMN` stand for the user's values.
   */
  readonly choices: Readonly<Record<string, string>>;
  /** What can be done instead of adding an option, or what helps to choose one. */
  readonly remark?: string | undefined;
}

export function describeNeed({ problem, line, choices, remark }: Need): string {
  const advice = Object.entries(choices).map(([options, condition]) => `${options} ${condition}`.trim());
  const place = line === undefined ? '' : `line ${line}: `;
  return printable(`${place}${problem}; add ${advice.join(', or ')}${remark ? `; ${remark}` : ''}`);
}

/** Thrown before anything is sent, if the file cannot be read correctly without further options. */
export class MissingOptions extends UsageError {
  constructor(readonly needs: readonly Need[]) {
    super(`import: ${needs.map(describeNeed).join('\n')}`);
  }
}

/** Thrown before anything is sent, if rows are wrong or in doubt. */
export class FileMistakes extends CommandRefusedError {
  /** @param others lists the mistakes that no option settles */
  constructor(
    message: string,
    readonly needs: readonly Need[],
    readonly others: string,
  ) {
    super('file_has_mistakes', message);
  }
}

export function missingOption(problem: string, choices: Need['choices'], line?: number): MissingOptions {
  return new MissingOptions([{ problem, choices, line }]);
}

export function throwIfNeeded(needs: readonly Need[]): void {
  if (needs.length > 0) throw new MissingOptions(needs);
}

/** Returns the value of an option as it must be typed in a shell. */
export function quoted(value: string): string {
  return /^[\w=.:/-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`;
}

/** Like `quoted`, for a command that is printed. The shell turns the escapes back into the file's control characters. */
export function printedWord(value: string): string {
  return printable(value) === value ? quoted(value) : `$'${printable(value.replace(/['\\]/g, '\\$&'))}'`;
}

export function mapOption(field: string, title: string): string {
  return `--map ${quoted(`${field}=${title}`)}`;
}
