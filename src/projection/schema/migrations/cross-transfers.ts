/**
 * Schema migration 11: adds cross-partition transfers. The views show each of them as one transfer. The migration also
 * adds support for waiting for a consistency token that covers several partitions.
 */

/**
 * Returns SQL for the name of the debit or credit account of `row` if that account is in another partition. The value
 * is null for a local account. The row for a hold's expiry has no account names, so the names are taken from the
 * transfer that created the hold.
 */
export function remoteAccountNameSql(row: string, side: 'debit' | 'credit'): string {
  return `(CASE WHEN right(${row}.kind, 6) <> 'expiry' THEN ${row}.unknown_${side} ELSE (
          SELECT m.unknown_${side} FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = ${row}.partition AND g.number = ${row}.hold) END)`;
}

export const CROSS_TRANSFERS_MIGRATION = `
CREATE TABLE ledger.crossings (
  partition integer NOT NULL,
  side text COLLATE "C" NOT NULL,
  payer_partition integer NOT NULL,
  start_offset bigint NOT NULL,
  payee_partition integer NOT NULL,
  id text COLLATE "C" NOT NULL,
  debit_account text COLLATE "C" NOT NULL,
  credit_account text COLLATE "C" NOT NULL,
  ledger text COLLATE "C" NOT NULL,
  amount numeric NOT NULL,
  subject text COLLATE "C" NOT NULL,
  status text COLLATE "C" NOT NULL,
  result text COLLATE "C" NOT NULL,
  began_at timestamptz NOT NULL,
  ended_at timestamptz,
  ended_offset bigint,
  command bytea,
  PRIMARY KEY (side, payer_partition, start_offset)
) WITH (fillfactor = 80);
CREATE INDEX crossings_open ON ledger.crossings (start_offset) WHERE command IS NOT NULL;
CREATE INDEX crossings_id ON ledger.crossings (id);
COMMENT ON TABLE ledger.crossings IS 'This partition''s side of each cross-partition transfer. Empty if the ledger has one partition.';
COMMENT ON COLUMN ledger.crossings.start_offset IS 'The offset of the record in the payer''s partition that started the transfer.';
COMMENT ON COLUMN ledger.crossings.command IS 'Null once this side has ended.';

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
         WHERE w.partition = t.partition AND w.last_offset >= t.log_offset ORDER BY w.last_offset LIMIT 1) AS subject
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
         WHERE w.partition = e.partition AND w.last_offset >= e.log_offset ORDER BY w.last_offset LIMIT 1) AS subject
  FROM (SELECT debit_account AS account, credit_account AS other, (CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_credit ELSE (
          SELECT m.unknown_credit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END) AS remote, 'debit' AS side, -amount_moved AS change,
               coalesce(amount_held, 0) - coalesce(amount_released, 0) AS pending_change,
               payer_debits AS debits, payer_credits AS credits, payer_debits_pending AS debits_pending,
               payer_credits_pending AS credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, result
          FROM ledger.transfers t
        UNION ALL
        SELECT credit_account, debit_account, (CASE WHEN right(t.kind, 6) <> 'expiry' THEN t.unknown_debit ELSE (
          SELECT m.unknown_debit FROM ledger.holds g JOIN ledger.transfers m ON m.partition = g.partition AND m.log_offset = g.log_offset
           WHERE g.partition = t.partition AND g.number = t.hold) END), 'credit', amount_moved,
               coalesce(amount_held, 0) - coalesce(amount_released, 0),
               payee_debits, payee_credits, payee_debits_pending, payee_credits_pending,
               partition, log_offset, time, effective_time, id, kind, code, user_data, result
          FROM ledger.transfers t) e
  JOIN ledger.accounts a ON a.handle = e.account
  JOIN ledger.accounts o ON o.handle = e.other
 WHERE e.result = 'ok' AND e.kind <> 'crossing';


-- A consistency token is base64url of: u8 1, the group in 3 bytes (the highest byte, then a u16), the u64 Raft index
-- and the first 8 bytes of the cluster id, all little-endian. A token for several partitions has u8 2, those 8 bytes,
-- and a big-endian u16 partition and u48 index for each. Each poll runs in its own transaction, so that it sees new
-- commits.
CREATE OR REPLACE PROCEDURE ledger.wait_for_offset(token text, timeout interval DEFAULT '5 seconds')
LANGUAGE plpgsql AS $procedure$
DECLARE
  give_up_at timestamptz := clock_timestamp() + timeout;
  bytes bytea;
  cluster text;
  partitions integer[] := '{}';
  indexes numeric[] := '{}';
  wanted numeric;
  behind record;
BEGIN
  IF token !~ '^[A-Za-z0-9_-]+$' OR length(token) NOT BETWEEN 27 AND 700 OR length(token) % 4 = 1 THEN
    RAISE EXCEPTION 'the token is not one that a node of this software gave' USING ERRCODE = 'invalid_parameter_value';
  END IF;
  bytes := decode(translate(token, '-_', '+/') || repeat('=', 3 - (length(token) + 3) % 4), 'base64');
  IF get_byte(bytes, 0) = 1 AND length(bytes) = 20 THEN
    IF get_byte(bytes, 1) > 0 THEN
      RAISE EXCEPTION 'the token is of a stream, whose records have no rows' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    cluster := encode(substr(bytes, 13, 8), 'hex');
    partitions := ARRAY[get_byte(bytes, 2) + 256 * get_byte(bytes, 3)];
    wanted := 0;
    FOR i IN REVERSE 11..4 LOOP
      wanted := wanted * 256 + get_byte(bytes, i);
    END LOOP;
    indexes := ARRAY[wanted];
  ELSIF get_byte(bytes, 0) = 2 AND length(bytes) % 8 = 1 THEN
    cluster := encode(substr(bytes, 2, 8), 'hex');
    FOR n IN 1..length(bytes) / 8 - 1 LOOP
      partitions := partitions || (256 * get_byte(bytes, 8 * n + 1) + get_byte(bytes, 8 * n + 2));
      wanted := 0;
      FOR i IN 8 * n + 3..8 * n + 8 LOOP
        wanted := wanted * 256 + get_byte(bytes, i);
      END LOOP;
      indexes := indexes || wanted;
    END LOOP;
  ELSIF length(bytes) = 20 THEN
    RAISE EXCEPTION 'the token has a version that this schema does not know' USING ERRCODE = 'invalid_parameter_value';
  ELSE
    RAISE EXCEPTION 'the token is not one that a node of this software gave' USING ERRCODE = 'invalid_parameter_value';
  END IF;
  FOR n IN 1..cardinality(partitions) LOOP
    IF partitions[n] IS NULL OR partitions[n] < 0 OR partitions[n] > 0 AND to_regnamespace(format('ledger_%s', partitions[n])) IS NULL THEN
    RAISE EXCEPTION 'the ledger has no partition %', partitions[n] USING ERRCODE = 'invalid_parameter_value';
  END IF;
  END LOOP;
  LOOP
    IF EXISTS (SELECT FROM ledger.checkpoint c WHERE left(c.cluster_id, 16) <> cluster) THEN
      RAISE EXCEPTION 'the token was given by another cluster' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    SELECT w.partition, w.index, coalesce(c.raft_index, 0) AS reached INTO behind
      FROM unnest(partitions, indexes) AS w (partition, index)
      LEFT JOIN ledger.checkpoint c ON c.partition = w.partition
     WHERE coalesce(c.raft_index, 0) < w.index ORDER BY w.partition LIMIT 1;
    EXIT WHEN NOT FOUND;
    IF clock_timestamp() >= give_up_at THEN
      RAISE EXCEPTION 'the projection has come to Raft index %, the token needs %', behind.reached, behind.index
        USING ERRCODE = 'query_canceled', HINT = 'Try again later, or with a longer timeout.',
              DETAIL = format('This is in partition %s.', behind.partition);
    END IF;
    COMMIT;
    PERFORM pg_sleep(0.01);
  END LOOP;
END
$procedure$;

CREATE OR REPLACE PROCEDURE ledger.wait_for_offset(wanted bigint, timeout interval DEFAULT '5 seconds', of_partition integer DEFAULT 0)
LANGUAGE plpgsql AS $procedure$
DECLARE
  give_up_at timestamptz := clock_timestamp() + timeout;
  reached bigint;
BEGIN
  IF of_partition IS NULL OR of_partition < 0 OR of_partition > 0 AND to_regnamespace(format('ledger_%s', of_partition)) IS NULL THEN
    RAISE EXCEPTION 'the ledger has no partition %', of_partition USING ERRCODE = 'invalid_parameter_value';
  END IF;
  LOOP
    SELECT log_offset INTO reached FROM ledger.checkpoint WHERE partition = of_partition;
    EXIT WHEN reached >= wanted;
    IF clock_timestamp() >= give_up_at THEN
      RAISE EXCEPTION 'the projection has come to offset %, % was asked for', coalesce(reached, -1), wanted
        USING ERRCODE = 'query_canceled', HINT = 'Try again later, or with a longer timeout.';
    END IF;
    COMMIT;
    PERFORM pg_sleep(0.01);
  END LOOP;
END
$procedure$;
`;

/** Schema migration 15. Adding a column with a constant default does not rewrite the table. */
export const HIDDEN_CHANGES_MIGRATION = `
ALTER TABLE ledger.crossings ADD COLUMN hidden_changes integer NOT NULL DEFAULT 0;
COMMENT ON COLUMN ledger.crossings.hidden_changes IS 'The number of changes that the end of this side has taken out of the versions of its two balances.';
`;

/** Schema migration 16: what the projector must remember about a side that has no row in `transfers` until it ends. */
export const HIDDEN_SIDES_MIGRATION = `
ALTER TABLE ledger.crossings
  ADD COLUMN is_hidden boolean NOT NULL DEFAULT false, ADD COLUMN new_min_balance numeric, ADD COLUMN new_max_balance numeric;
COMMENT ON COLUMN ledger.crossings.is_hidden IS 'True if the temporary hold of this side is in no balance. False if the side started under rules version 3.';
COMMENT ON COLUMN ledger.crossings.new_min_balance IS 'With new_max_balance, the limits of the account that this side opens if it is accepted.';
`;
