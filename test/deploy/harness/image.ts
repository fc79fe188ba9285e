/** Stand-ins for container images. They use this machine's /usr, with the files of a built checkout on top. */
import { readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findPostgres } from '../../support/postgres-binaries';

/** The id that the users `ledger` and `postgres` have in their images. */
export const IMAGE_USER_ID = 999;

export interface Mount {
  readonly source: string;
  readonly target: string;
  readonly readOnly?: boolean | undefined;
}

export interface Image {
  readonly user: string;
  readonly workingFolder: string;
  readonly entrypoint: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly files: readonly Mount[];
  /** Symbolic links in /usr/local/bin, by name. */
  readonly commands: Readonly<Record<string, string>>;
  /** The folders that belong to the user, with their modes. Docker copies the owner and the mode to a new volume. */
  readonly userFolders: ReadonlyMap<string, number>;
  readonly healthCheck: readonly string[] | undefined;
  /** The folder on this machine in which the containers of the image share their compiled JavaScript. */
  readonly bytecodeCache?: string;
}

/** Reads the last stage of the checkout's Dockerfile. `./scripts/test-image` tests that file with a real build. */
export function ledgerImage(checkout: string): Image {
  const stage = readFileSync(join(checkout, 'docker', 'Dockerfile'), 'utf8')
    .replaceAll('\\\n', ' ')
    .split(/^FROM /m)
    .at(-1)!;
  const all = (pattern: RegExp): string[][] => [...stage.matchAll(pattern)].map((match) => match.slice(1));
  const one = (pattern: RegExp): string => {
    const found = pattern.exec(stage)?.[1];
    if (found === undefined) throw new Error(`The harness finds nothing like ${pattern} in the Dockerfile.`);
    return found;
  };
  const workingFolder = one(/^WORKDIR (.+)/m);
  const copied = all(/^COPY (.+)/gm).flatMap(([line]) => line!.split(/\s+/).filter((word) => word.startsWith('/src/')));
  const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string };
  const node = realpathSync(process.execPath);
  const userFolders = new Map([[one(/--home-dir (\S+)/), 0o755]]);
  for (const [mode, paths] of all(/install --directory --owner \S+ --mode (\d+) ([^&\n]+)/g)) {
    for (const path of paths!.trim().split(/\s+/)) userFolders.set(path, parseInt(mode!, 8));
  }
  return {
    user: one(/^USER (.+)/m),
    workingFolder,
    entrypoint: JSON.parse(one(/^ENTRYPOINT (.+)/m)) as string[],
    environment: Object.fromEntries(all(/^ENV (\w+)=(.+)/gm)) as Record<string, string>,
    files: [
      // Some builds of Node.js need the libraries beside them.
      { source: dirname(dirname(node)), target: '/opt/node' },
      ...copied.map((path) => ({
        source: path.replace('/src', checkout),
        target: join(workingFolder, basename(path)),
      })),
    ],
    commands: {
      node: join('/opt/node', basename(dirname(node)), basename(node)),
      ...Object.fromEntries(all(/ln -s (\S+) \/usr\/local\/bin\/(\S+)/g).map(([path, name]) => [name!, path!])),
    },
    userFolders,
    healthCheck: JSON.parse(one(/^HEALTHCHECK .* CMD (.+)/m)) as string[],
    // Entries are found by the path of a file, which is the same in all releases.
    bytecodeCache: join(checkout, 'node_modules', '.cache', 'ledger-node-image-bytecode', version),
  };
}

/** Returns the folder with the programs of a Postgres that is installed under /usr, if there is one. */
export function postgresPrograms(): string | undefined {
  return findPostgres().find((bin) => bin.startsWith('/usr/'));
}

/** Runs this machine's Postgres, whatever its version, with the variables and folders of the official image. */
export function postgresImage(): Image {
  return {
    user: 'postgres',
    workingFolder: '/',
    entrypoint: ['sh', '/opt/start-postgres.sh'],
    environment: { PATH: `${postgresPrograms()}:/usr/bin:/bin`, PGDATA: '/var/lib/postgresql/data', PGHOST: '/tmp' },
    files: [{ source: join(__dirname, 'start-postgres.sh'), target: '/opt/start-postgres.sh' }],
    commands: {},
    userFolders: new Map([['/var/lib/postgresql/data', 0o700]]),
    healthCheck: undefined,
  };
}
