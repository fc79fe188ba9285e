/** Checks that a statement is internally consistent, and adds up the money that the statement moves. */
import { type Decimal } from 'decimal.js';
import { UsageError } from '../../../errors/command-errors';
import { missingOption, quoted, type ValidationErrors } from '../needs';
import { type HeaderMapping } from '../profiles/column-mapping';
import { formatDecimal, ZERO } from './exact';
import { type FieldTexts, hasComparableGross, isBooked, type MoneyField } from './statement-fields';
import { type StatementEntry, type StatementObserver, type SummaryRow } from './statement-reader';
import { labelOf, type Status, type SummaryKind, type Vocabulary } from './words';
import { type DateFormat } from '../formats/date-format';

const MAX_ACCOUNTS = 200_000;
const MAX_NAMED_LINES = 5;
const MAX_UNASSIGNED_SUMMARIES = 100;

/** The totals and balances that a statement gives for one account. */
export interface AccountFigures {
  readonly account: string;
  readonly moneyIn: Decimal;
  readonly moneyOut: Decimal;
  readonly opening: Decimal | undefined;
  /** Undefined if the file has no closing balance, or if options exclude rows that the closing balance includes. */
  readonly closing: Decimal | undefined;
  /** Whether the user has supplied the closing balance. No option accepts a difference from that. */
  readonly isClosingGiven?: boolean;
  /** Whether the user has stated, in place of a closing balance, that the bank never changes what it has exported. */
  readonly isAppendOnly?: boolean;
  readonly checks: readonly string[];
  /** Line of an opening balance that is formatted like a payment. */
  readonly openingRow: number | undefined;
}

/** An account for which a statement has a balance but no payments. */
export interface IdleAccount {
  readonly texts: FieldTexts;
  readonly closing: Decimal | undefined;
}

class AccountAudit {
  balanceTexts: FieldTexts | undefined;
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
class LineList {
  private count = 0;
  private readonly first: number[] = [];

  add(line: number): void {
    if (this.count++ < MAX_NAMED_LINES) this.first.push(line);
  }

  note(description: string): string[] {
    const suffix = this.count > this.first.length ? ` and ${this.count - this.first.length} more` : '';
    const lines = this.first.sort((a, b) => a - b).join(', ');
    return this.count === 0 ? [] : [`${description}: line${this.count > 1 ? 's' : ''} ${lines}${suffix}`];
  }
}

export class StatementAudit implements StatementObserver {
  private readonly accountAudits = new Map<string, AccountAudit>();
  private readonly firstRows = new Map<string, StatementEntry>();
  private readonly totals: TotalCheck;
  private currentAudit: AccountAudit | undefined;
  /** Balances that appear above the first row and do not name an account. */
  private readonly unassignedSummaries: SummaryRow[] = [];
  private readonly summaryLines = new LineList();
  private readonly unbookedLines = new LineList();
  private readonly filteredLines = new LineList();
  private hasNet = false;
  addsUp = true;

  /** @param checksSums whether to report mismatches. False with `--ignore-balances` and for a file of refused rows. */
  constructor(
    private readonly errors: ValidationErrors,
    private readonly checksSums: boolean,
    private readonly header: HeaderMapping | undefined,
  ) {
    this.totals = new TotalCheck((line, message) => this.reportMismatch(line, message));
  }

  entry(entry: StatementEntry): void {
    const { line, net, omission, isCounted, texts } = entry;
    const audit = this.auditOfAccount(entry.account);
    for (const summary of this.unassignedSummaries.splice(0)) this.addStatedBalance(audit, summary);
    this.hasNet ||= texts.has('net') || hasComparableGross(texts);
    if (omission === undefined) this.addImportedRow(audit, entry);
    else if (!isCounted) this.unbookedLines.add(line);
    else if (!net.isZero()) {
      audit.isPartial = true;
      this.filteredLines.add(line);
      const reason = `its status is ${texts.get('status')}, but the balance counts it`;
      if (omission === 'by-status') this.reportMismatch(line, `the options leave the row out because ${reason}`);
    }
    audit.balances.entry(entry);
    if (isCounted) audit.sums.add(entry);
    this.totals.entry(entry);
  }

  summary(summary: SummaryRow): void {
    const { kind, line, account } = summary;
    // Don't report the balance rows of a bank file, because the user does not think of them as rows.
    if (!account?.includes('\n')) this.summaryLines.add(line);
    if (kind.startsWith('total')) return this.totals.total(summary);
    if (summary.balance === undefined) return;
    const audit = account === undefined ? this.currentAudit : this.auditOfAccount(account);
    if (audit) this.addStatedBalance(audit, summary);
    else if (this.unassignedSummaries.length < MAX_UNASSIGNED_SUMMARIES) this.unassignedSummaries.push(summary);
  }

