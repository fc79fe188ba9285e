import { type Committed, type GroupPosition, NodeError, type WriteTrace } from '../group/node-port';
import { type CrossingCommand } from '../ledger/commands/commands';
import { encodeCommand } from '../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, OutcomeFlag } from '../ledger/commands/outcome-row';
import { type SeenOffset } from '../ledger/commands/seen-offsets';
import { ResultCode } from '../ledger/commands/result-codes';
import { type CrossingView } from '../ledger/crossing-views';
import { type LedgerReader } from '../ledger/reader';
import { type EventLog } from '../platform/environment';
import { type CommittedCrossings, type CrossingAnswers, type CrossingPartition, type LinkedRows } from './crossing';
import { type AppliedRecord, CrossingLane, type SeenPartitions } from './crossing-lane';
import {
  AMOUNT_AT,
  answerOf,
  assertSettled,
  endsHold,
  reservationOf,
  settlementOf,
  settlesAtOnce,
} from './crossing-steps';
import { type CrossingTime, pause, within } from './crossing-time';
import { type End, type Proposal, SpreadGroup } from './spread-group';

interface CrossingDriverOptions {
  /** Number of the payer's partition. */
  readonly partition: number;
  /** Returns this node's applied state of that partition. */
  readonly ledger: () => Pick<
    LedgerReader,
    'crossing' | 'crossingStarts' | 'ledgers' | 'nextOffset' | 'oldestCrossing'
  >;
  /**
   * Returns any partition of the ledger, including the payer's. Throws a NodeError if there is none with this number.
   */
  readonly partitionAt: (partition: number) => CrossingPartition;
  /** Whether this node leads the payer's partition. */
  readonly isLeader: () => boolean;
  readonly time: CrossingTime;
  readonly events: EventLog;
  /** A transaction is cancelled if a payee's partition does not respond within this many milliseconds. */
  readonly silenceMillis?: number | undefined;
}

/**
 * The final result of each transfer of a transaction, by start offset. Undefined if this node can no longer find out,
 * because another leader has taken over.
 */
type Ended = ReadonlyMap<number, End> | undefined;

const SILENCE_MILLIS = 30_000;
const FIRST_PAUSE_MILLIS = 20;
const LONGEST_PAUSE_MILLIS = 1_000;
const LOOK_MILLIS = 500;
/**
 * Delay before completed transfers are removed from the state. No caller waits for that, so many are batched into one
 * record.
 */
const FINISH_MILLIS = 200;
const MOST_FINISHED = 1_000;
/** How long a result is cached, for a retry that was submitted before the transfer was removed from the state. */
const KEPT_MILLIS = 5_000;
/** Maximum number of cross-partition transfers in flight. Each takes about a kilobyte in both partitions. */
export const MOST_CROSSINGS = 50_000;

/**
 * Runs on a partition's leader, and drives the cross-partition transfers that start there through their steps (see
 * cross-transfer.ts). All it needs is in the partition's state, and every step is idempotent, so any node can resume
 * where another one stopped.
 */
export class CrossingDriver implements CrossingAnswers, SeenPartitions {
  private readonly lanes = new Map<number, CrossingLane>();
  /** The next offset of each other partition, as of its latest response. */
  private readonly answered = new Map<number, number>();
  private readonly driven = new Map<number, Promise<Ended>>();
  /** Keyed by the start offset of the transfer. */
  private readonly traces = new Map<number, WriteTrace>();
  private finished: number[] = [];
  private stopped = false;
  private stopLooking = (): void => undefined;

  constructor(private readonly options: CrossingDriverOptions) {}

  /**
   * Resumes the transfers that earlier leaders left open. Checks now and then periodically, since this node may become
   * leader at any time.
   */
  start(): void {
    this.resume();
    this.stopLooking = this.options.time.after(LOOK_MILLIS, () => this.start());
  }

  stop(): void {
    this.stopped = true;
    this.stopLooking();
  }

