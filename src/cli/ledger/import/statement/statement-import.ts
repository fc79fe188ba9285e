/** The steps of a statement import that come after the first pass over the file and before the rows are sent. */
import { type LedgerClient } from '../../../../client';
import { type Session } from '../../session';
import { type FilePasses, interruptedError } from '../../../../books/import-files/file-passes';
import { type ImportOptions } from '../import-options';
import { chunksOf } from '../input-chunks';
import { ValidationErrors } from '../../../../books/import-files/validation-errors';
import { findOverlap, overlapWarnings } from '../journal/journal-overlap';
import { type RowSink } from '../row-sender';
import { isDryRunUnavailable } from '../known-ids';
import { RowDryRunner } from '../row-dry-runner';
import { EarlierImport } from './earlier-import';
import { ImportedRows } from './imported-rows';
import { openingRows, OpeningRowsSink } from './opening-balance';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { type ImportReport, requireClosingBalances, statementReport } from './statement-report';
import { type CheckedFile } from '../checked-file';
import { type ImportRow } from '../../../../books/import-files/import-row';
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

export class CheckedStatement implements CheckedFile {
  passes: FilePasses;
  readonly skipped: number;
  private readonly notes: string[];
  private openingBalanceRows: readonly ImportRow[] = [];
  /** Whether the rows are the entries of transactions, each booked against a clearing account. */
  private isJournal = false;
  private readonly sides = new AccountSides();
  private readonly plans = new Map<string, AccountPlan | undefined>();
  private readonly changes = new Map<string, RowChanges>();

  constructor(
    private readonly scanned: ScannedFile,
    private readonly figures: readonly AccountFigures[],
    private readonly context: { readonly session: Session; readonly options: ImportOptions },
  ) {
    this.passes = scanned.passes;
    this.skipped = scanned.skipped;
    this.notes = [...scanned.notes];
  }

  throwIfInvalid(): void {
    this.scanned.errors.throwIfAny();
  }

  async prepare(client: LedgerClient, isResumed: boolean): Promise<void> {
    const { options } = this.context;
    const { check, errors } = this.scanned;
    const validatesWholeFile = !isResumed && !options.rowByRow;
    if (validatesWholeFile) await checkAccounts(client, check, errors);
    const mismatch = errors.firstMismatch;
    if (mismatch !== undefined) this.notes.push(`the file does not add up: ${mismatch}`);
    await this.findEarlierImport(client);
    const statements = await this.decideSides(client);
    this.requireStatedOpening();
    const firstTransferOf = (account: string): ImportRow['transfer'] => check.firstTransferOf(account);
    this.openingBalanceRows = await openingRows(client, this.sides, this.figures, firstTransferOf, options);
    await this.planAccounts(client, statements);
    if (options.checkBalance || (validatesWholeFile && !options.dryRun)) await this.dryRunAllRows(client);
    if (this.isJournal && !isResumed && options.overlap !== 'take') await this.warnOfOverlap(client);
    if (!options.dryRun) await this.sides.record(client);
  }

  wrapSink(client: LedgerClient, sink: RowSink): RowSink {
    return new OpeningRowsSink(
      this.openingBalanceRows,
      new PlannedRows(this.sides, this.changes, new ImportedRows(client, sink)),
    );
  }

  async report(client: LedgerClient, isDone: boolean): Promise<ImportReport> {
    const report = await statementReport(isDone ? client : undefined, this.sides, this.plans, this.figures, this.notes);
    return { ...report, columns: this.scanned.check.columnUses };
  }

  private async warnOfOverlap(client: LedgerClient): Promise<void> {
    const { output, terminal } = this.context.session;
    const scope = { passes: this.passes, signal: terminal.signal, accounts: this.scanned.check.allAccounts };
    const overlap = await findOverlap(client, { ...scope, usesClearingAccount: true });
    for (const warning of overlapWarnings(overlap, '--overlap take turns this check off.')) output.printError(warning);
  }

