import type { Clock, EventLog } from './environment';

type Fields = Readonly<Record<string, unknown>>;

const MAX_LINES_PER_WINDOW = 10;
const WINDOW_MS = 10_000;

/**
 * Rate-limits warnings that anyone on the network can trigger. Above the limit, only the number of suppressed warnings
 * is logged.
 */
export class LogRateLimiter {
  private windowStart = Number.NEGATIVE_INFINITY;
  private linesWritten = 0;
  private suppressedCount = 0;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly log: Pick<EventLog, 'warn'>,
  ) {}

  /** @param fields a function is called only if the line is written */
  warn(fields: Fields | (() => Fields), message: string): void {
    const now = this.clock.monotonicMs();
    if (now - this.windowStart >= WINDOW_MS) {
      if (this.suppressedCount > 0)
        this.log.warn({ withheld: this.suppressedCount }, 'similar warnings were suppressed');
      this.windowStart = now;
      this.linesWritten = 0;
      this.suppressedCount = 0;
    }
    if (this.linesWritten >= MAX_LINES_PER_WINDOW) {
      this.suppressedCount += 1;
      return;
    }
    this.linesWritten += 1;
    this.log.warn(typeof fields === 'function' ? fields() : fields, message);
  }
}
