import type { ClientOptions, Refusals } from '../client';
import { nodeConfig, type NodeConfig, type RawOptions } from '../node/config/node-config';
import { mergeSources } from '../node/config/sources';
import type { EventLog } from '../platform/environment';

export interface EmbeddedOptions<R extends Refusals = 'reject'> extends Pick<ClientOptions<R>, 'refusals'> {
  /** The folder in which the ledger is stored. Either this or `inMemory` is required. */
  readonly dataDir?: string;
  /** If true, the ledger is kept in memory, and everything is lost when it stops. */
  readonly inMemory?: boolean;
  /** The port for gRPC on 127.0.0.1. Default: a free one. */
  readonly port?: number;
  /** The port for HTTP and the console on 127.0.0.1; 0 selects a free port. Default: no HTTP. */
  readonly httpPort?: number;
  /**
   * If true, accounts in the ledger `USD` are opened on first use and may be overdrawn, as with `ledger-node --dev`.
   * This applies only when the ledger is first created.
   */
  readonly dev?: boolean;
  /**
   * The database for statements, historical balances and SQL: `embedded` starts a Postgres in another process, and
   * `postgres://…` uses an existing server. Default: `off`.
   */
  readonly databaseUrl?: string;
  /** A logger for the node's messages, such as a pino logger. Default: nothing is logged. */
  readonly log?: EventLog;
  /**
   * Called after the ledger has stopped because of a fatal error, such as a failed disk write. Without this callback,
   * the error is thrown and ends the process.
   */
  readonly onFailure?: (error: unknown) => void;
}

const NODE_NAME = 'embedded';
/** Short timeouts, because a single node has no peers to wait for and no heartbeats to miss. */
const TIMING_OPTIONS = { 'election-timeout': '20ms-40ms', 'heartbeat-interval': '10ms' };
const KNOWN_OPTIONS: readonly (keyof EmbeddedOptions)[] = [
  'dataDir',
  'inMemory',
  'port',
  'httpPort',
  'dev',
  'databaseUrl',
  'log',
  'onFailure',
  'refusals',
];
const MAX_PORT = 65_535;

/**
 * Builds the node configuration from these options. Throws a TypeError or an OptionError that names the invalid option.
 */
export function nodeConfigOf(options: EmbeddedOptions<Refusals>, dataDir: string): NodeConfig {
  checkOptions(options);
  const { port = 0, httpPort, databaseUrl = 'off', dev = false } = options;
  const raw: RawOptions = {
    'node-name': NODE_NAME,
    'data-dir': dataDir,
    'bind-addr': '127.0.0.1:0',
    'rpc-addr': `127.0.0.1:${port}`,
    'http-addr': httpPort === undefined ? 'off' : `127.0.0.1:${httpPort}`,
    ...(databaseUrl !== 'embedded' && { 'database-url': databaseUrl }),
    bootstrap: true,
    ...TIMING_OPTIONS,
  };
  return { ...nodeConfig(mergeSources(raw, {}, undefined), false), dev };
}

/** Validates the options at run time, because JavaScript callers have no compiler to catch a misspelt option. */
function checkOptions(options: EmbeddedOptions<Refusals>): void {
  for (const name of Object.keys(options)) {
    if ((KNOWN_OPTIONS as readonly string[]).includes(name)) continue;
    throw new TypeError(`startLedger: "${name}" is not an option. There are ${KNOWN_OPTIONS.join(', ')}.`);
  }
  for (const name of ['port', 'httpPort'] as const) {
    const port = options[name];
    if (port === undefined || (Number.isInteger(port) && port >= 0 && port <= MAX_PORT)) continue;
    throw new TypeError(`startLedger: ${name} is a whole number from 0 to ${MAX_PORT}, not ${String(port)}.`);
  }
  const { dataDir, inMemory = false, refusals = 'reject' } = options;
  if (!['reject', 'return'].includes(refusals)) throw new TypeError("startLedger: refusals is 'reject' or 'return'.");
  if (typeof inMemory !== 'boolean') throw new TypeError('startLedger: inMemory is true or false.');
  if (inMemory && dataDir !== undefined) throw new TypeError('startLedger: give either dataDir or inMemory, not both.');
  // An unset environment variable must not turn a stored ledger into one that loses everything.
  if (!inMemory && !dataDir) {
    const problem = `dataDir is ${dataDir === '' ? 'empty' : 'missing'}`;
    throw new TypeError(
      `startLedger: ${problem}. Name a folder, or pass inMemory: true to lose everything at the stop.`,
    );
  }
}
