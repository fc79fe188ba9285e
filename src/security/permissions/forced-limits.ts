/** Finds out whether a forced request ignores any limit of an account. Only then does it need `force` on that account. */
import { type Command } from '../../ledger/commands/commands';
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type Grants } from './permissions';

/** Whether the permission for these commands may depend on the current limits of their accounts. */
export function dependsOnLimits(grants: Grants, commands: readonly Command[]): boolean {
  return commands.some(isForced) && !grants.allowsAll('force');
}

function isForced(command: Command): boolean {
  if (command.kind === 'split') return command.request?.force === true;
  return (command.kind === 'transfer' || command.kind === 'refer') && command.force === true;
}

export function ignoresLimitsOf(account: AccountView, side: 'debit' | 'credit', command: Command): boolean {
  const { frozen, maxBalance, minBalance, spending } = account;
  if (frozen === 'all' || frozen === `${side}s`) return true;
  if (side === 'credit') return maxBalance !== undefined;
  // The amount and the expiry of a hold also limit what its payer pays.
  return minBalance !== undefined || (spending?.limits.length ?? 0) > 0 || postsHold(command);
}

function postsHold(command: Command): boolean {
  if (command.kind === 'split') return command.request?.order.action === 'post';
  return command.kind === 'refer' && command.action === 'post';
}

/** Whether a forced request has already used this command's id, so that the command cannot move any money. */
export function repeatsForcedId(command: Command, reader: LedgerReader): boolean {
  const id =
    command.kind === 'transfer' || command.kind === 'refer' || command.kind === 'split' ? command.id : undefined;
  return id !== undefined && reader.transferById(id, NO_PARTS)?.forced === true;
}
