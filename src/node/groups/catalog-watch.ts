import { ChangeSignal } from '../../platform/change-signal';
import { type GroupEnvironment, systemEnvironment } from '../../group/group-environment';
import type { CatalogReader } from '../../ledger/reader';

interface CatalogWatchOptions {
  readonly catalog: () => CatalogReader;
  /** Notified when the applied state of group 0 has changed. */
  readonly appliedSignal: Pick<ChangeSignal, 'next'>;
  /** Called for each step. Must not throw. */
  readonly onStep: () => void;
  readonly environment?: GroupEnvironment;
}

/** Interval between steps while the catalog is unchanged. */
const STEP_INTERVAL_MS = 1_000;
/** Delay after a change that did not affect the catalog, so that this loop does not slow down a busy group 0. */
const THROTTLE_MS = 20;

/** Calls `onStep` soon after each change of the catalog, and once a second. */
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
    const { catalog, appliedSignal, onStep } = this.options;
    while (!this.isStopped) {
      const lastCatalog = catalog();
      const { revision } = lastCatalog;
      const deadline = this.now() + STEP_INTERVAL_MS;
      onStep();
      while (!this.isStopped && catalog() === lastCatalog && lastCatalog.revision === revision) {
        const remainingMs = deadline - this.now();
        await Promise.race([appliedSignal.next(remainingMs), this.stopSignal.next(remainingMs)]);
        // Don't wait for the last few milliseconds before the deadline, because that would wake an idle node one more
        // time.
        if (this.isStopped || deadline - this.now() < THROTTLE_MS) break;
        if (catalog() === lastCatalog && lastCatalog.revision === revision) await this.stopSignal.next(THROTTLE_MS);
      }
    }
  }
}