  /** Call this before submitting cross-partition transfers. Throws a NodeError if too many are in flight. */
  assertRoom(count: number): void {
    if (this.driven.size + count <= MOST_CROSSINGS) return;
    throw new NodeError(
      'RESOURCE_EXHAUSTED',
      'OVERLOADED',
      `Partition ${this.options.partition} has ${MOST_CROSSINGS} cross-partition transfers in flight, which is the limit. ` +
        'This one was not done; try again.',
      { retryAfterMs: 200 },
    );
  }

  /**
   * Waits for the final outcomes of the cross-partition transfers in a chunk, at most until the deadline.
   * @param transactions the positions of transactions in the chunk
   */
  async complete(
    committed: Committed,
    deadlineMs: number,
    groups: readonly LinkedRows[] = [],
    trace?: WriteTrace,
  ): Promise<CommittedCrossings> {
    const outcomes = Buffer.from(committed.outcomes);
    const others = new Map<number, number>();
    const work: Promise<void>[] = [];
    let { index } = committed;
    const decidedAt = (decision: number): void => {
      index = Math.max(index, decision);
    };
    for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES) {
      if (outcomes.readUInt8(at) !== (ResultCode.TRANSFER_UNDER_WAY as number)) continue;
      if (trace) this.traces.set(decodeOutcomeRow(outcomes, at).offset, trace);
      work.push(this.completeRow(outcomes.subarray(at, at + OUTCOME_ROW_BYTES), others, decidedAt));
    }
    if (work.length > 0) await within(this.options.time, deadlineMs, Promise.all(work));
    // Copy the rows, so that transfers that complete after the deadline don't modify the result.
    const answers = Buffer.from(outcomes);
    for (const { first, size } of groups) {
      linkAnswers(answers.subarray(first * OUTCOME_ROW_BYTES, (first + size) * OUTCOME_ROW_BYTES));
    }
    return { ...committed, index, outcomes: answers, others: positionsOf(others) };
  }

  private async completeRow(
    row: Buffer,
    others: Map<number, number>,
    decidedAt: (index: number) => void,
  ): Promise<void> {
    const { offset, openedDebit, replayed } = decodeOutcomeRow(row);
    const ended = (await this.drive(offset))?.get(offset);
    if (ended === undefined) return;
    const { outcome, index } = ended;
    decidedAt(index);
    writeAnswer(row, outcome, (openedDebit ? OutcomeFlag.OPENED_DEBIT : 0) | (replayed ? OutcomeFlag.REPLAYED : 0));
    for (const other of ended.others) others.set(other.group, Math.max(other.index, others.get(other.group) ?? 0));
  }

  private resume(): void {
    if (!this.isDriving) return;
    for (const start of this.options.ledger().crossingStarts()) void this.drive(start);
  }

  private get isDriving(): boolean {
    return !this.stopped && this.options.isLeader();
  }

  /**
   * Drives a transfer and the rest of its transaction, or returns the run that is already in progress. Never rejects.
   */
  private drive(start: number): Promise<Ended> {
    const known = this.driven.get(start);
    if (known !== undefined) return known;
    const crossings = this.linkedWith(start);
    const starts = crossings.length === 0 ? [start] : crossings.map((crossing) => crossing.start);
    const ended = new Promise<Ended>((resolve) => {
      void this.run(crossings, resolve).then((isFinished) => {
        // This has no effect if the promise was already resolved with a result.
        resolve(undefined);
        this.options.time.after(isFinished ? KEPT_MILLIS : LOOK_MILLIS, () => {
          for (const one of starts) this.driven.delete(one);
          for (const one of starts) this.traces.delete(one);
        });
      });
    });
    for (const one of starts) this.driven.set(one, ended);
    return ended;
  }

  /**
   * Returns the transfer, or all open transfers of its transaction in order. Returns none if the transfer is finished.
   */
  private linkedWith(start: number): readonly CrossingView[] {
    const ledger = this.options.ledger();
    const crossing = ledger.crossing(start);
    // A transfer of a multi-payer transaction is driven by the partition that proposed it.
    const isProposed = crossing?.spread !== undefined && crossing.kind !== 'proposal';
    if (crossing === undefined || isProposed) return [];
    if (crossing.group === undefined) return [crossing];
    const { first, size } = crossing.group;
    const members = Array.from({ length: size }, (_, i) => ledger.crossing(first + i));
    return members.filter((member) => member?.group?.first === first) as CrossingView[];
  }

  /**
   * Resolves to false if the run could not continue. The transfers then stay open, and `resume` picks them up again.
   */
  private async run(crossings: readonly CrossingView[], answer: (ended: Ended) => void): Promise<boolean> {
    try {
      const [first] = crossings;
      if (first?.kind === 'proposal') return await this.runSpread(crossings as readonly Proposal[], answer);
      if (first !== undefined && settlesAtOnce(first)) return await this.runAlone(first, answer);
      const decided = await this.decide(crossings);
      if (decided === undefined) return false;
      const posts = decided.every(({ outcome }) => outcome.readUInt8(0) === (ResultCode.OK as number));
      // A refusal changes nothing for the payee, so it is reported at once. A payment is reported only after the
      // payee's side is settled.
      if (!posts) answer(endOf(crossings, decided));
      // A refused attempt to end a hold never reaches the payee's partition, so there is nothing to settle.
      const isKnown = posts || !crossings.every(endsHold);
      const settled = isKnown ? await Promise.all(crossings.map((crossing) => this.settle(crossing, posts))) : [];
      if (settled.includes(undefined)) return false;
      answer(endOf(crossings, decided, settled));
      for (const { start } of crossings) this.finishSoon(start);
      return true;
    } catch (error) {
      const starts = crossings.map(({ start }) => start);
      this.options.events.error({ err: error, starts }, 'a cross-partition transfer was interrupted; retrying');
      return false;
    }
  }

  /** Runs a multi-payer transaction, whose payers are in several partitions. */
  private runSpread(proposals: readonly Proposal[], answer: (ended: Ended) => void): Promise<boolean> {
    const { ledger, partition, silenceMillis = SILENCE_MILLIS } = this.options;
    const group = new SpreadGroup(proposals, {
      ...{ partition, silenceMillis },
      isDriving: () => this.isDriving,
      oldest: (start) => Math.min(start, ledger().oldestCrossing() ?? 0),
      ledgerCode: (number) => {
        const found = ledger()
          .ledgers()
          .find((one) => one.number === number);
        if (found) return found.code;
        throw new Error(`Partition ${partition} has no ledger ${number} yet, which another one has.`);
      },
      repeat: (...steps) => this.repeat(...steps),
    });
    return group.run((ends) => answer(new Map(proposals.map(({ start }, i) => [start, ends[i] as End]))));
  }

  /**
   * Runs a standalone transfer. The payee's partition settles its side in one step, and its response is the decision.
   * So the transfer must never time out, however long that partition is unreachable.
   */
  private async runAlone(crossing: CrossingView, answer: (ended: Ended) => void): Promise<boolean> {
    const { start, to } = crossing;
    const reserved = await this.reserve(crossing, Infinity);
    if (reserved === undefined) return false;
    const { result } = decodeOutcomeRow(reserved.outcome);
    const decided = await this.repeat(this.options.partition, () => [
      { kind: 'decide_crossing', start, result, finishes: true },
    ]);
    const [decision] = decided ?? [];
    if (decision === undefined || isForgotten(decision)) return false;
    answer(
      endOf([crossing], [decision], [result === ResultCode.OK ? { group: to, index: reserved.index } : undefined]),
    );
    return true;
  }

  /**
   * Writes the decision, and resolves to the outcomes of the first decision in the log, which may come from an earlier
   * leader.
   */
  private async decide(crossings: readonly CrossingView[]): Promise<readonly AppliedRecord[] | undefined> {
    const results = await this.resultsOf(crossings);
    if (results === undefined) return undefined;
    const decided = await this.repeat(this.options.partition, () =>
      crossings.map(({ start }, i) => ({ kind: 'decide_crossing', start, result: results[i] as ResultCode })),
    );
    return decided?.some(isForgotten) === true ? undefined : decided;
  }

  /** Determines the result to decide for each transfer. Resolves to undefined if this node can no longer find out. */
  private async resultsOf(crossings: readonly CrossingView[]): Promise<readonly ResultCode[] | undefined> {
    const [first] = crossings;
    if (first === undefined) return undefined;
    const failed = ResultCode.LINKED_TRANSFER_FAILED;
    if (first.decision !== undefined) return crossings.map(({ decision }) => decision?.result ?? failed);
    // The payers' partition has refused one transfer of the transaction, so the others are not attempted.
    if (first.group !== undefined && first.group.size > crossings.length) return crossings.map(() => failed);
    // Ending a hold needs no reservation, because the hold already reserved the amount at the payee.
    if (endsHold(first)) return [ResultCode.OK];
    const { silenceMillis = SILENCE_MILLIS } = this.options;
    const reserved = await Promise.all(crossings.map((crossing) => this.reserve(crossing, silenceMillis)));
    if (!this.isDriving && reserved.includes(undefined)) return undefined;
    const results = reserved.map((record) =>
      record ? decodeOutcomeRow(record.outcome).result : ResultCode.PARTITION_UNAVAILABLE,
    );
    const refused = results.findIndex((result) => result !== ResultCode.OK);
    return results.map((result, i) => (refused < 0 || i === refused ? result : failed));
  }

  private async reserve(crossing: CrossingView, patience: number): Promise<AppliedRecord | undefined> {
    const record = (): CrossingCommand => reservationOf(crossing, this.placeOf(crossing));
    return (await this.repeat(crossing.to, () => [record()], patience))?.[0];
  }

  private async settle(crossing: CrossingView, posts: boolean): Promise<GroupPosition | undefined> {
    const { start, to } = crossing;
    const { partition: from } = this.options;
    const record = (): CrossingCommand | undefined => settlementOf(crossing, this.placeOf(crossing), posts);
    const settled = await this.repeat(to, () => [record() as CrossingCommand]);
    if (settled?.[0] === undefined) return undefined;
    assertSettled(settled[0], { from, start, to, posts });
    return { group: to, index: settled[0].index };
  }

  private placeOf({ start }: CrossingView): { readonly from: number; readonly start: number; readonly oldest: number } {
    const oldest = Math.min(start, this.options.ledger().oldestCrossing() ?? 0);
    return { from: this.options.partition, start, oldest };
  }

  private finishSoon(start: number): void {
    if (this.finished.push(start) === 1) this.options.time.after(FINISH_MILLIS, () => void this.finish());
  }

  private async finish(): Promise<void> {
    const { finished } = this;
    this.finished = [];
    try {
      for (let at = 0; at < finished.length; at += MOST_FINISHED) {
        const starts = finished.slice(at, at + MOST_FINISHED);
        await this.repeat(this.options.partition, () => [{ kind: 'finish_crossings', starts }]);
      }
    } catch (error) {
      this.options.events.error({ err: error }, 'completed cross-partition transfers were not removed from the state; they will be resumed');
    }
  }

  /**
   * Submits records in one batch, and retries until they are applied. The records are idempotent, so duplicates are
   * harmless.
   * @param timeoutMs how long to keep retrying
   * @returns undefined if this node no longer leads the payer's partition, or after the timeout
   */
  private async repeat(
    partition: number,
    records: () => readonly CrossingCommand[],
    patience = Infinity,
  ): Promise<readonly AppliedRecord[] | undefined> {
    const { events, time } = this.options;
    const until = time.now() + patience;
    for (let wait = FIRST_PAUSE_MILLIS; this.isDriving && time.now() < until; wait = longer(wait)) {
      try {
        const steps = records();
        return await this.laneTo(partition).submit(steps.map(encodeCommand), this.tracesOf(steps));
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        events.debug({ partition, reason: error.reason }, 'retrying a step of a cross-partition transfer');
      }
      await pause(time, wait);
    }
    return undefined;
  }

  private tracesOf(steps: readonly CrossingCommand[]): readonly WriteTrace[] {
    if (this.traces.size === 0) return [];
    return steps.flatMap((step) => ('start' in step ? (this.traces.get(step.start) ?? []) : []));
  }

  /** Returns the offsets that steps sent now may depend on; see consistent-cut.ts. */
  seen(): readonly SeenOffset[] {
    const { partition, ledger } = this.options;
    const others = Array.from(this.answered, ([other, nextOffset]) => ({ partition: other, nextOffset }));
    return [{ partition, nextOffset: ledger().nextOffset }, ...others];
  }

  see({ partition, nextOffset }: SeenOffset): void {
    if (partition !== this.options.partition) {
      this.answered.set(partition, Math.max(nextOffset, this.answered.get(partition) ?? 0));
    }
  }

  private laneTo(partition: number): CrossingLane {
    const { partitionAt, time } = this.options;
    const known = this.lanes.get(partition);
    if (known) return known;
    const lane = new CrossingLane(partition, () => partitionAt(partition), this, time);
    this.lanes.set(partition, lane);
    return lane;
  }
}

