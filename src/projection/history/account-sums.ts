/** Sums accounts one by one. This is needed if the query cannot use the stored total of the accounts' name group. */
import { SEPARATOR } from '../../ledger/accounting/name-pattern';
import { type SumsQuery } from '../../partitions/history';
import { postingsSql } from '../schema/migrations/name-groups';
import { type GroupSelection } from './group-selection';
import { type RangeEnd, type RangeEnds } from './range-ends';
import { integersSql } from './sql-fragments';
import { SEPARATOR_COUNT_SQL, type Parameters } from './sql-parameters';

/**
 * How past balances are found. `lookup` costs a few index lookups for each account. `scan` reads all later transfers
 * once and subtracts them from the current balances. `scan` is faster for very many accounts.
 */
export type PastBalanceMethod = 'lookup' | 'scan';

type AccountSelection = Pick<
  SumsQuery,
  'ledger' | 'pattern' | 'prefix' | 'name' | 'parent' | 'afterName' | 'onlyOpen' | 'inTransitPrefix'
> & { readonly patterns?: readonly string[] };

/** The accounts of this many open holds are always looked up. */
const MAX_LOOKED_UP_HOLDS = 1_000;
/** Looking up the accounts of one hold costs about as much as reading this many accounts in a scan. */
const ACCOUNTS_PER_HOLD = 8;

/**
 * Returns SQL for the accounts that the query selects, with their current totals.
 * @param groups undefined if the groups are not used
 */
export function selectedAccountsSql(
  query: AccountSelection,
  groups: GroupSelection | undefined,
  { end }: RangeEnds,
  values: Parameters,
): string {
  const { ledger, afterName, onlyOpen } = query;
  const conditions = [`ledger = ${values.text(ledger)}`, isSelectedNameSql(query, values)];
  if (afterName !== undefined) conditions.push(`name > ${values.text(afterName)}`);
  if (onlyOpen && end) conditions.push(isOpenSql(end));
  if (groups) {
    conditions.push(
      `(name_group = ANY (${integersSql(groups.mixedGroups)}) OR name_group > ${values.integer(groups.lastKnown)})`,
    );
  }
  return `SELECT handle, name, debits_posted, credits_posted, debits_pending, credits_pending, as_of_offset
            FROM ledger.accounts JOIN ledger.balances ON account = handle WHERE ${conditions.join(' AND ')}`;
}

/** Returns the condition that the query selects the account whose name is in the column `name`. */
export function isSelectedNameSql(query: AccountSelection, values: Parameters): string {
  const { pattern, patterns, prefix, name, parent } = query;
  const conditions = [];
  if (pattern !== undefined) conditions.push(values.nameMatches(pattern));
  if (patterns) conditions.push(`(${patterns.map((one) => `(${values.nameMatches(one)})`).join(' OR ')})`);
  if (prefix) conditions.push(values.nameBeginsWith(prefix));
  if (pattern !== undefined || patterns || prefix) conditions.push(`NOT ${isInTransitSql(query, values)}`);
  if (name !== undefined) conditions.push(`name = ${values.text(name)}`);
  if (parent !== undefined)
    conditions.push(`(name = ${values.text(parent)} OR ${values.nameBeginsWith(parent + SEPARATOR)})`);
  return conditions.join(' AND ') || 'true';
}

/**
 * Returns SQL that computes these columns for each row of the relation `selected`: node, entry, accounts, opening,
 * debits and credits.
 */
export function accountSumsSql(
  query: SumsQuery,
  { start, end }: RangeEnds,
  method: PastBalanceMethod,
  values: Parameters,
): string {
  const startTotals = start ? correctedTotalsSql(start, 's', method) : { debits: '0', credits: '0', join: '' };
  const endTotals = endTotalsSql(end, method);
  return `
    SELECT ${nodeAndEntrySql(query, values)}, 1 AS accounts,
           ${startTotals.credits} - ${startTotals.debits} AS opening,
           ${endTotals.debits} - ${startTotals.debits} AS debits, ${endTotals.credits} - ${startTotals.credits} AS credits
      FROM selected a ${startTotals.join} ${endTotals.join}
     ${query.withPostings ? `WHERE ${endTotals.debits} + ${endTotals.credits} > 0` : ''}`;
}

