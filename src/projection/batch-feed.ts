import { ChangeSignal } from '../platform/change-signal';
import { asError } from '../platform/error-text';
import { type FetchResult, type FetchSource } from '../log/fetched-batches';

const MAX_WAIT_MS = 60_000;

/**
 * Prefetches the next batches while the database writes the previous batches. At most one response is buffered, which
 * bounds memory use.
 */
export class BatchFeed {
  private inFlight = false;
  private fetchResult: FetchResult | undefined;
  private failure: Error | undefined;
  private readonly fetchSettledSignal = new ChangeSignal();

  /** @param maxBytes approximate limit on the total size of the batches in one response */
  constructor(
    private readonly source: FetchSource,
    private readonly maxBytes: number,
  ) {}

  /** Whether a request still waits for its response. */
  get isWaiting(): boolean {
    return this.inFlight;
  }

  /**
   * Requests the batches starting at `fromIndex`. Does nothing if a request is in flight or its result is still unread.
   */
  request(fromIndex: number): void {
    if (this.inFlight || this.fetchResult || this.failure) return;
    this.inFlight = true;
    const settle = () => {
      this.inFlight = false;
      this.fetchSettledSignal.notify();
    };
    this.source.fetch(fromIndex, this.maxBytes).then(
      (fetched) => {
        this.fetchResult = fetched;
        settle();
      },
      (error: unknown) => {
        this.failure = asError(error);
        settle();
      },
    );
  }

  /**
   * Waits for the response. Returns undefined after `waitMs` milliseconds or when `signal` is aborted, and rejects if
   * the fetch failed. Must not be called concurrently.
   */
  async take(signal: AbortSignal, waitMs = MAX_WAIT_MS): Promise<FetchResult | undefined> {
    if (this.inFlight) await this.fetchSettledSignal.next(waitMs, signal);
    const { fetchResult, failure } = this;
    this.fetchResult = undefined;
    this.failure = undefined;
    if (failure) throw failure;
    return fetchResult;
  }
}
