import type { RaftState } from './raft-state';
import { mayQuiesce } from './quiescence';

/**
 * Sends every peer a heartbeat with the commit index and the number of the newest unconfirmed read round. Every
 * heartbeat repeats that number, because any heartbeat may be lost.
 */
export function broadcastHeartbeat(r: RaftState): void {
  r.heartbeatElapsed = 0;
  const asksToQuiesce = mayQuiesce(r);
  for (const [id, peer] of r.progress) {
    if (!asksToQuiesce) peer.quiescent = false;
    r.outbox.messages.push({
      type: 'heartbeat',
      from: r.id,
      to: id,
      term: r.term,
      // Cap the commit index at `match`. After `match`, the peer's entries may differ from the leader's, so the peer
      // must not commit them.
      commit: Math.min(peer.match, r.log.commit),
      context: r.reads.newestRound,
      ...(asksToQuiesce && { rest: asksToQuiesce }),
    });
  }
}
