import { LedgerError, type LedgerClient } from '../../src/client';
import { MAX_VOTERS } from '../../src/group/limits';
import { FIRST_NUMBER } from '../../src/ledger/tables/first-number';
import type { Configuration } from '../../src/raft/core';
import type { Replica } from '../../src/raft/replica/replica';
import { expectAuditPasses } from '../support/audit-ledger';
import type { RunReport } from './client-history';
import type { FaultKind } from './fault-plan';
import { connectLibrary, LibraryClient } from './library-client';
import { RetryClient } from './retry-client';
import { SimClient, type ClientWorld } from './sim-client';
import type { SimNode } from './sim-node';
import type { Simulation } from './simulation';
import { violated } from './violation';
import { SECOND } from './virtual-time';

export const SETUP_SECONDS = 20;
/**
 * Time allowed for recovery. An election takes a fraction of a second, but a snapshot and a long log may also have to
 * be transferred.
 */
export const RECOVERY_SECONDS = 60;
export const PEACE_SECONDS = 2;
const RETRIES_CHANCE = 0.7;
const HUNG_LEADER_CHANCE = 0.25;

/**
 * The phases of a run: setup without faults, a fault phase that checks safety, and a healed phase that also checks
 * liveness.
 */
export abstract class Scenario {
  protected readonly world: ClientWorld;

  constructor(protected readonly sim: Simulation) {
    const { clusterId, partitions, nodes, requests, history, trace } = sim;
    this.world = { clusterId, partitions, nodes, requests, history, trace, accounts: [], handles: new Map() };
  }

  async run(): Promise<RunReport> {
    const { sim } = this;
    await sim.until('leader', SETUP_SECONDS, () => sim.nodes.some(({ running }) => running?.replica.isLeader));
    // The tables of older rules cannot count from a high number, and a fault could delay the switch.
    const hasSwitched = () =>
      sim.nodes.some(({ members }) =>
        members
          .slice(0, sim.partitions)
          .every(({ running }) => running?.storage.machine.rulesVersion === sim.oldRules.newest),
      );
    if (FIRST_NUMBER > 0) await sim.until('switch to the newest rules', SETUP_SECONDS, hasSwitched);
    await this.prepare();
    sim.trace.add('world', 'is prepared');
    sim.faults.start((name) => this.client(name), sim.options.seconds * SECOND);
    let stopping = false;
    const retries = sim.random('has retries').chance(RETRIES_CHANCE) ? new RetryClient(sim) : undefined;
    const working = this.watch(
      Promise.all([...this.work(() => stopping), ...(retries ? [retries.run(() => stopping)] : [])]),
    );
    await this.pass(sim.options.seconds);
    sim.faults.heal();
    stopping = true;
    await sim.until('end of the clients', RECOVERY_SECONDS, working);
    await this.gather?.();
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
    // A damaged node may still stop, which would leave no majority beside the hung one.
    if (this.bears('hung-leader', 'hung leader', HUNG_LEADER_CHANCE) && sim.damage.isWhole) await this.bearHungLeader();
    if (retries) await this.finish('result of every retry', RECOVERY_SECONDS, retries.finish());
    await this.recover();
    await this.expectPeace();
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
    await this.expectOutcomes();
    if (sim.damage.wasHurt(this.judge)) await this.expectRepairedRows(this.judge);
    const report = await this.check();
    await this.expectPassedAudit(this.judge);
    return report;
  }

  private async expectPassedAudit({ life, running }: SimNode): Promise<void> {
    const isDone = this.watch(expectAuditPasses(running!.service.ledger, { time: life!.timers }));
    // A damaged node may still stop.
    await this.sim.until('end of the audit', RECOVERY_SECONDS, () => isDone() || !life!.isAlive);
  }

  /** If all nodes were damaged, the final checks read rows that the node's own scrub may not have reached yet. */
  private async expectRepairedRows({ members }: SimNode): Promise<void> {
    for (const { running } of members) {
      const { ids, repairs } = running!.storage;
      for (const check of ids.scrubPasses().flatMap((pass) => [...pass(() => Promise.resolve())]))
        await this.sim.until('end of the scrub', RECOVERY_SECONDS, this.watch(check()));
      await this.sim.until('repair of the rows', RECOVERY_SECONDS, () => repairs.list().length === 0);
    }
    await this.sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
  }

