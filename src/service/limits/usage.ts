/** Tracks the current resource usage of one caller or of a whole node, and builds the errors for exceeding a quota. */
import { ApiError } from '../errors';
import { OPERATOR_RESERVE, type Quota } from './quotas';

export type CountedResource = 'connections' | 'calls' | 'streams';

/** The scope of a usage. `public` covers all calls that need no credentials. */
export type Scope = 'caller' | 'public' | 'node';

/**
 * Tells whether a caller is an operator. This is a method rather than a flag, so that permissions are checked only when
 * a limit is reached.
 */
export interface Claimant {
  isOperator(): boolean;
}

const REFUSAL_BY_RESOURCE = {
  connections: {
    reason: 'TOO_MANY_CONNECTIONS',
    resourceName: 'open connections',
    advice: 'Close some, or reuse them.',
  },
  calls: { reason: 'TOO_MANY_CALLS', resourceName: 'calls in flight', advice: 'Wait for responses first.' },
  streams: { reason: 'TOO_MANY_STREAMS', resourceName: 'open streams', advice: 'Close some, or ask another node.' },
  requestRate: { reason: 'RATE_LIMITED', resourceName: 'requests per second', advice: 'Slow down, or send batches.' },
  bufferBytes: {
    reason: 'BUFFER_FULL',
    resourceName: 'buffered bytes',
    advice: 'Send less at once, and read the responses.',
  },
} as const;

const LIMIT_MESSAGES: Readonly<Record<Scope, string>> = {
  caller: 'This caller has reached its limit',
  public: 'Calls without credentials have reached their limit',
  node: 'This node has reached its limit',
};

export class Usage {
  connections = 0;
  calls = 0;
  streams = 0;
  bufferBytes = 0;
  /** Number of calls that are waiting for buffer space. */
  waiting = 0;
  /** Tokens left in the rate limit's token bucket. The number is negative while operators draw on their reserve. */
  private tokens: number;

  /**
   * Creates a counter with nothing in use.
   * @param refilledAt the current time in milliseconds
   */
  constructor(
    readonly scope: Scope,
    readonly quota: Quota,
    private refilledAt: number,
  ) {
    this.tokens = quota.requestRate;
  }

  /** Whether less than `share` of the limit is in use. */
  isBelow(resource: CountedResource | 'bufferBytes', claimant: Claimant, share = 1): boolean {
    const usedCount = this[resource];
    const limit = this.quota[resource];
    return usedCount < limit * share || usedCount < limit * (share + this.reserveOf(claimant));
  }

  /** Returns the milliseconds until the rate limit allows another request, or 0 if it does now. */
  rateDelayMs(now: number, claimant: Claimant): number {
    const rate = this.quota.requestRate;
    if (rate === Infinity) return 0;
    this.tokens = Math.min(rate, this.tokens + ((now - this.refilledAt) * rate) / 1000);
    this.refilledAt = now;
    if (this.tokens >= 1) return 0;
    const missingTokens = 1 - this.tokens - Math.ceil(rate * this.reserveOf(claimant));
    return missingTokens <= 0 ? 0 : Math.ceil((missingTokens * 1000) / rate);
  }

  countRequest(): void {
    this.tokens--;
  }

  /** Whether nothing is in use and the token bucket is full, so that this object can be discarded. */
  isIdle(now: number): boolean {
    const isRefilled = now - this.refilledAt >= 1000;
    return isRefilled && this.connections + this.calls + this.streams + this.bufferBytes + this.waiting === 0;
  }

  refusal(resource: keyof Quota, retryAfterMs?: number): ApiError {
    const { reason, resourceName, advice } = REFUSAL_BY_RESOURCE[resource];
    const limit = this.quota[resource];
    const message = `${LIMIT_MESSAGES[this.scope]} of ${limit} ${resourceName}; nothing was done. ${advice}`;
    return new ApiError(reason, message, {
      details: { scope: this.scope, limit: String(limit) },
      ...(retryAfterMs !== undefined && { retryAfterMs }),
    });
  }

  private reserveOf(claimant: Claimant): number {
    return this.scope === 'node' && claimant.isOperator() ? OPERATOR_RESERVE : 0;
  }
}
