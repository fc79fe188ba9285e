/**
 * Lists the parts that `ledger.transfers` must have, so that the views and functions fail instead of answering without a
 * part that someone has detached or dropped. The list is the body of a function, because the first row of a new table
 * would stop every subscriber of all tables. An older release does not list the parts that it creates, and the next
 * session of this release adds them.
 */
import { subjectSql } from './callers';
import { accountNameSql, REQUESTED_AMOUNT_SQL } from './statements';

/** The SQLSTATE of a statement that needs a missing part. */
export const MISSING_PART_CODE = 'LN001';

const MISSING_PART_ADVICE =
  'Attach it again, or run "ledger-node rebuild-projection". See "A missing part" in docs/projection.md.';

/** A part with the offsets from `first` up to, but not including, `end`. */
export interface ListedPart {
  readonly name: string;
  readonly first: number;
  readonly end: number;
}

/** Returns SQL that replaces the list. */
export function partListSql(parts: readonly ListedPart[]): string {
  const column = (valueOf: (part: ListedPart) => string | number): string => `'{${parts.map(valueOf).join()}}'`;
  const names = column(({ name }) => `"${name.replaceAll(/["\\]/g, '\\$&').replaceAll("'", "''")}"`);
  return `
CREATE OR REPLACE FUNCTION ledger.transfer_parts() RETURNS TABLE (name text, first_offset bigint, end_offset bigint)
LANGUAGE sql STABLE PARALLEL SAFE ROWS 10 AS $function$
  SELECT * FROM unnest(${names}::text[], ${column(({ first }) => first)}::bigint[], ${column(({ end }) => end)}::bigint[])
$function$`;
}

/**
 * Returns the condition that a table is a part now. Unlike `pg_inherits`, this function does not depend on the snapshot,
 * and it leaves out a part whose DETACH CONCURRENTLY was cancelled.
 */
export function isAttachedSql(table: string): string {
  return `EXISTS (SELECT FROM pg_partition_ancestors(${table}) ancestor WHERE ancestor = 'ledger.transfers'::regclass)`;
}

/** The condition that the listed part `p` is missing. */
export const IS_MISSING_SQL = `NOT ${isAttachedSql(`to_regclass('ledger.' || quote_ident(p.name))`)}`;

function remoteNameSql(side: 'debit' | 'credit'): string {
  return `(CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_${side} ELSE (
          SELECT m.unknown_${side} FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END)`;
}

/** As a subquery, the function runs once for the whole statement. */
const HAS_ALL_PARTS_SQL = '(SELECT ledger.has_all_parts())';

/** Returns the views `transfer_history` and `account_statement`, with a further condition for the rows of each. */
export function historyViewsSql(inHistory: string, inStatement: string): string {
  return `
CREATE OR REPLACE VIEW ledger.transfer_history AS
SELECT t.partition, t.log_offset, t.time, t.id, t.kind,
       ${accountNameSql('debit', 'd')} AS debit_account,
       ${accountNameSql('credit', 'c')} AS credit_account,
       t.ledger,
       ${REQUESTED_AMOUNT_SQL} AS amount,
       t.amount_moved, t.result, t.code, t.user_data, t.metadata, coalesce(t.effective_time, t.time) AS effective_time,
       t.imported_time, t.balancing, t.refers_to, t.hold, t.amount_held, t.amount_released, h.status AS hold_status,
       t.expires_at, t.group_id, t.group_index, t.group_size, ${subjectSql('t')} AS subject, t.labels, t.force IS TRUE AS force
  FROM ledger.transfers t
  LEFT JOIN ledger.accounts d ON d.handle = t.debit_account
  LEFT JOIN ledger.accounts c ON c.handle = t.credit_account
  LEFT JOIN ledger.holds h ON h.partition = t.partition AND h.number = t.hold
 WHERE t.kind <> 'crossing' AND NOT starts_with(t.kind, 'arrival_') AND ${HAS_ALL_PARTS_SQL} AND ${inHistory};

CREATE OR REPLACE VIEW ledger.account_statement AS
SELECT a.name AS account, a.ledger, e.partition, e.log_offset, e.time, coalesce(e.effective_time, e.time) AS effective_time,
       e.id, replace(e.kind, 'arrival_', '') AS kind, e.side, coalesce(e.remote COLLATE "C", o.name) AS other_account,
       e.change, e.pending_change, e.credits - e.debits AS balance_after, coalesce(e.debits_pending, 0) AS debits_pending_after,
       coalesce(e.credits_pending, 0) AS credits_pending_after, e.code, e.user_data, ${subjectSql('e')} AS subject,
       e.labels, e.force IS TRUE AS force
  FROM (SELECT debit_account AS account, credit_account AS other, ${remoteNameSql('credit')} AS remote, 'debit' AS side,
               -amount_moved AS change, coalesce(amount_held, 0) - coalesce(amount_released, 0) AS pending_change,
               payer_debits AS debits, payer_credits AS credits, payer_debits_pending AS debits_pending,
               payer_credits_pending AS credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, labels, force, result
          FROM ledger.transfers t
        UNION ALL
        SELECT credit_account, debit_account, ${remoteNameSql('debit')}, 'credit', amount_moved,
               coalesce(amount_held, 0) - coalesce(amount_released, 0),
               payee_debits, payee_credits, payee_debits_pending, payee_credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, labels, force, result
          FROM ledger.transfers t) e
  JOIN ledger.accounts a ON a.handle = e.account
  JOIN ledger.accounts o ON o.handle = e.other
 WHERE e.result = 'ok' AND e.kind <> 'crossing' AND ${HAS_ALL_PARTS_SQL} AND ${inStatement};
`;
}

