import type {
  Configuration,
  ConfigurationChange,
  CoreOptions,
  CoreStatus,
  Entry,
  Message,
  NodeId,
  Ready,
} from '../../../src/raft/core';
import { EMPTY_CONFIGURATION, EntryKind } from '../../../src/raft/core';
import { Invariants } from './invariants';
import { configuration as configurationOf, id } from './memory-log';
import { SeededRandom } from '../../support/seeded-random';
import { freshDisk, isProposal, SimNode, type Disk, type World } from './sim-node';

export interface ClusterSettings {
  readonly seed?: number;
  /** Message delay as [min, max] in time units. Every node ticks once per unit. */
  readonly delay?: readonly [number, number];
  readonly drop?: number;
  readonly duplicate?: number;
  /** Disk latency as [min, max] in time units. */
  readonly storage?: readonly [number, number];
  readonly apply?: readonly [number, number];
  /** Probability that a replica's report to its core (about a snapshot or a load) is lost. */
  readonly lostReports?: number;
  readonly options?: Partial<CoreOptions>;
}

interface Event {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

/**
 * A whole cluster in one thread, on a clock that the test controls, so that runs with the same seed are identical. The
 * network delays, reorders, drops and duplicates messages. Disks are slow and lose unsynced writes. All Raft invariants
 * are checked after every event.
 */
export class Cluster implements World {
  readonly nodes = new Map<NodeId, SimNode>();
  readonly random: SeededRandom;
  readonly invariants = new Invariants(this.nodes);
  /** Proposals that each node applied, in order. */
  readonly applied = new Map<NodeId, string[]>();
  readonly readies: { node: NodeId; ready: Ready }[] = [];
  /** Every message that was handed to the network. */
  readonly sent: Message[] = [];
  /** Decides which messages are delivered. The test sets it. */
  passes: (m: Message) => boolean = () => true;
  settings: ClusterSettings;
  private readonly paused = new Set<NodeId>();
  private time = 0;
  private order = 0;
  private events: Event[] = [];

  constructor(voters: number, settings: ClusterSettings = {}) {
    this.settings = settings;
    this.random = new SeededRandom(settings.seed ?? 1);
    const numbers = Array.from({ length: voters }, (_, n) => n + 1);
    for (const n of numbers) this.add(n, configurationOf(numbers));
  }

  // --- test controls ------------------------------------------------------------------------------------------------

  /** Adds a node with an empty disk. Unless it bootstraps the cluster, it knows no other node. */
  add(n: number, configuration: Configuration = EMPTY_CONFIGURATION): SimNode {
    return this.start(n, freshDisk(configuration));
  }

  start(n: number, disk: Disk): SimNode {
    this.applied.set(id(n), []);
    const node = new SimNode(id(n), disk, this);
    this.nodes.set(node.id, node);
    for (const stored of disk.log.entries) this.invariants.entryStored(node, stored);
    return node;
  }

  node(n: number): SimNode {
    const node = this.nodes.get(id(n));
    if (!node) throw new Error(`There is no node ${n}.`);
    return node;
  }

  status(n: number): CoreStatus {
    return this.node(n).core.status();
  }

  call<T>(n: number, use: Parameters<typeof SimNode.prototype.call<T>>[0]): T {
    const node = this.node(n);
    const result = node.call(use);
    this.invariants.check(node);
    return result;
  }

  propose(n: number, value: string): ReturnType<SimNode['core']['propose']> {
    return this.call(n, (core) => core.propose(EntryKind.records, [Buffer.from(value)], 1));
  }

  change(n: number, change: ConfigurationChange): ReturnType<SimNode['core']['proposeConfiguration']> {
    return this.call(n, (core) => core.proposeConfiguration(change));
  }

  crash(n: number, written = 0): void {
    this.node(n).crash(written);
  }

  restart(n: number): void {
    this.invariants.restarted(id(n));
    this.applied.set(id(n), []);
    this.node(n).start();
  }

  /**
   * Pauses a node as SIGSTOP would: it gets neither ticks nor messages. Messages sent to it in the meantime are queued.
   */
  pause(n: number): void {
    this.paused.add(id(n));
  }

  resume(n: number): void {
    this.paused.delete(id(n));
  }

  isPaused(n: number): boolean {
    return this.paused.has(id(n));
  }

  /** Partitions the network, so that only nodes in the same list can communicate. A node in no list is isolated. */
  partition(...groups: number[][]): void {
    const groupOf = (node: NodeId) => groups.findIndex((group) => group.map(id).includes(node));
    this.passes = (m) => groupOf(m.from) >= 0 && groupOf(m.from) === groupOf(m.to);
  }

  heal(): void {
    this.passes = () => true;
  }

  /** Returns the numbers of all running nodes that believe they are the leader. */
  leaders(): number[] {
    return [...this.nodes.values()]
      .filter((node) => node.isUp && node.core.status().role === 'leader')
      .map((node) => Number.parseInt(node.id, 16));
  }

  /** Advances time. Every node ticks once per unit. */
  run(units: number): void {
    for (let i = 0; i < units; i++) this.advance();
  }

