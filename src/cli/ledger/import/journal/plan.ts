/** Decides what the import does about each finding of the comparison, and explains that to the user. */
import { type PairedEntries } from '../../../../books/import-files/entries/entry-transfers';
import { type FilePasses } from '../../../../books/import-files/import-input';
import { SeenTexts, transactionIdsOf } from '../../../../books/import-files/ids/derived-ids';
import { quoted } from '../../../../books/import-files/needs';
import { type LedgerClient, type TransferView } from '../../../../client';
import { type Calendar } from '../../../../text/calendar';
import { printable } from '../../../../text/printable';
import { timeText } from '../../output';
import { type Session } from '../../session';
import { answerAt, type OverlapAnswers } from '../import-options';
import { type RowUnit } from '../input-chunks';
import { balancesOf, canonicalId, hasTransfers, ifReadable } from '../lookups';
import { BookedTransactions, transfersWithId } from './booked-transactions';
import { compare, type Comparison, type Difference, type Finding, type RowFinding } from './compare';
import { editionId, type FileTransactions, Fingerprints, readFileTransactions } from './file-transactions';
import { sourceTimeOf } from './late-entries';

type Action = 'send' | 'skip' | 'stop';

export interface Answers {
  readonly overlap: OverlapAnswers | undefined;
  /** Whether the plan is checked against the source's trial balance. */
  readonly isVouchedFor: boolean;
  /** Whether an interrupted run may have sent some of the transactions. That settles no finding. */
  readonly isResumed?: boolean;
  /** Whether the user has stated that the source never changes or deletes what it has exported. */
  readonly isAppendOnly?: boolean;
  /** The timestamp of the latest transaction for which an interrupted run got `--overlap take` without lines. */
  readonly takenUpTo?: number | undefined;
  /** Whether the user has stated that a statement is only a part of its account. */
  readonly keepsMissing?: boolean;
  /** What a statement's closing balance shows about a finding. That counts more than an answer. */
  readonly proven?: ((difference: Difference, line: number) => Action | undefined) | undefined;
}

type Rule = (answers: Answers, line: number) => Action;

const OF_ANSWER = { take: 'send', skip: 'skip', none: 'stop' } as const;
const asAnswered: Rule = ({ overlap }, line) => OF_ANSWER[answerAt(overlap, line) ?? 'none'];
const asAnsweredByLine: Rule = ({ overlap }, line) => OF_ANSWER[overlap?.lines?.get(line) ?? 'none'];
const ifBalancesAgree: Rule = ({ isVouchedFor }) => (isVouchedFor ? 'skip' : 'stop');
const ifAppendOnly: Rule = (answers, line) => (answers.isAppendOnly ? 'skip' : ifBalancesAgree(answers, line));
const ifAllAreNew: Rule = (answers, line) => (answers.overlap?.rest === 'take' ? 'skip' : ifAppendOnly(answers, line));
/** Beside `--opening-balance none`, a `take` without lines is there to keep the transfers that the file lacks. */
const asRepeatAnswered: Rule = (answers, line) =>
  (answers.keepsMissing && answers.overlap?.rest === 'take' ? asAnsweredByLine : asAnswered)(answers, line);

const RULES: Readonly<Record<Finding, Rule>> = {
  new: () => 'send',
  same: () => 'skip',
  late: () => 'skip',
  duplicate: asAnswered,
  similar: ({ overlap, isVouchedFor }, line) =>
    isVouchedFor || overlap?.lines?.get(line) === 'take' ? 'send' : 'stop',
  reversed: asAnswered,
  changed: () => 'stop',
  moved: () => 'stop',
  missing: (answers, line) => (answers.keepsMissing ? 'skip' : ifBalancesAgree(answers, line)),
  outside: ifBalancesAgree,
  divided: ifAllAreNew,
  partial: ifAppendOnly,
  unseen: ifBalancesAgree,
  unchecked: ifAllAreNew,
  redated: asAnsweredByLine,
  identical: asRepeatAnswered,
  renamed: asRepeatAnswered,
  retaken: () => 'stop',
  surplus: asAnswered,
  unproven: (answers, line) => (answers.overlap?.rest === 'take' ? asAnswered : asAnsweredByLine)(answers, line),
};

export interface Step extends Difference {
  readonly action: Action;
  readonly line: number | undefined;
  /** Whether the ledger got the transaction after `--overlap take` was given, so that only its line can settle it. */
  readonly isAfterAnswer?: boolean;
}

export class Plan {
  /** The steps for all findings except `new` and `same`. */
  readonly steps: readonly Step[];
  private readonly ofRows = new Map<number, Step>();

