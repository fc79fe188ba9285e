import { EventEmitter } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { compareText } from '../platform/values';
import { formatAddress, parseAddress } from './address';
import { ClusterContact, pickAtRandom } from './contact';
import { wallMs } from '../platform/environment';
import { maintenanceTimers } from '../platform/maintenance-timers';
import { DatagramGuard, type AcceptedDatagram } from './datagram-guard';
import { DropCounter, type DropReason } from './drop-counter';
import { EnvelopeSealer, type OpenedEnvelope } from './envelope';
import { messageOf } from '../platform/error-text';
import { HardenedSwim } from './hardened-swim';
import { isJoinPing, JoinAddresses, type AddressAnswer } from './join-addresses';
import { isLive, mayGossip, type GossipMember, type MemberState, type Tags } from './member';
import { MemberTable } from './member-table';
import { encodeProbe, type GossipMessage, type MemberRecord } from './messages';
import {
  checkedBindAddress,
  checkedIntervals,
  checkTags,
  DEFAULT_MAX_MEMBERS,
  type GossipIntervals,
  type GossipOptions,
} from './options';
import { Suspicions } from './suspicion';
import { openUdpSocket, type DatagramSocket } from './udp-socket';

interface GossipEvents {
  /** Emitted when another member appears or its tags or state change. `previousState` is undefined for a new member. */
  change: [member: GossipMember, previousState: MemberState | undefined];
}

const DEPARTURE_NOTICES = 3;
const DEPARTURE_NOTICE_INTERVAL_MS = 30;
const ANNOUNCE_FANOUT = 16;
/**
 * An update about an unknown member is ignored if that member has been gone for more than this fraction of
 * `reapAfterMs`. Otherwise nodes would keep reintroducing the member to each other, and the member would never be
 * forgotten everywhere.
 */
const REAP_TIME_FRACTION = 0.9;

/**
 * Tracks which nodes are alive and which tags they advertise. Uses the npm package `swim`, with the changes listed in
 * docs/internals/gossip.md. Gossip makes no membership decisions: a node that appears here joins the Raft group only
 * after it has identified itself over RPC.
 */
export class Gossip extends EventEmitter<GossipEvents> {
  private readonly intervals: GossipIntervals;
  private readonly sealer: EnvelopeSealer;
  private readonly swim: HardenedSwim;
  private readonly table: MemberTable;
  private readonly suspicions: Suspicions;
  private readonly contact: ClusterContact;
  private readonly addresses: JoinAddresses;
  /**
   * Members of this cluster whose last datagram had no cluster name. These members may run a version that does not
   * support cluster names.
   */
  private readonly peersWithoutClusterName = new Set<string>();
  private readonly guard: DatagramGuard;
  private readonly startedAt: number;
  private readonly maxMembers: number;
  private stopRounds = (): void => undefined;
  private lastRoundAt: number;
  private ownRecordChanged = false;
  /**
   * The nodes that probed this node while this node had no cluster. Each of them has already been sent this node's
   * member record.
   */
  private readonly introducedPeers = new Set<string>();
  private departure: Promise<void> | undefined;

  /**
   * Binds, starts probing, and looks for the cluster in the background. Rejects if an option or the address is invalid.
   */
  static async start(options: GossipOptions): Promise<Gossip> {
    const bindAddress = checkedBindAddress(options);
    const drops = new DropCounter(options.log, options.clock);
    const socket = await (options.openSocket ?? openUdpSocket)(
      bindAddress,
      () => options.clock.monotonicMs(),
      (to, error) => drops.count('undeliverable', { to, error: messageOf(error) }),
    );
    const self = options.advertiseAddr ?? formatAddress({ host: bindAddress.host, port: socket.bound.port });
    try {
      const gossip = new Gossip(options, self, socket, drops);
      await gossip.begin();
      return gossip;
    } catch (error) {
      await socket.close();
      throw error;
    }
  }

