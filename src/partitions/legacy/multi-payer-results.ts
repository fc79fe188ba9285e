/** Interprets the responses of the payers' partitions to a multi-payer transaction. */
import { decodeOutcomeRow, OutcomeFlag } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type ProposalFields } from '../../ledger/legacy/proposal-table';
import { resultsAfter } from './reservations';
import { type Failure } from './step-sequence';

/** The outcome of a `start` record, whether or not it started the transfer. */
interface StartOutcome {
  readonly outcome: Buffer;
}

const { EXISTS, EXISTS_WITH_DIFFERENT_LABELS, EXISTS_WITH_DIFFERENT_TRANSFERS, LINKED_TRANSFER_FAILED, OK } =
  ResultCode;
const { PARTITION_UNAVAILABLE, PENDING_TRANSFER_NOT_FOUND, TRANSFER_UNDER_WAY } = ResultCode;

/**
 * Determines the result to submit as each transfer's decision. A decision that is already in the log takes precedence.
 * @param begun the outcome of each transfer's start; undefined if the start was not attempted or the payer's partition
 * has not responded
 * @param refusal set if a payee refused a transfer after all earlier transfers had started
 * @param proposals the fields with which each transfer was proposed
 */
export function resultsOf(
  begun: readonly (StartOutcome | undefined)[],
  refusal: Failure | undefined,
  proposals: readonly ProposalFields[],
): readonly ResultCode[] {
  const [{ isOrdered = false, isRetry = false } = {}] = proposals;
  // The transaction was already executed, so there is nothing to decide. A caller that sees this placeholder result
  // has to retry.
  if (begun.every(isReplay)) return begun.map(() => PARTITION_UNAVAILABLE);
  const results = begun.map((record, i) => resultOf(record, proposals[i]));
  // EXISTS_WITH_DIFFERENT_TRANSFERS applies to the whole transaction, not to one transfer.
  if (results.includes(EXISTS_WITH_DIFFERENT_TRANSFERS)) return results.map(() => EXISTS_WITH_DIFFERENT_TRANSFERS);
  if (isRetry && results.includes(EXISTS_WITH_DIFFERENT_LABELS)) return results.map(() => EXISTS_WITH_DIFFERENT_LABELS);
  if (refusal || results.every((result) => result === OK)) return resultsAfter(refusal, results.length);
  // While a partition is unreachable, it is unknown whether the whole transaction was executed before, so an EXISTS
  // result is not reported as the cause of the failure.
  const hasUnreachablePartition = results.includes(PARTITION_UNAVAILABLE);
  const isCause = (result: ResultCode): boolean =>
    result !== OK && result !== LINKED_TRANSFER_FAILED && !(hasUnreachablePartition && result === EXISTS);
  // A retried transaction fails for the same reason as the first time.
  const earlierRefusalIndex = begun.findIndex((record) => failedEarlierAttempt(record, isOrdered));
  const at = earlierRefusalIndex >= 0 ? earlierRefusalIndex : results.findIndex(isCause);
  // If no transfer caused the failure, another leader has cancelled the transfers.
  return resultsAfter({ at: Math.max(at, 0), result: results[at] ?? PARTITION_UNAVAILABLE }, results.length);
}

/** Returns OK if the payer's partition holds the amount, and otherwise the reason why the transaction fails. */
function resultOf(record: StartOutcome | undefined, proposal: ProposalFields | undefined): ResultCode {
  // PENDING_TRANSFER_NOT_FOUND means that another leader has finished the transfer, unless the transfer really refers
  // to a missing hold.
  const isFinished =
    hasResult(record, PENDING_TRANSFER_NOT_FOUND) && proposal?.payeeRefusal !== PENDING_TRANSFER_NOT_FOUND;
  if (record === undefined || isFinished) return PARTITION_UNAVAILABLE;
  if (isOpen(record)) return OK;
  return hasResult(record, OK) ? EXISTS : decodeOutcomeRow(record.outcome).result;
}

export function hasResult(record: StartOutcome | undefined, result: ResultCode): boolean {
  return record?.outcome.readUInt8(0) === (result as number);
}

/** Whether the transfer has started as part of this transaction. */
export function isOpen(record: StartOutcome | undefined): boolean {
  return hasResult(record, TRANSFER_UNDER_WAY);
}

/** Whether the transfer was already executed. */
export function isReplay(record: StartOutcome | undefined): boolean {
  return hasResult(record, OK);
}

/** Whether the transfer itself was refused before, for a permanent reason. */
export function isRefusedBefore(record: StartOutcome | undefined): boolean {
  if (record === undefined || hasResult(record, OK) || hasResult(record, LINKED_TRANSFER_FAILED)) return false;
  return (record.outcome.readUInt16LE(2) & OutcomeFlag.REFUSED_BEFORE) !== 0;
}

/**
 * Whether the transfer made an earlier attempt at the same transaction fail. The unordered protocol of rules version 3
 * assumes this of any transfer that was refused before.
 */
export function failedEarlierAttempt(record: StartOutcome | undefined, isOrdered: boolean): boolean {
  if (record === undefined || !isRefusedBefore(record)) return false;
  return !isOrdered || (record.outcome.readUInt16LE(2) & OutcomeFlag.REFUSED_IN_TRANSACTION) !== 0;
}
