/** Validates the conditions of a request, and explains which condition failed. */
import { type Condition, CONDITION_TESTS, isConditionValue, MAX_CONDITIONS } from '../../ledger/commands/conditions';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { VALIDATION_ERRORS } from '../../ledger/commands/result-codes';
import { type Condition as ConditionMessage } from '../../proto/generated/ledger-v1';
import { type ExplainedOutcome, ItemError } from './item-error';

/**
 * Converts condition messages to conditions. A message may contain several tests, and each test becomes a separate
 * condition.
 */
export function conditionsOf(messages: readonly ConditionMessage[]): Condition[] | ItemError {
  const conditions: Condition[] = [];
  for (const [i, message] of messages.entries()) {
    const account = normaliseName(message.account);
    if (account === undefined) return conditionError(`The account of condition ${i + 1} is not a valid name.`);
    const tests = CONDITION_TESTS.filter((test) => message[test] !== undefined);
    if (tests.length === 0) return conditionError(`Condition ${i + 1} needs one of ${CONDITION_TESTS.join(', ')}.`);
    for (const test of tests) {
      const value = message[test] ?? '';
      if (!isConditionValue(value))
        return conditionError(`${test} of condition ${i + 1} must be a decimal, such as 10.00 or -5.`);
      conditions.push({ account, test, value, number: conditions.length + 1 });
    }
    if (conditions.length > MAX_CONDITIONS) return tooManyConditionsError();
  }
  return conditions;
}

/** Concatenates two lists of conditions and renumbers them, so that each has a unique number. */
export function joinConditions(
  own: readonly Condition[] = [],
  additional: readonly Condition[] = [],
): Condition[] | ItemError {
  const numberedConditions = [...own, ...additional].map((condition, i) => ({ ...condition, number: i + 1 }));
  return numberedConditions.length > MAX_CONDITIONS ? tooManyConditionsError() : numberedConditions;
}

function tooManyConditionsError(): ItemError {
  return conditionError(`A request has at most ${MAX_CONDITIONS} conditions.`);
}

function conditionError(message: string): ItemError {
  return new ItemError({ ...VALIDATION_ERRORS.condition_invalid, message }, 'conditions');
}

/**
 * Adds a message that names the failed condition. If that condition is not in the list, as in a retry with different
 * conditions, the outcome is returned unchanged.
 */
export function withFailedCondition(outcome: OutcomeRow, conditions: readonly Condition[] = []): ExplainedOutcome {
  if (outcome.condition === undefined) return outcome;
  const failedCondition = conditions.find(({ number }) => number === outcome.condition);
  if (failedCondition === undefined) return outcome;
  const { account, test, value } = failedCondition;
  return {
    ...outcome,
    message: `The condition ${test} ${value} on the account ${JSON.stringify(account)} was not met.`,
  };
}
