import { Outbox } from './outbox';
import type { RaftState } from './raft-state';
import type { Ready } from './ready';
import type { HardState, NodeId, Role } from './types';

/**
 * The state that earlier Readys have already reported to the replica. It is remembered so that each Ready contains only
 * changes.
 */
export interface ReportedState {
  hardState: HardState;
  role: Role;
  leader: NodeId;
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

export function takeReady(r: RaftState, reported: ReportedState): Ready | undefined {
  const hardStateChanged = r.term !== reported.hardState.term || r.vote !== reported.hardState.vote;
  const softStateChanged = r.role !== reported.role || r.leader !== reported.leader;
  const committed = committedRange(r);
  const needsStorage = hardStateChanged || r.log.hasPending || r.outbox.lossBound !== undefined;
  if (!needsStorage && !softStateChanged && committed === undefined && r.outbox.isEmpty) return undefined;

  const { outbox } = r;
  r.outbox = new Outbox();
  const index = r.log.lastIndex;
  const entryTerm = r.log.lastTerm;
  const { truncateFrom, entries } = r.log.takeChanges();
  const ready: Writable<Ready> = {
    entries,
    messages: outbox.messages,
    messagesAfterSync: outbox.messagesAfterSync,
    readStates: outbox.readStates,
    readRefusals: outbox.readRefusals,
    snapshotsToSend: outbox.snapshotsToSend,
    reads: outbox.reads,
  };
  if (softStateChanged) {
    reported.role = r.role;
    reported.leader = r.leader;
    ready.softState = { role: r.role, leader: r.leader };
  }
  if (hardStateChanged) ready.hardState = reported.hardState = { term: r.term, vote: r.vote };
  if (truncateFrom !== undefined) ready.truncateFrom = truncateFrom;
  if (needsStorage) {
    ready.ack = {
      term: r.term,
      index,
      entryTerm,
      ...(ready.hardState === undefined ? {} : { hardState: ready.hardState }),
    };
  }
  if (committed !== undefined) {
    r.log.handedOver = committed.to;
    ready.committed = committed;
  }
  if (outbox.installSnapshot !== undefined) ready.installSnapshot = outbox.installSnapshot;
  if (outbox.lossBound !== undefined) ready.lossBound = outbox.lossBound;
  if (outbox.lossRecovered) ready.lossRecovered = true;
  return ready;
}

/**
 * Returns the range of entries to apply next. These entries are committed, are durable on this node, and were not part
 * of an earlier Ready.
 */
function committedRange(r: RaftState): { from: number; to: number } | undefined {
  if (r.installing !== undefined) return undefined;
  const to = Math.min(r.log.commit, r.log.durable);
  return to > r.log.handedOver ? { from: r.log.handedOver + 1, to } : undefined;
}
