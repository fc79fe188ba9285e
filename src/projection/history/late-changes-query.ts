/** Finds how the posted balances of many accounts have changed since a time of each, in one statement. */
import { type LateChangesQuery, type LateChangesResult } from '../../partitions/history';
import { type Horizon } from '../retirement/horizon';
import { accountScanSql } from './account-scans';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { hasTransfersFrom } from './retired-ranges';
import { microsSql, offsetBeforeSql, timestampOfSql } from './sql-fragments';

/** An account is left out if one of its four scans finds this many rows. */
export const MAX_LATE_ROWS = 100;

/** The last offset before the undated rows from `w.since` on. A shifted record can be later than its batch. */
const START_SQL = `least(${offsetBeforeSql('w.since', '$1::text::integer')},
  (SELECT min(s.first_offset) - 1 FROM ledger.shifted_across(w.since) s))`;

/** The scan by offset also finds dated rows, which count only in the scan by effective time. */
function scanSql(side: 'debit' | 'credit', hasEffectiveTime: boolean): string {
  const columns = `'${side} ${hasEffectiveTime}' AS scan, coalesce(t.effective_time, t.time) AS time,
    CASE WHEN t.kind <> 'crossing' AND t.result = 'ok' AND t.effective_time IS ${hasEffectiveTime ? 'NOT ' : ''}NULL
         THEN ${side === 'debit' ? '-' : ''}t.amount_moved END AS change`;
  const range = hasEffectiveTime ? 't.effective_time >= w.since' : 't.log_offset > w.start';
  const scan = { columns, account: 'w.account', side, range, hasEffectiveTime };
  return accountScanSql({ ...scan, newestFirst: false, limit: `${MAX_LATE_ROWS}` });
}

const SCANS_SQL = (['debit', 'credit'] as const).flatMap((side) => [scanSql(side, false), scanSql(side, true)]);

/** $2 and $3 list the accounts and their times. Each row is the net change at one time, or marks a full scan. */
const LATE_CHANGES_QUERY: HistoryStatement = {
  name: 'history late changes',
  sql: `
WITH wanted AS MATERIALIZED (
  SELECT account, ${timestampOfSql('micros')} AS since FROM unnest($2::text::bigint[], $3::text::bigint[]) given (account, micros)),
starts AS MATERIALIZED (SELECT w.since, ${START_SQL} AS start FROM (SELECT DISTINCT since FROM wanted) w),
found AS MATERIALIZED (
  SELECT w.account, w.since, r.* FROM (SELECT * FROM wanted JOIN starts USING (since) OFFSET 0) w,
         LATERAL (${SCANS_SQL.join(' UNION ALL ')}) r)
SELECT account::text, ${microsSql('time')} AS time, sum(change)::text AS change
  FROM found WHERE time >= since GROUP BY found.account, found.time HAVING sum(change) <> 0
UNION ALL
SELECT account::text, NULL, NULL FROM found GROUP BY found.account, scan HAVING count(*) = ${MAX_LATE_ROWS}`,
};

export async function queryLateChanges(
  database: HistoryDatabase,
  group: number,
  { accounts }: LateChangesQuery,
  horizon: Horizon,
): Promise<LateChangesResult> {
  const kept = accounts.filter(({ from }) => hasTransfersFrom(horizon, from));
  const lists = [kept.map(({ account }) => account), kept.map(({ from }) => from)].map((list) => `{${list.join()}}`);
  const rows = await database.rows(LATE_CHANGES_QUERY, [String(group), ...lists]);
  const rowsByAccount = Map.groupBy(rows, (row) => Number(row['account']));
  return {
    accounts: kept.flatMap(({ account }) => {
      const found = rowsByAccount.get(account) ?? [];
      if (found.some((row) => row['time'] === null)) return [];
      const changes = found.map((row) => ({ effectiveTime: Number(row['time']), change: row['change']! }));
      return [{ account, changes: changes.sort((a, b) => a.effectiveTime - b.effectiveTime) }];
    }),
  };
}
