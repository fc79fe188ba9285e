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
  /** If set, the option is not implemented yet, and is rejected with this message. */
  readonly notImplemented?: string;
}

const value = (name: string, placeholder: string, help: string, rest: Partial<OptionSpec> = {}): OptionSpec => ({
  name,
  kind: 'value',
  placeholder,
  help,
  ...rest,
});
const toggle = (name: string, help: string): OptionSpec => ({ name, kind: 'switch', help });

export const OPTIONS: readonly OptionSpec[] = [
  toggle('bootstrap', 'start a new cluster; ignored if the data directory already belongs to one'),
  value('bootstrap-expect', 'N', 'start a new cluster of N nodes; give each the same flags and all their addresses'),
  value('cluster-name', 'NAME', 'nodes talk only to nodes with the same cluster name (default: none)'),
  value('node-name', 'NAME', 'unique and stable name of this node (default: the host name)'),
  value('data-dir', 'DIR', 'directory for all persistent data (default: ./data/<node-name>)'),
  value('bind-addr', 'HOST:PORT', 'gossip (UDP)', { default: '127.0.0.1:8301' }),
  value('rpc-addr', 'HOST:PORT', 'clients (gRPC) and peers, on one port', { default: '127.0.0.1:8300' }),
  value('advertise-addr', 'HOST:PORT', 'gossip address advertised to others (default: as bound)'),
  value('advertise-rpc-addr', 'HOST:PORT', 'RPC address advertised to others (default: as bound)'),
  value('http-addr', 'HOST:PORT|off', 'REST, console, /healthz, /readyz, /metrics', { default: '127.0.0.1:8000' }),
  value('advertise-http-addr', 'HOST:PORT', 'where browsers find the console of this node (default: as bound)'),
  value(
    'http-allowed-hosts',
    'NAME,...',
    'extra host names for HTTP, such as a Service or a proxy; *.NAME for all subdomains',
  ),
  value('start-join-addrs', 'ADDR,...', 'gossip addresses of the cluster to join; retried until one answers'),
  toggle('non-voter', 'stay a learner: serve reads, never vote'),
  value('database-url', 'URL|off', 'postgres://... for the projection (default: embedded in the data directory)'),
  value('partitions', 'N', 'partitions of the ledger, fixed at bootstrap', { default: '1' }),
  value('partition-replicas', '3|all', 'nodes that hold each partition, set at bootstrap (default: all)'),
  toggle('placement-keys', 'place accounts by the part of their names in braces, fixed at bootstrap'),
  value('segment-bytes', 'SIZE', 'size of a log segment', { default: '64MiB' }),
  value('retention-bytes', 'SIZE', 'drop the oldest snapshotted segments beyond this size (default: keep all)'),
  value('retention-age', 'DURATION', 'drop snapshotted segments older than this (default: keep all)'),
  value('snapshot-bytes', 'SIZE', 'take a snapshot after the log has grown by this size', { default: '256MiB' }),
  value('archive-url', 'DIR|URL', 'archive log and snapshots to a folder or s3://bucket/prefix (default: no archive)'),
  value('archive-interval', 'DURATION', 'how often new entries are archived', { default: '30s' }),
  value('archive-key-file', 'FILE', 'encrypts the archive: base64 keys of 32 bytes, one per line; the first encrypts'),
  value('catch-up-bytes', 'SIZE', 'bytes per second sent to a member that is catching up', { default: '32MiB' }),
  value('dedup-age', 'DURATION', 'how long ids are remembered, fixed at bootstrap (default: for ever)'),
  value('refusal-quota', 'N|off', 'refusals that use up an id, per caller and hour', { default: '1000000' }),
  ...LIMIT_OPTIONS,
  value('election-timeout', 'MIN-MAX', 'randomised election timeout', { default: '300ms-600ms' }),
  value('heartbeat-interval', 'DURATION', 'heartbeat of the leader', { default: '75ms' }),
  value('remove-failed-after', 'DURATION', 'remove a failed member after this long (default: never)', {
    notImplemented: 'removing failed members is not built yet; a failed member stays a member',
  }),
  value('encrypt-key-file', 'FILE', 'gossip keyring: base64 keys of 32 bytes, one per line; the first encrypts'),
  value('server-tls-cert-file', 'FILE', 'certificate of this node for clients; PEM'),
  value('server-tls-key-file', 'FILE', 'its private key'),
  value('server-tls-ca-file', 'FILE', 'authority of the clients; with it, they need a certificate'),
  value('peer-tls-cert-file', 'FILE', 'certificate of this node for the other nodes'),
  value('peer-tls-key-file', 'FILE', 'its private key'),
  value('peer-tls-ca-file', 'FILE', 'authority of the nodes'),
  value('acl-policy-file', 'FILE', 'access policy in casbin format; reloaded when it changes'),
  value('acl-model-file', 'FILE', 'casbin model of the policy (default: roles, and * at the end of an object)'),
  value(
    'rescue-key-file',
    'FILE',
    'a key that has the admin permission on this node, for when all admins are locked out',
  ),
  value('oidc-issuer', 'URL', 'identity provider whose tokens (JWTs) callers may use: their claim "iss"'),
  value('oidc-audience', 'NAME', 'the claim "aud" of these tokens'),
  value('oidc-keys', 'FILE|URL', "the provider's keys: a JSON Web Key Set (default: discovered from the issuer)"),
  value('oidc-roles-claim', 'CLAIM', 'the claim with roles, such as groups; a policy names them oidc-role:NAME'),
  value('oidc-subject-prefix', 'TEXT', 'prefix for the claim "sub", to distinguish it from key and certificate names'),
  value('webhook-allow', 'HOST|NETWORK|public,...', 'destinations that webhooks may use (default: none)'),
  value('otlp-endpoint', 'URL', 'OpenTelemetry collector for traces (default: OTEL_EXPORTER_OTLP_ENDPOINT, or none)'),
  value('log-level', 'LEVEL', 'fatal, error, warn, info, debug, trace', { default: 'info' }),
  value('log-format', 'json|pretty', 'format of the log lines (default: pretty on a terminal, else json)'),
  toggle('insecure', 'listen beyond loopback without TLS'),
  toggle('dev', 'one throw-away node with a temporary data directory and an open USD ledger'),
  toggle('demo', 'with --dev: start with three months of data of a marketplace'),
];

export function environmentName(option: string): string {
  return `LEDGER_NODE_${option.toUpperCase().replaceAll('-', '_')}`;
}
