/**
 * Schema migration 17. A cross-partition request has one time in all partitions, so its records are *shifted*: their
 * time differs from that of their batch. Only the times of batches increase with the offset. A query for a moment
 * therefore cuts the log at the last batch up to that moment, and then corrects for the records on the wrong side of
 * the cut. These belong to the requests that were in flight at that moment, so there are few of them.
 */

const INTERVAL_SQL = `tstzrange(least(time, batch_time), greatest(time, batch_time), '[]')`;
const LAST_OFFSET = Number.MAX_SAFE_INTEGER;

/** These functions are planned once per session, possibly while the tables are too small for an index to pay. */
const PLAN_SETTINGS_SQL = 'SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off';

/** Returns SQL for the time of the batch that contains the record of `row`. */
export function batchTimeSql(row: string): string {
  return `(SELECT r.time FROM ledger.batches r WHERE r.partition = ${row}.partition AND r.last_offset >= ${row}.log_offset
            ORDER BY r.last_offset LIMIT 1)`;
}

/** Returns SQL for the successful transfers of the run `s` that meet a condition. OFFSET 0 forces one lookup per run. */
function transfersOfRunSql(condition: string): string {
  return `SELECT t.* FROM ledger.transfers t
           WHERE ${condition} AND t.log_offset BETWEEN s.first_offset AND s.last_offset
             AND t.result = 'ok' AND (t.effective_time IS NULL OR NOT only_undated) OFFSET 0`;
}

function sideCorrectionSql(side: 'debit' | 'credit'): string {
  return `SELECT coalesce(sum(sign * t.amount_moved), 0) AS moved, max(t.log_offset) FILTER (WHERE sign > 0) AS added,
                 coalesce(sum(sign * (coalesce(t.amount_held, 0) - coalesce(t.amount_released, 0))), 0) AS pending
            FROM ledger.shifted_across(moment) s, LATERAL (${transfersOfRunSql(`t.${side}_account = of_account`)}) t,
                 LATERAL (SELECT ((t.time, t.log_offset) <= (moment, at_offset))::integer - (t.log_offset <= cut)::integer AS sign) d
           WHERE t.log_offset <= visible`;
}

/** Returns SQL for the totals of `account_name` at `moment`, in the columns of `ledger.balance_at_offset`. */
export function balanceAtMomentSql(schema: string, partition: number): string {
  return `SELECT b.debits_posted, b.credits_posted, b.debits_pending, b.credits_pending, b.credits_posted - b.debits_posted, b.as_of_offset
    FROM ${schema}.accounts a, ${totalsAtMomentSql(schema, partition, false)} b
   WHERE a.name = account_name AND (a.opened_at <= moment OR b.debits_posted + b.credits_posted + b.debits_pending + b.credits_pending > 0)`;
}

export function effectiveBalanceSql(schema: string, partition: number): string {
  return `SELECT b.credits_posted - b.debits_posted + ${schema}.dated_sum(a.handle, true, moment) - ${schema}.dated_sum(a.handle, false, moment)
    FROM ${schema}.accounts a, ${totalsAtMomentSql(schema, partition, true)} b WHERE a.name = account_name`;
}

export function totalsAtMomentSql(schema: string, partition: number, onlyUndated: boolean): string {
  return `${schema}.totals_at(a.handle, moment, ${LAST_OFFSET}, ${schema}.offset_at(moment, ${partition}), ${LAST_OFFSET}, ${onlyUndated})`;
}

