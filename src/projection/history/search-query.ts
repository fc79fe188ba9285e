/** Finds the accounts and transfers whose names, ids or labels contain a text. */
import { type SearchQuery, type SearchResult } from '../../ledger/history';
import { type HistoryDatabase } from './history-database';

/**
 * Number of recent records that are searched for a substring. The number is limited because no index supports such a
 * search.
 */
const MAX_SEARCHED_RECORDS = 50_000;
const SAMPLED_TRANSFERS = 1_000;
const MAX_SAMPLED_KEYS = 32;

const GROUP_PARAMETER = '$1::text::integer';
const LIMIT_SQL = 'LIMIT $3::text::bigint';

const containsSql = (column: string): string => `strpos(lower(${column} COLLATE "C"), lower($2::text COLLATE "C")) > 0`;
const beginsWithSql = (column: string): string => `${column} >= $2::text AND ${column} < ($2::text || chr(1114111))`;
const HAS_LABEL_SQL = `labels IS NOT NULL AND EXISTS (
  SELECT FROM jsonb_each_text(labels) l WHERE ${containsSql('l.value')} OR l.key || '=' || l.value = $2::text)`;

const IS_RECENT_SQL = `partition = ${GROUP_PARAMETER}
  AND log_offset > (SELECT log_offset - ${MAX_SEARCHED_RECORDS} FROM ledger.checkpoint WHERE partition = ${GROUP_PARAMETER})`;

/**
 * The labels that the search text could refer to. The label index covers transfers of any age, but needs a key as well
 * as a value. So the text is tried as `key=value`, and as the value of each key that recent transfers use.
 */
const CANDIDATE_LABELS_SQL = `
  SELECT jsonb_build_object(split_part($2::text, '=', 1), substr($2::text, strpos($2::text, '=') + 1)) AS labels
  UNION
  (SELECT DISTINCT jsonb_build_object(jsonb_object_keys(labels), $2::text)
     FROM (SELECT labels FROM ledger.transfers WHERE ${IS_RECENT_SQL} AND labels IS NOT NULL
            ORDER BY log_offset DESC LIMIT ${SAMPLED_TRANSFERS}) sample LIMIT ${MAX_SAMPLED_KEYS})`;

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
       SELECT t.log_offset FROM (${CANDIDATE_LABELS_SQL}) w, ledger.transfers_with_labels(w.labels, $3::text::bigint) t ${LIMIT_SQL})))
   UNION
   (SELECT id, group_id, log_offset FROM ledger.transfers
     WHERE ${IS_RECENT_SQL} AND id IS NOT NULL AND (${containsSql('coalesce(group_id, id)')} OR ${HAS_LABEL_SQL})
     ORDER BY log_offset DESC ${LIMIT_SQL})) matches
  ORDER BY length(coalesce(group_id, id)), log_offset DESC ${LIMIT_SQL})`;

export async function querySearch(
  database: HistoryDatabase,
  group: number,
  { text, limit }: SearchQuery,
): Promise<SearchResult> {
  const rows = await database.scan(SEARCH_SQL, [String(group), text, String(limit)]);
  const matchesOfKind = (kind: string): string[] =>
    rows.flatMap((row) => (row['kind'] === kind ? (row['found'] ?? []) : []));
  return { accounts: matchesOfKind('account'), transfers: matchesOfKind('transfer') };
}
