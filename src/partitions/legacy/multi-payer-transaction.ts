import { type GroupPosition } from '../../group/node-port';
import { CONDITION_SHIFT, decodeOutcomeRow, OutcomeFlag } from '../../ledger/records/outcome-row';
import { burnsId, ResultCode } from '../../ledger/commands/result-codes';
import { mapKeyOf } from '../../ledger/commands/identifiers';
import { type AppliedRecord } from '../cross/cross-transfer-batcher';
import { finalOutcomeOf, assertSettled, settlementOf } from './cross-transfer-steps';
import { type Coordinator, MultiPayerPreparation, type Proposal, referenceTo } from './multi-payer-preparation';
import { failedEarlierAttempt, hasResult, isOpen, isRefusedBefore, isReplay, resultsOf } from './multi-payer-results';
import { type Step, type StepSequence, submitSteps } from './step-sequence';
import { changesHold, startedAmountOf, startedKindOf } from './transaction-progress';

/** The final result of a transfer. */
export interface FinalResult {
  readonly outcome: Buffer;
  /** Raft index of the decision. */
  readonly index: number;
  /** The log positions of the transfer's steps in other partitions. */
  readonly others: readonly GroupPosition[];
}

type Reply = (finalResults: readonly FinalResult[]) => void;

const { OK, PENDING_TRANSFER_NOT_FOUND } = ResultCode;

/**
 * Drives a multi-payer transaction through its steps (see cross-transfer.ts). Every step is idempotent, so any node can
 * repeat a step.
 */
export class MultiPayerTransaction {
  /** The index of each transfer, by its id. */
  private readonly indexByTransferId: ReadonlyMap<string, number>;
  /** The number of the deferred condition that has failed, if any. */
  private failedCondition: number | undefined;

  /**
   * Creates the driver of one transaction.
   * @param proposals all transfers of the transaction, in order
   */
  constructor(
    private readonly proposals: readonly Proposal[],
    private readonly coordinator: Coordinator,
  ) {
    this.indexByTransferId = new Map(proposals.map(({ transfer }, at) => [mapKeyOf(transfer.id), at]));
  }

  /**
   * Runs all steps of the transaction.
   * @param reply called with the final result of each transfer, as soon as the result is visible in all partitions
   * @returns false if this node could not continue
   */
  *run(reply: Reply): StepSequence<boolean> {
    const preparation = new MultiPayerPreparation(this.proposals, this.coordinator);
    const refusal = yield* preparation.run();
    const { begun } = preparation;
    this.failedCondition = refusal?.condition;
    // If a transfer has already ended, collect a response for every other transfer too. Together, the responses show
    // whether the whole transaction was executed before.
    if (begun.some((record) => record && !isOpen(record))) yield* preparation.cancelOthers(true);
    const fields = this.proposals.map(({ proposal }) => proposal);
    const isOrdered = fields.every((one) => one.isOrdered);
    const decided = yield* this.decide(resultsOf(begun, refusal, fields), begun, isOrdered);
    if (decided === undefined) return false;
    const posts = decided.every((record) => hasResult(record, OK));
    const isRetry = begun.some((record) => failedEarlierAttempt(record, isOrdered));
    const flags = isRetry ? OutcomeFlag.REPLAYED | OutcomeFlag.REFUSED_BEFORE : 0;
    const refusals =
      posts || begun.every(isReplay)
        ? undefined
        : decided.map((record, i) => this.refusalOf(i, record, begun[i], flags));
    // If a partition is down, the refusal is reported before the cleanup, because the cleanup has to wait for that
    // partition. Any other refusal is reported after the cleanup, so that a retry is decided anew instead of joining
    // this attempt.
    const repliesBeforeCleanup = decided.some((record) => hasResult(record, ResultCode.PARTITION_UNAVAILABLE));
    if (refusals && repliesBeforeCleanup) reply(refusals);
    // A partition that timed out may have started its transfer, or may still do so. Wait for that partition's response,
    // so that the transfer can be ended.
    if (!(yield* preparation.cancelOthers(false)) || !begun.every(hasResponded)) return false;
    if (begun.every(isReplay))
      reply(begun.map((record, i) => this.payerResultOf(i, record, record, 0, OutcomeFlag.REPLAYED)));
    else if (!(yield* this.settle(begun, decided, posts, reply))) return false;
    if (!(yield* this.finish(begun))) return false;
    if (refusals && !repliesBeforeCleanup) reply(refusals);
    return true;
  }

