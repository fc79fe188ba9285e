/** Reads the projection's checkpoint, and converts the time range of a history query to offsets. */
import { type AsOf, type PastTransfersQuery } from '../../partitions/history';
import { type TextRow } from '../database';
import { parseSafeInteger } from './number-parsing';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { cutSql, timestampSql, offsetBeforeSql } from './sql-fragments';
import { type StoredMember } from './balance-query';
import { RETIRED_BEFORE_SQL } from '../retirement/horizon';

/** It fails if a part of the history is missing. */
export const CHECKPOINT_QUERY: HistoryStatement = {
  name: 'history reached',
  sql: `SELECT cluster_id, raft_index::text, log_offset::text, ${RETIRED_BEFORE_SQL} AS retired_before FROM ledger.checkpoint
         WHERE partition = $1::text::integer AND ledger.has_all_parts()`,
};

/** Returns the checkpoint, or undefined if this cluster has not projected anything for this partition yet. */
export async function readProjectedPosition(
  database: Pick<HistoryDatabase, 'rows'>,
  group: number,
  clusterId: string,
): Promise<AsOf | undefined> {
  const [row] = await database.rows(CHECKPOINT_QUERY, [String(group)]);
  return positionIn(row, clusterId);
}

export function positionIn(row: TextRow | undefined, clusterId: string): AsOf | undefined {
  if (row?.['cluster_id'] !== clusterId) return undefined;
  return { index: parseSafeInteger(row['raft_index']), offset: parseSafeInteger(row['log_offset']) };
}

const FIRST_SHIFTED_SQL = `(SELECT s.last_offset FROM ledger.shifted_records s ORDER BY s.partition, s.last_offset LIMIT 1)::text AS first_shifted`;

/** The columns of the checkpoint `c` from which {@link stateIn} reads. */
export const STATE_COLUMNS_SQL = `c.cluster_id, c.raft_index::text, c.log_offset::text, ${FIRST_SHIFTED_SQL}`;

const START_TIME_SQL = timestampSql('$2');
const END_TIME_SQL = timestampSql('$4');

/**
 * Converts a time range to offsets. Parameters: $1 partition, $2 start time or null, $3 an offset (among the records at
 * the start time, the range begins after this offset), $4 exclusive end time or null.
 */
const RANGE_QUERY: HistoryStatement = {
  name: 'history bearings',
  readsCheckpoint: true,
  sql: `
SELECT cluster_id, raft_index::text, log_offset::text,
       (CASE WHEN $2::text IS NULL THEN -1
             ELSE ${cutSql(START_TIME_SQL, '$3::text::bigint', 'partition')}
        END)::text AS undated,
       (CASE WHEN $4::text IS NULL THEN NULL ELSE ${offsetBeforeSql(END_TIME_SQL, 'partition')} END)::text AS until,
       ${FIRST_SHIFTED_SQL}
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
  /** The accounts of the query's tree, once they have been read. */
  readonly members?: readonly StoredMember[];
}

/** What a list has to know about the projection before it can read rows. */
export interface ProjectedState {
  readonly position: AsOf;
  /** The end of the first run of shifted records, or Infinity. */
  readonly firstShifted: number;
}

/** The offsets that a list's times stand for. */
interface TimeOffsets {
  readonly start?: number;
  readonly until?: number | undefined;
  /** The last offset before the previous page of a newest-first list by effective time. */
  readonly beforeCursor?: number;
}

export function stateIn(row: TextRow): ProjectedState {
  return {
    position: { index: parseSafeInteger(row['raft_index']), offset: parseSafeInteger(row['log_offset']) },
    firstShifted: row['first_shifted'] === null ? Infinity : parseSafeInteger(row['first_shifted']),
  };
}

/** Whether the list has times, which only the database can convert to offsets. */
export function hasTimeBounds({ after, by, fromTime, toTime, merged }: PastTransfersQuery): boolean {
  return (
    (fromTime ?? toTime ?? (after ? undefined : merged?.cut)) !== undefined ||
    (by === 'effective' && after !== undefined)
  );
}

export async function resolveQueryRange(
  database: HistoryDatabase,
  group: number,
  query: PastTransfersQuery,
): Promise<QueryRange | undefined> {
  const { after, by, fromTime, newestFirst = false, toTime } = query;
  const place = by === 'effective' ? after?.place : undefined;
  const position = newestFirst ? undefined : place;
  const read = async (...values: (number | undefined)[]): Promise<TextRow | undefined> =>
    (
      await database.rows(
        RANGE_QUERY,
        [group, ...values].map((value) => (value === undefined ? null : String(value))),
      )
    )[0];
  const [row, cursorRow] = await Promise.all([
    read(position?.time ?? fromTime, position?.offset ?? -1, toTime),
    place && newestFirst ? read(place.time, place.offset - 1, undefined) : undefined,
  ]);
  if (!row || (place && newestFirst && !cursorRow)) return undefined;
  return rangeIn(stateIn(row), query, {
    start: parseSafeInteger(row['undated']),
    until: row['until'] === null ? undefined : parseSafeInteger(row['until']),
    ...(cursorRow && { beforeCursor: parseSafeInteger(cursorRow['undated']) }),
  });
}

export function rangeIn(state: ProjectedState, query: PastTransfersQuery, times: TimeOffsets = {}): QueryRange {
  const { after, by, fromOffset = 0, newestFirst = false, toOffset = Infinity } = query;
  const visible = after?.asOf ?? query.asOf ?? state.position;
  const start = Math.max(times.start ?? -1, fromOffset - 1);
  const end = Math.min(toOffset - 1, times.until ?? Infinity);
  const sortsShifted = state.firstShifted <= visible.offset && !needsLogOrder(query);
  const until = end === Infinity ? undefined : end;
  if (newestFirst && !sortsShifted) {
    const last = after ? (times.beforeCursor ?? after.place.offset - 1) : Infinity;
    return { visible, sortsShifted, start, until, undatedCursor: Math.min(last, end, visible.offset) + 1 };
  }
  return {
    visible,
    sortsShifted,
    start,
    until,
    undatedCursor: by === 'posting' && after ? Math.max(start, after.place.offset) : start,
  };
}

/** Whether the list is limited by offsets, or continues from a position that has no time. */
function needsLogOrder({ after, by, fromOffset, toOffset }: PastTransfersQuery): boolean {
  return by === 'posting' && (fromOffset !== undefined || toOffset !== undefined || after?.place.time === 0);
}
