import { BatchKind, payloadOf, readHeader } from '../../src/log/batch';
import type { CoreStatus } from '../../src/raft/core';
import type { GroupMember } from './group-member';
import { violated } from './violation';

/** These batches are exempt from the limit, because they may be needed to restore a majority. */
const CORE_BATCH_KINDS: ReadonlySet<number> = new Set([BatchKind.NoOp, BatchKind.Configuration]);
const ALL_BYTES = Number.MAX_SAFE_INTEGER;

/**
 * Checks that a leader's uncommitted entries are bounded, so that the log of an isolated leader does not grow
 * indefinitely. A single batch may exceed the limit if nothing else is uncommitted, because it could otherwise never be
 * written.
 */
export function expectBoundedTail({ name, running }: GroupMember, status: CoreStatus, maxBytes: number): void {
  if (status.role !== 'leader' || status.uncommittedBytes <= maxBytes) return;
  const tail = running!.storage.log.cached(status.commit + 1, ALL_BYTES) ?? [];
  // The limit counts payload bytes, so an empty batch may precede the single large one.
  const taken = tail
    .filter((batch) => payloadOf(batch).length > 0)
    .map((batch) => readHeader(batch))
    .filter(({ term, kind }) => term === status.term && !CORE_BATCH_KINDS.has(kind));
  if (taken.length <= 1) return;
  violated(
    'a bounded tail',
    `${name} has taken ${status.uncommittedBytes} bytes without a majority, ${maxBytes} at most`,
  );
}
