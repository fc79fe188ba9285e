import { NodeError } from '../../errors/node-error';
import { type Committed, type GroupPosition, type WriteTrace } from '../../group/node-port';
import { type CrossTransferStep } from '../../ledger/commands/commands';
import { OUTCOME_ROW_BYTES, OutcomeFlag, replaceOutcome } from '../../ledger/commands/outcome-row';
import { type SeenOffset } from '../../ledger/commands/seen-offsets';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferState, type CrossTransferView } from '../../ledger/cross-transfer-views';
import { type LedgerReader } from '../../ledger/reader';
import { changesExistingHold } from '../../ledger/tables/cross-transfer-table';
import { IntegerMap } from '../../ledger/tables/integer-map';
import { type EventLog } from '../../platform/environment';
import { type CommittedCrossTransfers, type CrossTransferPartition, type TransactionRange } from './cross-transfer';
import {
  type AppliedRecord,
  type AppliedRecords,
  CrossTransferBatcher,
  type SeenPartitions,
  separateRecords,
} from './cross-transfer-batcher';
import {
  AMOUNT_AT,
  finalOutcomeOf,
  assertSettled,
  changesLocalHold,
  endsHold,
  makeOutcomeFinal,
  reservationOf,
  settlementOf,
  settlesAtOnce,
  type TransferReference,
  withPostedAmount,
} from '../legacy/cross-transfer-steps';
import { type CrossTransferClock, pause, withTimeout } from './cross-transfer-clock';
import { type Proposal } from '../legacy/multi-payer-preparation';
import { type FinalResult, MultiPayerTransaction } from '../legacy/multi-payer-transaction';
import { type Decision, decisionsOn } from '../legacy/reservations';
import { runSequence, type StepSequence } from '../legacy/step-sequence';

interface CrossTransferDriverOptions {
  /** Number of the payer's partition. */
  readonly partition: number;
  /** Returns this node's applied state of the payer's partition. */
  readonly ledger: () => Pick<
    LedgerReader,
    'crossTransfer' | 'crossTransferStarts' | 'inFlight' | 'ledgerByNumber' | 'nextOffset' | 'oldestCrossTransfer'
  >;
  /**
   * Returns any partition of the ledger, including the payer's. Throws a NodeError if there is none with this number.
   */
  readonly partitionAt: (partition: number) => CrossTransferPartition;
  /** Whether this node leads the payer's partition. */
  readonly isLeader: () => boolean;
  readonly time: CrossTransferClock;
  readonly events: EventLog;
  /** A transaction is cancelled if a payee's partition does not respond within this many milliseconds. */
  readonly responseTimeoutMs?: number | undefined;
}

/** The final results of transfers that were driven together. */
interface RunResults {
  /** The start offsets of the transfers. */
  readonly starts: readonly number[];
  /**
   * One outcome row for each transfer. Its result is TRANSFER_UNDER_WAY if another leader has finished the transfer.
   */
  readonly outcomes: Buffer;
  /** The positions that include the transfers, in the payer's partition and in the others. */
  readonly index: number;
  readonly others: readonly GroupPosition[];
}

/** Undefined if another leader has taken over, because this node then cannot learn the results. */
type FinalResults = RunResults | undefined;

type Reply = (results: FinalResults) => void;

const DEFAULT_RESPONSE_TIMEOUT_MS = 30_000;
/** Position, in bytes, of the log offset field within an outcome row. */
const OFFSET_AT = 24;
/** The result of a decision on a transfer that another leader has already decided and finished. */
const ALREADY_FINISHED: number = ResultCode.PENDING_TRANSFER_NOT_FOUND;
const MIN_BACKOFF_MS = 20;
const MAX_BACKOFF_MS = 1_000;
const POLL_INTERVAL_MS = 500;
/**
 * Delay before completed transfers are removed from the state. No caller waits for the removal, so one record can
 * remove many transfers.
 */
