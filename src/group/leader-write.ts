import { EntryKind, type NodeId } from '../raft/core';
import { ReplicaError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';
import { type Committed, type SubmitRequest, type WriteTrace } from './node-port';
import { type Deadline } from '../platform/deadline';

/** Commits a chunk on this node. Rejects with a ReplicaError if this node does not lead the group. */
export type LeaderWrite = (request: SubmitRequest, deadline: Deadline) => Promise<Committed>;

/**
 * Resumes the traces of a write that another node has forwarded. Returns undefined if none of the traces is sampled.
 */
export type ResumeTraces = (parents: readonly string[]) => WriteTrace | undefined;

interface LeaderWriteOptions {
  readonly replica: Pick<Replica, 'id' | 'submit'>;
  readonly nameOf: (id: NodeId) => string;
  /** Present only if the node exports traces. */
  readonly tracing?: WriteTracing | undefined;
}

interface WriteTracing {
  readonly group: number;
  readonly now: () => number;
  /** Returns the time at which the newest entry was committed, measured on the same clock as `now`. */
  readonly committedAt: () => number;
}

const NO_OUTCOMES = Buffer.alloc(0);

/** Creates the leader's write function, which proposes a chunk to the replica and waits until the chunk is applied. */
export function leaderWrite({ replica, nameOf, tracing }: LeaderWriteOptions): LeaderWrite {
  return async ({ type, kind, chunk, count, trace }, deadline) => {
    if (kind === 'request' || kind === 'fence')
      throw new ReplicaError('NOT_LEADER', 'This group does not coordinate cross-partition requests.');
    const startedAt = trace && tracing ? tracing.now() : 0;
    const entryKind = kind === 'system' ? EntryKind.system : EntryKind.records;
    const appliedEntry = await replica.submit(entryKind, chunk, count, deadline.remainingMs());
    if (trace && tracing) {
      const committedAt = Math.max(startedAt, tracing.committedAt());
      trace.onApplied(tracing.group, appliedEntry.index, {
        replicated: committedAt - startedAt,
        applied: tracing.now() - committedAt,
      });
    }
    return {
      index: appliedEntry.index,
      term: appliedEntry.term,
      baseOffset: appliedEntry.baseOffset,
      time: appliedEntry.time,
      outcomes: type === 0 ? NO_OUTCOMES : appliedEntry.outcomes,
      leader: nameOf(replica.id),
      ...(appliedEntry.replayed === true && { replayed: true }),
    };
  };
}
