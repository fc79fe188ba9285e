/**
 * Routes splits (see src/ledger/splits/split.ts), and checks that the partition that decides a write can evaluate the
 * write's conditions.
 */
import { type Command, type StartCrossTransferCommand } from '../ledger/commands/commands';
import { type Condition } from '../ledger/commands/conditions';
import { type ResultInfo, VALIDATION_ERRORS } from '../ledger/commands/result-codes';
import { type SplitRequest } from '../ledger/splits/split';
import { isReservedName } from './account-placement';
import { nameOf } from './cross/reservations';
import { changesHold } from './cross/transaction-progress';
import { type PartitionedReader } from './ledger-reader';

function otherPartitionRefusal(message: string): ResultInfo {
  return { ...VALIDATION_ERRORS.partitions_must_be_same, message };
}

const SOURCES_SPAN_PARTITIONS = otherPartitionRefusal(
  'The sources of a send must be in the same partition of the ledger.',
);
const CONDITION_IN_OTHER_PARTITION = otherPartitionRefusal(
  "The account of a condition must be in the same partition of the ledger as every payer. If money crosses partitions, a condition cannot test a payee's balance.",
);

/** A split, together with the partitions of its legs and the partition that decides the split. */
export interface RoutedSplit {
  readonly partition: number;
  readonly request: SplitRequest;
}

export function routeSplit(request: SplitRequest, reader: PartitionedReader): RoutedSplit | ResultInfo {
  const { order, conditions } = request;
  const payers =
    order.action === 'send' ? order.sources.map(({ account }) => account) : order.targets.map(({ debit }) => debit);
  const payees =
    order.action === 'send'
      ? order.destinations.map(({ account }) => account)
      : order.targets.map(({ credit }) => credit);
  if (payers.some(isReservedName)) return VALIDATION_ERRORS.debit_account_invalid;
  if (payees.some(isReservedName)) return VALIDATION_ERRORS.credit_account_invalid;
  const [from = 0, ...otherPartitions] = payers.map((name) => reader.partitionOf(name));
  if (otherPartitions.some((partition) => partition !== from)) return SOURCES_SPAN_PARTITIONS;

  const to = payees.map((name) => reader.partitionOf(name));
  // In a cross-partition transaction, even transfers within one partition were executed as cross-partition transfers.
  const crosses =
    order.action === 'send'
      ? to.some((partition) => partition !== from)
      : order.targets.some(({ id }) => reader.transferIn(from, id)?.crossTransfer);
  if (!canEvaluate(conditions, [from], crosses ? payees : [], reader)) return CONDITION_IN_OTHER_PARTITION;
  return { partition: from, request: { ...request, partitions: crosses ? { from, to } : undefined, mayWait: true } };
}

/**
 * Returns a refusal if no single partition can evaluate the conditions of a transfer or transaction.
 * @param routes the transfer, or all transfers of the transaction
 */
export function conditionRefusal(
  routes: readonly { readonly partition: number; readonly command: Command }[],
  reader: PartitionedReader,
): ResultInfo | undefined {
  const conditions: Condition[] = [];
  for (const { command } of routes) {
    const transfer = command.kind === 'start_crossing' ? command.transfer : command;
    if ((transfer.kind === 'transfer' || transfer.kind === 'refer') && transfer.conditions)
      conditions.push(...transfer.conditions);
  }
  if (conditions.length === 0) return undefined;
  const payees = routes.flatMap(({ command }) => (command.kind === 'start_crossing' ? lateAccountsOf(command) : []));
  return canEvaluate(
    conditions,
    routes.map(({ partition, command }) => (command.kind === 'start_crossing' ? command.from : partition)),
    payees,
    reader,
  )
    ? undefined
    : CONDITION_IN_OTHER_PARTITION;
}

/**
 * Whether all conditions can be evaluated in the deciding partition.
 * @param latePayees accounts that are credited only after the conditions were evaluated
 */
function canEvaluate(
  conditions: readonly Condition[],
  partitions: readonly number[],
  latePayees: readonly string[],
  reader: PartitionedReader,
): boolean {
  return conditions.every(
    ({ account, test }) =>
      partitions.every((partition) => partition === reader.partitionOf(account)) &&
      (test === 'version' || !latePayees.includes(account)),
  );
}

/** Returns the accounts whose balances do not reflect the transfer until the transfer is decided. */
function lateAccountsOf({ transfer, multiPayer, isLocal, payeeRefusal }: StartCrossTransferCommand): string[] {
  if (isLocal === true && payeeRefusal !== undefined) return [];
  return (multiPayer && changesHold(transfer) ? [transfer.debit, transfer.credit] : [transfer.credit]).map(nameOf);
}
