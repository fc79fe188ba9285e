import type { Clock } from '../../platform/environment';

interface Sample {
  readonly wallMicros: number;
  readonly takenAt: number;
  freshUntil: number;
  /** Since this time, every message of the peer has shown a much earlier clock than this sample predicts. */
  doubtedSince?: number;
}

/**
 * Prevents a leader whose clock runs ahead from pushing the timestamps of the whole log into the future. The guard
 * compares this node's wall clock with the peers' clocks, which arrive with vote, heartbeat and append responses. The
 * guard distrusts the local clock while that clock is more than `limitMicros` ahead of the clocks of a majority of the
 * voters. This node counts as one of the voters.
 */
export class ClockGuard {
  private readonly samples = new Map<string, Sample>();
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
    const freshUntil = takenAt + this.sampleLifetimeMs;
    const known = this.samples.get(peer);
    // A message that has waited on a busy node looks like a clock that was set back, but only the latter lasts.
    if (known && clockAt(known, takenAt) - peerMicros > this.limitMicros / 2) {
      known.doubtedSince ??= takenAt;
      known.freshUntil = freshUntil;
      if (takenAt - known.doubtedSince < this.sampleLifetimeMs) return;
    }
    this.samples.set(peer, { wallMicros: peerMicros, takenAt, freshUntil });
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
      if (wall - clockAt(sample, now) > this.limitMicros) behind += 1;
    }
    return sampled === 0 || !isAheadOfMajority(behind, sampled, voters.length);
  }
}

function clockAt({ wallMicros, takenAt }: Sample, now: number): number {
  return wallMicros + (now - takenAt) * 1_000;
}

/**
 * If fewer peers than a majority have a sample, for example with two voters, the local clock counts as ahead once all of
 * the sampled peers are behind it.
 * @param behind the number of the sampled peers whose clocks are too far behind
 */
export function isAheadOfMajority(behind: number, sampled: number, voters: number): boolean {
  return behind >= Math.min(Math.floor(voters / 2) + 1, sampled);
}
