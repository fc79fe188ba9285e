import { Scene } from './scene';
import type { SimNode } from './sim-node';
import { SECOND } from './virtual-time';

const STALLED_MICROS = 1.5 * SECOND;
const USUAL_MICROS = 300;

/** The role of each node in this scene. */
interface Roles {
  /** The first and third leader. */
  readonly first: SimNode;
  /** The follower that receives the leaders' entries while its disk has not finished writing any of them. */
  readonly torn: SimNode;
  readonly others: readonly SimNode[];
}

/**
 * Figure 3.7 of the dissertation, with a slow disk. Two alternating leaders replace each other's uncommitted entries in
 * one follower's log, so that the first entry is appended again while its original write is still in flight.
 */
export class Seesaw extends Scene {
  private torn: SimNode | undefined;

  protected prepare(): (() => Promise<void>) | undefined {
    const cluster = this.wholeCluster();
    if (!cluster || cluster.voters.length < 5) return undefined;
    const { leader: first, voters } = cluster;
    const torn = this.any(voters.filter((node) => node !== first))!;
    const others = voters.filter((node) => node !== first && node !== torn);
    this.report(first.name, 'two leaders alternated');
    this.torn = torn;
    torn.diskMicros = STALLED_MICROS;
    return () => this.play({ first, torn, others });
  }

  protected override restore(): void {
    if (this.torn) this.torn.diskMicros = USUAL_MICROS;
  }

  private async play({ first, torn, others }: Roles): Promise<void> {
    const end = (): number => torn.running?.storage.log.lastIndex ?? 0;
    const before = end();
    this.split([[first, torn], others]);
    await this.until(() => end() > before);
    this.targets.trace.add(torn.name, 'is torn: it holds what the first leader wrote');
    const index = before + 1;
    const term = torn.running!.storage.log.termAt(index);
    this.split([[first], [torn], others]);
    await this.until(() => others.some((node) => this.leads(node)));
    const second = others.find((node) => this.leads(node))!;
    this.targets.trace.add(second.name, 'is the second leader');
    const rest = others.filter((node) => node !== second);
    this.split([[first], [second, torn], rest]);
    await this.until(() => torn.running?.storage.log.termAt(index) !== term);
    this.targets.trace.add(torn.name, 'holds what the second leader wrote');
    this.split([[first, ...rest], [second], [torn]]);
    const newer = second.running?.replica.status().term ?? Infinity;
    await this.until(() => this.leads(first) && first.running!.replica.status().term > newer);
    this.targets.trace.add(first.name, 'leads again');
    this.split([[first, torn, ...rest], [second]]);
    await this.until(() => torn.running?.storage.log.termAt(index) === term);
    await this.pause(2 * STALLED_MICROS);
  }
}
