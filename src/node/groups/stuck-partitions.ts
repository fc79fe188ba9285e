import { type GroupPort } from '../../group/node-port';
import { type RoundStatus } from '../../ledger/participant/round-reader';

type StepPort = Pick<GroupPort, 'submit'>;

/** This is longer than an election, which delays requests without needing an operator. */
export const STUCK_AFTER_MS = 10_000;
/** A failed step is repeated within a second. After a longer pause, another node has taken the work over. */
const ABANDONED_AFTER_MS = 3_000;

interface Steps {
  inFlight: number;
  /** Since when steps have been sent without any of them succeeding. */
  since: number;
  failedAt: number;
}

/**
 * Finds the partitions in which the rounds of the coordinator or three-step cross-partition transfers make no progress.
 */
export class StuckPartitions {
  private readonly steps = new Map<number, Steps>();
  private readonly locks = new Map<number, { readonly version: string; readonly since: number }>();

  /** @param now a monotonic time in milliseconds */
  constructor(
    private readonly now: () => number,
    private readonly onStep?: (partition: number, ms: number, hasFailed: boolean) => void,
  ) {}

  /** Returns a port that records whether the partition answers the steps that this node sends. */
  watch(partition: number, port: StepPort): StepPort {
    const steps = this.steps.getOrInsert(partition, { inFlight: 0, since: 0, failedAt: -Infinity });
    const end = (sentAt: number, hasFailed: boolean): void => {
      this.onStep?.(partition, this.now() - sentAt, hasFailed);
      steps.inFlight--;
      steps.failedAt = hasFailed ? this.now() : -Infinity;
      if (!hasFailed) steps.since = this.now();
    };
    return {
      submit: (request, deadline) => {
        const sentAt = this.now();
        const committed = port.submit(request, deadline);
        if (!this.isWaiting(steps)) steps.since = this.now();
        steps.inFlight++;
        committed.then(
          () => end(sentAt, false),
          () => end(sentAt, true),
        );
        return committed;
      },
    };
  }

  /** @param status undefined if this node does not lead the partition */
  sampleLocks(partition: number, status: Pick<RoundStatus, 'epoch' | 'sequence' | 'hasLocks'> | undefined): void {
    if (!status?.hasLocks) return void this.locks.delete(partition);
    const version = `${status.epoch} ${status.sequence}`;
    if (this.locks.get(partition)?.version !== version) this.locks.set(partition, { version, since: this.now() });
  }

  list(): number[] {
    const waits = [...this.locks, ...[...this.steps].filter(([, steps]) => this.isWaiting(steps))];
    return [
      ...new Set(waits.flatMap(([partition, { since }]) => (this.now() - since > STUCK_AFTER_MS ? partition : []))),
    ];
  }

  private isWaiting({ inFlight, failedAt }: Steps): boolean {
    return inFlight > 0 || this.now() - failedAt < ABANDONED_AFTER_MS;
  }
}
