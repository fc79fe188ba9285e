import {
  type CrossTransferRequest,
  type Encoded,
  type StartCrossTransferCommand,
} from '../../ledger/commands/commands';
import { decodeOutcomeRow } from '../../ledger/commands/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/commands/transfer-fields';
import { type CrossTransferView } from '../../ledger/cross-transfer-views';
import { type MultiPayerInfo } from '../../ledger/tables/cross-transfer-table';
import { type AppliedRecord } from './cross-transfer-batcher';
import { reservationOf, type TransferReference } from './cross-transfer-steps';
import { hasResult, isOpen } from './multi-payer-results';
import { type Failure, nameOf, type Reservation, Reservations } from './reservations';
import { type Step, type StepSequence, submitSteps } from './step-sequence';

/** A transfer of a multi-payer transaction, as the deciding partition stores it. */
export interface Proposal extends CrossTransferView {
  readonly transfer: CrossTransferRequest;
  readonly multiPayer: MultiPayerInfo;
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
 * in order. It works in rounds, and most transactions need only one:
 *
 * - A round ends before a transfer whose payer is paid in that round. A later round can then allow it to spend what is
 *   reserved for it.
 * - Only the first transfer of a round may be refused, because all earlier ones have succeeded. The others are tentative.
 *   If one of them does not start, nothing is stored, and the next round begins with it.
 *
 * Under rules version 3, there is one round, in which nothing is tentative.
 */
export class MultiPayerPreparation {
  /** For each transfer, the final response of its payer's partition to the `start` step. Undefined until it arrives. */
  readonly begun: (AppliedRecord | undefined)[];
  private readonly isOrdered: boolean;
  private readonly reservations: Reservations;
  /** The net amount that each account receives from the transfers reserved so far. Holds are not counted. */
  private readonly received = new Map<string, bigint>();
  private readonly paid = new Map<string, bigint>();

  constructor(
    private readonly proposals: readonly Proposal[],
    private readonly coordinator: Coordinator,
  ) {
    this.begun = proposals.map(() => undefined);
    this.isOrdered = proposals.every(({ isOrdered }) => isOrdered);
    this.reservations = new Reservations(
      proposals.map(({ transfer }) => transfer),
      this.isOrdered,
    );
  }

  /**
   * Starts and reserves transfers until all are reserved or one has failed. Returns a payee's refusal, if there is one.
   */
  *run(): StepSequence<Failure | undefined> {
    const { begun, proposals } = this;
    for (let first = 0; first < proposals.length;) {
      const end = this.isOrdered ? this.endOfRound(first) : proposals.length;
      const haveResponded = yield* this.start(this.roundOf(first, end), true);
      let next = first;
      while (next < end && isOpen(begun[next])) next++;
      if (!haveResponded || (!this.isOrdered && next < end)) return undefined;
      const reserved = proposals.slice(first, next).map((_, i) => this.reservationAt(first + i));
      const failure = yield* this.reservations.reserve(reserved);
      if (failure || (next < end && (next === first || begun[next]))) return failure;
      first = next;
    }
    return yield* this.reservations.openPayees();
  }

  /**
   * Gets a final response for every transfer. Those that have not started yet are cancelled, so that a delayed record
   * cannot start them. Returns false if a partition has not responded.
   */
  *cancelOthers(mayTimeOut: boolean): StepSequence<boolean> {
    const missing = [...this.begun.keys()].filter((at) => this.begun[at] === undefined);
    return yield* this.start(new Map(missing.map((at) => [at, { isCancelled: this.isOrdered }])), mayTimeOut);
  }

  private endOfRound(first: number): number {
    const payees = new Set<string>();
    for (let at = first; at < this.proposals.length; at++) {
      const { debit, credit } = (this.proposals[at] as Proposal).transfer;
      if (payees.has(nameOf(debit))) return at;
      payees.add(nameOf(credit));
    }
    return this.proposals.length;
  }

  /** Returns the transfers to start in one round, keyed by index, with the `start` fields that enforce their order. */
  private roundOf(first: number, end: number): ReadonlyMap<number, Partial<Start>> {
    const round = new Map<number, Partial<Start>>();
    /** Maps each payer's partition to the most recent proposal for that partition. */
    const previous = new Map<number, number>();
    for (let at = first; at < end; at++) {
      const { multiPayer, start, transfer } = this.proposals[at] as Proposal;
      const allowance = this.received.get(nameOf(transfer.debit));
      const order = { allowance, isTentative: at > first, follows: previous.get(multiPayer.from) };
      if (this.begun[at] === undefined) round.set(at, this.isOrdered ? order : {});
      previous.set(multiPayer.from, start);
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
    const { multiPayer, start, subject, to, encoded, holdStart, payeeRefusal } = proposal;
    const { oldest, partition } = this.coordinator;
    const { digest, from } = multiPayer;
    const record = (): Start => ({
      kind: 'start_crossing',
      transfer: encoded,
      from,
      to,
      reversed: holdStart,
      payeeRefusal,
      multiPayer: { digest, proposal: { partition, start, oldest: oldest(start), subject } },
      ...fields,
    });
    return { partition: from, record };
  }

  /** Builds the reservation for the transfer at this index. It must be called once for each transfer, in order. */
  private reservationAt(at: number): Reservation {
    const { paid, received } = this;
    const [proposal, begun] = [this.proposals[at] as Proposal, this.begun[at] as AppliedRecord];
    const { amount, ledgerNumber, scale } = decodeOutcomeRow(begun.outcome);
    const [payer, payee] = [nameOf(proposal.transfer.debit), nameOf(proposal.transfer.credit)];
    const started = { ...proposal, ledger: this.coordinator.ledgerCode(ledgerNumber), scale, amount };
    const allowance = this.isOrdered ? paid.get(payee) : undefined;
    const record = { allowance, ...reservationOf(started, referenceTo(proposal, begun)) };
    if (!isHold(proposal)) {
      paid.set(payer, (paid.get(payer) ?? 0n) + amount);
      received.set(payee, (received.get(payee) ?? 0n) + amount);
    }
    return { at, partition: proposal.to, record: () => record };
  }
}

export function isHold({ transfer }: Proposal): boolean {
  return transfer.kind === 'transfer' && (transfer.flags & TransferFlag.PENDING) !== 0;
}

/**
 * Identifies the transfer in the payee's partition. `oldest` is 0, because only the payer's partition knows which of
 * its transfers are finished.
 */
export function referenceTo({ multiPayer }: Proposal, begun: AppliedRecord): TransferReference {
  return { from: multiPayer.from, start: decodeOutcomeRow(begun.outcome).offset, oldest: 0 };
}
