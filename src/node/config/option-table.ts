/**
 * All options of `ledger-node`. The flags, environment variables, configuration file keys and help text are derived
 * from this table.
 */
import { LIMIT_OPTIONS } from './limit-options';

export interface OptionSpec {
  /** The flag without dashes, which is also the key in the configuration file. */
  readonly name: string;
  readonly kind: 'switch' | 'value';
  /** Placeholder in the help text. */
  readonly placeholder?: string;
  readonly default?: string;
  readonly help: string;
  /** If set, the option is rejected with this message. */
  readonly notImplemented?: string;
}

const valueOption = (name: string, placeholder: string, help: string, rest: Partial<OptionSpec> = {}): OptionSpec => ({
  name,
  kind: 'value',
  placeholder,
  help,
  ...rest,
});
const switchOption = (name: string, help: string): OptionSpec => ({ name, kind: 'switch', help });

export const OPTIONS: readonly OptionSpec[] = [
  switchOption('bootstrap', 'begin a new cluster if this node finds none; beyond loopback, confirm it with "init"'),
  valueOption(
    'bootstrap-expect',
    'N',
    'start a new cluster of N nodes; give each the same flags and all their addresses',
  ),
  valueOption('cluster-name', 'NAME', 'nodes talk only to nodes with the same cluster name (default: none)'),
  valueOption('node-name', 'NAME', 'unique and stable name of this node (default: the host name)'),
  valueOption('data-dir', 'DIR', 'directory for all persistent data (default: ./data/<node-name>)'),
  valueOption('bind-addr', 'HOST:PORT', 'gossip (UDP)', { default: '127.0.0.1:8301' }),
  valueOption('rpc-addr', 'HOST:PORT', 'clients (gRPC) and peers, on one port', { default: '127.0.0.1:8300' }),
  valueOption('advertise-addr', 'HOST:PORT', 'gossip address advertised to others (default: as bound)'),
  valueOption('advertise-rpc-addr', 'HOST:PORT', 'RPC address advertised to others (default: as bound)'),
  valueOption('http-addr', 'HOST:PORT|off', 'REST, console, /healthz, /readyz, /metrics', {
    default: '127.0.0.1:8000',
  }),
  valueOption('advertise-http-addr', 'HOST:PORT', 'where browsers find the console of this node (default: as bound)'),
  valueOption(
    'http-allowed-hosts',
    'NAME,...',
    'extra host names for HTTP, such as a Service or a proxy; *.NAME for all subdomains',
  ),
  valueOption('http-keep-alive', 'DURATION', 'close an HTTP connection that is idle for this long (default: 75s)'),
  valueOption('start-join-addrs', 'ADDR,...', 'gossip addresses of the cluster to join; retried until one answers'),
  switchOption('non-voter', 'stay a learner: serve reads, never vote'),
  valueOption('zone', 'NAME', 'availability zone or rack; replicas and voters are spread over zones (default: none)'),
  valueOption(
    'replace-failed-after',
    'DURATION|off',
    'give the replicas of a node that is down this long to other nodes',
    { default: '30m' },
  ),
  valueOption('database-url', 'URL|off', 'postgres://... for the projection (default: embedded in the data directory)'),
  valueOption(
    'database-connections',
    'N',
    'most connections to that Postgres server (default: 8 more than the partitions, at least 10)',
  ),
  valueOption('partitions', 'N', 'partitions of the ledger, fixed at bootstrap', { default: '1' }),
  valueOption('partition-replicas', '3|all', 'nodes that hold each partition, set at bootstrap (default: all)'),
  switchOption('placement-keys', 'place accounts by the part of their names in braces, fixed at bootstrap'),
  valueOption('drain-period', 'DURATION', 'after SIGTERM, fail /readyz but keep serving for this long (default: 0s)'),
  valueOption('segment-bytes', 'SIZE', 'size of a log segment', { default: '64MiB' }),
  valueOption('retention-bytes', 'SIZE', 'drop the oldest snapshotted segments beyond this size (default: keep all)'),
  valueOption('retention-age', 'DURATION', 'drop snapshotted segments older than this (default: keep all)'),
  valueOption('history-retention', 'DURATION', 'retire older closed periods from Postgres (default: keep all)'),
  valueOption('max-memory', 'SIZE', "refuse growth near this much memory (default: the container's or machine's)"),
  valueOption('id-memory', 'SIZE', 'memory for recognising old ids (default: an eighth of the memory limit)'),
  valueOption('snapshot-bytes', 'SIZE', 'take a snapshot after the log has grown by this size', { default: '256MiB' }),
  valueOption(
    'archive-url',
    'DIR|URL',
    'archive log and snapshots to a folder or s3://bucket/prefix (default: no archive)',
  ),
  valueOption('archive-interval', 'DURATION', 'how often new entries are archived', { default: '30s' }),
  valueOption(
    'archive-key-file',
    'FILE',
    'encrypts the archive: base64 keys of 32 bytes, one per line; the first encrypts',
  ),
  valueOption('archive-renamed-to', 'NAME', 'says that a cluster which gets this --cluster-name is no copy'),
  valueOption('archive-takeover', 'auto|off', 'with off, a cluster needs a confirmation even in new containers', {
    default: 'auto',
  }),
  valueOption('confirm', 'CODE', 'confirms a moved or restored node once; its log and "ledger health" show the code'),
  valueOption('catch-up-bytes', 'SIZE', 'bytes per second sent to a member that is catching up', { default: '32MiB' }),
  valueOption('dedup-age', 'DURATION', 'how long ids are remembered, fixed at bootstrap (default: for ever)'),
  valueOption('max-rules-version', 'N', 'keeps newer rules from taking effect, so that an upgrade can be undone'),
  valueOption('refusal-quota', 'N|off', 'refusals that use up an id, per caller and hour', { default: '1000000' }),
  ...LIMIT_OPTIONS,
  valueOption('election-timeout', 'MIN-MAX', 'randomised election timeout', { default: '300ms-600ms' }),
  valueOption('heartbeat-interval', 'DURATION', 'heartbeat of the leader', { default: '75ms' }),
  valueOption(
    'remove-failed-after',
    'DURATION',
    'always refused; use --replace-failed-after or "ledger member remove"',
    {
      notImplemented: 'a failed member stays a member until you run "ledger member remove"',
    },
  ),
  valueOption('encrypt-key-file', 'FILE', 'gossip keyring: base64 keys of 32 bytes, one per line; the first encrypts'),
  valueOption('server-tls-cert-file', 'FILE', 'certificate of this node for clients; PEM'),
  valueOption('server-tls-key-file', 'FILE', 'its private key'),
  valueOption('server-tls-ca-file', 'FILE', 'authority that signs the certificates of clients'),
  valueOption('peer-tls-cert-file', 'FILE', 'certificate of this node for the other nodes'),
  valueOption('peer-tls-key-file', 'FILE', 'its private key'),
  valueOption('peer-tls-ca-file', 'FILE', 'authority of the nodes'),
  valueOption('initial-policy-file', 'FILE', 'access policy that a new cluster stores, read at bootstrap'),
  valueOption('acl-policy-file', 'FILE', 'access policy in casbin format; reloaded when it changes'),
  valueOption('acl-model-file', 'FILE', 'casbin model of the policy (default: roles, and * at the end of an object)'),
  valueOption(
    'rescue-key-file',
    'FILE',
    'a key that has the admin permission on this node, for when all admins are locked out',
  ),
  valueOption('oidc-issuer', 'URL', 'identity provider whose tokens (JWTs) callers may use: their claim "iss"'),
  valueOption('oidc-audience', 'NAME', 'the claim "aud" of these tokens'),
  valueOption('oidc-keys', 'FILE|URL', "the provider's keys: a JSON Web Key Set (default: discovered from the issuer)"),
  valueOption('oidc-roles-claim', 'CLAIM', 'the claim with roles, such as groups; a policy names them oidc-role:NAME'),
  valueOption('oidc-subject-prefix', 'TEXT', 'prefix of the claim "sub" in the policy and the log (default: oidc:)'),
  switchOption(
    'oidc-check-certificate-binding',
    'accept a certificate-bound token only with its certificate (default)',
  ),
  switchOption('oidc-proxy-checks-binding', 'leave that check to a proxy that ends TLS'),
  valueOption('webhook-allow', 'HOST|NETWORK|public,...', 'destinations that webhooks may use (default: none)'),
  valueOption(
    'otlp-endpoint',
    'URL',
    'OpenTelemetry collector for traces (default: OTEL_EXPORTER_OTLP_ENDPOINT, or none)',
  ),
  valueOption('audit-interval', 'DURATION|off', 'shortest pause between two audits of the books', { default: '15s' }),
  valueOption('slow-request', 'DURATION|off', 'log requests that take at least this long', { default: '1s' }),
  valueOption('log-level', 'LEVEL', 'fatal, error, warn, info, debug, trace', { default: 'info' }),
  valueOption('log-format', 'json|pretty', 'format of the log lines (default: pretty on a terminal, else json)'),
  switchOption('insecure', 'listen beyond loopback without TLS, and admit anyone while there are no credentials'),
  switchOption('dev', 'one throw-away node with a temporary data directory and an open USD ledger'),
  switchOption('demo', 'with --dev: start with three months of data of a marketplace'),
];

export function environmentName(option: string): string {
  return `LEDGER_NODE_${option.toUpperCase().replaceAll('-', '_')}`;
}
