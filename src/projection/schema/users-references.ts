/** Protects the rows of users' tables that refer to the projection's rows by a foreign key. */
import { DatabaseError } from 'pg';
import { FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { OWN_TABLES } from './own-objects';

const FOREIGN_KEY_VIOLATION_CODE = '23503';

/** Counts this session's changes to each table whose foreign key deletes or changes rows by itself. */
const CHANGES_SQL = `
  SELECT DISTINCT k.conrelid::regclass::text AS name,
         pg_stat_get_xact_tuples_deleted(k.conrelid) + pg_stat_get_xact_tuples_updated(k.conrelid) AS changes
    FROM pg_constraint k JOIN pg_class t ON t.oid = k.confrelid
   WHERE k.contype = 'f' AND k.confdeltype IN ('c', 'n', 'd') AND t.relnamespace = to_regnamespace('ledger')
     AND (t.relispartition OR t.relname = ANY ($1::text::name[])) ORDER BY 1`;

/** Thrown if rows cannot be removed because users' rows refer to them. The transaction must be rolled back. */
export class ReferencedRowsError extends Error {
  override readonly name = 'ReferencedRowsError';

  constructor(
    readonly details: string,
    options?: ErrorOptions,
  ) {
    super(
      `Your own rows refer to rows that the log does not have: ${details} Nothing was changed. ` +
        'Delete or change those rows of yours, or drop the foreign key.',
      options,
    );
  }
}

/**
 * Runs `removeRows`, and fails if that violates a foreign key, or makes one delete or change a user's rows.
 * @throws ReferencedRowsError
 */
export async function protectingReferences(transaction: Transaction, removeRows: () => Promise<void>): Promise<void> {
  const countChanges = async (): Promise<Map<unknown, unknown>> => {
    const { rows } = await transaction.query(CHANGES_SQL, [`{${OWN_TABLES.join()}}`]);
    return new Map(rows.map(({ name, changes }) => [name, changes]));
  };
  const before = await countChanges();
  try {
    await removeRows();
    await transaction.script('SET CONSTRAINTS ALL IMMEDIATE', FULL_SCAN_TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof DatabaseError) || error.code !== FOREIGN_KEY_VIOLATION_CODE) throw error;
    const details = `see the foreign key ${error.constraint} of ${error.schema}.${error.table}. ${error.detail ?? ''}`;
    throw new ReferencedRowsError(details.trim(), { cause: error });
  }
  const changed = [...(await countChanges())].filter(([name, changes]) => changes !== (before.get(name) ?? '0'));
  if (changed.length === 0) return;
  const names = changed.map(([name]) => String(name)).join(', ');
  throw new ReferencedRowsError(`the ON DELETE action of a foreign key would delete or change rows of ${names}.`);
}
