/** Schema migration 12: labels of transfers and accounts, and holds that can be changed. */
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
    EXECUTE replace('CREATE INDEX %_labels ON ledger.% USING gin (labels jsonb_path_ops) WHERE labels IS NOT NULL;', '%', part);
  END LOOP;
END
$parts$;

CREATE OR REPLACE VIEW ledger.transfer_history AS
SELECT t.partition,
       t.log_offset,
       t.time,
       t.id,
       t.kind,
       coalesce((CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_debit ELSE (
          SELECT m.unknown_debit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END), d.name) AS debit_account,
       coalesce((CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_credit ELSE (
          SELECT m.unknown_credit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END), c.name) AS credit_account,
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
       t.group_size,
       (SELECT CASE WHEN w.first_offset <= t.log_offset THEN w.subject END FROM ledger.callers w
         WHERE w.partition = t.partition AND w.last_offset >= t.log_offset ORDER BY w.last_offset LIMIT 1) AS subject, t.labels
  FROM ledger.transfers t
  LEFT JOIN ledger.accounts d ON d.handle = t.debit_account
  LEFT JOIN ledger.accounts c ON c.handle = t.credit_account
  LEFT JOIN ledger.holds h ON h.partition = t.partition AND h.number = t.hold
 WHERE t.kind <> 'crossing' AND NOT starts_with(t.kind, 'arrival_');
CREATE OR REPLACE VIEW ledger.account_statement AS
SELECT a.name AS account,
       a.ledger,
       e.partition,
       e.log_offset,
       e.time,
       coalesce(e.effective_time, e.time) AS effective_time,
       e.id,
       replace(e.kind, 'arrival_', '') AS kind,
       e.side,
       coalesce(e.remote COLLATE "C", o.name) AS other_account,
       e.change,
       e.pending_change,
       e.credits - e.debits AS balance_after,
       coalesce(e.debits_pending, 0) AS debits_pending_after,
       coalesce(e.credits_pending, 0) AS credits_pending_after,
       e.code,
       e.user_data,
       (SELECT CASE WHEN w.first_offset <= e.log_offset THEN w.subject END FROM ledger.callers w
         WHERE w.partition = e.partition AND w.last_offset >= e.log_offset ORDER BY w.last_offset LIMIT 1) AS subject, e.labels
  FROM (SELECT debit_account AS account, credit_account AS other, (CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_credit ELSE (
          SELECT m.unknown_credit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END) AS remote, 'debit' AS side, -amount_moved AS change,
               coalesce(amount_held, 0) - coalesce(amount_released, 0) AS pending_change,
               payer_debits AS debits, payer_credits AS credits, payer_debits_pending AS debits_pending,
               payer_credits_pending AS credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, labels, result
          FROM ledger.transfers t
        UNION ALL
        SELECT credit_account, debit_account, (CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_debit ELSE (
          SELECT m.unknown_debit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END), 'credit', amount_moved,
               coalesce(amount_held, 0) - coalesce(amount_released, 0),
               payee_debits, payee_credits, payee_debits_pending, payee_credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, labels, result
          FROM ledger.transfers t) e
  JOIN ledger.accounts a ON a.handle = e.account
  JOIN ledger.accounts o ON o.handle = e.other
 WHERE e.result = 'ok' AND e.kind <> 'crossing';

CREATE OR REPLACE VIEW ledger.account_balances AS
SELECT a.name AS account,
       a.ledger,
       b.posted,
       b.posted - b.debits_pending - a.min_balance AS available,
       b.debits_posted,
       b.credits_posted,
       b.debits_pending,
       b.credits_pending,
       a.min_balance,
       a.max_balance,
       a.closed,
       b.version,
       b.as_of_offset,
       a.handle, a.labels
  FROM ledger.accounts a
  JOIN ledger.balances b ON b.account = a.handle;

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
