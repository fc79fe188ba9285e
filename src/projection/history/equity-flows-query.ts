/** Finds the moments at which income or expenses were moved to equity. It reads only the transfers of the equity accounts. */
import { type EquityFlowsQuery, type EquityFlowsResult } from '../../partitions/history';
import { type HistoryDatabase } from './history-database';
import { groupedPostingsSql, readScope, scanWith, type Scope } from './label-sums-query';
import { parseSafeInteger } from './number-parsing';
import { microsSql } from './sql-fragments';
import { type Parameters } from './sql-parameters';

const COLUMNS = ['t.id', 't.group_id', 't.credit_account', 't.unknown_credit'];

/** Returns undefined if nothing has been projected for this partition yet. */
export async function queryEquityFlows(
  database: HistoryDatabase,
  partition: number,
  query: EquityFlowsQuery,
): Promise<EquityFlowsResult | undefined> {
  const scope = await readScope(database, partition, query);
  if (!scope) return undefined;
  const rows = scope.handles === '{}' ? [] : await scanWith(database, (values) => flowsSql(query, scope, values));
  const flows = rows.map((row) => ({
    time: parseSafeInteger(row['time']),
    id: row['id'] ?? '',
    income: row['income'] ?? '0',
    expense: row['expense'] ?? '0',
  }));
  return { asOf: scope.asOf, flows };
}

function flowsSql(query: EquityFlowsQuery, scope: Scope, values: Parameters): string {
  const { chart, otherPrefix: prefix, limit } = query;
  const typeSql = `CASE ${chart.map(({ pattern, type }) => `WHEN ${values.nameMatches(pattern)} THEN '${type}'`).join(' ')} END`;
  const nameSql = (handle: string): string => `(SELECT name FROM ledger.accounts WHERE handle = ${handle})`;
  // An account in another partition is known only by its name.
  const otherSql = (side: string): string => `coalesce(t.unknown_${side} COLLATE "C", ${nameSql(`t.${side}_account`)})`;
  return `
SELECT ${microsSql('moment')} AS time, id, income::text, expense::text FROM (
  SELECT t.moment, (array_agg(coalesce(t.group_id, t.id) ORDER BY t.amount_moved DESC))[1] AS id,
         coalesce(sum(CASE WHEN t.is_debit THEN -t.amount_moved ELSE t.amount_moved END) FILTER (WHERE other.type = 'income'), 0) AS income,
         coalesce(sum(CASE WHEN t.is_debit THEN t.amount_moved ELSE -t.amount_moved END) FILTER (WHERE other.type = 'expense'), 0) AS expense
    FROM (${groupedPostingsSql(query, scope, values, COLUMNS)}) t,
         LATERAL (SELECT ${typeSql} AS type
                    FROM (SELECT CASE WHEN t.is_debit THEN ${otherSql('credit')} ELSE ${otherSql('debit')} END AS name OFFSET 0) a
                   WHERE ${prefix ? values.nameBeginsWith(prefix) : 'true'}) other
   WHERE other.type IN ('income', 'expense')
     AND (SELECT ${typeSql} FROM ledger.accounts
           WHERE handle = CASE WHEN t.is_debit THEN t.debit_account ELSE t.credit_account END) = 'equity'
   GROUP BY t.moment) f
 WHERE income > 0 OR expense > 0 ORDER BY greatest(income, expense) DESC LIMIT ${limit}`;
}
