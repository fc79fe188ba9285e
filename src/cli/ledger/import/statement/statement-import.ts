/** The steps of a statement import that come after the first pass over the file and before the rows are sent. */
import { type Decimal } from 'decimal.js';
import { type LedgerClient } from '../../../../client';
import { type FilePasses } from '../../../../books/import-files/file-passes';
import { ValidationErrors } from '../../../../books/import-files/validation-errors';
import { checkWithDryRun } from '../dry-run-check';
import { BOOK_LATE_HINT, LateBookings } from '../journal/late-entries';
import { describeStops } from '../journal/plan-text';
import { Planner } from '../journal/planner';
import { SHIFTED_ADVICE } from '../id-conflicts';
import { type Decisions } from '../import-state';
import { DoubtfulRows } from '../needed-options';
import { FinalTurnover, OwnTurnover } from '../own-turnover';
import { type RowResult, type RowSink } from '../row-sender';
import { EarlierImport } from './earlier-import';
import { ImportedRows } from './imported-rows';
import { openingRows, OpeningRowsSink } from './opening-balance';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { type ImportReport, statementReport } from './statement-report';
import { type CheckContext, type CheckedFile, type TurnScope } from '../checked-file';
import { type ImportRow, transfersOf } from '../../../../books/import-files/import-row';
import { formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { type ScannedFile } from '../../../../books/import-files/scanned-file';
import { checkAccounts } from '../account-check';
import { CommandRefusedError, UsageError } from '../../terminal';
import { ifReadable } from './account-history';
import { AccountPlan } from './account-plan';
import { AccountSides, hasTransfers } from './account-sides';
import { readFileRows, surveyFile } from './file-rows';
import { PlannedRows, type RowChanges } from './planned-rows';
import { normaliseName } from '../../../../ledger/commands/identifiers';

/** Maximum number of accounts that are compared with their history, which takes several queries for each. */
const MAX_COMPARED_ACCOUNTS = 100;
const CONCURRENT_ACCOUNTS = 8;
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

/** What the new rows would add to an account, with the sign of the statement, and where the first of them is. */
type Additions = ReadonlyMap<string, { readonly line: number; readonly amount: Decimal }>;

export class CheckedStatement implements CheckedFile {
  passes: FilePasses;
  readonly skipped: number;
  readonly turn: TurnScope;
  private readonly notes: string[];
  private openingBalanceRows: readonly ImportRow[] = [];
  /** Whether the rows are the entries of transactions, each booked against a clearing account. */
  private isJournal = false;
  private readonly own = new OwnTurnover();
  private readonly sides = new AccountSides();
  private readonly plans = new Map<string, AccountPlan | undefined>();
  private readonly changes = new Map<string, RowChanges>();
  private earlier: Decisions | undefined;
  private finalTurnover: string | undefined;

  constructor(
    private readonly scanned: ScannedFile,
    private readonly figures: readonly AccountFigures[],
    private readonly context: CheckContext,
  ) {
    this.passes = scanned.passes;
    this.turn = { accounts: figures.map(({ account }) => account), isJournal: false };
    this.skipped = scanned.skipped;
    this.notes = [...scanned.notes];
  }

  throwIfInvalid(): void {
    this.scanned.errors.throwIfAny();
  }

  get decisions(): Decisions {
    const newIds = Object.fromEntries([...this.changes.values()].flatMap((changes) => [...changes.newIds]));
    const comparedUpTo = Math.max(0, ...[...this.plans.values()].flatMap((plan) => plan?.comparedUpTo ?? []));
    const takesAll = this.context.options.overlap?.rest === 'take';
    const takenUpTo = this.earlier?.takenUpTo ?? (takesAll ? comparedUpTo : undefined);
    return { newIds, takenUpTo, finalTurnover: this.finalTurnover ?? this.earlier?.finalTurnover };
  }

  async prepare(client: LedgerClient<'return'>, earlier?: Decisions): Promise<void> {
    this.earlier = earlier;
    const { options } = this.context;
    const { check, errors } = this.scanned;
    if (!options.rowByRow) await checkAccounts(client, check, errors, this.context.profile.encoding);
    const mismatch = errors.firstMismatch;
    if (mismatch !== undefined) this.notes.push(`the file does not add up: ${mismatch}`);
    await this.findEarlierImport(client);
    const statements = await this.decideSides(client);
    this.requireStatedOpening();
    const firstTransferOf = (account: string): ImportRow['transfer'] => check.firstTransferOf(account);
    this.openingBalanceRows = await openingRows(client, this.sides, this.figures, firstTransferOf, options);
    await this.planAccounts(client, statements);
    if (this.isJournal) await this.requireNoDuplicates(client);
    const turnover = options.overlap?.rest === 'take' ? new FinalTurnover(this.turn.accounts) : undefined;
    const additions = await this.dryRunAllRows(client, turnover);
    await this.checkClosingBalances(client, additions ?? new Map());
    const isCompared = statements.length > 0 && this.plans.values().every((plan) => plan?.isCompared);
    this.finalTurnover = await turnover?.check(client, earlier, isCompared ? undefined : RESUME_ADVICE);
    if (!options.dryRun) await this.sides.record(client, (account) => additions?.has(account) ?? !options.rowByRow);
  }

  wrapSink(client: LedgerClient<'return'>, sink: RowSink): RowSink {
    const next = this.context.options.bookLate ? new LateBookings(client, sink) : sink;
    return new OpeningRowsSink(
      this.openingBalanceRows,
      new PlannedRows(this.sides, this.changes, new ImportedRows(client, next)),
    );
  }

  async report(client: LedgerClient<'return'>, isDone: boolean): Promise<ImportReport> {
    const report = await statementReport(isDone ? client : undefined, this.sides, this.plans, this.figures, this.notes);
    return { ...report, columns: this.scanned.check.columnUses };
  }

  private async requireNoDuplicates(client: LedgerClient<'return'>): Promise<void> {
    const { passes } = this;
    const { session, options } = this.context;
    const scope = {
      passes,
      paired: undefined,
      accounts: this.scanned.check.allAccounts,
      signal: session.terminal.signal,
    };
    const planner = new Planner(client, { ...scope, answers: { overlap: options.overlap, isVouchedFor: false } });
    const steps = (await planner.plan([]))?.steps ?? [];
    const duplicates = steps.filter(({ finding, action }) => finding === 'duplicate' && action !== 'send');
    if (duplicates.length === 0) return;
    const advice = '. To skip them, import the file as journal entries, without own_account';
    const message = await describeStops(client, duplicates, passes.calendar, planner.gap);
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
    const { firstTransfers, hasTransactions } = await surveyFile(this.passes, this.figures.length);
    // A journal names an account in each row, and its debits and credits are already those of the books.
    const namesAccounts = this.passes.reader.table?.mapping.map.has('own_account') === true;
    const isJournal = namesAccounts && (hasTransactions || this.figures.every(({ closing }) => !closing));
    this.isJournal = namesAccounts && hasTransactions;
    if (isJournal && !moneyIn) return [];
    const statements = this.figures.filter(({ account }) => firstTransfers.has(account) && normaliseName(account));
    for (let i = 0; i < statements.length; i += CONCURRENT_ACCOUNTS) {
      const part = statements.slice(i, i + CONCURRENT_ACCOUNTS);
      await Promise.all(
        part.map((each) => this.sides.decide(client, each, firstTransfers.get(each.account)!, moneyIn)),
      );
    }
    if (this.sides.hasDebitAccounts) this.notes.push('money that comes in is booked as a debit');
    return hasTransactions ? [] : statements;
  }

  /** Compares the rows with the transfers that the accounts already have. Throws Refused if the outcome is in doubt. */
  private async planAccounts(client: LedgerClient<'return'>, statements: readonly AccountFigures[]): Promise<void> {
    const {
      sides,
      passes,
      context: { options },
    } = this;
    const balances = await ifReadable(sides.balances(client, statements));
    const opened = new Set(this.openingBalanceRows.map(({ origin }) => origin?.ownAccount));
    const used = statements.filter(
      ({ account }) => !balances || (hasTransfers(balances.get(account)) && !opened.has(account)),
    );
    for (const { account } of used) this.plans.set(account, undefined);
    if (!balances || used.length === 0 || used.length > MAX_COMPARED_ACCOUNTS) return;
    const { newIds = {}, takenUpTo } = this.earlier ?? {};
    const earlierIds = new Map(Object.entries(newIds));
    const newIdOf = ({ record, transfer }: ImportRow): string | undefined =>
      options.overlap?.lines?.get(record.line) === 'skip' ? undefined : earlierIds.get(transfer?.id ?? '');
    const rowsByAccount = await readFileRows(client, passes, sides, [...this.plans.keys()], newIdOf);
    const problems = new ValidationErrors();
    let needsAnswer = false;
    const closingWords: string[] = [];
    for (const figures of used) {
      const { account } = figures;
      const rows = rowsByAccount.get(account);
      if (!rows) continue;
      const plan = new AccountPlan(
        client,
        { ...rows, figures, balance: balances.get(account)!, sign: sides.signOf(account), calendar: passes.calendar },
        options,
        takenUpTo,
      );
      await plan.compute();
      this.plans.set(account, plan);
      this.changes.set(account, plan.changes);
      this.openingBalanceRows = [...this.openingBalanceRows, ...plan.openings];
      this.notes.push(...plan.notes);
      for (const { line, message } of plan.problems) problems.add(line, message);
      needsAnswer ||= plan.problems.some(({ hasOwnAdvice }) => !hasOwnAdvice);
      if (plan.problems.some(({ needsClosing }) => needsClosing))
        closingWords.push('--closing-balance', `${this.figures.length > 1 ? `${account}=` : ''}<AMOUNT>`);
    }
    const list = problems.list(MAX_SHOWN_PROBLEMS);
    if (list === '') return;
    const message = `${list}\nNothing was done and no id was used${needsAnswer ? OVERLAP_ADVICE : ''}`;
    if (closingWords.length > 0) throw new DoubtfulRows(message + CLOSING_ADVICE, closingWords);
    throw new CommandRefusedError('file_has_mistakes', message);
  }

  private async findEarlierImport(client: LedgerClient<'return'>): Promise<void> {
    const { namespace, table } = this.passes.reader;
    const { contentIdSample, lastLine } = this.scanned.check;
    if (namespace === undefined || !contentIdSample || table?.statement?.isBankFile === true) return;
    const earlierImport = await EarlierImport.find(client, namespace, lastLine, contentIdSample);
    if (!earlierImport) return;
    this.passes = this.passes.with(this.passes.file, earlierImport);
    // The rows are read twice: first to match them to the earlier import, and then to find the rows that were not
    // matched.
    for (const isConflictPass of [false, true]) {
      for await (const rows of this.passes.rows()) if (isConflictPass) await earlierImport.markConflicts(rows);
    }
    const advice = 'keep this namespace for every export that overlaps with it';
    this.notes.push(`an earlier release imported a file with --derive-ids ${namespace}; ${advice}`);
  }

  /**
   * Checks all rows in a dry run before any row is applied, because one refused row would leave the account with the
   * wrong balance. Returns undefined if no dry run is available.
   */
  private async dryRunAllRows(
    client: LedgerClient<'return'>,
    turnover: FinalTurnover | undefined,
  ): Promise<Additions | undefined> {
    const { options, session } = this.context;
    const [refusals, shifted] = [new ValidationErrors(), new ValidationErrors(SHIFTED_ADVICE)];
    const additions = new Map<string, { line: number; amount: Decimal }>();
    const check = (one: RowResult): void => {
      const { row, result, message, replayed } = one;
      if (options.resume) this.own.add(one);
      turnover?.add(one);
      const { origin, record } = row;
      if (result.startsWith('exists') && origin?.hasBankId === false && !origin.hasContentId)
        shifted.add(record.line, `${result}: ${message}`);
      else if (result !== 'ok') refusals.add(record.line, `${result}: ${message}${this.adviceFor(result)}`);
      if (result === 'period_closed') refusals.hint = BOOK_LATE_HINT;
      if (result !== 'ok' || replayed) return;
      for (const { debitAccount = '', creditAccount = '', amount = '0' } of transfersOf(row))
        for (const [account, sign] of [
          [debitAccount, -1],
          [creditAccount, 1],
        ] as const) {
          const { line, amount: sum } = additions.get(account) ?? { line: record.line, amount: ZERO };
          additions.set(account, {
            line,
            amount: sum.plus(ZERO.plus(amount).times(sign * this.sides.signOf(account))),
          });
        }
    };
    const wrap = (sink: RowSink): RowSink => this.wrapSink(client, sink);
    const note = await checkWithDryRun(client, this.passes, session.terminal.signal, check, wrap);
    shifted.throwIfAny();
    // A dry run lists the refusals itself.
    if (!options.rowByRow && !options.dryRun) refusals.throwIfAny();
    if (note === undefined) return additions;
    if (options.checkBalance || this.hasGivenClosing || options.overlap?.rest !== 'take')
      throw new UsageError(
        `import: ${note} Nothing was sent. If the ledger has none of the rows under other ids, add --overlap take`,
      );
    this.notes.push(note);
    turnover?.markUnknown();
    return undefined;
  }

  /** Checks the accounts whose rows could not be compared one by one, or all accounts with `--check-balance`. */
  private async checkClosingBalances(client: LedgerClient<'return'>, additions: Additions): Promise<void> {
    const { checkBalance, overlap, openingBalance, resume } = this.context.options;
    const isUncompared = (account: string): boolean => this.plans.has(account) && !this.plans.get(account);
    const figures = this.figures.filter(
      ({ account, isClosingGiven }) =>
        checkBalance ||
        (isClosingGiven && !this.plans.get(account)) ||
        (isUncompared(account) && additions.has(account)),
    );
    const balances = await ifReadable(this.sides.balances(client, figures));
    const advice = this.hasGivenClosing ? GIVEN_CLOSING_ADVICE : UNCOMPARED_ADVICE;
    const errors = new ValidationErrors(checkBalance ? '--check-balance requires the closing balance' : advice);
    for (const { account, closing, isClosingGiven } of figures) {
      const isRequired = checkBalance || isClosingGiven;
      const { line = 1, amount = ZERO } = additions.get(account) ?? {};
      const balance = balances?.get(account);
      if (resume && !isRequired && balance && this.own.explains(account, balance)) continue;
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
    const lacksOpening = this.openingBalanceRows.length === 0 && this.figures.some(({ opening }) => opening?.gt(0));
    return result === 'insufficient_funds' && lacksOpening
      ? ' --opening-balance ACCOUNT books the opening balance.'
      : '';
  }
}
