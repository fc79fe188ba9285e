/**
 * Schema migration 7: partitions `ledger.transfers` by offset. The existing table and its indexes become the first
 * part, so no row is rewritten. The migration fails if a user's view depends on the table, because that view would then
 * see only the first part.
 */
import { ACCOUNT_STATEMENT_SQL, TRANSFER_HISTORY_SQL } from './transfer-kind-views';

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

${TRANSFER_HISTORY_SQL.replace('CREATE VIEW', 'CREATE OR REPLACE VIEW')}
${ACCOUNT_STATEMENT_SQL.replace('CREATE VIEW', 'CREATE OR REPLACE VIEW')}
`;
