import type { LedgerClient } from '../../src/client';
import { FaultCounts } from '../simulator/fault-counts';
import type { SeededRandom } from '../support/seeded-random';
import type { SoakCluster, SoakNode } from './soak-cluster';
import { CLIENT } from './tcp-proxy';

/** Possible upper bounds on the pause between two faults. Each phase picks one, so that the fault rate varies. */
const MAX_PAUSES_MS = [800, 2_500, 6_000];
const PHASE_MS = 20_000;
/** Longer than both the maximum election timeout and the timeout after which a silent peer is disconnected. */
const MAX_SUSPENSION_MS = 6_000;
const MAX_DOWN_MS = 3_000;
const MAX_CUT_MS = 5_000;
const TRANSFER_TIMEOUT_MS = 2_000;

/** Injects one temporary fault after another until `heal` is called. */
export class SoakFaults {
  readonly counts = new FaultCounts();
  private active = true;
  private readonly repairs = new Set<Promise<void>>();
  private readonly running: Promise<void>;
  private readonly actions: readonly (readonly [
    weight: number,
    name: string,
    action: () => Promise<void> | undefined,
  ])[] = [
    [6, 'kill -9', () => this.kill()],
    [3, 'SIGTERM', () => this.stop()],
    [5, 'SIGSTOP', () => this.suspend()],
    [1, 'kill -9 of all', () => this.killAll()],
    [5, 'node isolated', () => this.isolate()],
    [4, 'link cut', () => this.cut(true)],
    [4, 'link cut one way', () => this.cut(false)],
    [2, 'clients cut off from a node', () => this.cutClients()],
    [3, 'slow link', () => this.slow()],
    [2, 'narrow link', () => this.narrow()],
    [4, 'connections reset', () => this.reset()],
    [2, 'gossip lost', () => this.loseGossip()],
    [3, 'leadership handed over', () => this.handOver()],
  ];

  constructor(
    private readonly cluster: SoakCluster,
    private readonly client: LedgerClient<'return'>,
    private readonly random: SeededRandom,
    private readonly onFault: (text: string) => void,
  ) {
    this.running = this.run();
  }

  /** Repairs all faults and starts all nodes. From then on the cluster is expected to recover fully. */
  async heal(): Promise<void> {
    this.active = false;
    await this.running;
    this.cluster.links.repair();
    this.cluster.gossip.loss = 0;
    await Promise.all(this.repairs);
    for (const node of this.cluster.nodes) if (node.condition === 'suspended') node.resume();
    await Promise.all(this.cluster.nodes.filter(({ condition }) => condition === 'down').map((node) => node.start()));
  }

  private async run(): Promise<void> {
    const total = this.actions.reduce((sum, [weight]) => sum + weight, 0);
    for (let phase = 0, maxPauseMs = MAX_PAUSES_MS[1]!; this.active;) {
      const now = Math.floor(performance.now() / PHASE_MS);
      if (now !== phase) maxPauseMs = MAX_PAUSES_MS[this.random.below(MAX_PAUSES_MS.length)]!;
      phase = now;
      await wait(this.random.below(maxPauseMs));
      let dice = this.random.next() * total;
      const [, name, action] = this.actions.find(([weight]) => (dice -= weight) < 0)!;
      const repair = action();
      if (!repair) continue;
      this.counts.add(name);
      const done = repair.finally(() => this.repairs.delete(done));
      this.repairs.add(done);
    }
  }

  /** Picks a node to disrupt, favouring the leader, since most bugs show up there. */
  private victim(): SoakNode | undefined {
    const up = this.cluster.nodes.filter(({ condition }) => condition === 'up');
    const leader = this.client.servers().find(({ isLeader }) => isLeader)?.id;
    if (this.random.chance(0.4)) {
      const leading = up.find(({ name }) => name === leader);
      if (leading) return leading;
    }
    return up[this.random.below(up.length)];
  }

  /** Whether another node may be taken down. This usually preserves a majority, but sometimes removes it on purpose. */
  private mayLoseOne(): boolean {
    const { nodes } = this.cluster;
    const missing = nodes.filter(({ condition }) => condition !== 'up').length;
    return missing < Math.floor((nodes.length - 1) / 2) || this.random.chance(0.15);
  }

  private takeAway(
    how: string,
    node: SoakNode | undefined,
    away: (node: SoakNode) => Promise<void>,
  ): Promise<void> | undefined {
    if (!node || !this.mayLoseOne()) return undefined;
    this.onFault(`${node.name}: ${how}`);
    const down = this.random.below(MAX_DOWN_MS);
    return away(node)
      .then(() => wait(down))
      .then(() => node.start());
  }