  private constructor(
    private readonly options: GossipOptions,
    /** The gossip address that this node advertises. */
    readonly gossipAddr: string,
    private readonly socket: DatagramSocket,
    private readonly drops: DropCounter,
  ) {
    super();
    const { clock, keyring, log, tags } = options;
    this.maxMembers = options.maxMembers ?? DEFAULT_MAX_MEMBERS;
    const { maxMembers } = this;
    this.intervals = checkedIntervals(options.intervals);
    this.startedAt = wallMs(clock);
    this.lastRoundAt = clock.monotonicMs();
    this.sealer = new EnvelopeSealer(gossipAddr, keyring, clock, options.clusterName);
    this.suspicions = new Suspicions(this.intervals.suspectMs);
    const { reapAfterMs } = this.intervals;
    this.table = new MemberTable({ clock, maxMembers, reapAfterMs, onChange: (...change) => this.onChange(...change) });
    this.swim = new HardenedSwim({
      ...this.intervals,
      self: gossipAddr,
      tags,
      incarnation: this.startedAt,
      ipv6: socket.bound.host.includes(':'),
      maxMessageBytes: this.sealer.maxMessageBytes,
      send: (message, to) => this.send(message, to),
      onMemberUpdate: (record) => this.onMemberUpdate(record),
      onOwnRecordChange: () => (this.ownRecordChanged = true),
      goneForMs: (host) => this.table.goneForMs(host),
    });
    // These pings ask who has a join address, so they must not go to a node that only claims to have it.
    this.addresses = new JoinAddresses(options.joinAddrs, (number, to) =>
      this.socket.send(this.seal(encodeProbe('ping', number), to), to),
    );
    this.contact = new ClusterContact({
      ...this.intervals,
      self: gossipAddr,
      seeds: [...options.joinAddrs, ...(options.knownPeers ?? [])],
      retryMinMs: this.intervals.joinRetryMinMs,
      retryMaxMs: this.intervals.joinRetryMaxMs,
      sync: (hosts) => this.swim.sync(hosts),
      pingJoinAddresses: () => this.addresses.pingAll(),
      silentJoinAddresses: () => this.silentJoinAddresses(),
      liveHosts: () => this.table.hosts('alive', 'suspect'),
      failedHosts: () => this.table.hosts('failed'),
      clock,
      random: options.random,
      log,
    });
    this.guard = this.makeGuard();
  }

  /** True once a member of the cluster has answered, or if there were no seeds to contact. */
  get joined(): boolean {
    return this.contact.joined;
  }

  /** Pings the join addresses again. `joinAddresses` returns the answers. */
  askJoinAddresses(): void {
    if (!this.departure) this.addresses.pingAll();
  }

  /**
   * Returns the last answer from each join address. A join address may point to this node itself. Addresses that never
   * answered are omitted.
   */
  joinAddresses(): readonly AddressAnswer[] {
    return this.addresses.answers();
  }

  /** Returns the join addresses of other nodes that have never answered. */
  silentJoinAddresses(): string[] {
    return this.addresses.silent().filter((address) => address !== this.gossipAddr);
  }

  /** All known members including this node, sorted by name and address. */
  members(): GossipMember[] {
    const self: GossipMember = {
      gossipAddr: this.gossipAddr,
      tags: this.swim.tags,
      state: 'alive',
      incarnation: this.swim.incarnation,
      since: this.startedAt,
    };
    return [self, ...this.table.members()].sort(
      (a, b) => compareText(a.tags.name, b.tags.name) || compareText(a.gossipAddr, b.gossipAddr),
    );
  }

  /** Returns the counts of dropped datagrams and dropped messages, keyed by reason. */
  dropped(): ReadonlyMap<DropReason, number> {
    return this.drops.snapshot();
  }

  /** Sets the tags, announces them, and forgets members of other clusters. Throws `RangeError` for invalid tags. */
  setTags(tags: Tags): void {
    checkTags(tags);
    if (this.departure)
      throw new Error(`Gossip of ${this.gossipAddr} has stopped; it cannot change its tags any more.`);
    this.swim.setTags(Object.freeze({ ...tags }));
    for (const member of this.table.members()) {
      if (!mayGossip(tags.clusterId, member.tags.clusterId)) this.forget(member.gossipAddr);
    }
    this.swim.announce(this.pickLiveHosts(ANNOUNCE_FANOUT));
  }

  /** Leaves the cluster permanently. The other members list this node as `left`. */
  leave(): Promise<void> {
    return (this.departure ??= this.depart(true));
  }

  /**
   * Stops gossiping and notifies the other members, which immediately list this node as `failed`. This node may rejoin
   * later.
   */
  stop(): Promise<void> {
    return (this.departure ??= this.depart(false));
  }

  private async begin(): Promise<void> {
    this.socket.onDatagram((datagram, from) => this.receive(datagram, from));
    await this.swim.start();
    this.runRound();
    this.stopRounds = maintenanceTimers.every(this.roundMs, () => this.runRound());
  }