  /** Runs the checks that need all rows. */
  finish(): void {
    const accountAudits = [...this.accountAudits.values()];
    for (const { balances } of accountAudits) balances.finish();
    this.totals.finish(accountAudits.map(({ sums }) => sums));
  }

  /** Whether each account's rows were compared with an opening or closing balance. */
  get hasStatedBalances(): boolean {
    return this.figures.every(({ checks }) => checks.includes('opening and closing balance'));
  }

  get figures(): AccountFigures[] {
    const isChecked = this.checksSums && this.addsUp;
    const fileChecks = [...(this.totals.isUsed ? ['totals'] : [])];
    return [...this.accountAudits.values()].flatMap(({ first, moneyIn, moneyOut, balances, isPartial, openingRow }) => {
      if (!first) return [];
      const checks = [
        ...(isChecked ? [...balances.checks, ...fileChecks] : []),
        ...(this.hasNet ? ['net amounts'] : []),
      ];
      const opening = isChecked ? balances.impliedOpening : undefined;
      const closing = isChecked && !isPartial ? balances.closing : undefined;
      return { account: first.ownAccount, moneyIn, moneyOut, opening, closing, checks, openingRow };
    });
  }

  get idleAccounts(): IdleAccount[] {
    const isChecked = this.checksSums && this.addsUp;
    return [...this.accountAudits.values()].flatMap(({ first, isPartial, balanceTexts: texts, balances }) =>
      first || isPartial || !texts ? [] : { texts, closing: isChecked ? balances.closing : undefined },
    );
  }

  get notes(): string[] {
    return [
      ...this.summaryLines.note('balances, totals and remarks are not imported'),
      ...this.unbookedLines.note('rows that the statement does not count, such as pending ones, are left out'),
      ...this.filteredLines.note('the options leave out rows that the statement counts'),
    ];
  }

  private reportMismatch(line: number, message: string): void {
    this.addsUp = false;
    if (this.checksSums) this.errors.addMismatch(line, message);
  }

  private addStatedBalance(audit: AccountAudit, { line, kind, balance, looksLikePayment, texts }: SummaryRow): void {
    audit.balanceTexts ??= texts;
    if (kind === 'opening' && looksLikePayment) audit.openingRow ??= line;
    if (balance) audit.balances.stated({ line, kind, value: balance });
  }

  private addImportedRow(audit: AccountAudit, entry: StatementEntry): void {
    const { line, gross, fee, ownAccount, texts } = entry;
    for (const amount of fee.isZero() ? [gross] : [gross, fee.negated()]) {
      if (amount.isNegative()) audit.moneyOut = audit.moneyOut.minus(amount);
      else audit.moneyIn = audit.moneyIn.plus(amount);
    }
    audit.first ??= entry;
    this.requireSameAccount(this.firstRows.getOrInsert(ownAccount, entry), entry);
    const sums = this.totals.fileTotals.counted;
    const label = labelOf(texts.get('metadata_text') ?? '');
    if (label?.isWholeCell && sums.rows > 0 && !gross.isZero() && gross.equals(sums.gross) && !entry.balance) {
      const advice = `add --skip ${quoted(`metadata_text=${texts.get('metadata_text')}`)} if it is not a payment`;
      this.reportMismatch(line, `${formatDecimal(gross)} is the sum of the rows before it; ${advice}`);
    }
  }

  /** On one account, the payments between several would cancel out. */
  private requireSameAccount(first: StatementEntry, entry: StatementEntry): void {
    for (const field of ['bank_account', 'currency']) {
      const [before, now] = [first, entry].map(({ texts }) => texts.get(field)?.toUpperCase());
      if (before === undefined || now === undefined || before === now) continue;
      const { title, reference } = this.header!.columnOfField(field)!;
      const choices = {
        [`--own-account ${quoted(`${entry.ownAccount}:{${title}}`)}`]: 'for an account each',
        [`--only ${quoted(`${reference}=${entry.texts.get(field)}`)}`]: 'for that one',
        ...(field === 'bank_account' && { '--set bank_account=': "if that is the other party's account" }),
      };
      const problem = `by the column ${title}, the row belongs to ${now}, but line ${first.line} belongs to ${before}`;
      throw missingOption(problem, choices, entry.line);
    }
  }

