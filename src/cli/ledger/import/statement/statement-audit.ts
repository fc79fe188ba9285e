/** Checks that a statement is internally consistent, and sums up the money it moves. */
import { type Decimal } from 'decimal.js';
import { UsageError } from '../../terminal';
import { type Mistakes } from '../mistakes';
import { BalanceCheck } from './balance-check';
import { type Doubt } from './column-survey';
import { shown, ZERO } from './exact';
import { type StatementEntry, type StatementObserver } from './statement-reader';
import { labelOf } from './summary-labels';
import { type SummaryRow } from './summary-rows';
import { Sums, TotalCheck } from './total-check';

const MAX_ACCOUNTS = 200_000;
const MAX_NAMED_LINES = 5;
const MAX_UNASSIGNED = 100;

/** The totals and balances that a statement gives for one account. */
export interface AccountFigures {
  readonly account: string;
  readonly moneyIn: Decimal;
  readonly moneyOut: Decimal;
  readonly opening: Decimal | undefined;
  /** Undefined if the file has no closing balance, or if options exclude rows that this balance includes. */
  readonly closing: Decimal | undefined;
  readonly checks: readonly string[];
  /** Line of an opening balance that is formatted like a payment. */
  readonly openingRow: number | undefined;
}

class Book {
  readonly sums = new Sums();
  moneyIn = ZERO;
  moneyOut = ZERO;
  /** The first row that is imported. */
  first: StatementEntry | undefined;
  isPartial = false;
  openingRow: number | undefined;

  constructor(readonly balances: BalanceCheck) {}
}

/** Counts rows and remembers the first few line numbers. */
class Lines {
  private count = 0;
  private readonly first: number[] = [];

  add(line: number): void {
    if (this.count++ < MAX_NAMED_LINES) this.first.push(line);
  }

  note(what: string): string[] {
    const more = this.count > this.first.length ? ` and ${this.count - this.first.length} more` : '';
    const lines = this.first.sort((a, b) => a - b).join(', ');
    return this.count === 0 ? [] : [`${what}: line${this.count > 1 ? 's' : ''} ${lines}${more}`];
  }
}

export class StatementAudit implements StatementObserver {
  private readonly books = new Map<string, Book>();
  private readonly firstRows = new Map<string, StatementEntry>();
  private readonly totals: TotalCheck;
  private current: Book | undefined;
  /** Balances above the first row that name no account. */
  private readonly unassigned: SummaryRow[] = [];
  private readonly summaries = new Lines();
  private readonly unbooked = new Lines();
  private readonly filtered = new Lines();
  private hasNet = false;
  private isConsistent = true;

  /** @param checksSums whether to report mismatches. False with `--ignore-balances` and for a file of refused rows. */
  constructor(
    private readonly mistakes: Mistakes,
    private readonly checksSums: boolean,
  ) {
    this.totals = new TotalCheck((line, message) => this.mismatch(line, message));
  }

  entry(entry: StatementEntry): void {
    const { line, net, omission, isCounted, texts } = entry;
    const book = this.bookOf(entry.account);
    for (const summary of this.unassigned.splice(0)) this.stated(book, summary);
    this.hasNet ||= texts.has('net');
    if (omission === undefined) this.take(book, entry);
    else if (!isCounted) this.unbooked.add(line);
    else if (!net.isZero()) {
      book.isPartial = true;
      this.filtered.add(line);
      const why = `its status is ${texts.get('status')}, but the balance counts it`;
      if (omission === 'by-status') this.mismatch(line, `the options leave the row out because ${why}`);
    }
    book.balances.entry(entry);
    if (isCounted) book.sums.add(entry);
    this.totals.entry(entry);
  }

  summary(summary: SummaryRow): void {
    const { kind, line, account } = summary;
    // Don't report the balance rows of a bank file, because the user does not think of them as rows.
    if (!account?.includes('\n')) this.summaries.add(line);
    if (kind.startsWith('total')) return this.totals.total(summary);
    if (summary.balance === undefined) return;
    const book = account === undefined ? this.current : this.bookOf(account);
    if (book) this.stated(book, summary);
    else if (this.unassigned.length < MAX_UNASSIGNED) this.unassigned.push(summary);
  }

