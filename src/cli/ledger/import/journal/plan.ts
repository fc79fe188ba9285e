/** Decides what the import does about each finding of the comparison. */
import { type PairedEntries } from '../../../../books/import-files/entries/entry-transfers';
import { type FilePasses } from '../../../../books/import-files/file-passes';
import { transactionIdsOf } from '../../../../books/import-files/ids/derived-ids';
import { SeenTexts } from '../../../../books/import-files/ids/seen-texts';
import { type LedgerClient } from '../../../../client';
import { answerAt, type OverlapAnswers } from '../import-options';
import { type RowUnit } from '../input-chunks';
import { balancesOf, canonicalId, hasTransfers, ifReadable } from '../lookups';
import { BookedTransactions } from './booked-transactions';
import { compare, type Comparison, type Difference, type Finding } from './compare';
import { editionId, type FileTransactions, Fingerprints, readFileTransactions } from './file-transactions';

export type Action = 'send' | 'skip' | 'stop';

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
  private read: { readonly file: FileTransactions; readonly ledger: BookedTransactions } | undefined;
  private readonly lookedUp = new SeenTexts();

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly scope: PlannerScope,
  ) {}

  /** The accounts that earlier imports of these books have used. */
  get accounts(): Iterable<string> {
    return this.read?.ledger.accounts ?? [];
  }

  /** The time of the file's last entry, if the file has been compared. */
  get lastTime(): number {
    return this.read?.file.lastTime ?? -Infinity;
  }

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
