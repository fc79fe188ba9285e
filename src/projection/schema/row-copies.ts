/**
 * Protects tables that hold the rows of other tables. Postgres gives such a table the default privileges, but not
 * the policies of the originals, so it would show a reader the rows that they hide.
 */
import { type Database, unlessInUse } from '../database';
import { OWN_TABLES } from './own-objects';

/** The tables whose contents `transfer_history` shows, and so do the transfers that a restore takes back. */
export const HISTORY_TABLES = ['transfers', 'accounts', 'holds', 'callers'].map((name) => `ledger.${name}`);

/** A condition that a table of any partition has row security. */
export const HAS_ROW_SECURITY_SQL = `EXISTS (
  SELECT FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
   WHERE t.relrowsecurity AND n.nspname ~ '^ledger(_[0-9]+)?$' AND t.relname = ANY ('{${OWN_TABLES.join()}}'::name[]))`;

/** Returns SQL that lets the readers of `original` read `table` too. */
export function copyReadersSql(table: string, original: string): string {
  return `
DO $grant$ DECLARE reader text; BEGIN
  FOR reader IN SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
                  FROM pg_class c, aclexplode(c.relacl) a
                 WHERE c.oid = '${original}'::regclass AND a.privilege_type = 'SELECT' AND a.grantee <> c.relowner LOOP
    EXECUTE 'GRANT SELECT ON ${table} TO ' || reader;
  END LOOP;
END $grant$`;
}

/**
 * Returns SQL that revokes the privileges on a table or view from some roles, but never from its owner.
 * @param condition selects the roles by the columns `grantee` and `bypasses_policies`
 */
export function revokeSql(relation: string, condition: string): string {
  return `
    DO $revoke$ DECLARE reader text; BEGIN
      FOR reader IN SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END FROM (
          SELECT a.grantee, EXISTS (SELECT FROM pg_roles r WHERE r.oid = a.grantee AND r.rolbypassrls) AS bypasses_policies
            FROM pg_class c, aclexplode(c.relacl) a WHERE c.oid = '${relation}'::regclass AND a.grantee <> c.relowner) g
         WHERE ${condition} LOOP
        EXECUTE 'REVOKE ALL ON ${relation} FROM ' || reader;
      END LOOP;
    END $revoke$`;
}

/**
 * Returns SQL for the transaction that creates `table`. A role keeps its default privileges, as it needs to for
 * `pg_dump`, only if it can read all rows of the originals. Row security without a policy also stops the members of
 * `pg_read_all_data`. It has no effect on a query of a part's parent table.
 */
export function protectCopySql(table: string, originals: readonly string[]): string {
  const originalsSql = `SELECT FROM pg_class o WHERE o.oid IN (${originals.map((name) => `'${name}'::regclass`).join(', ')})`;
  const isLimitedSql = `EXISTS (${originalsSql}
    AND (o.relrowsecurity AND NOT bypasses_policies OR NOT has_table_privilege(grantee, o.oid, 'SELECT')))`;
  return `
    ${revokeSql(table, isLimitedSql)};
    DO $protect$ BEGIN
      IF EXISTS (${originalsSql} AND o.relrowsecurity) THEN ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY; END IF;
    END $protect$`;
}

const UNPROTECTED_COPIES_SQL = `
  SELECT c.oid::regclass::text AS name, c.relispartition::text AS is_part FROM pg_class o, pg_class c
   WHERE o.oid IN (${HISTORY_TABLES.map((name) => `'${name}'::regclass`).join(', ')}) AND o.relrowsecurity
     AND c.relnamespace = o.relnamespace AND c.relkind = 'r' AND NOT c.relrowsecurity AND pg_has_role(c.relowner, 'USAGE')
     AND (c.relname ~ '^taken_back_[0-9a-f]{32}$'
          OR EXISTS (SELECT FROM pg_inherits i WHERE i.inhrelid = c.oid AND i.inhparent = o.oid))
   GROUP BY 1, 2`;

/**
 * Protects the copies that were made before row security was turned on. A copy that a long query is reading is left for
 * the next call, because new rows must not wait for that query.
 */
export async function protectOlderCopies(database: Database): Promise<void> {
  for (const { name, is_part: isPart } of (await database.query(UNPROTECTED_COPIES_SQL)).rows) {
    const sql = protectCopySql(name ?? '', isPart === 'true' ? ['ledger.transfers'] : HISTORY_TABLES);
    if (!(await unlessInUse(database, (transaction) => transaction.script(sql)))) return;
  }
}
