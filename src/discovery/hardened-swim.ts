import { randomInt } from 'node:crypto';
import Swim from 'swim';
import Member from 'swim/lib/member';
import { type MemberState, type Tags } from './member';
import { encodeRecord, SYNC, UPDATE, type MemberRecord } from './messages';

/*
 * The npm package swim 0.6.0 implements the SWIM protocol: probing, indirect probing, suspicion and dissemination (Das,
 * Gupta, Motivala: SWIM, 2002). It does not handle untrusted input and has some bugs, so this class wraps one instance
 * and replaces these parts:
 *
 *  net          The replacement has no socket of its own. It sends through `send` and receives only validated messages.
 *  codec        The replacement uses the record format of ./messages.ts.
 *  suspicion    The original timer may never expire in a small cluster. ./suspicion.ts replaces it.
 *  updateFaulty The original ignores updates about failed and unknown members, which leaving and joining nodes need.
 *  sync         The original sends the node's own record first, so healing a partition takes two rounds instead of one.
 */

const ALIVE = 0;
const SUSPECT = 1;
const FAULTY = 2;
const INDIRECT_PROBE_COUNT = 3;

interface SwimMeta {
  readonly tags: Tags;
  /** Set by a member that leaves permanently. `swim` itself has only the state "faulty". */
  readonly left: boolean;
}

export interface HardenedSwimOptions {
  readonly self: string;
  readonly tags: Tags;
  readonly incarnation: number;
  readonly ipv6: boolean;
  readonly probeMs: number;
  readonly probeTimeoutMs: number;
  readonly indirectProbeTimeoutMs: number;
  readonly maxMessageBytes: number;
  readonly send: (message: Buffer, to: string) => void;
  /** Called with each accepted update about another member. */
  readonly onMemberUpdate: (record: MemberRecord) => void;
  /** Called when this node's tags change or when it refutes a suspicion. */
  readonly onOwnRecordChange: () => void;
  readonly goneForMs: (host: string) => number;
}

export class HardenedSwim {
  private readonly swim: Swim<SwimMeta>;
  /**
   * The `goneForMs` value of the record that is being processed. It is kept here because `swim` has no field for it.
   */
  private goneForMs = 0;

  constructor(private readonly options: HardenedSwimOptions) {
    const { self, tags, incarnation } = options;
    this.swim = new Swim<SwimMeta>({
      local: { host: self, meta: { tags, left: false }, incarnation },
      codec: 'json',
      interval: options.probeMs,
      pingTimeout: options.probeTimeoutMs,
      pingReqTimeout: options.indirectProbeTimeoutMs,
      pingReqGroupSize: INDIRECT_PROBE_COUNT,
      suspectTimeout: 1,
      udp: { type: options.ipv6 ? 'udp6' : 'udp4', maxDgramSize: options.maxMessageBytes },
      preferCurrentMeta: true,
    });
    // Probe sequence numbers start at a random value, so that a replayed ack from an earlier run cannot match a current
    // probe.
    this.swim.failureDetector.seq = randomInt(2 ** 40);
    this.replaceNet();
    this.replaceCodec();
    this.replaceSuspicion();
    this.replaceFaultyHandler();
    this.replaceSyncHandler();
    this.swim.membership.on('update', (data: Swim.MemberData<SwimMeta>) => this.onUpdate(data));
  }

