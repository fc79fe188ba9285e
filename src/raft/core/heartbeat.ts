import type { RaftState } from './raft-state';
import { mayQuiesce } from './quiescence';

/**
 * Sends every peer the commit index and the newest read round that awaits confirmation. The round is repeated in every
 * heartbeat, because any heartbeat may be lost.
 */
export function broadcastHeartbeat(r: RaftState): void {
  r.heartbeatElapsed = 0;
  const rest = mayQuiesce(r);
  for (const [id, peer] of r.progress) {
    if (!rest) peer.quiescent = false;
    r.outbox.messages.push({
      type: 'heartbeat',
      from: r.id,
      to: id,
      term: r.term,
      // Cap the commit index at `match`. Beyond it the peer's log may differ, so the peer must not commit those
      // entries.
      commit: Math.min(peer.match, r.log.commit),
      context: r.reads.newestRound,
      ...(rest && { rest }),
    });
  }
}
