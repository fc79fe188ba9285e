import { invariant } from '../errors';
import type { RaftState } from '../raft-state';
import type { Configuration, Entry } from '../types';

/**
 * Appends a new entry in this leader's term. If the entry holds a configuration, that configuration takes effect at
 * once (4.1).
 */
export function appendAsLeader(
  r: RaftState,
  kind: number,
  payload: readonly Buffer[],
  count: number,
  configuration?: Configuration,
): Entry {
  invariant(r.isLeader, () => `A ${r.role} cannot create an entry of term ${r.term}; only the leader may.`);
  const index = r.log.lastIndex + 1;
  const sealedEntry = r.options.seal(kind, index, r.term, r.log.commit, payload, count);
  invariant(
    sealedEntry.index === index && sealedEntry.term === r.term && sealedEntry.kind === kind,
    () =>
      `Entry ${index} of term ${r.term} and kind ${kind} was expected, ` +
      `but seal() returned entry ${sealedEntry.index} of term ${sealedEntry.term} and kind ${sealedEntry.kind}.`,
  );
  const entry: Entry = configuration === undefined ? sealedEntry : { ...sealedEntry, config: configuration };
  r.log.append(entry);
  // A configuration entry does not count towards the limit on uncommitted bytes, because a membership change may be
  // needed to restore a majority.
  r.uncommitted.add(configuration === undefined ? bytesOf(payload) : 0);
  if (configuration !== undefined) {
    r.membership.append(index, configuration);
    r.updateProgress();
  }
  return entry;
}

export function bytesOf(payload: readonly Buffer[]): number {
  let bytes = 0;
  for (const part of payload) bytes += part.length;
  return bytes;
}