const FINISH_DELAY_MS = 200;
const MAX_FINISHED_PER_RECORD = 1_000;
/** How long the result of a completed transfer stays cached, as long as the transfer is still in the state. */
const RESULT_CACHE_MS = 5_000;
/**
 * Maximum number of standalone transfers that are processed together in one run. Their records must fit into one entry.
 */
const MAX_STANDALONE_PER_RUN = 64;
/**
 * Maximum time that a standalone transfer's decision is delayed, to wait for the responses to other transfers that
 * started at the same time.
 */
const DECISION_DELAY_MS = 100;
/** Maximum number of cross-partition transfers in flight. Each takes about a kilobyte in both partitions. */
export const MAX_CROSS_TRANSFERS = 50_000;

/**
 * Runs on a partition's leader, and drives the cross-partition transfers that start in that partition through their
 * steps (see cross-transfer.ts). Everything that the driver needs is in the partition's state, and every step is
 * idempotent, so any node can resume where another node stopped.
 */
export class CrossTransferDriver implements SeenPartitions {
  private readonly batchers = new Map<number, CrossTransferBatcher>();
  /** The next offset of each other partition, as of its latest response. */
  private readonly seenOffsets = new Map<number, number>();
  private readonly inFlight = new IntegerMap<Promise<FinalResults>>();
  /** The traces of the transfers in flight, keyed by the transfer's start offset. */
  private readonly traces = new Map<number, WriteTrace>();
  private finished: number[] = [];
  private awaitedCount = 0;
  private stopped = false;
  private stopPolling = (): void => undefined;

  constructor(private readonly options: CrossTransferDriverOptions) {}

  /**
   * Resumes the transfers that earlier leaders left open. The driver looks for such transfers immediately and then
   * periodically, since this node may become leader at any time.
   */
  start(): void {
    this.resume();
    this.stopPolling = this.options.time.after(POLL_INTERVAL_MS, () => this.start());
  }

  stop(): void {
    this.stopped = true;
    this.stopPolling();
  }

  /** The number of cross-partition transfers in the chunks whose callers are waiting in `complete`. */
  get awaitedTransfers(): number {
    return this.awaitedCount;
  }

  /** Throws a NodeError if too many cross-partition transfers are in flight. Call this before submitting more. */
  assertCapacity(count: number): void {
    if (this.inFlight.size + count <= MAX_CROSS_TRANSFERS) return;
    throw new NodeError(
      'OVERLOADED',
      `Partition ${this.options.partition} has ${MAX_CROSS_TRANSFERS} cross-partition transfers in flight, which is the limit. ` +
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
    transactions: readonly TransactionRange[] = [],
    trace?: WriteTrace,
  ): Promise<CommittedCrossTransfers> {
    const outcomes = Buffer.from(committed.outcomes);
    const others = new Map<number, number>();
    let { index } = committed;
    const runs = [...this.runsOf(outcomes, trace)];
    const runCompletions = runs.map(async ([run, rows]) => {
      const results = await run;
      if (results === undefined) return;
      copyFinalOutcomes(results, outcomes, rows);
      index = Math.max(index, results.index);
      for (const other of results.others) others.set(other.group, Math.max(other.index, others.get(other.group) ?? 0));
    });
    const count = runs.reduce((sum, [, rows]) => sum + rows.length, 0);
    this.awaitedCount += count;
    try {
      if (count > 0) await withTimeout(this.options.time, deadlineMs, Promise.all(runCompletions));
    } finally {
      this.awaitedCount -= count;
    }
    // Copy the rows, so that transfers that complete after the deadline don't modify the result.
    const finalOutcomes = Buffer.from(outcomes);
    for (const { first, size } of transactions) {
      linkOutcomes(finalOutcomes.subarray(first * OUTCOME_ROW_BYTES, (first + size) * OUTCOME_ROW_BYTES));
    }
    return { ...committed, index, outcomes: finalOutcomes, others: positionsOf(others) };
  }

  /**
   * Starts driving the transfers that these outcomes report as in flight. Returns the positions of their outcome rows,
   * grouped by the run (background task) that will complete the transfers. A transfer that has already finished has no
   * run, so the caller has to resubmit that transfer to get the result.
   */
  private runsOf(
    outcomes: Buffer,
    trace: WriteTrace | undefined,
  ): ReadonlyMap<Promise<FinalResults>, readonly number[]> {
    const waiting: number[] = [];
    for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES)
      if (outcomes[at] === (ResultCode.TRANSFER_UNDER_WAY as number)) waiting.push(at);
    const starts = waiting.map((at) => startOf(outcomes, at));
    if (trace) for (const start of starts) this.traces.set(start, trace);
    this.drive(starts);
    const runs = new Map<Promise<FinalResults>, number[]>();
    starts.forEach((start, i) => {
      const [run, at] = [this.inFlight.get(start), waiting[i] as number];
      if (run === undefined) this.traces.delete(start);
      else if (runs.get(run)?.push(at) === undefined) runs.set(run, [at]);
    });
    return runs;
  }

