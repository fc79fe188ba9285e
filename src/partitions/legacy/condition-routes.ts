/**
 * Decides which conditions a payer's partition can check when it starts a transfer. The other conditions are deferred;
 * see cross/condition-checks.ts.
 */
import { type Command, type StartCrossTransferCommand } from '../../ledger/commands/commands';
import { type Condition } from '../../ledger/commands/conditions';
import { nameOf } from './reservations';
import { changesHold } from './transaction-progress';
import { type PartitionedReader } from '../ledger-reader';

type Placement = Pick<PartitionedReader, 'partitionOf'>;

/**
 * Whether the partition that starts the transfers can check the condition.
 * @param partitions the partitions of the payers
 * @param latePayees accounts that are credited only after the start
 */
export function canCheckAtStart(
  { account, test }: Condition,
  partitions: readonly number[],
  latePayees: readonly string[],
  placement: Placement,
): boolean {
  return (
    partitions.every((partition) => partition === placement.partitionOf(account)) &&
    (test === 'version' || !latePayees.includes(account))
  );
}

/**
 * Whether a transfer or transaction has a condition that cannot be checked on these routes.
 * @param routes the transfer, or all transfers of the transaction
 */
export function needsDeferredConditions(
  routes: readonly { readonly partition: number; readonly command: Command }[],
  placement: Placement,
): boolean {
  const conditions: Condition[] = [];
  for (const { command } of routes) {
    const transfer = command.kind === 'start_crossing' ? command.transfer : command;
    if ((transfer.kind === 'transfer' || transfer.kind === 'refer') && transfer.conditions)
      conditions.push(...transfer.conditions);
  }
  if (conditions.length === 0) return false;
  const payers = routes.map(({ partition, command }) => (command.kind === 'start_crossing' ? command.from : partition));
  const payees = routes.flatMap(({ command }) => (command.kind === 'start_crossing' ? lateAccountsOf(command) : []));
  return !conditions.every((condition) => canCheckAtStart(condition, payers, payees, placement));
}

/** Defers those conditions of a start step that its partition cannot check. In a transaction, all are deferred. */
export function withDeferredConditions(
  start: StartCrossTransferCommand,
  placement: Placement,
): StartCrossTransferCommand {
  const { transfer, from } = start;
  if (transfer.conditions === undefined) return start;
  const conditions = transfer.conditions.map((condition) =>
    transfer.group === undefined && canCheckAtStart(condition, [from], [nameOf(transfer.credit)], placement)
      ? condition
      : { ...condition, partition: placement.partitionOf(condition.account) },
  );
  return { ...start, transfer: { ...transfer, conditions } };
}

/** Returns the accounts whose balances do not reflect the transfer until the transfer is decided. */
function lateAccountsOf({ transfer, multiPayer, isLocal, payeeRefusal }: StartCrossTransferCommand): string[] {
  if (isLocal === true && payeeRefusal !== undefined) return [];
  return (multiPayer && changesHold(transfer) ? [transfer.debit, transfer.credit] : [transfer.credit]).map(nameOf);
}
