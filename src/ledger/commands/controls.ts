import { type Command } from './commands';

/** First rules version with the controls that `usesControls` lists. */
export const CONTROLS_VERSION = 5;

/** Whether a command needs the rules of CONTROLS_VERSION. Older rules refuse it as malformed. */
export function usesControls(command: Command): boolean {
  return command.kind === 'update_account' && command.frozen !== undefined;
}
