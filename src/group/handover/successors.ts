import type { CoreStatus, NodeId } from '../../raft/core';
import { Severity } from './fitness';

export interface Successor {
  readonly id: NodeId;
  readonly severity: number;
}

/** Writes pause until the successor has the whole log, so a voter that lacks more entries is a poor choice. */
const MAX_MISSING_ENTRIES = 64;

/** The other voters that have responded to the leader recently. */
export function activeVoters({ id: self, configuration, peers }: CoreStatus): CoreStatus['peers'] {
  return peers.filter(({ id, recentActive }) => id !== self && recentActive && configuration.voters.includes(id));
}

/**
 * Returns the voters that could take over, beginning with the best one.
 * @param severityOf see `Severity`
 * @param preferred decides between voters that are equally fit
 */
export function rankSuccessors(
  status: CoreStatus,
  severityOf: (voter: NodeId) => number,
  preferred: readonly NodeId[] = [],
): Successor[] {
  const ranked = activeVoters(status).map(({ id, match }) => {
    const catchUp = status.commit - match > MAX_MISSING_ENTRIES ? Severity.MUST_CATCH_UP : Severity.FIT;
    const place = preferred.includes(id) ? preferred.indexOf(id) : preferred.length;
    return { id, match, place, severity: Math.max(severityOf(id), catchUp) };
  });
  // Poorly connected voters may not reach each other, so all groups must go to the same one.
  const breakTie = (a: (typeof ranked)[number], b: typeof a): number =>
    a.severity === Severity.OTHERS_ARE_BETTER ? (a.id < b.id ? -1 : 1) : b.match - a.match;
  return ranked.sort((a, b) => a.severity - b.severity || a.place - b.place || breakTie(a, b));
}
