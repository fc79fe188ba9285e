import { Backoff } from '../../platform/backoff';

/** The pauses between the attempts at a step. They need no jitter, because each step has one sender. */
export function stepBackoff(minMs = 20, maxMs = 1_000): Backoff {
  return new Backoff({ next: () => 0 }, minMs, maxMs, 0);
}
