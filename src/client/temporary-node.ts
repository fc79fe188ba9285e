/** Runs `ledger-node --dev` for the tests of an application. See docs/testing.md. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Readable } from 'node:stream';
import { LedgerClient } from './ledger-client';
import { type ClientOptions, type Refusals } from './types';

const TIMEOUT_MS = 60_000;
const MAX_LOG_CHARACTERS = 4_000;
const FLAGS = ['--dev', ...['rpc', 'http', 'bind'].map((name) => `--${name}-addr=127.0.0.1:0`)];
/** The addresses are read from the log. */
const LOG_FLAGS = ['--log-format=json', '--log-level=info'];
const INSTALL_ADVICE =
  'Run "npm ci && npm install --global ." in a checkout of ledger-node, or set LEDGER_TEST_SERVER to the path of the program.';

export interface TemporaryNodeOptions<R extends Refusals = 'reject'> extends Pick<ClientOptions<R>, 'refusals'> {
  /** Further flags of the server, such as `['--partitions', '4']`. */
  readonly flags?: readonly string[];
}

export interface TemporaryNode<R extends Refusals = 'reject'> {
  /** The gRPC address, as host:port. */
  readonly address: string;
  /** The URL of the HTTP API and the console. */
  readonly url: string;
  readonly client: LedgerClient<R>;
  /**
   * Moves the ledger's clock forward by some milliseconds, or to a time. Resolves to the new time, once the holds that
   * have expired by then are released.
   */
  advanceClock(step: number | Date): Promise<Date>;
  /** Closes the client, stops the node and deletes its data. */
  stop(): Promise<void>;
}

/** Starts an empty node on free ports. Accounts in its ledger `USD` open on first use and may be overdrawn. */
export async function startTemporaryNode<R extends Refusals = 'reject'>({
  flags = [],
  refusals,
}: TemporaryNodeOptions<R> = {}): Promise<TemporaryNode<NoInfer<R>>> {
  const program = process.env['LEDGER_TEST_SERVER'] || 'ledger-node';
  const child = spawn(program, [...FLAGS, ...flags, ...LOG_FLAGS], {
    env: serverEnvironment(),
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = new Promise((resolve) => child.once('close', resolve));
  const interrupt = (): void => void child.kill('SIGINT');
  process.once('exit', interrupt);
  const end = async (): Promise<void> => {
    process.off('exit', interrupt);
    interrupt();
    const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
    await ended;
    clearTimeout(timer);
  };
  try {
    const { rpc: address, http } = await untilServing(child);
    const url = `http://${http}`;
    // This returns when all partitions answer.
    await advanceClock(url, 0);
    const client = await LedgerClient.connect<R>({
      addresses: [address],
      timeoutMs: TIMEOUT_MS,
      ...(refusals && { refusals }),
    });
    return {
      address,
      url,
      client,
      advanceClock: (step) => advanceClock(url, step),
      stop: () => client.close().finally(end),
    };
  } catch (error) {
    await end();
    throw error;
  }
}

/** Leaves out the settings of a real node, such as its database, and finds a server that a project has installed. */
function serverEnvironment(): NodeJS.ProcessEnv {
  const folders = [process.env['PATH']];
  for (let folder = process.cwd(); folder !== dirname(folder); folder = dirname(folder))
    folders.push(join(folder, 'node_modules', '.bin'));
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('LEDGER_NODE_'));
  return { ...Object.fromEntries(inherited), PATH: folders.join(delimiter) };
}

interface Addresses {
  readonly rpc: string;
  readonly http: string;
}

function untilServing(child: ChildProcessByStdio<null, null, Readable>): Promise<Addresses> {
  let timer: NodeJS.Timeout;
  let log = '';
  return new Promise<Addresses>((resolve, reject) => {
    const fail = (): void => reject(new Error(`ledger-node did not start. Its log ends with:\n${log}`));
    timer = setTimeout(fail, TIMEOUT_MS);
    child.once('close', fail).on('error', (cause) => {
      reject(new Error(`The server ${child.spawnfile} is not installed. ${INSTALL_ADVICE}`, { cause }));
    });
    createInterface(child.stderr).on('line', (line) => {
      log = `${log}${line}\n`.slice(-MAX_LOG_CHARACTERS);
      if (line.endsWith('"msg":"serving"}')) resolve(JSON.parse(line) as Addresses);
    });
  }).finally(() => clearTimeout(timer));
}

async function advanceClock(url: string, step: number | Date): Promise<Date> {
  const body = JSON.stringify(typeof step === 'number' ? { advance_ms: step } : { to: step });
  const response = await fetch(`${url}/api/v1/dev/clock`, {
    method: 'POST',
    body,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`The request to move the clock failed: ${await response.text()}`);
  const { time } = (await response.json()) as { time: number };
  return new Date(time / 1_000);
}
