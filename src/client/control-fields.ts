/** Recognizes the arguments that a server of an older release would silently ignore. */
import { isObject } from '../platform/values';

/** The first rules version with the controls. All nodes support a version before it becomes active. */
const RULES_WITH_CONTROLS = 5;
export const NEWEST_REQUIRED_RULES = 6;

const CONTROLS = ['force', 'returnBalances', 'frozen', 'spendingLimits', 'overdrawn', 'keep', 'postedLessHoldsGte'];
const NESTED_LISTS = ['accounts', 'transfers', 'from', 'if', 'transactionIf'];

/** Returns the rules version that a validated argument of any call needs, or 0. */
export function requiredRulesOf(input: unknown): number {
  if (hasFieldsOfRules6(input)) return NEWEST_REQUIRED_RULES;
  return hasControlFields(input) ? RULES_WITH_CONTROLS : 0;
}

function hasFieldsOfRules6(input: unknown): boolean {
  if (Array.isArray(input)) return input.some(hasFieldsOfRules6);
  if (!isObject(input)) return false;
  const { share, locked, divide, accounts, batchSize, concurrency } = input;
  if ((batchSize ?? concurrency) !== undefined) return true;
  return (share ?? locked) !== undefined || divide === 'in_order' || hasFieldsOfRules6(accounts);
}

function hasControlFields(input: unknown): boolean {
  if (Array.isArray(input)) return input.some(hasControlFields);
  if (!isObject(input)) return false;
  const { to } = input;
  return (
    CONTROLS.some((name) => Boolean(input[name])) ||
    NESTED_LISTS.some((name) => hasControlFields(input[name])) ||
    (Array.isArray(to) && to.some((destination) => isObject(destination) && destination['max'] !== undefined))
  );
}
