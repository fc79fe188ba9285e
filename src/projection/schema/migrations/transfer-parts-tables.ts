/**
 * Schema migration 7: partitions `ledger.transfers` by offset. The existing table and its indexes become the first
 * part, so no row is rewritten. The migration fails if a user's view depends on the table, because that view would then
 * see only the first part.
 */
export const TRANSFER_PARTS_MIGRATION = `
DO $check$
DECLARE
  others text;
BEGIN
  SELECT string_agg(DISTINCT r.ev_class::regclass::text, ', ') INTO others
    FROM pg_depend d
    JOIN pg_rewrite r ON d.classid = 'pg_rewrite'::regclass AND r.oid = d.objid
    JOIN pg_class c ON c.oid = r.ev_class
   WHERE d.refclassid = 'pg_class'::regclass AND d.refobjid = 'ledger.transfers'::regclass
     AND c.relnamespace <> (SELECT relnamespace FROM pg_class WHERE oid = 'ledger.transfers'::regclass);
  IF others IS NOT NULL THEN
    RAISE EXCEPTION 'the table ledger.transfers is to be replaced by one in parts, and these depend on it: %', others
      USING HINT = 'Drop them, and make them again afterwards.';
  END IF;
END
$check$;

ALTER TABLE ledger.transfers RENAME TO transfers_0;
ALTER TABLE ledger.transfers_0 RENAME CONSTRAINT transfers_pkey TO transfers_0_pkey;
ALTER INDEX ledger.transfers_id RENAME TO transfers_0_id;
ALTER INDEX ledger.transfers_debit RENAME TO transfers_0_debit;
ALTER INDEX ledger.transfers_credit RENAME TO transfers_0_credit;
ALTER INDEX ledger.transfers_time RENAME TO transfers_0_time;
ALTER INDEX ledger.transfers_debit_effective RENAME TO transfers_0_debit_effective;
ALTER INDEX ledger.transfers_credit_effective RENAME TO transfers_0_credit_effective;
ALTER INDEX ledger.transfers_effective RENAME TO transfers_0_effective;
ALTER INDEX ledger.transfers_refers_to RENAME TO transfers_0_refers_to;
ALTER INDEX ledger.transfers_group RENAME TO transfers_0_group;

CREATE TABLE ledger.transfers (LIKE ledger.transfers_0 INCLUDING DEFAULTS INCLUDING CONSTRAINTS INCLUDING COMMENTS)
  PARTITION BY RANGE (log_offset);
COMMENT ON TABLE ledger.transfers IS 'Every transfer and every expiry of a hold, partitioned by offset. The indexes are on the individual parts.';
-- These defaults apply to nearly every row, so the projector does not have to send them.
ALTER TABLE ledger.transfers
  ALTER COLUMN kind SET DEFAULT 'plain', ALTER COLUMN result SET DEFAULT 'ok',
  ALTER COLUMN spends_id SET DEFAULT true, ALTER COLUMN balancing SET DEFAULT false;

DO $carry$
DECLARE
  beyond bigint;
  may record;
BEGIN
  -- Copy the privileges of the old table to the new one.
  FOR may IN SELECT a.privilege_type, a.grantee FROM pg_class c, aclexplode(c.relacl) a
              WHERE c.oid = 'ledger.transfers_0'::regclass AND a.grantee <> c.relowner LOOP
    EXECUTE format('GRANT %s ON ledger.transfers TO %s', may.privilege_type,
                   CASE may.grantee WHEN 0 THEN 'PUBLIC' ELSE may.grantee::regrole::text END);
  END LOOP;
  SELECT (max(log_offset) / 2097152 + 1) * 2097152 INTO beyond FROM ledger.transfers_0;
  IF beyond IS NULL THEN
    DROP TABLE ledger.transfers_0 CASCADE;
  ELSE
    EXECUTE format('ALTER TABLE ledger.transfers ATTACH PARTITION ledger.transfers_0 FOR VALUES FROM (MINVALUE) TO (%s)', beyond);
  END IF;
END
$carry$;

CREATE OR REPLACE VIEW ledger.transfer_history AS
SELECT t.partition,
       t.log_offset,
       t.time,
       t.id,
       t.kind,
       coalesce(d.name, t.unknown_debit) AS debit_account,
       coalesce(c.name, t.unknown_credit) AS credit_account,
       t.ledger,
       t.amount,
       t.amount_moved,
       t.result,
       t.code,
       t.user_data,
       t.metadata,
       coalesce(t.effective_time, t.time) AS effective_time,
       t.imported_time,
       t.balancing,
       t.refers_to,
       t.hold,
       t.amount_held,
       t.amount_released,
       h.status AS hold_status,
       t.expires_at,
       t.group_id,
       t.group_index,
       t.group_size
  FROM ledger.transfers t
  LEFT JOIN ledger.accounts d ON d.handle = t.debit_account
  LEFT JOIN ledger.accounts c ON c.handle = t.credit_account
  LEFT JOIN ledger.holds h ON h.partition = t.partition AND h.number = t.hold;

CREATE OR REPLACE VIEW ledger.account_statement AS
SELECT a.name AS account,
       a.ledger,
       e.partition,
       e.log_offset,
       e.time,
       coalesce(e.effective_time, e.time) AS effective_time,
       e.id,
       e.kind,
       e.side,
       o.name AS other_account,
       e.change,
       e.pending_change,
       e.credits - e.debits AS balance_after,
       coalesce(e.debits_pending, 0) AS debits_pending_after,
       coalesce(e.credits_pending, 0) AS credits_pending_after,
       e.code,
       e.user_data
  FROM (SELECT debit_account AS account, credit_account AS other, 'debit' AS side, -amount_moved AS change,
               coalesce(amount_held, 0) - coalesce(amount_released, 0) AS pending_change,
               payer_debits AS debits, payer_credits AS credits, payer_debits_pending AS debits_pending,
               payer_credits_pending AS credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, result
          FROM ledger.transfers
        UNION ALL
        SELECT credit_account, debit_account, 'credit', amount_moved,
               coalesce(amount_held, 0) - coalesce(amount_released, 0),
               payee_debits, payee_credits, payee_debits_pending, payee_credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, result
          FROM ledger.transfers) e
  JOIN ledger.accounts a ON a.handle = e.account
  JOIN ledger.accounts o ON o.handle = e.other
 WHERE e.result = 'ok';

`;
