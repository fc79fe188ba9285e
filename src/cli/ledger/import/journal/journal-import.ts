/** An import of journal entries reads the file and the ledger, compares them, decides, and only then sends. */
import { type MovedEntries } from '../../../../books/import-files/entries/entry-pairs';
import { type PairedEntries, pairJournal } from '../../../../books/import-files/entries/entry-transfers';
import { type FilePasses } from '../../../../books/import-files/import-input';
import { type ImportRow } from '../../../../books/import-files/import-row';
import { ValidationErrors } from '../../../../books/import-files/needs';
import { type ImportProfile } from '../../../../books/import-files/profiles/import-profile';
import { fateOfResult, type RowFate } from '../../../../books/import-files/row-fates';
import { type LedgerClient } from '../../../../client';
import { MAX_SCALE } from '../../../../ledger/commands/amounts';
import { parseMinorUnits } from '../../../../projection/history/number-parsing';
import { CLOSE_CAUSES } from '../../../../proto/close-causes';
import {
  closingEntriesAmong,
  type EquityFlow,
  type ProfitSums,
  type ProfitType,
} from '../../../../service/accounting/closing-rule';
import { CommandRefusedError } from '../../terminal';
import { checkFile } from '../check-file';
import { type CheckContext, type CheckedFile, type ImportReport, type TurnScope } from '../checked-file';
import { checkWithDryRun, LIMIT_RESULT } from '../dry-run';
import { type Decisions, FinalTurnover } from '../import-state';
import { type RowUnit } from '../input-chunks';
import { balancesOf, canonicalId, ifReadable, inGroups, readChart, scalesOfLedgers } from '../lookups';
import { DoubtfulRows } from '../needed-options';
import { repeatOf, type RowResult, type RowSink } from '../row-sender';
import { transfersWithId } from './booked-transactions';
import { BOOK_LATE_HINT } from './late-entries';
import { describeEntry, describeStops, type Plan, type PlanEntry, Planner, type Step, summaryOf } from './plan';
import { describeDifferences, type Differences, isSurplus, TrialBalance } from './trial-balance';

/** A dry run can find used ids that the history has not shown, and the plan for those can meet further ones. */
const MAX_DRY_RUNS = 50;
const MAX_IDS_PER_DRY_RUN = 1_000_000;
const MAX_SUSPECTS = 1000;

const RESUME_ADVICE = "Check the result against the source's balances with --trial-balance FILE";
const SAME_MOMENT_ADVICE = '. Before you undo anything, check that the trial balance is of the same moment as the file';
const TRIAL_BALANCE_ADVICE =
  '\nNothing was done and no id was used. The source has changed imported transactions, or its trial balance is not ' +
  'of the same moment as the file. To find those transactions, import all days of the books with --dry-run instead of --trial-balance';

export async function checkJournal(
  entries: FilePasses,
  profile: ImportProfile,
  context: CheckContext,
): Promise<CheckedFile> {
  const { session, folder } = context;
  const scales = await session.connected(scalesOfLedgers);
  const paired = await pairJournal(entries, { profile, scales, folder });
  if (paired.acrossMidnight) session.output.printError(midnightNote(paired.acrossMidnight));
  const transfers = await checkFile(entries.with(paired.transactions.file), { ...context, isJournal: true });
  return new CheckedJournal(paired, transfers, context);
}

class CheckedJournal implements CheckedFile {
  readonly passes: FilePasses;
  readonly skipped: number;
  readonly turn: TurnScope;
  decisions: Decisions = { newIds: {} };
  /** Undefined if the ledger has nothing that the file could be compared with, so that all transactions are new. */
  private plan: Plan | undefined;

  constructor(
    private readonly paired: PairedEntries,
    private readonly transfers: CheckedFile,
    private readonly context: CheckContext,
  ) {
    this.passes = transfers.passes;
    this.turn = { accounts: transfers.accounts, isJournal: true };
    this.skipped = paired.fates.of('zero');
  }