  private requireStatedOpening(): void {
    const { figures } = this;
    const { openingBalance = 'none' } = this.context.options;
    if (openingBalance === 'none' || figures.length === 0 || figures.some(({ opening }) => opening)) return;
    const { hint } = this.scanned.errors;
    const advice = hint && `; add --map balance=COLUMN if it has one; ${hint}`;
    throw new UsageError(
      `--opening-balance: the file states no balance from which the opening balance follows${advice}`,
    );
  }

  /** Decides the side of each account, and returns the accounts whose rows can be compared one by one. */
  private async decideSides(client: LedgerClient): Promise<readonly AccountFigures[]> {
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
    this.notes.push(...this.sides.warnings);
    if (this.sides.hasDebitAccounts) this.notes.push('money that comes in is booked as a debit');
    return hasTransactions ? [] : statements;
  }

  /** Compares the rows with the transfers that the accounts already have. Throws Refused if the outcome is in doubt. */
  private async planAccounts(client: LedgerClient, statements: readonly AccountFigures[]): Promise<void> {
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
    const rowsByAccount = await readFileRows(client, passes, sides, [...this.plans.keys()]);
    const problems = new ValidationErrors();
    for (const figures of used) {
      const { account } = figures;
      const rows = rowsByAccount.get(account);
      if (!rows) continue;
      const plan = new AccountPlan(
        client,
        { ...rows, figures, balance: balances.get(account)!, sign: sides.signOf(account), calendar: passes.calendar },
        options,
      );
      await plan.compute();
      this.plans.set(account, plan);
      this.changes.set(account, plan.changes);
      this.openingBalanceRows = [...this.openingBalanceRows, ...plan.openings];
      this.notes.push(...plan.notes);
      for (const { line, message } of plan.problems) problems.add(line, message);
    }
    const list = problems.list(MAX_SHOWN_PROBLEMS);
    if (list === '') return;
    const advice =
      '--overlap take imports the rows anyway, and --overlap skip leaves out those that resemble a transfer';
    throw new CommandRefusedError('file_has_mistakes', `${list}\nNothing was done and no id was used. ${advice}`);
  }

  private async findEarlierImport(client: LedgerClient): Promise<void> {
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
   * wrong balance.
   */
  private async dryRunAllRows(client: LedgerClient): Promise<void> {
    const { options, session } = this.context;
    const dryRunner = new RowDryRunner(client);
    const wrappedSink = this.wrapSink(client, dryRunner);
    const refusals = new ValidationErrors();
    try {
      for await (const { units, isWholeInput } of chunksOf(this.passes.file.open().stream, this.passes.reader)) {
        if (session.terminal.signal.aborted) throw interruptedError();
        for (const { row, result, message } of await wrappedSink.submit(units, isWholeInput)) {
          if (result !== 'ok' && !options.rowByRow)
            refusals.add(row.record.line, `${result}: ${message}${this.adviceFor(result)}`);
        }
      }
      refusals.throwIfAny();
      if (options.checkBalance) await requireClosingBalances(client, this.sides, this.figures, dryRunner.balances());
    } catch (error) {
      if (options.checkBalance || !isDryRunUnavailable(error)) throw error;
      refusals.throwIfAny();
      this.notes.push(`the rows could not be checked with a dry run first: ${error.message}`);
    } finally {
      dryRunner.close();
    }
  }

  private adviceFor(result: string): string {
    if (result.startsWith('exists'))
      return " If the row is another payment, give it another id, as with --set 'id=2026-{COLUMN}'.";
    if (result === 'insufficient_funds' && this.sides.hasDebitAccounts)
      return ' Money that comes in is a debit, so both accounts may need a minimum balance of none.';
    const lacksOpening = this.openingBalanceRows.length === 0 && this.figures.some(({ opening }) => opening?.gt(0));
    return result === 'insufficient_funds' && lacksOpening
      ? ' --opening-balance ACCOUNT books the opening balance.'
      : '';
  }
}
