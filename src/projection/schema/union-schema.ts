/**
 * The projection of a ledger with several partitions. Each partition has a full set of tables in its own schema
 * (`ledger_0`, `ledger_1`, …), so that the partitions' projectors never block each other. The `ledger` schema has views
 * and functions over all partitions, under the same names as for a single-partition ledger.
 */
import { type Database, FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { appliedVersion, SCHEMA_LOCK_SQL } from './migrate';
import { SCHEMA_VERSION } from './schema';
import { effectiveTotalsSql, MOMENT_OVERLOADS_SQL } from './migrations/effective-default';
import { DAY_CHECKS_SQL } from './migrations/time-zones';
import { balanceAtMomentSql, effectiveBalanceSql } from './migrations/shifted-records';
import { eventsViewsSql, isWholeSql, KEPT_VIEW_PREFIX, keptViewsSql } from './migrations/kept-views';
import { keepingAccessRules, runViewsAsCaller } from './access-rules';

/**
 * Size of the handle range of each partition. The views add a multiple of this size to make handles globally unique.
 */
const HANDLES_PER_PARTITION = 2 ** 32;

/**
 * Returns the name of the schema that contains a partition's tables.
 * @param partitions the number of ledger partitions
 */
export function schemaOf(partition: number, partitions: number): string {
  return partitions === 1 ? 'ledger' : `ledger_${partition}`;
}

/**
 * The tables and views to combine. Each entry lists the columns that contain handles, because handles are unique only
 * within a partition.
 */
const UNION_RELATIONS: Readonly<Record<string, readonly string[]>> = {
  accounts: ['handle'],
  balances: ['account'],
  transfers: ['debit_account', 'credit_account'],
  holds: ['debit_account', 'credit_account'],
  account_changes: ['account'],
  account_controls: ['account'],
  grant_terms: ['account'],
  label_changes: [],
  dated_totals: ['account'],
  batches: [],
  shifted_records: [],
  callers: [],
  malformed_records: [],
  crossings: [],
  checkpoint: [],
  account_balances: ['handle'],
  grant_balances: ['handle'],
  transfer_history: [],
  account_statement: [],
  kept_transfer_history: [],
  kept_account_statement: [],
};
/** Views that get an `in_transit` column, so that users can filter out the internal in-transit accounts. */
const VIEWS_WITH_TRANSIT_FLAG = new Set(['account_balances', 'account_statement']);
/**
 * Functions that can be copied unchanged, because every table that they read exists as a view in the `ledger` schema.
 */
const COPIED_FUNCTIONS = [
  'offset_at',
  'wait_for_offset',
  'balance_before',
  'effective_balance_before',
  'posting_balance_before',
  'daily_balances',
  'time_in_zone',
  'require_whole_history',
  'time_zone_of',
  'time_of',
  'earlier_time_zones',
  'require_whole_day',
  'require_moment',
];

/**
 * The account or transfer that identifies the ledger of a refusal can be in another partition. Adding a zero with that
 * ledger's scale pads the amount, and never rounds it. service/history/refused-amount.ts does the same for lists.
 */
const SCALED_AMOUNT_SQL = `CASE WHEN ledger IS NOT NULL THEN amount ELSE amount + coalesce((
  SELECT 0 * ('1e-' || l.scale)::numeric FROM ledger.ledgers l WHERE l.code = coalesce(
    ${ledgerOfAccountSql('debit')}, ${ledgerOfAccountSql('credit')},
    (SELECT r.ledger FROM (SELECT ledger, result, time FROM ledger.transfers WHERE id = transfer_history.refers_to OFFSET 0) r
      WHERE r.result = 'ok' AND r.time <= transfer_history.time LIMIT 1))), 0) END`;

function ledgerOfAccountSql(side: 'debit' | 'credit'): string {
  return `(SELECT a.ledger FROM ledger.accounts a
            WHERE a.name = transfer_history.${side}_account COLLATE "C" AND a.opened_at <= transfer_history.time LIMIT 1)`;
}

const UNION_VIEWS = [
  'migrations',
  'ledgers',
  'time_zones',
  'sagas',
  'kept_sagas',
  'events',
  'kept_events',
  ...Object.keys(UNION_RELATIONS),
];

/**
 * Creates or updates the views over all partitions, once every partition has been migrated. Each projector calls this
 * after migrating its own schema. The views and functions are replaced in place, which keeps their privileges and the
 * users' objects that depend on them. A migration must therefore not drop or retype a column that they show.
 * @param database a connection that does not rewrite schema names
 */
export function createUnionViews(database: Database, partitions: number): Promise<void> {
  return database.transaction((transaction) => createUnionViewsIn(transaction, partitions));
}

async function createUnionViewsIn(transaction: Transaction, partitions: number): Promise<void> {
  await transaction.script(SCHEMA_LOCK_SQL, FULL_SCAN_TIMEOUT_MS);
  const allSchemas = Array.from({ length: partitions }, (_, partition) => schemaOf(partition, partitions));
  for (const schema of allSchemas) if ((await appliedVersion(transaction, schema)) < SCHEMA_VERSION) return;
  const unionVersion = await unionVersionOf(transaction);
  if (unionVersion === undefined) await assertSchemaIsEmpty(transaction);
  else if (unionVersion > SCHEMA_VERSION || (unionVersion === SCHEMA_VERSION && (await hasAllViews(transaction))))
    return runViewsAsCaller(transaction, UNION_VIEWS);
  await transaction.script('CREATE SCHEMA IF NOT EXISTS ledger');
  await keepingAccessRules(transaction, () => replaceUnion(transaction, allSchemas), UNION_VIEWS);
  await transaction.script(`COMMENT ON SCHEMA ledger IS '${versionComment(SCHEMA_VERSION)}'`);
}

async function replaceUnion(transaction: Transaction, schemas: readonly string[]): Promise<void> {
  // Replacing a view waits for the queries that are reading it.
  const run = (sql: string): Promise<void> => transaction.script(sql, FULL_SCAN_TIMEOUT_MS);
  await run(`
      CREATE OR REPLACE VIEW ledger.migrations AS SELECT * FROM ledger_0.migrations;
      COMMENT ON VIEW ledger.migrations IS 'The migrations of each of the ${schemas.length} partitions.';
      CREATE OR REPLACE VIEW ledger.ledgers AS SELECT * FROM ledger_0.ledgers;
      CREATE OR REPLACE VIEW ledger.time_zones AS SELECT * FROM ledger_0.time_zones;`);
  // The `sagas` view looks up holds by the offset of the transfer that created each hold.
  for (const schema of schemas) await run(`CREATE INDEX IF NOT EXISTS holds_made ON ${schema}.holds (log_offset)`);
  for (const [name, handles] of Object.entries(UNION_RELATIONS))
    await run(await unionViewSql(transaction, schemas, name, handles));
  await run(horizonFunctionsSql(schemas));
  await run(await copiedFunctionsSql(transaction));
  await run('GRANT EXECUTE ON FUNCTION ledger.require_whole_history(timestamptz, text) TO PUBLIC');
  await run(sagasViewSql(isWholeSql('sagas')) + keptViewsSql(sagasViewSql(IS_KEPT_SAGA_SQL)));
  await run(eventsViewsSql('a.partition'));
  await run(
    `GRANT EXECUTE ON FUNCTION ledger.time_zone_of(text), ledger.time_of(text, text), ${DAY_CHECKS_SQL} TO PUBLIC`,
  );
  await run(unionFunctionsSql(schemas) + MOMENT_OVERLOADS_SQL);
}

async function hasAllViews(transaction: Transaction): Promise<boolean> {
  const { affected } = await transaction.query(
    `SELECT FROM pg_class WHERE relnamespace = to_regnamespace('ledger') AND relname = ANY ($1::text::name[])`,
    [`{${UNION_VIEWS.join()}}`],
  );
  return affected === UNION_VIEWS.length;
}

function versionComment(version: number): string {
  return `All partitions of the ledger, version ${version}`;
}

/** Returns the version of the views, or undefined if the schema does not exist or was not created by this program. */
async function unionVersionOf(transaction: Transaction): Promise<number | undefined> {
  const { rows } = await transaction.query(`SELECT obj_description(to_regnamespace('ledger'), 'pg_namespace') AS mark`);
  const version = Number(/^All partitions of the ledger, version (\d+)$/.exec(rows[0]?.['mark'] ?? '')?.[1]);
  return Number.isInteger(version) ? version : undefined;
}

async function assertSchemaIsEmpty(transaction: Transaction): Promise<void> {
  const { rows } = await transaction.query(
    `SELECT count(*)::text AS count FROM pg_class WHERE relnamespace = to_regnamespace('ledger')`,
  );
  if (rows[0]?.['count'] === '0') return;
  throw new Error(
    'The database has a schema "ledger" that is not that of a ledger with several partitions: give the node another database.',
  );
}

async function unionViewSql(
  transaction: Transaction,
  schemas: readonly string[],
  name: string,
  handles: readonly string[],
): Promise<string> {
  const ownColumns = await columnsOf(transaction, `ledger_0.${name}`);
  const baseName = name.replace(KEPT_VIEW_PREFIX, '');
  const addedColumns = [
    ...(ownColumns.includes('partition') ? [] : ['partition']),
    ...(VIEWS_WITH_TRANSIT_FLAG.has(baseName) ? ['in_transit'] : []),
  ];
  // Postgres can only append columns to a view, so the existing columns keep their places.
  const existingColumns = await columnsOf(transaction, `ledger.${name}`);
  if (existingColumns.filter((column) => !addedColumns.includes(column)).some((column, i) => column !== ownColumns[i]))
    throw new Error(`The database has a table or view ledger.${name} that is not this program's: rename it.`);
  const columns = [...new Set([...existingColumns, ...ownColumns, ...addedColumns])];
  const parts = schemas.map((schema, partition) => {
    const firstHandle = partition * HANDLES_PER_PARTITION;
    const selectedColumns = columns.map((column) => {
      if (addedColumns.includes(column))
        return column === 'partition'
          ? `${partition} AS partition`
          : `starts_with(account, 'in-transit:') AS ${column}`;
      if (baseName === 'transfer_history' && column === 'amount') return `${SCALED_AMOUNT_SQL} AS amount`;
      if (name === 'label_changes' && column === 'key')
        return `CASE kind WHEN 'account' THEN key + ${firstHandle} ELSE key END AS key`;
      return handles.includes(column) && partition > 0 ? `${column} + ${firstHandle} AS ${column}` : column;
    });
    return `SELECT ${selectedColumns.join(', ')} FROM ${schema}.${name} ${baseName}`;
  });
  return `CREATE OR REPLACE VIEW ledger.${name} AS\n${parts.join('\nUNION ALL\n')};`;
}

/** Returns the columns of a table or view in their order, or none if it does not exist. */
async function columnsOf(transaction: Transaction, relation: string): Promise<string[]> {
  const { rows } = await transaction.query(
    `SELECT attname::text AS column FROM pg_attribute
      WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
    [relation],
  );
  return rows.map((row) => row['column'] ?? '');
}

/** The two sides of an older transfer are not removed together, so its phase could be wrong. */
const IS_KEPT_SAGA_SQL = `((p.began_at < (SELECT ledger.retired_before())) IS NOT TRUE OR p.ended_at IS NULL OR h.status = 'pending')`;

function sagasViewSql(condition: string): string {
  return `
CREATE OR REPLACE VIEW ledger.sagas AS
SELECT p.id,
       p.debit_account,
       p.credit_account,
       p.ledger,
       p.amount,
       CASE WHEN p.status = 'trying' THEN CASE WHEN q.status = 'posted' THEN 'posting' ELSE 'trying' END
            WHEN p.status = 'posted' THEN CASE WHEN q.status IS DISTINCT FROM 'posted'
                                                    AND p.payer_partition <> p.payee_partition THEN 'posting'
                                               WHEN h.status = 'pending' THEN 'held'
                                               ELSE coalesce(h.status, 'posted') END
            WHEN q.status = 'held' THEN 'cancelling'
            ELSE 'cancelled' END AS phase,
       CASE WHEN p.status = 'cancelled' THEN p.result END AS reason,
       p.payer_partition,
       p.payee_partition,
       p.start_offset,
       p.status AS payer_status,
       q.status AS payee_status,
       p.began_at,
       greatest(p.ended_at, q.ended_at) AS changed_at,
       p.subject
  FROM ledger.crossings p
  LEFT JOIN ledger.crossings q
    ON q.side = 'payee' AND q.payer_partition = p.payer_partition AND q.start_offset = p.start_offset
  LEFT JOIN ledger.holds h ON h.partition = p.payer_partition AND h.log_offset = p.ended_offset
 WHERE p.side = 'payer' AND p.status <> 'postponed' AND ${condition};
COMMENT ON VIEW ledger.sagas IS 'Cross-partition transfers, with the progress of both sides.';
`;
}

/** A reader of the views needs no USAGE on the partitions' schemas, so these functions, which show no row, run as their owner. */
function horizonFunctionsSql(schemas: readonly string[]): string {
  const options = 'LANGUAGE plpgsql STABLE PARALLEL SAFE SECURITY DEFINER SET search_path = pg_catalog, pg_temp';
  return `
CREATE OR REPLACE FUNCTION ledger.retired_before() RETURNS timestamptz ${options} AS $function$
BEGIN RETURN greatest(${schemas.map((schema) => `${schema}.retired_before()`).join(', ')}); END
$function$;
CREATE OR REPLACE FUNCTION ledger.require_history(moment timestamptz) RETURNS boolean ${options} AS $function$
BEGIN RETURN ${schemas.map((schema) => `${schema}.require_history(moment)`).join(' AND ')}; END
$function$;
GRANT EXECUTE ON FUNCTION ledger.retired_before(), ledger.require_history(timestamptz) TO PUBLIC;`;
}

async function copiedFunctionsSql(transaction: Transaction): Promise<string> {
  const { rows } = await transaction.query(
    // The overloads for days are checked against the functions that they call, so those come first.
    `SELECT pg_get_functiondef(oid) AS definition FROM pg_proc
      WHERE pronamespace = 'ledger_0'::regnamespace AND proname IN (${COPIED_FUNCTIONS.map((name) => `'${name}'`).join(', ')})
      ORDER BY oid`,
  );
  return rows.map(({ definition }) => `${(definition ?? '').replaceAll('ledger_0.', 'ledger.')};`).join('\n');
}

/**
 * Returns SQL for the balance functions over all partitions. If a condition refers to no columns, Postgres evaluates
 * the condition before calling the function. So `balance_at_offset` queries only one partition.
 */
function unionFunctionsSql(schemas: readonly string[]): string {
  const totalsTableTypeSql = `TABLE (debits_posted numeric, credits_posted numeric, debits_pending numeric, credits_pending numeric,
               posted numeric, as_of_offset bigint)`;
  const joinPartitionSql = (part: (schema: string, partition: number) => string, separator: string): string =>
    schemas.map(part).join(separator);
  return `
CREATE OR REPLACE FUNCTION ledger.balance_at_offset(of_account bigint, at_offset bigint) RETURNS ${totalsTableTypeSql}
LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  ${joinPartitionSql((schema, i) => `SELECT * FROM ${schema}.balance_at_offset(of_account % ${HANDLES_PER_PARTITION}, at_offset) WHERE of_account / ${HANDLES_PER_PARTITION} = ${i}`, '\n  UNION ALL ')}
$function$;
CREATE OR REPLACE FUNCTION ledger.balance_at(account_name text, moment timestamptz) RETURNS ${totalsTableTypeSql}
LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  ${joinPartitionSql(effectiveTotalsSql, '\n  UNION ALL ')}
$function$;
CREATE OR REPLACE FUNCTION ledger.posting_balance_at(account_name text, moment timestamptz) RETURNS ${totalsTableTypeSql}
LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  ${joinPartitionSql(balanceAtMomentSql, '\n  UNION ALL ')}
$function$;
GRANT EXECUTE ON FUNCTION ledger.posting_balance_at(text, timestamptz), ledger.posting_balance_before(text, timestamptz) TO PUBLIC;
CREATE OR REPLACE FUNCTION ledger.effective_balance(account_name text, moment timestamptz) RETURNS numeric
LANGUAGE sql STABLE PARALLEL SAFE AS $function$
  ${joinPartitionSql(effectiveBalanceSql, '\n  UNION ALL ')}
$function$;`;
}
