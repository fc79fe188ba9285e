/**
 * Makes the live tables of a partition equal to those of its scratch schema. The tables stay, and only rows that differ
 * are written. So privileges, policies, foreign keys, publications and users' views keep working, readers are not
 * blocked, and subscribers receive just the corrections.
 */
import { EPOCHS_PER_BUILD } from '../checkpoint';
import { FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { coverRange, type TransferPart } from '../rows/transfer-parts';
import { transactionIn } from '../schema/named-schema';
import { MIGRATION_TABLES } from '../schema/own-objects';
import { protectingReferences } from '../schema/users-references';
import { shadowOf } from './shadow-schema';
import { attachedParts, resetPartList } from '../rows/part-list';
import { removeHorizon } from '../retirement/move-horizon';

interface Table {
  readonly name: string;
  readonly live: string;
  readonly shadow: string;
  /** The columns that the projection writes. A user may have added others to the live table. */
  readonly columns: readonly string[];
  /** The columns of all unique constraints, or none if the table has no key. */
  readonly keys: readonly string[];
}

/** These refer to each other. They are changed by one statement, at whose end Postgres checks the foreign keys. */
const LINKED_TABLES = ['ledgers', 'accounts', 'balances'];
/** The primary key of each part. */
const TRANSFER_KEYS = ['partition', 'log_offset'];

const TABLES_SQL = `
  SELECT c.relname::text AS name, string_agg(quote_ident(a.attname), ' ' ORDER BY a.attnum) AS columns,
         string_agg(quote_ident(a.attname), ' ' ORDER BY a.attnum) FILTER (WHERE EXISTS (
           SELECT FROM pg_constraint k WHERE k.conrelid = c.oid AND k.contype IN ('p', 'u') AND a.attnum = ANY (k.conkey))) AS keys
    FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
   WHERE c.relnamespace = to_regnamespace($1) AND c.relkind IN ('r', 'p') AND NOT c.relispartition
   GROUP BY c.relname ORDER BY 1`;

/** @throws ReferencedRowsError */
export async function replaceRows(transaction: Transaction, schema: string): Promise<void> {
  const shadow = shadowOf(schema);
  const run = (sql: string): Promise<void> => transaction.script(sql, FULL_SCAN_TIMEOUT_MS);
  // A policy must not hide a row from the comparison. Raising the epoch fences off an old projector, and marks a new build.
  await run(`
    SET LOCAL row_security = off; SET LOCAL jit = off;
    LOCK TABLE ${schema}.checkpoint IN EXCLUSIVE MODE;
    UPDATE ${shadow}.checkpoint SET epoch = greatest(epoch, (SELECT max(epoch) + ${EPOCHS_PER_BUILD} FROM ${schema}.checkpoint))`);
  const tables = await tablesOf(transaction, schema);
  const live = transactionIn(transaction, schema);
  await removeHorizon(live);
  await protectingReferences(live, async () => {
    await run(mergeSql(tables.filter(({ name }) => LINKED_TABLES.includes(name))));
    for (const table of tables.filter(({ name }) => !LINKED_TABLES.includes(name))) {
      if (table.name === 'transfers') await replaceTransfers(transaction, schema, table);
      else await run(table.keys.length > 0 ? mergeSql([table]) : mergeWithoutKeySql(table));
    }
  });
}

async function tablesOf(transaction: Transaction, schema: string): Promise<Table[]> {
  const { rows } = await transaction.query(TABLES_SQL, [shadowOf(schema)]);
  return rows
    .map(({ name, columns, keys }) => ({
      name: name ?? '',
      live: `${schema}.${name}`,
      shadow: `${shadowOf(schema)}.${name}`,
      columns: columns?.split(' ') ?? [],
      keys: name === 'transfers' ? TRANSFER_KEYS : (keys?.split(' ') ?? []),
    }))
    .filter(({ name }) => !MIGRATION_TABLES.includes(name));
}

/** Compares one part at a time, which limits the server's temporary files. */
async function replaceTransfers(transaction: Transaction, schema: string, table: Table): Promise<void> {
  const live = transactionIn(transaction, schema);
  const newParts: TransferPart[] = [];
  for (const range of await attachedParts(transactionIn(transaction, shadowOf(schema))))
    newParts.push(...(await coverRange(live, 'LOGGED', range)));
  for (const { first, end } of await attachedParts(live)) {
    const sql = mergeSql([table], (alias) => `${alias}.log_offset >= ${first} AND ${alias}.log_offset < ${end}`);
    await transaction.script(sql, FULL_SCAN_TIMEOUT_MS);
  }
  for (const part of newParts) await part.createIndexes(live);
  await resetPartList(live);
}

/** Rows are compared as text, because 1.0 and 1.00 are equal as numbers. */
function rowTextSql({ columns }: Table): string {
  return `ROW(${columns.join(', ')})::text`;
}

/**
 * Returns one statement that deletes, updates and inserts the rows that differ. A row whose key or other unique value
 * differs is deleted and inserted, and the insertion waits for the deletion, so that no value is ever used twice.
 */
function mergeSql(tables: readonly Table[], inRange = (_alias: string): string => 'true'): string {
  const steps = tables.map((table) => {
    const { name, live, shadow, columns, keys } = table;
    const keyed = (from: string): string =>
      `(SELECT ${keys.join(', ')}, ${rowTextSql(table)} AS content FROM ${from} t WHERE ${inRange('t')})`;
    const matches = (alias: string): string =>
      [...keys.map((key) => `${alias}.${key} = d.${key}`), inRange(alias)].join(' AND ');
    const values = columns.filter((column) => !keys.includes(column));
    const update = `
      ${name}_updated AS (
        UPDATE ${live} l SET ${values.map((column) => `${column} = s.${column}`).join(', ')}
          FROM ${name}_differences d JOIN ${shadow} s ON ${matches('s')}
         WHERE d.is_live AND d.is_wanted AND ${matches('l')}),`;
    return `
      ${name}_differences AS MATERIALIZED (
        SELECT ${keys.join(', ')}, l.content IS NOT NULL AS is_live, s.content IS NOT NULL AS is_wanted
          FROM ${keyed(live)} l FULL JOIN ${keyed(shadow)} s USING (${keys.join(', ')})
         WHERE l.content IS DISTINCT FROM s.content),
      ${name}_deleted AS (
        DELETE FROM ${live} l USING ${name}_differences d WHERE NOT d.is_wanted AND ${matches('l')} RETURNING 1),
      ${values.length > 0 ? update : ''}
      ${name}_inserted AS (
        INSERT INTO ${live} (${columns.join(', ')})
        SELECT ${columns.map((column) => `s.${column}`).join(', ')}
          FROM ${name}_differences d JOIN ${shadow} s ON ${matches('s')}
         WHERE NOT d.is_live AND (SELECT count(*) FROM ${name}_deleted) >= 0)`;
  });
  return `WITH ${steps.join(',')} SELECT`;
}

/** Equal rows are numbered, so that the live table keeps as many of them as the scratch table has. */
function mergeWithoutKeySql(table: Table): string {
  const { live, shadow } = table;
  const columns = table.columns.join(', ');
  const numbered = (from: string): string =>
    `(SELECT ctid AS place, ${rowTextSql(table)} AS content, row_number() OVER (PARTITION BY ${rowTextSql(table)}) AS n FROM ${from})`;
  return `
    DELETE FROM ${live} WHERE ctid = ANY (ARRAY(
      SELECT l.place FROM ${numbered(live)} l LEFT JOIN ${numbered(shadow)} s USING (content, n) WHERE s.place IS NULL));
    INSERT INTO ${live} (${columns}) SELECT ${columns} FROM ${shadow} EXCEPT ALL SELECT ${columns} FROM ${live}`;
}
