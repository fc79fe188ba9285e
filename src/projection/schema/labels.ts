/** Schema migration 12: labels of transfers and accounts, and holds that can be changed. */
import { HISTORY_VIEW_SQL, STATEMENT_VIEW_SQL } from './cross-transfers';
import { ACCOUNT_BALANCES_SQL } from './views';

/**
 * The label index of one part of `ledger.transfers`. Each `%` stands for the name of the part. Rows without labels are
 * not indexed, so they cost nothing.
 */
const LABEL_INDEX_SQL_TEMPLATE =
  'CREATE INDEX %_labels ON ledger.% USING gin (labels jsonb_path_ops) WHERE labels IS NOT NULL;';

export const HISTORY_WITH_LABELS_SQL = HISTORY_VIEW_SQL.replace(' AS subject\n', ' AS subject, t.labels\n');

export const STATEMENT_WITH_LABELS_SQL = STATEMENT_VIEW_SQL.replace(
  ' AS subject\n',
  ' AS subject, e.labels\n',
).replaceAll('code, user_data, result', 'code, user_data, labels, result');

export const BALANCES_WITH_LABELS_SQL = ACCOUNT_BALANCES_SQL.replace('CREATE VIEW', 'CREATE OR REPLACE VIEW').replace(
  'a.handle\n',
  'a.handle, a.labels\n',
);

export const LABELS_MIGRATION = `
ALTER TABLE ledger.transfers ADD COLUMN labels jsonb;
ALTER TABLE ledger.accounts ADD COLUMN labels jsonb;
COMMENT ON COLUMN ledger.transfers.labels IS 'The current labels, including inherited ones. Null: none. Search with @>.';
COMMENT ON COLUMN ledger.accounts.labels IS 'The current labels. Null: none. Search with @>.';
COMMENT ON COLUMN ledger.transfers.kind IS 'plain, pending, post, void, adjust, reversal, or expiry for a hold that timed out.';
COMMENT ON COLUMN ledger.holds.amount IS 'The amount on hold. For an ended hold, the amount that was on hold when it ended.';
CREATE INDEX accounts_labels ON ledger.accounts USING gin (labels jsonb_path_ops) WHERE labels IS NOT NULL;

CREATE TABLE ledger.label_changes (
  log_offset bigint PRIMARY KEY,
  kind text COLLATE "C" NOT NULL,
  key bigint NOT NULL,
  labels_before jsonb
);
COMMENT ON TABLE ledger.label_changes IS 'The labels before each change, so that a restore can take the change back.';
COMMENT ON COLUMN ledger.label_changes.key IS 'For the kind account, its handle. For the kind transfer, its offset.';

DO $parts$
DECLARE
  part text;
BEGIN
  FOR part IN SELECT c.relname FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid
               WHERE i.inhparent = 'ledger.transfers'::regclass LOOP
    EXECUTE replace('${LABEL_INDEX_SQL_TEMPLATE}', '%', part);
  END LOOP;
END
$parts$;

${HISTORY_WITH_LABELS_SQL}
${STATEMENT_WITH_LABELS_SQL}
${BALANCES_WITH_LABELS_SQL}
`;

/**
 * Defines a function that finds transfers by label. History queries disable bitmap scans, but the GIN index on labels
 * requires them, so the function enables them. If `max_rows` is null, the function returns all matches.
 */
export const TRANSFERS_WITH_LABELS_SQL = `
CREATE FUNCTION ledger.transfers_with_labels(wanted jsonb, max_rows bigint)
RETURNS TABLE (log_offset bigint, effective_time timestamptz)
LANGUAGE sql STABLE PARALLEL SAFE SET enable_bitmapscan = on SET enable_indexscan = off SET enable_seqscan = off AS $function$
  SELECT t.log_offset, t.effective_time FROM ledger.transfers t WHERE t.labels @> wanted LIMIT max_rows
$function$;
`;
