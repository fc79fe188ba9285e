import { type Session } from '../session';
import { confirmOnTerminal } from '../terminal';
import { type ImportOptions } from './import-options';

/** Warns of something that cannot be undone once the rows are sent. Throws if a user at a terminal does not agree. */
export async function warnBeforeSending(
  session: Session,
  options: ImportOptions,
  warning: string,
  question: string,
): Promise<void> {
  if (options.yes || options.resume) return;
  session.output.printError(`warning: ${warning}`);
  if (!options.dryRun) await confirmOnTerminal(session.terminal, question);
}
