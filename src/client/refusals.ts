/**
 * Turns the ledger's refusals into errors, so that a program which awaits a write cannot go on as if it had been done.
 * A repeat of a successful write has the result `ok`, and is no refusal.
 */
import { endingOfResult } from '../errors/endings';
import { resultInfo, resultInfoByName } from '../ledger/commands/result-codes';
import { type Reconciliation } from './accounting/accounting-types';
import { ClientReason, LedgerError, type LedgerErrorOptions } from './errors';
import { type FlowOutcome, type Settlement } from './flows/flow-types';
import { type ItemOutcome, type RowsOutcome, type TransactionOutcome, type TransferOutcome } from './types';
import { isUndecided } from './undecided';

type Result = Pick<ItemOutcome, 'result' | 'message'>;

/** The result of the other transfers of a transaction in which one was refused. */
const LINKED_RESULT = 'linked_transfer_failed';

/** Returns the outcome of a single write, or throws its refusal. */
export function requireOk<Outcome extends TransferOutcome | TransactionOutcome | FlowOutcome>(
  outcome: Outcome,
): Outcome {
  if (outcome.result === 'ok') return outcome;
  throw refusalError(outcome);
}

export function refusalError(outcome: TransferOutcome | TransactionOutcome | FlowOutcome): LedgerError {
  const { id } = outcome;
  const advice = `Send it again with the id ${id}: it is not done twice.`;
  const failed = 'failed' in outcome && outcome.failed !== undefined ? `, at transfers[${outcome.failed}]` : '';
  const ids = 'failed' in outcome ? outcome.transfers.map((transfer) => transfer.id) : undefined;
  return errorOf(outcome, `${describe(outcome)} (${id}${failed})`, advice, { id, ids, outcome });
}

/** Returns the settlement of a reservation, or throws its refusal. */
export function requireSettled(outcome: Settlement, id: string): Settlement {
  if (outcome.result === 'ok') return outcome;
  const advice = 'Call settle again with the same arguments: nothing is charged twice.';
  throw errorOf(outcome, `${describe(outcome)} (${id})`, advice, { id, outcome });
}

/**
 * Returns the outcomes of a list, or throws an error that has all of them.
 * @param ids the transfer ids, account names or ledger codes. Default: the ids in the outcomes
 */
export function requireAllOk<Outcome extends ItemOutcome & { readonly id?: string }>(
  outcomes: Outcome[],
  ids?: readonly string[],
): Outcome[] {
  if (outcomes.every(({ result }) => result === 'ok')) return outcomes;
  ids ??= outcomes.map(({ id }) => id ?? '');
  const refusals = outcomes.filter(({ result }) => result !== 'ok');
  const cause = causeAmong(refusals);
  const index = outcomes.indexOf(cause);
  const text =
    outcomes.length === 1
      ? `${describe(cause)} (${ids[index]})`
      : `${describe(cause)} (${ids[index]}, at index ${index}) ${tally(outcomes.length, refusals, 'items')} ` +
        "The error's `outcomes` has the outcome of each.";
  throw errorOf(
    cause,
    text,
    'Send the list again with the same ids: nothing is done twice.',
    { ids, outcomes },
    refusals.length < outcomes.length,
  );
}

/** Returns the outcome of packed rows, or throws an error that has it. */
export function requireAllRows(outcome: RowsOutcome): RowsOutcome {
  if (outcome.refused.length === 0) return outcome;
  const refusals = outcome.refused.map(({ row, result }) => {
    const { name, message } = resultInfo(result);
    return { row, result: name, message };
  });
  const cause = causeAmong(refusals);
  const text =
    `${describe(cause)} (row ${cause.row}) ${tally(outcome.count, refusals, 'rows')} ` +
    "The error's `outcome.refused` lists those that did not.";
  throw errorOf(
    cause,
    text,
    'Submit the same rows again: their ids prevent duplicates.',
    { outcome },
    refusals.length < outcome.count,
  );
}

/** Returns a reconciliation whose writes have all succeeded, or throws an error that has it. */
export function requireAllLines(outcome: Reconciliation): Reconciliation {
  if (outcome.refused.length === 0) return outcome;
  const cause = causeAmong(outcome.refused);
  const text =
    `${describe(cause)} (line ${cause.line}) ` +
    "The error's `outcome.refused` lists the lines that were not stored, and `outcome.applied` counts the others.";
  throw errorOf(cause, text, 'It is safe to repeat the call: nothing is done twice.', { outcome }, true);
}

/** Chooses the item that names the error. A temporary result comes first, because the caller must then repeat the call. */
function causeAmong<Item extends Result>(refusals: readonly Item[]): Item {
  return (
    refusals.find(({ result }) => endingOfResult(result) === 'unknown') ??
    refusals.find(({ result }) => isUndecided(result)) ??
    refusals.find(({ result }) => result !== LINKED_RESULT) ??
    refusals[0]!
  );
}

function describe({ result, message }: Result): string {
  return `${result}: ${message}`;
}

function tally(count: number, refusals: readonly Result[], noun: string): string {
  return `${count - refusals.length} of the ${count} ${noun} succeeded.`;
}

/**
 * A temporary result is no decision, so its error has no `result`, and a program does not take it for a decline.
 * @param isPartlyDone whether other items may have succeeded, so that such an error must not say that nothing was done
 */
function errorOf(
  { result }: Result,
  text: string,
  advice: string,
  options: LedgerErrorOptions,
  isPartlyDone = false,
): LedgerError {
  if (endingOfResult(result) === 'unknown' || (isPartlyDone && isUndecided(result))) {
    const message = `The write is not complete. ${text} ${advice}`;
    return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, options);
  }
  // A newer server can give a result that this client does not know.
  const code = resultInfoByName(result)?.grpc ?? 'FAILED_PRECONDITION';
  if (isUndecided(result)) return new LedgerError(code, result.toUpperCase(), `${text} ${advice}`, options);
  return new LedgerError(code, result.toUpperCase(), text, { ...options, result });
}