export const SHIFTED_RECORDS_MIGRATION = `
CREATE TABLE ledger.shifted_records (
  partition integer NOT NULL,
  last_offset bigint NOT NULL,
  first_offset bigint NOT NULL,
  time timestamptz NOT NULL,
  batch_time timestamptz NOT NULL,
  PRIMARY KEY (partition, last_offset)
);
CREATE INDEX shifted_records_interval ON ledger.shifted_records USING gist (${INTERVAL_SQL});
COMMENT ON TABLE ledger.shifted_records IS 'Runs of records that have the time of a cross-partition request instead of the time of their batch.';
COMMENT ON COLUMN ledger.dated_totals.by_effective IS 'True if the row is grouped by effective time, false if by the time of the batch.';
COMMENT ON COLUMN ledger.crossings.start_offset IS 'The offset of the record in the payer''s partition that started the transfer, or from 2^45 up a number that its coordinator gave it.';
COMMENT ON COLUMN ledger.crossings.began_at IS 'Like ended_at, the time at which this partition logged the step. The time of the transfer is in ledger.transfers.';
COMMENT ON FUNCTION ledger.offset_at(timestamptz, integer) IS 'The offset of the last record that was logged at or before a time; -1 if there is none.';

CREATE TABLE ledger.rounds (
  log_offset bigint NOT NULL,
  time timestamptz NOT NULL,
  positions bytea NOT NULL,
  PRIMARY KEY (time, log_offset)
);
COMMENT ON TABLE ledger.rounds IS 'For the records after log_offset that were decided together: their order over all partitions, as 32-bit little-endian numbers.';

-- Roles that could call the balance functions keep that permission.
DO $grants$
DECLARE
  reader oid;
BEGIN
  FOR reader IN SELECT a.grantee FROM pg_class c, aclexplode(c.relacl) a
                 WHERE c.oid = 'ledger.batches'::regclass AND a.privilege_type = 'SELECT' LOOP
    EXECUTE format('GRANT SELECT ON ledger.shifted_records, ledger.rounds TO %s', CASE reader WHEN 0 THEN 'PUBLIC' ELSE reader::regrole::text END);
  END LOOP;
END
$grants$;

-- The runs whose time and batch time enclose a moment. No other record can be on the wrong side of its cut.
CREATE FUNCTION ledger.shifted_across(moment timestamptz) RETURNS SETOF ledger.shifted_records
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE ROWS 2 ${PLAN_SETTINGS_SQL} AS $function$
BEGIN
  RETURN QUERY SELECT * FROM ledger.shifted_records WHERE ${INTERVAL_SQL} @> moment;
END
$function$;

-- An account's totals up to the position (moment, at_offset) in order of time, without the records after "visible".
-- If moment is null, these are the totals at the cut. With only_undated, a transfer that has an effective time counts
-- at the time of its batch, which is where ledger.dated_totals expects it.
CREATE FUNCTION ledger.totals_at(of_account bigint, moment timestamptz, at_offset bigint, cut bigint, visible bigint, only_undated boolean,
  OUT debits_posted numeric, OUT credits_posted numeric, OUT debits_pending numeric, OUT credits_pending numeric, OUT as_of_offset bigint)
LANGUAGE plpgsql STABLE PARALLEL SAFE ${PLAN_SETTINGS_SQL} AS $function$
BEGIN
  SELECT b.debits_posted, b.credits_posted, b.debits_pending, b.credits_pending, b.as_of_offset
    INTO debits_posted, credits_posted, debits_pending, credits_pending, as_of_offset FROM ledger.balance_at_offset(of_account, cut) b;
  IF NOT FOUND THEN
    SELECT 0, 0, 0, 0, -1 INTO debits_posted, credits_posted, debits_pending, credits_pending, as_of_offset;
  END IF;
  IF EXISTS (SELECT FROM ledger.shifted_across(moment)) THEN
    SELECT debits_posted + d.moved, credits_posted + c.moved, debits_pending + d.pending, credits_pending + c.pending,
           greatest(as_of_offset, d.added, c.added)
      INTO debits_posted, credits_posted, debits_pending, credits_pending, as_of_offset
      FROM (${sideCorrectionSql('debit')}) d, (${sideCorrectionSql('credit')}) c;
  END IF;
END
$function$;

-- What must be added to the figures at the cut to get those before a moment, for each account that is affected. An
-- account counts as open from its first posting, which can be earlier than the request that opened the account.
CREATE FUNCTION ledger.corrections_before(moment timestamptz, cut bigint, only_undated boolean)
RETURNS TABLE (account bigint, debits numeric, credits numeric, first_postings integer, opened integer)
LANGUAGE plpgsql STABLE PARALLEL SAFE ROWS 100 ${PLAN_SETTINGS_SQL} AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM ledger.shifted_across(moment)) THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT c.handle, c.debit, c.credit, (k.total + c.debit + c.credit > 0)::integer - (k.total > 0)::integer,
         (SELECT (a.opened_at < moment OR k.total + c.debit + c.credit > 0)::integer - (a.opened_offset <= cut)::integer
            FROM ledger.accounts a WHERE a.handle = c.handle)
    FROM (SELECT p.handle, sum(s.sign * p.debit) AS debit, sum(s.sign * p.credit) AS credit
            FROM (SELECT r.*, (r.time < moment)::integer - (r.last_offset <= cut)::integer AS sign FROM ledger.shifted_across(moment) r) s,
                 LATERAL (SELECT side.* FROM (${transfersOfRunSql('t.partition = s.partition')}) t,
                                 LATERAL (VALUES (t.debit_account, t.amount_moved, 0), (t.credit_account, 0, t.amount_moved)) side
                          UNION ALL
                          SELECT a.handle, 0, 0 FROM ledger.accounts a
                           WHERE a.opened_offset BETWEEN s.first_offset AND s.last_offset) p (handle, debit, credit)
           WHERE s.sign <> 0 GROUP BY 1) c,
         LATERAL (SELECT coalesce(sum(b.debits_posted + b.credits_posted), 0) AS total FROM ledger.balance_at_offset(c.handle, cut) b) k;
END
$function$;

CREATE OR REPLACE FUNCTION ledger.balance_at(account_name text, moment timestamptz)
RETURNS TABLE (debits_posted numeric, credits_posted numeric, debits_pending numeric, credits_pending numeric,
               posted numeric, as_of_offset bigint)
LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  ${balanceAtMomentSql('ledger', 0)}
$function$;

CREATE OR REPLACE FUNCTION ledger.effective_balance(account_name text, moment timestamptz) RETURNS numeric
LANGUAGE sql STABLE PARALLEL SAFE AS $function$
  ${effectiveBalanceSql('ledger', 0)}
$function$;
`;
