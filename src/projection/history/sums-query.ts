/**
 * Sums the postings of many accounts. If all accounts of a name group belong to one row of the result, the group's
 * stored total is used. So the cost of most queries depends on neither the number of accounts nor the number of
 * transfers.
 */
import { type SumRow, type SumsQuery, type SumsResult } from '../../partitions/history';
import { type TextRow } from '../database';
import { GROUPS_ARE_CURRENT_SQL } from '../schema/migrations/name-groups';
import {
  accountSumsSql,
  cancelledSumsSql,
  heldSumsSql,
  type PastBalanceMethod,
  selectedAccountsSql,
} from './account-sums';
import { type GroupSelection, selectGroups } from './group-selection';
import { groupSumsSql } from './group-sums';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { rangeEnds } from './range-ends';
import { Parameters } from './sql-parameters';
import { type Horizon, NOTHING_RETIRED } from '../retirement/horizon';
import { hasSpansSql, hasTransfersFrom } from './retired-ranges';

const MAX_LOOKED_UP_ACCOUNTS = 30_000;

const NAME_GROUPS_QUERY: HistoryStatement = {
  name: 'history name groups',
  sql: `
SELECT g.number::text, g.pattern FROM ledger.checkpoint c JOIN ledger.name_groups g ON g.ledger = $2::text
 WHERE c.partition = $1::text::integer AND ${GROUPS_ARE_CURRENT_SQL}`,
};

interface Plan {
  /** The name groups to use, or undefined if every account is summed individually. */
  readonly groups: GroupSelection | undefined;
  readonly method: PastBalanceMethod;
  /** Whether the range has an end at a retired close, where only the accounts' own totals are left. */
  readonly isRetired: boolean;
}

/**
 * Runs a sums query. Returns undefined if nothing has been projected for this partition yet.
 * @param maxLookups if more accounts than this are summed individually, their past balances are found with a scan
 */
export async function querySums(
  database: HistoryDatabase,
  partition: number,
  query: SumsQuery,
  maxLookups = MAX_LOOKED_UP_ACCOUNTS,
  horizon: Horizon = NOTHING_RETIRED,
): Promise<SumsResult | undefined> {
  const isRetired = [query.from, query.to].some((time) => time !== undefined && !hasTransfersFrom(horizon, time));
  const groups = isRetired ? undefined : await readGroups(database, partition, query);
  let plan: Plan = { groups, method: 'lookup', isRetired };
  // The loop ends, because each retry disables one of two optimizations: name groups or index lookups.
  for (;;) {
    const values = new Parameters();
    const { sql, valuesOf } = values.build(sumsSql(query, partition, plan, maxLookups, values));
    const rows = await database.scan(sql, valuesOf());
    const [first] = rows;
    if (!first) return undefined;
    const sums = rows.filter((row) => row['accounts'] !== null).map(sumRowOf);
    if (plan.groups && first['groups_are_current'] !== 'true') plan = { ...plan, groups: undefined };
    else if (first['is_cut'] === 'true' && sums.length <= query.limit) plan = { ...plan, method: 'scan' };
    else {
      const asOf = { index: parseSafeInteger(first['raft_index']), offset: parseSafeInteger(first['log_offset']) };
      return { asOf, sums, ...(query.afterName !== undefined && { pageEnd: first['page_end'] ?? null }) };
    }
  }
}

async function readGroups(
  database: HistoryDatabase,
  partition: number,
  query: SumsQuery,
): Promise<GroupSelection | undefined> {
  if ((query.name ?? query.parent ?? query.afterName) !== undefined) return undefined;
  const rows = await database.rows(NAME_GROUPS_QUERY, [String(partition), query.ledger]);
  const groups = rows.map((row) => ({ number: parseSafeInteger(row['number']), pattern: row['pattern'] ?? '' }));
  return groups.length === 0 ? undefined : selectGroups(groups, query);
}

function sumRowOf(row: TextRow): SumRow {
  const columnText = (column: string): string => row[column] ?? '0';
  return {
    name: columnText('node'),
    entry: parseSafeInteger(row['entry']),
    accounts: parseSafeInteger(row['accounts']),
    opening: columnText('opening'),
    debits: columnText('debits'),
    credits: columnText('credits'),
    ...('held_debits' in row && { held: { debits: columnText('held_debits'), credits: columnText('held_credits') } }),
  };
}

/** Builds a single statement, so that the totals, the transfers and the checkpoint come from one snapshot. */
function sumsSql(
  query: SumsQuery,
  partition: number,
  { groups, method, isRetired }: Plan,
  maxLookups: number,
  values: Parameters,
): string {
  const ends = rangeEnds(query, partition, values);
  const isPage = query.afterName !== undefined;
  const mayBeTruncated = method === 'lookup' && !isPage && !isRetired;
  const pageClauseSql = isPage ? `ORDER BY name LIMIT ${values.integer(query.limit)}` : '';
  const parts = [
    accountSumsSql(query, ends, method, values),
    ...(groups && groups.wholeGroups.length > 0
      ? [groupSumsSql(groups.wholeGroups, query, partition, ends, values)]
      : []),
    ...(query.visibleOffset === undefined ? [] : [cancelledSumsSql(query, partition, ends, values)]),
  ];
  return `
WITH selected AS (${selectedAccountsSql(query, groups, ends, values)} ${mayBeTruncated ? `LIMIT ${maxLookups + 1}` : pageClauseSql})
SELECT c.raft_index::text, c.log_offset::text, (${GROUPS_ARE_CURRENT_SQL} AND ${hasSpansSql(ends)})::text AS groups_are_current,
       ${mayBeTruncated ? `(SELECT count(*) > ${maxLookups} FROM selected)` : 'false'}::text AS is_cut,
       ${isPage ? `(SELECT max(name) FROM selected HAVING count(*) = ${values.integer(query.limit)}) AS page_end,` : ''}
       s.node, s.entry::text, s.accounts::text, s.opening::text, s.debits::text, s.credits::text
       ${query.withHeld ? ', h.debits::text AS held_debits, h.credits::text AS held_credits' : ''}
  FROM ledger.checkpoint c ${query.withHeld ? `CROSS JOIN (${heldSumsSql(query, groups, ends, values)}) h` : ''}
  LEFT JOIN (
    SELECT node, entry, sum(accounts) AS accounts, sum(opening) AS opening, sum(debits) AS debits, sum(credits) AS credits
      FROM (${parts.join(' UNION ALL ')}) parts
     GROUP BY 1, 2 HAVING sum(accounts) > 0 ORDER BY 1, 2 LIMIT ${values.integer(query.limit + 1)}) s ON true
 WHERE c.partition = ${partition}
 ORDER BY s.node, s.entry`;
}
