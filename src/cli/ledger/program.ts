import { Command, CommanderError } from 'commander';
import { programVersion } from '../../platform/program-version';
import { printable } from '../../text/printable';
import { refuseEmptyValues } from '../empty-values';
import { ExitCode, failureOf, redactUsage } from '../failure';
import { useGroupedHelp } from '../grouped-help';
import { COMMAND_MODULES, loaderOfCommand } from './command-modules';
import { LEDGER_HELP } from './help';
import { addGlobalOptions, rejectUnsupportedCsv, Session } from './session';
import { type Terminal } from './terminal';
import { useEnvironmentZone } from './zoned-times';

/**
 * Runs `ledger` with the given arguments, which don't include the program name.
 * @returns the exit status: 0 for success, 1 if the ledger refused, 2 for a usage error, 3 if the cluster is
 * unreachable
 */
export async function runLedger(args: readonly string[], terminal: Terminal): Promise<number> {
  const program = buildProgram(terminal);
  await addCommands(program, args, terminal);
  useGroupedHelp(program, LEDGER_HELP);
  refuseEmptyValues(program);
  try {
    await program.parseAsync([...args], { from: 'user' });
    return ExitCode.DONE;
  } catch (error) {
    if (error instanceof CommanderError) return reportParserError(error, terminal);
    const { line, exitCode } = failureOf(error);
    terminal.stderr.write(`ledger: ${line.split('\n').map(printable).join('\n')}\n`);
    return exitCode;
  }
}

function buildProgram(terminal: Terminal): Command {
  const program = new Command('ledger')
    .description('Command-line client for a replicated ledger. See also: ledger-node --help')
    .version(programVersion())
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => terminal.stdout.write(text),
      // `runLedger` reports the error in one line.
      writeErr: () => undefined,
    })
    .addHelpText('after', '\nFor the options of a command, run: ledger COMMAND --help')
    .addHelpText('after', 'Exit status: 0 success, 1 refused by the ledger, 2 usage error, 3 cluster unreachable.');
  addGlobalOptions(program);
  program.hook('preAction', (_, command) => rejectUnsupportedCsv(program, command));
  useEnvironmentZone(program, terminal);
  return program;
}

async function addCommands(program: Command, args: readonly string[], terminal: Terminal): Promise<void> {
  const session = (): Session => new Session(terminal, program);
  const loader = loaderOfCommand(program, args);
  for (const load of loader ? [loader] : Object.values(COMMAND_MODULES)) (await load())(program, session);
  if (loader) return;
  (await import('./commands/completion.js')).addCompletionCommands(program, session);
  (await import('./commands/shell.js')).addShellCommand(program, terminal, runLedger);
}

function reportParserError(error: CommanderError, terminal: Terminal): number {
  if (error.exitCode === 0) return ExitCode.DONE;
  const problem = error.code === 'commander.help' ? 'name a command' : error.message.replace(/^error: /, '');
  terminal.stderr.write(`ledger: ${printable(redactUsage(problem).replaceAll('\n', ' '))}; see ledger --help\n`);
  return ExitCode.USAGE;
}
