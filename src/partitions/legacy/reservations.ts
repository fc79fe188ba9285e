import {
  type AccountRef,
  type DecideCrossTransferCommand,
  type Encoded,
  type ReserveCrossTransferCommand,
} from '../../ledger/commands/commands';
import { type Condition } from '../../ledger/commands/conditions';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferView } from '../../ledger/cross-transfer-views';
import { movesMoney } from '../../ledger/tables/cross-transfer-table';
import { type TransferReference, endsHold, reservationOf } from '../cross/three-step-records';
import { checkDeferredConditions } from './condition-checks';
import { changesLocalHold } from './cross-transfer-steps';
import { type Failure, type StepSequence, submitSteps } from './step-sequence';

export type Decision = Pick<DecideCrossTransferCommand, 'result' | 'failedCondition'>;

export interface Reservation {
  /** Index of the transfer in its transaction. */
  readonly at: number;
  readonly partition: number;
  readonly record: () => Encoded<ReserveCrossTransferCommand>;
}

/** Reserves the credits of a transaction, and returns the first transfer that a payee refuses. */
export function* reserve(reservations: readonly Reservation[]): StepSequence<Failure | undefined> {
  const responses = yield* submitSteps(reservations, true);
  for (const [i, { at }] of reservations.entries()) {
    const result: ResultCode = responses[i]?.outcome.readUInt8(0) ?? ResultCode.PARTITION_UNAVAILABLE;
    if (result !== ResultCode.OK) return { at, result };
  }
  return undefined;
}

/**
 * Returns the decision on each transfer, after asking the payees' partitions if necessary.
 * @param started either a single transfer, or the started transfers of a transaction whose payers are all in one
 * partition
 */
export function* decisionsOn(
  started: readonly CrossTransferView[],
  referenceTo: (start: number) => TransferReference,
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
    (needsReservations ? yield* reserve(reservationsOf(started, referenceTo)) : undefined) ??
    (yield* checkConditionsOfStandalone(first, referenceTo(first.start)));
  return resultsAfter(failure, started.length).map((result) => ({ result, failedCondition: failure?.condition }));
}

function reservationsOf(
  started: readonly CrossTransferView[],
  referenceTo: (start: number) => TransferReference,
): readonly Reservation[] {
  return started.map((one, at) => ({
    at,
    partition: one.to,
    record: () => reservationOf(one, referenceTo(one.start)),
  }));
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