  /** Runs the checks that need all rows. Throws a UsageError for an ambiguity that the balances don't resolve. */
  finish(doubts: readonly Doubt[]): void {
    const books = [...this.books.values()];
    for (const { balances } of books) balances.finish();
    this.totals.finish(books.map(({ sums }) => sums));
    const isCovered = (line: number): boolean =>
      books.every(({ balances, first }) => first === undefined || balances.covers(line));
    const open = doubts.find(({ lines }) => !this.isConsistent || !lines.some(isCovered));
    if (open) throw new UsageError(`import: line ${open.lines[0]}: ${open.message}`);
  }

  get figures(): AccountFigures[] {
    const isChecked = this.checksSums && this.isConsistent;
    const shared = [...(this.totals.isUsed ? ['totals'] : [])];
    return [...this.books.values()].flatMap(({ first, moneyIn, moneyOut, balances, isPartial, openingRow }) => {
      if (!first) return [];
      const checks = [...(isChecked ? [...balances.checks, ...shared] : []), ...(this.hasNet ? ['net amounts'] : [])];
      const opening = isChecked ? balances.opening : undefined;
      const closing = isChecked && !isPartial ? balances.closing : undefined;
      return { account: first.own, moneyIn, moneyOut, opening, closing, checks, openingRow };
    });
  }

  get notes(): string[] {
    return [
      ...this.summaries.note('balances, totals and remarks are not imported'),
      ...this.unbooked.note('rows that the statement does not count, such as pending ones, are left out'),
      ...this.filtered.note('the options leave out rows that the statement counts'),
    ];
  }

  private mismatch(line: number, message: string): void {
    this.isConsistent = false;
    if (this.checksSums) this.mistakes.noteMismatch(line, message);
  }

  private stated(book: Book, { line, kind, balance, looksLikePayment }: SummaryRow): void {
    if (kind === 'opening' && looksLikePayment) book.openingRow ??= line;
    if (balance) book.balances.stated({ line, kind, value: balance });
  }

  private take(book: Book, entry: StatementEntry): void {
    const { line, gross, fee, own, texts } = entry;
    for (const amount of fee.isZero() ? [gross] : [gross, fee.negated()]) {
      if (amount.isNegative()) book.moneyOut = book.moneyOut.minus(amount);
      else book.moneyIn = book.moneyIn.plus(amount);
    }
    book.first ??= entry;
    if (!this.firstRows.has(own)) this.firstRows.set(own, entry);
    this.checkSameAccount(this.firstRows.get(own) ?? entry, entry);
    const { sums } = this.totals;
    const label = labelOf(texts.get('metadata_text') ?? '');
    if (label?.isWhole && sums.rows > 0 && !gross.isZero() && gross.equals(sums.gross) && !entry.balance) {
      const advice = `add --skip 'metadata_text=${texts.get('metadata_text')}' if it is not a payment`;
      this.mismatch(line, `${shown(gross)} is the sum of the rows before it; ${advice}`);
    }
  }

  private checkSameAccount(first: StatementEntry, entry: StatementEntry): void {
    for (const [field, column] of [
      ['bank_account', 'Account'],
      ['currency', 'Currency'],
    ] as const) {
      const [before, now] = [first, entry].map(({ texts }) => texts.get(field)?.toUpperCase());
      if (before === undefined || now === undefined || before === now) continue;
      const advice = `add --own-account '${entry.own}:{${column}}' or --only '${column}=${now}'`;
      this.mistakes.note(entry.line, `the row belongs to ${now}, but line ${first.line} belongs to ${before}; ${advice}`);
      this.firstRows.set(entry.own, entry);
    }
  }

  private bookOf(account: string): Book {
    let book = this.books.get(account);
    if (!book) {
      if (this.books.size >= MAX_ACCOUNTS) {
        throw new UsageError(`import: the statement covers more than ${MAX_ACCOUNTS} accounts; split the file`);
      }
      book = new Book(new BalanceCheck((line, message) => this.mismatch(line, message)));
      this.books.set(account, book);
    }
    return (this.current = book);
  }
}
