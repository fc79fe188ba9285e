import { NodeError } from '../../errors/node-error';
import { type ScheduleOnce } from '../../platform/change-signal';

interface SessionsOptions<T> {
  /** A plural noun that names the sessions in error messages. */
  readonly name: string;
  readonly limit: number;
  /** A session ends if it is not used for this long, because its caller may have failed. */
  readonly idleMs: number;
  readonly after: ScheduleOnce;
  /** Returns a number that an earlier process of this node is unlikely to have used. */
  readonly firstNumber: () => number;
  readonly onEnd?: (value: T) => void;
}

const RETRY_AFTER_MS = 200;

/** State that a replica keeps for another node from one call to the next. */
export class Sessions<T> {
  private readonly open = new Map<number, { readonly value: T; cancelTimer: () => void }>();
  private lastNumber: number | undefined;

  constructor(private readonly options: SessionsOptions<T>) {}

  get size(): number {
    return this.open.size;
  }

  *values(): Generator<readonly [number: number, value: T]> {
    for (const [number, { value }] of this.open) yield [number, value];
  }

  /** Starts a session and returns its number. Throws OVERLOADED if there are too many sessions. */
  begin(create: () => T): number {
    const { name, limit, firstNumber } = this.options;
    if (this.open.size >= limit) {
      const message = `A replica of the partition already serves ${limit} ${name}; try again.`;
      throw new NodeError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS });
    }
    const number = (this.lastNumber ?? firstNumber()) + 1;
    this.lastNumber = number;
    this.open.set(number, { value: create(), cancelTimer: this.startTimer(number) });
    return number;
  }

  /** Returns a session's state and resets its idle timeout. Throws NOT_READY if the session has ended. */
  use(number: number): T {
    const session = this.open.get(number);
    if (!session) {
      const message = `A replica of the partition has ended one of its ${this.options.name} early; try again.`;
      throw new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS });
    }
    session.cancelTimer();
    session.cancelTimer = this.startTimer(number);
    return session.value;
  }

  end(number: number): void {
    const session = this.open.get(number);
    if (!session) return;
    this.open.delete(number);
    session.cancelTimer();
    this.options.onEnd?.(session.value);
  }

  endAll(): void {
    for (const number of [...this.open.keys()]) this.end(number);
  }

  private startTimer(number: number): () => void {
    return this.options.after(this.options.idleMs, () => this.end(number));
  }
}
