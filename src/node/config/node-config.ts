import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import type { ArchiveSettings } from '../../archive/archive';
import { type ArchiveLocation, parseArchiveUrl } from '../../archive/store/archive-url';
import type { QuotaOverrides } from '../../service/limits/quotas';
import { parsePostgresUrl, PostgresUrlError } from '../../projection/postgres-url';
import { MAX_TOKEN_POSITIONS } from '../../group/consistency-token';
import { CLUSTER_NAME_RULE, isClusterName } from '../../platform/cluster-identity';
import type { IssuerOptions } from '../../security/issuer-options';
import type { PolicyFileNames } from '../../security/permissions/policy-files';
import type { TlsFiles } from '../../security/tls-material';
import { NO_TARGETS, type TargetRules } from '../../security/allowed-targets';
import { issuerOf, policyFilesOf } from './access-options';
import { LIMIT_SCHEMA, quotaOverridesOf } from './limit-options';
import { checkExposure, peerTlsOf, serverTlsOf } from './tls-options';
import { parseTargets } from './webhook-options';
import {
  OptionError,
  formatAddress,
  isWildcard,
  parseAddress,
  parseDuration,
  parseDurationRange,
  parseSize,
  type HostPort,
} from './units';

/** The validated settings of a node. Times are in milliseconds, sizes in bytes. */
export interface NodeConfig {
  readonly bootstrap: boolean;
  /** Number of nodes that bootstrap the cluster together. Undefined without `--bootstrap-expect`. */
  readonly bootstrapExpect: number | undefined;
  /** Empty if no cluster name is set. */
  readonly clusterName: string;
  readonly nodeName: string;
  readonly dataDir: string;
  readonly bindAddr: HostPort;
  readonly rpcAddr: HostPort;
  readonly advertiseAddr: HostPort | undefined;
  readonly advertiseRpcAddr: HostPort | undefined;
  readonly httpAddr: HostPort | undefined;
  readonly advertiseHttpAddr: HostPort | undefined;
  /** Host names in lower case, without ports. `*.example.com` matches every subdomain of example.com. */
  readonly httpAllowedHosts: readonly string[];
  readonly startJoinAddrs: readonly string[];
  readonly nonVoter: boolean;
  readonly database: { readonly kind: 'embedded' | 'off' } | { readonly kind: 'postgres'; readonly url: string };
  readonly partitions: number;
  readonly segmentBytes: number;
  readonly retentionBytes: number | undefined;
  readonly retentionAge: number | undefined;
  readonly snapshotBytes: number;
  /** Undefined without `--archive-url`. */
  readonly archive: ArchiveSettings | undefined;
  readonly archiveInterval: number;
  /** Maximum bytes per second sent to each member that is catching up. */
  readonly catchUpBytes: number;
  /** How long ids are remembered, if this node bootstraps the cluster. Undefined for no limit. */
  readonly dedupAge: number | undefined;
  /** Whether accounts are placed by the keys in their names, if this node bootstraps the cluster. */
  readonly placementKeys: boolean;
  /** Maximum number of remembered refusals per caller and hour; Infinity for no limit. */
  readonly refusalQuota: number;
  /** Resource limits for each caller and for all callers together. */
  readonly quotas: QuotaOverrides;
  readonly electionTimeout: readonly [number, number];
  readonly heartbeatInterval: number;
  readonly encryptKeyFile: string | undefined;
  /** Undefined if TLS is off. */
  readonly serverTls: TlsFiles | undefined;
  readonly peerTls: Required<TlsFiles> | undefined;
  /** Undefined if no policy file is configured. The cluster's own policy then applies, if it has one. */
  readonly policyFiles: PolicyFileNames | undefined;
  readonly rescueKeyFile: string | undefined;
  readonly issuer: IssuerOptions | undefined;
  readonly webhookTargets: TargetRules;
  /** The collector's URL without a trailing slash. Undefined if it is not set. */
  readonly otlpEndpoint: string | undefined;
  readonly logLevel: (typeof LOG_LEVELS)[number];
  readonly logFormat: 'json' | 'pretty';
  readonly insecure: boolean;
  readonly dev: boolean;
  readonly demo: boolean;
}

const LOG_LEVELS = ['fatal', 'error', 'warn', 'info', 'debug', 'trace'] as const;
/** A hundred years. */
const MAX_DEDUP_AGE_MS = 100 * 366 * 24 * 3600 * 1000;
const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

function parsed<T>(read: (text: string) => T) {
  return z.string().transform((text, context): T => {
    try {
      return read(text);
    } catch (error) {
      if (!(error instanceof OptionError)) throw error;
      context.addIssue({ code: 'custom', message: error.message });
      return z.NEVER;
    }
  });
}