  /** @param editions the last edition of each id of the file that the ledger has used */
  constructor(
    private readonly file: FileTransactions,
    private readonly comparison: Comparison,
    private readonly editions: ArrayLike<number>,
    private readonly answers: Answers,
  ) {
    this.steps = comparison.differences.map((difference) => this.decide(difference));
    for (const step of this.steps) if (step.index !== undefined) this.ofRows.set(step.index, step);
  }

  /** Yields the steps of all transactions that move money or differ from the ledger, and then the other findings. */
  *allSteps(): Generator<Step> {
    for (let index = 0; index < this.file.count; index++)
      if (this.ofRows.has(index) || this.file.at(index).daily !== 0) yield this.stepAt(index);
    yield* this.steps.filter(({ index }) => index === undefined);
  }

  /** Returns the step for a transaction of the file, and the transaction as it is to be sent. */
  apply(unit: RowUnit): { readonly step: Step; readonly unit: RowUnit } {
    const id = canonicalId(unit.transaction);
    const step = this.stepOf(id);
    const edition = (this.editions[step.index ?? -1] ?? 0) + 1;
    return { step, unit: step.action === 'send' && edition > 1 ? withId(unit, editionId(id, edition)) : unit };
  }

  stepOf(id: string): Step {
    const index = this.file.find(id)?.index;
    // The ledger is told nothing of a transaction that cannot be read, and the sender reports it.
    return index === undefined ? this.decide({ finding: 'new' }) : this.stepAt(index);
  }

  private stepAt(index: number): Step {
    return this.ofRows.get(index) ?? this.decide({ finding: this.comparison.same[index] ? 'same' : 'new', index });
  }

  private decide(difference: Difference): Step {
    const line = difference.index === undefined ? undefined : this.file.at(difference.index).line;
    const { overlap, takenUpTo = Infinity, proven } = this.answers;
    const { finding, booked, index } = difference;
    const action = proven?.(difference, line ?? 0);
    if (action) return { ...difference, line, action };
    const isLater = finding === 'duplicate' && (booked?.timestamp ?? 0) > takenUpTo;
    const isAfterAnswer = isLater && overlap?.rest === 'take' && !overlap.lines?.has(line ?? 0);
    const ruled = isAfterAnswer ? 'stop' : RULES[finding](this.answers, line ?? 0);
    // The statement of the other account has already made this move.
    const isMade = finding === 'duplicate' && booked!.isMove && booked!.day === this.file.at(index!).day;
    return { ...difference, line, action: ruled === 'stop' && isMade ? 'skip' : ruled, isAfterAnswer };
  }
}

function withId({ rows }: RowUnit, id: string): RowUnit {
  const { transaction, transferAt } = transactionIdsOf(id, undefined);
  return {
    transaction,
    rows: rows.map((row, i) => ({
      ...row,
      transaction,
      ...(row.transfer && { transfer: { ...row.transfer, id: rows.length === 1 ? transaction : transferAt(i) } }),
    })),
  };
}

interface PlannerScope {
  readonly passes: FilePasses;
  /** Undefined if the file is read as a statement, which books each entry against a clearing account. */
  readonly paired: PairedEntries | undefined;
  /** The accounts of the file, or undefined if there are too many to list. */
  readonly accounts: readonly string[] | undefined;
  readonly answers: Answers;
  readonly signal: AbortSignal;
}

/** Reads a journal and the ledger once, and makes a plan from their comparison. */
export class Planner {
  /** The timestamp of the latest transaction that the file was compared with. */
  comparedUpTo = 0;
  /** Why the last comparison did not know the history of the file's days. */
  gap: string | undefined;
  /** Set once the file has been compared. */
  read: { readonly file: FileTransactions; readonly ledger: BookedTransactions } | undefined;
  private readonly lookedUp = new SeenTexts();

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly scope: PlannerScope,
  ) {}

  hasLookedUp(id: string): boolean {
    return this.lookedUp.get(id) !== undefined;
  }

  /**
   * Returns undefined if the ledger has neither an id of the file nor a transfer of its accounts.
   * @param usedIds ids of the file that the ledger is known to have used
   */
  async plan(usedIds: readonly string[]): Promise<Plan | undefined> {
    const { passes, answers } = this.scope;
    this.read ??= await this.readBoth(usedIds.length > 0);
    if (!this.read) return undefined;
    const { file, ledger } = this.read;
    for (const id of usedIds) this.lookedUp.add(id, 1);
    await ledger.lookUp(usedIds);
    const { booked } = ledger;
    this.gap = booked.gap;
    this.comparedUpTo = booked.transactions.reduce((latest, { timestamp = 0 }) => Math.max(latest, timestamp), 0);
    const isAnother = (line: number): boolean => answerAt(answers.overlap, line) === 'take';
    const hasNamespace = passes.reader.namespace !== undefined;
    const comparison = compare(file, booked, { hasNamespace, isAnother, isResumed: answers.isResumed === true });
    return new Plan(file, comparison, ledger.editions, answers);
  }

  private async readBoth(hasUsedIds: boolean): Promise<Planner['read']> {
    const { client } = this;
    const { passes, paired, accounts, signal } = this.scope;
    const balances = accounts && (await ifReadable(balancesOf(client, accounts)));
    if (!hasUsedIds && balances && ![...balances.values()].some(hasTransfers)) return undefined;
    const file = await readFileTransactions(passes, paired, signal);
    const { namespace } = passes.reader;
    const scope = { file, fingerprints: new Fingerprints(passes.calendar), namespace, balances, signal };
    const ledger = new BookedTransactions(client, {
      ...scope,
      mayReadAll: !accounts || !!balances,
      isMirrored: !paired,
    });
    await ledger.readHistory();
    return { file, ledger };
  }
}

