/** Checks that a statement is internally consistent, and adds up the money that the statement moves. */
import { type Decimal } from 'decimal.js';
import { UsageError } from '../../../errors/command-errors';
import { missingOption } from '../needs';
import { quoted } from '../option-text';
import { type HeaderMapping } from '../profiles/column-mapping';
import { type ValidationErrors } from '../validation-errors';
import { BalanceCheck } from './balance-check';
import { formatDecimal, ZERO } from './exact';
import { type FieldTexts, hasComparableGross } from './statement-fields';
import { type StatementEntry, type StatementObserver } from './statement-reader';
import { labelOf } from './summary-labels';
import { type SummaryRow } from './summary-rows';
import { Sums, TotalCheck } from './total-check';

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
  private isConsistent = true;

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

  get addsUp(): boolean {
    return this.isConsistent;
  }

  /** Whether each account's rows were compared with an opening or closing balance. */
  get hasStatedBalances(): boolean {
    return this.figures.every(({ checks }) => checks.includes('opening and closing balance'));
  }

  get figures(): AccountFigures[] {
    const isChecked = this.checksSums && this.isConsistent;
    const fileChecks = [...(this.totals.isUsed ? ['totals'] : [])];
    return [...this.accountAudits.values()].flatMap(({ first, moneyIn, moneyOut, balances, isPartial, openingRow }) => {
      if (!first) return [];
      const checks = [
        ...(isChecked ? [...balances.checks, ...fileChecks] : []),
        ...(this.hasNet ? ['net amounts'] : []),
      ];
      const opening = isChecked ? balances.opening : undefined;
      const closing = isChecked && !isPartial ? balances.closing : undefined;
      return { account: first.ownAccount, moneyIn, moneyOut, opening, closing, checks, openingRow };
    });
  }

  get idleAccounts(): IdleAccount[] {
    const isChecked = this.checksSums && this.isConsistent;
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
    this.isConsistent = false;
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
    const { sums } = this.totals;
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
