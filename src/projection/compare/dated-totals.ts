/** Compares `ledger.dated_totals` with sums recomputed from the transfers. */
import { type LedgerReader } from '../../ledger/reader';
import { type Queries } from '../database';
import { batchTimeSql } from '../schema/migrations/shifted-records';
import { pagesOf } from './cursor';
import { type Differences } from './differences';
import { timestampSql } from '../history/sql-fragments';
import { readHorizon } from '../retirement/horizon';

const BUCKETS = ['moment', 'hour', 'day'];

/**
 * Reads both tables once, and gets all three levels from one sort. OFFSET 0 makes Postgres look up each transfer's batch
 * only once. A full join is never a nested loop. The session's time zone must be UTC.
 */
const MISMATCHES_SQL = `
  WITH postings AS (
    SELECT account, by_effective, moment, date_trunc('hour', moment) AS hour, date_trunc('day', moment) AS day, debit, credit
      FROM (SELECT debit_account, credit_account, amount_moved, effective_time, ${batchTimeSql('t')} AS time FROM ledger.transfers t
             WHERE effective_time IS NOT NULL AND result = 'ok' AND amount_moved > 0 OFFSET 0) t
     CROSS JOIN LATERAL (VALUES (debit_account, true, effective_time, amount_moved, 0), (debit_account, false, time, amount_moved, 0),
                                (credit_account, true, effective_time, 0, amount_moved), (credit_account, false, time, 0, amount_moved))
           p (account, by_effective, moment, debit, credit)
     WHERE moment <> 'infinity'
  ), sums AS (
    SELECT account, by_effective, num_nulls(moment, hour) AS level, coalesce(moment, hour, day) AS at,
           sum(debit) AS debits, sum(credit) AS credits
      FROM postings GROUP BY account, by_effective, day, ROLLUP (hour, moment)
  )
  SELECT account, by_effective, level, to_char(at, 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') AS at_text, k.debits, k.credits, s.debits, s.credits
    FROM ledger.dated_totals k FULL JOIN sums s USING (account, by_effective, level, at)
   WHERE ROW(k.debits, k.credits) IS DISTINCT FROM ROW(s.debits, s.credits) AND (at < ${timestampSql('$1')}) IS NOT TRUE
   ORDER BY account, by_effective, level, at`;

/** @param queries a transaction that was started with COMPARISON_SETUP_SQL */
export async function compareDatedTotals(
  queries: Queries,
  reader: LedgerReader,
  differences: Differences,
): Promise<void> {
  const { before } = await readHorizon(queries);
  // Nearly every posting can be a group of its own, which makes hashing slower than sorting.
  await queries.script('SET LOCAL enable_hashagg = off');
  for await (const rows of pagesOf(queries, 'compared_dates', MISMATCHES_SQL, [before === 0 ? null : String(before)])) {
    for (const [account, byEffective, level, at, debits, credits, debit, credit] of rows) {
      // `compareAccounts` reports the rows of accounts that don't exist.
      if (Number(account) < 1 || Number(account) > reader.counts().accounts) continue;
      const name = reader.accountByHandle(Number(account))?.name ?? account;
      const bucket = BUCKETS[Number(level)] ?? `level ${level}`;
      differences.add(
        `The dated totals of account "${name}" by ${byEffective === 't' ? 'effective' : 'posting'} time, of the ${bucket} ${at}, are ` +
          `debits ${debits ?? 'missing'}, credits ${credits ?? 'missing'}; the transfers come to debits ${debit ?? 'none'}, ` +
          `credits ${credit ?? 'none'}.`,
      );
    }
  }
  await queries.script('SET LOCAL enable_hashagg TO DEFAULT');
}
