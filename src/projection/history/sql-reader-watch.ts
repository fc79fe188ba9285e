import { sleep } from '../../platform/waiting';
import { type PostgresPool } from '../postgres/postgres-pool';
import { WAITING_READER_LOCK } from '../schema/migrations/waiting-readers';
import { QUICK_STATEMENTS } from './server-history';

/** More frequent checks would use up much of the processor time that collecting saves. */
const CHECK_INTERVAL_MS = 20;

/** Readers share the lock. If it cannot be shared either, another node is running this statement. */
const IS_WAITING_SQL = `SELECT CASE WHEN pg_catalog.pg_try_advisory_xact_lock(${WAITING_READER_LOCK}) THEN false
  ELSE pg_catalog.pg_try_advisory_xact_lock_shared(${WAITING_READER_LOCK}) END AS is_waiting`;

/**
 * Looks for callers of `wait_for_offset` while the node holds records back. They cannot notify the node, because NOTIFY
 * takes effect only when their transaction commits, and LISTEN does not work behind a pooler.
 */
export class SqlReaderWatch {
  private watchUntil = -Infinity;
  private search: Promise<boolean> | undefined;

  constructor(private readonly pool: PostgresPool) {}

  /**
   * Resolves to true as soon as a reader may be waiting, or to false after `durationMs`. A call that overlaps an earlier
   * one extends it, and shares its result.
   */
  find(durationMs: number, signal: AbortSignal): Promise<boolean> {
    this.watchUntil = Math.max(this.watchUntil, performance.now() + durationMs);
    return (this.search ??= this.poll(signal).finally(() => (this.search = undefined)));
  }

  private async poll(signal: AbortSignal): Promise<boolean> {
    while (performance.now() + CHECK_INTERVAL_MS < this.watchUntil) {
      await sleep(CHECK_INTERVAL_MS, signal);
      if (signal.aborted) break;
      if (await this.mayBeWaiting()) return true;
    }
    return false;
  }

  /** A failed check cannot rule a reader out. The projector then writes at once, and reports a fault of the database. */
  private async mayBeWaiting(): Promise<boolean> {
    const [check] = await Promise.allSettled([
      this.pool.use(QUICK_STATEMENTS, (database) =>
        database.preparedWithoutSettings('waiting readers', IS_WAITING_SQL),
      ),
    ]);
    return check.status === 'rejected' || check.value.rows[0]?.['is_waiting'] === 't';
  }
}