  /**
   * Returns the outcomes of the first decision in the log, or undefined if this node can no longer learn those
   * outcomes.
   */
  private *decide(
    results: readonly ResultCode[],
    begun: readonly (AppliedRecord | undefined)[],
    isOrdered: boolean,
  ): StepSequence<readonly AppliedRecord[] | undefined> {
    const steps = this.proposals.map(({ start }, i): Step => {
      const result = results[i] as ResultCode;
      // If the transaction fails because one of its transfers was already refused outside this transaction, the
      // transaction's id stays unused. A ledger with one partition behaves in the same way.
      const wasRefusedOutside = isRefusedBefore(begun[i]) && !failedEarlierAttempt(begun[i], isOrdered);
      const keepsIdFree = isOrdered && burnsId(result) && wasRefusedOutside;
      const failedCondition = this.failedCondition ?? (begun[i] && decodeOutcomeRow(begun[i].outcome).condition);
      const record = () => ({ kind: 'decide_crossing', start, result, keepsIdFree, failedCondition }) as const;
      return { partition: this.coordinator.partition, record };
    });
    const decided = yield* submitSteps(steps, false);
    // All proposals of a transaction finish together. So if only one proposal has the "already finished" result code,
    // that code is really the refusal of a post or void.
    return decided.every(hasResponded) && !decided.every(isAlreadyFinished) ? decided : undefined;
  }

  /**
   * Applies the decision. Each partition gets all its steps in one chunk, so that no other write runs between the
   * steps. The steps are in the order of the transfers, so that an account receives money before passing that money on.
   * Returns false if this node could not continue.
   */
  private *settle(
    begun: readonly AppliedRecord[],
    decided: readonly AppliedRecord[],
    posts: boolean,
    reply: Reply,
  ): StepSequence<boolean> {
    const openProposals = this.proposals.flatMap((proposal, at) => {
      const record = begun[at] as AppliedRecord;
      if (!isOpen(record)) return [];
      return [
        { at, record, reference: referenceTo(proposal, record), settlement: this.settlementAt(at, begun, posts) },
      ];
    });
    const steps = openProposals.flatMap(({ at, reference, settlement }): Step[] => {
      const result = decodeOutcomeRow((decided[at] as AppliedRecord).outcome).result;
      const usesOrderedRules = this.proposals[at]?.proposal.isOrdered;
      return [
        {
          partition: reference.from,
          record: () => ({
            kind: 'decide_crossing',
            start: reference.start,
            result,
            failedCondition: this.failedCondition,
            namesTransaction: usesOrderedRules,
            countsOnce: usesOrderedRules,
          }),
        },
        ...(settlement ? [settlement] : []),
      ];
    });
    const responses = yield* submitSteps(steps, false);
    if (!responses.every(hasResponded)) return false;
    let nextResponseIndex = 0;
    const finalResults = openProposals.map(({ at, record, reference, settlement }) => {
      const payerRecord = responses[nextResponseIndex++] as AppliedRecord;
      const flags = record.outcome.readUInt16LE(2) & OutcomeFlag.OPENED_DEBIT;
      const finalResult = this.payerResultOf(at, record, payerRecord, decided[at]?.index ?? 0, flags);
      if (settlement === undefined) return finalResult;
      const [to, payee] = [settlement.partition, responses[nextResponseIndex++] as AppliedRecord];
      assertSettled(payee, { ...reference, to, posts });
      return { ...finalResult, others: [...finalResult.others, { group: to, index: payee.index }] };
    });
    // If another node has already finished some transfers, their outcomes are gone. The caller then gets the result by
    // retrying.
    if (posts && openProposals.length === begun.length && !responses.some(isAlreadyFinished)) reply(finalResults);
    return true;
  }

