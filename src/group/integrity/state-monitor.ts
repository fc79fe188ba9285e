import { Quarantine } from './quarantine';
import { StateComparison, type StateComparisonOptions } from './state-comparison';

interface StateMonitorOptions extends Omit<StateComparisonOptions, 'diverged'> {
  /** Prevents snapshots, which would persist the diverged state. */
  readonly forbidSnapshots: (reason: string) => void;
}

/** Compares this node's state with that of its peers, and quarantines the node if its state has diverged. */
export class StateMonitor {
  readonly quarantine = new Quarantine();
  readonly comparison: StateComparison;

  constructor(options: StateMonitorOptions) {
    const { events, forbidSnapshots } = options;
    const diverged = (reason: string): void => {
      events.error(
        { why: reason },
        'the state of this node is wrong: it refuses all calls from now on; see docs/recovery.md',
      );
      forbidSnapshots(reason);
      this.quarantine.enter(reason);
    };
    this.comparison = new StateComparison({ ...options, diverged });
  }
}
