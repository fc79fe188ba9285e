/**
 * Refuses every option and argument of a program that is given but empty. That is what a shell makes of an unset variable,
 * and `--account "$CUSTOMER"` must not then list all customers.
 */
import { type Command } from 'commander';
import { UsageError } from '../errors/command-errors';

/** The options and arguments whose value is the user's own data, or a position that a loop does not have at first. */
const MAY_BE_EMPTY: ReadonlySet<string> = new Set([
  '--metadata',
  '--param',
  '--page-token',
  '--after',
  // The value of a record, and the words that are to be completed.
  'value',
  'words',
]);

/** Call this after adding the subcommands. */
export function refuseEmptyValues(program: Command): void {
  watchOptions(program);
  program.hook('preAction', (_, { args, registeredArguments: expected }) => {
    for (const [i, value] of args.entries()) {
      const argument = expected[Math.min(i, expected.length - 1)];
      if (argument) refuseEmpty(argument.name(), value, !argument.required);
    }
  });
}

function watchOptions(command: Command): void {
  // Commander's types leave out that a command is an event emitter.
  const events = command as unknown as NodeJS.EventEmitter;
  for (const option of command.options) {
    // This listener must come before the option's parser, which might read an empty text as zero.
    events.prependListener(`option:${option.name()}`, (value: unknown) => {
      if (typeof value === 'string') refuseEmpty(`--${option.name()}`, value, !option.mandatory);
    });
  }
  command.commands.forEach(watchOptions);
}

function refuseEmpty(name: string, value: string, isOptional: boolean): void {
  if (value.trim() !== '' || MAY_BE_EMPTY.has(name)) return;
  const subject = name.startsWith('--') ? name : `the argument <${name}>`;
  throw new UsageError(`${subject} is empty; give a value${isOptional ? ', or leave it out' : ''}`);
}
