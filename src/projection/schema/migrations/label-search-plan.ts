/** Postgres plans an SQL function with settings again for every call, while PL/pgSQL keeps the plan. */
export const LABEL_SEARCH_PLAN_MIGRATION = `
CREATE OR REPLACE FUNCTION ledger.transfers_with_labels(wanted jsonb, max_rows bigint)
RETURNS TABLE (log_offset bigint, effective_time timestamptz) LANGUAGE plpgsql STABLE PARALLEL SAFE
SET enable_bitmapscan = on SET enable_indexscan = off SET enable_seqscan = off
SET plan_cache_mode = force_generic_plan SET max_parallel_workers_per_gather = 0 SET jit = off AS $function$
BEGIN
  RETURN QUERY SELECT t.log_offset, t.effective_time FROM ledger.transfers t WHERE t.labels @> wanted LIMIT max_rows;
END
$function$;
`;
