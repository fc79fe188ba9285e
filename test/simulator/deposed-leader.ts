import type { SeededRandom } from '../support/seeded-random';
import type { FaultTargets } from './fault-injector';
import { Scene } from './scene';
import type { SimClient } from './sim-client';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const MIN_VOTERS = 3;
/** The followers' messages of the old term are sent during this time, which is far below an election timeout. */
const SENDING = 20 * MILLISECOND;
/** Long enough for an election and a write. */
const DELAY = 800 * MILLISECOND;
/** The news of the next term arrives after the scene. */
const LONG_DELAY = 2 * DELAY;
const MAX_WAIT_MS = 300;
const READS = 8;

/**
 * Requests for reads, and answers to heartbeats and appends, are on their way to a leader when it is paused. They arrive
 * among the reads of its own clients, after the next leader has committed more. None of them shows that it still leads.
 */
export class DeposedLeader extends Scene {
  private paused: SimNode | undefined;

  constructor(
    targets: FaultTargets,
    random: SeededRandom,
    private readonly client: SimClient,
  ) {
    super(targets, random);
  }

  protected prepare(): (() => Promise<void>) | undefined {
    const cluster = this.wholeCluster();
    if (!cluster || cluster.voters.length < MIN_VOTERS) return undefined;
    const { leader, voters } = cluster;
    return () =>
      this.play(
        leader,
        voters.filter((node) => node !== leader),
      );
  }

  protected override restore(): void {
    // Healing has resumed the process already, and a later phase may have paused it again.
    if (this.isRunning) this.paused?.life?.resume();
    this.paused = undefined;
  }

  private async play(leader: SimNode, followers: readonly SimNode[]): Promise<void> {
    const { network, time } = this.targets;
    const { client, random } = this;
    const delayBy = (micros: number): void => {
      for (const node of this.targets.nodes) if (node !== leader) network.slowLink(node.name, leader.name, micros);
    };
    network.mend();
    delayBy(DELAY);
    const arrival = time.now + DELAY;
    // The history checks every response, but this scene requires none.
    for (const node of followers) void client.readBalance(node);
    if (random.chance(0.5)) void client.readBalance(leader);
    if (random.chance(0.5)) void client.propose(leader, 1, MAX_WAIT_MS);
    await this.pause(SENDING);
    delayBy(LONG_DELAY);
    this.paused = leader;
    leader.life?.pause();

    const next = (): SimNode | undefined => followers.find((node) => this.leads(node));
    await this.until(() => next() !== undefined);
    if (!(await this.resultOf(client.propose(next()!, 1, MAX_WAIT_MS))) || time.now > arrival - SENDING) return;
    this.report(leader.name, 'old messages reach a deposed leader');

    // A process that resumes early gets the messages one by one, and one that resumes late gets them all at once.
    await this.pause(arrival - SENDING - time.now);
    const resumesAfter = random.pick([0, READS - 1]);
    for (let read = 0; read < READS; read += 1) {
      void client.readBalance(leader);
      await this.pause((2 * SENDING) / READS);
      if (read === resumesAfter) leader.life?.resume();
    }
    await this.pause(SENDING);
  }
}
