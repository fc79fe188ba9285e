/**
 * Connects to the Postgres server that a URL specifies. Handles multiple hosts, TLS and authentication, and detects
 * connection poolers and standbys.
 */
import { Socket } from 'node:net';
import { Client, DatabaseError } from 'pg';
import { DatabaseFullError, DatabaseLostError } from '../database';
import { parsePostgresUrl, type PostgresHost, type PostgresSettings, type SslMode } from './postgres-url';
import { haveOwnSessions } from './session-probe';
import { messageOf } from '../../platform/error-text';
import { isLoopback } from '../../platform/loopback';
import { systemNames } from '../../platform/name-lookup';

interface ConnectOptions {
  /** The `application_name` that the server shows for the connection. */
  readonly name: string;
  /** Connection timeout per host, in milliseconds. */
  readonly connectTimeout: number;
  /** Whether statements are sent without waiting for the answers to earlier ones. */
  readonly isPipelined?: boolean | undefined;
}

export interface PostgresConnection {
  readonly client: Client;
  /**
   * True if the connection goes through a pooler in transaction mode, such as PgBouncer. Each transaction may
   * then run in a different session, and other applications use that session before and after the transaction.
   */
  readonly isPooled: boolean;
  /** True if the connection goes through a pooler of any kind, or another proxy that reads its messages. */
  readonly isProxied: boolean;
  /** True if the server is a standby, which accepts no writes. */
  readonly isStandby: boolean;
  /** The server's `server_version_num`, such as 170004. */
  readonly serverVersion: number;
}

/** Idle time before TCP keep-alive probes start, so that a connection dropped by a firewall is detected. */
const KEEP_ALIVE_DELAY_MS = 15_000;
/** A type parser that leaves every value as the text that Postgres sends. */
const getTextParser = () => (value: string) => value;
const TOO_MANY_CONNECTIONS_CODE = '53300';
/** The driver's error for a server without TLS, which has no code. */
const NO_TLS_MESSAGE = 'The server does not support SSL connections';
/** How long the result of probing a proxy is used. */
const PROBE_LIFETIME_MS = 600_000;

/** The last probe of each proxy, by address, user and database. `isPooled` is undefined if the probe failed. */
const probes = new Map<string, { readonly isPooled: Promise<boolean | undefined>; readonly expiresAt: number }>();

/**
 * Connects to the first host that accepts writes. If no host accepts writes, connects to the first reachable standby,
 * which is enough for read-only callers.
 * @throws DatabaseLostError if no host is reachable
 */
export async function connectToPostgres(url: string, options: ConnectOptions): Promise<PostgresConnection> {
  const settings = parsePostgresUrl(url);
  const failures: string[] = [];
  let standby: PostgresConnection | undefined;
  let isFull = false;
  for (const host of settings.hosts) {
    try {
      const connection = await connectToHost(settings, host, options);
      if (!connection.isStandby) {
        await standby?.client.end();
        return connection;
      }
      if (standby) await connection.client.end();
      standby ??= connection;
    } catch (error) {
      isFull ||= error instanceof Error && isRefusedAsFull(error.cause);
      failures.push(
        settings.hosts.length > 1 ? `${host.host}:${host.port}: ${errorMessageOf(error)}` : errorMessageOf(error),
      );
    }
  }
  if (standby) return standby;
  const message = `Postgres cannot be reached: ${failures.join('; ')}.`;
  throw isFull ? new DatabaseFullError(message) : new DatabaseLostError(message);
}

function isRefusedAsFull(error: unknown): boolean {
  return error instanceof DatabaseError && error.code === TOO_MANY_CONNECTIONS_CODE;
}

/**
 * Returns an error's message. If a host name has several addresses, a refused connection causes an AggregateError,
 * which has no message of its own.
 */
export function errorMessageOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(errorMessageOf).join('; ');
  return messageOf(error);
}

async function connectToHost(
  settings: PostgresSettings,
  host: PostgresHost,
  options: ConnectOptions,
): Promise<PostgresConnection> {
  const failures: string[] = [];
  const timeout = settings.connectTimeout ?? options.connectTimeout;
  for (const encrypted of encryptionAttempts(settings.sslMode, host)) {
    const newClient = (): Client => clientFor(settings, host, encrypted, options);
    const client = newClient();
    try {
      const { isProxied, ...server } = await withTimeout(client, timeout, () => open(client, settings));
      const key = JSON.stringify([host, settings.user, settings.database, settings.options]);
      const isPooled = isProxied && (await isPooler(key, () => probe(client, newClient(), settings, timeout)));
      return { client, isPooled, isProxied, ...server };
    } catch (error) {
      client.connection.stream.destroy();
      const failure = errorMessageOf(error);
      if (isRefusedAsFull(error)) throw new Error(failure, { cause: error });
      if (!failures.includes(failure)) failures.push(failure);
    }
  }
  throw new Error(withoutMissingTls(failures).join('; '));
}

/**
 * If a plain connection has failed too, the lack of TLS is not the cause, and would distract from a missing database or
 * a wrong password.
 */
function withoutMissingTls(failures: readonly string[]): readonly string[] {
  return failures.length > 1 ? failures.filter((failure) => failure !== NO_TLS_MESSAGE) : failures;
}

/** Probes a proxy, unless that was done recently. If the probe fails, a pooler is assumed, which works everywhere. */
async function isPooler(key: string, startProbe: () => Promise<boolean | undefined>): Promise<boolean> {
  let last = probes.get(key);
  if (!last || performance.now() > last.expiresAt) {
    last = { isPooled: startProbe(), expiresAt: performance.now() + PROBE_LIFETIME_MS };
    probes.set(key, last);
  }
  const isPooled = await last.isPooled;
  if (isPooled === undefined) probes.delete(key);
  return isPooled ?? true;
}

