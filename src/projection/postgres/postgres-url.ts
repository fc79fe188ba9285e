/**
 * Parses `--database-url` the way libpq parses a connection URI (PostgreSQL manual, "Connection Strings"). Values that
 * the URL omits come from the `PG…` environment variables.
 */
import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { userInfo } from 'node:os';
import { type ConnectionOptions } from 'node:tls';
import { messageOf } from '../../platform/error-text';

export interface PostgresHost {
  /** A host name, an IP address, or the directory of a Unix socket. */
  readonly host: string;
  readonly port: number;
}

export interface PostgresSettings {
  /** The hosts, in the order in which they are tried. */
  readonly hosts: readonly PostgresHost[];
  readonly user: string;
  /** If undefined, the driver looks the password up in `~/.pgpass`. */
  readonly password: string | undefined;
  readonly database: string;
  /** Undefined if the URL specifies no SSL mode. In that case the default depends on the host. */
  readonly sslMode: SslMode | undefined;
  /** The certificates, and how the server's certificate is verified. */
  readonly tls: ConnectionOptions;
  readonly requiresChannelBinding: boolean;
  /** Connection timeout per host in milliseconds, or undefined to use the caller's default. */
  readonly connectTimeout: number | undefined;
  /** Command-line options for the server process. */
  readonly options: string | undefined;
}

const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
export type SslMode = (typeof SSL_MODES)[number];

/** Thrown for an invalid URL. The message says what is wrong and how to fix it, and never quotes credentials. */
export class PostgresUrlError extends Error {
  override readonly name = 'PostgresUrlError';
}

type Environment = Readonly<Record<string, string | undefined>>;

const SCHEME_PATTERN = /^postgres(ql)?:\/\//;
const DEFAULT_PORT = '5432';
/** An error message quotes at most this many characters of an invalid value. */
const MAX_QUOTED_LENGTH = 40;

/** The supported libpq parameters, each with the environment variable that provides its default. */
const PARAMETERS = {
  host: 'PGHOST',
  port: 'PGPORT',
  dbname: 'PGDATABASE',
  user: 'PGUSER',
  password: 'PGPASSWORD',
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  sslpassword: undefined,
  channel_binding: 'PGCHANNELBINDING',
  target_session_attrs: 'PGTARGETSESSIONATTRS',
  connect_timeout: 'PGCONNECT_TIMEOUT',
  options: 'PGOPTIONS',
} as const;
type Parameter = keyof typeof PARAMETERS;
type ParameterLookup = (name: Parameter) => string | undefined;

/**
 * Parameters that are accepted but ignored, so that a URL copied from a hosting provider or an application works. These
 * parameters configure either another driver's connection pool or something that this program sets itself.
 */
const IGNORED_PARAMETERS = new Set([
  'application_name',
  'fallback_application_name',
  'load_balance_hosts',
  'sslsni',
  'sslcompression',
  'keepalives',
  'keepalives_idle',
  'keepalives_interval',
  'keepalives_count',
  'tcp_user_timeout',
  'statement_timeout',
  'lock_timeout',
  'idle_in_transaction_session_timeout',
  'query_timeout',
  'uselibpqcompat',
  'pgbouncer',
  'schema',
  'connection_limit',
  'pool_timeout',
  'pool_size',
  'max_overflow',
  'socket_timeout',
  'statement_cache_size',
  'prepared_statements',
  'prepareThreshold',
  'supa',
  'workaround',
]);

/**
 * Parses a Postgres URL into connection settings.
 * @throws PostgresUrlError if the URL is invalid or a certificate file cannot be read
 */
export function parsePostgresUrl(url: string, environment: Environment = process.env): PostgresSettings {
  const { authority, user, password, database, query } = splitUrl(url);
  const urlParameters = new Map<string, string>([
    ['user', user],
    ['password', password],
    ['dbname', database],
    ...parametersOf(query),
  ]);
  const value: ParameterLookup = (name) => urlParameters.get(name) || environment[PARAMETERS[name] ?? ''] || undefined;
  assertWritableTarget(value('target_session_attrs'));
  const userName = value('user') ?? userInfo().username;
  const sslMode = sslModeOf(value, urlParameters.get('ssl'));
  return {
    hosts: hostsOf(authority, urlParameters, environment),
    user: userName,
    password: value('password'),
    database: value('dbname') ?? userName,
    sslMode,
    tls: tlsOf(sslMode, value),
    requiresChannelBinding: value('channel_binding') === 'require',
    connectTimeout: timeoutOf(value('connect_timeout')),
    options: value('options'),
  };
}