  async prepare(client: LedgerClient<'return'>, earlier?: Decisions): Promise<void> {
    const { passes, paired, context } = this;
    const { overlap, trialBalance: path, dryRun, rowByRow, resume: isResumed } = context.options;
    const { accounts } = this.transfers;
    await this.transfers.prepare(client);
    const isAppendOnly = path === 'none';
    const trialBalance =
      path === undefined || isAppendOnly ? undefined : await TrialBalance.read(client, path, context, passes.calendar);
    const takenUpTo = earlier?.takenUpTo;
    const answers = { overlap, takenUpTo, isAppendOnly, isResumed, isVouchedFor: trialBalance !== undefined };
    const planner = new Planner(client, { passes, paired, accounts, answers, signal: context.session.terminal.signal });
    let usedIds = await this.usedIdsOfEmptyTransactions(client);
    let refusals: ValidationErrors;
    let turnover: FinalTurnover | undefined;
    let closing: ClosingEntries | undefined;
    let runs = 0;
    do {
      this.plan = await planner.plan(usedIds);
      // Every real run records it, because the answer for all rows may first be given with `--resume`.
      if (!dryRun) turnover = new FinalTurnover(accounts);
      if (!context.options.accept) closing = new ClosingEntries(client);
      ({ usedIds, refusals } = await this.dryRun(client, planner, trialBalance, turnover, closing));
    } while (usedIds.length > 0 && ++runs < MAX_DRY_RUNS);
    if (usedIds.length > 0) refusals.add(1, `the ledger has too many earlier editions of transaction ${usedIds[0]}`);
    const advice = planner.gap === undefined || trialBalance ? undefined : RESUME_ADVICE;
    this.decisions = {
      newIds: {},
      finalTurnover: (await turnover?.check(client, earlier, advice)) ?? earlier?.finalTurnover,
      takenUpTo: takenUpTo ?? (overlap?.rest === 'take' ? planner.comparedUpTo : undefined),
    };
    const steps = this.plan?.steps ?? [];
    const describe = (listed: readonly Step[]): Promise<string> =>
      describeStops(client, context.session, listed, passes.calendar, planner.gap, trialBalance !== undefined);
    const stops = steps.filter(({ action }) => action === 'stop');
    if (stops.some(({ finding }) => ['similar', 'partial', 'unseen'].includes(finding)))
      throw new DoubtfulRows(await describe(stops), ['--trial-balance', '<FILE>']);
    if (stops.length > 0) throw new CommandRefusedError('file_has_mistakes', await describe(stops));
    // A dry run lists the refusals itself.
    if (!dryRun && !rowByRow) refusals.throwIfAny();
    await closing?.throwIfAny();
    const differences = await trialBalance?.differences(
      client,
      [...(accounts ?? []), ...(planner.read?.ledger.accounts ?? [])],
      planner.read?.file.lastTime ?? -Infinity,
    );
    if (!differences?.size) return;
    const suspects = await suspectsOf(client, steps, differences);
    const cause = suspects.length > 0 ? (await describe(suspects)) + SAME_MOMENT_ADVICE : TRIAL_BALANCE_ADVICE;
    throw new CommandRefusedError('file_has_mistakes', describeDifferences(differences) + cause);
  }

  wrapSink(client: LedgerClient<'return'>, sink: RowSink): RowSink {
    const { fates, transactions } = this.paired;
    return this.planned(this.transfers.wrapSink(client, sink), (line, fate) =>
      fates.add(fate, transactions.entriesAt(line)),
    );
  }

  report(): Promise<ImportReport> {
    const { fates, rowCount, columns } = this.paired;
    const plan = this.plan && summaryOf(this.plan.allSteps());
    // That a file has only some days is the rule once the trial balance has settled it, and no row is skipped for it.
    const isShown = ({ finding, lines }: PlanEntry): boolean =>
      this.context.options.dryRun ||
      finding === 'missing' ||
      (lines.length > 0 && finding !== 'new' && finding !== 'same');
    const notes = (plan ?? []).filter(isShown).map(describeEntry);
    if (!plan && this.context.options.dryRun) notes.push('plan: send all, because the accounts have no transfers yet');
    return Promise.resolve({ notes, columns, fileRows: fates.countsOf(rowCount), ...(plan && { plan }) });
  }