  private resume(): void {
    if (!this.isDriving) return;
    this.drive(this.options.ledger().crossTransferStarts());
  }

  private get isDriving(): boolean {
    return !this.stopped && this.options.isLeader();
  }

  /**
   * Starts runs (background tasks) for the transfers that are not being driven yet. Each transaction gets its own run.
   * Standalone transfers to the same partition share runs, because the overhead of a run is greater than the cost of
   * one transfer's records.
   */
  private drive(starts: readonly number[]): void {
    const { inFlight } = this.options.ledger();
    const standalone = new Map<number, CrossTransferState[]>();
    // Only a retry makes a start offset appear twice.
    const isAscending = starts.every((start, i) => i === 0 || start > (starts[i - 1] as number));
    for (const start of isAscending ? starts : new Set(starts)) {
      const first = this.inFlight.has(start) ? undefined : inFlight.stateAt(start);
      // A transfer of a multi-payer transaction is driven by the partition that proposed it.
      if (first === undefined || (first.multiPayer !== undefined && first.kind !== 'proposal')) continue;
      if (!settlesAtOnce(first)) {
        const members = this.openTransfersOf(first);
        this.startRun(members, (reply) => this.runTogether(members, reply));
      } else if (standalone.get(first.to)?.push(first) === undefined) standalone.set(first.to, [first]);
    }
    if (standalone.size === 0) return;
    const runs = [...standalone].flatMap(([to, all]) =>
      Array.from({ length: Math.ceil(all.length / MAX_STANDALONE_PER_RUN) }, (_, i) => {
        const portion = all.slice(i * MAX_STANDALONE_PER_RUN, (i + 1) * MAX_STANDALONE_PER_RUN);
        return { portion, reserved: this.reserveStandalone(to, portion) };
      }),
    );
    // Transfers that start together usually have one caller, who waits for all of the transfers. So the decisions are
    // delayed until all responses have arrived, and then share one commit.
    const responses = Promise.allSettled(runs.map(({ reserved }) => reserved));
    const otherReservationsWait = runs.length > 1 && withTimeout(this.options.time, DECISION_DELAY_MS, responses);
    for (const { portion, reserved } of runs) {
      this.startRun(portion, async (reply) => {
        const response = await reserved;
        await otherReservationsWait;
        return response !== undefined && this.decideStandalone(portion, response, reply);
      });
    }
  }

  /**
   * Starts the background task that drives these transfers, and tracks them as in flight.
   * @param run resolves to false if it could not continue. The transfers then stay open until `resume` finds them.
   */
  private startRun(crossTransfers: readonly CrossTransferState[], run: (reply: Reply) => Promise<boolean>): void {
    const starts = crossTransfers.map(({ start }) => start);
    const forget = (): void => {
      for (const start of starts) this.inFlight.delete(start);
      if (this.traces.size > 0) for (const start of starts) this.traces.delete(start);
    };
    const onError = (error: unknown): boolean => {
      this.options.events.error({ err: error, starts }, 'a cross-partition transfer was interrupted; retrying');
      return false;
    };
    const results = new Promise<FinalResults>((resolve) => {
      void run(resolve)
        .catch(onError)
        .then((isFinished) => {
          // This has no effect if the promise was already resolved with a result.
          resolve(undefined);
          // The decision has already removed standalone transfers from the state.
          if (isFinished && crossTransfers.every(settlesAtOnce)) forget();
          else this.options.time.after(isFinished ? RESULT_CACHE_MS : POLL_INTERVAL_MS, forget);
        });
    });
    for (const start of starts) this.inFlight.set(start, results);
  }

