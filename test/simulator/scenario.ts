import { LedgerError, type LedgerClient } from '../../src/client';
import { MAX_VOTERS } from '../../src/node/membership/membership-policy';
import type { Configuration } from '../../src/raft/core';
import type { Replica } from '../../src/raft/replica/replica';
import type { RunReport } from './client-history';
import { connectLibrary, LibraryClient } from './library-client';
import { SimClient, type ClientWorld } from './sim-client';
import type { SimNode } from './sim-node';
import type { Simulation } from './simulation';
import { violated } from './violation';

export const SETUP_SECONDS = 20;
/** An election takes some tenths of a second; a snapshot and a long log have to travel as well. */
export const RECOVERY_SECONDS = 60;
export const PEACE_SECONDS = 2;

/** The course of a run: a calm start, a phase with faults in which nothing may go wrong, a healed one in which all must go right. */
export abstract class Scenario {
  protected readonly world: ClientWorld;

  constructor(protected readonly sim: Simulation) {
    const { clusterId, partitions, nodes, requests, history, trace } = sim;
    this.world = { clusterId, partitions, nodes, requests, history, trace, accounts: [], handles: new Map() };
  }

  async run(): Promise<RunReport> {
    const { sim } = this;
    await sim.until('leader', SETUP_SECONDS, () => sim.nodes.some(({ running }) => running?.replica.isLeader));
    await this.prepare();
    sim.trace.add('world', 'is prepared');
    sim.faults.start((name) => this.client(name));
    let stopping = false;
    const working = this.watch(Promise.all(this.work(() => stopping)));
    await this.pass(sim.options.seconds);
    sim.faults.heal();
    stopping = true;
    await sim.until('end of the clients', RECOVERY_SECONDS, working);
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
    await this.recover();
    await this.expectPeace();
    await sim.until('agreement of all nodes', RECOVERY_SECONDS, () => this.agree());
    await this.expectOutcomes();
    return this.check();
  }

  /** Creates the ledger and the first accounts. */
  protected abstract prepare(): Promise<void>;

  /** Starts the clients that work while there are faults. */
  protected abstract work(stopped: () => boolean): readonly Promise<void>[];

  /** What the healed cluster has to do. */
  protected abstract recover(): Promise<void>;

  /** Compares what the clients were told with the final state. */
  protected abstract check(): Promise<RunReport>;

  protected async useLibrary(name: string, stopped: () => boolean): Promise<void> {
    const client = await this.connect(name, stopped);
    if (client) await new LibraryClient(this.world, name, this.sim.random(`library ${name}`), client).run(stopped);
  }

  /** A program that cannot connect tries again, as one that its supervisor starts again. */
  protected async connect(name: string, stopped: () => boolean, timeoutMs?: number): Promise<LedgerClient | undefined> {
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

  /** With nothing broken there is no reason to elect: not for a node that was removed and does not know it, either. */
  private async expectPeace(): Promise<void> {
    // The other groups hand their leadership to the members that should have it, which may take until now.
    const { raft } = this.sim.groups[0]!;
    const before = raft.elections;
    await this.pass(PEACE_SECONDS);
    if (raft.elections !== before) violated('stability', 'a leader was elected although nothing was broken');
  }

  protected get serving(): readonly SimNode[] {
    return this.sim.nodes.filter(({ duty }) => duty === 'serving');
  }

  /** The node whose state is compared with the history. A disk that was hurt may hold a row that cannot be read any more. */
  protected get judge(): SimNode {
    return this.serving.find((node) => !this.sim.damage.wasHurt(node)) ?? this.serving[0]!;
  }

  /** Each group has one leader and the members that it should have, and these have applied its whole log, with the same state. */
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
    return this.serving.every(({ running }) => running?.service.ledger.nextExpiry() === undefined);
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

/** Exactly the machines that serve are members, and as many of them vote as may. */
function isComplete({ voters, votersOutgoing, servers }: Configuration, serving: readonly SimNode[]): boolean {
  const named = servers.map(({ name, id }) => `${name} ${id}`).sort();
  const wanted = serving.map(({ name, id }) => `${name} ${id}`).sort();
  const enough = voters.length === Math.min(serving.length, MAX_VOTERS);
  return votersOutgoing.length === 0 && enough && named.join() === wanted.join();
}
