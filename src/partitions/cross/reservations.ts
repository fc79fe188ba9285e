import {
  type AccountRef,
  type CrossTransferRequest,
  type DecideCrossTransferCommand,
  type Encoded,
  type ReserveCrossTransferCommand,
} from '../../ledger/commands/commands';
import { type Condition } from '../../ledger/commands/conditions';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferView } from '../../ledger/cross-transfer-views';
import { movesMoney } from '../../ledger/tables/cross-transfer-table';
import { checkDeferredConditions } from './condition-checks';
import { changesLocalHold, endsHold, reservationOf, type TransferReference } from './cross-transfer-steps';
import { type Failure, type Step, type StepSequence, submitSteps } from './step-sequence';

export type Decision = Pick<DecideCrossTransferCommand, 'result' | 'failedCondition'>;

export interface Reservation {
  /** Index of the transfer in its transaction. */
  readonly at: number;
  readonly partition: number;
  readonly record: () => Encoded<ReserveCrossTransferCommand>;
}

/**
 * Reserves the credits of a transaction. If the transaction would open a payee's account, that account is at first only
 * checked. The account is opened once everything else has succeeded, so that a refused transaction creates no account.
 */
export class Reservations {
  private readonly deferredReservations: Reservation[] = [];
  /** Maps each account name to the index of the last transfer that uses the account. */
  private readonly lastUses = new Map<string, number>();

  /**
   * Prepares the reservations of one transaction.
   * @param mayDefer false under rules version 3, which has no tentative steps
   */
  constructor(
    private readonly transfers: readonly (CrossTransferRequest | undefined)[],
    private readonly mayDefer: boolean,
  ) {
    transfers.forEach((transfer, at) => {
      if (transfer) this.lastUses.set(nameOf(transfer.debit), at).set(nameOf(transfer.credit), at);
    });
  }

  /** Makes the reservations, and returns the first transfer that a payee refuses. */
  *reserve(reservations: readonly Reservation[]): StepSequence<Failure | undefined> {
    const results = yield* resultsOf(reservations.map((reservation) => this.firstAttemptOf(reservation)));
    this.deferredReservations.push(...reservations.filter((_, i) => results[i] === ResultCode.RECORD_UNUSED));
    return firstFailureOf(reservations, results);
  }

  /**
   * Makes the deferred reservations. These reservations fail only if another call has opened a payee's account in the
   * meantime.
   */
  *openPayees(): StepSequence<Failure | undefined> {
    return firstFailureOf(this.deferredReservations, yield* resultsOf(this.deferredReservations));
  }

  /**
   * Makes a reservation tentative if the reservation might open the payee's account. Only a transfer that names its
   * ledger can open an account. The reservation is not tentative if a later transfer uses the account, because the
   * later transfer needs the account to be open.
   */
  private firstAttemptOf(reservation: Reservation): Step {
    const { at, partition, record } = reservation;
    const transfer = this.transfers[at];
    const mayOpen = transfer?.kind === 'transfer' && transfer.ledger !== '';
    if (!this.mayDefer || !mayOpen || this.lastUses.get(nameOf(transfer.credit)) !== at) return reservation;
    return { partition, record: () => ({ ...record(), isTentative: true }) };
  }
}

/**
 * Returns the decision on each transfer, after asking the payees' partitions if necessary.
 * @param started either a single transfer, or the started transfers of a transaction whose payers are all in one
 * partition
 */
export function* decisionsOn(
  started: readonly CrossTransferView[],
  referenceTo: (start: number) => TransferReference,
  mayDefer: boolean,
): StepSequence<readonly Decision[]> {
  const [first] = started;
  const linkedFailureResult = ResultCode.LINKED_TRANSFER_FAILED;
  if (first === undefined) return [];
  if (first.decision !== undefined)
    return started.map(({ decision }) => ({ result: decision?.result ?? linkedFailureResult }));
  // The payers' partition has refused one transfer of the transaction, so the others are not attempted.
  if (first.group !== undefined && first.group.size > started.length)
    return started.map(() => ({ result: linkedFailureResult }));
  // Ending a hold needs no reservation, because the hold already reserved the amount at the payee.
  const needsReservations = !endsHold(first) && !changesLocalHold(first);
  const failure =
    (needsReservations ? yield* reserveAll(started, referenceTo, mayDefer) : undefined) ??
    (yield* checkConditionsOfStandalone(first, referenceTo(first.start)));
  return resultsAfter(failure, started.length).map((result) => ({ result, failedCondition: failure?.condition }));
}

function* reserveAll(
  started: readonly CrossTransferView[],
  referenceTo: (start: number) => TransferReference,
  mayDefer: boolean,
): StepSequence<Failure | undefined> {
  const reservations = new Reservations(
    started.map(({ transfer }) => transfer),
    mayDefer && started.length > 1,
  );
  const all = started.map((one, at) => ({
    at,
    partition: one.to,
    record: () => reservationOf(one, referenceTo(one.start)),
  }));
  return (yield* reservations.reserve(all)) ?? (yield* reservations.openPayees());
}

/**
 * The start of a standalone transfer checks the conditions on the payer, so only a credit matters here. A transaction
 * with deferred conditions takes the steps of a multi-payer transaction instead.
 */
function checkConditionsOfStandalone(
  { transfer, kind, amount }: CrossTransferView,
  { from, start }: TransferReference,
): StepSequence<Failure | undefined> {
  const isPaid = (account: string): boolean =>
    transfer !== undefined && movesMoney(kind) && nameOf(transfer.credit) === account;
  const changeFor = ({ account }: Condition): bigint => (isPaid(account) ? amount : 0n);
  return checkDeferredConditions({ transfers: [transfer], transaction: '', from, start, changeFor });
}

/** The transfer that caused the failure keeps its result, and the others get LINKED_TRANSFER_FAILED. */
export function resultsAfter(failure: Failure | undefined, size: number): readonly ResultCode[] {
  const defaultResult = failure ? ResultCode.LINKED_TRANSFER_FAILED : ResultCode.OK;
  return Array.from({ length: size }, (_, at) => (at === failure?.at ? failure.result : defaultResult));
}

/** Returns the account's name. Cross-partition transfers always refer to both accounts by name. */
export function nameOf(account: AccountRef): string {
  return 'name' in account ? account.name : '';
}

function* resultsOf(steps: readonly Step[]): StepSequence<readonly ResultCode[]> {
  const responses = yield* submitSteps(steps, true);
  return responses.map((response) => response?.outcome.readUInt8(0) ?? ResultCode.PARTITION_UNAVAILABLE);
}

function firstFailureOf(reservations: readonly Reservation[], results: readonly ResultCode[]): Failure | undefined {
  const i = results.findIndex((result) => result !== ResultCode.OK && result !== ResultCode.RECORD_UNUSED);
  return i < 0 ? undefined : { at: (reservations[i] as Reservation).at, result: results[i] as ResultCode };
}
