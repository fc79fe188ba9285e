import { type Transaction } from '../database';

const RESTORE_STATEMENTS_SQL = `
  SELECT format('ALTER VIEW %s SET (%s)', oid::regclass, array_to_string(reloptions, ', ')) AS statement, relname::text AS name
    FROM pg_class WHERE relnamespace = to_regnamespace('ledger') AND relkind = 'v' AND reloptions IS NOT NULL`;

/**
 * Runs `replaceViews`, and gives the views their earlier options back. `CREATE OR REPLACE VIEW` resets the options, and
 * without `security_invoker` a reader would see the rows that a row security policy hides.
 */
export async function keepingViewOptions(transaction: Transaction, replaceViews: () => Promise<void>): Promise<void> {
  const before = (await transaction.query(RESTORE_STATEMENTS_SQL)).rows;
  await replaceViews();
  // Views that still have their options were not replaced, and may belong to another role.
  const untouched = new Set((await transaction.query(RESTORE_STATEMENTS_SQL)).rows.map(({ name }) => name));
  for (const { name, statement } of before) if (!untouched.has(name)) await transaction.script(statement ?? '');
}
