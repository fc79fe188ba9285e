/**
 * Converts the transfers of one call into commands and links the commands that belong to the same transaction
 * (docs/rules-of-money.md).
 */
import { idDeriver } from '../../ledger/commands/derived-id';
import { formatId, normaliseId, type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type LedgerReader } from '../../ledger/reader';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { type Transfer } from '../../proto/generated/ledger-v1';
import { truncateEcho } from '../text/echoed-text';
import { ItemError, itemError } from './item-error';
import { asksForBalances } from './returned-balances';
import { checkedId, homeOfDerivedIds, transferCommand, type TransferItem } from './transfer-item';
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

interface ParsedSpan extends TransactionSpan {
  /** The parsed transaction id. Undefined if the id is invalid. */
  readonly parsedId: TransferId | undefined;
}

export interface TransferBatch {
  readonly commands: readonly (TransferItem | ItemError)[];
  readonly groups: readonly TransactionSpan[];
}

/**
 * Converts the transfers of a call into commands. If one transfer of a transaction is invalid, no transfer of that
 * transaction goes to the log. The invalid transfer reports its own error, and the other transfers report that the
 * transaction failed.
 */
export function transferBatch(items: readonly Transfer[], reader: LedgerReader): TransferBatch {
  const commands = withDerivedIds(items, reader).map((item) =>
    item.group_conditions?.length && !item.group ? itemError('group_invalid', 'group') : transferCommand(item, reader),
  );
  const groups = transactionSpans(items);
  const seenTransactionIds = new Set<string>();
  for (const group of groups) {
    addTransactionConditions(commands, group, items);
    linkTransaction(
      commands,
      group,
      seenTransactionIds.has(group.id) ? itemError('group_invalid', 'group') : checkedId(group.parsedId, reader),
    );
    seenTransactionIds.add(group.id);
  }
  return { commands, groups };
}

/** Gives each transfer of a transaction that has no id the id that the clients would derive for it. */
export function withDerivedIds(items: readonly Transfer[], reader: LedgerReader): readonly Transfer[] {
  if (items.every(({ id }) => id !== '')) return items;
  const result = [...items];
  for (const { parsedId, first, count } of transactionSpans(items)) {
    if (parsedId === undefined) continue;
    const { debit_account: payer, debit_handle, pending_id, reverses } = items[first] as Transfer;
    const hints = { payer, payerHandle: Number(debit_handle), reference: pending_id || reverses };
    const derive = idDeriver(parsedId, homeOfDerivedIds(hints, reader));
    for (const [index, item] of items.slice(first, first + count).entries())
      if (item.id === '') result[first + index] = { ...item, id: formatId(derive(index)) };
  }
  return result;
}

function transactionSpans(items: readonly Transfer[]): ParsedSpan[] {
  const spans: ParsedSpan[] = [];
  for (let first = 0, end = 1; first < items.length; first = end++) {
    const text = items[first]?.group ?? '';
    if (text === '') continue;
    const parsedId = normaliseId(text);
    const id = canonicalId(text, parsedId);
    const isMember = ({ group = '' }: Transfer): boolean =>
      group === text || canonicalId(group, normaliseId(group)) === id;
    while (end < items.length && isMember(items[end]!)) end++;
    spans.push({ id, parsedId, first, count: end - first });
  }
  return spans;
}

/** Returns the id in canonical form, so that two spellings of a UUID name the same transaction. */
function canonicalId(text: string, parsed: TransferId | undefined): string {
  return parsed === undefined ? truncateEcho(text) : formatId(parsed);
}

/**
 * Attaches the conditions of a transaction to the transaction's first and last transfers. The state machine checks the
 * conditions when it applies those transfers.
 */
function addTransactionConditions(
  commands: (TransferItem | ItemError)[],
  { first, count }: TransactionSpan,
  items: readonly Transfer[],
): void {
  const members = items.slice(first, first + count);
  if (!members.some((item) => item.group_conditions?.length)) return;
  const transactionConditions = conditionsOf(members.flatMap((item) => item.group_conditions ?? []));
  for (const index of new Set([0, count - 1])) {
    const member = commands[first + index];
    if (member === undefined || member instanceof ItemError) continue;
    const conditions =
      transactionConditions instanceof ItemError
        ? transactionConditions
        : joinConditions(member.conditions, conditionsOfMember(transactionConditions, index, count));
    if (conditions instanceof ItemError) commands[first + index] = conditions;
    else if (conditions.length > 0) commands[first + index] = { ...member, conditions };
  }
}

function linkTransaction(
  commands: (TransferItem | ItemError)[],
  group: TransactionSpan,
  id: TransferId | ItemError,
): void {
  const { first, count } = group;
  const members = commands.slice(first, first + count);
  const isAllValid = members.every((member) => !(member instanceof ItemError));
  if (isAllValid && members.some(asksForBalances))
    for (const member of members) Object.assign(member, { returnBalances: true });
  members.forEach((member, index) => {
    if (id instanceof ItemError) {
      commands[first + index] = id.info.name === 'id_invalid' ? itemError('group_invalid', 'group') : id;
    } else if (member instanceof ItemError) return;
    else if (isAllValid) (member as { group: TransferItem['group'] }).group = { id, index, size: count };
    else commands[first + index] = new ItemError(resultInfo(ResultCode.LINKED_TRANSFER_FAILED), 'group');
  });
}

/**
 * Returns the index of the transfer that determines the transaction's result. If the transaction succeeded, this is the
 * last transfer. Otherwise it is the first transfer that has an error of its own.
 */
export function decidingMember(group: TransactionSpan, outcomes: readonly (OutcomeRow | ItemError)[]): number {
  const { first, count } = group;
  for (let i = first; i < first + count && i < outcomes.length; i++) {
    const outcome = outcomes[i] as OutcomeRow | ItemError;
    const hasOwnError =
      outcome instanceof ItemError
        ? outcome.info.name !== 'linked_transfer_failed'
        : outcome.result !== ResultCode.OK && outcome.result !== ResultCode.LINKED_TRANSFER_FAILED;
    if (hasOwnError) return i;
  }
  return first + count - 1;
}
