import type { SeededRandom } from '../support/seeded-random';
import type { FaultTargets } from './fault-injector';
import { Scene } from './scene';
import type { SimClient } from './sim-client';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

/** Five voters are needed, so that the next leader has a majority without the two isolated nodes. */
const MIN_VOTERS = 5;
const PROPOSALS = 3;
const MAX_WAIT_MS = 500;
/** If a round of reads gets no response, the next round starts after this delay. */
const ROUND_MS = 150;
const RESTART_JITTER_MS = 60;
const READERS = 3;

/** The role of each node in this scene. */
interface Roles {
  /** The leader that responds, and is deposed before its responses arrive. */
  readonly first: SimNode;
  /** The follower that sends the requests, and has been restarted by the time the responses arrive. */
  readonly reader: SimNode;
  readonly others: readonly SimNode[];
}

/**
 * A leader confirms a follower's read rounds over a very slow link. By the time the confirmations arrive, the leader
 * has been deposed, more entries have been committed, and the follower has restarted and sent new requests. It must not
 * accept the stale confirmations.
 */
export class LateReadConfirmation extends Scene {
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
    const { leader: first, voters } = cluster;
    const reader = this.any(voters.filter((node) => node !== first))!;
    this.report(first.name, 'read confirmation delayed');
    return () => this.play({ first, reader, others: voters.filter((node) => node !== first && node !== reader) });
  }

  private async play({ first, reader, others }: Roles): Promise<void> {
    const { network, trace, time } = this.targets;
    const term = first.running!.replica.status().term;
    const slow = (1_200 + this.random.below(400)) * MILLISECOND;
    reader.kill();
    reader.boot();
    await this.until(() => reader.running?.replica.status().leader === first.id);
    network.slowLink(first.name, reader.name, slow);
    const asked = time.now;
    this.read(reader);
    await this.pause((ROUND_MS + this.random.below(2 * ROUND_MS)) * MILLISECOND);
    trace.add(reader.name, 'has asked, and is ended before the answers arrive');
    reader.kill();
    network.mend();
    for (const node of others) {
      for (const apart of [first, reader]) {
        network.cutLink(node.name, apart.name);
        network.cutLink(apart.name, node.name);
      }
    }
    network.cutLink(reader.name, first.name);
    const next = (): SimNode | undefined =>
      others.find((node) => this.leads(node) && node.running!.replica.status().term > term);
    await this.until(() => next() !== undefined);
    if (!(await this.resultOf(this.client.propose(next()!, PROPOSALS, MAX_WAIT_MS)))) return;
    trace.add(next()!.name, 'has committed more');
    // Both processes start rounds at the same pace, so their numbers can match only if the new process starts when the
    // first confirmation arrives.
    const again = asked + slow + (this.random.below(2 * RESTART_JITTER_MS) - RESTART_JITTER_MS) * MILLISECOND;
    await this.pause(Math.max(0, again - time.now));
    if (reader.life) return;
    reader.boot();
    await this.until(() => reader.running !== undefined);
    this.read(reader);
    await this.pause(Math.max(0, asked + slow + 3 * ROUND_MS * MILLISECOND - time.now));
  }

  /** Starts a read. Any response is checked against the history, but this scene does not require one. */
  private read(node: SimNode): void {
    for (let at = 0; at < READERS; at += 1) void this.client.readBalance(node);
  }
}
