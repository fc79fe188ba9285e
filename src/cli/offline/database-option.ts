import type { Command } from 'commander';
import { type NodeConfig, parseDatabase } from '../../node/config/node-config';
import { OptionError } from '../../node/config/units';

export function addDatabaseOption(command: Command): Command {
  return command.option('--database-url <URL>', 'the --database-url of the node (default: the embedded Postgres)');
}

/**
 * Parses the `--database-url` option.
 * @throws OptionError if the URL is `off`
 */
export function databaseOf(url: string | undefined): NodeConfig['database'] {
  if (url === undefined) return { kind: 'embedded' };
  const database = parseDatabase(url);
  if (database.kind === 'off') throw new OptionError('--database-url: with "off" there is no projection');
  return database;
}