const MAX_LISTED = 20;
const MAX_ANSWERED = 1000;
const MAX_DESCRIBED_TRANSFERS = 3;

const UNREAD = 'a transaction that lies too far back in the history to be compared';
const UNDO = 'undo it with the command in its line, and import the file again';
const TRIAL_BALANCE = "add --trial-balance FILE with the source's balances at the end of the export";
const APPEND_ONLY = 'If the source never renumbers, changes or deletes what it has exported, add --trial-balance none';
const DELETED = `If the source has deleted, changed or moved such a transaction, ${UNDO}`;
const LACKED = `If the file is only a part of the books, such as one month, undo nothing, and ${TRIAL_BALANCE}`;
const CHANGED =
  `If the source has changed such a transaction, ${UNDO}. If only the time zone differs, use the earlier ` +
  '--time-zone. If the journal was renumbered and these are other transactions, choose a new --derive-ids';

/** In `problem`, `@` stands for the transaction of the ledger. In `advice`, `#` stands for the lines. */
const TEXTS: Readonly<
  Record<Exclude<Finding, 'new' | 'same' | 'late' | RowFinding>, { problem: string; advice: string }>
> = {
  duplicate: {
    problem: 'the ledger has the same day, accounts and amounts as @',
    advice:
      'If these are the same payments, as in a renumbered journal, add --overlap skip#. If they are further ' +
      'payments, add --overlap take#',
  },
  similar: {
    problem: 'the source may have entered this again in place of @',
    advice: `If the source has deleted or changed that one, ${UNDO}. If these are further payments, as with a monthly rent, ${TRIAL_BALANCE}, or --overlap take#`,
  },
  reversed: {
    problem: 'this was imported as @, and then reversed',
    advice: 'To book these again, add --overlap take#. If they should stay reversed, add --overlap skip#',
  },
  changed: { problem: 'the ledger has other accounts or amounts in @', advice: CHANGED },
  moved: { problem: 'the ledger has another day in @', advice: CHANGED },
  missing: { problem: 'the file lacks @', advice: `${LACKED}. ${DELETED}` },
  outside: { problem: 'the file lacks @, which is outside its days', advice: `${LACKED}. ${DELETED}` },
  divided: {
    problem: 'the file lacks @',
    advice: `${LACKED}. ${APPEND_ONLY}. ${DELETED}`,
  },
  partial: {
    problem:
      'the file has only some days, so it cannot show whether the source has deleted or changed transactions of others',
    advice: `Export all days of the books, or ${TRIAL_BALANCE}. ${APPEND_ONLY}`,
  },
  unseen: {
    problem: 'the file has no ids, so it cannot show whether the source has moved or deleted imported transactions',
    advice: `Export all days of the books, or ${TRIAL_BALANCE}`,
  },
  unchecked: {
    problem: 'the ledger may have these transactions under other ids, or have some that the source has deleted',
    advice: `To check the result, ${TRIAL_BALANCE}. ${APPEND_ONLY}`,
  },
};

export interface PlanEntry {
  readonly finding: Finding;
  readonly action: Action;
  count: number;
  /** The first few lines of the file, and the first few ids of the ledger. */
  readonly lines: number[];
  readonly ids: string[];
}

export function summaryOf(steps: Iterable<Step>): PlanEntry[] {
  const entries = new Map<string, PlanEntry>();
  for (const { finding, action, line, booked } of steps) {
    const entry = entries.getOrInsert(finding + action, { finding, action, count: 0, lines: [], ids: [] });
    if (++entry.count > MAX_LISTED) continue;
    if (line !== undefined) entry.lines.push(line);
    if (booked) entry.ids.push(booked.id);
  }
  return [...entries.values()];
}

