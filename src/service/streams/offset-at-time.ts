/** Finds where a reader begins that gives a time instead of an offset. */
import { NodeError } from '../../errors/node-error';
import { type GroupPort } from '../../group/node-port';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { ApiError } from '../errors';
import { readCommitted } from '../events/nearby-records';

/**
 * Returns the offset of the first record at or after a time, or the end of the log if there is none. Rejects with
 * OFFSET_NOT_RETAINED if retention may have deleted such a record.
 * @param time microseconds since the Unix epoch
 */
export function offsetAtTime(log: GroupPort, time: number, budget: Budget): Promise<number> {
  return withTimeout(search(log, time, budget), remainingTimeoutMs(budget), 'read');
}

/** A binary search works because log time never decreases. */
async function search(log: GroupPort, time: number, budget: Budget): Promise<number> {
  let high = await log.leaderOffset(remainingWorkMs(budget));
  let low = await oldestOffset(log, budget);
  // A retained record before the time proves that all deleted ones are before it too.
  let isComplete = low === 0;
  let foundAt = Infinity;
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    const { records, firstOffset } = await log.readRecords(middle, 1, remainingWorkMs(budget));
    const [record] = records;
    if (record && record.timestamp >= time) [high, foundAt] = [middle, record.timestamp];
    else if (record) [low, isComplete] = [middle + 1, true];
    else if (middle < firstOffset) [low, isComplete] = [firstOffset, false];
    else throw new NodeError('NOT_READY', 'A replica of this partition is catching up; try again.');
  }
  const deletedUntil = Math.min(foundAt, log.droppedUntil?.() ?? Infinity);
  if (isComplete || time > deletedUntil) return low;
  throw timeNotRetained(low, deletedUntil);
}

function timeNotRetained(firstOffset: number, deletedUntil: number): ApiError {
  const later = Number.isFinite(deletedUntil)
    ? `Give a time from ${new Date(Math.floor(deletedUntil / 1000) + 1).toISOString()} on, or start`
    : 'Start';
  const message = `Retention has deleted records that may follow this time. ${later} at the oldest record that remains.`;
  return new ApiError('OFFSET_NOT_RETAINED', message, { details: { first_offset: String(firstOffset) } });
}

/** A peer may have older records than this node, and the answer must not depend on the node that is asked. */
export async function oldestOffset(log: GroupPort, budget: Budget): Promise<number> {
  const { records, firstOffset } = await log.readRecords(0, 1, remainingWorkMs(budget));
  let [low, high] = [0, records.length > 0 ? 0 : firstOffset];
  for (let probe = high - 1; low < high; probe = Math.floor((low + high) / 2)) {
    if (await isRetained(log, probe, budget)) high = probe;
    else low = probe + 1;
  }
  return low;
}

export async function isRetained(log: GroupPort, offset: number, budget: Budget): Promise<boolean> {
  return (await readCommitted(log, offset, 1, budget)).records.length > 0;
}
