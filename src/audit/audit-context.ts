import { type Timeouts } from '../platform/timers';
import { type Ledger } from '../partitions/ledger';

/** What the checks of the audit know about a node. They only read. */
export interface AuditedNode {
  readonly ledger: Ledger;
  readonly time: Timeouts;
  /** Returns the time that the partition's next batch would get, in microseconds, if this node leads the partition. */
  leaderTime(partition: number): number | undefined;
  /** Returns undefined if this node has no projection. */
  projection(): { readonly clusterId: string; readonly state: 'available' | 'starting' | 'paused' } | undefined;
}

/** One run of the checks. */
export interface AuditContext extends AuditedNode {
  /**
   * A full audit first waits for everything that is committed, and compares every account with the projection. The
   * background audit asks the leaders only to confirm a suspicion, so that idle groups stay quiet.
   */
  readonly isFull: boolean;
  /** Lets the node's other work run. Rejects with a NodeError if the audit has to stop. */
  pause(ms?: number): Promise<void>;
  /** Reports the share of the current step that is done, from 0 to 1. */
  onProgress(share: number): void;
}

/** How long one read of the audit may take. */
export const READ_TIMEOUT_MS = 5_000;
export const LINEARIZABLE = { level: 'LINEARIZABLE' } as const;

export function partitionsOf({ partitionCount }: Ledger): number[] {
  return Array.from({ length: partitionCount }, (_, partition) => partition);
}
