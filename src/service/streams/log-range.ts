/** Errors for offsets outside of the log. */
import { ApiError } from '../errors';
import { type GroupPort, type RecordPage } from '../../group/node-port';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';

/**
 * Checks the start of a reader that will wait at once. Beyond the end of the log, it would miss the records up to its
 * offset. Only a leader knows the end, so a node that is cut off refuses the reader, instead of seeming to serve it.
 */
export async function requireStartInLog(log: GroupPort, from: number, budget: Budget): Promise<void> {
  if (from <= log.position().offset) return;
  const nextOffset = await withTimeout(log.leaderOffset(remainingWorkMs(budget)), remainingTimeoutMs(budget), 'read');
  if (from <= nextOffset) return;
  const { firstOffset } = await log.readRecords(from, 1, remainingWorkMs(budget));
  throw offsetOutOfRange(from, { firstOffset, nextOffset });
}

/** Returns an OUT_OF_RANGE error, with the log's first and next offsets in its details. */
export function offsetOutOfRange(offset: number, page: Pick<RecordPage, 'firstOffset' | 'nextOffset'>): ApiError {
  const details = { first_offset: String(page.firstOffset), next_offset: String(page.nextOffset) };
  if (offset < page.firstOffset) {
    const message = `Offset ${offset} is no longer retained; the log now begins at offset ${page.firstOffset}.`;
    return new ApiError('OFFSET_NOT_RETAINED', message, { details });
  }
  const message = `Offset ${offset} is beyond the end of the log; the next record will have offset ${page.nextOffset}.`;
  return new ApiError('OFFSET_BEYOND_END', message, { details });
}