interface UrlParts {
  readonly user: string;
  readonly password: string;
  /** Hosts and ports. */
  readonly authority: string;
  readonly database: string;
  readonly query: string;
}

/**
 * Splits the URL into its parts. Credentials end at the last `@` before the first `/`, so a password may contain `#`,
 * `?`, `:`, `@` and a lone `%` unescaped. Only `/` must be written as `%2F`.
 */
function splitUrl(url: string): UrlParts {
  if (!SCHEME_PATTERN.test(url)) throw new PostgresUrlError('it does not begin with postgres://');
  const rest = url.replace(SCHEME_PATTERN, '');
  const slash = rest.indexOf('/');
  const at = (slash < 0 ? rest : rest.slice(0, slash)).lastIndexOf('@');
  const credentials = rest.slice(0, Math.max(at, 0));
  const colon = credentials.indexOf(':');
  const [location = '', ...query] = rest.slice(at + 1).split('?');
  const [authority = '', ...path] = location.split('/');
  if (at < 0 && location.includes('@')) {
    throw new PostgresUrlError('there is a "/" before the "@": write a "/" of the password as %2F');
  }
  return {
    user: percentDecode(colon < 0 ? credentials : credentials.slice(0, colon)),
    password: percentDecode(colon < 0 ? '' : credentials.slice(colon + 1)),
    authority,
    database: percentDecode(path.join('/')),
    query: query.join('?'),
  };
}

/** Percent-decodes text. A `%` that is not followed by two hexadecimal digits is taken literally. */
function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text.replace(/%(?![0-9a-f]{2})/gi, '%25'));
  } catch {
    throw new PostgresUrlError('it contains a "%" escape that is not valid UTF-8: write "%" itself as %25');
  }
}

/** Parses the query string. It also accepts `ssl`, which is the node-postgres equivalent of `sslmode`. */
function parametersOf(query: string): [string, string][] {
  const pairs = query.split('&').filter((pair) => pair !== '');
  return pairs.flatMap((pair): [string, string][] => {
    const [key = '', ...rest] = pair.split('=');
    const [name, value] = [percentDecode(key), percentDecode(rest.join('='))];
    if (IGNORED_PARAMETERS.has(name)) return [];
    if (Object.hasOwn(PARAMETERS, name) || name === 'ssl') return [[name, value]];
    if (name === 'client_encoding' && /^(utf-?8|unicode|auto)$/i.test(value)) return [];
    if (name === 'gssencmode' && value !== 'require') return [];
    // Don't quote the name: it could be part of a password that contains an unescaped "&" or "?".
    if (/password=|@/i.test(query)) {
      throw new PostgresUrlError(
        'it has a parameter that this node does not support. In a password write "&" as %26, "/" as %2F and "?" as %3F. ' +
          `Supported are ${Object.keys(PARAMETERS).join(', ')}`,
      );
    }
    throw new PostgresUrlError(
      `"${name.slice(0, MAX_QUOTED_LENGTH)}" is not a parameter, or a value of it, that this node supports: leave it out. ` +
        `Supported are ${Object.keys(PARAMETERS).join(', ')}`,
    );
  });
}

function assertWritableTarget(target = 'any'): void {
  if (['any', 'read-write', 'primary'].includes(target)) return;
  throw new PostgresUrlError(
    `target_session_attrs=${target.slice(0, MAX_QUOTED_LENGTH)} does not name a server that takes writes, which the node needs: ` +
      'write read-write, or leave it out',
  );
}