  private auditOfAccount(account: string): AccountAudit {
    let audit = this.accountAudits.get(account);
    if (!audit) {
      if (this.accountAudits.size >= MAX_ACCOUNTS) {
        throw new UsageError(`import: the statement covers more than ${MAX_ACCOUNTS} accounts; split the file`);
      }
      audit = new AccountAudit(new BalanceCheck((line, message) => this.reportMismatch(line, message)));
      this.accountAudits.set(account, audit);
    }
    return (this.currentAudit = audit);
  }
}

// Checks the rows of one account against the balances given in the statement.

/**
 * Maximum number of balances that are kept from the lines above the first row. A real statement has only a few such
 * balances.
 */
const MAX_DEFERRED = 100;

interface StatedBalance {
  readonly line: number;
  readonly kind: SummaryKind;
  readonly value: Decimal;
}

/**
 * Checks the balances of a statement. An opening balance can be computed from each stated balance, and the result must
 * always be the same. Rows must be added oldest first.
 */
class BalanceCheck {
  /** The sum of the rows so far. */
  private sum = ZERO;
  private rowCount = 0;
  impliedOpening: Decimal | undefined;
  /** Line of the most recent stated balance, and the sum of the rows at that point. */
  private anchor = { line: 0, sum: ZERO };
  private hasOpening = false;
  private readonly deferredBalances: StatedBalance[] = [];
  /** The kinds of checks that were made. */
  readonly checks = new Set<string>();

  constructor(private readonly report: (line: number, message: string) => void) {}

  get closing(): Decimal | undefined {
    return this.impliedOpening?.plus(this.sum);
  }

  entry({ line, net, balance, isCounted }: StatementEntry): void {
    if (isCounted) this.sum = this.sum.plus(net);
    this.rowCount++;
    if (balance) this.compare(line, balance, 'running balance');
  }

  stated(stated: StatedBalance): void {
    const { line, kind, value } = stated;
    const matchesCurrentBalance = this.closing?.equals(value) === true;
    if (kind === 'opening' && !this.hasOpening && !matchesCurrentBalance) {
      // Some banks write the opening balance below the rows.
      this.hasOpening = true;
      if (this.impliedOpening) this.compare(line, value.plus(this.sum), 'opening and closing balance', stated);
      else [this.impliedOpening, this.anchor] = [value, { line, sum: ZERO }];
    } else if (
      kind !== 'opening' &&
      this.rowCount === 0 &&
      this.deferredBalances.length < MAX_DEFERRED &&
      !matchesCurrentBalance
    ) {
      this.deferredBalances.push(stated);
    } else {
      this.hasOpening ||= kind === 'opening' && this.rowCount === 0;
      this.compare(line, value, 'opening and closing balance');
    }
  }

  finish(): void {
    for (const { line, kind, value } of this.deferredBalances) {
      if (kind === 'balance' && this.impliedOpening === undefined) continue;
      if (kind === 'balance' && this.impliedOpening?.equals(value)) {
        this.hasOpening = true;
        this.checks.add('opening and closing balance');
      } else this.compare(line, value, 'opening and closing balance');
    }
  }

  /**
   * Checks that a stated balance implies the same opening balance as the previous stated balance.
   * @param opening the opening balance row, if `value` was computed from it
   */
  private compare(line: number, value: Decimal, check: string, opening?: StatedBalance): void {
    const { impliedOpening, sum, anchor } = this;
    const impliedBalance = value.minus(sum);
    this.impliedOpening = impliedBalance;
    this.anchor = { line, sum };
    if (impliedOpening === undefined) return;
    this.checks.add(check);
    if (impliedBalance.equals(impliedOpening)) return;
    if (opening) {
      return this.report(
        line,
        `the opening balance is ${formatDecimal(opening.value)}, but the rows need ${formatDecimal(impliedOpening)}`,
      );
    }
    const balanceBefore = impliedOpening.plus(anchor.sum);
    const movedAmount = sum.minus(anchor.sum);
    const sumsText = `${formatDecimal(balanceBefore)} in line ${anchor.line} and ${formatDecimal(movedAmount)} since then make ${formatDecimal(impliedOpening.plus(sum))}`;
    const hasOppositeSign = value.equals(balanceBefore.minus(movedAmount));
    const hint = hasOppositeSign
      ? '. Either the direction is wrong, or the column has what you owe (--map owed=COLUMN)'
      : '';
    this.report(line, `the balance is ${formatDecimal(value)}, but ${sumsText}${hint}`);
  }
}

/** Maximum number of unmatched totals to keep. A total may refer to rows further down. */
const MAX_UNMATCHED_TOTALS = 1000;

/** Checks the totals and subtotals of a statement against its rows. */
class Sums {
  received = ZERO;
  paid = ZERO;
  fees = ZERO;
  /** Sum of the debit column. Unlike `paid`, this sum is reduced by refunds in that column. */
  debits = ZERO;
  /** Whether the rows have a debit or a credit column. */
  hasSides = false;
  rows = 0;

