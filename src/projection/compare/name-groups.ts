/**
 * Recomputes the name groups, their totals and the accounts' first postings from the accounts and transfers, and
 * compares the results with the stored values.
 */
import { PatternList } from '../../ledger/accounting/name-pattern';
import { type Queries } from '../database';
import { NO_GROUP } from '../rows/name-groups';
import { GROUPS_ARE_CURRENT_SQL, groupTotalsSql, OFFSETS_PER_SPAN } from '../schema/migrations/name-groups';
import { pagesOf } from './cursor';
import { type Differences } from './differences';
import { timestampSql } from '../history/sql-fragments';
import { readHorizon } from '../retirement/horizon';

const SPANS_PER_QUERY = 16;
const TOTAL_COLUMNS = ['opened', 'first_postings', 'debits', 'credits'];

/**
 * Reads the transfers once. They are grouped together with the accounts, because a join that the planner has
 * underestimated would compute them again for each account.
 */
const ACCOUNTS_SQL = `
  SELECT min(name), min(name_group), min(pattern), min(stored), nullif(min(moment), 'infinity'),
         (min(stored) < ${timestampSql('$1')})::text AS is_retired
    FROM (SELECT b.account, a.name, b.name_group, b.first_effective AS stored, NULL::timestamptz AS moment,
                 (SELECT g.pattern FROM ledger.name_groups g WHERE g.number = b.name_group AND g.ledger = a.ledger) AS pattern
            FROM ledger.balances b, LATERAL (SELECT name, ledger FROM ledger.accounts WHERE handle = b.account OFFSET 0) a
          UNION ALL
          SELECT unnest(ARRAY[debit_account, credit_account]), NULL, NULL, NULL, coalesce(effective_time, time), NULL
            FROM ledger.transfers WHERE result = 'ok' AND amount_moved > 0) e
   GROUP BY account HAVING count(name) > 0`;

/**
 * Checks the name groups. The check is skipped if an older release wrote the last rows, because reports then do not use
 * the groups. The check is also skipped if differences were found in other rows, because the expected totals are
 * computed from those rows.
 */
export async function compareNameGroups(queries: Queries, partition: number, differences: Differences): Promise<void> {
  const { rows } = await queries.query(
    `SELECT greatest(log_offset / ${OFFSETS_PER_SPAN}, 0) AS last FROM ledger.checkpoint c
      WHERE partition = ${partition} AND ${GROUPS_ARE_CURRENT_SQL}`,
  );
  if (!rows[0] || differences.count > 0) return;
  const { before, firstOffset } = await readHorizon(queries);
  await compareAccounts(queries, before, differences);
  const lastSpan = Number(rows[0]['last']);
  for (let first = Math.ceil(firstOffset / OFFSETS_PER_SPAN); first <= lastSpan; first += SPANS_PER_QUERY) {
    const last = first + SPANS_PER_QUERY - 1;
    const stored = `${first === 0 ? 'true' : `span >= ${first}`} AND ${last >= lastSpan ? 'true' : `span <= ${last}`}`;
    const computedSql = groupTotalsSql(partition, first * OFFSETS_PER_SPAN, (last + 1) * OFFSETS_PER_SPAN - 1);
    await compareTotals(queries, stored, computedSql, differences);
  }
}

async function compareAccounts(queries: Queries, retiredBefore: number, differences: Differences): Promise<void> {
  for await (const rows of pagesOf(queries, 'compared_groups', ACCOUNTS_SQL, [String(retiredBefore)])) {
    for (const [name, group, pattern, stored, earliest, isRetired] of rows) {
      if (group !== String(NO_GROUP) && new PatternList(pattern ? [pattern] : []).indexOf(name ?? '') < 0) {
        differences.add(`Account "${name}" has name_group ${group} in the rows, but does not belong to that group.`);
      }
      if (stored !== earliest && isRetired !== 'true') {
        differences.add(`Account "${name}" has first_effective ${stored} in the rows; its transfers give ${earliest}.`);
      }
    }
  }
}

/**
 * Compares stored totals with recomputed totals.
 * @param stored the condition that selects the stored rows to compare with the result of `computedSql`
 */
async function compareTotals(
  queries: Queries,
  stored: string,
  computedSql: string,
  differences: Differences,
): Promise<void> {
  const columnsSql = (alias: string): string => TOTAL_COLUMNS.map((column) => `${alias}.${column}`).join(', ');
  const { rows } = await queries.table(
    `SELECT span, hour, name_group, ${columnsSql('k')}, ${columnsSql('s')}
       FROM (SELECT * FROM ledger.group_totals WHERE ${stored}) k
       FULL JOIN (SELECT * FROM (${computedSql}) s WHERE name_group <> ${NO_GROUP}) s USING (span, hour, name_group, is_dated)
      WHERE ROW(${columnsSql('k')}) IS DISTINCT FROM ROW(${columnsSql('s')}) ORDER BY 1, 2, 3 LIMIT 101`,
  );
  for (const [span, hour, group, ...values] of rows) {
    const formatTotals = (from: number): string =>
      TOTAL_COLUMNS.map((column, i) => `${column} ${values[from + i] ?? 'missing'}`).join(', ');
    differences.add(
      `The totals of name group ${group} in span ${span} and the hour ${hour} are ${formatTotals(0)}; the accounts and ` +
        `transfers come to ${formatTotals(TOTAL_COLUMNS.length)}.`,
    );
  }
}
