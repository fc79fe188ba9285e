/** The `completion` command: prints shell completion scripts. */
import { type Command } from 'commander';
import { COMPLETE_COMMAND, completionsOf, SCRIPTS } from '../completion';
import { type Session } from '../session';
import { UsageError } from '../terminal';

export function addCompletionCommands(program: Command, session: () => Session): void {
  program
    .command('completion')
    .description('print a tab completion script for your shell')
    .argument('<shell>', Object.keys(SCRIPTS).join(', '))
    .action((shell: string) => {
      const script = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell] : undefined;
      if (script === undefined) {
        throw new UsageError(`completion: "${shell}" is none of ${Object.keys(SCRIPTS).join(', ')}`);
      }
      session().output.bytes(Buffer.from(script));
    });
  program
    .command(COMPLETE_COMMAND, { hidden: true })
    .argument('[words...]')
    .action((words: string[]) => {
      for (const word of completionsOf(program, words)) session().output.line(word);
    });
}
