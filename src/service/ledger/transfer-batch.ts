/** Converts the transfers of one call into commands and links those that form transactions (docs/rules-of-money.md). */
import { formatId, normaliseId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { type LedgerReader } from '../../ledger/reader';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { type Transfer } from '../../proto/ledger-v1';
import { truncateEcho } from '../text/echoed-text';
import { ItemError, itemError } from './item-error';
import { transferCommand, transferId, type TransferItem } from './transfer-item';
import { conditionsOfMember } from '../../ledger/commands/conditions';
import { conditionsOf, joinConditions } from './condition-items';

/** Consecutive transfers of a call that belong to the same transaction. */
export interface TransactionSpan {
  /** The transaction id in canonical form, or as the caller wrote it if it is invalid. */
  readonly id: string;
  /** Index of the transaction's first transfer in the call. */
  readonly first: number;
  readonly count: number;
}

export interface TransferBatch {
  readonly commands: readonly (TransferItem | ItemError)[];
  readonly groups: readonly TransactionSpan[];
}

/**
 * If one transfer of a transaction is invalid, none of its transfers goes to the log. The invalid one reports its own
 * error, and the others report that the transaction failed.
 */
export function transferBatch(items: readonly Transfer[], reader: LedgerReader): TransferBatch {
  const commands = items.map((item) =>
    item.group_conditions?.length && !item.group ? itemError('group_invalid', 'group') : transferCommand(item, reader),
  );
  const groups = transactionSpans(items);
  const seen = new Set<string>();
  for (const group of groups) {
    addTransactionConditions(commands, group, items);
    linkTransaction(
      commands,
      group,
      seen.has(group.id) ? itemError('group_invalid', 'group') : transferId(group.id, reader),
    );
    seen.add(group.id);
  }
  return { commands, groups };
}

function transactionSpans(items: readonly Transfer[]): TransactionSpan[] {
  const spans: TransactionSpan[] = [];
  for (let first = 0; first < items.length;) {
    const id = transactionIdOf(items[first]);
    let end = first + 1;
    const isMember = (item: Transfer): boolean => item.group === items[first]?.group || transactionIdOf(item) === id;
    while (id !== '' && end < items.length && isMember(items[end]!)) end++;
    if (id !== '') spans.push({ id, first, count: end - first });
    first = end;
  }
  return spans;
}

/** Normalises the transaction id, so that two spellings of a UUID mean the same transaction. */
function transactionIdOf(item: Transfer | undefined): string {
  const text = item?.group ?? '';
  const id = text === '' ? undefined : normaliseId(text);
  return id === undefined ? truncateEcho(text) : formatId(id);
}

/** Gives the conditions of a transaction to its first and last transfer, which check them. */
function addTransactionConditions(
  commands: (TransferItem | ItemError)[],
  { first, count }: TransactionSpan,
  items: readonly Transfer[],
): void {
  const members = items.slice(first, first + count);
  if (!members.some((item) => item.group_conditions?.length)) return;
  const all = conditionsOf(members.flatMap((item) => item.group_conditions ?? []));
  for (const index of new Set([0, count - 1])) {
    const member = commands[first + index];
    if (member === undefined || member instanceof ItemError) continue;
    const conditions =
      all instanceof ItemError ? all : joinConditions(member.conditions, conditionsOfMember(all, index, count));
    if (conditions instanceof ItemError) commands[first + index] = conditions;
    else if (conditions.length > 0) commands[first + index] = { ...member, conditions };
  }
}

function linkTransaction(
  commands: (TransferItem | ItemError)[],
  group: TransactionSpan,
  id: ReturnType<typeof transferId>,
): void {
  const { first, count } = group;
  const members = commands.slice(first, first + count);
  const isAllValid = members.every((member) => !(member instanceof ItemError));
  members.forEach((member, index) => {
    if (id instanceof ItemError) {
      commands[first + index] = id.info.name === 'id_invalid' ? itemError('group_invalid', 'group') : id;
    } else if (member instanceof ItemError) return;
    // With the spread first, V8 would give every command a shape of its own, which slows down all code that reads them.
    else if (isAllValid) commands[first + index] = { group: { id, index, size: count }, ...member };
    else commands[first + index] = new ItemError(resultInfo(ResultCode.LINKED_TRANSFER_FAILED), 'group');
  });
}

/**
 * Returns the index of the transfer whose result is the transaction's result: the last one if the transaction
 * succeeded, otherwise the first with an error of its own.
 */
export function decidingMember(group: TransactionSpan, outcomes: readonly (OutcomeRow | ItemError)[]): number {
  const { first, count } = group;
  const failed = outcomes.slice(first, first + count).findIndex((outcome) => {
    if (outcome instanceof ItemError) return outcome.info.name !== 'linked_transfer_failed';
    return outcome.result !== ResultCode.OK && outcome.result !== ResultCode.LINKED_TRANSFER_FAILED;
  });
  return failed < 0 ? first + count - 1 : first + failed;
}
