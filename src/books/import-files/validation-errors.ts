import { CommandRefusedError } from '../../errors/command-errors';

const MAX_KEPT_ERRORS = 1000;
const MAX_SHOWN_ERRORS = 20;

/** Collects the errors found in a file before anything is sent. */
export class ValidationErrors {
  private readonly keptErrors: { readonly line: number; readonly message: string }[] = [];
  private count = 0;
  /** Describes the first balance or total in the file that does not add up. */
  firstMismatch: string | undefined;
  /** A possible cause of the errors, which follows the advice. */
  hint = '';

  constructor(private readonly advice = '--row-by-row imports the other rows anyway') {}

  add(line: number, message: string): void {
    if (this.count++ < MAX_KEPT_ERRORS) this.keptErrors.push({ line, message });
  }

  addMismatch(line: number, message: string): void {
    this.firstMismatch ??= `line ${line}: ${message}`;
    this.add(line, message);
  }

  /** Lists the first `maxShown` errors, each on a new line. Returns an empty string if there are no errors. */
  list(maxShown: number): string {
    const shownErrors = this.keptErrors
      .sort((a, b) => a.line - b.line)
      .slice(0, maxShown)
      .map(({ line, message }) => `\n  line ${line}: ${message}`);
    return shownErrors.join('') + (this.count > maxShown ? `\n  and ${this.count - maxShown} more` : '');
  }

  throwIfAny(): void {
    if (this.count === 0) return;
    const advice =
      this.firstMismatch === undefined ? this.advice : 'The file does not add up; --ignore-balances imports it anyway';
    throw new CommandRefusedError(
      'file_has_mistakes',
      `${this.list(MAX_SHOWN_ERRORS)}\nNothing was done and no id was used. ${advice}${this.hint && `; ${this.hint}`}`,
    );
  }
}
