/**
 * Protects tables that hold the rows of other tables. Postgres gives such a table the default privileges, but not
 * the policies of the originals, so it would show a reader the rows that they hide. The same holds for the tables that are
 * derived from accounts and transfers.
 */
import { IN_TRANSIT_PREFIX } from '../../placement/account-placement';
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

/** The quotes keep this name from becoming that of one partition's schema. */
const ALL_PARTITIONS = '"ledger"';
const DERIVED_POLICY = 'follows_accounts_and_transfers';

/** A condition that the reader sees a row of `source`. It costs nothing for a reader to whom no policy applies there. */
function seesSql(source: 'accounts' | 'transfers', match: string, schema = 'ledger'): string {
  return `(NOT (SELECT row_security_active('ledger.${source}'::regclass)) OR EXISTS (SELECT FROM ${schema}.${source} s WHERE ${match}))`;
}

const ofAccountSql = (table: string): string => seesSql('accounts', `s.handle = ${table}.account`);
const ofTransferSql = (offset: string): string => seesSql('transfers', `s.log_offset = ${offset}`);
/** A row about many accounts cannot be divided, and a reader cannot tell whether it sees all of them. */
const SEES_ALL_SQL = `NOT (SELECT row_security_active('ledger.accounts'::regclass) OR row_security_active('ledger.transfers'::regclass))`;

/** The condition for a row of each table that has names or amounts of the accounts or transfers. */
const DERIVED_TABLES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    ['balances', 'account_changes', 'account_controls', 'dated_totals', 'grant_terms'].map((table) => [
      table,
      ofAccountSql(table),
    ]),
  ),
  holds: `${ofTransferSql('holds.log_offset')} AND ${seesSql(
    'accounts',
    `s.handle IN (holds.debit_account, holds.credit_account) AND NOT starts_with(s.name, '${IN_TRANSIT_PREFIX}')`,
  )}`,
  // The phase of a saga needs both of its sides.
  crossings: `${seesSql('transfers', 's.id = crossings.id', ALL_PARTITIONS)} AND ${seesSql(
    'accounts',
    's.name IN (crossings.debit_account, crossings.credit_account)',
    ALL_PARTITIONS,
  )}`,
  refused_parties: `${ofTransferSql('refused_parties.log_offset')} AND ${seesSql('accounts', 's.name = refused_parties.account')}`,
  label_changes: `CASE kind WHEN 'account' THEN ${seesSql('accounts', 's.handle = label_changes.key')} ELSE ${ofTransferSql('label_changes.key')} END`,
  ...Object.fromEntries(
    ['group_totals', 'name_groups', 'amount_blocks', 'charts', 'malformed_records'].map((table) => [
      table,
      SEES_ALL_SQL,
    ]),
  ),
};

/** A table that a user's policy reads is left alone, because Postgres refuses policies that depend on each other. */
const UNPROTECTED_DERIVED_SQL = `
  SELECT c.relname::text AS name FROM pg_class c
   WHERE c.relnamespace = to_regnamespace('ledger') AND c.relname = ANY ('{${Object.keys(DERIVED_TABLES).join()}}'::name[])
     AND NOT c.relrowsecurity AND pg_has_role(c.relowner, 'USAGE')
     AND to_regclass('${ALL_PARTITIONS}.accounts') IS NOT NULL AND to_regclass('${ALL_PARTITIONS}.transfers') IS NOT NULL
     AND EXISTS (SELECT FROM pg_class o WHERE o.oid IN ('ledger.accounts'::regclass, 'ledger.transfers'::regclass) AND o.relrowsecurity)
     AND NOT EXISTS (SELECT FROM pg_depend d JOIN pg_policy p ON d.classid = 'pg_policy'::regclass AND p.oid = d.objid
                      WHERE d.refobjid = c.oid AND p.polrelid IN ('ledger.accounts'::regclass, 'ledger.transfers'::regclass))`;

/**
 * Once accounts or transfers have row security, lets each derived table without it show only the rows of visible
 * accounts and transfers. Postgres shows a row if any policy allows it, so this one yields to a later one of the user.
 */
export async function protectDerivedTables(database: Database): Promise<void> {
  for (const { name } of (await database.query(UNPROTECTED_DERIVED_SQL)).rows) {
    const table = `ledger.${name}`;
    const usersPolicySql = `SELECT FROM pg_catalog.pg_policy
      WHERE polrelid = '${table}'::regclass AND polpermissive AND polname <> '${DERIVED_POLICY}'`;
    const sql = `
      DROP POLICY IF EXISTS ${DERIVED_POLICY} ON ${table};
      CREATE POLICY ${DERIVED_POLICY} ON ${table} FOR SELECT
        USING (NOT EXISTS (${usersPolicySql}) AND ${DERIVED_TABLES[name ?? '']});
      ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY`;
    if (!(await unlessInUse(database, (transaction) => transaction.script(sql)))) return;
  }
}
