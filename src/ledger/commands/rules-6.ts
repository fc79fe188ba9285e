import type { Command } from './commands';

/** The rules version with net amounts, shares, locked settings and idempotent changes (docs/internals/upgrades.md). */
export const RULES_6 = 6;

/** Whether a command has fields that older rules refuse as malformed. */
export function needsRules6(command: Command): boolean {
  if (command.guard) return true;
  if (command.kind === 'update_account') return (command.freezeLocked ?? command.limitsLocked) !== undefined;
  if (command.kind === 'set_chart') return command.entries.some(({ locked }) => locked);
  const order = command.kind === 'split' ? command.request?.order : undefined;
  if (order === undefined || order.action === 'send') return false;
  return (order.share ?? order.inOrder ?? order.listedHolds) !== undefined;
}
