import { ChangeSignal } from '../../platform/change-signal';
import { type GroupEnvironment, systemEnvironment } from '../../group/group-environment';
import type { CatalogReader } from '../../ledger/reader';

interface CatalogWatchOptions {
  readonly catalog: () => CatalogReader;
  /** Returns the log index of the cluster's current membership. */
  readonly membershipIndex: () => number;
  /** Notified when the applied state of group 0 has changed. */
  readonly appliedSignal: Pick<ChangeSignal, 'next'>;
  /** Called for each step. Must not throw. */
  readonly onStep: () => void;
  readonly environment?: GroupEnvironment;
}

/** Interval between steps while the catalog and the membership are unchanged. */
const STEP_INTERVAL_MS = 1_000;
/**
 * Interval between steps for FOLLOW_UP_MS after a change. One move takes several steps, and the next move waits for it.
 * A growing cluster cannot lose a node until its groups have all their voters, so these steps must not be delayed.
 */
const FOLLOW_UP_INTERVAL_MS = 100;
const FOLLOW_UP_MS = 2_000;
/** Delay after a change that did not affect the catalog, so that this loop does not slow down a busy group 0. */
const THROTTLE_MS = 20;

/** Calls `onStep` soon after each change of the catalog or the cluster's membership, and once a second. */
export class CatalogWatch {
  private readonly stopSignal: ChangeSignal;
  private readonly now: () => number;
  private isStopped = false;
  private watchLoop: Promise<void> | undefined;

  constructor(private readonly options: CatalogWatchOptions) {
    const { after, clock } = options.environment ?? systemEnvironment;
    this.stopSignal = new ChangeSignal(after);
    this.now = () => clock.monotonicMs();
  }

  start(): void {
    this.watchLoop = this.watch();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.stopSignal.notify();
    await this.watchLoop;
  }

  private async watch(): Promise<void> {
    const { catalog, membershipIndex, appliedSignal, onStep } = this.options;
    let followUpUntil = 0;
    while (!this.isStopped) {
      const lastCatalog = catalog();
      const { revision } = lastCatalog;
      const lastMembership = membershipIndex();
      const hasChanged = (): boolean =>
        catalog() !== lastCatalog || lastCatalog.revision !== revision || membershipIndex() !== lastMembership;
      const deadline = this.now() + (this.now() < followUpUntil ? FOLLOW_UP_INTERVAL_MS : STEP_INTERVAL_MS);
      onStep();
      while (!this.isStopped && !hasChanged()) {
        const remainingMs = deadline - this.now();
        await Promise.race([appliedSignal.next(remainingMs), this.stopSignal.next(remainingMs)]);
        // Don't wait for the last few milliseconds before the deadline, because that would wake an idle node one more
        // time.
        if (this.isStopped || deadline - this.now() < THROTTLE_MS) break;
        if (!hasChanged()) await this.stopSignal.next(THROTTLE_MS);
      }
      if (hasChanged()) followUpUntil = this.now() + FOLLOW_UP_MS;
    }
  }
}
