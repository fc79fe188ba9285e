/** Turns the items of a dry run into commands, and builds the dry run's result from the outcomes of those commands. */
import { encodeValues, RecordType } from '../../log/chunk';
import { encodeCommand, type OpenAccountCommand } from '../../ledger/codecs/command-codec';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type LedgerReader } from '../../ledger/reader';
import { localHandle, partitionOfHandle } from '../../placement/account-placement';
import { type AccountSpec, type Transfer } from '../../proto/generated/ledger-v1';
import { openAccountCommand } from './account-item';
import { ItemError } from './item-error';
import { type Limits } from '../../group/limits';
import { type AccountState, type ReadPosition, stateOf } from './reads';
import { checkBytes } from '../encode';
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
  /** The encoded records; undefined if no item is valid, so that there is nothing to apply. */
  readonly chunk: Buffer | undefined;
}

/** The state before the dry run; outcomes are described relative to it. */
export interface StateBeforeDryRun {
  hadAccount(handle: number): boolean;
  /** Whether the record that produced this outcome was already in the log. */
  hadRecord(outcome: OutcomeRow): boolean;
}

/** Captures the current position of each partition. Call this before the dry run changes the partitions. */
export function stateBefore(partitions: readonly LedgerReader[]): StateBeforeDryRun {
  const sizes = partitions.map((reader) => ({ accounts: reader.counts().accounts, nextOffset: reader.nextOffset }));
  return {
    hadAccount: (handle) => localHandle(handle) <= (sizes[partitionOfHandle(handle)]?.accounts ?? -1),
    // A transfer is logged in the payer's partition, and an account opening in the account's partition.
    hadRecord: ({ debitHandle, creditHandle, offset }) =>
      offset < (sizes[partitionOfHandle(debitHandle || creditHandle)]?.nextOffset ?? -1),
  };
}

/**
 * Validates and encodes the items of a dry run. Throws an ApiError if the batch has too many bytes. The caller must
 * have checked the number of items.
 */
export function dryRunBatch(items: DryRunItems, reader: LedgerReader, limits: Limits): DryRunBatch {
  const openings = items.accounts.map((spec) => openAccountCommand(spec, reader));
  const { commands, groups } = transferBatch(items.transfers, reader);
  const records = [...openings, ...commands].flatMap((item) =>
    item instanceof ItemError ? [] : [encodeCommand(item)],
  );
  if (records.length === 0) return { openings, commands, groups, chunk: undefined };
  const chunk = encodeValues(RecordType.Ledger, records);
  checkBytes(chunk.length, limits, 'transfers');
  return { openings, commands, groups, chunk };
}

/** Handles of the accounts that the outcomes touch; within an outcome, the payer comes first. */
export function* handlesIn(outcomes: readonly DryRunOutcome[]): Generator<number> {
  for (const outcome of outcomes) {
    if (outcome instanceof ItemError) continue;
    if (outcome.debitHandle !== 0) yield outcome.debitHandle;
    if (outcome.creditHandle !== 0) yield outcome.creditHandle;
  }
}

export function balancesOf(handles: Iterable<number>, reader: LedgerReader, before: StateBeforeDryRun): AccountState[] {
  const balances: AccountState[] = [];
  for (const handle of handles) {
    const account = reader.accountByHandle(handle);
    if (account === undefined) continue;
    const { balance } = stateOf(reader, account);
    balances.push({ account: { ...account, handle: before.hadAccount(handle) ? handle : 0 }, balance });
  }
  return balances;
}

/** Splits the outcomes into two lists: the outcomes of the accounts, and the outcomes of the transfers. */
export function splitOutcomes(
  { openings, groups }: DryRunBatch,
  outcomes: readonly DryRunOutcome[],
  before: StateBeforeDryRun,
): Pick<DryRunResult, 'accounts' | 'transfers' | 'groups'> {
  const visibleOutcomes = outcomes.map((outcome) => withoutProvisionalFields(outcome, before));
  return {
    accounts: visibleOutcomes.slice(0, openings.length),
    transfers: visibleOutcomes.slice(openings.length),
    groups,
  };
}

/**
 * Clears offsets and handles that exist only in the copy of the state. A replay of an earlier request keeps its offset
 * and handles, because they are real.
 */
function withoutProvisionalFields(outcome: DryRunOutcome, before: StateBeforeDryRun): DryRunOutcome {
  if (outcome instanceof ItemError) return outcome;
  const creditHandle = before.hadAccount(outcome.creditHandle) ? outcome.creditHandle : 0;
  const isReplay = outcome.replayed && before.hadRecord(outcome);
  return isReplay ? { ...outcome, creditHandle } : { ...outcome, creditHandle, offset: -1, timestamp: 0 };
}
