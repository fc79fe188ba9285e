import { WAITS_IN_TRANSACTIONS_MIGRATION } from './waits-in-transactions';

/** The keys of the advisory lock that waiting readers share. The first is that of the projectors, and the second is no partition. */
export const WAITING_READER_LOCK = `${0x6c656467}, -1`;

/** The rows usually arrive within a few milliseconds, so the pause starts at one and grows with the time waited. */
const PAUSE_SQL = `PERFORM pg_try_advisory_xact_lock_shared(${WAITING_READER_LOCK});
    PERFORM pg_sleep(least(0.01, 0.001 + extract(epoch FROM clock_timestamp() - statement_timestamp()) / 10));`;

/** Makes `wait_for_offset` hold a lock while it waits, which tells the node to stop collecting records. */
export const WAITING_READERS_MIGRATION = WAITS_IN_TRANSACTIONS_MIGRATION.replaceAll(
  'PERFORM pg_sleep(0.01);',
  PAUSE_SQL,
);
