import type { Clock } from '../../platform/environment';

/**
 * Prevents a leader whose clock runs ahead from pushing the timestamps of the whole log into the future. The guard
 * compares this node's wall clock with the peers' clocks, which arrive with vote, heartbeat and append responses. The
 * guard distrusts the local clock while that clock is more than `limitMicros` ahead of the clocks of a majority of the
 * voters. This node counts as one of the voters.
 */
export class ClockGuard {
  private readonly samples = new Map<string, { wallMicros: number; takenAt: number; freshUntil: number }>();
  private quiescentSince: number | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly limitMicros: number,
    private readonly sampleLifetimeMs: number,
  ) {}

  /**
   * Records a sample of a peer's clock.
   * @param peerMicros the peer's wall clock when it sent the message that has just arrived
   */
  observe(peer: string, peerMicros: number): void {
    if (!Number.isSafeInteger(peerMicros) || peerMicros <= 0) return;
    const takenAt = this.clock.monotonicMs();
    this.samples.set(peer, { wallMicros: peerMicros, takenAt, freshUntil: takenAt + this.sampleLifetimeMs });
  }

  /** Stops the existing samples from expiring, because peers send no new ones while the group is quiescent. */
  quiesce(): void {
    this.quiescentSince ??= this.clock.monotonicMs();
  }

  wake(): void {
    if (this.quiescentSince === undefined) return;
    const quiescentMs = this.clock.monotonicMs() - this.quiescentSince;
    for (const sample of this.samples.values()) sample.freshUntil += quiescentMs;
    this.quiescentSince = undefined;
  }

  /**
   * Whether the local clock is trusted. Peers that have been silent for `sampleLifetimeMs` are ignored. Without any
   * sample, the clock is trusted.
   */
  trusts(self: string, voters: readonly string[]): boolean {
    const wall = this.clock.wallMicros();
    const now = this.clock.monotonicMs();
    let [sampled, behind] = [0, 0];
    for (const voter of voters) {
      if (voter === self) continue;
      const sample = this.samples.get(voter);
      if (!sample || (this.quiescentSince ?? now) > sample.freshUntil) continue;
      sampled += 1;
      // Estimate what the peer's clock shows now. If the clocks were compared only when a sample arrives, a jump of the
      // local clock would go unnoticed until the next sample.
      const peerNow = sample.wallMicros + (now - sample.takenAt) * 1_000;
      if (wall - peerNow > this.limitMicros) behind += 1;
    }
    return sampled === 0 || !isAheadOfMajority(behind, sampled, voters.length);
  }
}

/**
 * If fewer peers than a majority have a sample, for example with two voters, the local clock counts as ahead once all of
 * the sampled peers are behind it.
 * @param behind the number of the sampled peers whose clocks are too far behind
 */
export function isAheadOfMajority(behind: number, sampled: number, voters: number): boolean {
  return behind >= Math.min(Math.floor(voters / 2) + 1, sampled);
}