/**
 * Returns SQL in the columns of `accountSumsSql` that cancels the transfers after `visibleOffset`. The stored totals always
 * include them, and they are few, because that offset is at most as old as the call.
 */
export function cancelledSumsSql(query: SumsQuery, partition: number, ends: RangeEnds, values: Parameters): string {
  const { by, from, to, visibleOffset = Number.MAX_SAFE_INTEGER } = query;
  const timeSql = by === 'effective' ? 'coalesce(t.effective_time, t.time)' : 't.time';
  const conditions = [`t.partition = ${partition}`, `t.log_offset > ${values.integer(visibleOffset)}`];
  if (to !== undefined) conditions.push(`${timeSql} < ${values.time(to)}`);
  const isEarlySql = from === undefined ? 'false' : `${timeSql} < ${values.time(from)}`;
  const endTotals = endTotalsSql(ends.end, 'lookup');
  return `
    SELECT ${nodeAndEntrySql(query, values)}, -(${endTotals.debits} + ${endTotals.credits} = late.total)::integer,
           -late.opening, -late.debits, -late.credits
      FROM (SELECT account, sum(debits + credits) AS total,
                   sum(CASE WHEN ${isEarlySql} THEN credits - debits ELSE 0 END) AS opening,
                   sum(CASE WHEN ${isEarlySql} THEN 0 ELSE debits END) AS debits,
                   sum(CASE WHEN ${isEarlySql} THEN 0 ELSE credits END) AS credits
              FROM (${postingsSql(conditions.join(' AND '))}) t GROUP BY 1) late
     CROSS JOIN LATERAL (${selectedAccountsSql(query, undefined, ends, values)} AND handle = late.account OFFSET 0) a
           ${endTotals.join}`;
}

/**
 * Returns SQL for one row with the columns debits and credits: the amounts that the selected accounts have on hold. No
 * total is stored for them, so this reads either the accounts of the open holds or all selected ones, whichever is
 * cheaper. Only accounts in whole name groups count for that choice, because the query reads the others anyway.
 */
export function heldSumsSql(
  query: SumsQuery,
  groups: GroupSelection | undefined,
  ends: RangeEnds,
  values: Parameters,
): string {
  const selectedSql = selectedAccountsSql(query, undefined, ends, values);
  const groupNumbersSql = integersSql(groups?.wholeGroups.map(({ number }) => number) ?? []);
  const areFewSql = `(SELECT count(*) <= (TABLE most_holds) FROM open_holds)`;
  return `
    WITH most_holds AS (SELECT greatest(${MAX_LOOKED_UP_HOLDS}, sum(opened) / ${ACCOUNTS_PER_HOLD})
                          FROM ledger.group_totals WHERE name_group = ANY (${groupNumbersSql})),
         open_holds AS (SELECT debit_account, credit_account FROM ledger.holds
                         WHERE status = 'pending' ORDER BY log_offset LIMIT (TABLE most_holds) + 1)
    SELECT coalesce(sum(debits_pending), 0) AS debits, coalesce(sum(credits_pending), 0) AS credits
      FROM (SELECT a.* FROM (SELECT debit_account AS party FROM open_holds UNION SELECT credit_account FROM open_holds) p
             CROSS JOIN LATERAL (${selectedSql} AND handle = p.party OFFSET 0) a WHERE ${areFewSql}
            UNION ALL
            ${selectedSql} AND (debits_pending > 0 OR credits_pending > 0) AND NOT ${areFewSql}) held`;
}

/** Returns SQL for the row of the result that an account belongs to. */
function nodeAndEntrySql(query: SumsQuery, values: Parameters): string {
  const { depth, chart = [] } = query;
  const inTransitCondition = isInTransitSql(query, values);
  const chartCasesSql = chart.map((pattern, i) => `WHEN ${values.nameMatches(pattern)} THEN ${i}`);
  const segmentsSql = Array.from({ length: depth ?? 0 }, (_, i) => `split_part(name, '${SEPARATOR}', ${i + 1})`);
  const prefix =
    depth === 0
      ? `''`
      : `CASE WHEN ${SEPARATOR_COUNT_SQL} < ${depth} THEN name ELSE ${segmentsSql.join(` || ':' || `)} END`;
  return `(CASE WHEN ${inTransitCondition} THEN name ELSE ${depth === undefined ? 'name' : prefix} END) COLLATE "C" AS node,
           CASE WHEN ${inTransitCondition} THEN -1 ${chartCasesSql.join(' ')} ELSE -1 END AS entry`;
}

