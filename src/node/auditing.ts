import { Auditor } from '../audit/auditor';
import { type AuditedNode } from '../audit/audit-context';
import { LossGuard } from '../audit/loss-guard';
import { systemTimeouts as time } from '../platform/timers';
import { type EventLog, systemClock } from '../platform/environment';
import { STANDBY_REASON } from '../projection/source';
import type { NodeBackend } from './backend/node-backend';
import type { NodeConfig } from './config/node-config';

const MIN_ELECTION_MS = 2_000;

/** Connects the audit and the guard against lost entries to a node. */
export class NodeAudit {
  readonly auditor: Auditor;
  readonly guard: LossGuard | undefined;

  constructor(
    private readonly backend: NodeBackend,
    partitions: number,
    config: NodeConfig,
    events: EventLog,
  ) {
    const { ledger, state } = backend;
    const hasLeader = (partition: number): boolean => state.leaderOf(partition) !== '';
    const electionMs = Math.max(MIN_ELECTION_MS, 2 * config.electionTimeout[1]);
    this.guard = partitions > 1 ? new LossGuard({ ledger, time, hasLeader, electionMs, events }) : undefined;
    this.auditor = new Auditor({
      ledger,
      time,
      events,
      guard: this.guard,
      intervalMs: config.auditInterval,
      wallMicros: () => systemClock.wallMicros(),
      isReady: () => state.readiness().ready,
      leaderTime: (partition) => {
        const replica = state.holds(partition) ? state.runtime(partition)?.replica : undefined;
        return replica?.isLeader === true ? replica.logMicros() : undefined;
      },
      projection: () => this.projection(),
    });
  }

  /** Call this once the node serves. Returns a function that stops the audit. */
  start(): () => void {
    this.guard?.start();
    this.auditor.start();
    return () => {
      this.auditor.stop();
      this.guard?.stop();
    };
  }

  private projection(): ReturnType<AuditedNode['projection']> {
    const { cluster } = this.backend;
    const { projection } = cluster.status();
    if (projection === 'off') return undefined;
    // On standby, another node writes the rows, which this node can read all the same.
    const isAvailable = projection === 'running' || projection.endsWith(STANDBY_REASON);
    const state = isAvailable ? 'available' : projection === 'starting' ? 'starting' : 'paused';
    return { clusterId: cluster.info.clusterId, state };
  }
}
