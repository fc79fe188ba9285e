/**
 * Makes the views of the history fail once a part of it is retired, because a sum of the rest looks like the total. Each
 * gets a twin with the rows that are kept. Neither is built on the other, so a reader needs privileges on only one.
 */
import { eventsViewSql, IS_KEPT_SQL } from '../events';
import { historyViewsSql } from './part-list';
import { isShownSql, RETIRED_CODE } from './retired-history';

export const KEPT_VIEW_PREFIX = 'kept_';

/** Turns the definitions of views into those of their twins. */
export function keptViewsSql(sql: string): string {
  return sql.replaceAll(
    /(?<=\bledger\.)(?:transfer_history|account_statement|events|sagas)\b/g,
    `${KEPT_VIEW_PREFIX}$&`,
  );
}

/** Returns a condition that fails if history is retired. As a subquery, it runs once, and also if no row matches. */
export function isWholeSql(view: string): string {
  return `(SELECT ledger.require_whole_history(ledger.retired_before(), '${view}'))`;
}

/**
 * Returns the view `events` and its twin.
 * @param accountPartition SQL for the partition of the account `a`
 */
export function eventsViewsSql(accountPartition: string): string {
  const sql = eventsViewSql(accountPartition).replace('CREATE VIEW', 'CREATE OR REPLACE VIEW');
  return sql.replaceAll(IS_KEPT_SQL, isWholeSql('events')) + keptViewsSql(sql);
}

export const KEPT_VIEWS_MIGRATION = `
-- The horizon is an argument, so that a reader of the views over all partitions needs no access to this schema.
CREATE FUNCTION ledger.require_whole_history(horizon timestamptz, view_name text) RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL SAFE AS $function$
BEGIN
  IF horizon IS NULL THEN
    RETURN true;
  END IF;
  RAISE EXCEPTION 'The history before % was retired from this database, so the view % would show only a part of it. The view ${KEPT_VIEW_PREFIX}% has the rows from that time on. See "Retire closed periods" in docs/postgres.md.',
    to_char((horizon - timestamptz 'epoch') + timestamp 'epoch', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'), view_name, view_name
    USING ERRCODE = '${RETIRED_CODE}';
END
$function$;
GRANT EXECUTE ON FUNCTION ledger.require_whole_history(timestamptz, text) TO PUBLIC;
${keptViewsSql(historyViewsSql(`(${isShownSql('t')} OR h.status = 'pending')`, isShownSql('e')))}
COMMENT ON VIEW ledger.kept_transfer_history IS 'Like transfer_history, but only the rows from retired_before() on, and older open holds.';
COMMENT ON VIEW ledger.kept_account_statement IS 'Like account_statement, but only the rows from retired_before() on. Their sum is not the balance.';
${historyViewsSql(isWholeSql('transfer_history'), isWholeSql('account_statement'))}
${eventsViewsSql('(SELECT min(partition) FROM ledger.checkpoint)')}`;