/** Whether another leader has already decided and finished the transfer. */
function isForgotten({ outcome }: AppliedRecord): boolean {
  return outcome.readUInt8(0) === (ResultCode.PENDING_TRANSFER_NOT_FOUND as number);
}

function longer(wait: number): number {
  return Math.min(2 * wait, LONGEST_PAUSE_MILLIS);
}

function positionsOf(others: ReadonlyMap<number, number>): readonly GroupPosition[] {
  return Array.from(others, ([group, index]) => ({ group, index })).sort((a, b) => a.group - b.group);
}

/**
 * Overwrites a transfer's outcome row with its final outcome.
 * @param flags outcome flags from the start of the transfer, which are carried over
 */
export function writeAnswer(row: Buffer, decided: Buffer, flags: number): void {
  decided.copy(row);
  row.writeUInt16LE(decided.readUInt16LE(2) | flags, 2);
  if (row.readUInt8(0) !== (ResultCode.OK as number)) row.fill(0, AMOUNT_AT, AMOUNT_AT + 16);
}

function endOf(
  crossings: readonly CrossingView[],
  decided: readonly AppliedRecord[],
  settled: readonly (GroupPosition | undefined)[] = [],
): Ended {
  const endAt = (crossing: CrossingView, i: number): End => {
    const { outcome, index } = decided[i] as AppliedRecord;
    return { outcome: answerOf(crossing, outcome), index, others: [settled[i] ?? []].flat() };
  };
  return new Map(crossings.map((crossing, i) => [crossing.start, endAt(crossing, i)]));
}

