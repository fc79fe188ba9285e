/** The command line of `ledger-node`: its options, its commands and their exit statuses. */
import { randomBytes } from 'node:crypto';
import { createRequire } from 'node:module';
import { Command, CommanderError } from 'commander';
import { withReachableWildcards } from '../node/config/address-family';
import { nodeConfig, type NodeConfig, type RawOptions } from '../node/config/node-config';
import { OPTIONS, environmentName } from '../node/config/option-table';
import { mergeSources } from '../node/config/sources';
import type * as Run from '../node/run';
import { programVersion } from '../platform/program-version';
import { refuseEmptyValues } from './empty-values';
import { ExitCode, failureOf, redactUsage } from './failure';
import { useGroupedHelp } from './grouped-help';
import { NODE_HELP } from './node-help';

const GOSSIP_KEY_BYTES = 32;

/**
 * Subcommand loaders by command name. Each subcommand is loaded on demand, so that it does not slow down node startup.
 */
const COMMANDS: Readonly<Record<string, () => Promise<(program: Command) => void>>> = {
  init: async () => (await import('./offline/init-command.js')).addInitCommand,
  confirm: async () => (await import('./offline/confirm-command.js')).addConfirmCommand,
  certs: async () => (await import('./offline/certs-command.js')).addCertsCommand,
  verify: async () => (await import('./offline/verify-command.js')).addVerifyCommand,
  dump: async () => (await import('./offline/dump-command.js')).addDumpCommand,
  backup: async () => (await import('./offline/backup-command.js')).addBackupCommand,
  restore: async () => (await import('./offline/restore-command.js')).addRestoreCommand,
  recover: async () => (await import('./offline/recover-command.js')).addRecoverCommand,
  quarantine: async () => (await import('./offline/quarantine-command.js')).addQuarantineCommand,
  repartition: async () => (await import('./offline/repartition-command.js')).addRepartitionCommand,
  'expire-snapshots': async () => (await import('./offline/expire-command.js')).addExpireCommand,
  'rebuild-projection': async () => (await import('./offline/rebuild-command.js')).addRebuildCommand,
};
const HELP_ARGUMENTS: ReadonlySet<string> = new Set(['help', '--help', '-h']);

async function addCommands(program: Command, words: readonly string[]): Promise<void> {
  const needsAllCommands = !Object.hasOwn(COMMANDS, words[0] ?? '') && words.some((word) => HELP_ARGUMENTS.has(word));
  for (const [name, load] of Object.entries(COMMANDS)) {
    if (needsAllCommands || words.includes(name)) (await load())(program);
  }
}

function buildProgram(): Command {
  const program = new Command('ledger-node')
    .description('Run one node of a replicated ledger in the foreground. See also: ledger --help')
    .version(programVersion())
    .allowExcessArguments(false)
    .helpCommand('help', 'print this help')
    // Options that follow a subcommand belong to that subcommand.
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({ writeErr: () => undefined })
    .option(
      '--config-file <FILE>',
      'YAML file whose keys are the other options, without the leading dashes (LEDGER_NODE_CONFIG_FILE)',
    );
  for (const option of OPTIONS) {
    const flags = option.kind === 'switch' ? `--${option.name}` : `--${option.name} <${option.placeholder ?? 'VALUE'}>`;
    const defaultNote = option.default === undefined ? '' : ` (default: ${option.default})`;
    program.option(flags, `${option.help}${defaultNote}`);
  }
  program.addHelpText(
    'after',
    `\nEvery option can be an environment variable (${environmentName('node-name')} for --node-name) or a key of the configuration file;\n` +
      'flags override environment variables, which override the file. For the options of a command, run: ledger-node COMMAND --help',
  );
  program
    .command('keygen')
    .description('print a new key for --encrypt-key-file')
    .action(() => {
      process.stdout.write(`${randomBytes(GOSSIP_KEY_BYTES).toString('base64')}\n`);
    });
  return program;
}

/** Returns the flags given on the command line, keyed by their long names without the leading dashes. */
function flagsOf(program: Command): RawOptions {
  const flags: Record<string, string | boolean> = {};
  for (const option of program.options) {
    const name = option.long?.slice(2);
    if (name === undefined || name === 'version' || name === 'config-file') continue;
    const value: unknown = program.getOptionValue(option.attributeName());
    if (typeof value === 'string' || typeof value === 'boolean') flags[name] = value;
  }
  return flags;
}

function configOf(program: Command): NodeConfig {
  const flag: unknown = program.getOptionValue('configFile');
  const file = typeof flag === 'string' ? flag : process.env[environmentName('config-file')];
  return nodeConfig(mergeSources(flagsOf(program), process.env, file), process.stdout.isTTY);
}

function usageErrorMessage(error: CommanderError, program: Command): string {
  const [word] = program.args;
  if (
    error.code === 'commander.excessArguments' &&
    word !== undefined &&
    !program.commands.some((command) => command.name() === word)
  ) {
    return `"${word}" is not a command`;
  }
  return error.message.replace(/^error: /, '').replace(/\.$/, '');
}

/** The program's own help does not list the options of its commands. */
function helpCommandFor(program: Command): string {
  const command = program.commands.find((candidate) => candidate.name() === program.args[0]);
  return command ? `ledger-node ${command.name()} --help` : 'ledger-node --help';
}

/** Runs the command in `words`, or else a node, and sets the exit status of the process. */
export async function runNodeProgram(words: readonly string[], beforeNodeRuns: () => void): Promise<void> {
  const program = buildProgram();
  await addCommands(program, words);
  useGroupedHelp(program, NODE_HELP);
  refuseEmptyValues(program);
  program.hook('preAction', async (_, command) => {
    if (command === program || process.geteuid?.() !== 0) return;
    (await import('./offline/root-handover.js')).handOverAtExit(command.opts());
  });
  program.action(async () => {
    const config = await withReachableWildcards(configOf(program));
    // Load the node's code lazily, so that it does not slow down usage errors and other commands. This uses require()
    // because import() would first scan the whole bundle for its exports, which takes longer than running it.
    const { runNode } = createRequire(__filename)('../node/run.js') as typeof Run;
    beforeNodeRuns();
    const fillDemo = async (address: string, folder: string): Promise<{ statement?: string }> =>
      (await import('./demo/fill-demo.js')).fillDemo(address, folder, config.database.kind !== 'off', config);
    process.exitCode = await runNode(config, config.demo ? fillDemo : undefined);
  });
  try {
    await program.parseAsync(words, { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return;
    const { line, exitCode } =
      error instanceof CommanderError
        ? {
            line: `${redactUsage(usageErrorMessage(error, program))}; see ${helpCommandFor(program)}`,
            exitCode: ExitCode.USAGE,
          }
        : failureOf(error);
    process.stderr.write(`ledger-node: ${line.replaceAll('\n', ' ')}\n`);
    process.exitCode = exitCode;
  }
}
