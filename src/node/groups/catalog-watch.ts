import { ChangeSignal } from '../../group/change-signal';
import { type GroupEnvironment, systemEnvironment } from '../../group/group-environment';
import type { CatalogReader } from '../../ledger/reader';

interface CatalogWatchOptions {
  readonly catalog: () => CatalogReader;
  /** Notified when the applied state of group 0 has changed. */
  readonly appliedSignal: Pick<ChangeSignal, 'next'>;
  /** Must not throw. */
  readonly onStep: () => void;
  readonly environment?: GroupEnvironment;
}

/** Time between two steps without a change. */
const STEP_MILLIS = 1_000;
/** Pause after a change of other parts of the state, so that this takes no time from a busy group 0. */
const PAUSE_MILLIS = 20;

/** Takes a step soon after the catalog has changed, and every second. */
export class CatalogWatch {
  private readonly stopped: ChangeSignal;
  private readonly now: () => number;
  private isStopped = false;
  private watching: Promise<void> | undefined;

  constructor(private readonly options: CatalogWatchOptions) {
    const { after, clock } = options.environment ?? systemEnvironment;
    this.stopped = new ChangeSignal(after);
    this.now = () => clock.monotonicMillis();
  }

  start(): void {
    this.watching = this.watch();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.stopped.notify();
    await this.watching;
  }

  private async watch(): Promise<void> {
    const { catalog, appliedSignal, onStep } = this.options;
    while (!this.isStopped) {
      const seen = catalog();
      const { revision } = seen;
      const until = this.now() + STEP_MILLIS;
      onStep();
      while (!this.isStopped && catalog() === seen && seen.revision === revision) {
        const left = until - this.now();
        await Promise.race([appliedSignal.next(left), this.stopped.next(left)]);
        // Pausing for the last few milliseconds would wake an idle node once more.
        if (this.isStopped || until - this.now() < PAUSE_MILLIS) break;
        if (catalog() === seen && seen.revision === revision) await this.stopped.next(PAUSE_MILLIS);
      }
    }
  }
}
