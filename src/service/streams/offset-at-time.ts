import { NodeError } from '../../errors/node-error';
import { type GroupPort } from '../../group/node-port';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';

/**
 * Returns the offset of the first retained record at or after a time, or the end of the log if there is none. A binary
 * search works because log time never decreases.
 * @param time microseconds since the Unix epoch
 * @param oldest where the search begins; by default, at the first offset that this node retains
 */
export async function offsetAtTime(log: GroupPort, time: number, budget: Budget, oldest?: number): Promise<number> {
  const search = async (): Promise<number> => {
    let high = await log.leaderOffset(remainingWorkMs(budget));
    let low = oldest ?? (await log.readRecords(high, 1, remainingWorkMs(budget))).firstOffset;
    while (low < high) {
      const middle = low + Math.floor((high - low) / 2);
      const {
        records: [record],
        firstOffset,
      } = await log.readRecords(middle, 1, remainingWorkMs(budget));
      if (record && record.timestamp >= time) high = middle;
      else if (record) low = middle + 1;
      else if (middle < firstOffset) low = firstOffset;
      else throw new NodeError('NOT_READY', 'A replica of this partition is catching up; try again.');
    }
    return low;
  };
  return withTimeout(search(), remainingTimeoutMs(budget), 'read');
}
