import {
  type CrossTransferRequest,
  type Encoded,
  type StartCrossTransferCommand,
} from '../../ledger/commands/commands';
import { decodeOutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';

import { type CrossTransferView } from '../../ledger/cross-transfer-views';
import { kindOf, type MultiPayerInfo, usesExistingHold } from '../../ledger/tables/cross-transfer-table';
import { mapKeyOf } from '../../ledger/commands/identifiers';
import { type ProposalFields } from '../../ledger/legacy/proposal-table';
import { type TransferReference, reservationOf } from '../cross/three-step-records';
import { checkDeferredConditions } from './condition-checks';
import { type AppliedRecord } from '../cross/cross-transfer-batcher';
import { hasResult, isOpen } from './multi-payer-results';
import { nameOf, type Reservation, reserve } from './reservations';
import { changesHold, startedKindOf, TransactionProgress } from './transaction-progress';
import { type Failure, type Step, type StepSequence, submitSteps } from './step-sequence';

/** A transfer of a multi-payer transaction, as the deciding partition stores it. */
export interface Proposal extends CrossTransferView {
  readonly transfer: CrossTransferRequest;
  readonly multiPayer: MultiPayerInfo;
  readonly proposal: ProposalFields;
}

/** The part of the deciding partition's state that the driver of a multi-payer transaction needs. */
export interface Coordinator {
  readonly partition: number;
  /** Returns the start offset of the oldest transfer that this partition has not finished. */
  readonly oldest: (start: number) => number;
  /** Returns the code of the ledger with this number. A ledger has the same number in all partitions. */
  readonly ledgerCode: (number: number) => string;
}

type Start = Encoded<StartCrossTransferCommand>;

/**
 * Starts and reserves the transfers of a multi-payer transaction with the same results as if one partition checked them
 * in order. The work is done in rounds, and most transactions need only one round:
 *
 * - A round ends before a transfer that depends on an earlier transfer of that round: either the earlier transfer pays
 *   this transfer's payer, or both involve the same referenced transfer. In the next round, the dependent transfer's
 *   record can then include the amounts from the earlier transfers; see TransactionProgress.
 * - A round also ends before an adjustment of a hold within one partition. Its `start` step checks the payee too, so the
 *   earlier credits must have been reserved by then.
 * - Only the first transfer of a round may be refused, because all transfers before it have succeeded. The round's
 *   other transfers are tentative. If a tentative transfer does not start, nothing is stored, and the next round begins
 *   with that transfer.
 *
 * Under rules version 3, there is one round, in which nothing is tentative.
 */
export class MultiPayerPreparation {
  /**
   * For each transfer, the final response of its payer's partition to the `start` step. Undefined until the response
   * arrives.
   */
  readonly begun: (AppliedRecord | undefined)[];
  private readonly isOrdered: boolean;
  private readonly progress = new TransactionProgress();

  constructor(
    private readonly proposals: readonly Proposal[],
    private readonly coordinator: Coordinator,
  ) {
    this.begun = proposals.map(() => undefined);
    this.isOrdered = proposals.every(({ proposal }) => proposal.isOrdered);
  }

  /**
   * Starts and reserves transfers until all are reserved or one has failed. Returns a payee's refusal or a failed
   * deferred condition, if there is one.
   */
  *run(): StepSequence<Failure | undefined> {
    const { begun, proposals } = this;
    for (let first = 0; first < proposals.length;) {
      const end = this.isOrdered ? this.endOfRound(first) : proposals.length;
      const haveResponded = yield* this.start(this.roundOf(first, end), true);
      let firstNotOpenAt = first;
      while (firstNotOpenAt < end && isOpen(begun[firstNotOpenAt])) firstNotOpenAt++;
      if (!haveResponded || (!this.isOrdered && firstNotOpenAt < end)) return undefined;
      const roundReservations = proposals
        .slice(first, firstNotOpenAt)
        .flatMap((_, i) => this.reservationAt(first + i) ?? []);
      const failure = yield* reserve(roundReservations);
      if (failure || (firstNotOpenAt < end && (firstNotOpenAt === first || begun[firstNotOpenAt]))) return failure;
      first = firstNotOpenAt;
    }
    return yield* this.checkConditions();
  }

  private checkConditions(): StepSequence<Failure | undefined> {
    return checkDeferredConditions({
      transfers: this.proposals.map(({ transfer }) => transfer),
      transaction: this.proposals[0]?.multiPayer.id ?? '',
      from: 0,
      start: 0,
      changeFor: (condition) => this.progress.changeFor(condition),
    });
  }

  /**
   * Gets a final response for every transfer. Transfers that have not started yet are cancelled, so that a delayed
   * record cannot start them later. Returns false if a partition has not responded.
   */
  *cancelOthers(mayTimeOut: boolean): StepSequence<boolean> {
    const unstartedIndexes = [...this.begun.keys()].filter((at) => this.begun[at] === undefined);
    return yield* this.start(new Map(unstartedIndexes.map((at) => [at, { isCancelled: this.isOrdered }])), mayTimeOut);
  }

  private endOfRound(first: number): number {
    const [payees, ids] = [new Set<string>(), new Set<string>()];
    for (let at = first; at < this.proposals.length; at++) {
      const proposal = this.proposals[at] as Proposal;
      const { transfer } = proposal;
      if (at > first && adjustsLocalHold(proposal)) return at;
      const referencedIdKey = transfer.kind === 'refer' ? mapKeyOf(transfer.to) : undefined;
      if (payees.has(nameOf(transfer.debit)) || (referencedIdKey !== undefined && ids.has(referencedIdKey))) return at;
      payees.add(nameOf(transfer.credit));
      ids.add(mapKeyOf(transfer.id));
      if (referencedIdKey === undefined || !changesHold(transfer)) continue;
      // The released amount returns to the payer, so the payer also counts as receiving money.
      payees.add(nameOf(transfer.debit));
      ids.add(referencedIdKey);
    }
    return this.proposals.length;
  }

  /** Returns the transfers to start in one round, keyed by index, with the `start` fields that enforce their order. */
  private roundOf(first: number, end: number): ReadonlyMap<number, Partial<Start>> {
    const round = new Map<number, Partial<Start>>();
    /** Maps each payer's partition to the most recent proposal for that partition. */
    const previousStartByPartition = new Map<number, number>();
    for (let at = first; at < end; at++) {
      const member = this.proposals[at] as Proposal;
      const { multiPayer, start, transfer, proposal } = member;
      const isRefused = proposal.isLocal === true && proposal.payeeRefusal !== undefined;
      const orderingFields = {
        ...(!isRefused && this.progress.startFieldsOf(transfer)),
        ...(adjustsLocalHold(member) && { payeeAllowance: this.progress.payeeAllowanceOf(transfer) }),
        isTentative: at > first,
        follows: previousStartByPartition.get(multiPayer.from),
      };
      if (this.begun[at] === undefined) round.set(at, this.isOrdered ? orderingFields : {});
      previousStartByPartition.set(multiPayer.from, start);
    }
    return round;
  }

  private *start(round: ReadonlyMap<number, Partial<Start>>, mayTimeOut: boolean): StepSequence<boolean> {
    const steps = Array.from(round, ([at, fields]) => this.startOf(this.proposals[at] as Proposal, fields));
    const responses = yield* submitSteps(steps, mayTimeOut);
    [...round.keys()].forEach((at, i) => {
      if (!hasResult(responses[i], ResultCode.RECORD_UNUSED)) this.begun[at] = responses[i];
    });
    return !responses.includes(undefined);
  }

  private startOf(proposal: Proposal, fields: Partial<Start>): Step {
    const { multiPayer, start, subject, to, encoded, holdStart } = proposal;
    const { payeeRefusal, payeeLedger, isLocal, isRetry, isComputed } = proposal.proposal;
    const { oldest, partition } = this.coordinator;
    const { digest, from } = multiPayer;
    const record = (): Start => ({
      kind: 'start_crossing',
      transfer: encoded,
      from,
      to,
      reversed: holdStart,
      payeeRefusal,
      payeeLedger,
      isLocal,
      isRetry,
      isComputed,
      multiPayer: { digest, proposal: { partition, start, oldest: oldest(start), subject } },
      ...fields,
    });
    return { partition: from, record };
  }

  /**
   * Builds the reservation for the transfer at this index. Call this once for each transfer, in order. A change to a
   * hold needs no reservation, unless it increases a hold that has crossed partitions.
   */
  private reservationAt(at: number): Reservation | undefined {
    const [proposal, begun] = [this.proposals[at] as Proposal, this.begun[at] as AppliedRecord];
    const allowance = this.isOrdered ? this.progress.payeeAllowanceOf(proposal.transfer) : undefined;
    this.progress.add(proposal.transfer, begun.outcome);
    if (adjustsLocalHold(proposal) || usesExistingHold(startedKindOf(proposal.transfer, begun.outcome)))
      return undefined;
    const { amount, ledgerNumber, scale } = decodeOutcomeRow(begun.outcome);
    const startedTransfer = { ...proposal, ledger: this.coordinator.ledgerCode(ledgerNumber), scale, amount };
    const record = { allowance, ...reservationOf(startedTransfer, referenceTo(proposal, begun)) };
    return { at, partition: proposal.to, record: () => record };
  }
}

function adjustsLocalHold({ transfer, proposal }: Proposal): boolean {
  return proposal.isLocal === true && kindOf(transfer) === 'adjust';
}

/**
 * Identifies the transfer in the payee's partition. `oldest` is 0, because only the payer's partition knows which of
 * its transfers are finished.
 */
export function referenceTo({ multiPayer }: Proposal, begun: AppliedRecord): TransferReference {
  return { from: multiPayer.from, start: decodeOutcomeRow(begun.outcome).offset, oldest: 0 };
}
