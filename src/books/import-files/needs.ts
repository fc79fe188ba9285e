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

const MAX_KEPT_ERRORS = 1000;
const MAX_SHOWN_ERRORS = 20;
const MAX_FURTHER_LINES = 10;

interface Mistake {
  readonly line: number;
  readonly message: string;
  readonly need: Need | undefined;
}

/** Collects the errors found in a file before anything is sent. */
export class ValidationErrors {
  private readonly keptErrors: Mistake[] = [];
  private count = 0;
  /** Describes the first balance or total in the file that does not add up. */
  firstMismatch: string | undefined;
  /** A possible cause of the errors, which follows the advice. */
  hint = '';

  constructor(private readonly advice = '--row-by-row imports the other rows anyway') {}

  /** @param mistake a need if an option settles it */
  add(line: number, mistake: string | Need): void {
    if (this.count++ >= MAX_KEPT_ERRORS) return;
    if (typeof mistake === 'string') this.keptErrors.push({ line, message: mistake, need: undefined });
    else this.keptErrors.push({ line, message: describeNeed({ ...mistake, line: undefined }), need: mistake });
  }

  addMismatch(line: number, message: string): void {
    this.firstMismatch ??= `line ${line}: ${message}`;
    this.add(line, message);
  }

  /** Lists the first `maxShown` errors, each on a new line. Returns an empty string if there are no errors. */
  list(maxShown: number): string {
    return listOf(this.keptErrors, this.count, maxShown);
  }

  throwIfAny(): void {
    if (this.count === 0) return;
    const advice =
      this.firstMismatch === undefined ? this.advice : 'The file does not add up; --ignore-balances imports it anyway';
    const message = `${this.list(MAX_SHOWN_ERRORS)}\nNothing was done and no id was used. ${advice}${this.hint && `; ${printable(this.hint)}`}`;
    const others = this.keptErrors.filter(({ need }) => !need);
    throw new FileMistakes(message, this.needs(), listOf(others, others.length, MAX_SHOWN_ERRORS));
  }

  /** The rows that the same options settle count as one need. */
  private needs(): Need[] {
    const settled = this.keptErrors.filter(({ need }) => need);
    const groups = Map.groupBy(settled, ({ need }) => Object.keys(need!.choices).join('\n'));
    return [...groups.values()].slice(0, MAX_SHOWN_ERRORS).map(([first, ...rest]) => {
      const lines = rest.slice(0, MAX_FURTHER_LINES).map(({ line }) => line);
      const further = `see also line${rest.length > 1 ? 's' : ''} ${lines.join(', ')}${rest.length > lines.length ? ' and more' : ''}`;
      const remarks = [first!.need!.remark, rest.length > 0 && further].filter(Boolean);
      return { ...first!.need!, line: first!.line, remark: remarks.join('; ') };
    });
  }
}

function listOf(mistakes: Mistake[], count: number, maxShown: number): string {
  const shown = mistakes
    .sort((a, b) => a.line - b.line)
    .slice(0, maxShown)
    .map(({ line, message }) => `\n  line ${line}: ${printable(message)}`);
  return shown.join('') + (count > maxShown ? `\n  and ${count - maxShown} more` : '');
}
