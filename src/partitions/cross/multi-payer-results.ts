/** Interprets the responses of the payers' partitions to a multi-payer transaction. */
import { decodeOutcomeRow, OutcomeFlag } from '../../ledger/commands/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';

/** The outcome of a `start` record, whether or not it started the transfer. */
interface StartOutcome {
  readonly outcome: Buffer;
}

const { EXISTS, EXISTS_WITH_DIFFERENT_TRANSFERS, LINKED_TRANSFER_FAILED, OK } = ResultCode;
const { PARTITION_UNAVAILABLE, PENDING_TRANSFER_NOT_FOUND, TRANSFER_UNDER_WAY } = ResultCode;

/**
 * Makes the results of a transaction all-or-nothing: the transfer that caused the failure keeps its result, and the
 * others get LINKED_TRANSFER_FAILED.
 */
export function linkedResults(results: readonly ResultCode[], refusedBefore: number): readonly ResultCode[] {
  // This result applies to the whole transaction.
  if (results.includes(EXISTS_WITH_DIFFERENT_TRANSFERS)) return results.map(() => EXISTS_WITH_DIFFERENT_TRANSFERS);
  // While a partition is unreachable, it is unknown whether the whole transaction was executed before, so EXISTS is not
  // taken as the cause.
  const isUnsure = results.includes(PARTITION_UNAVAILABLE);
  const isCause = (result: ResultCode): boolean =>
    result !== OK && result !== LINKED_TRANSFER_FAILED && !(isUnsure && result === EXISTS);
  // A retried transaction fails for the same reason as the first time.
  const cause = refusedBefore >= 0 ? refusedBefore : results.findIndex(isCause);
  return cause < 0 ? results : results.map((result, i) => (i === cause ? result : LINKED_TRANSFER_FAILED));
}

/** Returns OK if the payer's partition holds the amount, and otherwise the reason why the transaction fails. */
export function resultOf(record: StartOutcome | undefined): ResultCode {
  if (record === undefined || hasResult(record, PENDING_TRANSFER_NOT_FOUND)) return PARTITION_UNAVAILABLE;
  if (isOpen(record)) return OK;
  return hasResult(record, OK) ? EXISTS : decodeOutcomeRow(record.outcome).result;
}

export function hasResult({ outcome }: StartOutcome, result: ResultCode): boolean {
  return outcome.readUInt8(0) === (result as number);
}

/** Whether the transfer has started as part of this transaction. */
export function isOpen(record: StartOutcome): boolean {
  return hasResult(record, TRANSFER_UNDER_WAY);
}

/** Whether the transfer was already executed. */
export function isReplay(record: StartOutcome | undefined): boolean {
  return record !== undefined && hasResult(record, OK);
}

/** Whether the transfer itself was refused before, for a permanent reason. */
export function isRefusedBefore(record: StartOutcome | undefined): boolean {
  if (record === undefined || hasResult(record, OK) || hasResult(record, LINKED_TRANSFER_FAILED)) return false;
  return (record.outcome.readUInt16LE(2) & OutcomeFlag.REFUSED_BEFORE) !== 0;
}
