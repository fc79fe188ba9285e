import { type AccountRef, type Command } from '../../ledger/commands/commands';
import { type PartitionedReader } from '../ledger-reader';

/**
 * Reads the data that the router will need for a command, so that the data can be prefetched. The router stops at the
 * first command whose accounts have not been fetched. Without prefetching, the router would need one round trip per
 * command.
 */
export function touchRoutingData(command: Command, reader: PartitionedReader): void {
  if (command.kind === 'transfer') {
    const { debit, credit, ledger } = command;
    const hasNames = 'name' in debit && 'name' in credit;
    if (hasNames && reader.partitionOf(debit.name) === reader.partitionOf(credit.name)) return;
    touchAccount(credit, reader);
    if (!hasNames || ledger === '') touchAccount(debit, reader);
  } else if (command.kind === 'refer') {
    for (const partition of reader.partitionsWith(command.to)) reader.transferIn(partition, command.to);
    touchAccount(command.debit, reader);
    touchAccount(command.credit, reader);
  }
}

function touchAccount(ref: AccountRef | undefined, reader: PartitionedReader): void {
  if (ref === undefined) return;
  if ('name' in ref) reader.account(ref.name);
  else reader.accountByHandle(ref.handle);
}
