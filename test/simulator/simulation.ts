import { BatchKind } from '../../src/log/batch';
import type { GroupStorage } from '../../src/group/storage/group-storage';
import type { LedgerMachine } from '../../src/group/ledger-machine';
import type { Rules } from '../../src/ledger/rules-versions';
import type { Configuration, Message, NodeId } from '../../src/raft/core';
import type { StateMachine } from '../../src/raft/replica/state-machine';
import { FrameType } from '../../src/raft/transport/frame';
import { decodeMessage } from '../../src/raft/transport/message-decoder';
import { encodeMessage } from '../../src/raft/transport/message-encoder';
import { timeZoneOf } from '../../src/text/time-zones';
import { countFrom, drawSizes } from '../support/drawn-sizes';
import { RareStates, type StateCounts } from '../support/rare-states';
import { SeededRandom } from '../support/seeded-random';
import { Calls, type Callee } from './calls';
import { ClientHistory, type RunReport } from './client-history';
import type { CommittedHistory } from './committed-history';
import { DamageTracker } from './damage-tracker';
import { FaultCounts } from './fault-counts';
import { FaultPlan, type FaultKind, kindsNotFor } from './fault-plan';
import { GroupChecks } from './group-checks';
import { type GroupMember, nameInGroup } from './group-member';
import { hasLastingFaults, LastingFaults, withDefaultReplicas } from './lasting-faults';
import { LateSteps } from './late-steps';
import { describeMessage, Network } from './network';
import { OnePartitionScenario } from './one-partition-scenario';
import { PartitionedScenario } from './partitioned-scenario';
import type { RecordHistory } from './record-history';
import { Links } from './links';
import { Redials } from './redials';
import { Requests } from './requests';
import { drawSettings, firstNumberOf } from './settings';
import { SimNode } from './sim-node';
import { rulesUpTo } from './sim-rules';
import type { ConnectionWorld } from './sim-connection';
import type { NodeSettings, SimWorld } from './sim-world';
import { Trace } from './trace';
import { VirtualTime } from './virtual-time';
import { violated } from './violation';

export interface SimulationOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Number of ledger partitions. Default: 1. */
  readonly partitions?: number;
  /** Whether each partition other than 0 is on three nodes during the faults. */
  readonly spread?: boolean;
  /** Whether every node audits in the background. */
  readonly audit?: boolean;
  /** The newest rules version that the nodes support before their upgrade. Default: the current one. */
  readonly rules?: number;
  /** Length of the phase with faults, in simulated seconds. */
  readonly seconds: number;
  /** Kinds of faults to skip. */
  readonly without?: readonly FaultKind[];
  /** Called with every line of the trace. */
  readonly everyLine?: (line: string) => void;
}

export interface SimulationReport {
  readonly seed: number;
  readonly hash: string;
  readonly events: number;
  /** Simulated time until the end of the liveness phase. */
  readonly seconds: number;
  readonly faults: FaultCounts;
  readonly states: StateCounts;
  readonly elections: number;
  readonly membershipChanges: number;
  readonly committed: number;
  readonly history: RunReport;
}

/** The failure of a run, with everything needed to investigate it. */
export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure';

  constructor(
    readonly seed: number,
    readonly lastLines: readonly string[],
    /** Simulated time until the failure. */
    readonly seconds: number,
    cause: unknown,
  ) {
    super(cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause), { cause });
  }
}

const CLUSTER_ID = 'c0ffee00'.repeat(4);
/** Number of standby machines that can join the cluster. */
const SPARES = 2;

/** A cluster of real servers on simulated machines. It is deterministic: the same seed always gives the same run. */
export class Simulation implements SimWorld {
  readonly time = new VirtualTime();
  readonly trace: Trace;
  readonly counts = new FaultCounts();
  readonly states = new RareStates();
  readonly touched: SimNode[] = [];
  readonly clusterId = CLUSTER_ID;
  readonly settings: NodeSettings;
  readonly oldRules: Rules;
  readonly beginsUpgrade: boolean;
  /** All machines: the initial members and the spares. */
  readonly nodes: readonly SimNode[];
  readonly network: Network;
  readonly calls: Calls;
  readonly requests: Requests;
  private readonly redials: Redials;
  private readonly links: Links;
  readonly partitions: number;
  readonly history: ClientHistory;
  /** The checks for each partition. */
  readonly groups: readonly GroupChecks[];
  /** Of group 0. */
  readonly committed: CommittedHistory;
  readonly records: RecordHistory;
  readonly faults: FaultPlan;
  readonly lateSteps: LateSteps;
  readonly damage: DamageTracker;
  private readonly names = new Map<NodeId, string>();
  private failure: { readonly error: unknown } | undefined;