  /** Passes on what the plan sends, and reports the other transactions as repeats unless `--overlap` leaves them out. */
  private planned(next: RowSink, onFate?: (line: number, fate: RowFate) => void): RowSink {
    const submit: RowSink['submit'] = async (units, isWholeInput) => {
      const [sent, repeats] = [[] as RowUnit[], [] as RowResult[]];
      for (const original of units) {
        const { step, unit } = this.plan?.apply(original) ?? { unit: original };
        if (!step || step.action === 'send') sent.push(unit);
        else if (step.finding !== 'same' && step.finding !== 'late') onFate?.(unit.rows[0]!.line, 'overlap');
        else if (onFate) repeats.push(...unit.rows.map(repeatOf));
      }
      const results = repeats.concat(await next.submit(sent, isWholeInput));
      for (const [i, one] of onFate ? results.entries() : [])
        if (one.row.line !== results[i - 1]?.row.line) onFate!(one.row.line, fateOfResult(one));
      return results;
    };
    return { submit };
  }

  /** Such a transaction has no transfer to send, so no dry run would find its id. */
  private async usedIdsOfEmptyTransactions(client: LedgerClient<'return'>): Promise<string[]> {
    const used: string[] = [];
    for await (const empty of this.paired.transactions.emptyTransactions())
      await inGroups(empty, async ({ id }) => {
        if (await transfersWithId(client, id)) used.push(canonicalId(id));
      });
    return used;
  }

  /** Tries what the plan sends. Returns the ids that are not as free as the plan assumes, and the other refusals. */
  private async dryRun(
    client: LedgerClient<'return'>,
    planner: Planner,
    trialBalance: TrialBalance | undefined,
    turnover: FinalTurnover | undefined,
    closing: ClosingEntries | undefined,
  ): Promise<{ readonly usedIds: string[]; readonly refusals: ValidationErrors }> {
    const refusals = new ValidationErrors();
    const usedIds = new Set<string>();
    const hints = new Set<string>();
    trialBalance?.reset();
    const check = (one: RowResult): void => {
      const { row, result, replayed } = one;
      turnover?.add(one);
      const id = replayed || result.startsWith('exists') ? canonicalId(row.transaction ?? '') : undefined;
      if (id !== undefined && !planner.hasLookedUp(id)) {
        if (usedIds.size < MAX_IDS_PER_DRY_RUN) usedIds.add(id);
      } else if (result === 'ok') {
        if (!replayed && row.transfer) trialBalance?.add(row.transfer);
      } else if (result !== 'linked_transfer_failed') {
        refusals.add(row.line, refusalText(one));
        if (LIMIT_RESULT.test(result)) hints.add('if the old system allowed them, --force imports them as they were');
        if (result === 'period_closed') hints.add(BOOK_LATE_HINT);
        if (result.includes('same_ledger')) hints.add('an account has one currency, so add the currency to its name');
      }
    };
    const wrap = (sink: RowSink): RowSink =>
      this.planned(this.transfers.wrapSink(client, closing?.watch(sink) ?? sink));
    const note = await checkWithDryRun(client, this.passes, this.context.session.terminal.signal, check, wrap);
    if (note !== undefined) {
      refusals.add(1, note);
      turnover?.markUnknown();
    }
    refusals.hint = [...hints].join('; ');
    return { usedIds: [...usedIds], refusals };
  }
}

/** Returns the findings that may explain the differences. Last month's rent resembles this month's in any case. */
async function suspectsOf(
  client: LedgerClient<'return'>,
  steps: readonly Step[],
  differences: Differences,
): Promise<Step[]> {
  const missing = steps.filter(({ finding }) => finding === 'missing');
  if (missing.length > 0) return missing;
  const similar = steps.filter(({ finding, booked }) => finding === 'similar' && booked).slice(0, MAX_SUSPECTS);
  const transfers = await inGroups(similar, ({ booked }) => transfersWithId(client, booked!.id));
  return similar.filter((_, i) => transfers[i]?.length && isSurplus(transfers[i], differences));
}

function midnightNote({ first, count }: MovedEntries): string {
  const subject = count === 1 ? `transaction ${first} passes` : `transaction ${first} and ${count - 1} more pass`;
  return `${subject} midnight; all entries count on the earlier day, so date them that way when you compare balances`;
}

/** A line number alone is of no use if the rows came through a pipe. */
function refusalText({ row: { transaction, transfer }, result, message }: RowResult): string {
  const payment = transfer ? `: ${transfer.amount} from ${transfer.debitAccount} to ${transfer.creditAccount}` : '';
  return `${result}: ${message} (transaction ${transaction}${payment})`;
}

