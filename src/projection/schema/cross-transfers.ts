/**
 * Schema migration 11: adds cross-partition transfers. The views show each of them as one transfer. The migration also
 * adds support for waiting for a consistency token that covers several partitions.
 */
import { HISTORY_WITH_SUBJECT_SQL, STATEMENT_WITH_SUBJECT_SQL } from './callers';
import { waitForOffsetSql } from './transfer-kind-views';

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

/** The transfer history view. A cross-partition transfer appears only in the history of its payer's partition. */
export const HISTORY_VIEW_SQL = `${HISTORY_WITH_SUBJECT_SQL.trimEnd().replace(/;$/, '')}
 WHERE t.kind <> 'crossing' AND NOT starts_with(t.kind, 'arrival_');`
  .replace('coalesce(d.name, t.unknown_debit)', `coalesce(${remoteAccountNameSql('t', 'debit')}, d.name)`)
  .replace('coalesce(c.name, t.unknown_credit)', `coalesce(${remoteAccountNameSql('t', 'credit')}, c.name)`);

export const STATEMENT_VIEW_SQL = STATEMENT_WITH_SUBJECT_SQL.replace(
  '       e.kind,',
  `       replace(e.kind, 'arrival_', '') AS kind,`,
)
  .replace('o.name AS other_account', 'coalesce(e.remote COLLATE "C", o.name) AS other_account')
  .replace(
    `credit_account AS other, 'debit'`,
    `credit_account AS other, ${remoteAccountNameSql('t', 'credit')} AS remote, 'debit'`,
  )
  .replace(
    `credit_account, debit_account, 'credit'`,
    `credit_account, debit_account, ${remoteAccountNameSql('t', 'debit')}, 'credit'`,
  )
  .replaceAll('FROM ledger.transfers\n        UNION', 'FROM ledger.transfers t\n        UNION')
  .replace('FROM ledger.transfers) e', 'FROM ledger.transfers t) e')
  .replace(`WHERE e.result = 'ok'`, `WHERE e.result = 'ok' AND e.kind <> 'crossing'`);

/**
 * Returns SQL that rejects a partition number if the ledger has no such partition. Any partition other than the first
 * exists if its schema exists; see union-schema.ts.
 */
function requirePartitionSql(partition: string): string {
  return `IF ${partition} IS NULL OR ${partition} < 0 OR ${partition} > 0 AND to_regnamespace(format('ledger_%s', ${partition})) IS NULL THEN
    RAISE EXCEPTION 'the ledger has no partition %', ${partition} USING ERRCODE = 'invalid_parameter_value';
  END IF;`;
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

${HISTORY_VIEW_SQL}
${STATEMENT_VIEW_SQL}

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
    ${requirePartitionSql('partitions[n]')}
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

CREATE OR REPLACE ${waitForOffsetSql(`  ${requirePartitionSql('of_partition')}\n`)}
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