  /** Creates the ledger and the first accounts. */
  protected abstract prepare(): Promise<void>;

  /** Starts the clients that work while there are faults. */
  protected abstract work(stopped: () => boolean): readonly Promise<void>[];

  /** Brings every group to all machines, which the later phases expect. */
  protected gather?(): Promise<void>;

  /** Checks that the healed cluster makes progress. */
  protected abstract recover(): Promise<void>;

  /** Compares the responses that clients received with the final state. */
  protected abstract check(): Promise<RunReport>;

  protected bears(kind: FaultKind, drawnFrom: string, chance: number): boolean {
    const { options } = this.sim;
    return options.without?.includes(kind) !== true && this.sim.random(drawnFrom).chance(chance);
  }

  /** Checks that a node whose disk hangs gives up all its groups, does not get them back, and lets writes continue. */
  private async bearHungLeader(): Promise<void> {
    const { sim } = this;
    const node = this.serving.find(({ running }) => running?.replica.isLeader)!;
    node.hungUntil = Infinity;
    sim.counts.add('disk of the leader hung');
    sim.trace.add(node.name, 'disk hung');
    let stopping = false;
    const working = this.watch(this.useLibrary('l4', () => stopping));
    const hasGivenWay = (): boolean => node.members.every(({ running }) => !running?.replica.isLeader);
    await sim.until('successor of a leader whose disk hangs', RECOVERY_SECONDS, hasGivenWay);
    const { transfers } = sim.history;
    const before = transfers.length;
    const hasWritten = (): boolean => transfers.slice(before).some(({ outcome }) => outcome !== undefined);
    await sim.until('write while a disk hangs', RECOVERY_SECONDS, hasWritten);
    stopping = true;
    const isOffered = ({ members }: SimNode): boolean =>
      members.some(({ running }) => running?.replica.status().transferee === node.id);
    const end = sim.time.now + PEACE_SECONDS * SECOND;
    await sim.until('event', RECOVERY_SECONDS, () => sim.time.now >= end || sim.nodes.some(isOffered));
    if (sim.time.now < end) violated('stability', `${node.name} is offered leadership while its disk hangs`);
    node.hungUntil = 0;
    await sim.until('end of the client', RECOVERY_SECONDS, working);
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
  }

  protected async useLibrary(name: string, stopped: () => boolean): Promise<void> {
    const client = await this.connect(name, stopped);
    if (client) await new LibraryClient(this.world, name, this.sim.random(`library ${name}`), client).run(stopped);
  }

  /** Connects a client, and retries after a failure as if a supervisor had restarted the program. */
  protected async connect(
    name: string,
    stopped: () => boolean,
    timeoutMs?: number,
  ): Promise<LedgerClient<'return'> | undefined> {
    const connections = this.sim.connections(name);
    while (!stopped()) {
      try {
        return await connectLibrary(this.sim.nodes, connections, timeoutMs);
      } catch (error) {
        if (!(error instanceof LedgerError) || error.reason !== 'NO_CLUSTER') throw error;
      }
    }
    return undefined;
  }

  protected client(name: string): SimClient {
    return new SimClient(this.world, name, this.sim.random(`client ${name}`));
  }

  protected async pass(seconds: number): Promise<void> {
    const end = this.sim.time.now + seconds * 1_000_000;
    await this.sim.until('event', seconds + 1, () => this.sim.time.now >= end);
  }

  /**
   * Checks that no election happens while there are no faults, not even because of a removed node that is unaware of
   * its removal.
   */
  private async expectPeace(): Promise<void> {
    if (this.serving.some((node) => this.sim.damage.wasHurt(node)))
      await this.sim.until('stable leader after the repairs', RECOVERY_SECONDS, () => this.hasSettledAfterRepairs());
    // Check only group 0, because the other groups may still be transferring leadership to their preferred members.
    const { raft } = this.sim.groups[0]!;
    const before = raft.elections;
    // A leader gives way while a file of its own is not repaired, which may be long after the last fault.
    const isDamageLeft = (): boolean => this.serving.some(({ running }) => running?.first.repairs.list().length);
    const wasDamageLeft = isDamageLeft();
    await this.pass(PEACE_SECONDS);
    if (raft.elections !== before && !wasDamageLeft && !isDamageLeft())
      violated('stability', 'a leader was elected although nothing was broken');
  }

