/**
 * Makes the views obey row security, and keeps what users have set on the views and functions to control access. Both are
 * reset by `CREATE OR REPLACE`, so they are done here for every migration.
 */
import { FULL_SCAN_TIMEOUT_MS, type TextRow, type Transaction } from '../database';
import { KEPT_VIEW_PREFIX } from './migrations/kept-views';
import { OWN_ROUTINES, OWN_VIEWS } from './own-objects';
import { copyReadersSql, HAS_ROW_SECURITY_SQL, revokeSql } from './row-copies';

/** These have to run as their owner in some schemas, and return no rows. */
const OWNERS_ROUTINES = ['has_all_parts', 'retired_before', 'require_history'];
const USERS_ROUTINES = OWN_ROUTINES.filter((name) => !OWNERS_ROUTINES.includes(name));

const VIEWS_SQL = `
  SELECT oid::text AS id, oid::regclass::text AS name, array_to_string(reloptions, ', ') AS options FROM pg_class
   WHERE relnamespace = to_regnamespace('ledger') AND relkind = 'v' AND pg_has_role(relowner, 'USAGE')`;

const HAS_SECURITY_INVOKER_SQL = `(current_setting('server_version_num')::integer >= 150000)`;

const OWNERS_VIEWS_SQL = `${VIEWS_SQL} AND relname = ANY ($1::text::name[]) AND ${HAS_SECURITY_INVOKER_SQL}
     AND NOT EXISTS (SELECT FROM unnest(reloptions) o WHERE starts_with(o, 'security_invoker='))`;

const ROUTINES_SQL = `
  SELECT oid::regprocedure::text AS name, CASE WHEN prosecdef THEN 'DEFINER' ELSE 'INVOKER' END AS security,
         pg_get_functiondef(oid) AS definition
    FROM pg_proc WHERE pronamespace = to_regnamespace('ledger') AND prokind IN ('f', 'p') AND proname = ANY ($1::text::name[])`;

/** Matches a `SET` clause of `pg_get_functiondef`, which quotes lists such as `search_path` correctly. */
const SETTING_PATTERN = /^ SET (\S+) TO (?:E?'[^']*'(?:, )?)+$/gm;
/** The migrations choose these settings. All others are a user's. */
const PLANNER_SETTING_PATTERN = /^(?:enable_\w+|jit|plan_cache_mode|max_parallel_workers_per_gather)$/;

/**
 * Runs `replaceObjects`, so that the views and functions show no role more than before.
 * @param ownViews the names of the views in the schema that are not a user's
 */
export async function keepingAccessRules(
  transaction: Transaction,
  replaceObjects: () => Promise<void>,
  ownViews = OWN_VIEWS,
): Promise<void> {
  const [views, routines] = [await viewsOf(transaction), await routinesOf(transaction)];
  await replaceObjects();
  await restoreViews(transaction, views);
  await runViewsAsCaller(transaction, ownViews);
  await restoreRoutines(transaction, routines);
}

/** Without `security_invoker`, a view runs as its owner, and so shows the rows that a row security policy hides. */
export async function runViewsAsCaller(transaction: Transaction, ownViews = OWN_VIEWS): Promise<void> {
  for (const { name } of (await transaction.query(OWNERS_VIEWS_SQL, [`{${ownViews.join()}}`])).rows)
    await transaction.script(`ALTER VIEW ${name} SET (security_invoker)`, FULL_SCAN_TIMEOUT_MS);
}

async function viewsOf(transaction: Transaction): Promise<TextRow[]> {
  return (await transaction.query(VIEWS_SQL)).rows;
}

async function routinesOf(transaction: Transaction): Promise<TextRow[]> {
  return (await transaction.query(ROUTINES_SQL, [`{${USERS_ROUTINES.join()}}`])).rows;
}

/**
 * A replaced view gets its options back, and a new view of the kept history gets the options and the readers of the view
 * that it stands in for. Before Postgres 15, every view shows the rows that a policy hides, so default privileges must
 * not open a new one to roles to which a policy can apply.
 */
async function restoreViews(transaction: Transaction, before: readonly TextRow[]): Promise<void> {
  const mayLeakSql = `SELECT WHERE ${HAS_ROW_SECURITY_SQL} AND NOT ${HAS_SECURITY_INVOKER_SQL}`;
  const mayLeak = (await transaction.query(mayLeakSql)).affected > 0;
  for (const { id, name, options } of await viewsOf(transaction)) {
    const old = before.find((view) => view['id'] === id);
    const model = old ?? before.find((view) => view['name'] === name?.replace(KEPT_VIEW_PREFIX, ''));
    if (!old && mayLeak) await transaction.script(revokeSql(name ?? '', 'NOT bypasses_policies'));
    if (!old && model) await transaction.script(copyReadersSql(name ?? '', model['name'] ?? ''));
    if (model?.['options'] && !options) await transaction.script(`ALTER VIEW ${name} SET (${model['options']})`);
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
