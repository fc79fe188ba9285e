/** Encodes the items of a dry run as ledger records and decodes their outcomes. */
import { encodeValues, RecordType } from '../../log/chunk';
import { encodeCommand, type OpenAccountCommand } from '../../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/commands/outcome-row';
import { type LedgerReader } from '../../ledger/reader';
import { type AccountSpec, type Transfer } from '../../proto/ledger-v1';
import { openAccountCommand } from './account-item';
import { ItemError } from './item-error';
import { type Limits } from '../../group/limits';
import { type AccountState, type ReadPosition, stateOf } from './reads';
import { checkBytes } from './submit-items';
import { type TransactionSpan, transferBatch } from './transfer-batch';
import { type TransferItem } from './transfer-item';

export interface DryRunItems {
  readonly accounts: readonly AccountSpec[];
  readonly transfers: readonly Transfer[];
}

export type DryRunOutcome = OutcomeRow | ItemError;

export interface DryRunResult {
  readonly accounts: readonly DryRunOutcome[];
  readonly transfers: readonly DryRunOutcome[];
  readonly groups: readonly TransactionSpan[];
  /**
   * The balances that would result, in the order in which the outcomes mention the accounts. An account that the dry
   * run would open has handle 0.
   */
  readonly balances: readonly AccountState[];
  /** Position of the state that the dry run was evaluated against. */
  readonly position: ReadPosition;
}

/** The items in the order in which they are applied: accounts, then transfers. */
export interface DryRunBatch {
  readonly openings: readonly (OpenAccountCommand | ItemError)[];
  readonly commands: readonly (TransferItem | ItemError)[];
  readonly groups: readonly TransactionSpan[];
  /** Number of records, which is the number of items that passed validation. */
  readonly records: number;
  /** The encoded records; undefined if no item is valid, so that there is nothing to apply. */
  readonly chunk: Buffer | undefined;
}

/** The state before the dry run; outcomes are described relative to it. */
export interface StateBefore {
  hadAccount(handle: number): boolean;
  /** Whether the record that produced this outcome was already in the log. */
  hadRecord(outcome: OutcomeRow): boolean;
}

export function stateBefore(nextOffset: number, accounts: number): StateBefore {
  return { hadAccount: (handle) => handle <= accounts, hadRecord: ({ offset }) => offset < nextOffset };
}

/** Throws an ApiError if the batch has too many bytes. The caller must have checked the number of items. */
export function dryRunBatch(items: DryRunItems, reader: LedgerReader, limits: Limits): DryRunBatch {
  const openings = items.accounts.map((spec) => openAccountCommand(spec, reader));
  const { commands, groups } = transferBatch(items.transfers, reader);
  const records = [...openings, ...commands].flatMap((item) =>
    item instanceof ItemError ? [] : [encodeCommand(item)],
  );
  if (records.length === 0) return { openings, commands, groups, records: 0, chunk: undefined };
  const chunk = encodeValues(RecordType.Ledger, records);
  checkBytes(chunk.length, limits, 'transfers');
  return { openings, commands, groups, records: records.length, chunk };
}

/** @param rows outcome rows, one per record */
export function outcomesOf({ openings, commands }: DryRunBatch, rows: Buffer): DryRunOutcome[] {
  let row = 0;
  return [...openings, ...commands].map((item) =>
    item instanceof ItemError ? item : decodeOutcomeRow(rows, OUTCOME_ROW_BYTES * row++),
  );
}

/** Handles of the accounts that the outcomes touch; within an outcome, the payer comes first. */
export function* handlesIn(outcomes: readonly DryRunOutcome[]): Generator<number> {
  for (const outcome of outcomes) {
    if (outcome instanceof ItemError) continue;
    if (outcome.debitHandle !== 0) yield outcome.debitHandle;
    if (outcome.creditHandle !== 0) yield outcome.creditHandle;
  }
}

export function balancesOf(handles: Iterable<number>, reader: LedgerReader, before: StateBefore): AccountState[] {
  const balances: AccountState[] = [];
  for (const handle of handles) {
    const account = reader.accountByHandle(handle);
    if (account === undefined) continue;
    const { balance } = stateOf(reader, account);
    balances.push({ account: { ...account, handle: before.hadAccount(handle) ? handle : 0 }, balance });
  }
  return balances;
}

/** Splits the outcomes back into those of accounts and those of transfers. */
export function splitOutcomes(
  { openings, groups }: DryRunBatch,
  outcomes: readonly DryRunOutcome[],
  before: StateBefore,
): Pick<DryRunResult, 'accounts' | 'transfers' | 'groups'> {
  const shown = outcomes.map((outcome) => withoutProvisionalFields(outcome, before));
  return { accounts: shown.slice(0, openings.length), transfers: shown.slice(openings.length), groups };
}

/** Clears offsets and handles that exist only in the copy of the state. Replays of earlier requests keep theirs. */
function withoutProvisionalFields(outcome: DryRunOutcome, before: StateBefore): DryRunOutcome {
  if (outcome instanceof ItemError) return outcome;
  const creditHandle = before.hadAccount(outcome.creditHandle) ? outcome.creditHandle : 0;
  const isReplay = outcome.replayed && before.hadRecord(outcome);
  return isReplay ? { ...outcome, creditHandle } : { ...outcome, creditHandle, offset: -1, timestamp: 0 };
}
