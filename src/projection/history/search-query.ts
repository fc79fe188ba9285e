/** Finds the accounts and transfers whose names, ids or labels contain a text. */
import { type SearchQuery, type SearchResult } from '../../partitions/history';
import { IS_REFUSED_BY_NAME_SQL } from '../rows/transfer-parts';
import { type HistoryDatabase } from './history-database';
import { accountInScopeSql, accountsInScopeSql, scopeParameter } from './read-scope';

/**
 * Number of recent records that are searched for a substring. The number is limited because no index supports such a
 * search.
 */
const MAX_SEARCHED_RECORDS = 50_000;
const SAMPLED_TRANSFERS = 1_000;
const MAX_SAMPLED_KEYS = 32;

const GROUP_PARAMETER = '$1::text::integer';
const SCOPE_PARAMETER = '$4::text::jsonb';
const LIMIT_SQL = 'LIMIT $3::text::bigint';

const containsSql = (column: string): string => `strpos(lower(${column} COLLATE "C"), lower($2::text COLLATE "C")) > 0`;
/** The last character of Unicode. It is a literal, because `chr` refuses it in a database with the encoding SQL_ASCII. */
const LAST_CHARACTER_SQL = `'\u{10FFFF}'`;
const beginsWithSql = (column: string): string =>
  `${column} >= $2::text AND ${column} < ($2::text || ${LAST_CHARACTER_SQL})`;
const HAS_LABEL_SQL = `labels IS NOT NULL AND EXISTS (
  SELECT FROM jsonb_each_text(labels) l WHERE ${containsSql('l.value')} OR l.key || '=' || l.value = $2::text)`;

const IS_RECENT_SQL = `partition = ${GROUP_PARAMETER}
  AND log_offset > (SELECT log_offset - ${MAX_SEARCHED_RECORDS} FROM ledger.checkpoint WHERE partition = ${GROUP_PARAMETER})`;
const RECENT_SQL = `(SELECT * FROM ledger.transfers WHERE ${IS_RECENT_SQL})`;

/**
 * The labels that the search text could refer to. The label index covers transfers of any age, but needs a key as well
 * as a value. So the text is tried as `key=value`, and as the value of each key that recent transfers use.
 */
const candidateLabelsSql = (recent: string): string => `
  SELECT jsonb_build_object(split_part($2::text, '=', 1), substr($2::text, strpos($2::text, '=') + 1)) AS labels
  UNION
  (SELECT DISTINCT jsonb_build_object(jsonb_object_keys(labels), $2::text)
     FROM (SELECT labels FROM ${recent} r WHERE labels IS NOT NULL
            ORDER BY log_offset DESC LIMIT ${SAMPLED_TRANSFERS}) sample ORDER BY 1 LIMIT ${MAX_SAMPLED_KEYS})`;

const SEARCH_SQL = `
(SELECT 'account' AS kind, name AS found FROM ledger.accounts WHERE ${containsSql('name')} OR ${HAS_LABEL_SQL} ${LIMIT_SQL})
UNION ALL
(SELECT 'transfer', id FROM (
   (SELECT id, group_id, log_offset FROM ledger.transfers WHERE ${beginsWithSql('id')} ORDER BY id ${LIMIT_SQL})
   UNION
   (SELECT id, group_id, log_offset FROM ledger.transfers WHERE ${beginsWithSql('group_id')} ORDER BY group_id ${LIMIT_SQL})
   UNION
   (SELECT id, group_id, log_offset FROM ledger.transfers
     WHERE partition = ${GROUP_PARAMETER} AND id IS NOT NULL AND log_offset = ANY (ARRAY(
       SELECT t.log_offset FROM (${candidateLabelsSql(RECENT_SQL)}) w, ledger.transfers_with_labels(w.labels, $3::text::bigint) t ${LIMIT_SQL})))
   UNION
   (SELECT id, group_id, log_offset FROM ledger.transfers
     WHERE ${IS_RECENT_SQL} AND id IS NOT NULL AND (${containsSql('coalesce(group_id, id)')} OR ${HAS_LABEL_SQL})
     ORDER BY log_offset DESC ${LIMIT_SQL})) matches
  ORDER BY length(coalesce(group_id, id)), log_offset DESC ${LIMIT_SQL})`;

/** A refused payment from another partition is the only transfer that has no row in its payee's partition. */
const IS_REFUSED_TO_SCOPE_SQL = `${IS_REFUSED_BY_NAME_SQL} AND result <> 'credit_account_not_found'
  AND ${accountInScopeSql(SCOPE_PARAMETER, 'ledger', 'unknown_credit')}`;