  add({ gross, fee, texts }: StatementEntry): void {
    if (gross.isNegative()) this.paid = this.paid.minus(gross);
    else this.received = this.received.plus(gross);
    if (!fee.isZero()) this.fees = this.fees.plus(fee);
    if (/[1-9]/.test(texts.get('debit') ?? '')) this.debits = this.debits.minus(gross);
    this.hasSides ||= texts.has('debit') || texts.has('credit');
    this.rows++;
  }

  get gross(): Decimal {
    return this.received.minus(this.paid);
  }
}

/** Sums for a range of rows. A total may cover only the booked rows or all listed rows, so both are tracked. */
class ScopeSums {
  readonly counted = new Sums();
  readonly listed = new Sums();

  add(entry: StatementEntry): void {
    if (entry.isCounted) this.counted.add(entry);
    this.listed.add(entry);
  }
}

class TotalCheck {
  readonly fileTotals = new ScopeSums();
  private section = new ScopeSums();
  private isSectionClosed = false;
  private unmatchedTotals: SummaryRow[] = [];
  private isUnsigned = false;
  isUsed = false;

  constructor(private readonly report: (line: number, message: string) => void) {}

  entry(entry: StatementEntry): void {
    if (this.isSectionClosed) this.section = new ScopeSums();
    this.isSectionClosed = false;
    this.isUnsigned ||= entry.texts.has('direction');
    this.fileTotals.add(entry);
    this.section.add(entry);
  }

  total(total: SummaryRow): void {
    if (Object.keys(total.totals).length === 0) return;
    this.isUsed = true;
    this.isSectionClosed = true;
    this.unmatchedTotals.push(total);
    if (this.section.listed.rows > 0) this.dropMatchedTotals([this.section, this.fileTotals]);
    if (this.unmatchedTotals.length > MAX_UNMATCHED_TOTALS) this.finish([]);
  }

  /**
   * Checks the remaining totals at the end of the file.
   * @param accounts the sums of each account. They are needed because a file with several currencies has one total per
   *   currency.
   */
  finish(accounts: readonly Sums[]): void {
    this.dropMatchedTotals([this.section, this.fileTotals]);
    for (const total of this.unmatchedTotals) {
      if (accounts.some((sums) => this.describeMismatch(total, sums) === undefined)) continue;
      this.report(total.line, this.describeMismatch(total, this.fileTotals.counted) ?? '');
    }
    this.unmatchedTotals = [];
  }

  private dropMatchedTotals(scopes: readonly ScopeSums[]): void {
    const candidateSums = scopes.flatMap(({ counted, listed }) => [counted, listed]);
    this.unmatchedTotals = this.unmatchedTotals.filter((total) =>
      candidateSums.every((sums) => this.describeMismatch(total, sums) !== undefined),
    );
  }

  private describeMismatch({ kind, totals }: SummaryRow, sums: Sums): string | undefined {
    const statedTotals = Object.entries(totals) as [MoneyField, Decimal][];
    for (const [field, figure] of statedTotals) {
      const expected = this.expected(kind, field, sums, statedTotals.length === 1);
      const isSigned = kind === 'total' && !this.isUnsigned && (field === 'amount' || field === 'net');
      if (expected.some((sum) => (isSigned ? sum.equals(figure) : sum.abs().equals(figure.abs())))) continue;
      if (kind !== 'total' && figure.isZero() && statedTotals.length > 1) continue;
      return `the total is ${formatDecimal(figure)}, but the rows add up to ${formatDecimal(expected[0] ?? ZERO)}`;
    }
    return undefined;
  }

