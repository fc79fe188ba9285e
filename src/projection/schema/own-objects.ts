/** The names of the objects that the migrations create in a partition's schema. Users may put their own beside them. */
import { schemaSteps } from './schema';

const MIGRATIONS_SQL = schemaSteps('LOGGED')
  .map(({ sql }) => sql)
  .join('\n');

function createdNames(kind: string): string[] {
  const pattern = new RegExp(`CREATE (?:OR REPLACE )?(?:${kind}) (?:IF NOT EXISTS )?ledger\\.(\\w+)`, 'g');
  return [...new Set(Array.from(MIGRATIONS_SQL.matchAll(pattern), ([, name]) => name ?? ''))];
}

/** The tables whose rows follow from the log, without the parts of `transfers`. */
export const OWN_TABLES: readonly string[] = createdNames('TABLE');
export const MIGRATION_TABLES: readonly string[] = ['migrations', 'compatible_migrations'];
export const OWN_VIEWS: readonly string[] = createdNames('VIEW');
export const OWN_ROUTINES: readonly string[] = createdNames('FUNCTION|PROCEDURE');
