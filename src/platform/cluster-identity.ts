/** The cluster that a node belongs to. Sent with every datagram and handshake. */
export interface ClusterIdentity {
  /** The cluster's id, as 32 hex digits. Empty until the node belongs to a cluster. */
  readonly clusterId: string;
  /** The value of `--cluster-name`, if given. */
  readonly clusterName?: string | undefined;
}

/**
 * The id of a cluster that was restored with `--copy` ends with these digits. The id carries the mark because every node
 * that joins learns the id before it opens an archive or a database, under any rules version.
 */
export const COPY_ID_SUFFIX = 'c0b1c0b1c0b1';

export function isCopy(clusterId: string): boolean {
  return clusterId.endsWith(COPY_ID_SUFFIX);
}

const CLUSTER_NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

export const CLUSTER_NAME_RULE =
  'a cluster name has 1 to 63 letters, digits, ".", "_" or "-", and starts with a letter or a digit';

export function isClusterName(text: string): boolean {
  return CLUSTER_NAME_PATTERN.test(text);
}

/**
 * Returns the reason why two nodes must not communicate, or undefined if they may communicate. A node without a cluster
 * id may contact any cluster that has the same cluster name, because that is how a new node joins.
 */
export function clusterConflict(own: ClusterIdentity, other: ClusterIdentity): 'id' | 'name' | undefined {
  if (own.clusterId !== '' && other.clusterId !== '' && own.clusterId !== other.clusterId) return 'id';
  const [ownName, otherName] = [own.clusterName ?? '', other.clusterName ?? ''];
  if (ownName === otherName) return undefined;
  // A running cluster is given a name through a rolling restart, and must keep working while only some nodes have the
  // name.
  const isNamePending =
    own.clusterId !== '' && own.clusterId === other.clusterId && (ownName === '' || otherName === '');
  return isNamePending ? undefined : 'name';
}

/**
 * Describes a cluster name mismatch in words that either node can log. Each node is referred to by its name, as in
 * `node "node-1"`, or by its address.
 */
export function nameConflictText(
  one: string,
  oneName: string | undefined,
  other: string,
  otherName: string | undefined,
): string {
  return (
    `${one} was started with ${describeNameFlag(oneName)}, ${other} with ${describeNameFlag(otherName)}: ` +
    'if they belong together, give both the same --cluster-name; if not, correct the address that leads from one to the other'
  );
}

export function describeNameFlag(name: string | undefined): string {
  return name ? `--cluster-name ${name}` : 'no --cluster-name';
}
