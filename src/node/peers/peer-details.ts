import { formatAddress } from '../../discovery/address';
import { isLive, type GossipMember } from '../../discovery/member';
import { decodeJson, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import { OLDEST_SERVED_VERSION } from '../../ledger/rules-versions';
import type { NodeId } from '../../raft/core';
import type { NodeConfig } from '../config/node-config';
import { isWildcard } from '../config/units';
import { type NeighboursOptions } from '../membership/neighbours';
import { currentMembers } from '../membership/current-members';
import type { EventLog } from '../../platform/environment';
import { isLoopback } from '../../platform/loopback';

const OLD_PEER_WARNING =
  'a member runs a release before 0.8.0, and this node serves nothing beside it; stop all nodes and start them with ' +
  'this release, or upgrade them all to 0.8.0 first';

interface PeerDetailsOptions extends Omit<NeighboursOptions, 'self' | 'events'> {
  readonly events: Pick<EventLog, 'debug' | 'warn'>;
  readonly self: NodeId;
  /** The URL of this node's console, or undefined if other machines cannot reach the console. */
  readonly ownUrl: string | undefined;
  readonly ownZone?: string | undefined;
  readonly clusterId: string;
}

interface Details {
  /** The gossip incarnation for which the details are valid. A restarted node may have other settings. */
  readonly incarnation: number;
  readonly url: string | undefined;
  readonly zone: string | undefined;
}

/**
 * Tracks each node's zone and the URL of its console, and warns of a node whose release is too old. The details are
 * requested over RPC rather than gossiped, because nodes drop gossip with unknown fields.
 */
export class PeerDetails {
  private readonly detailsByNode = new Map<NodeId, Details>();
  private readonly nodesBeingAsked = new Set<NodeId>();

  constructor(private readonly options: PeerDetailsOptions) {}

  /**
   * Returns a node's console URL as `http://host:port`. The URL of a failed node is kept, because its console may still
   * be open in a browser.
   */
  pageUrlOf(id: NodeId): string | undefined {
    return id === this.options.self ? this.options.ownUrl : this.detailsByNode.get(id)?.url;
  }

  /** Returns a node's zone, or undefined if the node has none or has not answered since this node started. */
  zoneOf(id: NodeId): string | undefined {
    return id === this.options.self ? this.options.ownZone : this.detailsByNode.get(id)?.zone;
  }

  isKnown(id: NodeId): boolean {
    return id === this.options.self || this.detailsByNode.has(id);
  }

  /** Requests the details of every node that is new or has restarted. */
  step(): void {
    const { self, clusterId, members } = this.options;
    const clusterPeers = currentMembers(members()).filter(
      ({ tags }) => tags.clusterId === clusterId && tags.nodeId !== self,
    );
    for (const member of clusterPeers) {
      const { incarnation } = this.detailsByNode.get(member.tags.nodeId) ?? {};
      if (isLive(member.state) && member.incarnation !== incarnation) void this.request(member);
    }
  }

  private async request({ tags, incarnation }: GossipMember): Promise<void> {
    if (this.nodesBeingAsked.has(tags.nodeId)) return;
    this.nodesBeingAsked.add(tags.nodeId);
    try {
      const response = decodeJson(await this.options.callAddress(tags.rpcAddr, PEER_CALLS.identify, encodeJson({})));
      const zone = typeof response['zone'] === 'string' ? response['zone'] : undefined;
      if (response['nodeId'] !== tags.nodeId) return;
      this.detailsByNode.set(tags.nodeId, { incarnation, url: parseOrigin(response['pageUrl']), zone });
      // The newest rules that a node supports tell its release.
      if (Number(response['rulesVersion']) < OLDEST_SERVED_VERSION)
        this.options.events.warn({ node: tags.name }, OLD_PEER_WARNING);
    } catch (error) {
      // The node is paused, busy or gone. The next step retries.
      this.options.events.debug(
        { node: tags.name, err: error },
        'a node did not report its zone and the URL of its console',
      );
    } finally {
      this.nodesBeingAsked.delete(tags.nodeId);
    }
  }
}

/** Parses a peer's console URL. Only an exact origin is accepted, because the URL becomes part of an HTTP header. */
function parseOrigin(field: unknown): string | undefined {
  if (typeof field !== 'string' || !/^https?:\/\//.test(field) || !URL.canParse(field)) return undefined;
  return new URL(field).origin === field ? field : undefined;
}

type Addresses = Pick<NodeConfig, 'httpAddr' | 'advertiseHttpAddr' | 'rpcAddr' | 'advertiseRpcAddr' | 'serverTls'>;

/**
 * Returns the URL at which other machines can reach this node's console, or undefined if they cannot reach the console.
 * @param port the port that the HTTP server is listening on
 */
export function ownPageUrl(config: Addresses, port: number): string | undefined {
  const { httpAddr, advertiseHttpAddr, serverTls } = config;
  if (!httpAddr) return undefined;
  const rpcHost = (config.advertiseRpcAddr ?? config.rpcAddr).host;
  const host = isWildcard(httpAddr.host) ? rpcHost : httpAddr.host;
  // In a browser on another machine, a loopback address would point to that other machine, not to this node.
  if (!advertiseHttpAddr && isLoopback(host) && !isLoopback(rpcHost)) return undefined;
  const address = formatAddress(advertiseHttpAddr ?? { host, port });
  const url = `${serverTls ? 'https' : 'http'}://${address}`;
  // `origin` leaves out the default port, as browsers do.
  return URL.canParse(url) ? new URL(url).origin : undefined;
}
