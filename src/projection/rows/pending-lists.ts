/**
 * Gives the label indexes that an older release has created a short list of pending entries. This is no migration, because
 * an older node that shares the database can still create such indexes, and because it must not wait for any reader.
 */
import { type Database, unlessInUse } from '../database';
import { PENDING_LIST_KB } from './transfer-parts';

const RETRY_INTERVAL_MS = 60_000;

/** A limit that an operator has chosen stays. The older releases have set none, or 1,024 kB. */
const OUTDATED_INDEXES_SQL = `
  SELECT format('%I.%I', n.nspname, x.relname) AS name
    FROM pg_inherits i JOIN pg_class part ON part.oid = i.inhrelid JOIN pg_namespace n ON n.oid = part.relnamespace
    JOIN pg_class x ON x.relnamespace = n.oid AND x.relname = (part.relname || '_labels')::name
   WHERE i.inhparent = 'ledger.transfers'::regclass AND pg_has_role(x.relowner, 'USAGE')
     AND (x.reloptions IS NULL OR 'gin_pending_list_limit=1024' = ANY (x.reloptions))
   ORDER BY part.oid DESC`;

export class PendingLists {
  private dueAt = -Infinity;

  constructor(
    private readonly database: Database,
    private readonly now = (): number => performance.now(),
  ) {}

  /** Call this between transactions. An index that is in use is left for a later call. */
  async shortenIfDue(): Promise<void> {
    if (this.now() < this.dueAt) return;
    this.dueAt = this.now() + RETRY_INTERVAL_MS;
    for (const { name } of (await this.database.query(OUTDATED_INDEXES_SQL)).rows)
      if (!(await this.shorten(name ?? ''))) return;
    this.dueAt = Infinity;
  }

  /** A part that gets no further rows would keep its long list, so the list is emptied too. */
  private shorten(index: string): Promise<boolean> {
    return unlessInUse(this.database, async (transaction) => {
      await transaction.query('SELECT gin_clean_pending_list($1::text::regclass)', [index]);
      await transaction.script(`ALTER INDEX ${index} SET (gin_pending_list_limit = ${PENDING_LIST_KB})`);
    });
  }
}