  /**
   * A node looks at its repairs once a second, so it may still give way just after the last one. Returns true if every
   * repaired node has noticed its repair, and no handover is under way.
   */
  private hasSettledAfterRepairs(): boolean {
    const groups = this.serving.flatMap(({ running }) => running?.first ?? []);
    if (groups.some(({ fitness, repairs }) => fitness.condition.damage !== 'none' && repairs.list().length === 0))
      return false;
    const leaders = groups.filter(({ replica }) => replica.isLeader);
    return leaders.length === 1 && leaders[0]!.replica.status().transferee === '';
  }

  protected get serving(): readonly SimNode[] {
    return this.sim.nodes.filter(({ duty }) => duty === 'serving');
  }

  /**
   * The node whose state is compared with the history. A node with a corrupted disk is unsuitable, because it may have
   * unreadable rows.
   */
  protected get judge(): SimNode {
    return this.serving.find((node) => !this.sim.damage.wasHurt(node)) ?? this.serving[0]!;
  }

  /**
   * Returns true if each group has one leader and the expected members, and all members have applied the whole log and
   * have the same state.
   */
  protected agree(): boolean {
    const { nodes, groups } = this.sim;
    if (nodes.some(({ duty }) => duty === 'leaving')) return false;
    const { serving } = this;
    if (!groups.every((_, group) => this.agreeIn(group, serving))) return false;
    for (const { members } of serving) {
      for (const { name, group, running } of members) {
        groups[group]!.committed.expectState(name, running!.replica.appliedIndex, running!.storage.machine.hash());
      }
    }
    return true;
  }

  private agreeIn(group: number, serving: readonly SimNode[]): boolean {
    const replicaOf = (node: SimNode): Replica | undefined => node.runtimeOf(group)?.replica;
    const leaders = this.sim.nodes.map(replicaOf).filter((replica) => replica?.isLeader);
    const [leader] = leaders;
    if (!leader || leaders.length > 1) return false;
    if (!serving.every((node) => replicaOf(node)?.appliedIndex === leader.appliedIndex)) return false;
    const { configuration, lastIndex } = leader.status();
    return leader.appliedIndex === lastIndex && isComplete(configuration, serving);
  }

  protected hasNoHoldToExpire(): boolean {
    return this.serving.every(({ running }) => running?.service.ledger.reader.nextExpiry() === undefined);
  }

  private async expectOutcomes(): Promise<void> {
    const { serving, sim } = this;
    for (const [group, { committed }] of sim.groups.entries()) {
      for (const node of serving) {
        const peers = serving.flatMap((other) => (other === node ? [] : other.members[group]!));
        await this.finish('outcome', RECOVERY_SECONDS, committed.expectOutcomes(node, group, peers, sim.damage));
      }
    }
  }

  protected async finish(what: string, seconds: number, work: Promise<boolean>): Promise<void> {
    let succeeded = false;
    const done = this.watch(work.then((success) => (succeeded = success)));
    await this.sim.until(what, seconds, done);
    if (!succeeded) violated('liveness', `the ${what} was refused although nothing was broken`);
  }

  protected watch(work: Promise<unknown>): () => boolean {
    let done = false;
    work.then(
      () => (done = true),
      (error: unknown) => this.sim.fail(error),
    );
    return () => done;
  }
}

/** Returns true if the members are exactly the serving machines, and the maximum allowed number of them are voters. */
function isComplete({ voters, votersOutgoing, servers }: Configuration, serving: readonly SimNode[]): boolean {
  const named = servers.map(({ name, id }) => `${name} ${id}`).sort();
  const wanted = serving.map(({ name, id }) => `${name} ${id}`).sort();
  const enough = voters.length === Math.min(serving.length, MAX_VOTERS);
  return votersOutgoing.length === 0 && enough && named.join() === wanted.join();
}
