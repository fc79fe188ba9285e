/** Follows the ends of all partitions once for a node, and hands each event to the streams whose filters may match it. */
import { type Ledger } from '../../partitions/ledger';
import { asError } from '../../platform/error-text';
import { raceAbort, sleep } from '../../platform/waiting';
import { budgetOf } from '../deadline';
import { ALL_ACCOUNTS } from '../follow/account-selection';
import { offsetOf } from './event-cursor';
import { type EventQueue } from './event-queue';
import { FilterIndex } from './filter-index';
import { MergedLogs, endsOf } from './merged-logs';

const STEP_BUDGET = budgetOf(Infinity, 5_000);
const READ_AHEAD_BYTES = 1024 * 1024;
/** Each read has a fixed cost, so a busy log is read no more often than this. */
const MIN_READ_INTERVAL_MS = 10;
/** The log counts as busy if one read finds more events than this. */
const BUSY_EVENTS = 3;
/** Events that have been built are handed over after this time, even if more follow. */
const MAX_PAGE_MS = 50;

const RUNNING = new WeakMap<Ledger, LiveEvents>();

export class LiveEvents {
  private readonly queues = new FilterIndex<EventQueue>();
  private readonly stopController = new AbortController();

  /** @param positions all events before these have been handed over */
  private constructor(
    private readonly ledger: Ledger,
    public positions: readonly number[],
  ) {}

  /**
   * Fills the queue with the events from the result's `positions` on, until `leave` is called.
   * @param start where to begin if the node has no other live reader
   */
  static join(ledger: Ledger, queue: EventQueue, start: readonly number[]): LiveEvents {
    const running = RUNNING.get(ledger);
    const live = running ?? new LiveEvents(ledger, start);
    RUNNING.set(ledger, live);
    live.queues.add(queue);
    if (!running) live.follow().catch((error: unknown) => live.fail(asError(error)));
    return live;
  }

  get readerCount(): number {
    return this.queues.all.size;
  }

  leave(queue: EventQueue): void {
    if (!this.queues.delete(queue) || this.readerCount > 0) return;
    RUNNING.delete(this.ledger);
    this.stopController.abort();
  }

  private fail(error: Error): void {
    for (const queue of this.queues.all) {
      queue.fail(error);
      this.leave(queue);
    }
  }

  private async follow(): Promise<void> {
    const { ledger } = this;
    const { signal } = this.stopController;
    const options = { accounts: ALL_ACCOUNTS, budget: STEP_BUDGET, readAheadBytes: READ_AHEAD_BYTES };
    while (!signal.aborted) {
      await this.waitForMore(signal);
      const nextReadAt = performance.now() + MIN_READ_INTERVAL_MS;
      const logs = new MergedLogs(ledger, { starts: this.positions, ends: await endsOf(ledger, STEP_BUDGET) }, options);
      let events = 0;
      while (logs.hasMore && !signal.aborted) {
        const page = await logs.nextPage((event) => event, Infinity, performance.now() + MAX_PAGE_MS);
        events += page.length;
        for (const merged of page)
          for (const queue of this.queues.matching(merged.event)) if (!queue.push(merged)) this.leave(queue);
        this.positions = [...logs.positions];
      }
      if (events > BUSY_EVENTS && performance.now() < nextReadAt) await sleep(nextReadAt - performance.now(), signal);
    }
  }

  private async waitForMore(signal: AbortSignal): Promise<void> {
    // Each wait has its own signal, because Node.js warns about a signal with many listeners.
    const waits = this.positions.map(() => new AbortController());
    try {
      const arrivals = this.positions.map((position, partition) =>
        this.ledger.partition(partition).waitForOffset(offsetOf(position), waits[partition]!.signal),
      );
      await raceAbort(Promise.race(arrivals), signal, () => asError(signal.reason));
    } finally {
      for (const wait of waits) wait.abort('The wait has ended.');
    }
  }
}
