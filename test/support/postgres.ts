import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { migrate, migrationsDigest } from '../../src/projection/schema/migrate';
import { findPostgres, tryToRun, type RunAs } from './postgres-binaries';
import { PostgresProcess } from './postgres-process';
import { createDataFolder, createFilledDataFolder } from './postgres-template';

/** A real Postgres server for one test, on loopback and in a temporary folder. */
export interface TestPostgres {
  /** The superuser's `postgres://…` URL. It stays the same across {@link TestPostgres.restart}. */
  readonly url: string;
  /** Creates a further database, as the first one was at the start, and returns its URL. */
  createDatabase(): Promise<string>;
  /** Shuts down cleanly and removes the folder. Safe to call more than once. */
  stop(): Promise<void>;
  /** Simulates a crash with SIGKILL, and keeps the data. Resolves when all the server's processes have exited. */
  kill9(): Promise<void>;
  /** Shuts down cleanly and keeps the data. */
  shutDown(): Promise<void>;
  /** Restarts the server with the same data and port. If it is still running, it is first shut down cleanly. */
  restart(): Promise<void>;
}

export interface StartOptions {
  /** Whether databases begin with the current schema. This suits only a ledger of this release with one partition. */
  readonly migrated?: boolean;
  /** Default: any free port. */
  readonly port?: number;
  /** Settings for postgresql.conf, such as `max_prepared_transactions`. */
  readonly settings?: Readonly<Record<string, string | number>>;
}

const NO_POSTGRES =
  'This test needs the programs of a Postgres server. Install them, as with "apt-get install postgresql" or from ' +
  'conda-forge, and put initdb and postgres on PATH unless they are in /usr/lib/postgresql.';
const PORT_ATTEMPTS = 5;

export async function start(options: StartOptions = {}): Promise<TestPostgres> {
  const runAs = process.getuid?.() === 0 ? unprivilegedUser() : undefined;
  const home = makeHome(runAs);
  try {
    const bin = chooseBinaries(runAs);
    const fill = () => migrateDatabases(new PostgresProcess(bin, home, runAs));
    if (options.migrated) await createFilledDataFolder(bin, home, runAs, { digest: migrationsDigest('LOGGED'), fill });
    else createDataFolder(bin, home, runAs);
    let databases = 0;
    const { server, port } = await startServer(new PostgresProcess(bin, home, runAs, options.settings), options.port);
    return {
      url: urlOf(port, 'postgres'),
      createDatabase: async () => {
        const name = `ledger_${++databases}`;
        await inDatabase(urlOf(port, 'postgres'), (database) => database.script(`CREATE DATABASE ${name}`));
        return urlOf(port, name);
      },
      stop: async () => {
        await server.stop();
        rmSync(home, { recursive: true, force: true });
      },
      kill9: () => server.kill(),
      shutDown: () => server.stop(),
      restart: async () => {
        await server.stop();
        await server.start(port);
      },
    };
  } catch (error) {
    rmSync(home, { recursive: true, force: true });
    throw error;
  }
}

function urlOf(port: number, database: string): string {
  return `postgres://postgres@127.0.0.1:${port}/${database}`;
}

async function inDatabase(url: string, work: (database: PostgresDatabase) => Promise<void>): Promise<void> {
  const database = await PostgresDatabase.connect(url);
  await work(database).finally(() => database.close());
}

/** `CREATE DATABASE` copies template1. */
async function migrateDatabases(process: PostgresProcess): Promise<void> {
  const { server, port } = await startServer(process, undefined);
  try {
    for (const name of ['postgres', 'template1']) await inDatabase(urlOf(port, name), migrate);
  } finally {
    await server.stop();
  }
}

/** Returns this machine's unprivileged user. Postgres requires its user to have an entry in the passwd file. */
function unprivilegedUser(): RunAs {
  const entries = readFileSync('/etc/passwd', 'utf8')
    .split('\n')
    .map((line) => line.split(':'));
  const [, , uid, gid] = entries.find(([name]) => name === 'nobody') ?? [];
  if (uid === undefined || gid === undefined) {
    throw new Error('Postgres refuses to run as root, and /etc/passwd has no user "nobody". Run the tests as a user.');
  }
  return { uid: Number(uid), gid: Number(gid) };
}

function makeHome(runAs: RunAs | undefined): string {
  const parent = [tmpdir(), '/tmp', '/var/tmp'].find((dir) => runAs === undefined || othersMayEnter(dir));
  if (parent === undefined) {
    throw new Error(`No temporary folder can be entered by user ${runAs?.uid}: set TMPDIR to one that can.`);
  }
  const home = mkdtempSync(join(parent, 'ledger-pg-'));
  mkdirSync(join(home, 'sockets'));
  if (runAs) {
    for (const dir of [home, join(home, 'sockets')]) chownSync(dir, runAs.uid, runAs.gid);
  }
  return home;
}

function othersMayEnter(dir: string): boolean {
  const enterable = (statSync(dir, { throwIfNoEntry: false })?.mode ?? 0) & 0o001;
  return enterable !== 0 && (dirname(dir) === dir || othersMayEnter(dirname(dir)));
}

function chooseBinaries(runAs: RunAs | undefined): string {
  const problems: string[] = [];
  for (const bin of findPostgres()) {
    const problem = tryToRun(bin, runAs);
    if (problem === undefined) return bin;
    problems.push(problem);
  }
  if (problems.length === 0) throw new Error(NO_POSTGRES);
  throw new Error(`No Postgres runs as the user ${runAs?.uid ?? 'of this test'}: ${problems.join('; ')}`);
}

/** Retries a few times, because another process may take the free port before Postgres binds it. */
async function startServer(
  server: PostgresProcess,
  wanted: number | undefined,
): Promise<{ server: PostgresProcess; port: number }> {
  for (let attempt = 1; ; attempt++) {
    const port = wanted ?? (await freePorts(1))[0]!;
    try {
      await server.start(port);
      return { server, port };
    } catch (error) {
      const taken = error instanceof Error && error.message.includes('could not bind');
      if (!taken || wanted !== undefined || attempt === PORT_ATTEMPTS) throw error;
    }
  }
}