  /** Returns the transfer, or all open transfers of its transaction in order. */
  private openTransfersOf({ start, group }: CrossTransferState): readonly CrossTransferView[] {
    const ledger = this.options.ledger();
    const { first = start, size = 1 } = group ?? {};
    const members = Array.from({ length: size }, (_, i) => ledger.crossTransfer(first + i));
    return members.filter((member) => member !== undefined).filter((member) => member.group?.first === group?.first);
  }

  /** Drives a transaction, or a change to a hold, through its steps. */
  private async runTogether(crossTransfers: readonly CrossTransferView[], reply: Reply): Promise<boolean> {
    if (crossTransfers[0]?.kind === 'proposal') return this.runMultiPayer(crossTransfers as readonly Proposal[], reply);
    const decided = await this.decide(crossTransfers);
    if (decided === undefined) return false;
    const posts = decided.every(({ outcome }) => outcome.readUInt8(0) === (ResultCode.OK as number));
    // A refusal changes nothing for the payee, so the refusal is reported at once. A payment is reported only after the
    // payee's side is settled.
    if (!posts) reply(finalResultsOf(crossTransfers, decided));
    // A refused attempt to end a hold never reaches the payee's partition, so there is nothing to settle.
    const needsSettlement = (posts || !crossTransfers.every(endsHold)) && !crossTransfers.every(changesLocalHold);
    const settled = needsSettlement
      ? await Promise.all(
          crossTransfers.map((one, i) => this.settle(withPostedAmount(one, decided[i] as AppliedRecord), posts)),
        )
      : [];
    if (settled.includes(undefined)) return false;
    reply(finalResultsOf(crossTransfers, decided, settled));
    for (const { start } of crossTransfers) this.finishSoon(start);
    return true;
  }

  /** Drives a multi-payer transaction, whose payers are in several partitions. */
  private runMultiPayer(proposals: readonly Proposal[], reply: Reply): Promise<boolean> {
    const { partition } = this.options;
    // The partition may move to another node while a response is awaited. Ledger codes never change, so the state at
    // the start remains valid.
    const ledger = this.options.ledger();
    const transaction = new MultiPayerTransaction(proposals, {
      partition,
      oldest: (start) => this.referenceTo(start).oldest,
      ledgerCode: (number) => {
        const foundLedger = ledger.ledgerByNumber(number);
        if (foundLedger) return foundLedger.code;
        throw new Error(`Partition ${partition} has no ledger ${number} yet, which another one has.`);
      },
    });
    return this.runSteps(transaction.run((ends) => reply(combineResults(proposals, ends))));
  }

  private runSteps<T>(sequence: StepSequence<T>): Promise<T> {
    const { responseTimeoutMs = DEFAULT_RESPONSE_TIMEOUT_MS } = this.options;
    return runSequence(sequence, ({ partition, records, mayTimeOut }) =>
      this.submitWithRetries(partition, records, mayTimeOut ? responseTimeoutMs : Infinity),
    );
  }

  /**
   * Drives standalone transfers whose payees are in one partition. The payees' partition settles its side in one step,
   * and its response is final. So these transfers must never time out, no matter how long the payees' partition is
   * unreachable.
   */
  private reserveStandalone(
    to: number,
    crossTransfers: readonly CrossTransferState[],
  ): Promise<AppliedRecords | undefined> {
    const { partition: from, ledger } = this.options;
    return this.submitTogether(to, () => {
      const oldest = ledger().oldestCrossTransfer() ?? 0;
      return crossTransfers.map((one) =>
        reservationOf(one, { from, start: one.start, oldest: Math.min(one.start, oldest) }),
      );
    });
  }

