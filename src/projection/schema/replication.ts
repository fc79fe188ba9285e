/**
 * What logical replication needs from the tables. If a publication covers a table, Postgres refuses to update or delete
 * its rows unless it has a replica identity, which by default is its primary key.
 */
import { type Database, FULL_SCAN_TIMEOUT_MS, type Queries } from '../database';
import { OWN_TABLES } from './own-objects';

const TRANSFER_TABLES_SQL = `
  SELECT 'ledger.transfers'::regclass::oid UNION ALL SELECT inhrelid FROM pg_inherits WHERE inhparent = 'ledger.transfers'::regclass`;

/**
 * The replica identity of `ledger.transfers` and its parts. A part gets its primary key late, and the parent table has
 * none, so whole rows identify them. Postgres does not allow that with a publication of selected columns, which exists
 * from version 15 on. The parts of a published table have their key before their first row.
 */
export const PART_IDENTITY_SQL = `(
  SELECT CASE WHEN count(*) = 0 THEN 'FULL' ELSE 'DEFAULT' END FROM pg_publication_rel r
   WHERE to_jsonb(r) ->> 'prattrs' IS NOT NULL AND r.prrelid IN (${TRANSFER_TABLES_SQL}))`;

const MISSING_IDENTITIES_SQL = `
  SELECT format('ALTER TABLE %s REPLICA IDENTITY %s', oid::regclass, wanted) AS statement FROM (
    SELECT c.oid, c.relreplident, CASE WHEN c.relkind = 'p' THEN 'FULL' ELSE ${PART_IDENTITY_SQL} END AS wanted
      FROM pg_class c WHERE c.oid IN (${TRANSFER_TABLES_SQL})
    UNION ALL
    SELECT c.oid, c.relreplident, 'FULL' FROM pg_class c
     WHERE c.relnamespace = to_regnamespace('ledger') AND c.relkind = 'r' AND c.relname = ANY ($1::text::name[])
       AND NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisprimary)) t
   WHERE relreplident::text NOT IN ('i', lower(left(wanted, 1)))`;

/**
 * Gives each table a replica identity. This is no migration, because an older node that shares the database can still
 * create parts without one. Each table is changed in its own transaction, so that only one is locked at a time.
 */
export async function setReplicaIdentities(database: Database): Promise<void> {
  const { rows } = await database.query(MISSING_IDENTITIES_SQL, [`{${OWN_TABLES.join()}}`]);
  for (const { statement } of rows) await database.script(statement ?? '', FULL_SCAN_TIMEOUT_MS);
}

/**
 * Whether a publication or a trigger may expect the new rows of `ledger.transfers`. Neither sees the rows that a part
 * has before it is attached. Unlogged tables are never published.
 */
export async function areTransfersWatched(queries: Queries): Promise<boolean> {
  const { affected } = await queries.query(`
    SELECT FROM pg_class WHERE oid = 'ledger.checkpoint'::regclass AND relpersistence = 'p'
       AND (EXISTS (SELECT FROM pg_publication_tables WHERE schemaname = 'ledger')
            OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = 'ledger.transfers'::regclass)
            OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'ledger.transfers'::regclass AND NOT tgisinternal))`);
  return affected > 0;
}
