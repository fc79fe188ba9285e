import { printable } from '../../text/printable';
import { describeNeed, FileMistakes, type Need } from './needs';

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
    const groups = new Map<string, Mistake[]>();
    for (const mistake of this.keptErrors) {
      const key = mistake.need && Object.keys(mistake.need.choices).join('\n');
      if (key !== undefined) groups.getOrInsert(key, []).push(mistake);
    }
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
