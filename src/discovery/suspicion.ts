import { type MemberState } from './member';

interface Suspicion {
  readonly incarnation: number;
  deadline: number;
}

/**
 * Decides when a suspected member has failed. The `swim` package's own timer restarts with every missed probe. In a
 * small cluster, a dead member is probed more than once per timeout, so that timer never expires. The timer in this
 * class starts only once per incarnation, even if another member reported the suspicion.
 */
export class Suspicions {
  private readonly suspects = new Map<string, Suspicion>();

  constructor(private readonly timeoutMs: number) {}

  /**
   * Starts or cancels the member's timer.
   * @param now milliseconds on the monotonic clock, as in the other methods
   */
  observe(host: string, state: MemberState, incarnation: number, now: number): void {
    if (state !== 'suspect') {
      this.suspects.delete(host);
      return;
    }
    if (this.suspects.get(host)?.incarnation === incarnation) return;
    this.suspects.set(host, { incarnation, deadline: now + this.timeoutMs });
  }

  forget(host: string): void {
    this.suspects.delete(host);
  }

  /**
   * Extends all deadlines after this process was stalled, because this process may not have read the suspects'
   * refutations yet.
   */
  postpone(byMs: number): void {
    for (const suspicion of this.suspects.values()) suspicion.deadline += byMs;
  }

  /** Removes and returns the suspects whose deadline has passed. */
  takeExpired(now: number): { host: string; incarnation: number }[] {
    const expiredSuspects: { host: string; incarnation: number }[] = [];
    for (const [host, { incarnation, deadline }] of this.suspects) {
      if (now < deadline) continue;
      this.suspects.delete(host);
      expiredSuspects.push({ host, incarnation });
    }
    return expiredSuspects;
  }
}