  private async decideStandalone(
    crossTransfers: readonly CrossTransferState[],
    reserved: AppliedRecords,
    reply: Reply,
  ): Promise<boolean> {
    const { partition: from } = this.options;
    const { to } = crossTransfers[0] as CrossTransferState;
    const countsOnce = this.options.ledger().inFlight.supportsClaims;
    const resultAt = (i: number): ResultCode => reserved.outcomes.readUInt8(i * OUTCOME_ROW_BYTES);
    const decided = await this.submitTogether(from, () =>
      crossTransfers.map(({ start }, i) => ({
        kind: 'decide_crossing',
        start,
        result: resultAt(i),
        finishes: true,
        countsOnce,
      })),
    );
    if (decided === undefined) return false;
    const outcomes = Buffer.from(decided.outcomes);
    crossTransfers.forEach((crossTransfer, i) => {
      const at = i * OUTCOME_ROW_BYTES;
      if (outcomes[at] === ALREADY_FINISHED) outcomes[at] = ResultCode.TRANSFER_UNDER_WAY;
      else makeOutcomeFinal(crossTransfer, outcomes, at);
    });
    const others = crossTransfers.some((_, i) => resultAt(i) === ResultCode.OK)
      ? [{ group: to, index: reserved.index }]
      : [];
    reply({ starts: crossTransfers.map(({ start }) => start), outcomes, index: decided.index, others });
    return true;
  }

  /**
   * Writes the decision. Resolves to the outcomes of the first decision in the log. That decision may have been written
   * by an earlier leader.
   */
  private async decide(crossTransfers: readonly CrossTransferView[]): Promise<readonly AppliedRecord[] | undefined> {
    const { supportsClaims } = this.options.ledger().inFlight;
    const decisions = await this.runSteps(decisionsOn(crossTransfers, (start) => this.referenceTo(start)));
    const decided = await this.submitWithRetries(this.options.partition, () =>
      crossTransfers.map(({ start, group }, i) => ({
        kind: 'decide_crossing',
        start,
        ...(decisions[i] as Decision),
        countsOnce: supportsClaims,
        namesTransaction: supportsClaims && group !== undefined,
      })),
    );
    return decided?.some(isAlreadyFinished) === true ? undefined : decided;
  }

  private async settle(crossTransfer: CrossTransferView, posts: boolean): Promise<GroupPosition | undefined> {
    const { start, to } = crossTransfer;
    const { partition: from } = this.options;
    // The payee's partition must see a hold and its changes in order, so the unfinished earlier steps are repeated first.
    const holdStarts = changesExistingHold(crossTransfer.kind) ? [crossTransfer.holdStart] : [];
    const records = (): CrossTransferStep[] => {
      const ledger = this.options.ledger();
      const changes = posts ? [...holdStarts, ...(ledger.crossTransfer(start)?.earlierChanges ?? [])] : [];
      const steps = [...changes.flatMap((earlier) => ledger.crossTransfer(earlier) ?? []), crossTransfer];
      return steps.flatMap(
        (step) => settlementOf(step, this.referenceTo(step.start), posts, ledger.inFlight.supportsClaims) ?? [],
      );
    };
    const settled = (await this.submitWithRetries(to, records))?.at(-1);
    if (settled === undefined) return undefined;
    assertSettled(settled, { from, start, to, posts });
    return { group: to, index: settled.index };
  }

  private referenceTo(start: number): TransferReference {
    const oldest = Math.min(start, this.options.ledger().oldestCrossTransfer() ?? 0);
    return { from: this.options.partition, start, oldest };
  }

  private finishSoon(start: number): void {
    if (this.finished.push(start) === 1) this.options.time.after(FINISH_DELAY_MS, () => void this.finish());
  }

