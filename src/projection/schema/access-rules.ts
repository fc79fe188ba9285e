/** Keeps what users have set on the views and functions to control access, which `CREATE OR REPLACE` resets. */
import { type TextRow, type Transaction } from '../database';
import { OWN_ROUTINES } from './own-objects';
import { HAS_ROW_SECURITY_SQL, revokeSql } from './row-copies';

/** These have to run as their owner in some schemas, and return no rows. */
const OWNERS_ROUTINES = ['has_all_parts', 'retired_before', 'require_history'];
const USERS_ROUTINES = OWN_ROUTINES.filter((name) => !OWNERS_ROUTINES.includes(name));

const VIEWS_SQL = `
  SELECT oid::text AS id, oid::regclass::text AS name, array_to_string(reloptions, ', ') AS options FROM pg_class
   WHERE relnamespace = to_regnamespace('ledger') AND relkind = 'v' AND pg_has_role(relowner, 'USAGE')`;

const ROUTINES_SQL = `
  SELECT oid::regprocedure::text AS name, CASE WHEN prosecdef THEN 'DEFINER' ELSE 'INVOKER' END AS security,
         pg_get_functiondef(oid) AS definition
    FROM pg_proc WHERE pronamespace = to_regnamespace('ledger') AND prokind IN ('f', 'p') AND proname = ANY ($1::text::name[])`;

/** Matches a `SET` clause of `pg_get_functiondef`, which quotes lists such as `search_path` correctly. */
const SETTING_PATTERN = /^ SET (\S+) TO (?:E?'[^']*'(?:, )?)+$/gm;
/** The migrations choose these settings. All others are a user's. */
const PLANNER_SETTING_PATTERN = /^(?:enable_\w+|jit|plan_cache_mode|max_parallel_workers_per_gather)$/;

/** Runs `replaceObjects`, so that the views and functions show each role no more and no less than before. */
export async function keepingAccessRules(transaction: Transaction, replaceObjects: () => Promise<void>): Promise<void> {
  const [views, routines] = [await viewsOf(transaction), await routinesOf(transaction)];
  await replaceObjects();
  await restoreViews(transaction, views);
  await restoreRoutines(transaction, routines);
}

async function viewsOf(transaction: Transaction): Promise<TextRow[]> {
  return (await transaction.query(VIEWS_SQL)).rows;
}

async function routinesOf(transaction: Transaction): Promise<TextRow[]> {
  return (await transaction.query(ROUTINES_SQL, [`{${USERS_ROUTINES.join()}}`])).rows;
}

/**
 * Without the option `security_invoker`, a view shows the rows that a row security policy hides. So a replaced view gets
 * its options back, and default privileges do not open a new view to roles to which a policy can apply.
 */
async function restoreViews(transaction: Transaction, before: readonly TextRow[]): Promise<void> {
  const hasRowSecurity = (await transaction.query(`SELECT WHERE ${HAS_ROW_SECURITY_SQL}`)).affected > 0;
  for (const { id, name, options } of await viewsOf(transaction)) {
    const old = before.find((view) => view['id'] === id);
    if (!old && hasRowSecurity) await transaction.script(revokeSql(name ?? '', 'NOT bypasses_policies'));
    if (old?.['options'] && !options) await transaction.script(`ALTER VIEW ${name} SET (${old['options']})`);
  }
}

/** A routine that was copied from partition 0 also loses what a user has set on the original. */
async function restoreRoutines(transaction: Transaction, before: readonly TextRow[]): Promise<void> {
  for (const routine of await routinesOf(transaction)) {
    const old = before.find(({ name }) => name === routine['name']);
    const [wanted, actual] = [usersSettingsOf(old), usersSettingsOf(routine)];
    const security = old?.['security'] ?? 'INVOKER';
    const actions = [
      ...(security === routine['security'] ? [] : [`SECURITY ${security}`]),
      ...[...actual.keys()].filter((name) => !wanted.has(name)).map((name) => `RESET ${name}`),
      ...[...wanted].filter(([name, clause]) => actual.get(name) !== clause).map(([, clause]) => clause),
    ];
    if (actions.length === 0) continue;
    // As a parameter, a user's search path is safe from the rewriting of schema names.
    const statement = `ALTER ROUTINE ${routine['name']} ${actions.join(' ')}`;
    await transaction.query(`SELECT set_config('ledger_node.statement', $1, true)`, [statement]);
    await transaction.script(`DO $run$ BEGIN EXECUTE current_setting('ledger_node.statement'); END $run$`);
  }
}

/** Returns the `SET` clauses by the name of the setting. */
function usersSettingsOf(routine: TextRow | undefined): Map<string, string> {
  const [header = ''] = (routine?.['definition'] ?? '').split('\nAS ');
  const settings = Array.from(header.matchAll(SETTING_PATTERN), ([clause, name = '']) => [name, clause] as const);
  return new Map(settings.filter(([name]) => !PLANNER_SETTING_PATTERN.test(name)));
}
