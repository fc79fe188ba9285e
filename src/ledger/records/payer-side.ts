import { type Command, type ReferringCommand, type TransferCommand } from '../commands/commands';

/** Returns the transfer that a record requests in its payer's partition, if it requests one. */
export function payerSideOf(command: Command): TransferCommand | ReferringCommand | undefined {
  if (command.kind === 'transfer' || command.kind === 'refer') return command;
  return command.kind === 'start_crossing' ? command.transfer : undefined;
}