export function describeEntry({ finding, action, count, lines, ids }: PlanEntry): string {
  const more = count > MAX_LISTED ? ', …' : '';
  const places = [
    ...(lines.length > 0 ? [`line${count === 1 ? '' : 's'} ${lines.join(', ')}${more}`] : []),
    ...(ids.length > 0 ? [`${ids.join(', ')}${more} in the ledger`] : []),
  ];
  return `plan: ${action} ${count} ${finding}${places.length > 0 ? ` (${places.join('; ')})` : ''}`;
}

/**
 * Tells the user what a plan does, and what settles the findings that stop it.
 * Lists the findings that stop an import, followed by the advice for each kind.
 * @param gap why the history of the file's days is not known
 * @param hasTrialBalance whether a trial balance has been given, which makes the advice to add one useless
 */
export async function describeStops(
  client: LedgerClient<'return'>,
  session: Session,
  stops: readonly Step[],
  calendar: Calendar,
  gap: string | undefined,
  hasTrialBalance = false,
): Promise<string> {
  const commands = await UndoCommands.read(client, session);
  const [lines, advice] = [[] as string[], new Set<string>()];
  for (const [finding, texts] of Object.entries(TEXTS)) {
    const steps = stops.filter((step) => step.finding === finding);
    if (steps.length === 0) continue;
    const isOfRows = finding === 'duplicate' || finding === 'reversed';
    for (const { line, booked } of steps.slice(0, MAX_LISTED)) {
      const views = (booked && (await transfersWithId(client, booked.id))) ?? [];
      const name = booked ? printable(`transaction ${booked.id} (${describeTransfers(views, calendar)})`) : UNREAD;
      const undo = booked && !isOfRows ? `; to undo it: ${commands.ofTransaction(booked.id, views)}` : '';
      const cause = booked || gap === undefined ? '' : `, because ${gap}`;
      lines.push(`${line ? `line ${line}: ` : ''}${finding}: ${texts.problem.replace('@', () => name)}${cause}${undo}`);
    }
    if (steps.length > MAX_LISTED) lines.push(`and ${steps.length - MAX_LISTED} more`);
    const answered =
      steps.length <= (isOfRows ? MAX_LISTED : MAX_ANSWERED)
        ? `=${steps.map(({ line }) => line).join()}`
        : isOfRows && !steps.some(({ isAfterAnswer }) => isAfterAnswer)
          ? ''
          : '=LINES';
    advice.add(
      hasTrialBalance && (finding === 'missing' || finding === 'similar')
        ? DELETED
        : texts.advice.replaceAll('#', answered),
    );
  }
  return `\n  ${lines.join('\n  ')}\nNothing was done and no id was used. ${[...advice].join('.\n')}`;
}

function describeTransfers(views: readonly TransferView[], calendar: Calendar): string {
  const days = new Set(views.map((view) => calendar.dateAt(sourceTimeOf(view) || view.timestamp)));
  const payments = views
    .slice(0, MAX_DESCRIBED_TRANSFERS)
    .map(({ amountMoved, debitAccount, creditAccount }) => `${amountMoved} from ${debitAccount} to ${creditAccount}`);
  return `${[...days].sort().join(' and ')}: ${payments.join(', ')}${views.length > payments.length ? ', …' : ''}`;
}

/**
 * The commands with which a user undoes what an earlier import has booked. Each transfer is reversed at its own time,
 * so that past balances are right too, unless its period is closed.
 */
export class UndoCommands {
  private constructor(
    private readonly openTimes: ReadonlyMap<string, number>,
    private readonly session: Session,
  ) {}

  static async read(client: LedgerClient<'return'>, session: Session): Promise<UndoCommands> {
    const ledgers = (await ifReadable(client.accounting.ledgers())) ?? [];
    return new UndoCommands(new Map(ledgers.map(({ code, closedBefore = 0 }) => [code, closedBefore])), session);
  }

  ofTransfer(view: TransferView): string {
    return this.command('reverse', view.id, view);
  }

  ofTransaction(id: string, views: readonly TransferView[]): string {
    const times = new Set(views.map((view) => this.timeOf(view)));
    if (times.size === 1 && views[0]!.transaction !== '') return this.command('reverse-transaction', id, views[0]!);
    // In the opposite order, a clearing account gets its money back before it pays.
    const commands = views.toReversed().map((view) => this.ofTransfer(view));
    return commands.join(' && ');
  }

  /** Without the options of the connection, the command of a rehearsal would go to the default cluster. */
  private command(name: string, id: string, view: TransferView): string {
    const options = ['--effective-time', this.timeOf(view), ...this.session.connectionArguments];
    const words = id.startsWith('-') ? [...options, '--', id] : [id, ...options];
    return `ledger ${name} ${printable(words.map(quoted).join(' '))}`;
  }

  private timeOf({ effectiveTime, timestamp, ledger }: TransferView): string {
    return timeText(Math.max(effectiveTime || timestamp, this.openTimes.get(ledger) ?? 0));
  }
}