  private async depart(left: boolean): Promise<void> {
    this.stopRounds();
    const liveHosts = this.table.hosts('alive', 'suspect');
    this.swim.stop();
    for (let noticesSent = 0; noticesSent < DEPARTURE_NOTICES && liveHosts.length > 0; noticesSent++) {
      this.swim.announceDeparture(liveHosts, left);
      await pause(DEPARTURE_NOTICE_INTERVAL_MS);
    }
    await this.socket.close();
  }

  private get roundMs(): number {
    return Math.max(10, this.intervals.probeMs / 2);
  }

  private runRound(): void {
    const now = this.options.clock.monotonicMs();
    const lateMs = now - this.lastRoundAt - this.roundMs;
    this.lastRoundAt = now;
    if (lateMs > 2 * this.roundMs) this.suspicions.postpone(lateMs);
    for (const { host, incarnation } of this.suspicions.takeExpired(now)) this.swim.declareFailed(host, incarnation);
    this.contact.round(now);
    if (this.ownRecordChanged) this.swim.announce(this.pickLiveHosts(ANNOUNCE_FANOUT));
    this.ownRecordChanged = false;
    for (const host of this.table.reapable()) this.forget(host);
  }

  private onMemberUpdate(record: MemberRecord): void {
    this.suspicions.observe(record.gossipAddr, record.state, record.incarnation, this.options.clock.monotonicMs());
    this.table.observe(record);
  }

  private onChange(member: GossipMember, previousState: MemberState | undefined): void {
    const { gossipAddr, state, tags } = member;
    this.options.log.info(
      { name: tags.name, gossipAddr, state, previousState, role: tags.role },
      'gossip: a member changed',
    );
    this.emit('change', member, previousState);
  }

  private forget(host: string): void {
    this.swim.forget(host);
    this.table.forget(host);
    this.suspicions.forget(host);
  }

  /**
   * Sends to the advertised address, and also to the address from which the member was last heard if that is another.
   * The first may be stale, and the second may be that of a NAT gateway or of a copy of the member.
   */
  private send(message: Buffer, to: string): void {
    this.socket.send(this.seal(message, to), to);
    const observed = this.options.observed?.get(to);
    // Each copy is sealed on its own, so that a member which gets both does not take one for a replay.
    if (observed !== undefined && observed !== this.socket.resolve(to))
      this.socket.send(this.seal(message, to), observed);
  }

  private seal(message: Buffer, to: string): Buffer {
    const format = this.peersWithoutClusterName.has(to) ? 'nameless' : 'current';
    return this.sealer.seal(this.swim.tags.clusterId, message, format);
  }

  private observeSender({ sender, clusterId }: AcceptedDatagram, from: string): void {
    const { observed } = this.options;
    const ip = parseAddress(from)?.host;
    // Any cluster may contact a joining node, and another cluster may use the same host names.
    if (!observed || ip === undefined || (clusterId !== '' && clusterId !== this.swim.tags.clusterId)) return;
    observed.observe(sender, ip);
    const rpcAddr = this.table.tagsOf(sender)?.rpcAddr;
    if (rpcAddr !== undefined && parseAddress(rpcAddr)?.host === parseAddress(sender)?.host)
      observed.observe(rpcAddr, ip);
  }

  private trackClusterNameSupport(sender: string, from: string, clusterName: string): void {
    for (const address of [sender, from]) {
      if (clusterName !== '' || !this.options.clusterName) this.peersWithoutClusterName.delete(address);
      else if (this.peersWithoutClusterName.size < 2 * this.maxMembers) this.peersWithoutClusterName.add(address);
    }
  }

  private pickLiveHosts(count: number): string[] {
    return pickAtRandom(this.table.hosts('alive', 'suspect'), count, this.options.random);
  }

  private makeGuard(): DatagramGuard {
    const { clock, keyring, clusterName = '' } = this.options;
    return new DatagramGuard({
      self: this.gossipAddr,
      ownSession: () => this.sealer.session.id,
      onOwnPing: (seq) => this.addresses.handleAck(seq, this.gossipAddr, this.swim.tags.clusterId),
      clusterId: () => this.swim.tags.clusterId,
      clusterName,
      onClusterNameMismatch: (from) => this.send(encodeProbe('ack', 0), from),
      onOtherCluster: (...received) => this.receiveFromOtherCluster(...received),
      keyring,
      senderLimit: 2 * this.maxMembers,
      monotonicMs: () => clock.monotonicMs(),
      drops: this.drops,
    });
  }

