import type { Replica } from '../../raft/replica/replica';
import { Quarantine } from './quarantine';
import { StateComparison, type StateComparisonOptions } from './state-comparison';

interface StateMonitorOptions extends Omit<StateComparisonOptions, 'diverged'> {
  readonly replica: Pick<Replica, 'status' | 'isLeader'>;
  /** Starts a leadership transfer. */
  readonly handOver: () => Promise<void>;
  /** Prevents snapshots, which would persist the diverged state. */
  readonly forbidSnapshots: (reason: string) => void;
}

/** Compares this node's state with that of its peers, and quarantines the node if its state has diverged. */
export class StateMonitor {
  readonly quarantine = new Quarantine();
  readonly comparison: StateComparison;

  constructor(private readonly options: StateMonitorOptions) {
    const { events, forbidSnapshots } = options;
    const diverged = (reason: string): void => {
      events.error(
        { why: reason },
        'the state of this node is wrong: it refuses all calls from now on; see docs/operations.md',
      );
      forbidSnapshots(reason);
      this.quarantine.enter(reason);
    };
    this.comparison = new StateComparison({ ...options, diverged });
  }

  /** Runs one comparison. It is called every second, and never rejects. */
  async step(): Promise<void> {
    await this.comparison.step();
    if (this.quarantine.reason === undefined || !this.options.replica.isLeader) return;
    try {
      // A quarantined node can still be elected leader, because it still votes and stores the log. So it has to give up
      // leadership each time it is elected.
      await this.options.handOver();
    } catch (error) {
      this.options.events.warn(
        { err: error },
        'this node leads with a wrong state, and leadership was not handed over; trying again',
      );
    }
  }
}
