/** The two ends of a sums query's range, as SQL expressions. */
import { type SumsQuery } from '../../partitions/history';
import { offsetBeforeSql } from './sql-fragments';
import { type Parameters } from './sql-parameters';

export interface RangeEnd {
  /**
   * The last offset before this end of the range. In a query by effective time, this offset applies only to transfers
   * without an explicit effective time.
   */
  readonly offset: string;
  /** The exclusive limit for explicit effective times; undefined for a query by posting time. */
  readonly effective: string | undefined;
  /** A relation with the corrections for shifted records; undefined if the range ends at an offset. */
  readonly corrections?: string;
}

/** The two ends of a range. An end is undefined if the range is open on that side. */
export interface RangeEnds {
  readonly start: RangeEnd | undefined;
  readonly end: RangeEnd | undefined;
}

export function rangeEnds({ from, to, lastOffset, by }: SumsQuery, partition: number, values: Parameters): RangeEnds {
  const at = (micros: number | undefined): RangeEnd | undefined => {
    if (micros === undefined) return undefined;
    const momentSql = values.time(micros);
    const offset = `(SELECT ${offsetBeforeSql(momentSql, String(partition))})`;
    const corrections = `ledger.corrections_before(${momentSql}, ${offset}, ${by === 'effective'})`;
    return { offset, corrections, effective: by === 'effective' ? momentSql : undefined };
  };
  const end = lastOffset === undefined ? at(to) : { offset: values.integer(lastOffset), effective: undefined };
  return { start: at(from), end };
}