  constructor(readonly options: SimulationOptions) {
    this.trace = new Trace(() => this.time.now, options.everyLine);
    drawSizes(this.random('sizes'));
    if (options.rules === undefined) countFrom(firstNumberOf(options.seed));
    this.settings = drawSettings(this.random('settings'));
    if (hasLastingFaults(options)) this.settings = withDefaultReplicas(this.settings);
    this.oldRules = rulesUpTo(options.rules);
    this.beginsUpgrade = options.rules !== undefined;
    this.partitions = options.partitions ?? 1;
    this.history = new ClientHistory(this.partitions > 1);
    this.groups = Array.from({ length: this.partitions }, () => new GroupChecks(this));
    this.committed = this.groups[0]!.committed;
    this.records = this.committed.records;
    this.network = new Network(this.time, this.random('network'), this.counts);
    this.nodes = Array.from({ length: options.nodes + SPARES }, (_, at) => {
      return new SimNode(this, `n${at + 1}`, this.random(`node ${at}`).below(0x1_0000_0000));
    });
    this.calls = new Calls(this.time, this.network, machineAt, (address) => this.calleeAt(address));
    this.damage = new DamageTracker({
      nodes: this.nodes,
      configurations: () => this.groups.map((group) => group.configurations()),
      spread: options.spread ?? false,
    });
    this.redials = new Redials(this.time, this.network, this.random('redials'), this.counts);
    this.links = new Links(this.time, this.network, this.random('links'), this.counts);
    this.requests = new Requests(this.time, this.random('requests'), (error) => this.fail(error));
    this.lateSteps = new LateSteps(this, this.random('late steps'));
    const without = new Set([...(options.without ?? []), ...kindsNotFor(this.partitions)]);
    this.faults = new FaultPlan(this, this.random('faults'), without, this.lateSteps);
  }

  /** Rejects with SimulationFailure. */
  async run(): Promise<SimulationReport> {
    // A process loads a zone only once, in real turns of the event loop, so its first seed would differ from later ones.
    timeZoneOf('Europe/Berlin', Date.now());
    try {
      await this.format();
      const PassingFaults = this.partitions > 1 ? PartitionedScenario : OnePartitionScenario;
      const scenario = hasLastingFaults(this.options) ? new LastingFaults(this) : new PassingFaults(this);
      const history = await scenario.run();
      const total = (count: (group: GroupChecks) => number): number =>
        this.groups.reduce((sum, group) => sum + count(group), 0);
      return {
        seed: this.options.seed,
        hash: this.trace.hash(),
        events: this.time.events,
        seconds: this.time.now / 1_000_000,
        faults: this.counts,
        states: this.states.counts,
        elections: total(({ raft }) => raft.elections),
        membershipChanges: total(({ membership }) => membership.changes),
        committed: total(({ committed }) => committed.lastIndex),
        history,
      };
    } catch (error) {
      throw new SimulationFailure(this.options.seed, this.trace.lastLines(), this.time.now / 1_000_000, error);
    }
  }

  /** Runs events until `done` returns true, and throws if that takes longer than `seconds`. */
  async until(what: string, seconds: number, done: () => boolean): Promise<void> {
    const deadline = this.time.now + seconds * 1_000_000;
    const isDone = (): boolean => {
      this.checkStep();
      if (done()) return true;
      if (this.time.now > deadline) violated('liveness', `in ${seconds} seconds there was no ${what}`);
      return false;
    };
    if (!done() && !(await this.time.stepUntil(isDone))) violated('liveness', 'nothing will ever happen again');
  }

  /**
   * Returns a separate random generator for each purpose, so that extra draws for one purpose don't affect the others.
   */
  random(purpose: string): SeededRandom {
    let state = this.options.seed >>> 0;
    for (const char of purpose) state = (Math.imul(state ^ char.charCodeAt(0), 0x01000193) + 0x9e3779b9) >>> 0;
    return new SeededRandom(state);
  }

  nameOf(id: NodeId): string {
    return this.names.get(id) ?? (id === '' ? 'nobody' : id);
  }

  /** A machine's first disk is named after the machine, and later disks are numbered. */
  named({ id, name }: SimNode): void {
    if (this.names.has(id)) return;
    const before = [...this.names.values()].filter((known) => known === name || known.startsWith(`${name}#`)).length;
    this.names.set(id, before === 0 ? name : `${name}#${before + 1}`);
  }

  isMember({ name }: SimNode): boolean {
    return this.configurations().some(({ servers }) => servers.some((server) => server.name === name));
  }

  isHurt(node: SimNode): boolean {
    return this.damage.isHurt(node);
  }

  /** Returns the means by which the named client connects to the nodes. */
  connections(name: string): ConnectionWorld {
    return {
      time: this.time,
      random: this.random(`connections ${name}`),
      loss: () => this.requests.loss,
      servedAt: (address) => {
        const node = this.nodes.find(({ rpcAddr }) => rpcAddr === address);
        return node?.life && node.running ? { life: node.life, door: node.running.door } : undefined;
      },
    };
  }

