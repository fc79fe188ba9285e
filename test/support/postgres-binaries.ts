import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';

/** Postgres refuses to run as root, so a test that runs as root starts it as another user. */
export interface RunAs {
  readonly uid: number;
  readonly gid: number;
}

/**
 * Runs `postgres --version` as the user who will run the server.
 * @returns undefined if it works, and otherwise the reason (no permission, a missing library, another architecture)
 */
export function tryToRun(bin: string, runAs: RunAs | undefined): string | undefined {
  const run = spawnSync(join(bin, 'postgres'), ['--version'], { ...runAs, cwd: '/', encoding: 'utf8' });
  if (run.error) return run.error.message;
  return run.status === 0 ? undefined : `${join(bin, 'postgres')} --version ended with ${run.status}: ${run.stderr}`;
}

/**
 * Returns the folders with initdb and postgres: first those on PATH, and then Debian's, the newest first. Use
 * {@link tryToRun} to check whether one actually runs.
 */
export function findPostgres(): string[] {
  const onPath = (process.env['PATH'] ?? '').split(delimiter).filter(hasServer).map(installationOf);
  const debian = '/usr/lib/postgresql';
  const byVersion = existsSync(debian)
    ? readdirSync(debian)
        .sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10))
        .map((version) => join(debian, version, 'bin'))
        .filter(hasServer)
    : [];
  return [...new Set([...onPath, ...byVersion])];
}

function hasServer(dir: string): boolean {
  return dir !== '' && existsSync(join(dir, 'postgres')) && existsSync(join(dir, 'initdb'));
}

/** Resolves symbolic links, because Postgres looks for its libraries and catalog next to the real executable. */
function installationOf(dir: string): string {
  return dirname(realpathSync(join(dir, 'postgres')));
}