  /** Two clusters exchange nothing but their ids, and only if one has a join address of the other. */
  private receiveFromOtherCluster(message: GossipMessage, { sender, clusterId }: OpenedEnvelope, from: string): void {
    if (message.type === 'ack') this.addresses.handleAck(message.seq, sender, clusterId);
    if (message.type === 'ping' && isJoinPing(message.seq) && this.options.answersOtherClusters?.())
      this.socket.send(this.seal(encodeProbe('ack', message.seq), from), from);
  }

  private receive(datagram: Buffer, from: string): void {
    if (this.departure) return;
    const acceptedDatagram = this.guard.admit(datagram, from);
    if (!acceptedDatagram) return;
    const { sender, clusterId, clusterName, messages } = acceptedDatagram;
    this.trackClusterNameSupport(sender, from, clusterName);
    this.observeSender(acceptedDatagram, from);
    // Any cluster may contact a joining node, so only a datagram from this node's own cluster counts as contact here.
    if (clusterId !== '' && clusterId === this.swim.tags.clusterId) this.contact.heardFromCluster(sender, clusterId);
    for (const message of messages) {
      // A listener may have stopped this node while it handled the previous message.
      if (!this.departure) this.dispatch(message, acceptedDatagram, from);
    }
  }

  private dispatch(message: GossipMessage, { sender, clusterId }: AcceptedDatagram, from: string): void {
    const { swim, drops, gossipAddr } = this;
    switch (message.type) {
      case 'ping':
        this.introduceSelf(sender, from);
        return swim.handlePing(message.seq, sender, from);
      case 'ack':
        if (!this.addresses.handleAck(message.seq, sender, clusterId)) return swim.handleAck(message.seq, sender);
        if (clusterId !== '') this.contact.heardFromCluster(sender, clusterId);
        return;
      case 'pingReq':
        // In a two-node cluster there is no third node for an indirect probe, so the node that did not answer is asked
        // to probe itself. Treat such a request as a direct ping.
        if (message.destination === gossipAddr) return swim.handlePing(message.seq, sender, from);
        if (swim.isKnown(message.destination)) return swim.handlePingRequest(message.seq, message.destination, from);
        return drops.count('unknown_destination', { sender, destination: message.destination });
      case 'sync':
        // The reply is sent to the address in the record, so only the node at that address may request a reply.
        if (message.record.gossipAddr !== sender) return drops.count('malformed', { from, sender });
        if (this.acceptsRecord(message.record, sender)) swim.handleSync(message.record);
        return;
      case 'update':
        if (this.acceptsRecord(message.record, sender)) swim.handleUpdate(message.record);
        return;
    }
  }

  /**
   * While this node has no cluster, introduces this node to each node that probes it (the prober), once per prober. A
   * cluster may still be probing a node that previously had this address. Starting a full exchange lets this node learn
   * about that cluster, and tells the prober which node has the address now. The introduction is sent even if the
   * prober is already a known member, because this node may know the prober only from an earlier update.
   */
  private introduceSelf(sender: string, from: string): void {
    if (
      this.swim.tags.clusterId !== '' ||
      this.introducedPeers.has(sender) ||
      this.introducedPeers.size > this.maxMembers
    )
      return;
    this.introducedPeers.add(sender);
    this.swim.sync([from]);
  }

  private acceptsRecord(record: MemberRecord, sender: string): boolean {
    const { gossipAddr, tags, state, goneForMs } = record;
    // Always accept an update about this node itself. SWIM refutes such an update if it is wrong, and otherwise ignores
    // it.
    if (gossipAddr === this.gossipAddr) return true;
    if (!mayGossip(this.swim.tags.clusterId, tags.clusterId)) {
      this.drops.count('foreign_record', { sender, gossipAddr, clusterId: tags.clusterId });
      return false;
    }
    if (this.swim.isKnown(gossipAddr)) return true;
    if (isLive(state)) return this.freeSlotFor(record, sender);
    // This is an unknown member that has already failed or left. Adding it must never evict another member from the
    // table. Otherwise two nodes would keep sending each other the evicted records.
    return goneForMs < this.intervals.reapAfterMs * REAP_TIME_FRACTION && this.table.hostsToEvict()?.length === 0;
  }

  private freeSlotFor({ gossipAddr, tags }: MemberRecord, sender: string): boolean {
    const evictableHosts = this.table.hostsToEvict();
    if (!evictableHosts) {
      this.drops.count('too_many_members', { sender, gossipAddr, name: tags.name });
      return false;
    }
    for (const host of evictableHosts) this.forget(host);
    return true;
  }
}
