/**
 * Returns SQL for the subject that wrote the record of `row`. Each `callers` row covers a range of offsets in a batch.
 */
export function subjectSql(row: string): string {
  return `(SELECT CASE WHEN w.first_offset <= ${row}.log_offset THEN w.subject END FROM ledger.callers w
         WHERE w.partition = ${row}.partition AND w.last_offset >= ${row}.log_offset ORDER BY w.last_offset LIMIT 1)`;
}

/** Schema migration 10: the subject that wrote each record. */
export const CALLERS_MIGRATION = `
CREATE TABLE ledger.callers (
  partition integer NOT NULL,
  last_offset bigint NOT NULL,
  first_offset bigint NOT NULL,
  subject text COLLATE "C" NOT NULL,
  PRIMARY KEY (partition, last_offset)
);
COMMENT ON TABLE ledger.callers IS 'The caller that wrote each range of records. Records from unauthenticated callers are not listed.';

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
       t.group_size,
       (SELECT CASE WHEN w.first_offset <= t.log_offset THEN w.subject END FROM ledger.callers w
         WHERE w.partition = t.partition AND w.last_offset >= t.log_offset ORDER BY w.last_offset LIMIT 1) AS subject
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
       e.user_data,
       (SELECT CASE WHEN w.first_offset <= e.log_offset THEN w.subject END FROM ledger.callers w
         WHERE w.partition = e.partition AND w.last_offset >= e.log_offset ORDER BY w.last_offset LIMIT 1) AS subject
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

COMMENT ON COLUMN ledger.transfer_history.subject IS 'The caller that requested the transfer. Null if it was not authenticated.';
COMMENT ON COLUMN ledger.account_statement.subject IS 'The caller that requested the transfer. Null if it was not authenticated.';
`;
