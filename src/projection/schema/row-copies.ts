/**
 * Protects new tables that hold the rows of other tables. Postgres gives such a table the default privileges, but not
 * the policies of the originals, so it would show a reader the rows that they hide.
 */
import { OWN_TABLES } from './own-objects';

/** A condition that a table of any partition has row security. */
export const HAS_ROW_SECURITY_SQL = `EXISTS (
  SELECT FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
   WHERE t.relrowsecurity AND n.nspname ~ '^ledger(_[0-9]+)?$' AND t.relname = ANY ('{${OWN_TABLES.join()}}'::name[]))`;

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