  send(group: number, message: Message, address: string): void {
    const { from, to } = message;
    const names = nameInGroup(`${this.nameOf(from)}>${this.nameOf(to)}`, group);
    const sender = this.nodes.find(({ id }) => id === from);
    const life = sender?.life;
    this.groups[group]!.raft.sent(message, sender?.members[group]);
    const text = describeMessage(message);
    const body = Buffer.concat(encodeMessage(message).parts);
    this.network.transmit(this.machineOf(from), machineAt(address), () => {
      const node = this.nodes.find(({ rpcAddr }) => rpcAddr === address);
      if (node?.id !== to) return;
      // Drop the message, because its connection closed when the sending process ended.
      if ('rest' in message && message.rest === true && sender?.life !== life) return;
      this.trace.add(names, text);
      // Each delivery gets its own copy of the bytes, as it would from a socket.
      const frame = { type: FrameType.message, group, body: Buffer.from(body) };
      node.receive(group, decodeMessage(frame, from, to));
    });
  }

  observed(member: GroupMember, machine: LedgerMachine): StateMachine {
    return {
      prepare: (batch, header) => machine.prepare(batch, header),
      apply: (batch, header) => {
        const outcomes = machine.apply(batch, header);
        this.trace.add(member.name, `applies ${header.index}.${header.term}`);
        const isFirst = this.groups[member.group]!.committed.take(member, batch, outcomes, machine);
        if (isFirst && header.kind === BatchKind.Version) this.counts.add('rules switched on');
        if (isFirst && header.kind === BatchKind.Records)
          this.states.observe(member.group, header, outcomes, machine['state'].transfers);
        return outcomes;
      },
      snapshot: () => machine.snapshot(),
      attachments: () => machine.attachments(),
      restore: (chunks, at) => machine.restore(chunks, at),
      flush: () => machine.flush(),
    };
  }

  started(
    node: SimNode,
    member: GroupMember,
    { snapshotMeta, log, machine, hardState, mayHaveLost }: GroupStorage,
  ): void {
    const { raft, committed, membership } = this.groups[member.group]!;
    const { index, configuration } = snapshotMeta;
    // The bootstrap members of a group start with a configuration that is not in any log entry.
    if (index === 0 && configuration.voters.length > 0) membership.note(0, 0, configuration);
    this.trace.add(
      member.name,
      `up: term ${hardState.term}, snapshot ${index}, log to ${log.lastIndex}.${log.lastTerm}`,
    );
    this.damage.opened(node, member.group, mayHaveLost !== undefined);
    const end = { index: log.lastIndex, term: log.lastTerm };
    raft.opened(member, { end, hardState, mayHaveLost }, this.damage.isHurt(node));
    if (index > 0) committed.expectState(member.name, index, machine.hash());
    // A crash alone must never make a node suspect that it lost acknowledged entries.
    if (!mayHaveLost) node.leftGroups.delete(member.group);
    else if (!node.leftGroups.has(member.group) && !this.damage.isHurt(node) && !this.damage.hasAbandoned(member))
      violated('durability', `${member.name} believes that it lost entry ${mayHaveLost.index}`);
  }

  closed(member: GroupMember): void {
    member.running = undefined;
    this.groups[member.group]!.raft.closed(member);
  }

  isLinked(node: SimNode, peer: NodeId): boolean {
    return this.links.isLinked(node, peer);
  }

  received(member: GroupMember, message: Message): void {
    this.groups[member.group]!.quorum.received(member, message);
  }

  processEnded(node: SimNode): void {
    this.redials.processEnded(node, this.nodes);
  }

  fail(error: unknown): void {
    this.failure ??= { error };
  }

  private checkStep(): void {
    if (this.failure) throw this.failure.error;
    for (let node = this.touched.pop(); node; node = this.touched.pop()) {
      for (const member of node.members) this.groups[member.group]!.look(member);
    }
  }

  private configurations(): Configuration[] {
    return this.groups.flatMap((group) => group.configurations());
  }

  private machineOf(id: NodeId): string {
    return textBefore('#', this.nameOf(id));
  }

  private calleeAt(address: string): Callee | undefined {
    const node = this.nodes.find(({ rpcAddr }) => rpcAddr === address);
    if (!node?.life) return undefined;
    const { life, name, id, transport } = node;
    return { life, name, id, handlerOf: (group, method) => transport!.handlerOf(group, method) };
  }

  /** Creates the data directories of the initial machines and starts them. */
  async format(): Promise<void> {
    const first = this.nodes.slice(0, this.options.nodes);
    for (const node of first) {
      node.id = node.newId();
      this.named(node);
    }
    const servers = first
      .map(({ id, name, rpcAddr }) => ({ id, name, rpcAddr }))
      .sort((a, b) => (a.id < b.id ? -1 : 1));
    const configuration: Configuration = {
      voters: servers.map(({ id }) => id),
      votersOutgoing: [],
      learners: [],
      servers,
    };
    for (const node of first) await node.format(configuration);
    for (const node of first) node.boot();
    this.links.start(this.nodes);
  }
}

function machineAt(address: string): string {
  return textBefore(':', address);
}

function textBefore(separator: string, text: string): string {
  const at = text.indexOf(separator);
  return at < 0 ? text : text.slice(0, at);
}
