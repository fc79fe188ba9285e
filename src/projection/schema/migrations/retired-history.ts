/**
 * Lets closed periods leave the database; docs/internals/retirement.md has the design. The horizon is in the bodies of
 * functions, for the same reason as the list of parts. The migration changes no answer, so an older release can still use
 * the schema until something is retired.
 */
import { eventsViewSql } from '../events';
import { balanceAtOffsetSql, historyViewsSql, LATER_PARTS_CHECK_SQL, requirePartSql } from './part-list';

/** The SQLSTATE of a question about retired history. */
export const RETIRED_CODE = 'LN002';

const RETIRED_ADVICE =
  'Ask about a later time. Older history is in the log or its archive, from which a node without --history-retention ' +
  'fills an empty database. See "Retire closed periods" in docs/projection.md.';

/** The parts that have only the rows which later questions still need. */
export const KEPT_PART_PREFIX = 'transfers_kept_';

/** A question about a close looks up the moments from this long before it on. */
export const CLOSE_MARGIN_SQL = `interval '2 microseconds'`;

/** Returns SQL that makes a function return a constant, which Postgres then folds into the plans. */
export function constantSql(name: 'retired_before' | 'first_kept_offset' | 'swept_before', value: string): string {
  const type = name === 'first_kept_offset' ? 'bigint' : 'timestamptz';
  return `CREATE OR REPLACE FUNCTION ledger.${name}() RETURNS ${type}
LANGUAGE sql STABLE PARALLEL SAFE AS $function$ SELECT ${value}::${type} $function$;`;
}

/** @param columns the three columns as the texts of arrays */
export function retiredClosesSql([times, firsts, lasts]: readonly string[]): string {
  return `CREATE OR REPLACE FUNCTION ledger.retired_closes() RETURNS TABLE (before timestamptz, first_offset bigint, last_offset bigint)
LANGUAGE sql STABLE PARALLEL SAFE ROWS 10 AS $function$
  SELECT * FROM unnest('${times}'::timestamptz[], '${firsts}'::bigint[], '${lasts}'::bigint[])
$function$;`;
}

export const NOTHING_RETIRED_SQL = `
${constantSql('retired_before', 'NULL')}
${constantSql('swept_before', 'NULL')}
${constantSql('first_kept_offset', '0')}
${retiredClosesSql(['{}', '{}', '{}'])}`;

const OFFSET_CHECK_SQL = `IF at_offset < ledger.first_kept_offset() - 1 THEN
    PERFORM ledger.refuse_retired() WHERE NOT EXISTS (
      SELECT FROM ledger.retired_closes() c WHERE at_offset BETWEEN c.first_offset - 1 AND c.last_offset);
  END IF;`;

/** A query of the catalog uses the transaction's snapshot, whereas a query of the parent table finds the newest parts. */
export const SNAPSHOT_CHECK_SQL = `
  IF starts_with(name, '${KEPT_PART_PREFIX}') THEN
    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('ledger.' || quote_ident(name))) THEN
      RAISE EXCEPTION 'History was retired after this transaction began. Repeat the transaction.'
        USING ERRCODE = 'serialization_failure';
    END IF;
  END IF;`;

export function isShownSql(row: string): string {
  return `(greatest(${row}.time, ${row}.effective_time) < (SELECT ledger.retired_before())) IS NOT TRUE`;
}

export const REFUSE_RETIRED_SQL = `CREATE FUNCTION ledger.refuse_retired() RETURNS boolean LANGUAGE plpgsql STABLE PARALLEL SAFE AS $function$
BEGIN
  RAISE EXCEPTION 'The history before % was retired from this database. ${RETIRED_ADVICE}',
    to_char(ledger.retired_before() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') USING ERRCODE = '${RETIRED_CODE}';
END
$function$;`;

export const RETIRED_HISTORY_MIGRATION = `
${NOTHING_RETIRED_SQL}
COMMENT ON FUNCTION ledger.retired_before() IS 'The history before this time was retired. Null if nothing was.';
COMMENT ON FUNCTION ledger.swept_before() IS 'Equals retired_before() once the node has removed the retired rows.';
COMMENT ON FUNCTION ledger.first_kept_offset() IS 'All rows from this offset on exist.';
COMMENT ON FUNCTION ledger.retired_closes() IS 'The retired closes whose balances are kept, with the offsets of their moments.';

${REFUSE_RETIRED_SQL}

CREATE FUNCTION ledger.require_history(moment timestamptz) RETURNS boolean LANGUAGE plpgsql STABLE PARALLEL SAFE AS $function$
BEGIN
  IF moment < ledger.retired_before() AND moment > timestamptz 'epoch' THEN
    PERFORM ledger.refuse_retired() WHERE NOT EXISTS (
      SELECT FROM ledger.retired_closes() c WHERE moment BETWEEN c.before - ${CLOSE_MARGIN_SQL} AND c.before);
  END IF;
  RETURN true;
END
$function$;
COMMENT ON FUNCTION ledger.require_history(timestamptz) IS 'Fails if the balances at this moment were retired.';
GRANT EXECUTE ON FUNCTION ledger.retired_before(), ledger.first_kept_offset(), ledger.retired_closes(), ledger.refuse_retired(),
  ledger.require_history(timestamptz) TO PUBLIC;

CREATE OR REPLACE FUNCTION ledger.offset_at(moment timestamptz, of_partition integer DEFAULT 0) RETURNS bigint
LANGUAGE sql STABLE PARALLEL SAFE AS $function$
  SELECT coalesce((SELECT last_offset FROM ledger.batches
                    WHERE partition = of_partition AND time <= moment ORDER BY time DESC LIMIT 1), -1)
   WHERE ledger.require_history(moment)
$function$;
${requirePartSql(SNAPSHOT_CHECK_SQL)}
${balanceAtOffsetSql(`${OFFSET_CHECK_SQL}\n  ${LATER_PARTS_CHECK_SQL}`)}
${historyViewsSql(`(${isShownSql('t')} OR h.status = 'pending')`, isShownSql('e'))}
${eventsViewSql('(SELECT min(partition) FROM ledger.checkpoint)').replace('CREATE VIEW', 'CREATE OR REPLACE VIEW')}`;