function hostsOf(
  authority: string,
  urlParameters: ReadonlyMap<string, string>,
  environment: Environment,
): PostgresHost[] {
  const urlHosts = authority.split(',').map(hostAndPort);
  const names = (urlParameters.get('host')?.split(',') ?? urlHosts.map(({ host }) => host)).filter(
    (name) => name !== '',
  );
  const hosts = names.length > 0 ? names : (environment['PGHOST'] || 'localhost').split(',');
  const ports = urlParameters.get('port')?.split(',') ?? urlHosts.map(({ port }) => port);
  if (ports.length !== 1 && ports.length !== hosts.length) {
    throw new PostgresUrlError(
      `it has ${hosts.length} hosts and ${ports.length} ports: write one port for all, or one each`,
    );
  }
  return hosts.map((host, i) => {
    const port = Number((ports.length === 1 ? ports[0] : ports[i]) || environment['PGPORT'] || DEFAULT_PORT);
    if (Number.isInteger(port) && port >= 1 && port <= 65_535) return { host, port };
    throw new PostgresUrlError(
      'the text after the ":" of a host is not a port from 1 to 65535. In a password write "/" as %2F and "@" as %40',
    );
  });
}

function hostAndPort(text: string): { readonly host: string; readonly port: string } {
  const parts = /^(?:\[(?<address>.*)\]|(?<name>[^:]*))(?::(?<port>.*))?$/s.exec(text)?.groups;
  const { address, name = '', port = '' } = parts ?? {};
  if (!parts || (address !== undefined && !isIPv6(address))) {
    throw new PostgresUrlError('the text in [ ] is not an IPv6 address');
  }
  return { host: address ?? percentDecode(name), port };
}

/** Determines the SSL mode. Specifying a certificate without a mode implies `verify-full`. */
function sslModeOf(value: ParameterLookup, ssl: string | undefined): SslMode | undefined {
  const mode = value('sslmode');
  if (mode === 'no-verify' || (mode === undefined && ssl === 'no-verify')) return 'require';
  if (mode === undefined) {
    if (ssl === '0' || ssl === 'false') return 'disable';
    return ssl !== undefined || value('sslrootcert') || value('sslcert') ? 'verify-full' : undefined;
  }
  const sslMode = SSL_MODES.find((name) => name === mode);
  if (sslMode) return sslMode;
  throw new PostgresUrlError(
    `sslmode=${mode.slice(0, MAX_QUOTED_LENGTH)} does not exist: write one of ${SSL_MODES.join(', ')}`,
  );
}

/**
 * Builds the TLS options. Without a root certificate, the CAs bundled with Node.js are trusted. Anyone can get a
 * certificate from those CAs, so in that case `verify-ca` also checks the host name.
 */
function tlsOf(mode: SslMode | undefined, value: ParameterLookup): ConnectionOptions {
  const [root, cert, key, passphrase] = [value('sslrootcert'), value('sslcert'), value('sslkey'), value('sslpassword')];
  if ((cert === undefined) !== (key === undefined)) {
    throw new PostgresUrlError('sslcert and sslkey go together: one of them is missing');
  }
  if (root === 'system' && mode !== 'verify-full') {
    throw new PostgresUrlError(`sslrootcert=system needs sslmode=verify-full, not ${mode}`);
  }
  const ca = root === undefined || root === 'system' ? undefined : readParameterFile('sslrootcert', root);
  const checksHostName = mode === 'verify-full' || (mode === 'verify-ca' && ca === undefined);
  return {
    rejectUnauthorized: checksHostName || ca !== undefined,
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && { cert: readParameterFile('sslcert', cert) }),
    ...(key !== undefined && { key: readParameterFile('sslkey', key) }),
    ...(passphrase !== undefined && { passphrase }),
    ...(!checksHostName && { checkServerIdentity: () => undefined }),
  };
}

function readParameterFile(parameter: Parameter, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const explanation = messageOf(error);
    throw new PostgresUrlError(`the file of ${parameter} cannot be read: ${explanation}`, { cause: error });
  }
}

function timeoutOf(seconds = '0'): number | undefined {
  if (!/^\d{1,6}$/.test(seconds)) throw new PostgresUrlError('connect_timeout is not a whole number of seconds');
  return Number(seconds) * 1000 || undefined;
}
