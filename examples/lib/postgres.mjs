import { createRequire } from 'node:module';
import { onInterrupt } from './program.mjs';

const require = createRequire(import.meta.url);

/**
 * Starts Postgres in a temporary folder, using either the system's installation or the one from the npm dependencies.
 * @param {{ port?: number, settings?: Record<string, string | number> }} [options]
 */
export async function startPostgres(options) {
  require('../../scripts/run/load-typescript.cjs');
  const postgres = await require('../../test/support/postgres.ts').start(options);
  onInterrupt(() => postgres.stop());
  return postgres;
}
