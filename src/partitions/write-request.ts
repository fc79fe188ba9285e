import { type Command } from '../ledger/commands/commands';
import { ResultCode, resultCodeByName, resultInfo } from '../ledger/commands/result-codes';
import { type OutcomeRow } from '../ledger/records/outcome-row';
import { type Outcome } from './ledger';
import { type LedgerRequest, requestsOf } from './requests';

export const NOT_WRITTEN_OUTCOME = resultInfo(ResultCode.PARTITION_UNAVAILABLE);

/** A request on its way through the write path. Each step takes a list of them, and updates their outcomes. */
export class WriteRequest implements LedgerRequest {
  /** The commands to write. They differ from the given ones if an earlier attempt is stored with other derived ids. */
  commands: readonly Command[];
  /** The latest outcome of each command. */
  outcomes: readonly Outcome[];

  constructor(
    readonly first: number,
    readonly given: readonly Command[],
  ) {
    this.commands = given;
    this.outcomes = given.map(() => NOT_WRITTEN_OUTCOME);
  }

  /** Groups the commands of a call. `outcomes` are those of an attempt that did not need them grouped. */
  static allOf(commands: readonly Command[], outcomes?: readonly Outcome[]): WriteRequest[] {
    return requestsOf(commands).map(({ first, commands: members }) => {
      const request = new WriteRequest(first, members);
      if (outcomes) request.outcomes = outcomes.slice(first, first + members.length);
      return request;
    });
  }
}

/** Returns the outcomes of a call's commands, in their order. */
export function outcomesOf(requests: readonly WriteRequest[]): Outcome[] {
  return requests.flatMap(({ outcomes, given, commands }) =>
    given === commands ? outcomes : reportStoredIds(outcomes, given, commands),
  );
}

/** Adds to the outcomes the ids of the written commands that have replaced given ones. */
export function reportStoredIds(
  outcomes: readonly Outcome[],
  given: readonly Command[],
  written: readonly Command[],
): Outcome[] {
  return outcomes.map((outcome, i) => {
    const command = written[i] as Command;
    if (command === given[i] || !('result' in outcome)) return outcome;
    return command.kind === 'split' || command.kind === 'transfer' || command.kind === 'refer'
      ? { ...outcome, storedId: command.id }
      : outcome;
  });
}

/** Whether the request may be a retry that differs from its first attempt only in its derived ids. */
export function mayHaveOtherIds(outcome: Outcome): boolean {
  return 'result' in outcome && outcome.result === ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS;
}

export function unfinishedOf(requests: readonly WriteRequest[]): WriteRequest[] {
  return requests.filter(({ outcomes }) => outcomes.some(isUnfinished));
}

export function isUnfinished(outcome: Outcome): boolean {
  return mustRepeat('result' in outcome ? outcome.result : resultCodeByName(outcome.name));
}

/**
 * Whether a transfer must be submitted again, because it was postponed or was still in flight when the leader changed.
 */
export function mustRepeat(result: ResultCode | undefined): boolean {
  return result === ResultCode.PARTITION_UNAVAILABLE || result === ResultCode.TRANSFER_UNDER_WAY;
}

/**
 * Adjusts the outcome of a resubmitted transfer: if an earlier round of this same call started the transfer, the
 * transfer is not reported as a duplicate.
 */
export function outcomeAfterRetry(row: OutcomeRow, earlier: Outcome): OutcomeRow {
  const wasInFlight = 'result' in earlier && earlier.result === ResultCode.TRANSFER_UNDER_WAY;
  // The log marks a postponed record like a retry, and an attempt that was postponed says nothing about an earlier one.
  if (row.result === ResultCode.PARTITION_UNAVAILABLE) return wasInFlight ? earlier : { ...row, replayed: false };
  return wasInFlight ? { ...row, replayed: earlier.replayed && row.replayed } : row;
}
