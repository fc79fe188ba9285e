/** The scratch schema in which a rebuild computes a partition's rows while the live tables stay in use. */
import { DatabaseError } from 'pg';
import { type Database } from '../database';
import { migrate } from '../schema/migrate';
import { NamedSchema } from '../schema/named-schema';
import { MIGRATION_TABLES, OWN_ROUTINES, OWN_TABLES, OWN_VIEWS } from '../schema/own-objects';
import { HAS_ROW_SECURITY_SQL } from '../schema/row-copies';
import { withUnloggedTables } from '../schema/schema';

const DEPENDENT_OBJECTS_CODE = '2BP01';

/** Thrown if a scratch schema cannot be dropped without dropping a user's object. */
export class ShadowInUseError extends Error {
  override readonly name = 'ShadowInUseError';
}

export function shadowOf(schema: string): string {
  return `${schema}_rebuild`;
}

/** Writes to the scratch schema. Its tables are unlogged, so that a publication of all tables does not include them. */
export class ShadowSchema extends NamedSchema {
  /** @param schema the live schema */
  constructor(database: Database, schema: string) {
    super(database, shadowOf(schema), schema);
  }

  protected override rewrite(sql: string): string {
    return super.rewrite(withUnloggedTables(sql));
  }
}

/**
 * The scratch tables lack the users' policies, and default privileges may open them to readers. Members of
 * `pg_read_all_data` need no privileges, so only row security stops them.
 */
const PROTECTION_SQL = `
  SELECT format('REVOKE ALL ON SCHEMA %I FROM %s', n.nspname, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END) AS statement
    FROM pg_namespace n, aclexplode(n.nspacl) a WHERE n.oid = to_regnamespace($1) AND a.grantee <> n.nspowner
  UNION
  SELECT format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY', oid::regclass)
    FROM pg_class WHERE relnamespace = to_regnamespace($1) AND ${HAS_ROW_SECURITY_SQL} AND relkind IN ('r', 'p')`;

/** Creates an empty scratch schema that only its owner can read. */
export async function createShadow(database: Database, schema: string): Promise<void> {
  await migrate(new ShadowSchema(database, schema));
  for (const { statement } of (await database.query(PROTECTION_SQL, [shadowOf(schema)])).rows)
    await database.script(statement ?? '');
}

const PARTS_SQL = `
  SELECT format('DROP TABLE %s', oid::regclass) AS statement FROM pg_class
   WHERE relnamespace = to_regnamespace($1) AND relkind = 'r' AND relispartition AND relname ~ '^transfers_\\d+$'`;

/** One statement drops all objects of a kind, because some of them depend on others. */
const OTHER_OBJECTS_SQL = `
  SELECT 1 AS step, 'DROP VIEW ' || string_agg(oid::regclass::text, ', ') AS statement FROM pg_class
   WHERE relnamespace = to_regnamespace($1) AND relkind = 'v' AND relname = ANY ($2::text::name[])
  UNION ALL
  SELECT 2, 'DROP ROUTINE ' || string_agg(oid::regprocedure::text, ', ') FROM pg_proc
   WHERE pronamespace = to_regnamespace($1) AND proname = ANY ($3::text::name[])
  UNION ALL
  SELECT 3, 'DROP TABLE ' || string_agg(oid::regclass::text, ', ') FROM pg_class
   WHERE relnamespace = to_regnamespace($1) AND relkind IN ('r', 'p') AND relname = ANY ($4::text::name[])
  ORDER BY 1`;

/**
 * Drops a scratch schema. Only the objects that the migrations create are dropped, and nothing with CASCADE, so
 * Postgres itself finds and names whatever else is in the schema or depends on it.
 * @throws ShadowInUseError
 */
export async function dropShadow(database: Database, schema: string): Promise<void> {
  const shadow = shadowOf(schema);
  const names = [OWN_VIEWS, OWN_ROUTINES, [...OWN_TABLES, ...MIGRATION_TABLES]].map((list) => `{${list.join()}}`);
  try {
    // A transaction locks every table and index that it drops, and a server only has room for a few thousand locks.
    for (const { statement } of (await database.query(PARTS_SQL, [shadow])).rows)
      await database.script(statement ?? '');
    await database.transaction(async (transaction) => {
      const { rows } = await transaction.query(OTHER_OBJECTS_SQL, [shadow, ...names]);
      for (const { statement } of rows) if (statement) await transaction.script(statement);
      await transaction.script(`DROP SCHEMA IF EXISTS ${shadow}`);
    });
  } catch (error) {
    if (!(error instanceof DatabaseError) || error.code !== DEPENDENT_OBJECTS_CODE) throw error;
    const dependents = (error.detail ?? error.message).replaceAll('\n', '; ');
    throw new ShadowInUseError(
      `The scratch schema ${shadow} cannot be dropped without objects that are not this program's: ${dependents}. ` +
        'Move or drop them.',
      { cause: error },
    );
  }
}
