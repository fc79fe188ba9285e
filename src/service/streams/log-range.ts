/** Errors for offsets outside of the log. */
import { ApiError } from '../errors';
import { type RecordPage } from '../../group/node-port';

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
