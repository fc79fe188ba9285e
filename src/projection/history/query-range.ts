/** Reads the projection's checkpoint, and converts the time range of a history query to offsets. */
import { type AsOf, type ListCursor, type TimeBasis, type PastTransfersQuery } from '../../ledger/history';
import { parseSafeInteger } from './number-parsing';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { cutSql, timestampSql, offsetBeforeSql } from './sql-fragments';

export const CHECKPOINT_QUERY: HistoryStatement = {
  name: 'history reached',
  sql: `SELECT cluster_id, raft_index::text, log_offset::text FROM ledger.checkpoint WHERE partition = $1::text::integer`,
};

/** Returns the checkpoint, or undefined if this cluster has not projected anything for this partition yet. */
export async function readProjectedPosition(
  database: Pick<HistoryDatabase, 'rows'>,
  group: number,
  clusterId: string,
): Promise<AsOf | undefined> {
  const [row] = await database.rows(CHECKPOINT_QUERY, [String(group)]);
  if (row?.['cluster_id'] !== clusterId) return undefined;
  return { index: parseSafeInteger(row['raft_index']), offset: parseSafeInteger(row['log_offset']) };
}

const START_TIME_SQL = timestampSql('$2');
const END_TIME_SQL = timestampSql('$4');

/**
 * Converts a time range to offsets. Parameters: $1 partition, $2 start time or null, $3 an offset (among the records at
 * the start time, the range begins after this offset), $4 exclusive end time or null.
 */
const RANGE_QUERY: HistoryStatement = {
  name: 'history bearings',
  sql: `
SELECT raft_index::text, log_offset::text,
       (CASE WHEN $2::text IS NULL THEN -1
             ELSE ${cutSql(START_TIME_SQL, '$3::text::bigint', 'partition')}
        END)::text AS undated,
       (CASE WHEN $4::text IS NULL THEN NULL ELSE ${offsetBeforeSql(END_TIME_SQL, 'partition')} END)::text AS until,
       (SELECT s.last_offset FROM ledger.shifted_records s ORDER BY s.partition, s.last_offset LIMIT 1)::text AS first_shifted
  FROM ledger.checkpoint WHERE partition = $1::text::integer`,
};

export interface QueryRange {
  readonly visible: AsOf;
  /** True if shifted records have to be sorted into the list by their times. The offsets below then do not apply. */
  readonly sortsShifted: boolean;
  /** The last offset before the range, in posting order. */
  readonly start: number;
  /**
   * The position at which this page starts, for transfers without an explicit effective time. The page starts after
   * this offset, or before this offset if the list is newest first.
   */
  readonly undatedCursor: number;
  /** The last offset of the range for transfers without an explicit effective time; undefined if the range is open. */
  readonly until: number | undefined;
}

export async function resolveQueryRange(
  database: HistoryDatabase,
  group: number,
  query: PastTransfersQuery,
): Promise<QueryRange | undefined> {
  const { after, by, fromOffset = 0, fromTime, newestFirst = false, toOffset, toTime } = query;
  const position = by === 'effective' && !newestFirst ? after?.place : undefined;
  const time = position?.time ?? fromTime;
  const [row] = await database.rows(RANGE_QUERY, [
    String(group),
    time === undefined ? null : String(time),
    String(position?.offset ?? -1),
    toTime === undefined ? null : String(toTime),
  ]);
  if (!row) return undefined;
  const visible = after?.asOf ?? {
    index: parseSafeInteger(row['raft_index']),
    offset: parseSafeInteger(row['log_offset']),
  };
  const undatedOffsetByTime = parseSafeInteger(row['undated']);
  const start = Math.max(undatedOffsetByTime, fromOffset - 1);
  const ends = [
    toOffset === undefined ? [] : toOffset - 1,
    row['until'] === null ? [] : parseSafeInteger(row['until']),
  ].flat();
  const hasShifted = row['first_shifted'] !== null && parseSafeInteger(row['first_shifted']) <= visible.offset;
  const sortsShifted = hasShifted && !needsLogOrder(query);
  const range = { visible, sortsShifted, start, until: ends.length === 0 ? undefined : Math.min(...ends) };
  if (newestFirst && !sortsShifted) {
    const last = after ? await lastOffsetBefore(database, group, after.place, by) : Infinity;
    return { ...range, undatedCursor: Math.min(last, range.until ?? Infinity, visible.offset) + 1 };
  }
  return { ...range, undatedCursor: by === 'posting' && after ? Math.max(start, after.place.offset) : start };
}

/** Whether the list is limited by offsets, or continues from a position that has no time. */
function needsLogOrder({ after, by, fromOffset, toOffset }: PastTransfersQuery): boolean {
  return by === 'posting' && (fromOffset !== undefined || toOffset !== undefined || after?.place.time === 0);
}

/** Returns the last offset before a list position, among the transfers without an explicit effective time. */
async function lastOffsetBefore(
  database: HistoryDatabase,
  group: number,
  { time, offset }: ListCursor,
  by: TimeBasis,
): Promise<number> {
  if (by === 'posting') return offset - 1;
  const [row] = await database.rows(RANGE_QUERY, [String(group), String(time), String(offset - 1), null]);
  if (!row) throw new Error('The projected rows of this partition disappeared between two pages.');
  return parseSafeInteger(row['undated']);
}