function endTotalsSql(end: RangeEnd | undefined, method: PastBalanceMethod): PastTotalsSql {
  return end
    ? correctedTotalsSql(end, 'e', method)
    : { debits: 'a.debits_posted', credits: 'a.credits_posted', join: '' };
}

function isOpenSql({ offset, corrections }: RangeEnd): string {
  const atOffsetSql = `opened_offset <= ${offset}`;
  if (corrections === undefined) return atOffsetSql;
  return `(${atOffsetSql}) <> (handle IN (SELECT x.account FROM ${corrections} x WHERE x.opened <> 0))`;
}

function isInTransitSql({ inTransitPrefix }: AccountSelection, values: Parameters): string {
  return inTransitPrefix ? values.nameBeginsWith(inTransitPrefix) : 'false';
}

/** SQL for the totals of the account `a` before one end of the range, and for the joins that these totals need. */
interface PastTotalsSql {
  readonly debits: string;
  readonly credits: string;
  readonly join: string;
}

function correctedTotalsSql(end: RangeEnd, alias: string, method: PastBalanceMethod): PastTotalsSql {
  const totals = method === 'lookup' ? totalsLookupSql(end, alias) : totalsScanSql(end, alias);
  if (end.corrections === undefined) return totals;
  return {
    debits: `(${totals.debits} + coalesce(${alias}_shifted.debits, 0))`,
    credits: `(${totals.credits} + coalesce(${alias}_shifted.credits, 0))`,
    join: `${totals.join} LEFT JOIN ${end.corrections} ${alias}_shifted ON ${alias}_shifted.account = a.handle`,
  };
}

/**
 * Returns SQL that looks up an account's totals at one end of the range. For totals by effective time, transfers with
 * an explicit effective time need a correction. Those posted before the end are subtracted, and those effective before
 * the end are added.
 */
function totalsLookupSql({ offset, effective }: RangeEnd, alias: string): PastTotalsSql {
  const totalSql = (side: string): string =>
    `(CASE WHEN a.as_of_offset <= ${offset} THEN a.${side}_posted ELSE coalesce(${alias}.${side}_posted, 0) END` +
    `${effective === undefined ? '' : ` + coalesce(${alias}_dated.${side}, 0)`})`;
  const datedTotalsSql = (byEffective: boolean): string =>
    `ledger.dated_totals_until(a.handle, ${byEffective}, ${effective} - interval '1 microsecond')`;
  // OFFSET 0 keeps each condition in its subquery, so that the condition is tested before the functions are called.
  const postedJoin = `LEFT JOIN LATERAL (
    SELECT * FROM ledger.balance_at_offset(a.handle, ${offset}) WHERE a.as_of_offset > ${offset} OFFSET 0) ${alias} ON true`;
  const movedJoin = `LEFT JOIN LATERAL (
    SELECT counted.debits - recorded.debits AS debits, counted.credits - recorded.credits AS credits
      FROM ${datedTotalsSql(true)} counted, ${datedTotalsSql(false)} recorded
     WHERE (SELECT true FROM ledger.dated_totals d WHERE d.account = a.handle LIMIT 1) OFFSET 0) ${alias}_dated ON true`;
  return {
    debits: totalSql('debits'),
    credits: totalSql('credits'),
    join: effective === undefined ? postedJoin : `${postedJoin} ${movedJoin}`,
  };
}

function totalsScanSql({ offset, effective }: RangeEnd, alias: string): PastTotalsSql {
  const isLaterSql =
    effective === undefined
      ? `t.log_offset > ${offset}`
      : `(t.effective_time IS NULL AND t.log_offset > ${offset} OR t.effective_time >= (SELECT ${effective}))`;
  const totalSql = (side: string): string => `(a.${side}_posted - coalesce(${alias}.${side}, 0))`;
  const join = `LEFT JOIN (SELECT account, sum(debits) AS debits, sum(credits) AS credits
                             FROM (${postingsSql(isLaterSql)}) p GROUP BY 1) ${alias} ON ${alias}.account = a.handle`;
  return { debits: totalSql('debits'), credits: totalSql('credits'), join };
}