interface PlannedProfit {
  readonly typeOf: (account: string) => string | undefined;
  /** The debits and credits of each type, by effective time. */
  readonly postings: Record<ProfitType, Map<number, { debits: bigint; credits: bigint }>>;
  readonly flows: Map<number, { -readonly [Key in keyof EquityFlow]: EquityFlow[Key] }>;
}

const minor = (amount: string | undefined): bigint => parseMinorUnits(amount || '0', MAX_SCALE);

/** Stops a journal at a closing entry of the old program, which would make the profit of its year zero. */
class ClosingEntries {
  private readonly ledgers = new Map<string, PlannedProfit>();

  constructor(private readonly client: LedgerClient<'return'>) {}

  /** Notes the new transfers of a dry run. */
  watch(next: RowSink): RowSink {
    const submit: RowSink['submit'] = async (units, isWholeInput) => {
      const results = await next.submit(units, isWholeInput);
      const rows = results.filter(({ result, replayed }) => result === 'ok' && !replayed).map(({ row }) => row);
      const payers = rows.flatMap(({ transfer }) =>
        transfer && !transfer.ledger ? (transfer.debitAccount ?? []) : [],
      );
      const balances = await ifReadable(balancesOf(this.client, [...new Set(payers)]));
      for (const row of rows) {
        const code = row.transfer?.ledger || balances?.get(row.transfer?.debitAccount ?? '')?.ledger;
        if (code && !this.ledgers.has(code)) {
          const typeOf = (await readChart(this.client, code)) ?? (() => undefined);
          this.ledgers.set(code, { typeOf, postings: { income: new Map(), expense: new Map() }, flows: new Map() });
        }
        if (code) addPosting(this.ledgers.get(code)!, row);
      }
      return results;
    };
    return { submit };
  }

  /** A caller that may not read the chart or the reports is stopped only later, by the close. */
  async throwIfAny(): Promise<void> {
    for (const [code, planned] of this.ledgers) {
      if (planned.flows.size === 0) continue;
      const zone = (await ifReadable(this.client.accounting.ledgers()))?.find((one) => one.code === code)?.timeZone;
      const flows = [...planned.flows.values()];
      const found = closingEntriesAmong(flows, zone ?? 'UTC', (from, to) => this.sums(code, planned, from, to));
      const ids = (await ifReadable(found))?.map(({ id }) => id) ?? [];
      if (ids.length === 0) continue;
      throw new CommandRefusedError(
        'file_has_mistakes',
        `import: the closing entry ${ids.join(', ')} empties the income accounts into equity, so the year's profit would be zero. ` +
          'Nothing was done. Reports compute retained earnings themselves, so leave it out with --skip COLUMN=ID, or import it ' +
          'with --accept closing_entries',
      );
    }
  }

  /** Adds what the file brings to what the ledger has. */
  private async sums(code: string, { postings }: PlannedProfit, from: number, to: number): Promise<ProfitSums> {
    const { types } = await this.client.accounting.incomeStatement(code, { from, to, depth: 1, accept: CLOSE_CAUSES });
    const sumOf = (type: ProfitType): ProfitSums[ProfitType] => {
      const booked = types.find((row) => row.type === type);
      const sum = { opening: minor(booked?.opening), debits: minor(booked?.debits), credits: minor(booked?.credits) };
      for (const [time, { debits, credits }] of postings[type]) {
        if (time < from) sum.opening += credits - debits;
        else if (time < to) [sum.debits, sum.credits] = [sum.debits + debits, sum.credits + credits];
      }
      return sum;
    };
    return { income: sumOf('income'), expense: sumOf('expense') };
  }
}

function addPosting({ typeOf, postings, flows }: PlannedProfit, { transfer, transaction: id = '' }: ImportRow): void {
  const time = transfer?.effectiveTime;
  if (!time) return;
  const [payer, payee] = [typeOf(transfer.debitAccount ?? ''), typeOf(transfer.creditAccount ?? '')];
  for (const [side, type, other] of [
    ['debits', payer, payee],
    ['credits', payee, payer],
  ] as const) {
    if (type !== 'income' && type !== 'expense') continue;
    const amount = minor(transfer.amount);
    postings[type].getOrInsert(time, { debits: 0n, credits: 0n })[side] += amount;
    if (other !== 'equity') continue;
    const isTaken = (type === 'income') === (side === 'debits');
    flows.getOrInsert(time, { time, id, income: 0n, expense: 0n })[type] += isTaken ? amount : -amount;
  }
}
