/** Recognizes the arguments that a server of an older release would silently ignore. */
import { isObject } from '../platform/values';
import type { FollowUpInput, SendDestination, SendInput, SendSource } from './flows/flow-types';
import type { AccountChange, AccountInput, Condition, DryRunTransfer, TransactionInput } from './types';

/** The first rules version with the controls. All nodes support a version before it becomes active. */
const RULES_WITH_CONTROLS = 5;
export const NEWEST_REQUIRED_RULES = 6;

type FieldOf<T> = T extends unknown ? keyof T : never;
type InputField =
  | FieldOf<AccountInput | AccountChange | DryRunTransfer | TransactionInput | Condition>
  | FieldOf<SendInput | SendSource | SendDestination | FollowUpInput>;
/** The fields that are sent without asking for the rules version. Don't add new ones. */
type OriginalField =
  | ('name' | 'account' | 'handle' | 'ledger' | 'minBalance' | 'maxBalance' | 'closed')
  | ('id' | 'amount' | 'code' | 'userData' | 'metadata' | 'labels' | 'effectiveTime' | 'importedTime')
  | ('debitAccount' | 'creditAccount' | 'debitHandle' | 'creditHandle' | 'kind' | 'balancing' | 'reverses')
  | ('pendingId' | 'timeoutMs' | 'keepRest' | 'transaction' | 'transfers' | 'from' | 'to' | 'pending' | 'dryRun')
  | ('if' | 'transactionIf' | 'version' | 'availableGte' | 'postedGte' | 'postedLte');

/** The rules version that each later field needs. For `max` and `divide`, it depends on the place or the value. */
const REQUIRED_RULES = {
  force: 5,
  returnBalances: 5,
  frozen: 5,
  spendingLimits: 5,
  keep: 5,
  postedLessHoldsGte: 5,
  share: 6,
  locked: 6,
} satisfies Record<Exclude<InputField, OriginalField | 'max' | 'divide'>, 5 | 6>;

const fieldsOfRules = (version: number): string[] =>
  Object.entries(REQUIRED_RULES).flatMap(([name, required]) => (required === version ? name : []));
const CONTROLS = [...fieldsOfRules(RULES_WITH_CONTROLS), 'overdrawn'];
const FIELDS_OF_RULES_6 = [...fieldsOfRules(6), 'batchSize', 'concurrency'];
const NESTED_LISTS = ['accounts', 'transfers', 'from', 'if', 'transactionIf'];

/** Returns the rules version that a validated argument of any call needs, or 0. */
export function requiredRulesOf(input: unknown): number {
  if (hasFieldsOfRules6(input)) return NEWEST_REQUIRED_RULES;
  return hasControlFields(input) ? RULES_WITH_CONTROLS : 0;
}

function hasFieldsOfRules6(input: unknown): boolean {
  if (Array.isArray(input)) return input.some(hasFieldsOfRules6);
  if (!isObject(input)) return false;
  if (FIELDS_OF_RULES_6.some((name) => input[name] !== undefined && input[name] !== null)) return true;
  return input['divide'] === 'in_order' || hasFieldsOfRules6(input['accounts']);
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
