/** Schema migration 19: forced transfers, freezes and spending limits. */
export const CONTROLS_MIGRATION = `
ALTER TABLE ledger.transfers ADD COLUMN force boolean;
COMMENT ON COLUMN ledger.transfers.force IS 'True if the request ignored limits and freezes, and otherwise null.';
ALTER TABLE ledger.holds ADD COLUMN late_post_offset bigint;
COMMENT ON COLUMN ledger.holds.late_post_offset IS 'The offset of a forced post that followed the expiry at ended_offset.';

CREATE TABLE ledger.account_controls (
  log_offset bigint PRIMARY KEY,
  account bigint NOT NULL,
  frozen text COLLATE "C",
  spending_limits jsonb
);
CREATE INDEX account_controls_account ON ledger.account_controls (account, log_offset);
COMMENT ON TABLE ledger.account_controls IS 'Each record that set the freeze or the spending limits of an account. Null: unchanged.';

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
       a.handle, a.labels, coalesce((SELECT s.frozen FROM ledger.account_controls s WHERE s.account = a.handle AND s.frozen IS NOT NULL ORDER BY s.log_offset DESC LIMIT 1), 'none') AS frozen, nullif((SELECT s.spending_limits FROM ledger.account_controls s WHERE s.account = a.handle AND s.spending_limits IS NOT NULL ORDER BY s.log_offset DESC LIMIT 1), 'null') AS spending_limits
  FROM ledger.accounts a
  JOIN ledger.balances b ON b.account = a.handle;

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
         WHERE w.partition = t.partition AND w.last_offset >= t.log_offset ORDER BY w.last_offset LIMIT 1) AS subject, t.labels, t.force IS TRUE AS force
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
         WHERE w.partition = e.partition AND w.last_offset >= e.log_offset ORDER BY w.last_offset LIMIT 1) AS subject, e.labels, e.force IS TRUE AS force
  FROM (SELECT debit_account AS account, credit_account AS other, (CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_credit ELSE (
          SELECT m.unknown_credit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END) AS remote, 'debit' AS side, -amount_moved AS change,
               coalesce(amount_held, 0) - coalesce(amount_released, 0) AS pending_change,
               payer_debits AS debits, payer_credits AS credits, payer_debits_pending AS debits_pending,
               payer_credits_pending AS credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, labels, force, result
          FROM ledger.transfers t
        UNION ALL
        SELECT credit_account, debit_account, (CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_debit ELSE (
          SELECT m.unknown_debit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END), 'credit', amount_moved,
               coalesce(amount_held, 0) - coalesce(amount_released, 0),
               payee_debits, payee_credits, payee_debits_pending, payee_credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, labels, force, result
          FROM ledger.transfers t) e
  JOIN ledger.accounts a ON a.handle = e.account
  JOIN ledger.accounts o ON o.handle = e.other
 WHERE e.result = 'ok' AND e.kind <> 'crossing';

COMMENT ON COLUMN ledger.account_balances.spending_limits IS 'The account''s own limits. Null if those of the chart apply.';
`;