  private kill(): Promise<void> | undefined {
    return this.takeAway('kill -9', this.victim(), (node) => node.kill());
  }

  private stop(): Promise<void> | undefined {
    return this.takeAway('SIGTERM', this.victim(), (node) => node.stop());
  }

  private killAll(): Promise<void> {
    const up = this.cluster.nodes.filter(({ condition }) => condition === 'up');
    this.onFault('all: kill -9');
    const down = up.map(() => this.random.below(MAX_DOWN_MS));
    return Promise.all(
      up.map((node, at) =>
        node
          .kill()
          .then(() => wait(down[at]!))
          .then(() => node.start()),
      ),
    ).then(() => undefined);
  }

  private suspend(): Promise<void> | undefined {
    const node = this.victim();
    if (!node || !this.mayLoseOne()) return undefined;
    const durationMs = this.random.below(MAX_SUSPENSION_MS);
    this.onFault(`${node.name}: SIGSTOP for ${durationMs} ms`);
    node.suspend();
    return wait(durationMs).then(() => {
      if (node.condition === 'suspended') node.resume();
    });
  }

  private isolate(): Promise<void> | undefined {
    const node = this.victim();
    if (!node) return undefined;
    const others = this.cluster.nodes.filter((other) => other !== node);
    return this.cutAll(
      `${node.name} is isolated`,
      others.flatMap(({ name }) => [
        [node.name, name],
        [name, node.name],
      ]),
    );
  }

  private cut(both: boolean): Promise<void> | undefined {
    const [from, to] = this.pair();
    return this.cutAll(
      `${from} to ${to} is cut${both ? ', both ways' : ''}`,
      both
        ? [
            [from, to],
            [to, from],
          ]
        : [[from, to]],
    );
  }

  private cutClients(): Promise<void> | undefined {
    const node = this.victim();
    return (
      node &&
      this.cutAll(`clients are cut off from ${node.name}`, [
        [CLIENT, node.name],
        [node.name, CLIENT],
      ])
    );
  }

  private cutAll(text: string, links: readonly (readonly string[])[]): Promise<void> {
    this.onFault(text);
    const cut = links.map(([from, to]) => this.cluster.links.between(from!, to!));
    for (const link of cut) link.cut();
    return wait(this.random.below(MAX_CUT_MS)).then(() => cut.forEach((link) => link.repair()));
  }

  private slow(): Promise<void> {
    const [from, to] = this.pair();
    const link = this.cluster.links.between(from, to);
    link.delayMs = 1 + this.random.below(200);
    this.onFault(`${from} to ${to} takes ${link.delayMs} ms more`);
    return wait(this.random.below(MAX_CUT_MS)).then(() => void (link.delayMs = 0));
  }

  private narrow(): Promise<void> {
    const [from, to] = this.pair();
    const link = this.cluster.links.between(from, to);
    link.bytesPerSecond = 20_000 + this.random.below(500_000);
    this.onFault(`${from} to ${to} carries ${link.bytesPerSecond} bytes a second`);
    return wait(this.random.below(MAX_CUT_MS)).then(() => void (link.bytesPerSecond = Infinity));
  }

  private reset(): Promise<void> {
    const [from, to] = this.pair();
    const other = this.random.chance(0.3) ? CLIENT : from;
    this.onFault(`connections between ${other} and ${to} are reset`);
    this.cluster.links.reset(other, to);
    return Promise.resolve();
  }

  private loseGossip(): Promise<void> {
    const { gossip } = this.cluster;
    gossip.loss = 0.5;
    this.onFault('half of the gossip is lost');
    return wait(this.random.below(MAX_CUT_MS)).then(() => void (gossip.loss = 0));
  }

  private handOver(): Promise<void> {
    const { nodes } = this.cluster;
    const { name } = nodes[this.random.below(nodes.length)]!;
    this.onFault(`leadership is to go to ${name}`);
    // The leadership transfer may be refused or fail while other faults are active.
    return this.client.transferLeadership(name, { timeoutMs: TRANSFER_TIMEOUT_MS }).then(
      () => undefined,
      () => undefined,
    );
  }

  private pair(): [string, string] {
    const { nodes } = this.cluster;
    const at = this.random.below(nodes.length);
    const other = (at + 1 + this.random.below(nodes.length - 1)) % nodes.length;
    return [nodes[at]!.name, nodes[other]!.name];
  }
}

function wait(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
