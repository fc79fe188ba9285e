/** Says which pages of the history each command can change. last-changes.ts is the only reader of this table. */
import { type Command } from '../ledger/commands/commands';
import { COMMAND_KINDS, definitionOf, isSystemCommand } from '../ledger/commands/definitions';

export const Touch = {
  /** The command has no row that a page shows. */
  NOTHING: 0,
  /** The pages of the accounts in the command's outcome. */
  ACCOUNTS: 1,
  /** The searches that find a transfer which the command has stored, or the transfer that this one refers to. */
  STORED_LABELS: 2,
  /** All searches, because the command changes a transfer whose labels are not at hand. */
  EVERY_LABEL: 4,
  EVERYTHING: 8,
} as const;

const { NOTHING, ACCOUNTS, STORED_LABELS, EVERY_LABEL, EVERYTHING } = Touch;

/**
 * A command without an entry touches everything, unless it is a system command, which has no rows. `close_period` must
 * stay without one: only a closed period can be retired, and no read may use a state from before its close.
 */
const TOUCHES: Partial<Record<Command['kind'], number>> = {
  transfer: ACCOUNTS | STORED_LABELS,
  split: ACCOUNTS | STORED_LABELS,
  open_account: ACCOUNTS,
  update_account: ACCOUNTS,
  label_transfer: ACCOUNTS | EVERY_LABEL,
  expire_hold: ACCOUNTS | EVERY_LABEL,
  start_crossing: ACCOUNTS | EVERY_LABEL,
  reserve_crossing: ACCOUNTS | EVERY_LABEL,
  decide_crossing: ACCOUNTS | EVERY_LABEL,
  resolve_crossing: ACCOUNTS | EVERY_LABEL,
  finish_crossings: NOTHING,
  lock_rows: NOTHING,
  commit_round: NOTHING,
  apply_round: NOTHING,
};

const TOUCHES_BY_FIELD: number[] = [];
for (const kind of COMMAND_KINDS) {
  // A post, a void, an adjustment and a reversal are logged in the field of a transfer.
  const touches = TOUCHES[kind === 'refer' ? 'transfer' : kind];
  TOUCHES_BY_FIELD[definitionOf(kind).field] = touches ?? (isSystemCommand(kind) ? NOTHING : EVERYTHING);
}

/** @param field the number of the command's field in `ledger.v1.LogRecord`, or 0 for a malformed record */
export function touchesOf(field: number): number {
  return TOUCHES_BY_FIELD[field] ?? EVERYTHING;
}

/** Packed rows are transfers that have no labels, and refer to no other transfer. */
export const PACKED_TOUCHES = touchesOf(definitionOf('transfer').field) & ~STORED_LABELS;