const IS_IN_SCOPE_SQL = `partition = ${GROUP_PARAMETER} AND (debit_account IN (SELECT handle FROM own)
  OR credit_account IN (SELECT handle FROM own) OR ${IS_REFUSED_TO_SCOPE_SQL})`;
const TAIL_START_SQL = `(SELECT log_offset - ${2 * MAX_SEARCHED_RECORDS} FROM ledger.checkpoint WHERE partition = ${GROUP_PARAMETER})`;
const NEWEST_SQL = `ORDER BY log_offset DESC LIMIT ${MAX_SEARCHED_RECORDS}`;
const beforeTailSql = (condition: string): string =>
  `(SELECT log_offset FROM ledger.transfers WHERE ${condition} AND log_offset <= ${TAIL_START_SQL} ${NEWEST_SQL})`;

/**
 * The newest transfers of the scope, however many other records follow them. A large scope has enough of them in the
 * tail of the log. Only for a smaller scope does Postgres go on to the indexes of the accounts.
 */
const RECENT_IN_SCOPE_SQL = `
  (SELECT id, group_id, log_offset, labels FROM ledger.transfers
    WHERE log_offset > ${TAIL_START_SQL} AND ${IS_IN_SCOPE_SQL} ${NEWEST_SQL})
  UNION ALL
  (SELECT id, group_id, log_offset, labels FROM ledger.transfers
    WHERE partition = ${GROUP_PARAMETER} AND log_offset = ANY (ARRAY(
      SELECT log_offset FROM own, LATERAL ${beforeTailSql('debit_account = own.handle')} debits
      UNION SELECT log_offset FROM own, LATERAL ${beforeTailSql('credit_account = own.handle')} credits
      UNION ${beforeTailSql(IS_REFUSED_TO_SCOPE_SQL)} ${NEWEST_SQL})) ${NEWEST_SQL})
  LIMIT ${MAX_SEARCHED_RECORDS}`;

/** Searches the scope's transfers of any age, unless all of them are among the recent ones. */
const anyAgeInScopeSql = (condition: string, order: string): string => `
  (SELECT id, group_id, log_offset FROM ledger.transfers
    WHERE (SELECT count(*) FROM recent) = ${MAX_SEARCHED_RECORDS} AND id IS NOT NULL AND ${condition} AND ${IS_IN_SCOPE_SQL}
    ORDER BY ${order} ${LIMIT_SQL})`;
const HAS_CANDIDATE_LABEL_SQL = `log_offset = ANY (ARRAY(
  SELECT t.log_offset FROM (${candidateLabelsSql('recent')}) w, ledger.transfers_with_labels(w.labels, NULL) t))`;

/** The search within the scope $4. Every limit counts only rows of the scope, so other rows cannot displace a match. */
const SCOPED_SEARCH_SQL = `
WITH own AS MATERIALIZED (SELECT handle, name, labels FROM ${accountsInScopeSql(SCOPE_PARAMETER)}),
     recent AS MATERIALIZED (${RECENT_IN_SCOPE_SQL})
(SELECT 'account' AS kind, name AS found FROM own WHERE ${containsSql('name')} OR ${HAS_LABEL_SQL}
  ORDER BY length(name), handle ${LIMIT_SQL})
UNION ALL
(SELECT 'transfer', id FROM (
   ${anyAgeInScopeSql(beginsWithSql('id'), 'id, log_offset')}
   UNION ${anyAgeInScopeSql(beginsWithSql('group_id'), 'group_id, log_offset')}
   UNION ${anyAgeInScopeSql(HAS_CANDIDATE_LABEL_SQL, 'log_offset DESC')}
   UNION
   SELECT id, group_id, log_offset FROM recent
    WHERE id IS NOT NULL AND (${beginsWithSql('id')} OR ${containsSql('coalesce(group_id, id)')} OR ${HAS_LABEL_SQL})) matches
  ORDER BY length(coalesce(group_id, id)), log_offset DESC ${LIMIT_SQL})`;

export async function querySearch(
  database: HistoryDatabase,
  group: number,
  { text, limit, scope }: SearchQuery,
): Promise<SearchResult> {
  const parameters = [String(group), text, String(limit), ...(scope ? [scopeParameter(scope)] : [])];
  const rows = await database.scan(scope ? SCOPED_SEARCH_SQL : SEARCH_SQL, parameters);
  const matchesOfKind = (kind: string): string[] =>
    rows.flatMap((row) => (row['kind'] === kind ? (row['found'] ?? []) : []));
  return { accounts: matchesOfKind('account'), transfers: matchesOfKind('transfer') };
}
