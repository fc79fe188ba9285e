import type { Rules } from '../../src/ledger/rules-versions';
import type { SeededRandom } from '../support/seeded-random';
import type { DamageTracker } from './damage-tracker';
import type { FaultCounts } from './fault-counts';
import type { Network } from './network';
import type { RecordHistory } from './record-history';
import type { Requests } from './requests';
import type { ConnectionWorld } from './sim-connection';
import type { SimNode } from './sim-node';
import type { NodeSettings } from './sim-world';
import type { Trace } from './trace';
import type { VirtualTime } from './virtual-time';

/** The parts of a simulation that faults can be injected into. */
export interface FaultTargets {
  readonly time: VirtualTime;
  readonly trace: Trace;
  readonly counts: FaultCounts;
  readonly network: Network;
  readonly requests: Requests;
  readonly oldRules: Rules;
  /** Whether the faults begin with the roll-out of a newer program. */
  readonly beginsUpgrade: boolean;
  /** All machines, including spares. */
  readonly nodes: readonly SimNode[];
  readonly damage: DamageTracker;
  readonly settings: NodeSettings;
  /** Returns true if `node` is in a configuration that may still be in effect on some node. */
  isMember(node: SimNode): boolean;
  readonly records: RecordHistory;
  /** Returns the means by which the named client connects to the nodes. */
  connections(name: string): ConnectionWorld;
  /** Ends the run because an invariant was violated. */
  fail(error: unknown): void;
}

/** The targets needed by the phases that follow the random faults. */
export type PhaseTargets = Pick<FaultTargets, 'nodes' | 'network' | 'counts' | 'trace'>;

/** Base class of the fault injectors. It chooses the nodes to affect and records each fault. */
export class FaultInjector {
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

  /** Returns the machines that believe they lead group 0. */
  protected leaders(): SimNode[] {
    return this.up.filter((node) => node.running?.replica.isLeader);
  }

  /** Picks a Raft group, and returns it with the machines that believe they are its leader. */
  protected anyGroup(): { readonly group: number; readonly leaders: SimNode[] } {
    const group = this.random.below(this.targets.nodes[0]!.members.length);
    return { group, leaders: this.up.filter(({ members }) => members[group]!.running?.replica.isLeader) };
  }

  /** Picks a node, with a bias toward leaders because most bugs involve the leader. */
  protected victim(): SimNode | undefined {
    const { leaders } = this.anyGroup();
    return leaders.length > 0 && this.random.chance(0.4) ? this.any(leaders) : this.any(this.up);
  }

  protected report(who: string, kind: string): void {
    this.targets.counts.add(kind);
    this.targets.trace.add(who, kind);
  }
}
