/** Recognizes the arguments that a server from before the controls would silently ignore. */
import { isObject } from '../platform/values';

/** The first rules version with the controls. All nodes support a version before it becomes active. */
export const RULES_WITH_CONTROLS = 5;

const CONTROLS = ['force', 'returnBalances', 'frozen', 'spendingLimits', 'overdrawn', 'keep', 'postedLessHoldsGte'];
const NESTED_LISTS = ['accounts', 'transfers', 'from', 'if', 'transactionIf'];

/** @param input a validated argument of any call */
export function hasControlFields(input: unknown): boolean {
  if (Array.isArray(input)) return input.some(hasControlFields);
  if (!isObject(input)) return false;
  const { to } = input;
  return (
    CONTROLS.some((name) => Boolean(input[name])) ||
    NESTED_LISTS.some((name) => hasControlFields(input[name])) ||
    (Array.isArray(to) && to.some((destination) => isObject(destination) && destination['max'] !== undefined))
  );
}
