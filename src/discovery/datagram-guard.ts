import { clusterConflict, nameConflictText } from '../platform/cluster-identity';
import { type DropCounter } from './drop-counter';
import { openEnvelope, type OpenedEnvelope } from './envelope';
import { type Keyring } from './keyring';
import { parseMessages, type GossipMessage } from './messages';
import { SenderSessions } from './replay-window';

export interface DatagramGuardOptions {
  readonly self: string;
  /** Returns this node's session id. A received datagram with this id is one that the node sent to itself. */
  readonly ownSession: () => string;
  /**
   * Called when this node receives its own ping. That happens when the node's own address is among its join addresses.
   */
  readonly onOwnPing: (seq: number) => void;
  readonly clusterId: () => string;
  /** This node's cluster name. Empty if it has none. */
  readonly clusterName: string;
  /**
   * Called when a node with a different cluster name expects a reply, so that this node can send one. The other node
   * drops the reply, but logs both cluster names. That log line helps the operator, because the other node is probably
   * the one that was given the wrong address.
   */
  readonly onClusterNameMismatch: (from: string) => void;
  /** Called with the first message of a datagram from another cluster, which is then dropped. */
  readonly onOtherCluster: (message: GossipMessage, envelope: OpenedEnvelope, from: string) => void;
  readonly keyring: Keyring | undefined;
  /** Maximum number of senders for which replayed datagrams are detected. */
  readonly senderLimit: number;
  readonly monotonicMs: () => number;
  readonly drops: DropCounter;
}

export interface AcceptedDatagram {
  readonly sender: string;
  /** The sender's cluster id. Empty while the sender is joining. */
  readonly clusterId: string;
  /** The sender's cluster name. Empty if it has none. */
  readonly clusterName: string;
  readonly messages: readonly GossipMessage[];
}

/**
 * Validates incoming datagrams and counts the rejected ones by reason. A datagram must be encrypted as expected, come
 * from a member of this cluster or from a joining node, not be a replay, and contain only valid messages. Never throws,
 * whatever the input.
 */
export class DatagramGuard {
  private readonly senders: SenderSessions;

  constructor(private readonly options: DatagramGuardOptions) {
    this.senders = new SenderSessions(options.senderLimit);
  }

  admit(datagram: Buffer, from: string): AcceptedDatagram | undefined {
    const { drops, keyring } = this.options;
    const opened = openEnvelope(datagram, keyring);
    if (typeof opened === 'string') {
      drops.count(opened, { from, bytes: datagram.length });
      return undefined;
    }
    if (!this.acceptsSender(opened, from)) return undefined;
    const messages = parseMessages(opened.message);
    if (!messages) {
      drops.count('malformed', { from, sender: opened.sender, bytes: datagram.length });
      return undefined;
    }
    const { sender, clusterId, clusterName } = opened;
    return { sender, clusterId, clusterName, messages };
  }

  private acceptsSender(opened: OpenedEnvelope, from: string): boolean {
    const { sender, clusterId, session, counter, authentic } = opened;
    const { self, ownSession, drops } = this.options;
    if (sender === self) {
      const isOwnSession = session.id === ownSession();
      if (isOwnSession) this.handleOwnPing(opened.message);
      drops.count(isOwnSession ? 'own_datagram' : 'address_conflict', { from, sender });
      return false;
    }
    const identity = { clusterId: this.options.clusterId(), clusterName: this.options.clusterName };
    const conflict = clusterConflict(identity, opened);
    if (conflict === 'id') {
      drops.count('foreign_cluster', { from, sender, clusterId, ownClusterId: identity.clusterId });
      const [message] = parseMessages(opened.message) ?? [];
      if (message) this.options.onOtherCluster(message, opened, from);
      return false;
    }
    if (conflict === 'name') {
      this.rejectClusterName(opened, from);
      return false;
    }
    // Skip replay detection for unencrypted gossip: anyone could forge a later session and make this node ignore the
    // real sender.
    if (!authentic) return true;
    const verdict = this.senders.accept(sender, session, counter, this.options.monotonicMs());
    if (verdict !== 'accepted') drops.count(verdict, { from, sender });
    return verdict === 'accepted';
  }

  private handleOwnPing(message: Buffer): void {
    for (const parsedMessage of parseMessages(message) ?? [])
      if (parsedMessage.type === 'ping') this.options.onOwnPing(parsedMessage.seq);
  }

  private rejectClusterName({ sender, clusterName, message }: OpenedEnvelope, from: string): void {
    const { self, clusterName: ownName, drops, onClusterNameMismatch } = this.options;
    const explanation = nameConflictText(`node ${self}`, ownName, `node ${sender}`, clusterName);
    drops.count(
      'other_cluster_name',
      { from, sender, clusterName, ownClusterName: ownName },
      `dropped gossip: ${explanation}`,
    );
    // Reply only to requests. Otherwise two nodes would keep replying to each other forever.
    if (parseMessages(message)?.some(({ type }) => type === 'ping' || type === 'sync')) onClusterNameMismatch(from);
  }
}