  private async finish(): Promise<void> {
    const { finished } = this;
    this.finished = [];
    try {
      for (let at = 0; at < finished.length; at += MAX_FINISHED_PER_RECORD) {
        const starts = finished.slice(at, at + MAX_FINISHED_PER_RECORD);
        await this.submitWithRetries(this.options.partition, () => [{ kind: 'finish_crossings', starts }]);
      }
    } catch (error) {
      this.options.events.error(
        { err: error },
        'completed cross-partition transfers were not removed from the state; they will be resumed',
      );
    }
  }

  /** Like `submitTogether`, but returns the outcome of each record separately. */
  private async submitWithRetries(
    partition: number,
    records: () => readonly CrossTransferStep[],
    timeoutMs = Infinity,
  ): Promise<readonly AppliedRecord[] | undefined> {
    const applied = await this.submitTogether(partition, records, timeoutMs);
    return applied && separateRecords(applied);
  }

  /**
   * Submits records in one batch, and retries until they are applied. The records are idempotent, so duplicates are
   * harmless.
   * @param timeoutMs how long to keep retrying
   * @returns undefined if this node no longer leads the payer's partition, or after the timeout
   */
  private async submitTogether(
    partition: number,
    records: () => readonly CrossTransferStep[],
    timeoutMs = Infinity,
  ): Promise<AppliedRecords | undefined> {
    const { events, time } = this.options;
    const deadline = time.now() + timeoutMs;
    for (let wait = MIN_BACKOFF_MS; this.isDriving && time.now() < deadline; wait = nextBackoff(wait)) {
      try {
        const steps = records();
        return await this.batcherFor(partition).submit(steps, this.tracesOf(steps));
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        events.debug({ partition, reason: error.reason }, 'retrying a step of a cross-partition transfer');
      }
      await pause(time, wait);
    }
    return undefined;
  }

  private tracesOf(steps: readonly CrossTransferStep[]): readonly WriteTrace[] {
    if (this.traces.size === 0) return [];
    return steps.flatMap((step) => ('start' in step ? (this.traces.get(step.start) ?? []) : []));
  }

  /**
   * Returns the offsets that this node has seen in other partitions. A step that is sent now may depend on the records
   * before these offsets; see consistent-cut.ts.
   */
  seen(): readonly SeenOffset[] {
    const { partition, ledger } = this.options;
    const others = Array.from(this.seenOffsets, ([other, nextOffset]) => ({ partition: other, nextOffset }));
    return [{ partition, nextOffset: ledger().nextOffset }, ...others];
  }

  recordSeen({ partition, nextOffset }: SeenOffset): void {
    if (partition !== this.options.partition) {
      this.seenOffsets.set(partition, Math.max(nextOffset, this.seenOffsets.get(partition) ?? 0));
    }
  }

  private batcherFor(partition: number): CrossTransferBatcher {
    const { partitionAt, time } = this.options;
    const existingBatcher = this.batchers.get(partition);
    if (existingBatcher) return existingBatcher;
    const batcher = new CrossTransferBatcher(partition, () => partitionAt(partition), this, time);
    this.batchers.set(partition, batcher);
    return batcher;
  }
}

function isAlreadyFinished({ outcome }: AppliedRecord): boolean {
  return outcome.readUInt8(0) === ALREADY_FINISHED;
}

function nextBackoff(wait: number): number {
  return Math.min(2 * wait, MAX_BACKOFF_MS);
}

function positionsOf(others: ReadonlyMap<number, number>): readonly GroupPosition[] {
  return Array.from(others, ([group, index]) => ({ group, index })).sort((a, b) => a.group - b.group);
}

/** Returns the start offset of the transfer in flight whose outcome row is at `at`. */
function startOf(rows: Buffer, at: number): number {
  return rows.readUIntLE(at + OFFSET_AT, 6);
}

