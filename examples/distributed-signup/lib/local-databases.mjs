import { isListening } from '../../lib/demonstration.mjs';
import { startPostgres } from '../../lib/postgres.mjs';

/** Starts a Postgres server on each of the ports that is not already in use. */
export async function startDatabases(ports) {
  const started = [];
  for (const port of ports) if (!(await isListening(port))) started.push(await startPostgres({ port }));
  return started;
}
