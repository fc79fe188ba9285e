import { isReachable } from './address';

/**
 * The state of a member:
 * - `alive`: the member answers probes.
 * - `suspect`: it missed a probe and has a short time to refute the suspicion.
 * - `failed`: it did not refute the suspicion, or announced that it is stopping.
 * - `left`: it announced that it is leaving permanently. Such a member is never reported as failed.
 */
export type MemberState = 'alive' | 'suspect' | 'failed' | 'left';

export type MemberRole = 'member' | 'joining';

/**
 * The attributes that a node advertises. The size of every field is limited, so that all tags together fit into one
 * datagram.
 */
export interface Tags {
  /** The cluster's id, as 32 hex digits. Empty while the node does not belong to a cluster yet. */
  readonly clusterId: string;
  /** The node's id, as 16 hex digits. A node that starts with a new disk gets a new id. */
  readonly nodeId: string;
  readonly name: string;
  readonly rpcAddr: string;
  readonly role: MemberRole;
  readonly nonVoter: boolean;
  /** Highest log record format version that the node understands. */
  readonly formatVersion: number;
  readonly partitions?: number;
}

export interface GossipMember {
  /** The gossip address that the node advertises. This address identifies the member. */
  readonly gossipAddr: string;
  readonly tags: Tags;
  readonly state: MemberState;
  /**
   * SWIM incarnation number: the wall clock in milliseconds when the node started, plus one for each change or
   * refutation.
   */
  readonly incarnation: number;
  /**
   * The time at which the member entered its current state, in milliseconds since the Unix epoch by this node's clock.
   */
  readonly since: number;
}

const CLUSTER_ID_PATTERN = /^(?:[0-9a-f]{32})?$/;
const NODE_ID_PATTERN = /^[0-9a-f]{16}$/;
const NODE_NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;
const MAX_FORMAT_VERSION = 65_535;
const MAX_PARTITIONS = 65_536;

/** Returns a description of what is invalid in the tags, or undefined if they are valid. */
export function tagsValidationError(tags: Tags): string | undefined {
  if (!CLUSTER_ID_PATTERN.test(tags.clusterId))
    return `the cluster id "${tags.clusterId}" is not empty and not 32 hex digits`;
  if (!NODE_ID_PATTERN.test(tags.nodeId)) return `the node id "${tags.nodeId}" is not 16 hex digits`;
  if (!NODE_NAME_PATTERN.test(tags.name))
    return `the node name "${tags.name}" is not 1 to 63 letters, digits, ".", "_" or "-"`;
  if (!isReachable(tags.rpcAddr)) return `the RPC address "${tags.rpcAddr}" is not host:port of at most 255 characters`;
  if (tags.role !== 'member' && tags.role !== 'joining')
    return `the role "${String(tags.role)}" is not member or joining`;
  if (tags.clusterId === '' && tags.role !== 'joining') return 'a node without a cluster id can only be joining';
  if (typeof tags.nonVoter !== 'boolean') return 'nonVoter is not true or false';
  if (!isInteger(tags.formatVersion, 0, MAX_FORMAT_VERSION))
    return `the format version ${tags.formatVersion} is out of range`;
  if (tags.partitions !== undefined && !isInteger(tags.partitions, 1, MAX_PARTITIONS)) {
    return `the number of partitions ${tags.partitions} is out of range`;
  }
  return undefined;
}

/** Whether a member counts as live. A suspected member counts as live, because it may still refute the suspicion. */
export function isLive(state: MemberState): boolean {
  return state === 'alive' || state === 'suspect';
}

/**
 * Whether two nodes with these cluster ids may gossip with each other. They may if the ids are equal, or if one of the
 * nodes has no cluster yet.
 */
export function mayGossip(own: string, other: string): boolean {
  return own === '' || other === '' || own === other;
}

function isInteger(value: number, low: number, high: number): boolean {
  return Number.isInteger(value) && value >= low && value <= high;
}
