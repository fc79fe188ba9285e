/** Sums up the recent transfers and the open holds of one ledger. */
import { type ActivityQuery, type ActivityResult } from '../../partitions/history';
import { type HistoryDatabase } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { localTimeSql, scanWith } from './label-sums-query';
import { type Parameters } from './sql-parameters';

/** Maximum number of recent records that the query reads, so that its cost does not grow with the load. */
const MAX_ACTIVITY_RECORDS = 250_000;

function timeSql({ earlierDays = [] }: ActivityQuery, values: Parameters): string {
  const cases = [...Map.groupBy(earlierDays, (day) => day.postedBefore)].map(([postedBefore, days]) => {
    const timesSql = (field: 'writtenAt' | 'start'): string =>
      `${values.text(`{${days.map((day) => new Date(day[field] / 1000).toISOString()).join()}}`)}::timestamptz[]`;
    return `CASE WHEN t.time < ${values.time(postedBefore)}
                 THEN (SELECT ${timesSql('start')})[array_position((SELECT ${timesSql('writtenAt')}), t.effective_time)] END`;
  });
  return `coalesce(${[...cases, 't.effective_time', 't.time'].join(', ')})`;
}

/**
 * The activity query. A cross-partition transfer is counted in its payer's partition. A refusal is counted even if the
 * refused transfer's ledger was not known.
 */
function activitySql(query: ActivityQuery, group: number, values: Parameters): string {
  const { ledger, from, zone } = query;
  const [ledgerSql, fromSql, countedAt] = [values.text(ledger), values.time(from), timeSql(query, values)];
  const firstOffsetSql = `(SELECT log_offset - ${MAX_ACTIVITY_RECORDS} FROM ledger.checkpoint WHERE partition = ${group})`;
  return `
SELECT 'day' AS part, to_char(day, 'YYYY-MM-DD') AS day, result, count(*)::text AS count, sum(amount_moved)::text AS amount
  FROM (SELECT ${localTimeSql(countedAt, zone, values)}::date AS day, t.result, t.amount_moved
          FROM ledger.transfers t
         WHERE t.partition = ${group} AND t.log_offset > ${firstOffsetSql} AND ${countedAt} >= ${fromSql}
           AND coalesce(t.ledger, (SELECT a.ledger FROM ledger.accounts a
                                    WHERE a.handle = coalesce(t.debit_account, t.credit_account))) = ${ledgerSql}
           AND t.kind <> 'crossing' AND NOT starts_with(t.kind, 'arrival_')
           AND t.result <> 'linked_transfer_failed' AND (t.result <> 'ok' OR t.amount_moved > 0)) recent
 GROUP BY recent.day, result
UNION ALL
SELECT 'holds', NULL, NULL, count(*)::text, coalesce(sum(h.amount), 0)::text
  FROM ledger.holds h JOIN ledger.transfers t ON t.partition = h.partition AND t.log_offset = h.log_offset
 WHERE h.partition = ${group} AND h.status = 'pending' AND t.kind = 'pending' AND t.ledger = ${ledgerSql}
UNION ALL
SELECT 'older', NULL, NULL, count(*)::text, '0'
  FROM (SELECT time FROM ledger.transfers WHERE partition = ${group} AND log_offset <= ${firstOffsetSql}
         ORDER BY log_offset DESC LIMIT 1) skipped
 WHERE time >= ${fromSql}`;
}

export async function queryActivity(
  database: HistoryDatabase,
  group: number,
  query: ActivityQuery,
): Promise<ActivityResult> {
  const rows = await scanWith(database, (values) => activitySql(query, group, values));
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
