/**
 * Schema migration 3: all kinds of transfers, holds, account changes, and running totals that give an account's balance
 * at any record. Existing rows are all plain transfers; they are copied over and their running totals are computed.
 */
export const TRANSFER_KIND_TABLES_SQL = `
DROP VIEW ledger.account_statement, ledger.transfer_history, ledger.account_balances;
DROP INDEX ledger.transfers_id, ledger.transfers_debit, ledger.transfers_credit, ledger.transfers_time;
ALTER TABLE ledger.transfers RENAME TO plain_transfers;
ALTER TABLE ledger.plain_transfers RENAME CONSTRAINT transfers_pkey TO plain_transfers_pkey;

ALTER TABLE ledger.accounts ADD COLUMN imported_time timestamptz;
COMMENT ON COLUMN ledger.accounts.imported_time IS 'When the account was opened in the system that it was imported from.';

CREATE TABLE ledger.transfers (
  log_offset bigint NOT NULL,
  debit_account bigint,
  credit_account bigint,
  time timestamptz NOT NULL,
  effective_time timestamptz,
  imported_time timestamptz,
  expires_at timestamptz,
  hold bigint,
  code bigint NOT NULL,
  partition integer NOT NULL,
  group_index integer,
  group_size integer,
  spends_id boolean NOT NULL,
  balancing boolean NOT NULL,
  kind text COLLATE "C" NOT NULL,
  id text COLLATE "C",
  ledger text COLLATE "C",
  result text COLLATE "C" NOT NULL,
  amount numeric,
  amount_moved numeric NOT NULL,
  payer_debits numeric,
  payer_credits numeric,
  payer_debits_pending numeric,
  payer_credits_pending numeric,
  payee_debits numeric,
  payee_credits numeric,
  payee_debits_pending numeric,
  payee_credits_pending numeric,
  user_data numeric(20, 0) NOT NULL,
  amount_held numeric,
  amount_released numeric,
  refers_to text COLLATE "C",
  group_id text COLLATE "C",
  metadata bytea,
  unknown_debit text,
  unknown_credit text,
  unscaled_amount numeric
);
COMMENT ON COLUMN ledger.transfers.kind IS 'plain, pending, post, void, reversal, or expiry for a hold that timed out.';
COMMENT ON COLUMN ledger.transfers.id IS 'Null for the expiry of a hold.';
COMMENT ON COLUMN ledger.transfers.spends_id IS 'True if every retry of the id returns this row: the transfer succeeded or was permanently refused.';
COMMENT ON COLUMN ledger.transfers.effective_time IS 'The effective time, if one was given. If null, the posting time applies.';
COMMENT ON COLUMN ledger.transfers.amount IS 'The requested amount. Null if its scale is unknown (see unscaled_amount), if it has more than 128 digits, or if a refused transfer omitted it to inherit it from the transfer that it refers to.';
COMMENT ON COLUMN ledger.transfers.amount_held IS 'The amount put on hold, or null.';
COMMENT ON COLUMN ledger.transfers.amount_released IS 'The amount released from a hold, or null.';
COMMENT ON COLUMN ledger.transfers.hold IS 'The hold that this record created, posted, voided or expired; see ledger.holds.';
COMMENT ON COLUMN ledger.transfers.refers_to IS 'Id of the transfer that it posts, voids or reverses.';
COMMENT ON COLUMN ledger.transfers.payer_debits IS 'The debit account''s total debits after this record, even if it moved nothing. Null if the account does not exist.';
COMMENT ON COLUMN ledger.transfers.payer_debits_pending IS 'Null: zero, or no such account.';
COMMENT ON COLUMN ledger.transfers.payee_debits IS 'The same total for the credit account.';
COMMENT ON COLUMN ledger.transfers.unknown_debit IS 'The debit account as given in a refused command, if that account does not exist.';

INSERT INTO ledger.transfers
  (log_offset, debit_account, credit_account, time, code, partition, spends_id, balancing, kind, id, ledger, result,
   amount, amount_moved, payer_debits, payer_credits, payee_debits, payee_credits, user_data, metadata, unknown_debit,
   unknown_credit, unscaled_amount)
WITH sides AS (
  SELECT partition, log_offset, true AS pays, debit_account AS account, amount_moved AS debit, 0 AS credit
    FROM ledger.plain_transfers WHERE debit_account IS NOT NULL
  UNION ALL
  SELECT partition, log_offset, false, credit_account, 0, amount_moved
    FROM ledger.plain_transfers WHERE credit_account IS NOT NULL
), totals AS (
  SELECT s.partition, s.log_offset, s.pays, round(sum(s.debit) OVER w, l.scale) AS debits,
         round(sum(s.credit) OVER w, l.scale) AS credits
    FROM sides s
    JOIN ledger.accounts a ON a.handle = s.account
    JOIN ledger.ledgers l ON l.code = a.ledger
  WINDOW w AS (PARTITION BY s.account ORDER BY s.log_offset)
)
SELECT t.log_offset, t.debit_account, t.credit_account, t.time, t.code, t.partition, t.spends_id, false, 'plain', t.id,
       t.ledger, t.result, t.amount, t.amount_moved, p.debits, p.credits, r.debits, r.credits, t.user_data, t.metadata,
       t.unknown_debit, t.unknown_credit, t.unscaled_amount
  FROM ledger.plain_transfers t
  LEFT JOIN totals p ON p.partition = t.partition AND p.log_offset = t.log_offset AND p.pays
  LEFT JOIN totals r ON r.partition = t.partition AND r.log_offset = t.log_offset AND NOT r.pays
 ORDER BY t.partition, t.log_offset;

-- Maps times to offsets. This is much smaller than an index on the times of all transfers.
CREATE TABLE ledger.batches (
  partition integer NOT NULL,
  last_offset bigint NOT NULL,
  first_offset bigint NOT NULL,
  time timestamptz NOT NULL,
  PRIMARY KEY (partition, last_offset)
);
COMMENT ON TABLE ledger.batches IS 'The time of each batch of records. It increases with the offset.';
INSERT INTO ledger.batches (partition, last_offset, first_offset, time)
SELECT partition, max(log_offset), min(log_offset), time
  FROM (SELECT partition, log_offset, time FROM ledger.plain_transfers
        UNION ALL
        SELECT (SELECT min(partition) FROM ledger.checkpoint), opened_offset, opened_at FROM ledger.accounts) r
 GROUP BY partition, time;
CREATE UNIQUE INDEX batches_time ON ledger.batches (partition, time);
DROP TABLE ledger.plain_transfers;

ALTER TABLE ledger.transfers ADD PRIMARY KEY (partition, log_offset);
-- Only one row may spend an id. Other rows with that id differ by offset. A lookup by id finds all of them.
CREATE UNIQUE INDEX transfers_id ON ledger.transfers
  (id, partition, (CASE WHEN spends_id THEN -1 ELSE log_offset END)) WHERE id IS NOT NULL;
-- These two indexes also find an account's balance at any offset, which is stored in the last row before it.
CREATE INDEX transfers_debit ON ledger.transfers (debit_account, log_offset);
CREATE INDEX transfers_credit ON ledger.transfers (credit_account, log_offset);
CREATE INDEX transfers_time ON ledger.transfers USING brin (time);
-- Indexes only transfers with an explicit effective time. The others are already ordered by offset.
CREATE INDEX transfers_debit_effective ON ledger.transfers
  (debit_account, effective_time, log_offset) WHERE effective_time IS NOT NULL;
CREATE INDEX transfers_credit_effective ON ledger.transfers
  (credit_account, effective_time, log_offset) WHERE effective_time IS NOT NULL;
CREATE INDEX transfers_refers_to ON ledger.transfers (refers_to, log_offset) WHERE refers_to IS NOT NULL;
CREATE INDEX transfers_group ON ledger.transfers (group_id, log_offset) WHERE group_id IS NOT NULL;

CREATE TABLE ledger.holds (
  partition integer NOT NULL,
  number bigint NOT NULL,
  log_offset bigint NOT NULL,
  debit_account bigint NOT NULL,
  credit_account bigint NOT NULL,
  amount numeric NOT NULL,
  expires_at timestamptz,
  status text COLLATE "C" NOT NULL,
  ended_offset bigint,
  PRIMARY KEY (partition, number)
) WITH (fillfactor = 80);
COMMENT ON COLUMN ledger.holds.number IS 'Holds are numbered in order of creation.';
COMMENT ON COLUMN ledger.holds.log_offset IS 'The offset of the pending transfer that created the hold.';
COMMENT ON COLUMN ledger.holds.status IS 'pending, posted, voided, expired.';
COMMENT ON COLUMN ledger.holds.ended_offset IS 'The offset of the record that posted, voided or expired the hold. Null while it is pending.';

CREATE TABLE ledger.account_changes (
  partition integer NOT NULL,
  log_offset bigint NOT NULL,
  time timestamptz NOT NULL,
  account bigint,
  result text COLLATE "C" NOT NULL,
  min_balance_before numeric,
  max_balance_before numeric,
  closed_before boolean,
  min_balance numeric,
  max_balance numeric,
  closed boolean,
  unknown_account text,
  PRIMARY KEY (partition, log_offset)
);
CREATE INDEX account_changes_account ON ledger.account_changes (account, log_offset);
COMMENT ON TABLE ledger.account_changes IS 'Every request to close or reopen an account or to change its limits, including refused ones.';
COMMENT ON COLUMN ledger.account_changes.min_balance IS 'The minimum balance after the change. Null: no limit.';
`;