/**
 * Rewrites the outcomes of a transaction so that they are all-or-nothing: the first failed transfer keeps its result,
 * and the others get LINKED_TRANSFER_FAILED. A transfer that was already executed outside this transaction also makes
 * it fail.
 */
export function linkAnswers(rows: Buffer): void {
  const results: { readonly at: number; readonly result: number; readonly isRepeat: boolean }[] = [];
  for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) {
    const isRepeat = (rows.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0;
    results.push({ at, result: rows.readUInt8(at), isRepeat });
  }
  const { OK, LINKED_TRANSFER_FAILED, TRANSFER_UNDER_WAY, EXISTS, EXISTS_WITH_DIFFERENT_TRANSFERS } = ResultCode;
  const isDone = results.every(({ result }) => result === (OK as number));
  if (isDone || results.some(({ result }) => result === (TRANSFER_UNDER_WAY as number))) return;
  // This result applies to the whole transaction, so every row keeps it.
  if (results.every(({ result }) => result === (EXISTS_WITH_DIFFERENT_TRANSFERS as number))) return;
  const cause = results.find(
    ({ result, isRepeat }) => result !== (LINKED_TRANSFER_FAILED as number) && (result !== (OK as number) || isRepeat),
  );
  for (const { at, result } of results) {
    const own = result === (OK as number) ? EXISTS : result;
    rows.writeUInt8(at === cause?.at ? own : LINKED_TRANSFER_FAILED, at);
    rows.fill(0, at + AMOUNT_AT, at + AMOUNT_AT + 16);
  }
}
