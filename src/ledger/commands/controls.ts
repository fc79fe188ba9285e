import { type Command, type TransferCommand } from './commands';
import { decodeConditions } from './conditions';
import { type SplitRequest } from './split-command';
import type { TransferFields } from '../codecs/transfer-fields';

/** Whether the command is a payment that is forced, returns balances, or has one of the newer conditions or bounds. */
export function usesControls(command: Command): boolean {
  if (command.kind === 'transfer' || command.kind === 'refer') return hasOptions(command);
  const request = command.kind === 'split' ? command.request : undefined;
  return request !== undefined && (hasOptions(request) || hasBounds(request));
}

/** Like `usesControls`, for a transfer that is decoded in place. */
export function transferUsesControls({ isForced, returnsBalances, conditions }: TransferFields): boolean {
  return (
    isForced || returnsBalances || (conditions.length > 0 && hasOptions({ conditions: decodeConditions(conditions) }))
  );
}

function hasOptions({
  force,
  returnBalances,
  conditions = [],
}: Pick<TransferCommand, 'force' | 'returnBalances' | 'conditions'>): boolean {
  return force === true || returnBalances === true || conditions.some(({ test }) => test === 'posted_less_holds_gte');
}

function hasBounds({ order }: SplitRequest): boolean {
  if (order.action !== 'send') return false;
  return (
    order.sources.some(({ keep }) => keep !== undefined) || order.destinations.some(({ max }) => max !== undefined)
  );
}
