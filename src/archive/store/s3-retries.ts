import { type S3ClientConfig } from '@aws-sdk/client-s3';
import { exponentialDelay } from '../../platform/exponential-delay';

type RetryStrategy = Extract<S3ClientConfig['retryStrategy'], { recordSuccess: unknown }>;

/** S3 answers SlowDown while it scales up. These attempts take about 40 seconds, which is most of a request's timeout. */
const MAX_ATTEMPTS = 30;
/** Other failures, such as a refused connection, are reported much sooner. */
const MAX_FAILURES = 3;
const MIN_DELAY_MS = 100;
/** The SDK cannot cancel a delay, so a long one would keep a stopping process alive. */
const MAX_DELAY_MS = 2_000;

class Retry {
  constructor(
    private readonly count: number,
    private readonly delayMs: number,
    readonly failures: number,
  ) {}

  getRetryCount(): number {
    return this.count;
  }

  getRetryDelay(): number {
    return this.delayMs;
  }
}

/**
 * The SDK's `retryStrategy`. Its own strategies allow a client only 100 retries between successes, whatever
 * `maxAttempts` says, and the concurrent requests of a restore or of many streams use those up within seconds.
 */
export const S3_RETRY_STRATEGY: RetryStrategy = {
  acquireInitialRetryToken: async () => new Retry(0, 0, 0),
  async refreshRetryTokenForRetry(token, { errorType, error }) {
    const retries = token.getRetryCount();
    const isBusy = errorType === 'THROTTLING' || error?.$metadata?.httpStatusCode === 503;
    const failures = (token as Retry).failures + (isBusy ? 0 : 1);
    const isRetryable = isBusy || errorType === 'TRANSIENT';
    // The SDK replaces this error with that of the request.
    if (!isRetryable || retries + 1 >= MAX_ATTEMPTS || failures >= MAX_FAILURES) throw new Error('No further attempt.');
    const delayMs = (exponentialDelay(MIN_DELAY_MS, MAX_DELAY_MS, retries) * (1 + Math.random())) / 2;
    return new Retry(retries + 1, delayMs, failures);
  },
  recordSuccess: () => undefined,
};
