import type { FileRepairs } from '../../log/repair/file-repairs';
import type { DiskSpace } from '../../platform/disk-space';
import type { EventLog } from '../../platform/environment';
import type { Replica } from '../../raft/replica/replica';
import type { SyncMonitor } from '../storage/sync-monitor';
import { type Condition, Severity, severityOf, type Unfitness, unfitnessText, whyUnfit } from './fitness';
import type { BetterLeader, PeerMonitor } from './peer-monitor';

interface OwnFitnessOptions {
  readonly space: Pick<DiskSpace, 'full'>;
  readonly syncs: Pick<SyncMonitor, 'stalled'>;
  readonly memory: () => NonNullable<Condition['memory']>;
  readonly hasDiverged: () => boolean;
  readonly repairs: Pick<FileRepairs, 'list'>;
  readonly monitor: Pick<PeerMonitor, 'betterLeaders' | 'clocks' | 'ledgerReplicas'>;
  readonly replica: Pick<Replica, 'isLeader' | 'voters' | 'appliedIndex' | 'status' | 'trustsClock' | 'wake'>;
  /** Receives a line whenever the reasons change. */
  readonly events: EventLog | undefined;
}

/** After a pause of the process, the messages that have waited make the peers' clocks look late for a moment. */
const CLOCK_PATIENCE_STEPS = 3;
/** Most damage is repaired sooner than this. */
const DAMAGE_PATIENCE_STEPS = 5;

/** Observes the condition of this node's replica of one group. */
export class OwnFitness {
  /** For how many steps in a row each observation has been made. */
  private readonly steps = { clockDistrusted: 0, damaged: 0, blocked: 0 };
  private lastAppliedIndex = 0;
  private loggedText = '';

  constructor(private readonly options: OwnFitnessOptions) {}

  get condition(): Condition {
    const { space, syncs, memory, hasDiverged, monitor } = this.options;
    const { damaged, blocked } = this.steps;
    const diverged = hasDiverged();
    return {
      full: space.full,
      stalled: syncs.stalled,
      memory: memory(),
      diverged,
      divergedElsewhere: !diverged && [...monitor.ledgerReplicas].some((replica) => replica.hasDiverged),
      clockAhead: this.isClockAheadByProbes() ?? this.steps.clockDistrusted >= CLOCK_PATIENCE_STEPS,
      damage: blocked >= DAMAGE_PATIENCE_STEPS ? 'blocking' : damaged >= DAMAGE_PATIENCE_STEPS ? 'unrepaired' : 'none',
      advantagesOfOthers: this.betterVoters.map(({ advantage }) => advantage),
    };
  }

  /** Why this replica should not lead, whether or not it does. */
  get reasons(): Unfitness[] {
    return whyUnfit(this.condition);
  }

  /** The voters of the group that are better connected or much faster than this node, with the best one first. */
  get betterVoters(): BetterLeader[] {
    const { monitor, replica } = this.options;
    return monitor.betterLeaders.filter(({ id }) => replica.voters.includes(id));
  }

  /** Whether `step` is needed every second, even if the group is quiescent. */
  get needsSteps(): boolean {
    const { damaged, clockDistrusted } = this.steps;
    return damaged + clockDistrusted > 0 || this.options.repairs.list().length > 0 || this.isClockDistrusted();
  }

  /** Call this once a second. */
  step(): void {
    const { replica, repairs } = this.options;
    const { steps } = this;
    const isDamaged = repairs.list().length > 0;
    const { appliedIndex } = replica;
    const isBlocked = isDamaged && appliedIndex === this.lastAppliedIndex && replica.status().commit > appliedIndex;
    this.lastAppliedIndex = appliedIndex;
    steps.damaged = isDamaged ? steps.damaged + 1 : 0;
    steps.blocked = isBlocked ? steps.blocked + 1 : 0;
    steps.clockDistrusted = this.isClockDistrusted() ? steps.clockDistrusted + 1 : 0;
    // A quiescent group exchanges no clocks, so it would not notice that the peers' clocks have been set too.
    if (steps.clockDistrusted > 0) replica.wake();
    this.logChange();
  }

  /**
   * A leader goes by its replica's verdict, which decides whether it accepts writes. A follower's replica hears only the
   * leader's clock, which may be the wrong one, so a follower goes by the probes if it has any.
   */
  private isClockAheadByProbes(): boolean | undefined {
    const { replica, monitor } = this.options;
    return replica.isLeader ? undefined : monitor.clocks.isAheadOf(replica.voters);
  }

  private isClockDistrusted(): boolean {
    return this.isClockAheadByProbes() === undefined && !this.options.replica.trustsClock();
  }

  private logChange(): void {
    const { events } = this.options;
    if (!events) return;
    // Being farther away than another voter is normal for a follower.
    const reasons = this.reasons.filter((reason) => severityOf([reason]) > Severity.OTHERS_ARE_BETTER);
    const text = unfitnessText(reasons);
    if (text === this.loggedText) return;
    this.loggedText = text;
    if (text === '') events.info({}, 'this node is fit to lead again');
    else events.warn({ reasons }, `this node is not fit to lead, because ${text}`);
  }
}
