import type { SeededRandom } from '../support/seeded-random';
import type { DamageLedger } from './damage-ledger';
import type { FaultCounts } from './fault-counts';
import type { Network } from './network';
import type { RecordHistory } from './record-history';
import type { Requests } from './requests';
import type { ConnectionWorld } from './sim-connection';
import type { SimNode } from './sim-node';
import type { NodeSettings } from './sim-world';
import type { Trace } from './trace';
import type { VirtualTime } from './virtual-time';

/** What faults can be done to. */
export interface FaultTargets {
  readonly time: VirtualTime;
  readonly trace: Trace;
  readonly counts: FaultCounts;
  readonly network: Network;
  readonly requests: Requests;
  /** Machines that stand by included. */
  readonly nodes: readonly SimNode[];
  readonly damage: DamageLedger;
  readonly settings: NodeSettings;
  /** Whether `node` is in a configuration that may be in force somewhere. */
  isMember(node: SimNode): boolean;
  readonly records: RecordHistory;
  /** How a client reaches the nodes. */
  connections(name: string): ConnectionWorld;
  /** Something happened that must not: the run ends. */
  fail(error: unknown): void;
}

/** What the phases after the random faults need. */
export type PhaseTargets = Pick<FaultTargets, 'nodes' | 'network' | 'counts' | 'trace'>;

/** Chooses who is hit, and says so. */
export class Aim {
  constructor(
    protected readonly targets: FaultTargets,
    protected readonly random: SeededRandom,
  ) {}

  protected any<T>(values: readonly T[]): T | undefined {
    return values[this.random.below(values.length)];
  }

  protected get inService(): SimNode[] {
    return this.targets.nodes.filter(({ duty }) => duty !== 'spare');
  }

  protected get up(): SimNode[] {
    return this.targets.nodes.filter((node) => node.life);
  }

  /** Those of group 0. */
  protected leaders(): SimNode[] {
    return this.up.filter((node) => node.running?.replica.isLeader);
  }

  /** One of the Raft groups, and the machines that take themselves for its leader. */
  protected anyGroup(): { readonly group: number; readonly leaders: SimNode[] } {
    const group = this.random.below(this.targets.nodes[0]!.members.length);
    return { group, leaders: this.up.filter(({ members }) => members[group]!.running?.replica.isLeader) };
  }

  /** A leader more often than its share, since most goes wrong there. */
  protected victim(): SimNode | undefined {
    const { leaders } = this.anyGroup();
    return leaders.length > 0 && this.random.chance(0.4) ? this.any(leaders) : this.any(this.up);
  }

  protected report(who: string, kind: string): void {
    this.targets.counts.add(kind);
    this.targets.trace.add(who, kind);
  }
}