  async start(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.swim.bootstrap([], (error) => (error ? reject(error) : resolve()));
    });
  }

  get tags(): Tags {
    return this.swim.membership.local.meta.tags;
  }

  get incarnation(): number {
    return this.swim.membership.local.incarnation;
  }

  setTags(tags: Tags): void {
    this.swim.membership.updateMeta({ tags, left: false });
  }

  isKnown(host: string): boolean {
    const { hostToMember, hostToFaulty } = this.swim.membership;
    return hostToMember[host] !== undefined || hostToFaulty[host] !== undefined;
  }

  /**
   * Handles a ping.
   * @param replyTo source address of the datagram; `sender` may be a host name or a different address
   */
  handlePing(seq: number, sender: string, replyTo: string): void {
    const failedMember = this.swim.membership.hostToFaulty[sender];
    // The prober is alive although this node lists it as failed. Send the prober the record that says so, which lets
    // the prober refute the record immediately.
    if (failedMember) this.swim.net.sendMessages([{ type: UPDATE, data: failedMember.data() }], replyTo);
    this.swim.net.emit('ping', { seq }, replyTo);
  }

  handleAck(seq: number, sender: string): void {
    this.swim.net.emit('ack', { seq }, sender);
  }

  handlePingRequest(seq: number, destination: string, replyTo: string): void {
    this.swim.net.emit('pingreq', { seq, destination }, replyTo);
  }

  /** Handles a request for a full exchange: replies with all known members, and stores the sender's own record. */
  handleSync(record: MemberRecord): void {
    this.swim.net.emit('sync', this.toSwim(record));
  }

  handleUpdate(record: MemberRecord): void {
    this.goneForMs = record.goneForMs;
    this.swim.net.emit('update', this.toSwim(record));
    this.goneForMs = 0;
  }

  /** Declares a suspected member failed, unless it has refuted the suspicion. */
  declareFailed(host: string, incarnation: number): void {
    const { membership } = this.swim;
    const member = membership.get(host);
    if (member?.state !== SUSPECT || member.incarnation !== incarnation) return;
    membership.onUpdate({ ...member.data(), state: FAULTY });
  }

  sync(hosts: readonly string[]): void {
    this.swim.membership.sync([...hosts]);
  }

  /** Sends this node's own record to the given hosts. The other members learn of the record through gossip. */
  announce(hosts: readonly string[]): void {
    for (const host of hosts) {
      this.swim.net.sendMessages([{ type: UPDATE, data: this.swim.membership.local.data() }], host);
    }
  }

  forget(host: string): void {
    const { hostToMember, hostToIterable, hostToFaulty } = this.swim.membership;
    delete hostToMember[host];
    delete hostToIterable[host];
    delete hostToFaulty[host];
    this.swim.disseminator.removeUpdate({ host });
  }

  /** Stops the protocol. Only `announceDeparture` works after that. */
  stop(): void {
    this.swim.leave();
  }

  /**
   * Tells the hosts that this node has stopped or, if `left` is set, has left permanently. Call `stop` first, or this
   * node will refute its own announcement.
   */
  announceDeparture(hosts: readonly string[], left: boolean): void {
    const localMember = this.swim.membership.local.data();
    const meta: SwimMeta = { tags: localMember.meta.tags, left };
    const data = { ...localMember, meta, state: FAULTY, incarnation: localMember.incarnation + 1 } as const;
    for (const host of hosts) this.swim.net.sendMessages([{ type: UPDATE, data }], host);
  }

  private onUpdate(data: Swim.MemberData<SwimMeta>): void {
    if (this.swim.membership.isLocal(data.host)) this.options.onOwnRecordChange();
    else this.options.onMemberUpdate(toRecord(data, data.state === FAULTY ? this.goneForMs : 0));
  }

  private replaceNet(): void {
    const { net } = this.swim;
    net.udpSocket.close();
    net.listen = (callback) => callback();
    net.close = () => undefined;
    net.sendBuffer = (buffer, host) => this.options.send(buffer, host);
  }

  private replaceCodec(): void {
    const { codec } = this.swim;
    codec.encode = (data) =>
      isMemberData(data)
        ? encodeRecord(toRecord(data, this.options.goneForMs(data.host)))
        : Buffer.from(JSON.stringify(data));
    codec.decode = () => {
      throw new Error(
        'swim must not decode messages itself: every message is validated and parsed before it is passed to swim',
      );
    };
  }

  private replaceSuspicion(): void {
    const { membership, net } = this.swim;
    membership.suspectListener = (probed) => {
      const currentMember = membership.get(probed.host);
      // Ignore the failed probe if there is newer information about this member.
      if (currentMember?.state !== ALIVE || currentMember.incarnation !== probed.incarnation) return;
      const data = { ...currentMember.data(), state: SUSPECT } as const;
      membership.onUpdate(data);
      net.sendMessage({ type: UPDATE, data }, probed.host);
    };
  }

  private replaceFaultyHandler(): void {
    const { membership } = this.swim;
    const originalUpdateFaulty = membership.updateFaulty.bind(membership);
    membership.updateFaulty = (data) => {
      const failedMember = membership.hostToFaulty[data.host];
      if (membership.isLocal(data.host) || membership.get(data.host)) return originalUpdateFaulty(data);
      if (failedMember && failedMember.incarnation >= data.incarnation) {
        membership.emit('drop', data);
        return;
      }
      membership.hostToFaulty[data.host] = new Member(data);
      membership.emit('update', data);
    };
  }

  private replaceSyncHandler(): void {
    const { membership, net } = this.swim;
    membership.sync = (hosts) => {
      const memberUpdates = membership.all(false, true).map((data) => ({ type: UPDATE, data }) as const);
      // Send the request for a reply last. By the time the peer replies, it has then already read and refuted any wrong
      // record about itself.
      const messages = [...memberUpdates, { type: SYNC, data: membership.local.data() } as const];
      for (const host of hosts) net.sendMessages(messages, host);
    };
  }

  private toSwim(record: MemberRecord): Swim.MemberData<SwimMeta> {
    const state = record.state === 'alive' ? ALIVE : record.state === 'suspect' ? SUSPECT : FAULTY;
    const meta = { tags: record.tags, left: record.state === 'left' };
    return { host: record.gossipAddr, incarnation: record.incarnation, state, meta };
  }
}

function toRecord(data: Swim.MemberData<SwimMeta>, goneForMs: number): MemberRecord {
  const { host: gossipAddr, meta, incarnation } = data;
  return { gossipAddr, tags: meta.tags, state: stateOf(data), incarnation, goneForMs };
}

function stateOf({ state, meta }: Swim.MemberData<SwimMeta>): MemberState {
  if (state === ALIVE) return 'alive';
  if (state === SUSPECT) return 'suspect';
  return meta.left ? 'left' : 'failed';
}

function isMemberData(data: unknown): data is Swim.MemberData<SwimMeta> {
  return typeof data === 'object' && data !== null && 'host' in data;
}