/**
 * Returns true if the two clients share sessions, or undefined if the probe could not be completed, for example
 * because no second connection is allowed. If `client` has failed, its next statement reports that.
 */
async function probe(
  client: Client,
  other: Client,
  settings: PostgresSettings,
  timeout: number,
): Promise<boolean | undefined> {
  const [probed] = await Promise.allSettled([
    withTimeout(other, timeout, async () => {
      await open(other, settings);
      const isPooled = !(await withTimeout(client, 2 * timeout, () => haveOwnSessions([client, other])));
      await other.end();
      return isPooled;
    }),
  ]);
  other.connection.stream.destroy();
  return probed.status === 'fulfilled' ? probed.value : undefined;
}

/**
 * Returns the encryption settings to try, in the order in which libpq tries them. Without an `sslmode`, loopback
 * connections try plaintext first, because encryption within one machine only costs time.
 */
function encryptionAttempts(mode: SslMode | undefined, { host }: PostgresHost): readonly boolean[] {
  if (host.startsWith('/')) return [false];
  switch (mode ?? (isLoopback(host) ? 'allow' : 'prefer')) {
    case 'disable':
      return [false];
    case 'allow':
      return [false, true];
    case 'prefer':
      return [true, false];
    default:
      return [true];
  }
}

function clientFor(
  { database, options, password, requiresChannelBinding, tls, user }: PostgresSettings,
  { host, port }: PostgresHost,
  encrypted: boolean,
  { name, isPipelined }: ConnectOptions,
): Client {
  const client = new Client({
    host,
    port,
    user,
    password,
    database,
    options,
    ssl: encrypted ? { ...tls } : false,
    enableChannelBinding: encrypted && requiresChannelBinding,
    application_name: name,
    pipeline: isPipelined,
    stream: socketWithSharedLookup,
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEP_ALIVE_DELAY_MS,
    types: { getTypeParser: getTextParser as never },
  });
  // Ignore errors on an idle connection: the next query on the connection reports the failure.
  client.on('error', () => undefined);
  containDriverErrors(client);
  return client;
}

/**
 * The driver reads a server's messages in a listener of the socket, and throws there if one is malformed or unexpected.
 * That must end only the connection, and not the process, which may be the node.
 */
function containDriverErrors({ connection }: Client): void {
  const driver = connection as unknown as { attachListeners(stream: Socket): void };
  const attachListeners = driver.attachListeners.bind(driver);
  driver.attachListeners = (stream) => {
    attachListeners(stream);
    const parse = stream.listeners('data').at(-1) as (data: Buffer) => void;
    stream.off('data', parse).on('data', (data: Buffer) => {
      try {
        parse(data);
      } catch (error) {
        stream.destroy(new Error(`the server sent an invalid message: ${messageOf(error)}`, { cause: error }));
      }
    });
  };
}

/** The driver has no `lookup` option. It calls `connect` with a port and a host, or with the path of a Unix socket. */
function socketWithSharedLookup(): Socket {
  const socket = new Socket();
  const connect = socket.connect.bind(socket);
  return Object.assign(socket, {
    connect: (port: number | string, host?: string) =>
      typeof port === 'string' ? connect(port) : connect({ port, host, ...systemNames.socketOptions }),
  });
}

/**
 * Destroys the connection if `work` takes too long. The first queries need a timeout too, because a pooler may accept
 * the connection but have no free session.
 * @param timeout in milliseconds
 */
async function withTimeout<T>(client: Client, timeout: number, work: () => Promise<T>): Promise<T> {
  const timer = setTimeout(() => abort(client, `no answer within ${timeout / 1000} s`), timeout);
  try {
    return await work();
  } finally {
    clearTimeout(timer);
  }
}

function abort(client: Client, reason: string): void {
  client.connection.stream.destroy(new Error(reason));
}

/** Opens the connection and runs a first query. */
async function open(
  client: Client,
  { requiresChannelBinding }: PostgresSettings,
): Promise<Pick<PostgresConnection, 'isStandby' | 'serverVersion' | 'isProxied'>> {
  if (requiresChannelBinding) requireChannelBinding(client);
  await client.connect();
  const { rows } = await client.query<Record<'pid' | 'version' | 'standby', string>>(
    `SELECT pg_backend_pid() AS pid, current_setting('server_version_num') AS version, pg_is_in_recovery()::text AS standby`,
  );
  const { pid, standby, version } = rows[0] ?? { pid: '', standby: '', version: '' };
  return {
    // Every pooler reports a made-up process id to its clients, but so do some proxies that share no sessions.
    isProxied: Number(pid) !== (client as Client & { readonly processID: number | null }).processID,
    isStandby: standby === 'true',
    serverVersion: Number(version),
  };
}

/**
 * Aborts the connection unless the server offers channel binding. Otherwise the driver would send the password to a
 * server that has not proved that it owns the certificate.
 */
function requireChannelBinding(client: Client): void {
  const { connection } = client;
  let isBindingOffered = false;
  const checkBindingOffered = (): void => {
    if (!isBindingOffered) abort(client, 'the server does not offer channel_binding=require');
  };
  connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
    isBindingOffered = mechanisms.includes('SCRAM-SHA-256-PLUS');
    checkBindingOffered();
  });
  for (const otherAuthEvent of ['authenticationCleartextPassword', 'authenticationMD5Password', 'authenticationOk']) {
    connection.on(otherAuthEvent, checkBindingOffered);
  }
}
