import { type BatchHeader, NO_HASH } from './batch';
import { LogContinuityError } from './log-errors';
import type { LogBoundary } from './log-store';

type LogPlace = Pick<LogBoundary, 'index' | 'nextOffset' | 'time'>;

/** The boundary before the very first entry of a log. */
export const INITIAL_BOUNDARY: LogBoundary = { index: 0, term: 0, nextOffset: 0, hash: NO_HASH, time: 0 };

/**
 * Returns the log boundary after this batch. The hash is copied, because a view would keep the whole batch in memory.
 */
export function boundaryAfter(header: BatchHeader): LogBoundary {
  return {
    index: header.index,
    term: header.term,
    nextOffset: header.baseOffset + header.count,
    hash: Buffer.from(header.hash),
    time: header.time,
  };
}

/**
 * Checks whether a batch can follow `end`.
 * @returns the reason why the batch cannot follow `end`, as a clause for an error message; undefined if it can follow
 */
export function continuityViolation(end: LogBoundary, header: BatchHeader, group: number): string | undefined {
  if (header.group !== group) return `it belongs to group ${header.group}, the log to group ${group}`;
  if (header.index !== end.index + 1) return `its index should be ${end.index + 1}`;
  if (header.term < end.term) return `its term ${header.term} is below the term ${end.term} before it`;
  if (header.baseOffset !== end.nextOffset) return `its offset is ${header.baseOffset} instead of ${end.nextOffset}`;
  if (header.time <= end.time) return `its time ${header.time} is not after the time ${end.time} before it`;
  if (!header.previousHash.equals(end.hash)) return 'it does not contain the hash of the previous batch';
  return undefined;
}

/**
 * Whether only Raft's own entries, such as those of elections, lie between two boundaries. They have no records, and
 * each advances log time by exactly one microsecond, whereas proposed entries have the time of the leader's clock.
 */
export function hasOnlyRaftEntries(from: LogPlace, to: LogPlace): boolean {
  return to.index > from.index && to.nextOffset === from.nextOffset && to.time - from.time === to.index - from.index;
}

/**
 * Asserts that a batch continues the log.
 * @throws LogContinuityError if the batch cannot follow `end`
 */
export function assertContinues(end: LogBoundary, header: BatchHeader, group: number): void {
  const violation = continuityViolation(end, header, group);
  if (violation) throw new LogContinuityError(`Batch ${header.index} does not continue the log: ${violation}.`);
}

/**
 * Asserts that a log can start at this boundary.
 * @throws LogContinuityError if `at` is not a valid boundary for the start of a log
 */
export function assertBoundary(at: LogBoundary): void {
  for (const [name, value] of [
    ['index', at.index],
    ['term', at.term],
    ['next offset', at.nextOffset],
    ['time', at.time],
  ] as const) {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new LogContinuityError(`The ${name} before a log is a safe integer of at least 0, but ${value} was given.`);
    }
  }
  if (at.hash.length !== NO_HASH.length) {
    throw new LogContinuityError(
      `The hash before a log has ${NO_HASH.length} bytes, but ${at.hash.length} were given.`,
    );
  }
}
