import type { NodeId } from '../../raft/core';
import { isAheadOfMajority } from '../../raft/replica/clock-guard';
import { DEFAULT_REPLICA_LIMITS } from '../../raft/replica/replica-options';

const LIMIT_MICROS = DEFAULT_REPLICA_LIMITS.clockLeadMicros;
/** An answer that took longer says too little about the time at which the peer read its clock. */
const MAX_ROUND_TRIP_MS = 1_000;
/** One answer is not enough, because the clocks of all nodes may be set at about the same time. */
const PATIENCE_ANSWERS = 2;

/** Compares this node's wall clock with the clocks in the answers of its peers. */
export class PeerClocks {
  /** In how many answers in a row each peer's clock was behind. */
  private readonly lateAnswers = new Map<NodeId, number>();

  /** @param leadMicros how far this node's clock was ahead of the clock in the answer, when the answer arrived */
  observe(peer: NodeId, leadMicros: number, roundTripMs: number): void {
    if (roundTripMs > MAX_ROUND_TRIP_MS) return;
    const count = this.lateAnswers.get(peer) ?? 0;
    // A clock near the limit must not make a group move back and forth.
    const limit = count >= PATIENCE_ANSWERS ? 0.75 * LIMIT_MICROS : LIMIT_MICROS;
    this.lateAnswers.set(peer, leadMicros > limit ? count + 1 : 0);
  }

  keepOnly(peers: readonly NodeId[]): void {
    for (const peer of this.lateAnswers.keys()) if (!peers.includes(peer)) this.lateAnswers.delete(peer);
  }

  /** Whether this node would refuse writes as the leader of these voters. Undefined if none of their clocks is known. */
  isAheadOf(voters: readonly NodeId[]): boolean | undefined {
    const counts = voters.flatMap((voter) => this.lateAnswers.get(voter) ?? []);
    const behind = counts.filter((count) => count >= PATIENCE_ANSWERS).length;
    return counts.length === 0 ? undefined : isAheadOfMajority(behind, counts.length, voters.length);
  }
}
