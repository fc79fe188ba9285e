/** Recognizes the arguments that a server of an older release would silently ignore. */
import { isObject } from '../platform/values';
import { FIELD_RULES } from '../proto/generated/field-rules-v1';

/** All nodes support a rules version before it becomes active. */
export const NEWEST_REQUIRED_RULES = Math.max(0, ...FIELD_RULES.map(({ version, later }) => later?.version ?? version));

/**
 * The rules of these messages apply only to the items of a list with this name, because fields such as `max`, `share` and
 * `ledger` need another version in each place.
 */
const LIST_OF_MESSAGE: Readonly<Record<string, string>> = {
  SendSource: 'from',
  SendDestination: 'to',
  FollowUpRequest: 'followUps',
  LedgerSpec: 'newLedgers',
};
const SPECIAL_LISTS = Object.values(LIST_OF_MESSAGE);

const ARGUMENT_RULES = FIELD_RULES.map((rule) => ({
  ...rule,
  argument: rule.field.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
  list: LIST_OF_MESSAGE[rule.message],
  // The client never sends a source with `grants: false`.
  hasPresence: rule.hasPresence && rule.field !== 'grants',
}));

/**
 * Returns the rules version that a validated argument of any call needs, or 0.
 * @param list the list in `LIST_OF_MESSAGE` that `input` belongs to, if any
 */
export function requiredRulesOf(input: unknown, list?: string): number {
  if (Array.isArray(input))
    return (input as unknown[]).reduce<number>((most, item) => Math.max(most, requiredRulesOf(item, list)), 0);
  if (!isObject(input)) return 0;
  let required = 0;
  for (const rule of ARGUMENT_RULES) {
    const value = input[rule.argument];
    const isSet = rule.hasPresence ? value !== undefined && value !== null : Boolean(value);
    if (!isSet || value === rule.unless || rule.list !== list) continue;
    required = Math.max(required, rule.later && value === rule.later.value ? rule.later.version : rule.version);
  }
  for (const [name, value] of Object.entries(input)) {
    if (Array.isArray(value))
      required = Math.max(required, requiredRulesOf(value, SPECIAL_LISTS.includes(name) ? name : undefined));
  }
  return required;
}
