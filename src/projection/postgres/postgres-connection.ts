/**
 * Connects to the Postgres server that a URL specifies. Handles multiple hosts, TLS and authentication, and detects
 * connection poolers and standbys.
 */
import { Client } from 'pg';
import { DatabaseLostError } from '../database';
import { parsePostgresUrl, type PostgresHost, type PostgresSettings, type SslMode } from './postgres-url';
import { messageOf } from '../../platform/error-text';
import { isLoopback } from '../../platform/loopback';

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
   * True if the connection goes through a pooler such as PgBouncer, Supavisor or Neon's pooler. Each transaction may
   * then run in a different session, and other applications use that session before and after the transaction.
   */
  readonly isPooled: boolean;
  /** True if the server is a standby, which accepts no writes. */
  readonly isStandby: boolean;
  /** The server's `server_version_num`, such as 170004. */
  readonly serverVersion: number;
}

/** Idle time before TCP keep-alive probes start, so that a connection dropped by a firewall is detected. */
const KEEP_ALIVE_DELAY_MS = 15_000;
/** A type parser that leaves every value as the text that Postgres sends. */
const getTextParser = () => (value: string) => value;

/**
 * Connects to the first host that accepts writes. If no host accepts writes, connects to the first reachable standby,
 * which is enough for read-only callers.
 * @throws DatabaseLostError if no host is reachable
 */
export async function connectToPostgres(url: string, options: ConnectOptions): Promise<PostgresConnection> {
  const settings = parsePostgresUrl(url);
  const failures: string[] = [];
  let standby: PostgresConnection | undefined;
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
      failures.push(
        settings.hosts.length > 1 ? `${host.host}:${host.port}: ${errorMessageOf(error)}` : errorMessageOf(error),
      );
    }
  }
  if (standby) return standby;
  throw new DatabaseLostError(`Postgres cannot be reached: ${failures.join('; ')}.`);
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
  for (const encrypted of encryptionAttempts(settings.sslMode, host)) {
    const client = clientFor(settings, host, encrypted, options);
    try {
      return await open(client, settings.requiresChannelBinding, settings.connectTimeout ?? options.connectTimeout);
    } catch (error) {
      client.connection.stream.destroy();
      const failure = errorMessageOf(error);
      if (!failures.includes(failure)) failures.push(failure);
    }
  }
  throw new Error(failures.join('; '));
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
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEP_ALIVE_DELAY_MS,
    types: { getTypeParser: getTextParser as never },
  });
  // Ignore errors on an idle connection: the next query on the connection reports the failure.
  client.on('error', () => undefined);
  return client;
}

/**
 * Opens the connection and runs a first query.
 * @param timeout in milliseconds. The timeout covers the first query too, because a pooler may accept the connection
 *   but have no free session.
 */
async function open(client: Client, requiresChannelBinding: boolean, timeout: number): Promise<PostgresConnection> {
  const abort = (reason: string): unknown => client.connection.stream.destroy(new Error(reason));
  const timer = setTimeout(() => abort(`no answer within ${timeout / 1000} s`), timeout);
  try {
    if (requiresChannelBinding) requireChannelBinding(client, abort);
    await client.connect();
    const { rows } = await client.query<Record<'pid' | 'version' | 'standby', string>>(
      `SELECT pg_backend_pid() AS pid, current_setting('server_version_num') AS version, pg_is_in_recovery()::text AS standby`,
    );
    const { pid, standby, version } = rows[0] ?? { pid: '', standby: '', version: '' };
    return {
      client,
      // A pooler reports a made-up process id to its clients. That id differs from the process id of the real backend.
      isPooled: Number(pid) !== (client as Client & { readonly processID: number | null }).processID,
      isStandby: standby === 'true',
      serverVersion: Number(version),
    };
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Aborts the connection unless the server offers channel binding. Otherwise the driver would send the password to a
 * server that has not proved that it owns the certificate.
 */
function requireChannelBinding({ connection }: Client, abort: (reason: string) => unknown): void {
  let isBindingOffered = false;
  const checkBindingOffered = (): void => {
    if (!isBindingOffered) abort('the server does not offer channel_binding=require');
  };
  connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
    isBindingOffered = mechanisms.includes('SCRAM-SHA-256-PLUS');
    checkBindingOffered();
  });
  for (const otherAuthEvent of ['authenticationCleartextPassword', 'authenticationMD5Password', 'authenticationOk']) {
    connection.on(otherAuthEvent, checkBindingOffered);
  }
}
