import { NodeError } from '../../errors/node-error';
import { WriteTimes } from '../../group/write-times';
import { type EventLog, systemClock } from '../../platform/environment';
import { errorText } from '../../platform/error-text';
import { LogRateLimiter } from '../../platform/log-rate-limiter';
import { RefusedError } from '../../security/refused';
import { type CallObserver, CallTimeline } from '../../service/call-timeline';
import type { CallSummary } from '../../service/call-trace';
import { ApiError } from '../../service/errors';
import type { NodeTracer } from './node-tracer';

interface CallMonitorOptions {
  /** Undefined if the node sends no traces. */
  readonly tracer: Pick<NodeTracer, 'begin'> | undefined;
  /** Infinity if nothing is logged. */
  readonly slowMs: number;
  /** Returns log fields about the state of the node, which show whether its disk or its network is slow. */
  readonly conditions: () => Readonly<Record<string, unknown>>;
  readonly events: Pick<EventLog, 'warn'>;
}

/** Turns the timings of calls and of cross-partition work into metrics, spans, and log lines about the slow ones. */
export class CallMonitor implements CallObserver {
  readonly readTimes = new WriteTimes();
  readonly roundTimes = new WriteTimes();
  slowCalls = 0;
  private readonly callLog: LogRateLimiter;
  private readonly stepLog: LogRateLimiter;

  constructor(private readonly options: CallMonitorOptions) {
    this.callLog = new LogRateLimiter(systemClock, options.events);
    this.stepLog = new LogRateLimiter(systemClock, options.events);
  }

  begin(name: string, parents?: readonly string[]): CallTimeline {
    return new CallTimeline(name, parents?.length ? this.options.tracer?.begin(name, parents) : undefined, this.onEnd);
  }

  readonly onRound = (ms: number): void => this.roundTimes.add(ms / 1_000);

  /** A step serves many requests, and often those of other nodes, so it is logged separately. */
  readonly onStep = (partition: number, ms: number, failed: boolean): void => {
    if (ms >= this.options.slowMs)
      this.stepLog.warn({ partition, ms: Math.round(ms), failed }, 'slow step of cross-partition requests');
  };

  private readonly onEnd = (timeline: CallTimeline, error?: unknown): void => {
    const { name: call, start, trace } = timeline;
    const now = performance.now();
    for (const wait of timeline.waits)
      if (wait.name === 'read') this.readTimes.add(((wait.end ?? now) - wait.start) / 1_000);
    const isSlow = now - start >= this.options.slowMs;
    if (!isSlow && !trace) return;
    const failure = error === undefined ? undefined : reasonOf(error);
    const result = failure ?? timeline.result;
    const waits = timeline.waits.map((wait) => ({
      name: wait.name,
      from: wait.start - start,
      to: (wait.end ?? now) - start,
    }));
    trace?.end(failure, { ids: timeline.ids, result, waits });
    if (!isSlow) return;
    this.slowCalls++;
    const ms = Math.round(now - start);
    // An overloaded node has many slow calls, and must not decode the ids of those that it does not log.
    const fields = (): Record<string, unknown> => ({
      call,
      ids: timeline.ids,
      result,
      ms,
      spentMs: timeByName(waits, ms),
      ...this.options.conditions(),
    });
    this.callLog.warn(fields, 'slow request');
  };
}

function reasonOf(error: unknown): string {
  const hasReason = error instanceof NodeError || error instanceof ApiError || error instanceof RefusedError;
  return hasReason ? error.reason : errorText(error);
}

function timeByName(waits: CallSummary['waits'], totalMs: number): Record<string, number> {
  const times = waits.map(({ name }) => [name, coveredMs(waits.filter((wait) => wait.name === name))] as const);
  return { ...Object.fromEntries(times), other: Math.max(0, totalMs - coveredMs(waits)) };
}

/** Counts the time of overlapping waits once. The waits are in the order of their starts. */
function coveredMs(waits: CallSummary['waits']): number {
  let [covered, end] = [0, 0];
  for (const { from, to } of waits) {
    covered += Math.max(0, to - Math.max(from, end));
    end = Math.max(end, to);
  }
  return Math.round(covered);
}