/** Overwrites the outcome rows at these positions with the final outcomes of their transfers. */
function copyFinalOutcomes({ starts, outcomes }: RunResults, rows: Buffer, positions: readonly number[]): void {
  let i = -1;
  for (const at of positions) {
    const start = startOf(rows, at);
    // The rows usually have the order of the run.
    i = starts[i + 1] === start ? i + 1 : starts.indexOf(start);
    if (i < 0 || outcomes[i * OUTCOME_ROW_BYTES] === (ResultCode.TRANSFER_UNDER_WAY as number)) continue;
    writeFinalOutcome(rows, at, outcomes, i * OUTCOME_ROW_BYTES);
  }
}

/** Overwrites the outcome row of a transfer's start with its final outcome, and keeps the flags that still apply. */
export function writeFinalOutcome(rows: Buffer, at: number, decided: Buffer, decidedAt: number): void {
  const flags = rows.readUInt16LE(at + 2) & (OutcomeFlag.OPENED_DEBIT | OutcomeFlag.REPLAYED);
  replaceOutcome(rows, at, decided, decidedAt);
  rows.writeUInt16LE(rows.readUInt16LE(at + 2) | flags, at + 2);
  if (rows[at] !== (ResultCode.OK as number)) rows.fill(0, at + AMOUNT_AT, at + AMOUNT_AT + 16);
}

function combineResults(crossTransfers: readonly CrossTransferState[], results: readonly FinalResult[]): RunResults {
  return {
    starts: crossTransfers.map(({ start }) => start),
    outcomes: Buffer.concat(results.map(({ outcome }) => outcome)),
    index: Math.max(...results.map(({ index }) => index)),
    others: results.flatMap(({ others }) => others),
  };
}

function finalResultsOf(
  crossTransfers: readonly CrossTransferView[],
  decided: readonly AppliedRecord[],
  settled: readonly (GroupPosition | undefined)[] = [],
): FinalResults {
  const resultAt = (crossTransfer: CrossTransferView, i: number): FinalResult => {
    const { outcome, index } = decided[i] as AppliedRecord;
    return { outcome: finalOutcomeOf(crossTransfer, outcome), index, others: [settled[i] ?? []].flat() };
  };
  return combineResults(crossTransfers, crossTransfers.map(resultAt));
}

/**
 * Rewrites the outcomes of a transaction so that they are all-or-nothing: the first failed transfer keeps its result,
 * and the others get LINKED_TRANSFER_FAILED. A transfer that was already executed outside this transaction also makes
 * the transaction fail.
 */
export function linkOutcomes(rows: Buffer): void {
  const results: { readonly at: number; readonly result: number; readonly isReplay: boolean }[] = [];
  for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) {
    const isReplay = (rows.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0;
    results.push({ at, result: rows.readUInt8(at), isReplay });
  }
  const { OK, LINKED_TRANSFER_FAILED, TRANSFER_UNDER_WAY, EXISTS, EXISTS_WITH_DIFFERENT_TRANSFERS } = ResultCode;
  const allSucceeded = results.every(({ result }) => result === (OK as number));
  if (allSucceeded || results.some(({ result }) => result === (TRANSFER_UNDER_WAY as number))) return;
  // EXISTS_WITH_DIFFERENT_TRANSFERS applies to the whole transaction, not to one transfer.
  const isOtherTransaction = results.some(({ result }) => result === (EXISTS_WITH_DIFFERENT_TRANSFERS as number));
  const isRetry = results.every(({ isReplay }) => isReplay);
  const cause = results.find(
    ({ result, isReplay }) => result !== (LINKED_TRANSFER_FAILED as number) && (result !== (OK as number) || isReplay),
  );
  for (const { at, result } of results) {
    const ownResult = result === (OK as number) ? EXISTS : result;
    const linkedResult = at === cause?.at ? ownResult : LINKED_TRANSFER_FAILED;
    rows.writeUInt8(isOtherTransaction ? EXISTS_WITH_DIFFERENT_TRANSFERS : linkedResult, at);
    if (!isRetry)
      rows.writeUInt16LE(rows.readUInt16LE(at + 2) & ~(OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE), at + 2);
    rows.fill(0, at + AMOUNT_AT, at + AMOUNT_AT + 16);
  }
}