  /** Returns the values that a total in this column could legitimately have, the most likely one first. */
  private expected(kind: SummaryRow['kind'], field: MoneyField, sums: Sums, isOnlyFigure: boolean): Decimal[] {
    const { received, paid, fees, debits, gross } = sums;
    if (field === 'fee') return [fees];
    if (field === 'net') return [gross.minus(fees)];
    if (kind === 'total-in') return sums.hasSides ? [received, gross.plus(debits)] : [received];
    if (kind === 'total-out') return sums.hasSides ? [paid, debits] : [paid];
    if (field === 'amount') return this.isUnsigned ? [gross, received.plus(paid)] : [gross];
    const columnSum = field === 'debit' ? debits : gross.plus(debits);
    return isOnlyFigure ? [columnSum, gross] : [columnSum];
  }
}

// Detects whether a statement lists its newest row first.

/** An account's last row that had a running balance, and the sum of the account's later rows. */
interface BalanceAnchor {
  readonly balance: Decimal;
  /** The amounts by which the row may have changed the balance. */
  readonly effects: readonly Decimal[];
  readonly time: number | undefined;
  sumSinceAnchor: Decimal;
}

/** How many pairs of consecutive running balances fit each order of the rows. */
interface Fits {
  oldestFirst: number;
  newestFirst: number;
}

/** Infers the row order from the running balances. If there are no running balances, uses the dates. */
export class RowOrder implements StatementObserver {
  readonly isObserveOnly = true;
  private readonly anchors = new Map<string, BalanceAnchor>();
  private readonly fits: Fits = { oldestFirst: 0, newestFirst: 0 };
  /** The same counts if the balances had the opposite sign, as those of a debt do. */
  private readonly invertedFits: Fits = { oldestFirst: 0, newestFirst: 0 };
  /** Number of consecutive row pairs whose dates suggest oldest-first order, minus those that suggest newest-first. */
  private dateVotes = 0;
  /** The same for the pairs of an account's running balances. */
  private balanceDateVotes = 0;
  /** Number of consecutive row pairs whose dates differ. */
  private dateSteps = 0;
  private rows = 0;
  /**
   * Number of opening balances. If the file has several statements, dates are not used to infer the row order, because
   * the statements are in date order whatever the order of the rows within each statement.
   */
  private openingCount = 0;
  private lastDate: { readonly text: string; readonly time: number } | undefined;

  constructor(
    private readonly dates: DateFormat,
    private readonly statuses: Vocabulary<Status>,
  ) {}

  get isNewestFirst(): boolean {
    return (this.balanceVotes || (this.openingCount > 1 ? 0 : this.dateVotes)) < 0;
  }

  /** Whether the file has running balances, but neither they nor the dates show the order. */
  get isTied(): boolean {
    const areDatesSorted = this.openingCount <= 1 && this.dateSteps > 0 && Math.abs(this.dateVotes) === this.dateSteps;
    return this.anchors.size > 0 && this.rows > 1 && this.balanceVotes === 0 && !areDatesSorted;
  }

  /**
   * Whether the dates contradict the order that the balances suggest, and the balances fit the dates at least as well with
   * the opposite sign. Equal repayments of a loan look like deposits that are listed backwards.
   */
  get isContradicted(): boolean {
    const { fits, invertedFits, balanceVotes, balanceDateVotes } = this;
    if (balanceVotes * balanceDateVotes >= 0) return false;
    return balanceVotes < 0
      ? invertedFits.oldestFirst >= fits.newestFirst
      : invertedFits.newestFirst >= fits.oldestFirst;
  }

  private get balanceVotes(): number {
    return this.fits.oldestFirst - this.fits.newestFirst;
  }

  entry({ account, net, balance, isCounted, texts }: StatementEntry): void {
    this.rows++;
    this.voteByDate(texts.get('effective_time'));
    const time = this.lastDate?.time;
    const anchor = this.anchors.get(account);
    if (balance === undefined) {
      if (anchor && isCounted) anchor.sumSinceAnchor = anchor.sumSinceAnchor.plus(net);
      return;
    }
    // Only the balances show whether a row such as a pending one counts, and they show it only once the order is known.
    const statusAlone = { texts, net, balance: undefined, before: undefined, hasBalances: false };
    const effects = isBooked(statusAlone, this.statuses) === true ? [net] : [net, ZERO];
    if (anchor) {
      const change = balance.minus(anchor.balance);
      const explains = (difference: Decimal) => (effect: Decimal) =>
        difference.equals(anchor.sumSinceAnchor.plus(effect));
      const count = (fits: Fits, difference: Decimal): void => {
        if (effects.some(explains(difference))) fits.oldestFirst++;
        if (anchor.effects.some(explains(difference.negated()))) fits.newestFirst++;
      };
      count(this.fits, change);
      count(this.invertedFits, change.negated());
      if (time !== undefined && anchor.time !== undefined) this.balanceDateVotes += Math.sign(time - anchor.time);
    }
    this.anchors.set(account, { balance, effects, time, sumSinceAnchor: ZERO });
  }

  summary({ kind }: SummaryRow): void {
    if (kind === 'opening') this.openingCount++;
  }

  private voteByDate(text: string | undefined): void {
    if (text === undefined || text === this.lastDate?.text) return;
    const time = this.dates.read(text);
    if (typeof time === 'string') return;
    const vote = Math.sign(time - (this.lastDate?.time ?? time));
    this.dateVotes += vote;
    this.dateSteps += Math.abs(vote);
    this.lastDate = { text, time };
  }
}