function bounded(read: (text: string) => number, low: number, high: number, unit: string) {
  return parsed((text) => {
    const number = read(text);
    if (number < low || number > high) throw new OptionError(`"${text}" is out of range: ${low} to ${high} ${unit}`);
    return number;
  });
}

function integer(text: string): number {
  if (!/^\d{1,9}$/.test(text.trim())) throw new OptionError(`"${text}" is not a whole number`);
  return Number(text);
}

function quota(text: string): number {
  if (text === 'off') return Infinity;
  const number = integer(text);
  if (number < 1)
    throw new OptionError('"0" would refuse every caller its first refusal: write a number above zero, or off');
  return number;
}

/** Parses `--database-url`. */
export function parseDatabase(text: string): NodeConfig['database'] {
  if (text === 'off') return { kind: 'off' };
  if (!/^postgres(ql)?:\/\/./.test(text)) {
    // Redact generously, because in an unknown notation the password could be anywhere.
    const redacted = text.replace(/^(\w+:(?=\/\/))?.*@/s, '$1…').replace(/[?;=\s].*/s, '…');
    throw new OptionError(
      `"${redacted}" is not a database: write postgres://user@host:port/name, or off${socketHint(text)}`,
    );
  }
  try {
    parsePostgresUrl(text);
  } catch (error) {
    if (error instanceof PostgresUrlError) throw new OptionError(`the URL cannot be used: ${error.message}`);
    throw error;
  }
  return { kind: 'postgres', url: text };
}

/** Returns a hint if the text looks like libpq's keyword/value notation, which is often used for Unix sockets. */
function socketHint(text: string): string {
  return /^\s*\w+\s*=/.test(text) ? '. A socket is written postgres:///name?host=/folder' : '';
}

const addresses = parsed((text) => {
  const list = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
  if (list.length === 0 || list.length > 64) throw new OptionError('write 1 to 64 addresses, separated by commas');
  return list.map((part) => formatAddress(parseAddress(part)));
});

function parseEndpoint(text: string): string {
  if (URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)) return text.replace(/\/+$/, '');
  throw new OptionError(`"${text}" is not the URL of a collector, such as http://localhost:4318`);
}

function parseArchive(text: string): ArchiveLocation {
  const location = parseArchiveUrl(text);
  if (typeof location === 'string') throw new OptionError(location);
  return location;
}

