import type { SeededRandom } from '../support/seeded-random';
import type { FaultTargets } from './fault-injector';
import { Scene } from './scene';
import type { SimClient } from './sim-client';
import type { SimNode } from './sim-node';
import { MILLISECOND, SECOND } from './virtual-time';

/** Five voters are needed, so that the next leader has a majority without the first leader and the slow follower. */
const MIN_VOTERS = 5;
const PROPOSAL_MS = 400;
const LATE_ANSWER = 60 * MILLISECOND;
const LOOK_UP = 3 * SECOND;

interface Cast {
  readonly first: SimNode;
  /** The follower that looks up the ids of a committed batch while the following entries in its log are replaced. */
  readonly slow: SimNode;
  /** The node that completes a majority with the other two, and responds late. */
  readonly third: SimNode;
  readonly others: readonly SimNode[];
}

/**
 * A follower has a committed batch followed by an uncommitted one. To apply the first, it must read the rows of old
 * transfers. That takes so long that the next leader replaces the second batch and commits the replacement in the
 * meantime.
 */
export class SlowLookUp extends Scene {
  private slow: SimNode | undefined;

  constructor(
    targets: FaultTargets,
    random: SeededRandom,
    private readonly client: SimClient,
  ) {
    super(targets, random);
  }

  protected prepare(): (() => Promise<void>) | undefined {
    const cluster = this.wholeCluster();
    if (!cluster || cluster.voters.length < MIN_VOTERS || !this.client.hasOldTransfer) return undefined;
    const { leader: first, voters } = cluster;
    const followers = voters.filter((node) => node !== first);
    const slow = this.any(followers)!;
    const [third, ...others] = followers.filter((node) => node !== slow);
    this.slow = slow;
    this.report(first.name, 'entries replaced during a look-up');
    return () => this.play({ first, slow, third: third!, others });
  }

  protected override restore(): void {
    if (this.slow) this.slow.lookUpMicros = 0;
  }

  private async play({ first, slow, third, others }: Cast): Promise<void> {
    const { network, trace } = this.targets;
    const end = (node: SimNode): number => node.running?.storage.log.lastIndex ?? 0;
    const { term } = first.running!.replica.status();
    slow.lookUpMicros = LOOK_UP;
    this.split([[first, slow, third], others]);
    network.slowLink(third.name, first.name, LATE_ANSWER);
    const before = end(first);
    const proposed = [this.client.proposeAgain(first, PROPOSAL_MS)];
    await this.until(() => end(third) > before);
    network.cutLink(first.name, third.name);
    const committed = end(third);
    proposed.push(this.client.propose(first, 1, PROPOSAL_MS));
    await this.until(() => end(slow) > committed);
    await this.until(() => (slow.running?.replica.status().commit ?? 0) >= committed);
    trace.add(slow.name, `looks up ids for a batch up to ${committed}, and holds ${end(slow)}`);
    this.split([[first], [slow], [third, ...others]]);
    const next = (): SimNode | undefined =>
      [third, ...others].find((node) => this.leads(node) && node.running!.replica.status().term > term);
    await this.until(() => next() !== undefined);
    this.split([[first], [slow, third, ...others]]);
    await this.until(() => (slow.running?.replica.status().commit ?? 0) > committed);
    trace.add(slow.name, 'holds what the next leader has committed');
    await this.resultOf(Promise.all(proposed));
    await this.pause(LOOK_UP);
  }
}
