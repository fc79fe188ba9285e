/** One PostgreSQL server without a replica, driven by pgbench with prepared statements. */
import { execFile, execFileSync } from 'node:child_process';
import { chownSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Client } from 'pg';
import { freePorts } from '../../src/bench/free-ports';
import { type Load, type Rate } from '../load/load';
import { type Peer, type PeerCluster, type PeerOptions } from './peer';
import { PeerProcess, type User } from './peer-process';

const run = promisify(execFile);
/** `fsync` and `synchronous_commit` are on by default. These settings keep the data in memory and checkpoints rare. */
const SETTINGS = ['listen_addresses=127.0.0.1', 'unix_socket_directories=', 'shared_buffers=512MB', 'max_wal_size=4GB'];
const SCRIPTS = {
  // Accounts 1 and 2 are the shared ones, and the seller is any other account than the buyer.
  transaction: `\\set buyer random(3, :accounts)
\\set seller 3 + (:buyer - 3 + random(1, :accounts - 3)) % (:accounts - 2)
select sale(:buyer, :seller);`,
  balance: `\\set account random(1, :accounts)
select balance from accounts where id = :account;`,
};

export const postgres: Peer = {
  title: 'PostgreSQL, unreplicated',
  program: { name: 'postgres', versionArgument: '--version' },
  start,
};

export interface PostgresServer {
  readonly url: string;
  /** The id of the main process. */
  readonly pid: number;
  /** Returns a load that runs a pgbench script. */
  load(script: string, clients: number): Load;
  close(): Promise<void>;
}

async function start(options: PeerOptions): Promise<PeerCluster> {
  const { accounts } = options;
  const server = await startPostgres(options, [
    readFileSync(join(__dirname, 'postgres-schema.sql'), 'utf8'),
    `insert into accounts (id) select generate_series(1, ${accounts})`,
    'vacuum analyze accounts',
  ]);
  return {
    async prepare({ operation, inFlight }) {
      const script = operation === 'transaction' ? SCRIPTS.transaction : SCRIPTS.balance;
      return server.load(script.replaceAll(':accounts', String(accounts)), inFlight);
    },
    close: () => server.close(),
  };
}

/** Starts a server on a free loopback port, and runs the statements in its empty database. */
export async function startPostgres(
  { folder, command, signal }: Pick<PeerOptions, 'folder' | 'command' | 'signal'>,
  statements: readonly string[],
): Promise<PostgresServer> {
  const programs = dirname(realpathSync(command));
  const user = unprivilegedUserFor(folder);
  const data = join(folder, 'data');
  const initdb = [
    '--pgdata',
    data,
    '--username',
    'postgres',
    '--auth',
    'trust',
    '--no-locale',
    '--encoding=UTF8',
    '--no-sync',
  ];
  await run(join(programs, 'initdb'), initdb, { ...user, cwd: folder, signal });
  const [port] = await freePorts(1);
  const url = `postgres://postgres@127.0.0.1:${port}/postgres?sslmode=disable`;
  const flags = ['-D', data, '-p', String(port), ...SETTINGS.flatMap((setting) => ['-c', setting])];
  // After SIGQUIT, the server ends its child processes and frees its shared memory.
  const server = PeerProcess.start(command, flags, join(folder, 'postgres.log'), { user, killSignal: 'SIGQUIT' });
  try {
    await createSchema(await server.until('a connection', () => connect(url)), statements);
  } catch (error) {
    await server.kill();
    throw error;
  }
  return {
    url,
    pid: Number.parseInt(readFileSync(join(data, 'postmaster.pid'), 'utf8'), 10),
    load(text, clients) {
      const script = join(folder, 'script.sql');
      const load = ['--no-vacuum', '--protocol=prepared', `--client=${clients}`];
      return async (seconds) => {
        writeFileSync(script, text);
        // pgbench runs for whole seconds only.
        const args = [...load, `--file=${script}`, `--time=${Math.ceil(seconds)}`, url];
        return parsePgbenchOutput((await run(join(programs, 'pgbench'), args, { signal })).stdout);
      };
    },
    close: () => server.kill(),
  };
}

/** PostgreSQL refuses to run as root. In that case this gives the folder to `nobody`, and returns that user. */
function unprivilegedUserFor(folder: string): User | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }));
  const user = { uid: id('-u'), gid: id('-g') };
  chownSync(folder, user.uid, user.gid);
  return user;
}

async function connect(url: string): Promise<Client> {
  const client = new Client(url);
  await client.connect();
  return client;
}

async function createSchema(client: Client, statements: readonly string[]): Promise<void> {
  try {
    for (const statement of statements) await client.query(statement);
  } finally {
    await client.end();
  }
}

export function parsePgbenchOutput(text: string): Rate {
  const [, rate] = /^tps = ([\d.]+) \(without initial connection time\)$/m.exec(text) ?? [];
  if (rate === undefined) throw new Error(`pgbench printed no rate; version 14 or later is needed:\n${text}`);
  return { perSecond: Number(rate) };
}