const HOST_NAME = /^(\*\.)?[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$/;

const hostNames = parsed((text) => {
  const names = text
    .split(',')
    .map((part) => part.trim().toLowerCase())
    .filter((part) => part !== '');
  if (names.length === 0 || names.length > 64) throw new OptionError('write 1 to 64 names, separated by commas');
  for (const name of names) {
    if (HOST_NAME.test(name) || isIP(name) !== 0) continue;
    throw new OptionError(
      `"${name}" is not a host name; write it without scheme, port and path, such as ledger.example.com`,
    );
  }
  return names;
});

const flag = z.boolean().default(false);

/** The raw options by flag name: strings as written, and booleans for switches. */
const SCHEMA = z.strictObject({
  bootstrap: flag,
  'bootstrap-expect': bounded(integer, 1, 64, 'nodes').optional(),
  'cluster-name': z.string().refine(isClusterName, CLUSTER_NAME_RULE).optional(),
  'node-name': z
    .string()
    .regex(NODE_NAME, 'a node name has 1 to 63 letters, digits, ".", "_" or "-", and starts with a letter or a digit')
    .optional(),
  'data-dir': z.string().min(1).optional(),
  'bind-addr': parsed(parseAddress),
  'rpc-addr': parsed(parseAddress),
  'advertise-addr': parsed(parseAddress).optional(),
  'advertise-rpc-addr': parsed(parseAddress).optional(),
  'http-addr': parsed((text) => (text === 'off' ? undefined : parseAddress(text))),
  'advertise-http-addr': parsed(parseAddress).optional(),
  'http-allowed-hosts': hostNames.optional(),
  'start-join-addrs': addresses.optional(),
  'non-voter': flag,
  'database-url': parsed(parseDatabase).optional(),
  partitions: bounded(integer, 1, MAX_TOKEN_POSITIONS, 'partitions'),
  'segment-bytes': bounded(parseSize, 1 << 20, 1 << 30, 'bytes'),
  'retention-bytes': bounded(parseSize, 1 << 20, Number.MAX_SAFE_INTEGER, 'bytes').optional(),
  'retention-age': bounded(parseDuration, 10_000, Number.MAX_SAFE_INTEGER / 1_000, 'milliseconds').optional(),
  'snapshot-bytes': bounded(parseSize, 1 << 20, Number.MAX_SAFE_INTEGER, 'bytes'),
  'archive-url': parsed(parseArchive).optional(),
  'archive-interval': bounded(parseDuration, 1_000, 3_600_000, 'milliseconds'),
  'archive-key-file': z.string().min(1).optional(),
  'catch-up-bytes': bounded(parseSize, 1 << 20, Number.MAX_SAFE_INTEGER, 'bytes'),
  'dedup-age': bounded(parseDuration, 1_000, MAX_DEDUP_AGE_MS, 'milliseconds').optional(),
  'refusal-quota': parsed(quota),
  ...LIMIT_SCHEMA,
  'election-timeout': parsed(parseDurationRange),
  'heartbeat-interval': bounded(parseDuration, 5, 60_000, 'milliseconds'),
  'encrypt-key-file': z.string().min(1).optional(),
  'server-tls-cert-file': z.string().min(1).optional(),
  'server-tls-key-file': z.string().min(1).optional(),
  'server-tls-ca-file': z.string().min(1).optional(),
  'peer-tls-cert-file': z.string().min(1).optional(),
  'peer-tls-key-file': z.string().min(1).optional(),
  'peer-tls-ca-file': z.string().min(1).optional(),
  'acl-model-file': z.string().min(1).optional(),
  'acl-policy-file': z.string().min(1).optional(),
  'rescue-key-file': z.string().min(1).optional(),
  'oidc-issuer': z.string().min(1).optional(),
  'oidc-audience': z.string().min(1).optional(),
  'oidc-keys': z.string().min(1).optional(),
  'oidc-roles-claim': z.string().min(1).optional(),
  'oidc-subject-prefix': z.string().min(1).optional(),
  'webhook-allow': parsed(parseTargets).optional(),
  'otlp-endpoint': parsed(parseEndpoint).optional(),
  'log-level': z.enum(LOG_LEVELS),
  'log-format': z.enum(['json', 'pretty']).optional(),
  insecure: flag,
  dev: flag,
  'placement-keys': flag,
  demo: flag,
});

export type RawOptions = Readonly<Record<string, string | boolean>>;

/** Validates each option and their combination. Throws an `OptionError` that names the invalid option. */
export function nodeConfig(raw: RawOptions, isTerminal: boolean): NodeConfig {
  const result = SCHEMA.safeParse(raw);
  if (!result.success) {
    const issue = result.error.issues[0];
    throw new OptionError(`--${String(issue?.path[0] ?? 'options')}: ${issue?.message ?? 'not understood'}`);
  }
  const options = result.data;
  const nodeName = options['node-name'] ?? (options.dev ? 'dev' : hostNodeName());
  const config: NodeConfig = {
    bootstrap: options.bootstrap || options.dev,
    bootstrapExpect: options['bootstrap-expect'],
    clusterName: options['cluster-name'] ?? '',
    nodeName,
    dataDir: resolve(options['data-dir'] ?? join('data', nodeName)),
    bindAddr: options['bind-addr'],
    rpcAddr: options['rpc-addr'],
    advertiseAddr: options['advertise-addr'],
    advertiseRpcAddr: options['advertise-rpc-addr'],
    httpAddr: options['http-addr'],
    advertiseHttpAddr: options['advertise-http-addr'],
    httpAllowedHosts: options['http-allowed-hosts'] ?? [],
    startJoinAddrs: options['start-join-addrs'] ?? [],
    nonVoter: options['non-voter'],
    database: databaseOfNode(options['database-url'] ?? { kind: 'embedded' }, nodeName),
    partitions: options.partitions,
    segmentBytes: options['segment-bytes'],
    retentionBytes: options['retention-bytes'],
    retentionAge: options['retention-age'],
    snapshotBytes: options['snapshot-bytes'],
    archive: archiveOf(options),
    archiveInterval: options['archive-interval'],
    catchUpBytes: options['catch-up-bytes'],
    placementKeys: options['placement-keys'],
    dedupAge: options['dedup-age'],
    refusalQuota: options['refusal-quota'],
    quotas: quotaOverridesOf(options),
    electionTimeout: options['election-timeout'],
    heartbeatInterval: options['heartbeat-interval'],
    encryptKeyFile: options['encrypt-key-file'],
    serverTls: serverTlsOf(options),
    peerTls: peerTlsOf(options),
    policyFiles: policyFilesOf(options),
    rescueKeyFile: options['rescue-key-file'],
    issuer: issuerOf(options),
    webhookTargets: options['webhook-allow'] ?? NO_TARGETS,
    otlpEndpoint: options['otlp-endpoint'],
    logLevel: options['log-level'],
    logFormat: options['log-format'] ?? (isTerminal ? 'pretty' : 'json'),
    insecure: options.insecure,
    dev: options.dev,
    demo: options.demo,
  };
  checkCombination(config, raw);
  return config;
}

function archiveOf(options: z.output<typeof SCHEMA>): NodeConfig['archive'] {
  const { 'archive-url': location, 'archive-key-file': keyFile } = options;
  if (!location && keyFile !== undefined) throw new OptionError('--archive-key-file needs --archive-url');
  return location && { location, keyFile };
}

/**
 * Expands `$(NODE_NAME)` in the URL, so that all nodes can share one setting, such as a Kubernetes Secret, whose value
 * Kubernetes does not expand.
 */
function databaseOfNode(database: NodeConfig['database'], nodeName: string): NodeConfig['database'] {
  if (database.kind !== 'postgres') return database;
  return { ...database, url: database.url.replaceAll('$(NODE_NAME)', nodeName) };
}

function hostNodeName(): string {
  const name = hostname()
    .replace(/[^A-Za-z0-9._-]/g, '-')
    .slice(0, 63);
  return NODE_NAME.test(name) ? name : 'node';
}

function checkCombination(config: NodeConfig, raw: RawOptions): void {
  if (config.heartbeatInterval * 2 > config.electionTimeout[0]) {
    throw new OptionError(
      `--heartbeat-interval ${config.heartbeatInterval} ms is too long for --election-timeout ${config.electionTimeout[0]} ms: ` +
        'the shortest election timeout must be at least two heartbeats',
    );
  }
  if (config.demo && !config.dev) throw new OptionError('--demo writes made-up data, so it needs --dev');
  if (config.demo && (config.serverTls || config.policyFiles || config.issuer)) {
    throw new OptionError('--demo writes its data without credentials, so it takes no TLS, policy or token issuer');
  }
  if (config.dev && (config.startJoinAddrs.length > 0 || raw['data-dir'] !== undefined || config.nonVoter)) {
    throw new OptionError('--dev is one throw-away node: it takes no --start-join-addrs, --data-dir or --non-voter');
  }
  checkBootstrap(config);
  for (const [name, address] of [
    ['advertise-addr', config.advertiseAddr],
    ['advertise-rpc-addr', config.advertiseRpcAddr],
    ['advertise-http-addr', config.advertiseHttpAddr],
  ] as const) {
    if (address?.port === 0) {
      throw new OptionError(`--${name}: ${formatAddress(address)} has no port that others could connect to`);
    }
  }
  const advertised: [string, HostPort][] = [
    ['advertise-addr', config.advertiseAddr ?? config.bindAddr],
    ['advertise-rpc-addr', config.advertiseRpcAddr ?? config.rpcAddr],
    ...(config.advertiseHttpAddr ? [['advertise-http-addr', config.advertiseHttpAddr] as [string, HostPort]] : []),
  ];
  for (const [name, address] of advertised) {
    if (isWildcard(address.host)) {
      throw new OptionError(
        `--${name}: ${formatAddress(address)} is a wildcard, nobody can connect to it; advertise an address of this machine`,
      );
    }
  }
  checkExposure(config);
}

function checkBootstrap(config: NodeConfig): void {
  const { bootstrapExpect: expected, startJoinAddrs } = config;
  if (config.nonVoter && (config.bootstrap || expected !== undefined)) {
    throw new OptionError('--non-voter cannot --bootstrap: the first nodes of a cluster must vote');
  }
  if (expected === undefined) return;
  if (config.bootstrap) {
    throw new OptionError(
      '--bootstrap begins a cluster on this node alone, --bootstrap-expect on several nodes together: use only one of them',
    );
  }
  const given = new Set(startJoinAddrs);
  const ownAddress = formatAddress(config.advertiseAddr ?? config.bindAddr);
  const known = given.has(ownAddress) ? given.size : given.size + 1;
  if (known < expected) {
    throw new OptionError(
      `--bootstrap-expect ${expected} needs the gossip addresses of all ${expected} nodes in --start-join-addrs, the same list on ` +
        `each of them; with this node's own, ${ownAddress}, there ${known === 1 ? 'is 1' : `are ${known}`}`,
    );
  }
  if (given.size >= 2 * expected) {
    throw new OptionError(
      `--bootstrap-expect ${expected} with ${given.size} addresses could begin two clusters, of ${expected} nodes each: ` +
        `expect at least ${Math.floor(given.size / 2) + 1}`,
    );
  }
}
