import { NodeError } from '../../errors/node-error';
import { type AccountRef, type Command } from '../../ledger/commands/commands';
import { partitionOfHandle } from '../../placement/account-placement';
import { type PartitionedReader } from '../ledger-reader';
import { requestsOf } from '../requests';

/**
 * Maximum number of cross-partition transfers in a dry run that involves other nodes. Each such transfer takes several
 * round trips, and every round trip repeats the earlier steps.
 */
const MAX_REMOTE_CROSS_TRANSFERS = 50;

/** Refuses a dry run that is too long for a node that has to send its steps to other nodes. */
export function checkRemoteDryRun(commands: readonly Command[], reader: PartitionedReader): void {
  const partitionOf = (ref: AccountRef): number =>
    'name' in ref ? reader.partitionOf(ref.name) : partitionOfHandle(ref.handle);
  const mayCross = (command: Command): boolean =>
    command.kind === 'transfer'
      ? partitionOf(command.debit) !== partitionOf(command.credit) || command.group !== undefined
      : command.kind === 'refer';
  const crossTransferCount = requestsOf(commands).filter((request) => request.commands.some(mayCross)).length;
  if (crossTransferCount <= MAX_REMOTE_CROSS_TRANSFERS) return;
  const message =
    `The dry run has ${crossTransferCount} transfers or transactions that may cross partitions. ` +
    `A node that lacks partitions ` +
    `takes at most ${MAX_REMOTE_CROSS_TRANSFERS} in one call. Use DryRunStream, or fewer transfers.`;
  throw new NodeError('DRY_RUN_TOO_WIDE', message);
}
