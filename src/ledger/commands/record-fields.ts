/** Field numbers of LogRecord. */
export const LogRecordField = {
  OPEN_ACCOUNT: 2,
  TRANSFER: 3,
  UNDECODABLE: 4,
  UPDATE_ACCOUNT: 6,
  OUTCOME: 15,
  SEEN: 16,
  START_CROSSING: 30,
  RESERVE_CROSSING: 31,
  DECIDE_CROSSING: 32,
  SETTLE_CROSSING: 33,
  RESOLVE_CROSSING: 35,
  CLAIM_ID: 36,
  SPLIT: 40,
  LABEL_TRANSFER: 41,
} as const;

/** Number of the field that rules version 4 added to OpenAccount, UpdateAccount and SettleCrossing. */
export const FIELD_ADDED_IN_RULES_4 = 40;

/** Adds the type of FIELD_ADDED_IN_RULES_4 to a message's string of field types (see MessageFields). */
export function withAddedField(types: string, type: 'b' | 'n'): string {
  return types.padEnd(FIELD_ADDED_IN_RULES_4 - 1, '-') + type;
}
