/** Lists the debits and credits of one group of the sums by label. It selects them with the SQL of those sums. */
import { type SumEntriesQuery, type SumEntriesResult } from '../../partitions/history';
import { type HistoryDatabase } from './history-database';
import { groupedPostingsSql, readScope, scanWith, type Scope, SUMS_SQL } from './label-sums-query';
import { parseSafeInteger } from './number-parsing';
import { microsSql } from './sql-fragments';
import { type Parameters } from './sql-parameters';

const LISTED_COLUMNS = ['t.id', 't.group_id', 't.credit_account', 't.unknown_credit'];

/** Returns undefined if nothing has been projected for this partition yet. */
export async function querySumEntries(
  database: HistoryDatabase,
  partition: number,
  query: SumEntriesQuery,
): Promise<SumEntriesResult | undefined> {
  const scope = await readScope(database, partition, query);
  if (!scope) return undefined;
  const rows = await scanWith(database, (values) => entriesSql(query, partition, scope, values));
  const [first = {}] = rows;
  const entries = rows
    .filter((row) => row['place'] !== null)
    .map((row) => ({
      time: Number(row['time']),
      place: parseSafeInteger(row['place']),
      id: row['id'] ?? '',
      transaction: row['group_id'] ?? null,
      side: row['side'] === 'debit' ? ('debit' as const) : ('credit' as const),
      account: row['account'] ?? '',
      otherAccount: row['other_account'] ?? '',
      amount: row['amount'] ?? '0',
    }));
  const total = {
    count: parseSafeInteger(first['count']),
    debits: first['debits'] ?? '0',
    credits: first['credits'] ?? '0',
  };
  return { asOf: scope.asOf, total, entries };
}

function entriesSql(query: SumEntriesQuery, partition: number, scope: Scope, values: Parameters): string {
  const { after, limit } = query;
  const ofGroup = query.values.map((value, i) => `key${i} ${value === null ? 'IS NULL' : `= ${values.text(value)}`}`);
  const afterSql = after
    ? `(moment, ${partition}, place) < (${values.time(after.time)}, ${values.integer(after.partition)}, ${values.integer(after.place)})`
    : 'true';
  const nameSql = (handle: string): string => `(SELECT name FROM ledger.accounts WHERE handle = ${handle})`;
  // An account in another partition is known only by its name.
  const otherSql = (side: string): string => `coalesce(t.unknown_${side}, ${nameSql(`t.${side}_account`)})`;
  return `
WITH entries AS (SELECT t.*, 2 * t.log_offset + t.is_debit::integer AS place
                   FROM (${groupedPostingsSql(query, scope, values, LISTED_COLUMNS)}) t WHERE ${ofGroup.join(' AND ')})
SELECT total.*, ${microsSql('t.moment')} AS time, t.place::text, t.id, t.group_id, t.amount_moved::text AS amount,
       CASE WHEN t.is_debit THEN 'debit' ELSE 'credit' END AS side,
       ${nameSql('CASE WHEN t.is_debit THEN t.debit_account ELSE t.credit_account END')} AS account,
       CASE WHEN t.is_debit THEN ${otherSql('credit')} ELSE ${otherSql('debit')} END AS other_account
  FROM (SELECT ${SUMS_SQL} FROM entries t) total
  LEFT JOIN (SELECT * FROM entries WHERE ${afterSql} ORDER BY moment DESC, place DESC LIMIT ${limit}) t ON true`;
}
