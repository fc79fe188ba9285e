import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { POSTGRES_VERSION } from '../../src/projection/embedded/embedded-backend';

/** Writes the files that `EmbeddedFolder` looks at, for tests that need no running Postgres. */
export function writePostgresFiles(dataDir: string, isShutDown = true): void {
  mkdirSync(join(dataDir, 'global'), { recursive: true });
  writeFileSync(join(dataDir, 'PG_VERSION'), `${POSTGRES_VERSION}\n`);
  writeFileSync(join(dataDir, 'global', 'pg_control'), Buffer.alloc(32).fill(isShutDown ? 1 : 6, 16, 17));
}
