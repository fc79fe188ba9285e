import { type Command, type TransferCommand } from './commands';
import { decodeConditions } from './conditions';
import { type SplitRequest } from './split-command';
import type { TransferFields } from '../codecs/transfer-fields';

/** First rules version with the controls that `usesControls` lists. */
export const CONTROLS_VERSION = 5;

/** Whether a command needs the rules of CONTROLS_VERSION. Older rules refuse it as malformed. */
export function usesControls(command: Command): boolean {
  switch (command.kind) {
    case 'open_account':
      return command.spendingLimits !== undefined;
    case 'update_account':
      return (command.frozen ?? command.spendingLimits) !== undefined;
    case 'set_chart':
      return command.entries.some(({ spendingLimits = [] }) => spendingLimits.length > 0);
    case 'label_transfer':
      return (command.group ?? command.seen) !== undefined;
    case 'transfer':
    case 'refer':
      return hasOptions(command);
    case 'split':
      return command.request !== undefined && (hasOptions(command.request) || hasBounds(command.request));
    default:
      return false;
  }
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
