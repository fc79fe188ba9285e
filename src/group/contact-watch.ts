/**
 * The one check that keeps a reader from waiting on a node that is cut off. Silence must mean that nothing was committed,
 * so every reader that waits for a group does so here, and fails if the node cannot confirm that it is up to date.
 */
import { NodeError } from '../errors/node-error';
import { ChangeSignal, type ScheduleOnce } from '../platform/change-signal';
import { asError } from '../platform/error-text';

export interface ContactWatchOptions {
  /** Changes when this node learns of a commit. While it does, no confirmation is needed. */
  readonly appliedIndex: () => number;
  /** Resolves if this node has everything that is committed. Rejects with a NodeError. */
  readonly confirm: (timeoutMs: number) => Promise<void>;
  /** The longest election timeout. */
  readonly electionTimeoutMs: number;
  /** Wakes the waiting readers. */
  readonly changeSignal: Pick<ChangeSignal, 'next' | 'notify'>;
  readonly after: ScheduleOnce;
}

const CHECK_INTERVAL_MS = 1_000;
/**
 * Each attempt lasts an election timeout, and at least the interval. Several short attempts outlast an election with a split
 * vote, and unlike one long attempt, they do not all fail if this process stands still.
 */
const ATTEMPTS = 4;
const WAIT_SLICE_MS = 60_000;

/** All readers of a group share the checks, which run only while the group has readers. */
export class ContactWatch {
  private readonly pause: ChangeSignal;
  private waiting = 0;
  /** A reader of several groups starts new waits whenever one of them has a record, so short waits count too. */
  private hasWaited = false;
  private isChecking = false;
  private failure: Error | undefined;

  constructor(private readonly options: ContactWatchOptions) {
    this.pause = new ChangeSignal(options.after);
  }

  /** Resolves when `isDone` holds. Rejects with NO_LEADER if the node is cut off, and when `signal` is aborted. */
  async until(isDone: () => boolean, signal: AbortSignal): Promise<void> {
    this.waiting += 1;
    try {
      while (!isDone()) {
        signal.throwIfAborted();
        this.hasWaited = true;
        if (this.failure) throw this.failure;
        if (!this.isChecking) void this.check();
        await this.options.changeSignal.next(WAIT_SLICE_MS, signal);
      }
    } finally {
      this.waiting -= 1;
    }
  }

  private async check(): Promise<void> {
    const { appliedIndex, changeSignal } = this.options;
    this.isChecking = true;
    for (let failures = 0; this.waiting > 0 || this.hasWaited;) {
      const index = appliedIndex();
      if (failures === 0) await this.pause.next(CHECK_INTERVAL_MS);
      const error = appliedIndex() === index ? await this.attempt() : undefined;
      failures = error && appliedIndex() === index ? failures + 1 : 0;
      this.failure = error && failures >= ATTEMPTS ? cutOffError(error) : undefined;
      if (this.failure) changeSignal.notify();
      if (failures === 0 || this.failure) this.hasWaited = false;
    }
    this.failure = undefined;
    this.isChecking = false;
  }

  /** Resolves to the error of a failed confirmation, and then has taken the whole time of an attempt. */
  private async attempt(): Promise<Error | undefined> {
    const timeoutMs = Math.max(CHECK_INTERVAL_MS, this.options.electionTimeoutMs);
    const confirmed = new AbortController();
    const period = this.pause.next(timeoutMs, confirmed.signal);
    try {
      await this.options.confirm(timeoutMs);
      confirmed.abort();
      return undefined;
    } catch (error) {
      await period;
      return asError(error);
    }
  }
}

function cutOffError(cause: Error): Error {
  if (!(cause instanceof NodeError)) return cause;
  const message =
    'This node cannot confirm with a leader that it has all records, so the reader could miss new ones. ' +
    'Resume on another node, or try again.';
  return new NodeError('NO_LEADER', message, { retryAfterMs: CHECK_INTERVAL_MS, cause });
}
