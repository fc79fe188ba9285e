import { abortedError, ClientReason, LedgerError, timeoutError } from '../errors';

/** The timeout and abort signal of a call that waits. */
export interface WaitLimits {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface Waiter {
  readonly deadline: number;
  readonly timeoutMs: number;
  readonly enter: () => void;
  readonly refuse: (error: LedgerError) => void;
}

/** The client's backpressure: a queue of callers that wait for capacity. */
export class WaitQueue {
  private callers: Waiter[] = [];

  /**
   * Creates an empty queue.
   * @param maxWaiting maximum number of waiting callers. Further callers are rejected with BACKLOG_FULL
   */
  constructor(private readonly maxWaiting: number) {}

  get size(): number {
    return this.callers.length;
  }

  /**
   * Resolves when the caller is admitted. Rejects with a LedgerError if the queue is full or closed, or the call is
   * aborted or times out.
   * @param waitingElsewhere the callers in other queues that count against the same maximum
   */
  wait(deadline: number, { timeoutMs, signal }: WaitLimits, waitingElsewhere = 0): Promise<void> {
    if (this.callers.length + waitingElsewhere >= this.maxWaiting) {
      const message = `${this.maxWaiting} calls are already queued; await some of them before making more.`;
      return Promise.reject(new LedgerError('RESOURCE_EXHAUSTED', ClientReason.BACKLOG_FULL, message));
    }
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.callers = this.callers.filter((other) => other !== caller);
        reject(abortedError(signal!));
      };
      const removeAbortListener = (): void => signal?.removeEventListener('abort', onAbort);
      const caller: Waiter = {
        deadline,
        timeoutMs,
        enter: () => {
          removeAbortListener();
          resolve();
        },
        refuse: (error) => {
          removeAbortListener();
          reject(error);
        },
      };
      signal?.addEventListener('abort', onAbort, { once: true });
      this.callers.push(caller);
    });
  }

  admit(count: number): void {
    if (count <= 0 || this.callers.length === 0) return;
    for (const caller of this.callers.splice(0, count)) caller.enter();
  }

  /** Rejects the callers that have timed out. Their requests were never sent. */
  expire(now: number): void {
    if (!this.callers.some((caller) => caller.deadline <= now)) return;
    const expiredWaiters = this.callers.filter((caller) => caller.deadline <= now);
    this.callers = this.callers.filter((caller) => caller.deadline > now);
    for (const caller of expiredWaiters) caller.refuse(timeoutError(caller.timeoutMs, false, undefined));
  }

  rejectAll(error: LedgerError): void {
    for (const caller of this.callers.splice(0)) caller.refuse(error);
  }
}
