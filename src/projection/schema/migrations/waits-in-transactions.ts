/**
 * The pause between two polls. Outside a transaction, a commit releases the locks and gives a new snapshot at every
 * isolation level. Inside one, only READ COMMITTED sees new rows.
 *
 * Postgres has no function that tells whether a procedure may commit. A COMMIT in a block with a handler always fails,
 * but with another message if it would also fail outside the block. Messages are translated, so this one is compared
 * with that of a COMMIT under EXECUTE, which is never allowed.
 */
const PAUSE_SQL = `    IF may_commit IS NULL THEN
      BEGIN
        EXECUTE 'DO $probe$ BEGIN COMMIT; END $probe$';
      EXCEPTION WHEN invalid_transaction_termination THEN refusal := SQLERRM;
      END;
      BEGIN
        COMMIT;
      EXCEPTION WHEN invalid_transaction_termination THEN may_commit := SQLERRM <> refusal;
      END;
    END IF;
    IF may_commit THEN
      COMMIT;
    ELSIF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
      RAISE EXCEPTION 'the write is not in the snapshot of this % transaction, and waiting cannot change that snapshot',
          upper(current_setting('transaction_isolation'))
        USING ERRCODE = 'invalid_transaction_termination',
              HINT = 'Call wait_for_offset before the transaction begins, or use READ COMMITTED.';
    END IF;
    PERFORM pg_sleep(0.01);`;

/** Lets `wait_for_offset` wait inside a transaction. cross-transfers.ts describes the format of a token. */
export const WAITS_IN_TRANSACTIONS_MIGRATION = `
CREATE OR REPLACE PROCEDURE ledger.wait_for_offset(token text, timeout interval DEFAULT '5 seconds')
LANGUAGE plpgsql AS $procedure$
DECLARE
  may_commit boolean;
  refusal text;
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
${PAUSE_SQL}
  END LOOP;
END
$procedure$;

CREATE OR REPLACE PROCEDURE ledger.wait_for_offset(wanted bigint, timeout interval DEFAULT '5 seconds', of_partition integer DEFAULT 0)
LANGUAGE plpgsql AS $procedure$
DECLARE
  may_commit boolean;
  refusal text;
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
${PAUSE_SQL}
  END LOOP;
END
$procedure$;

COMMENT ON PROCEDURE ledger.wait_for_offset(text, interval) IS
  'Waits until the write that returned a consistency token has been projected. A surrounding transaction must be READ COMMITTED.';
COMMENT ON PROCEDURE ledger.wait_for_offset(bigint, interval, integer) IS
  'Waits until the record at an offset has been projected. A surrounding transaction must be READ COMMITTED.';
`;
