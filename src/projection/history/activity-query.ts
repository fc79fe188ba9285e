/** Sums up the recent transfers and the open holds of one ledger. */
import { type ActivityQuery, type ActivityResult } from '../../partitions/history';
import { type HistoryDatabase } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { timestampSql } from './sql-fragments';

/** Maximum number of recent records that the query reads, so that its cost does not grow with the load. */
const MAX_ACTIVITY_RECORDS = 250_000;

const GROUP_PARAMETER = '$1::text::integer';
const FROM_TIME_SQL = timestampSql('$3');
const FIRST_OFFSET_SQL = `(SELECT log_offset - ${MAX_ACTIVITY_RECORDS} FROM ledger.checkpoint WHERE partition = ${GROUP_PARAMETER})`;

const TIME_SQL = 'coalesce(t.effective_time, t.time)';
const UTC_DAY_SQL = `(${TIME_SQL} AT TIME ZONE 'UTC')::date`;
/** $5 lists the starts of the days from $4 on. The days after its last element, $6, have 24 hours. */
const ZONED_DAY_SQL = `(SELECT $4::text::date) + width_bucket(${TIME_SQL}, (SELECT $5::text::timestamptz[])) - 1
  + greatest(0, date_part('day', ${TIME_SQL} - (SELECT $6::text::timestamptz)))::integer`;

/**
 * The activity query. A cross-partition transfer is counted in its payer's partition. A refusal is counted even if the
 * refused transfer's ledger was not known.
 */
const activitySql = (daySql: string): string => `
SELECT 'day' AS part, to_char(day, 'YYYY-MM-DD') AS day, result, count(*)::text AS count, sum(amount_moved)::text AS amount
  FROM (SELECT ${daySql} AS day, t.result, t.amount_moved
          FROM ledger.transfers t
         WHERE t.partition = ${GROUP_PARAMETER} AND t.log_offset > ${FIRST_OFFSET_SQL} AND coalesce(t.effective_time, t.time) >= ${FROM_TIME_SQL}
           AND coalesce(t.ledger, (SELECT a.ledger FROM ledger.accounts a
                                    WHERE a.handle = coalesce(t.debit_account, t.credit_account))) = $2::text
           AND t.kind <> 'crossing' AND NOT starts_with(t.kind, 'arrival_')
           AND t.result <> 'linked_transfer_failed' AND (t.result <> 'ok' OR t.amount_moved > 0)) recent
 GROUP BY recent.day, result
UNION ALL
SELECT 'holds', NULL, NULL, count(*)::text, coalesce(sum(h.amount), 0)::text
  FROM ledger.holds h JOIN ledger.transfers t ON t.partition = h.partition AND t.log_offset = h.log_offset
 WHERE h.partition = ${GROUP_PARAMETER} AND h.status = 'pending' AND t.kind = 'pending' AND t.ledger = $2::text
UNION ALL
SELECT 'older', NULL, NULL, count(*)::text, '0'
  FROM (SELECT time FROM ledger.transfers WHERE partition = ${GROUP_PARAMETER} AND log_offset <= ${FIRST_OFFSET_SQL}
         ORDER BY log_offset DESC LIMIT 1) skipped
 WHERE time >= ${FROM_TIME_SQL}`;

export async function queryActivity(
  database: HistoryDatabase,
  group: number,
  { ledger, from, days }: ActivityQuery,
): Promise<ActivityResult> {
  const starts = days?.starts.map((start) => new Date(start / 1000).toISOString()) ?? [];
  const dayParameters = days ? [days.first, `{${starts.join()}}`, starts.at(-1)!] : [];
  const sql = activitySql(days ? ZONED_DAY_SQL : UTC_DAY_SQL);
  const rows = await database.scan(sql, [String(group), ledger, String(from), ...dayParameters]);
  const sums = rows.map((row) => ({
    part: row['part'],
    day: row['day'] ?? '',
    result: row['result'] ?? '',
    count: parseSafeInteger(row['count']),
    amount: row['amount'] ?? '0',
  }));
  return {
    days: sums.filter(({ part }) => part === 'day'),
    holds: sums.find(({ part }) => part === 'holds') ?? { count: 0, amount: '0' },
    isComplete: !sums.some(({ part, count }) => part === 'older' && count > 0),
  };
}
