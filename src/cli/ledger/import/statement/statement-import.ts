/** The steps of a statement import that come after the first pass over the file and before the rows are sent. */
import { type Decimal } from 'decimal.js';
import { type FilePasses } from '../../../../books/import-files/import-input';
import { type ScannedFile } from '../../../../books/import-files/first-pass';
import { type ImportRow, type NamedTransfer, transfersOf } from '../../../../books/import-files/import-row';
import { ValidationErrors } from '../../../../books/import-files/needs';
import { formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { type LedgerClient, LedgerError } from '../../../../client';
import { normaliseName } from '../../../../ledger/commands/identifiers';
import { dateText } from '../../../../text/time-text';
import { CommandRefusedError, UsageError } from '../../terminal';
import { type CheckContext, type CheckedFile, type ImportReport, type TurnScope } from '../checked-file';
import { checkWithDryRun } from '../dry-run';
import { type Decisions, FinalTurnover } from '../import-state';
import { type Finding } from '../journal/compare';
import { BOOK_LATE_HINT, bookingLate } from '../journal/late-entries';
import { describeEntry, describeStops, Planner, summaryOf, UndoCommands } from '../journal/plan';
import { checkAccounts, ReusedNamespace, SHIFTED_ADVICE } from '../ledger-checks';
import { hasTransfers, ifReadable, inGroups } from '../lookups';
import { DoubtfulRows } from '../needed-options';
import { type RowResult, type RowSink } from '../row-sender';
import { AccountBooks, type BookedPayment } from './account-books';
import { AccountSides } from './account-sides';
import { openingRows } from './opening-balance';
import { StatementRows } from './statement-rows';

/** Maximum number of accounts that are compared with their history, which takes several queries for each. */
const MAX_COMPARED_ACCOUNTS = 100;
/** Maximum number of accounts in the report. A journal can have many more accounts than a user would want to read. */
const MAX_REPORTED_ACCOUNTS = 100;
const NOT_COMPARED = "the rows could not be compared with the account's history, so only their ids were checked";
const MAX_SHOWN_PROBLEMS = 20;
const OVERLAP_ADVICE =
  '. --overlap take=LINES pays those that are new, and --overlap skip=LINES leaves out those that the account has. ' +
  'Without lines, the answer applies to all rows that resemble a transfer of their own days';
const CLOSING_ADVICE =
  ". To let the balance decide, add --closing-balance with the bank's balance after the last row, negative for a debt";
const GIVEN_CLOSING_ADVICE =
  'Check the amount and the sign of --closing-balance. If they are right and this is the first statement of the ' +
  'account, add --opening-balance ACCOUNT to book the difference from that account';
const RESUME_ADVICE = 'Replace --overlap take with answers for lines, or with --closing-balance';
const UNCOMPARED_ADVICE =
  'The rows cannot be compared with the history, because they are too many or have no dates. If they are all new, add ' +
  '--overlap take, and also --opening-balance none if an earlier statement is missing';

/** `@` stands for the transfer of the ledger, and `#` for the line. */
const PROBLEMS: Readonly<Partial<Record<Finding, string>>> = {
  duplicate: 'this may be the same payment as @',
  redated: 'the bank may have moved this from another day, as @',
  reversed: 'this was imported as @, but reversed by a later transfer',
  identical:
    'a row with the same date, amount and text was imported before, and no balance shows whether this is another payment',
  renamed: 'a row with the same date, amount and text was imported before, but under another name',
  retaken:
    'an earlier run of this command may have paid this row; answer with --overlap skip=# instead, and book it with ledger transfer if it is a further payment',
  surplus: 'the closing balance is right only if the account already has this payment',
  unproven: 'the account has other transfers, and no history shows whether this is one of them',
  partial:
    'the file has no balance, so it cannot show whether the bank has changed rows of the account on other days, as it does with reserved card payments; if it never does, add --closing-balance none',
};
const PROBLEMS_WITH_BALANCE: typeof PROBLEMS = {
  ...PROBLEMS,
  identical: 'an identical row was imported before, but the balance suggests that this is another payment',
  renamed: 'an identical row was imported before, but under another reference',
};

/** What a dry run of all rows has shown. */
interface Trial {
  /** For each account: what the new rows add, with the sign of the statement, and where the first of them is. */
  readonly additions: Map<string, { readonly line: number; amount: Decimal }>;
  /** For each account, the debits and credits of the rows that the ledger has. */
  readonly known: Map<string, Decimal>;
  readonly refusals: ValidationErrors;
  readonly shifted: ValidationErrors;
  readonly reused: ReusedNamespace;
  readonly turnover: FinalTurnover | undefined;
  isAvailable: boolean;
}

export class CheckedStatement implements CheckedFile {
  readonly passes: FilePasses;
  readonly skipped: number;
  readonly turn: TurnScope;
  decisions: Decisions = { newIds: {} };
  private readonly notes: string[];
  private readonly sides = new AccountSides();
  private readonly rows: StatementRows;
  /** Has a key for each account that has transfers, and a value if its rows could be compared one by one. */
  private readonly books = new Map<string, AccountBooks | undefined>();

  constructor(
    private readonly scanned: ScannedFile,
    private readonly figures: readonly AccountFigures[],
    private readonly context: CheckContext,
  ) {
    this.passes = scanned.passes;
    this.turn = { accounts: figures.map(({ account }) => account), isJournal: false };
    this.skipped = scanned.skipped;
    this.notes = [...scanned.notes];
    const isAnsweredSkip = (line: number): boolean => context.options.overlap?.lines?.get(line) === 'skip';
    this.rows = new StatementRows(this.sides, this.passes.calendar, isAnsweredSkip);
  }

  async prepare(client: LedgerClient<'return'>, earlier?: Decisions): Promise<void> {
    const { rows, books } = this;
    const { options } = this.context;
    const { check, errors } = this.scanned;
    if (!options.rowByRow) await checkAccounts(client, check, errors, this.context.profile.encoding);
    const mismatch = errors.firstMismatch;
    if (mismatch !== undefined) this.notes.push(`the file does not add up: ${mismatch}`);
    const statements = await this.decideSides(client);
    this.requireStatedOpening();
    const firstTransferOf = (account: string): ImportRow['transfer'] => check.firstTransferOf(account);
    rows.before.push(...(await openingRows(client, this.sides, this.figures, firstTransferOf, options)));
    for (const [id, newId] of Object.entries(earlier?.newIds ?? {})) rows.newIds.set(id, newId);
    const trial = await this.plan(client, statements, earlier?.takenUpTo);
    trial.shifted.throwIfAny();
    // A dry run lists the refusals itself.
    if (!options.rowByRow && !options.dryRun) trial.refusals.throwIfAny();
    trial.reused.throwIfAny(options);
    await this.checkClosingBalances(client, trial);
    const isCompared = statements.length > 0 && books.values().every((each) => each?.history);
    const finalTurnover = await trial.turnover?.check(client, earlier, isCompared ? undefined : RESUME_ADVICE);
    const history = books.values().flatMap((each) => each?.history ?? []);
    const comparedUpTo = history.reduce((latest, { timestamp }) => Math.max(latest, timestamp), 0);
    this.decisions = {
      newIds: Object.fromEntries(rows.newIds),
      takenUpTo: earlier?.takenUpTo ?? (options.overlap?.rest === 'take' ? comparedUpTo : undefined),
      finalTurnover: finalTurnover ?? earlier?.finalTurnover,
    };
    const getsRows = (account: string): boolean =>
      trial.isAvailable ? trial.additions.has(account) : !options.rowByRow;
    if (!options.dryRun) await this.sides.record(client, getsRows);
  }

  wrapSink(client: LedgerClient<'return'>, sink: RowSink): RowSink {
    return this.rows.sink(client, this.context.options.bookLate ? bookingLate(client, sink) : sink);
  }

  /** Says how much money was moved, how the statement was checked, and whether the account ends at its closing balance. */
  async report(client: LedgerClient<'return'>, isDone: boolean): Promise<ImportReport> {
    const figures = this.figures.slice(0, MAX_REPORTED_ACCOUNTS);
    const notes = [...this.notes];
    const balances = await (isDone ? this.sides.balances(client, figures) : undefined)?.catch((error: unknown) => {
      if (!(error instanceof LedgerError)) throw error;
      // Don't fail here: the rows have been applied, and their results must still be reported.
      notes.push(`the resulting balance could not be read: ${error.message}`);
      return undefined;
    });
    const checksOf = ({ account, checks }: AccountFigures): readonly string[] =>
      checks.length === 0 && this.books.get(account)?.difference?.isZero() ? ['closing balance'] : checks;
    const uncheckedFigures = figures.filter((each) => checksOf(each).length === 0);
    if (uncheckedFigures.some(({ closing }) => closing === undefined)) {
      notes.push(
        'the file offers no check (no balance or total was used), so it is not checked; compare the result with your bank',
      );
    } else if (uncheckedFigures.length > 0) {
      notes.push(
        'the file has only one balance, so it offers no check of its own; that balance is compared with the account',
      );
    }
    const statements = figures.map((each) => {
      const { account, moneyIn, moneyOut, opening, closing } = each;
      const balance = balances?.get(account)?.posted;
      const plan = this.books.get(account);
      const isUncompared = this.books.has(account) && !plan?.history;
      if (closing && balance !== undefined && !closing.equals(balance)) {
        const facts = `${account} holds ${balance}, but the statement closes at ${formatDecimal(closing)}`;
        const cause = isUncompared
          ? NOT_COMPARED
          : 'an earlier statement or the opening balance (--opening-balance) is missing, or the account has transfers that the bank lacks';
        notes.push(
          plan?.difference?.isZero()
            ? `${facts}; later transfers explain the difference`
            : `warning: ${facts}; ${cause}`,
        );
      } else if (!closing && isUncompared) notes.push(`${account}: ${NOT_COMPARED}`);
      return {
        account,
        moneyIn: formatDecimal(moneyIn),
        moneyOut: formatDecimal(moneyOut),
        opening: opening ? formatDecimal(opening) : null,
        closing: closing ? formatDecimal(closing) : null,
        balance: balance ?? null,
        checks: checksOf(each),
      };
    });
    return { statements, notes, columns: this.scanned.check.columnUses };
  }

  private async requireNoDuplicates(client: LedgerClient<'return'>): Promise<void> {
    const { passes } = this;
    const { session, options } = this.context;
    const [accounts, { signal }] = [this.scanned.check.allAccounts, session.terminal];
    const answers = { overlap: options.overlap, isVouchedFor: false };
    const planner = new Planner(client, { passes, paired: undefined, accounts, answers, signal });
    const steps = (await planner.plan([]))?.steps ?? [];
    const duplicates = steps.filter(({ finding, action }) => finding === 'duplicate' && action !== 'send');
    if (duplicates.length === 0) return;
    const advice = '. To skip them, import the file as journal entries, without own_account';
    const message = await describeStops(client, session, duplicates, passes.calendar, planner.gap);
    throw new CommandRefusedError('file_has_mistakes', message + advice);
  }

  private requireStatedOpening(): void {
    const { figures } = this;
    const { openingBalance = 'none' } = this.context.options;
    if (openingBalance === 'none' || figures.length === 0 || figures.some(({ opening }) => opening)) return;
    const { hint } = this.scanned.errors;
    const advice = hint && `; add --map balance=COLUMN if it has one; ${hint}`;
    throw new UsageError(
      `--opening-balance: the file states no balance from which the opening balance follows${advice}; --closing-balance can supply one`,
    );
  }

  /** Decides the side of each account, and returns the accounts whose rows can be compared one by one. */
  private async decideSides(client: LedgerClient<'return'>): Promise<readonly AccountFigures[]> {
    const { moneyIn } = this.context.options;
    const firstTransfers = new Map<string, NamedTransfer>();
    let hasTransactions = false;
    for await (const rows of this.passes.rows()) {
      for (const { transfer, origin, transaction } of rows) {
        hasTransactions ||= transfer !== undefined && transaction !== '' && transaction !== transfer.id;
        if (transfer && origin) firstTransfers.getOrInsert(origin.ownAccount, transfer);
      }
      if (firstTransfers.size >= this.figures.length) break;
    }
    // A journal names an account in each row, and its debits and credits are already those of the books.
    const namesAccounts = this.passes.reader.table?.mapping.map.has('own_account') === true;
    const isJournal = namesAccounts && (hasTransactions || this.figures.every(({ closing }) => !closing));
    if (namesAccounts && hasTransactions) await this.requireNoDuplicates(client);
    if (isJournal && !moneyIn) return [];
    const statements = this.figures.filter(({ account }) => firstTransfers.has(account) && normaliseName(account));
    await inGroups(statements, (each) => this.sides.decide(client, each, firstTransfers.get(each.account)!, moneyIn));
    if (this.sides.hasDebitAccounts) this.notes.push('money that comes in is booked as a debit');
    return hasTransactions ? [] : statements;
  }

  /** Compares the rows with the accounts that have transfers, and tries the plan. Throws Refused if it has a doubt. */
  private async plan(
    client: LedgerClient<'return'>,
    statements: readonly AccountFigures[],
    takenUpTo: number | undefined,
  ): Promise<Trial> {
    const { sides, rows, books, notes } = this;
    const { calendar } = this.passes;
    const balances = await ifReadable(sides.balances(client, statements));
    const opened = new Set(rows.before.map(({ origin }) => origin?.ownAccount));
    const used = statements.filter(
      ({ account }) => !balances || (hasTransfers(balances.get(account)) && !opened.has(account)),
    );
    for (const { account } of used) books.set(account, undefined);
    if (balances && used.length <= MAX_COMPARED_ACCOUNTS)
      for (const { account } of used) rows.collected.set(account, []);
    let trial = await this.dryRun(client);
    if (rows.hasTakenIds) trial = await this.dryRun(client);
    let isChanged = false;
    for (const figures of used.filter(({ account }) => trial.isAvailable && rows.collected.get(account)?.length)) {
      const { account } = figures;
      const sorted = rows.collected.get(account)!.toSorted((a, b) => a.time - b.time);
      const scope = { figures, rows: sorted, balance: balances!.get(account)!, sign: sides.signOf(account), calendar };
      const one = new AccountBooks(client, scope, this.context.options, takenUpTo);
      books.set(account, one);
      await one.compare();
      await one.renumber(rows.newIds);
      const { replacement = [], cancellation } = one.opening;
      rows.plans.set(account, one.plan);
      for (const row of [replacement, one.restored].flat()) rows.before.push(row);
      if (cancellation) rows.after.set(sorted.at(-1)!.id, cancellation);
      if (cancellation) notes.push(`this statement replaces the opening balance of ${account}`);
      // The dry run has sent the new rows, and has taken the others for repeats.
      const changes = one.plan.steps.filter(({ index, action }) => sorted[index!]?.isPaid === (action === 'send'));
      notes.push(...summaryOf(changes).map(describeEntry));
      isChanged ||= changes.length > 0 || cancellation !== undefined;
    }
    rows.collected.clear();
    await this.throwIfInDoubt(client);
    return isChanged ? this.dryRun(client) : trial;
  }

  private async throwIfInDoubt(client: LedgerClient<'return'>): Promise<void> {
    const [problems, closingWords] = [new ValidationErrors(), [] as string[]];
    let [needsAnswer, commands] = [false, undefined as UndoCommands | undefined];
    for (const books of this.books.values().filter((each) => each !== undefined)) {
      const { rows, figures } = books.account;
      const stops = books.plan.steps.filter(({ action }) => action === 'stop');
      const has = (...findings: Finding[]): boolean => stops.some(({ finding }) => findings.includes(finding));
      const doubts = stops.filter(({ finding }) => finding !== 'missing');
      for (const { finding, booked, line, isAfterAnswer } of doubts) {
        const text = (figures.closing ? PROBLEMS_WITH_BALANCE : PROBLEMS)[finding]!.replace('#', `${line}`);
        const name = booked
          ? describePayment(booked as BookedPayment)
          : 'a transfer of a history that is too long to compare';
        const remark = isAfterAnswer
          ? ', which was booked after this import began, so --overlap take must name the line'
          : '';
        problems.add(line ?? rows.find(({ isPaid }) => !isPaid)!.line, text.replace('@', () => name) + remark);
      }
      for (const { line, message } of books.opening.mistakes) problems.add(line, message);
      needsAnswer ||=
        books.opening.mistakes.length > 0 ||
        doubts.some(({ finding }) => finding !== 'partial' && finding !== 'retaken');
      if (!figures.closing && has('partial', 'redated'))
        closingWords.push('--closing-balance', `${this.figures.length > 1 ? `${figures.account}=` : ''}<AMOUNT>`);
      // What the file lacks, and whether the balance is right, depends on the answers to these.
      if (has('duplicate', 'reversed', 'surplus') || books.opening.mistakes.length > 0) continue;
      if (figures.closing && has('identical', 'renamed')) continue;
      const { lacked, wrongBalance } = books;
      const keep = `--overlap take --opening-balance none${figures.isClosingGiven ? ' instead of --closing-balance' : ''}`;
      let next = 0;
      for (const one of lacked) {
        while (next < rows.length - 1 && rows[next]!.time < one.time) next++;
        const undo = (commands ??= await UndoCommands.read(client, this.context.session)).ofTransfer(one.view);
        problems.add(
          rows[next]!.line,
          `the statement lacks ${describePayment(one)}, so the balances would differ; keep it with ${keep}, or undo it: ${undo}`,
        );
      }
      if (wrongBalance && (lacked.length === 0 || has('redated'))) problems.add(rows.at(-1)!.line, wrongBalance);
    }
    const list = problems.list(MAX_SHOWN_PROBLEMS);
    if (list === '') return;
    const message = `${list}\nNothing was done and no id was used${needsAnswer ? OVERLAP_ADVICE : ''}`;
    if (closingWords.length > 0) throw new DoubtfulRows(message + CLOSING_ADVICE, closingWords);
    throw new CommandRefusedError('file_has_mistakes', message);
  }

  /** Tries all rows before any is applied, because one refused row would leave the account with the wrong balance. */
  private async dryRun(client: LedgerClient<'return'>): Promise<Trial> {
    const { options, session } = this.context;
    const takesAll = options.overlap?.rest === 'take';
    const trial: Trial = {
      additions: new Map(),
      known: new Map(),
      refusals: new ValidationErrors(),
      shifted: new ValidationErrors(SHIFTED_ADVICE),
      reused: new ReusedNamespace(),
      turnover: takesAll ? new FinalTurnover(this.turn.accounts) : undefined,
      isAvailable: true,
    };
    const accounts = new Set(this.turn.accounts);
    const check = (one: RowResult): void => {
      const { row, result, message, replayed } = one;
      const { origin, record } = row;
      trial.turnover?.add(one);
      const hasLineId = origin?.hasBankId === false && !origin.hasContentId;
      if (hasLineId && record.raw.length > 0) trial.reused.add(one);
      if (hasLineId && result.startsWith('exists')) trial.shifted.add(record.line, `${result}: ${message}`);
      else if (result !== 'ok') trial.refusals.add(record.line, `${result}: ${message}${this.adviceFor(result)}`);
      if (result === 'period_closed') trial.refusals.hint = BOOK_LATE_HINT;
      for (const { debitAccount = '', creditAccount = '', amount = '0' } of result === 'ok' ? transfersOf(row) : [])
        for (const account of [debitAccount, creditAccount].filter((name) => accounts.has(name))) {
          if (replayed) trial.known.set(account, ZERO.plus(amount).plus(trial.known.get(account) ?? 0));
          if (replayed) continue;
          const sum = trial.additions.getOrInsert(account, { line: record.line, amount: ZERO });
          const isMoneyIn = (account === creditAccount) === (this.sides.signOf(account) === 1);
          sum.amount = isMoneyIn ? sum.amount.plus(amount) : sum.amount.minus(amount);
        }
    };
    const note = await checkWithDryRun(client, this.passes, session.terminal.signal, check, (sink) =>
      this.wrapSink(client, sink),
    );
    if (note === undefined) return trial;
    if (options.checkBalance || this.hasGivenClosing || !takesAll)
      throw new UsageError(
        `import: ${note} Nothing was sent. If the ledger has none of the rows under other ids, add --overlap take`,
      );
    this.notes.push(note);
    trial.turnover?.markUnknown();
    return { ...trial, additions: new Map(), isAvailable: false };
  }

  /** Checks the accounts whose rows could not be compared one by one, or all accounts with `--check-balance`. */
  private async checkClosingBalances(client: LedgerClient<'return'>, { additions, known }: Trial): Promise<void> {
    const { checkBalance, overlap, openingBalance, resume } = this.context.options;
    const isUncompared = (account: string): boolean => this.books.has(account) && !this.books.get(account);
    const figures = this.figures.filter(
      ({ account, isClosingGiven }) =>
        checkBalance ||
        (isClosingGiven && !this.books.get(account)) ||
        (isUncompared(account) && additions.has(account)),
    );
    const balances = await ifReadable(this.sides.balances(client, figures));
    const advice = this.hasGivenClosing ? GIVEN_CLOSING_ADVICE : UNCOMPARED_ADVICE;
    const errors = new ValidationErrors(checkBalance ? '--check-balance requires the closing balance' : advice);
    for (const { account, closing, isClosingGiven } of figures) {
      const isRequired = checkBalance || isClosingGiven;
      const { line = 1, amount = ZERO } = additions.get(account) ?? {};
      const balance = balances?.get(account);
      // The rows of an interrupted run, or of a file that has grown since, may be all that was ever posted to the account.
      const isExplained =
        balance &&
        ZERO.plus(balance.debitsPosted)
          .plus(balance.creditsPosted)
          .equals(known.get(account) ?? 0);
      if ((resume || (overlap?.rest === 'skip' && !closing)) && !isRequired && isExplained) continue;
      const posted = amount.plus(balance?.posted || 0);
      if (balances && closing?.equals(posted)) continue;
      if (balances && closing && (isRequired || openingBalance !== 'none' || overlap?.rest !== 'take'))
        errors.add(
          line,
          `${account} would hold ${formatDecimal(posted)}, but the statement closes at ${formatDecimal(closing)}`,
        );
      else if (isRequired || overlap?.rest !== 'take')
        errors.add(line, `no closing balance shows whether the rows of ${account} are new`);
    }
    errors.throwIfAny();
  }

  private get hasGivenClosing(): boolean {
    return this.figures.some(({ isClosingGiven }) => isClosingGiven);
  }

  private adviceFor(result: string): string {
    if (result.startsWith('exists'))
      return " If the bank has corrected the row, reverse the transfer with its id at that transfer's --effective-time, and import the file again. If the row is another payment, give it another id, as with --set 'id=2026-{COLUMN}'.";
    if (result === 'insufficient_funds' && this.sides.hasDebitAccounts)
      return ' Money that comes in is a debit, so both accounts may need a minimum balance of none.';
    const lacksOpening = this.rows.before.length === 0 && this.figures.some(({ opening }) => opening?.gt(0));
    return result === 'insufficient_funds' && lacksOpening
      ? ' --opening-balance ACCOUNT books the opening balance.'
      : '';
  }
}

function describePayment({ id, amount, time, text = '' }: BookedPayment): string {
  return `transfer ${id} (${formatDecimal(amount)} on ${dateText(time)}, ${JSON.stringify(text.slice(0, 60))})`;
}
