import { OFFSETS_AS_TEXT_MIGRATION } from './offsets-as-text';

const LAST_VARIABLE_SQL = '  refusal text;\n';
const END_OF_REFUSALS_SQL = '    END IF;\n    PERFORM pg_try_advisory_xact_lock_shared';

const VARIABLES_SQL = `  replayed pg_lsn;
  replayed_at timestamptz := clock_timestamp();
  may_block_replay boolean;
`;

/**
 * Inside a transaction, the call keeps its snapshot and its locks. A replica that has to remove a row of that snapshot,
 * or needs one of those locks, stops its replay until the transaction ends, so the write would never arrive. The call
 * therefore waits only while the replay advances or has nothing to do.
 *
 * With `hot_standby_feedback`, the primary keeps the rows, so only a lock can be in the way. On a replica, nothing but
 * the replay asks for an exclusive lock on a table. Without that setting, only privileged roles can see what the replay
 * waits for, so the call compares the positions in the write-ahead log, which every role can read.
 */
const REPLICA_SQL = `    ELSIF pg_is_in_recovery() THEN
      IF current_setting('hot_standby_feedback')::boolean THEN
        may_block_replay := false;
        IF clock_timestamp() - replayed_at > interval '250 milliseconds' THEN
          replayed_at := clock_timestamp();
          may_block_replay := EXISTS (SELECT FROM pg_locks replay JOIN pg_locks own USING (locktype, database, relation)
            WHERE locktype = 'relation' AND NOT replay.granted AND replay.mode = 'AccessExclusiveLock' AND own.pid = pg_backend_pid());
        END IF;
      ELSE
        IF replayed IS DISTINCT FROM pg_last_wal_replay_lsn() OR replayed >= pg_last_wal_receive_lsn() OR pg_is_wal_replay_paused() THEN
          replayed := pg_last_wal_replay_lsn();
          replayed_at := clock_timestamp();
        END IF;
        may_block_replay := clock_timestamp() - replayed_at
          > interval '250 milliseconds' + current_setting('recovery_min_apply_delay')::interval;
      END IF;
      IF may_block_replay THEN
        RAISE EXCEPTION 'this replica has stopped its replay, and waiting inside a transaction can keep it stopped'
          USING ERRCODE = 'invalid_transaction_termination',
                HINT = 'Roll back, and call wait_for_offset outside a transaction (with autocommit), or turn on hot_standby_feedback on the replica.';
      END IF;
`;

/** Makes `wait_for_offset` fail instead of holding up the replay of a read replica. */
export const WAITS_ON_REPLICAS_MIGRATION = OFFSETS_AS_TEXT_MIGRATION.replaceAll(
  LAST_VARIABLE_SQL,
  () => LAST_VARIABLE_SQL + VARIABLES_SQL,
).replaceAll(END_OF_REFUSALS_SQL, () => REPLICA_SQL + END_OF_REFUSALS_SQL);