  /**
   * Returns the settlement step for the payee's partition. A change to a hold needs no such step if the hold is within
   * one partition, or if the change is cancelled and has reserved nothing.
   */
  private settlementAt(at: number, begun: readonly AppliedRecord[], posts: boolean): Step | undefined {
    const [proposal, started] = [this.proposals[at] as Proposal, begun[at] as AppliedRecord];
    const { transfer, to } = proposal;
    if (proposal.proposal.isLocal === true) return undefined;
    const holdId = transfer.kind === 'refer' && changesHold(transfer) ? mapKeyOf(transfer.to) : undefined;
    const ownHoldRecord = holdId === undefined ? undefined : begun[this.indexByTransferId.get(holdId) ?? -1];
    const holdStart = ownHoldRecord ? decodeOutcomeRow(ownHoldRecord.outcome).offset : proposal.holdStart;
    const amount = startedAmountOf(transfer, started.outcome);
    const record = settlementOf(
      { ...proposal, kind: startedKindOf(transfer, started.outcome), holdStart, amount },
      referenceTo(proposal, started),
      posts,
      proposal.proposal.isOrdered,
    );
    return record && { partition: to, record: () => record };
  }

  /**
   * Removes the open transfers, first in the payers' partitions and then in the deciding partition. In the opposite
   * order, a crash could leave transfers open in a payer's partition with no driver to find them.
   */
  private *finish(begun: readonly AppliedRecord[]): StepSequence<boolean> {
    const finishStepFor = (partition: number, starts: readonly number[]): Step => ({
      partition,
      record: () => ({ kind: 'finish_crossings', starts }),
    });
    const payerSteps = this.proposals.flatMap((proposal, at) => {
      const record = begun[at] as AppliedRecord;
      return isOpen(record) ? finishStepFor(proposal.multiPayer.from, [referenceTo(proposal, record).start]) : [];
    });
    if ((yield* submitSteps(payerSteps, false)).includes(undefined)) return false;
    const starts = this.proposals.map(({ start }) => start);
    return !(yield* submitSteps([finishStepFor(this.coordinator.partition, starts)], false)).includes(undefined);
  }

  /**
   * Builds the final result of one transfer from the responses of its payer's partition.
   * @param index Raft index of the transaction's decision
   */
  private payerResultOf(
    at: number,
    begun: AppliedRecord,
    decided: AppliedRecord,
    index: number,
    flags: number,
  ): FinalResult {
    const proposal = this.proposals[at] as Proposal;
    const kind = startedKindOf(proposal.transfer, begun.outcome);
    const outcome = finalOutcomeOf({ kind, amount: decodeOutcomeRow(begun.outcome).amount }, decided.outcome);
    outcome.writeUInt16LE(outcome.readUInt16LE(2) | flags, 2);
    return { outcome, index, others: [{ group: proposal.multiPayer.from, index: decided.index }] };
  }

  private refusalOf(at: number, decided: AppliedRecord, begun: AppliedRecord | undefined, flags: number): FinalResult {
    const outcome = finalOutcomeOf(this.proposals[at] as Proposal, decided.outcome);
    outcome.writeUInt16LE(outcome.readUInt16LE(2) | flags, 2);
    if (begun) outcome.writeUInt16LE(begun.outcome.readUInt16LE(CONDITION_AT), CONDITION_AT);
    if (this.failedCondition !== undefined && hasResult(decided, ResultCode.CONDITION_FAILED))
      outcome.writeUInt16LE(this.failedCondition << CONDITION_SHIFT, CONDITION_AT);
    return { outcome, index: decided.index, others: [] };
  }
}

/** Position, in bytes, of the outcome row field that says which condition failed. */
const CONDITION_AT = 22;

function hasResponded(record: AppliedRecord | undefined): record is AppliedRecord {
  return record !== undefined;
}

function isAlreadyFinished(record: AppliedRecord): boolean {
  return hasResult(record, PENDING_TRANSFER_NOT_FOUND);
}
