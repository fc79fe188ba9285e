import type { NodeId } from '../../raft/core';
import type { EventLog } from '../../platform/environment';
import type { Replica } from '../../raft/replica/replica';
import type { StateCheck } from './log-tree';
import type { QueryMember } from '../peers/peer-calls';
import { Quarantine } from './quarantine';
import { StateComparison } from './state-comparison';

interface StateMonitorOptions {
  readonly replica: Pick<Replica, 'status' | 'isLeader'>;
  readonly checks: () => readonly StateCheck[];
  readonly call: QueryMember;
  readonly nameOf: (id: NodeId) => string;
  /** Starts a leadership transfer. */
  readonly handOver: () => Promise<void>;
  /** Prevents snapshots, which would persist the diverged state. */
  readonly forbidSnapshots: (why: string) => void;
  readonly events: EventLog;
}

/** Compares this node's state with that of its peers, and quarantines the node if its state has diverged. */
export class StateMonitor {
  readonly quarantine = new Quarantine();
  readonly comparison: StateComparison;

  constructor(private readonly options: StateMonitorOptions) {
    const { replica, checks, call, nameOf, events, forbidSnapshots } = options;
    const diverged = (why: string): void => {
      events.error(
        { why },
        'the state of this node is wrong: it refuses all calls from now on; see docs/operations.md',
      );
      forbidSnapshots(why);
      this.quarantine.enter(why);
    };
    this.comparison = new StateComparison({ replica, checks, call, nameOf, events, diverged });
  }

  /** Called every second. Never rejects. */
  async step(): Promise<void> {
    await this.comparison.step();
    if (this.quarantine.reason === undefined || !this.options.replica.isLeader) return;
    try {
      // A quarantined node still votes and stores the log, which the divergence doesn't affect, so it can be elected
      // leader.
      await this.options.handOver();
    } catch (error) {
      this.options.events.warn(
        { err: error },
        'this node leads with a wrong state, and leadership was not handed over; trying again',
      );
    }
  }
}
