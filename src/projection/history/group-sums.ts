/**
 * Sums whole name groups from their stored totals. Transfers are read one by one only at the two ends of the range. At
 * each end, that covers the last partial span of offsets and the last partial hour.
 */
import { type SumsQuery } from '../../partitions/history';
import { postingsSql, OFFSETS_PER_SPAN } from '../schema/migrations/name-groups';
import { type WholeGroup } from './group-selection';
import { type RangeEnd, type RangeEnds } from './range-ends';
import { integersSql } from './sql-fragments';
import { type Parameters } from './sql-parameters';

/** Returns SQL for the columns node, entry, accounts, opening, debits and credits. */
export function groupSumsSql(
  groups: readonly WholeGroup[],
  query: SumsQuery,
  partition: number,
  { start, end }: RangeEnds,
  values: Parameters,
): string {
  const groupNumbersSql = integersSql(groups.map(({ number }) => number));
  const totalsBefore = (limit: RangeEnd | undefined): string => totalsBeforeSql(limit, groupNumbersSql, partition);
  const counts = countsSql(query, end, groupNumbersSql);
  const parts = [
    `SELECT name_group, ${counts === undefined ? 'first_postings' : '0'} AS accounts, 0 AS opening, debits, credits
       FROM (${totalsBefore(end)}) e`,
    ...(start ? [`SELECT name_group, 0, credits - debits, -debits, -credits FROM (${totalsBefore(start)}) s`] : []),
    ...(counts ?? []).map((count) => `SELECT *, 0, 0, 0 FROM (${count} GROUP BY 1) n`),
  ];
  return `
    SELECT g.node COLLATE "C", g.entry, p.accounts, p.opening, p.debits, p.credits
      FROM (${parts.join(' UNION ALL ')}) p
      JOIN jsonb_to_recordset(${values.text(JSON.stringify(groups))}::jsonb) AS g (number integer, node text, entry integer)
        ON g.number = p.name_group`;
}

/**
 * Returns queries whose results add up to the number of accounts in each group. Returns undefined if the number of
 * accounts can be taken from the count of first postings instead.
 */
function countsSql(query: SumsQuery, end: RangeEnd | undefined, groupNumbersSql: string): string[] | undefined {
  const fromBalancesSql = `FROM ledger.balances WHERE name_group = ANY (${groupNumbersSql})`;
  if (query.withPostings) {
    // A back-dated transfer can precede an account's first posting, so the count has to come from the accounts' own
    // rows.
    if (end?.effective === undefined) return undefined;
    return [`SELECT name_group, count(*) ${fromBalancesSql} AND first_effective < (SELECT ${end.effective})`];
  }
  const openedCountsSql = `SELECT name_group, sum(opened) FROM ledger.group_totals WHERE name_group = ANY (${groupNumbersSql})`;
  if (!query.onlyOpen || !end) return [openedCountsSql];
  const spanSql = `(${end.offset} + 1) / ${OFFSETS_PER_SPAN}`;
  return [
    `${openedCountsSql} AND span < ${spanSql}`,
    `SELECT ${nameGroupSql('handle')}, count(*) FROM ledger.accounts
      WHERE opened_offset BETWEEN ${spanSql} * ${OFFSETS_PER_SPAN} AND ${end.offset}`,
    ...correctionsSql(end, 'sum(opened)'),
  ];
}

/** Returns the query, if one is needed, for some columns of the corrections for shifted records. */
function correctionsSql({ corrections }: RangeEnd, columns: string): string[] {
  return corrections === undefined ? [] : [`SELECT ${nameGroupSql('x.account')}, ${columns} FROM ${corrections} x`];
}

/**
 * Returns SQL for the name group of an account. The SQL is a subquery, because with a join the planner may read all
 * balances.
 */
function nameGroupSql(account: string): string {
  return `(SELECT b.name_group FROM ledger.balances b WHERE b.account = ${account})`;
}

/** Returns SQL for the first postings, debits and credits of each group before one end of the range. */
function totalsBeforeSql(end: RangeEnd | undefined, groupNumbersSql: string, partition: number): string {
  const sumColumnsSql = 'sum(first_postings) AS first_postings, sum(debits) AS debits, sum(credits) AS credits';
  const storedTotalsSql = (condition: string): string =>
    `SELECT name_group, ${sumColumnsSql} FROM ledger.group_totals WHERE name_group = ANY (${groupNumbersSql}) AND ${condition} GROUP BY 1`;
  if (!end) return storedTotalsSql('true');
  const postingTotalsSql = (condition: string): string =>
    `SELECT ${nameGroupSql('p.account')}, ${sumColumnsSql} FROM (${postingsSql(condition)}) p GROUP BY account`;
  const spanSql = `(${end.offset} + 1) / ${OFFSETS_PER_SPAN}`;
  const spanCondition = `t.partition = ${partition} AND t.log_offset BETWEEN ${spanSql} * ${OFFSETS_PER_SPAN} AND ${end.offset}`;
  const corrections = correctionsSql(end, 'first_postings, debits, credits');
  if (end.effective === undefined)
    return [storedTotalsSql(`span < ${spanSql}`), postingTotalsSql(spanCondition), ...corrections].join(' UNION ALL ');
  const hourSql = `(SELECT date_trunc('hour', ${end.effective}, 'UTC0'))`;
  return [
    storedTotalsSql(`CASE WHEN is_dated THEN hour < ${hourSql} ELSE span < ${spanSql} END`),
    postingTotalsSql(`${spanCondition} AND t.effective_time IS NULL`),
    postingTotalsSql(`t.effective_time >= ${hourSql} AND t.effective_time < (SELECT ${end.effective})`),
    ...corrections,
  ].join(' UNION ALL ');
}