  runUntil(condition: () => boolean, what: string, units = 400): void {
    for (let i = 0; i < units; i++) {
      if (condition()) return;
      this.advance();
    }
    if (!condition()) throw new Error(`It did not come to this within ${units} ticks: ${what}.`);
  }

  /** Waits until exactly one node leads and all nodes that it can reach follow it. Returns the leader's number. */
  electLeader(): number {
    let found = 0;
    this.runUntil(() => {
      found = this.leaders().at(-1) ?? 0;
      return this.leaders().length === 1 && this.status(found).commit >= this.status(found).lastIndex;
    }, 'a single leader that has committed its whole log');
    return found;
  }

  /** Makes this node the leader by starting a campaign on it. */
  makeLeader(n: number): void {
    this.call(n, (core) => core.campaign());
    this.runUntil(
      () => this.status(n).role === 'leader' && this.status(n).commit === this.status(n).lastIndex,
      `node ${n} leads`,
    );
  }

  /** Waits until all nodes that are up have applied everything that any of them has. */
  converge(): void {
    const up = () => [...this.nodes.values()].filter((node) => node.isUp);
    this.runUntil(() => {
      const last = Math.max(...up().map((node) => node.core.status().lastIndex));
      return up().every((node) => node.core.status().applied === last);
    }, 'all nodes have applied the same log');
  }

  // --- time ---------------------------------------------------------------------------------------------------------

  now(): number {
    return this.time;
  }

  schedule(after: number, run: () => void): void {
    this.order += 1;
    this.events.push({ at: this.time + after, order: this.order, run });
  }

  private advance(): void {
    this.time += 1;
    const due = this.events.filter((event) => event.at <= this.time).sort((a, b) => a.at - b.at || a.order - b.order);
    this.events = this.events.filter((event) => event.at > this.time);
    for (const event of due) event.run();
    for (const node of this.nodes.values()) {
      if (this.paused.has(node.id)) continue;
      if (node.isUp) node.call((core) => core.tick());
      node.work();
      this.invariants.check(node);
    }
  }

  private within(range: readonly [number, number] | undefined, otherwise: number): number {
    if (!range) return otherwise;
    return range[0] + this.random.below(range[1] - range[0] + 1);
  }

  // --- World: services for the nodes --------------------------------------------------------------------------------

  send(m: Message): void {
    this.invariants.sent(m);
    this.sent.push(m);
    const { drop = 0, duplicate = 0, delay } = this.settings;
    if (!this.passes(m) || (drop > 0 && this.random.chance(drop))) return;
    this.schedule(this.within(delay, 1), () => this.deliver(m));
    if (duplicate > 0 && this.random.chance(duplicate)) this.schedule(this.within(delay, 1) * 3, () => this.deliver(m));
  }

  deliver(m: Message): void {
    const node = this.nodes.get(m.to);
    if (!node?.isUp) return;
    if (this.paused.has(m.to)) {
      this.schedule(1, () => this.deliver(m));
      return;
    }
    node.call((core) => core.step(m));
    this.invariants.check(node);
  }

  sendSnapshot(from: SimNode, to: NodeId): void {
    const meta = from.disk.snapshot;
    const { term } = from.core.status();
    const report = (ok: boolean) => {
      if (!from.isUp || this.random.chance(this.settings.lostReports ?? 0)) return;
      from.call((core) => core.snapshotStatus(to, ok, meta.index));
    };
    const m: Message = { type: 'snapshot', from: from.id, to, term, meta };
    const arrives = this.passes(m) && !this.random.chance(this.settings.drop ?? 0);
    if (arrives) this.send(m);
    this.schedule(6, () => report(arrives));
  }

  load(node: SimNode, peer: NodeId, from: number): void {
    this.schedule(1, () => {
      if (!node.isUp || this.random.chance(this.settings.lostReports ?? 0)) return;
      node.call((core) => {
        if (from < node.log.firstIndex || from > node.log.lastIndex) core.entriesLoaded(peer);
        else core.appendFor(peer, node.log.read(from, 256, 64));
      });
      this.invariants.check(node);
    });
  }

  storageDelay(): number {
    return this.within(this.settings.storage, 0);
  }

  applyDelay(): number {
    return this.within(this.settings.apply, 0);
  }

  options(): Pick<CoreOptions, 'random'> & Partial<CoreOptions> {
    return { random: this.random, ...this.settings.options };
  }

  entryAppended(node: SimNode, entry: Entry): void {
    this.invariants.entryStored(node, entry);
  }

  entryApplied(node: SimNode, entry: Entry): void {
    this.invariants.entryApplied(node, entry);
    const [, value = ''] = entry.data.toString('latin1').split(':');
    if (isProposal(entry)) this.applied.get(node.id)?.push(value);
  }

  persisted(node: SimNode): void {
    this.invariants.persisted(node);
  }

  ready(node: SimNode, ready: Ready): void {
    this.readies.push({ node: node.id, ready });
    this.invariants.check(node);
  }
}
