import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { type NodeConfig, parseDatabase } from '../../node/config/node-config';
import { environmentName } from '../../node/config/option-table';
import { OptionError } from '../../node/config/units';

const VARIABLE = environmentName('database-url');

export function addDatabaseOption(command: Command): Command {
  return command.option(
    '--database-url <URL>',
    `the --database-url of the node (default: ${VARIABLE}, or else the embedded Postgres)`,
  );
}

/**
 * Returns the database that `--database-url` or the node's variable names. In a container, only the variable has it.
 * @throws OptionError if the option is `off`
 */
export function databaseOf(url: string | undefined): NodeConfig['database'] {
  if (url === 'off') throw new OptionError('--database-url: with "off" there is no projection');
  const text = url ?? (process.env[VARIABLE] || 'off');
  return text === 'off' ? { kind: 'embedded' } : parseDatabase(text);
}

/**
 * The commands do not read the node's configuration file. Without an embedded Postgres, the node probably uses a server,
 * whose rows a command would leave as they are, although it succeeds.
 * @param otherwise returns the advice for a node that does use the embedded Postgres in this folder
 * @throws OptionError if the command would use an embedded Postgres that does not exist
 */
export async function requireDatabase(
  database: NodeConfig['database'],
  dataDir: string,
  otherwise: (folder: string) => string,
): Promise<void> {
  // Loaded lazily, so that it does not slow down the other uses of `verify`.
  const { projectionTarget } = await import('../../node/projection.js');
  const target = projectionTarget({ database, dataDir });
  if (target.kind === 'postgres' || existsSync(target.dir)) return;
  throw new OptionError(
    `${dataDir} has no embedded Postgres. If the node uses a Postgres server, repeat the command with its ` +
      `--database-url. Otherwise ${otherwise(target.dir)}`,
  );
}
