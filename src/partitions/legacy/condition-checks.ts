/**
 * Checks the conditions that the payer's partition cannot check at the start of a transfer. Each account's partition
 * checks its conditions once all amounts of the request are on hold. A concurrent request that tests one of this
 * request's accounts therefore either sees those holds and waits, or was checked before this request.
 */
import { type CheckCrossTransferCommand, type CrossTransferRequest } from '../../ledger/commands/commands';
import { type Condition } from '../../ledger/commands/conditions';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type Failure, type StepSequence, submitSteps } from './step-sequence';

/** The request whose conditions are checked. */
export interface CheckedRequest extends Pick<CheckCrossTransferCommand, 'transaction' | 'from' | 'start'> {
  readonly transfers: readonly (CrossTransferRequest | undefined)[];
  /** Returns the amount that the request has yet to add to the balance that the condition tests. */
  readonly changeFor: (condition: Condition) => bigint;
}

/** Returns the transfer whose condition is not met, if there is one. Version conditions take precedence. */
export function* checkDeferredConditions(request: CheckedRequest): StepSequence<Failure | undefined> {
  const { transfers, transaction, from, start } = request;
  const checks = transfers.flatMap((transfer, at) =>
    (transfer?.conditions ?? []).flatMap(({ partition, ...condition }) =>
      partition === undefined ? [] : [{ at, partition, condition }],
    ),
  );
  const steps = checks.map(({ partition, condition }) => {
    const change = condition.test === 'version' ? 0n : request.changeFor(condition);
    const record = { kind: 'check_crossing', condition, change, transaction, from, start, to: partition } as const;
    return { partition, record: () => record };
  });
  const responses = yield* submitSteps(steps, true);
  const results = responses.map(
    (response): ResultCode => response?.outcome.readUInt8(0) ?? ResultCode.PARTITION_UNAVAILABLE,
  );
  const failed = checks.filter((_, i) => results[i] === ResultCode.CONDITION_FAILED);
  const first = failed.find(({ condition }) => condition.test === 'version') ?? failed[0];
  if (first) return { at: first.at, result: ResultCode.CONDITION_FAILED, condition: first.condition.number };
  const undecided = checks.find((_, i) => results[i] !== ResultCode.OK);
  return undecided && { at: undecided.at, result: ResultCode.PARTITION_UNAVAILABLE };
}
