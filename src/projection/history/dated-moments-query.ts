/** Finds the moments at which transfers are dated. Each moment takes one search of an index by effective time. */
import { type DatedMomentsQuery, type DatedMomentsResult } from '../../partitions/history';
import { type HistoryDatabase } from './history-database';
import { scanWith } from './label-sums-query';
import { microsSql, timestampOfSql } from './sql-fragments';
import { type Parameters } from './sql-parameters';

export async function queryDatedMoments(
  database: HistoryDatabase,
  query: DatedMomentsQuery,
): Promise<DatedMomentsResult> {
  const rows = await scanWith(database, (values) => momentsSql(query, values));
  const timesOf = (part: string): number[] => rows.flatMap((row) => (row['part'] === part ? Number(row['time']) : []));
  return { moments: timesOf('found'), next: timesOf('next')[0] };
}

/** IS TRUE and the order keep the planner from reading the table until it meets a match. */
function momentsSql({ ledger, name, postedBefore, moments, nextFrom }: DatedMomentsQuery, values: Parameters): string {
  const isEarly = postedBefore === undefined ? 'true' : `t.time < ${values.time(postedBefore)}`;
  const counts = `(t.ledger = ${values.text(ledger)} AND t.result = 'ok' AND t.amount_moved > 0 AND ${isEarly}) IS TRUE`;
  const handle = name && `(SELECT handle FROM ledger.accounts WHERE name = ${values.text(name)} COLLATE "C")`;
  const searches = (handle ? [`t.debit_account = ${handle}`, `t.credit_account = ${handle}`] : ['true']).map(
    (side) => `(SELECT true FROM ledger.transfers t WHERE ${side} AND t.effective_time = m.moment AND ${counts}
                 ORDER BY t.effective_time, t.log_offset LIMIT 1)`,
  );
  const found = `
SELECT 'found' AS part, m.micros::text AS time
  FROM (SELECT micros, ${timestampOfSql('micros')} AS moment
          FROM unnest(${values.text(`{${moments.join()}}`)}::bigint[]) micros OFFSET 0) m
 WHERE ${searches.join(' OR ')}`;
  if (nextFrom === undefined) return found;
  return `${found}
UNION ALL
(SELECT 'next', ${microsSql('t.effective_time')} FROM ledger.transfers t
  WHERE t.effective_time >= ${values.time(nextFrom)} ORDER BY t.effective_time LIMIT 1)`;
}
