import { CLUSTER_NAME_RULE, isClusterName } from '../platform/cluster-identity';
import { formatAddress, isReachable, isWildcard, parseAddress, type Address } from './address';
import { type Clock, type EventLog, type Random } from '../platform/environment';
import { type Keyring } from './keyring';
import { tagsValidationError, type Tags } from './member';
import { type ObservedAddresses } from './observed-addresses';
import { type OpenSocket } from './udp-socket';

/** Gossip intervals and timeouts, all in milliseconds. */
export interface GossipIntervals {
  /** The interval between probes. Each probe goes to one member. */
  readonly probeMs: number;
  /**
   * How long to wait for the answer to a probe before asking other members to probe the same member (indirect probes).
   */
  readonly probeTimeoutMs: number;
  /** How long to wait for the answers to indirect probes before the probed member becomes a suspect. */
  readonly indirectProbeTimeoutMs: number;
  /** Time that a suspect has to refute the suspicion before it is declared failed. */
  readonly suspectMs: number;
  /**
   * The interval between resyncs. A resync tries to exchange the full member list with unreachable hosts and, less
   * often, with a random live member.
   */
  readonly resyncMs: number;
  /** Initial and maximum backoff between attempts to find the cluster. */
  readonly joinRetryMinMs: number;
  readonly joinRetryMaxMs: number;
  /** Time until a member that failed or left is forgotten. */
  readonly reapAfterMs: number;
}

const DEFAULT_INTERVALS: GossipIntervals = {
  probeMs: 500,
  // A late answer is ignored, so this must cover a round trip between continents.
  probeTimeoutMs: 350,
  indirectProbeTimeoutMs: 450,
  suspectMs: 800,
  resyncMs: 1_000,
  joinRetryMinMs: 250,
  joinRetryMaxMs: 10_000,
  reapAfterMs: 24 * 3_600_000,
};

export const DEFAULT_MAX_MEMBERS = 256;

export interface GossipOptions {
  /** `host:port` to bind to. Port 0 selects a free port. */
  readonly bindAddr: string;
  /** Address advertised to other nodes. Defaults to the bound address. */
  readonly advertiseAddr?: string | undefined;
  /** The attributes that this node advertises. `tags.clusterId` is empty while the node is joining. */
  readonly tags: Tags;
  /** The value of `--cluster-name`. Datagrams from nodes with another name are dropped. */
  readonly clusterName?: string | undefined;
  /** The gossip addresses of the cluster to join. The list is empty on the cluster's first node. */
  readonly joinAddrs: readonly string[];
  /** Gossip addresses from an earlier run. */
  readonly knownPeers?: readonly string[] | undefined;
  /** Whether a node of another cluster is told which cluster it has found at a join address. By default, it is not. */
  readonly answersOtherClusters?: () => boolean;
  /** Where peers were last heard from. Gossip adds to it, and sends to these addresses as well as to the names. */
  readonly observed?: Pick<ObservedAddresses, 'get' | 'observe'> | undefined;
  /**
   * The encryption keys. Without them, gossip is neither encrypted nor authenticated, which is safe only on loopback or
   * a trusted network.
   */
  readonly keyring?: Keyring | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: EventLog;
  readonly intervals?: Partial<GossipIntervals> | undefined;
  /** Maximum number of other members, including those that failed or left. */
  readonly maxMembers?: number | undefined;
  /** Opens the network socket. Defaults to UDP. */
  readonly openSocket?: OpenSocket | undefined;
}

/** Checks the options and returns the address to bind to. Throws `RangeError` for an invalid option. */
export function checkedBindAddress(options: GossipOptions): Address {
  const bindAddress = parseAddress(options.bindAddr);
  if (!bindAddress) throw new RangeError(`The gossip bind address "${options.bindAddr}" is not host:port.`);
  if (options.advertiseAddr !== undefined && !isReachable(options.advertiseAddr)) {
    throw new RangeError(
      `The gossip address to advertise, "${options.advertiseAddr}", is not one that others can send to.`,
    );
  }
  if (options.advertiseAddr === undefined && isWildcard(bindAddress.host)) {
    throw new RangeError(
      `Gossip binds to the wildcard ${formatAddress(bindAddress)}, which other nodes cannot send to; specify an address to advertise as well.`,
    );
  }
  for (const address of [...options.joinAddrs, ...(options.knownPeers ?? [])]) {
    if (!isReachable(address)) throw new RangeError(`The gossip address to join, "${address}", is not host:port.`);
  }
  const { clusterName = '' } = options;
  if (clusterName !== '' && !isClusterName(clusterName)) {
    throw new RangeError(`"${clusterName}" does not name a cluster: ${CLUSTER_NAME_RULE}.`);
  }
  checkTags(options.tags);
  return bindAddress;
}

/** Throws `RangeError` if other nodes would reject these tags. */
export function checkTags(tags: Tags): void {
  const validationError = tagsValidationError(tags);
  if (validationError !== undefined) throw new RangeError(`These tags cannot be gossiped: ${validationError}.`);
}

export function checkedIntervals(overrides: Partial<GossipIntervals> | undefined): GossipIntervals {
  const intervals = { ...DEFAULT_INTERVALS, ...overrides };
  for (const [name, value] of Object.entries(intervals)) {
    if (!(value > 0 && Number.isFinite(value)))
      throw new RangeError(`The gossip interval ${name} is ${value}, but must be finite and greater than 0 ms.`);
  }
  return intervals;
}
