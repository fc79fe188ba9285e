import { offerToStop } from '../questions';
import { type Session } from '../session';
import { type ImportOptions } from './import-options';

const ANSWER_SECONDS = 20;

/** Warns of something that cannot be undone once the rows are sent. Throws if a user at a terminal objects. */
export async function warnBeforeSending(
  session: Session,
  options: ImportOptions,
  warning: string,
  question: string,
): Promise<void> {
  if (options.yes || options.resume) return;
  session.output.printError(`warning: ${warning}`);
  if (!options.dryRun) await offerToStop(session.terminal, question, ANSWER_SECONDS);
}
