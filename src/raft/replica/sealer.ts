import { sealBatch } from '../../log/batch';
import { type LogStore, type LogBoundary } from '../../log/log-store';
import { EntryKind } from '../core';
import type { Clock } from '../../platform/environment';
import type { LogTime } from './log-time';

type Tail = Omit<LogBoundary, 'term'>;

const HASH_AT = 128;
const HASH_BYTES = 32;

/**
 * Whether an entry of this kind advances log time. No-ops and configuration entries do not, for two reasons. No record
 * needs their timestamp, and a new leader writes its no-op before it has compared its clock with the peers' clocks.
 */
function advancesLogTime(kind: number): boolean {
  return kind !== EntryKind.noop && kind !== EntryKind.configuration;
}

/**
 * Writes the header of a leader's new batch. The header holds the hash of the previous batch, offsets that continue
 * without a gap, and a timestamp. Timestamps strictly increase over the whole log, even if the clocks of successive
 * leaders disagree (see LogTime).
 */
export class Sealer {
  private tail: Tail | undefined;

  constructor(
    private readonly log: LogStore,
    private readonly group: number,
    private readonly clock: Pick<Clock, 'wallMicros'>,
    private readonly logTime: LogTime,
  ) {}

  seal(
    kind: number,
    index: number,
    term: number,
    commitIndex: number,
    payload: readonly Buffer[],
    count: number,
  ): Buffer {
    const tail = this.tailBefore(index);
    const time = this.timeAfter(tail.time, kind);
    const batch = sealBatch(
      {
        kind,
        index,
        term,
        baseOffset: tail.nextOffset,
        count,
        time,
        commitIndex,
        group: this.group,
        previousHash: tail.hash,
      },
      payload,
    );
    this.tail = {
      index,
      hash: batch.subarray(HASH_AT, HASH_AT + HASH_BYTES),
      nextOffset: tail.nextOffset + count,
      time,
    };
    return batch;
  }

  private timeAfter(previous: number, kind: number): number {
    this.logTime.setLastEntryTime(previous);
    // The first entry of a log always uses the clock, because there is no earlier timestamp to continue from.
    const now = advancesLogTime(kind) || previous === 0 ? this.logTime.at(this.clock.wallMicros()) : 0;
    const time = Math.max(now, previous + 1);
    this.logTime.setLastEntryTime(time);
    return time;
  }

  /**
   * Describes the batch that comes before `index`. That is the last sealed batch if it has not been appended yet, and
   * otherwise the last batch in the log.
   */
  private tailBefore(index: number): Tail {
    if (this.log.lastIndex === index - 1) {
      return {
        index: index - 1,
        hash: this.log.lastHash,
        nextOffset: this.log.nextOffset,
        time: this.log.lastTime,
      };
    }
    if (this.tail?.index === index - 1) return this.tail;
    throw new Error(
      `Cannot seal batch ${index}: the log ends at ${this.log.lastIndex}` +
        ` and the last sealed batch is ${this.tail?.index ?? 'none'}, so the chain would have a gap.`,
    );
  }
}
