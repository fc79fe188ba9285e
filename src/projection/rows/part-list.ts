/** Keeps the list of the parts of `ledger.transfers`, and notices parts that were detached or dropped by hand. */
import { type Queries } from '../database';
import { OFFSETS_PER_SPAN } from '../schema/migrations/name-groups';
import { IS_MISSING_SQL, isAttachedSql, type ListedPart, partListSql } from '../schema/migrations/part-list';

/** The size of the parts of the releases that kept no list. */
const OFFSETS_PER_UNLISTED_PART = 2 ** 21;

/** A condition that no part is missing. Unlike `ledger.has_all_parts`, it also works in the scratch schema of a rebuild. */
export const HAS_ALL_PARTS_SQL = `NOT EXISTS (SELECT FROM ledger.transfer_parts() p WHERE ${IS_MISSING_SQL})`;

function boundSql(word: string): string {
  return `coalesce(substring(pg_get_expr(c.relpartbound, c.oid) FROM '${word} \\(''?(\\d+)''?\\)')::bigint, 0)`;
}

const ATTACHED_SQL = `
  SELECT c.relname::text AS name, ${boundSql('FROM')} AS first_offset, ${boundSql('TO')} AS end_offset
    FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid
   WHERE i.inhparent = 'ledger.transfers'::regclass AND ${isAttachedSql('c.oid')}`;

/** A part that was removed before there was a list has left totals of offsets that no part covers. */
const UNLISTED_GAPS_SQL = `
  WITH attached AS MATERIALIZED (${ATTACHED_SQL})
  SELECT 'transfers_' || start / ${OFFSETS_PER_UNLISTED_PART} * ${OFFSETS_PER_UNLISTED_PART} AS name,
         min(start) AS first_offset, max(start) + 1 AS end_offset
    FROM (SELECT DISTINCT span * ${OFFSETS_PER_SPAN} AS start FROM ledger.group_totals WHERE debits > 0) s
   WHERE NOT EXISTS (SELECT FROM attached WHERE end_offset > start AND first_offset < start + ${OFFSETS_PER_SPAN})
   GROUP BY 1`;

async function partsIn(queries: Queries, sql: string): Promise<ListedPart[]> {
  const { rows } = await queries.query(`SELECT * FROM (${sql}) p ORDER BY first_offset`);
  return rows.map((row) => ({
    name: row['name'] ?? '',
    first: Number(row['first_offset']),
    end: Number(row['end_offset']),
  }));
}

/** Returns the parts that queries can see, in ascending order. */
export function attachedParts(queries: Queries): Promise<ListedPart[]> {
  return partsIn(queries, ATTACHED_SQL);
}

export function listedParts(queries: Queries): Promise<ListedPart[]> {
  return partsIn(queries, 'SELECT * FROM ledger.transfer_parts()');
}

/** Call this in the transaction that attaches the part. */
export async function addToPartList(transaction: Queries, part: ListedPart): Promise<void> {
  await transaction.script(partListSql([...(await listedParts(transaction)), part]));
}

/** Accepts the attached parts as complete. */
export async function resetPartList(queries: Queries): Promise<void> {
  await queries.script(partListSql(await attachedParts(queries)));
}

/**
 * Adds the parts that an older release has created. Only the projector may call this.
 * @throws Error if the attached parts do not cover the offsets of a listed one
 */
export async function updatePartList(queries: Queries): Promise<void> {
  const [listed, attached] = [await listedParts(queries), await attachedParts(queries)];
  const expected = listed.length > 0 ? listed : await partsIn(queries, UNLISTED_GAPS_SQL);
  const missing = expected.filter((part) => !isCovered(part, attached));
  const wanted = [...attached, ...missing].sort((a, b) => a.first - b.first);
  if (partListSql(wanted) !== partListSql(listed)) await queries.script(partListSql(wanted));
  if (missing[0]) throw missingPartError(missing[0]);
}

/** @throws Error if a listed part is not attached */
export async function requireAllParts(queries: Queries): Promise<void> {
  const [missing] = await partsIn(queries, `SELECT * FROM ledger.transfer_parts() p WHERE ${IS_MISSING_SQL}`);
  if (missing) throw missingPartError(missing);
}

/** Returns a listed part that still exists as a table, but is not attached. */
export async function findDetachedPart(queries: Queries): Promise<ListedPart | undefined> {
  const sql = `SELECT * FROM ledger.transfer_parts() p
                WHERE ${IS_MISSING_SQL} AND to_regclass('ledger.' || quote_ident(p.name)) IS NOT NULL`;
  return (await partsIn(queries, sql))[0];
}

function isCovered({ first, end }: ListedPart, attached: readonly ListedPart[]): boolean {
  return attached.reduce((next, part) => (part.first <= next ? Math.max(next, part.end) : next), first) >= end;
}

function missingPartError({ name, first, end }: ListedPart): Error {
  return new Error(
    `The part ${name} of the history, FROM (${first}) TO (${end}), was detached or dropped. ` +
      'Attach it again, or run "ledger-node rebuild-projection". See "A missing part" in docs/postgres.md.',
  );
}