/** Returns `ledger.balance_at_offset`, which runs `checks` if the account was open. */
export function balanceAtOffsetSql(checks: string): string {
  return `
CREATE OR REPLACE FUNCTION ledger.balance_at_offset(of_account bigint, at_offset bigint)
RETURNS TABLE (debits_posted numeric, credits_posted numeric, debits_pending numeric, credits_pending numeric,
               posted numeric, as_of_offset bigint)
LANGUAGE plpgsql STABLE PARALLEL SAFE ROWS 1 SET plan_cache_mode = force_generic_plan AS $function$
DECLARE
  first_unread bigint;
BEGIN
  SELECT coalesce(e.debits, 0), coalesce(e.credits, 0), coalesce(e.debits_pending, 0), coalesce(e.credits_pending, 0),
         coalesce(e.credits - e.debits, 0), coalesce(e.log_offset, -1), coalesce(e.log_offset + 1, a.opened_offset)
    INTO debits_posted, credits_posted, debits_pending, credits_pending, posted, as_of_offset, first_unread
    FROM ledger.accounts a
    LEFT JOIN LATERAL (
      (SELECT t.log_offset, t.payer_debits AS debits, t.payer_credits AS credits, t.payer_debits_pending AS debits_pending,
              t.payer_credits_pending AS credits_pending
         FROM ledger.transfers t WHERE t.debit_account = of_account AND t.log_offset <= at_offset
        ORDER BY t.log_offset DESC LIMIT 1)
      UNION ALL
      (SELECT t.log_offset, t.payee_debits, t.payee_credits, t.payee_debits_pending, t.payee_credits_pending
         FROM ledger.transfers t WHERE t.credit_account = of_account AND t.log_offset <= at_offset
        ORDER BY t.log_offset DESC LIMIT 1)
      ORDER BY log_offset DESC LIMIT 1) e ON true
   WHERE a.handle = of_account AND a.opened_offset <= at_offset;
  IF NOT FOUND THEN
    RETURN;
  END IF;
  ${checks}
  RETURN NEXT;
END
$function$;`;
}

/** The part of the row that was found needs no check, so an active account costs no lookup in the catalog. */
export const LATER_PARTS_CHECK_SQL = `PERFORM ledger.require_part(p.name) FROM ledger.transfer_parts() p
    WHERE p.first_offset > as_of_offset AND p.end_offset > first_unread AND p.first_offset <= at_offset;`;

/** Returns `ledger.require_part`, which runs `checks` if the part is attached. */
export function requirePartSql(checks: string): string {
  return `CREATE OR REPLACE FUNCTION ledger.require_part(name text) RETURNS void LANGUAGE plpgsql STABLE PARALLEL SAFE AS $function$
BEGIN
  IF NOT ${isAttachedSql(`to_regclass('ledger.' || quote_ident(name))`)} THEN
    RAISE EXCEPTION 'The part ledger.% of the history was detached or dropped. ${MISSING_PART_ADVICE}', name
      USING ERRCODE = '${MISSING_PART_CODE}';
  END IF;${checks}
END
$function$;`;
}

export const PART_LIST_MIGRATION = `
${partListSql([])};
COMMENT ON FUNCTION ledger.transfer_parts() IS 'The parts that ledger.transfers must have. The node maintains this list.';

${requirePartSql('')}

-- A reader of the views over all partitions need not have access to this schema, so this runs as its owner.
CREATE FUNCTION ledger.has_all_parts() RETURNS boolean
LANGUAGE plpgsql STABLE PARALLEL SAFE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $function$
BEGIN
  PERFORM ledger.require_part(p.name) FROM ledger.transfer_parts() p;
  RETURN true;
END
$function$;
GRANT EXECUTE ON FUNCTION ledger.transfer_parts(), ledger.require_part(text), ledger.has_all_parts() TO PUBLIC;
${balanceAtOffsetSql(LATER_PARTS_CHECK_SQL)}

CREATE OR REPLACE FUNCTION ledger.shifted_across(moment timestamptz) RETURNS SETOF ledger.shifted_records
LANGUAGE plpgsql STABLE STRICT PARALLEL SAFE ROWS 2
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off AS $function$
DECLARE
  run ledger.shifted_records;
BEGIN
  FOR run IN SELECT * FROM ledger.shifted_records
              WHERE tstzrange(least(time, batch_time), greatest(time, batch_time), '[]') @> moment LOOP
    PERFORM ledger.require_part(p.name) FROM ledger.transfer_parts() p
      WHERE p.end_offset > run.first_offset AND p.first_offset <= run.last_offset;
    RETURN NEXT run;
  END LOOP;
END
$function$;
${historyViewsSql('true', 'true')}`;
