/** The `context add`, `context list` and `context remove` commands. A context is a named set of connection settings. */
import { resolve } from 'node:path';
import { type Command } from 'commander';
import { type Context, type Environment, readContexts, writeContexts } from '../../../client/contexts';
import { ClientCredentials } from '../../../client/transport/credentials';
import { parseAddresses } from '../../../client/settings';
import { type ConnectOptions, contextFromOptions } from '../connect';
import { type Session } from '../session';
import { UsageError } from '../terminal';

const NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

export function addContextCommands(program: Command, session: () => Session): void {
  const context = program
    .command('context')
    .description('manage named connection settings, for use with --context or LEDGER_CONTEXT');
  context
    .command('add')
    .description(
      'save --addr, --ca, --cert, --key and the access token under a name, replacing any context of that name',
    )
    .argument('<name>')
    .action((name: string) => add(session(), name, program.opts<ConnectOptions>()));
  context
    .command('list')
    .description('list the contexts and their servers')
    .action(() => list(session()));
  context
    .command('remove')
    .description('remove a context')
    .argument('<name>')
    .action((name: string) => remove(session(), name));
}

function add(session: Session, name: string, options: ConnectOptions): void {
  if (!NAME_PATTERN.test(name))
    throw new UsageError(`"${name}" is not a valid name: use 1 to 63 letters, digits, ".", "_" or "-"`);
  const settings = contextFromOptions(options);
  if (settings.addr === undefined)
    throw new UsageError(`--addr is missing: give the server addresses for context "${name}"`);
  parseAddresses('--addr', settings.addr);
  const context = withAbsolutePaths(settings);
  // Load the credential files now, so that problems are reported here and not on first use.
  new ClientCredentials(context);
  const { environment } = session.terminal;
  writeContexts(environment, new Map([...readContexts(environment), [name, context]]));
  session.output.record({ added: name }, [['added', name]]);
}

/** Makes file paths absolute, because the context will also be used from other directories. */
function withAbsolutePaths(context: Context): Context {
  const toAbsolutePath = (file: string): string => (file === 'system' ? file : resolve(file));
  return Object.fromEntries(
    Object.entries(context).map(([key, value]: [string, string]) => [
      key,
      key.endsWith('File') ? toAbsolutePath(value) : value,
    ]),
  );
}

function list(session: Session): void {
  const contexts = [...readContexts(session.terminal.environment)];
  session.output.list(
    {
      contexts: contexts.map(([name, { accessToken, ...context }]) => ({
        name,
        ...context,
        hasAccessToken: accessToken !== undefined,
      })),
    },
    ['name', 'servers', 'TLS', 'shows'],
    contexts.map(([name, context]) => [name, context.addr ?? '', context.caFile ?? 'no', describeCredentials(context)]),
  );
}

function describeCredentials({ accessToken, accessTokenFile, certFile }: Context): string {
  return (
    [certFile, accessToken === undefined ? accessTokenFile : 'an access token']
      .filter((credential) => credential !== undefined)
      .join(', ') || 'nothing'
  );
}

function remove(session: Session, name: string): void {
  const environment: Environment = session.terminal.environment;
  const contexts = new Map(readContexts(environment));
  if (!contexts.delete(name)) throw new UsageError(`No context is named "${name}"; see: ledger context list`);
  writeContexts(environment, contexts);
  session.output.record({ removed: name }, [['removed', name]]);
}
