import { type Command } from './commands';

/** Whether a command needs the rules of MONEY_FLOWS_VERSION. Older rules refuse it as malformed. */
export function usesMoneyFlows(command: Command): boolean {
  switch (command.kind) {
    case 'split':
    case 'label_transfer':
      return true;
    case 'open_account':
    case 'update_account':
      return command.labels !== undefined;
    case 'transfer':
    case 'refer': {
      const changesHold = command.kind === 'refer' && (command.action === 'adjust' || command.keepRest === true);
      return changesHold || (command.labels ?? command.inheritedLabels ?? command.conditions) !== undefined;
    }
    case 'resolve_crossing':
      return command.transfer !== undefined && usesMoneyFlows(command.transfer);
    case 'settle_crossing':
      return command.hold !== undefined;
    case 'decide_crossing':
      return command.keepsIdFree === true || command.namesTransaction === true;
    default:
      return false;
  }
}
