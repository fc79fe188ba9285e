import { FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { shadowOf } from './shadow-schema';

/** A condition that the live schema `$2` has no table, view or index with the name of `c`. */
const IS_MISSING_SQL = `NOT EXISTS (SELECT FROM pg_class l WHERE l.relnamespace = to_regnamespace($2) AND l.relname = c.relname)`;
const RELATIONS_SQL = `pg_class c WHERE c.relnamespace = to_regnamespace($1) AND NOT c.relispartition AND ${IS_MISSING_SQL}`;

/** Each query returns statements for the scratch schema `$1`, in an order in which they can be run. */
const DEFINITION_QUERIES = [
  `SELECT format('CREATE TABLE %s (LIKE SOURCE.%I INCLUDING ALL EXCLUDING INDEXES)', c.oid::regclass, c.relname)
          || coalesce(' PARTITION BY ' || pg_get_partkeydef(c.oid), '') AS statement
     FROM ${RELATIONS_SQL} AND c.relkind IN ('r', 'p')`,
  `SELECT coalesce((SELECT format('ALTER TABLE %s ADD CONSTRAINT %I %s', k.conrelid::regclass, k.conname, pg_get_constraintdef(k.oid))
                      FROM pg_constraint k WHERE k.conindid = c.oid AND k.contype IN ('p', 'u')), pg_get_indexdef(c.oid)) AS statement
     FROM ${RELATIONS_SQL} AND c.relkind = 'i' AND c.relname !~ '^transfers_\\d'`,
  `SELECT pg_get_functiondef(p.oid) AS statement FROM pg_proc p
    WHERE p.pronamespace = to_regnamespace($1)
      AND NOT EXISTS (SELECT FROM pg_proc l WHERE l.pronamespace = to_regnamespace($2) AND l.proname = p.proname
                         AND l.proargtypes = p.proargtypes)`,
  `SELECT format('CREATE VIEW %s AS %s', c.oid::regclass, pg_get_viewdef(c.oid)) AS statement
     FROM ${RELATIONS_SQL} AND c.relkind = 'v' ORDER BY c.oid`,
];

/**
 * Creates the tables, indexes, functions and views that someone has dropped from the live schema, like those of the
 * scratch schema. The projector adds the indexes of the parts of `transfers` itself.
 */
export async function createMissingObjects(transaction: Transaction, schema: string): Promise<void> {
  const shadow = shadowOf(schema);
  for (const sql of DEFINITION_QUERIES) {
    for (const { statement } of (await transaction.query(sql, [shadow, schema])).rows) {
      const inLiveSchema = (statement ?? '').replaceAll(`${shadow}.`, `${schema}.`).replace('SOURCE.', `${shadow}.`);
      await transaction.script(inLiveSchema, FULL_SCAN_TIMEOUT_MS);
    }
  }
}
