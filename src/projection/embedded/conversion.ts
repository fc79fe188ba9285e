/**
 * Converts a folder of the older Postgres to the current one. The folder may have the only copy of a history, so the
 * objects and rows are copied into a new database beside it. That one is closed, opened again and audited, and only then
 * takes the place of the old one, which is kept. The rows move in pieces, so memory does not depend on their number.
 */
import { existsSync } from 'node:fs';
import { rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { yieldToEventLoop } from '../../platform/waiting';
import { dropPreparedSchema } from '../schema/prepared-schema';
import { DEFINITIONS_SQL, INVENTORY_SQL, TABLE_SHAPE_SQL, TABLES_SQL } from './catalog-queries';
import { EmbeddedDatabase } from './embedded-database';
import { BEFORE_CONVERSION_FOLDER, CONVERSION_FOLDER, EmbeddedFolder } from './embedded-folder';
import { listingOf } from './undo-file';

/** A piece has at most this many pages of 8 KiB. It has fewer if long values, which lie elsewhere, make it too large. */
const PIECE_PAGES = 256;
const PIECE_BYTES = 8 << 20;
const MIB = 2 ** 20;

export interface ConversionOptions {
  /** The conversion gives up before the disk has less room than this. */
  readonly reserveBytes: number;
  readonly signal: AbortSignal;
}

/** The number of a table's rows and the sum of their hashes, which does not depend on their order. */
interface RowsDigest {
  readonly count: bigint;
  readonly hashSum: bigint;
}

/** Rejects with the reason if it cannot convert the folder, which can be opened afterwards in any case. */
export async function convertFolder(dir: string, options: ConversionOptions): Promise<void> {
  const [draft, kept] = [join(dir, CONVERSION_FOLDER), join(dir, BEFORE_CONVERSION_FOLDER)];
  if (existsSync(kept)) throw new Error(`an earlier conversion has left ${kept}. Move or delete it`);
  await withDatabase(dir, async (old) => {
    try {
      const oldBytes = listingOf(join(dir, 'data')).reduce((sum, [, size]) => sum + (size ?? 0), 0);
      // Until the new database is closed, its undo file and its write-ahead log need room too.
      await requireRoom(dir, 2 * oldBytes + options.reserveBytes);
      const betweenPieces = async (): Promise<void> => {
        // Heartbeats and the node's request to stop get their turn.
        await yieldToEventLoop();
        if (options.signal.aborted) throw new Error('the node has stopped');
        await requireRoom(dir, options.reserveBytes);
      };
      const digests = await withDatabase(draft, async (target) => {
        await copyObjects(old, target, betweenPieces);
        await auditObjects(old, target);
        return copyRows(old, target, betweenPieces);
      });
      await withDatabase(draft, (target) => auditRows(digests, target, betweenPieces));
    } catch (error) {
      // The old database may need this room to close.
      await rm(draft, { recursive: true, force: true });
      throw error;
    }
  });
  await EmbeddedFolder.adoptConversion(dir);
}

async function withDatabase<T>(dir: string, work: (database: EmbeddedDatabase) => Promise<T>): Promise<T> {
  const database = await EmbeddedDatabase.open(dir);
  return work(database).finally(() => database.close());
}

async function requireRoom(dir: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(dir);
  const missing = bytes - bavail * bsize;
  if (missing > 0) throw new Error(`the disk is too full. Free at least ${Math.ceil(missing / MIB)} MiB`);
}

async function textsOf(database: EmbeddedDatabase, sql: string): Promise<string[]> {
  return (await database.table(sql)).rows.map(([text]) => text!);
}

/**
 * Creates the indexes before the rows arrive, because building one afterwards could outlast the heartbeat of the process.
 * A statement that needs a later one is repeated after the others.
 */
async function copyObjects(old: EmbeddedDatabase, target: EmbeddedDatabase, pause: () => Promise<void>): Promise<void> {
  await dropPreparedSchema(target);
  // The second setting lets the rows of tables with foreign keys arrive in any order.
  await target.script('SET check_function_bodies = off; SET session_replication_role = replica');
  for (let statements = await textsOf(old, DEFINITIONS_SQL); statements.length > 0;) {
    const failures: { readonly sql: string; readonly error: unknown }[] = [];
    for (const sql of statements) {
      await pause();
      await target.script(sql).catch((error: unknown) => failures.push({ sql, error }));
    }
    if (failures.length === statements.length) throw failures[0]!.error;
    statements = failures.map(({ sql }) => sql);
  }
}

async function auditObjects(old: EmbeddedDatabase, target: EmbeddedDatabase): Promise<void> {
  const [wanted, found] = [await textsOf(old, INVENTORY_SQL), await textsOf(target, INVENTORY_SQL)];
  const [missing] = new Set(wanted).difference(new Set(found));
  if (missing !== undefined) throw new Error(`the new database would lack the ${missing}. Remove it from the old one`);
}

async function copyRows(
  old: EmbeddedDatabase,
  target: EmbeddedDatabase,
  pause: () => Promise<void>,
): Promise<Map<string, RowsDigest>> {
  const digests = new Map<string, RowsDigest>();
  for (const table of await textsOf(old, TABLES_SQL)) {
    const digest = await scanTable(old, table, async (query) => {
      await pause();
      const rows = await old.exportRows(query);
      if (rows) await target.importRows(table, rows);
    });
    digests.set(table, digest);
    await target.script(`ANALYZE ${table}`);
  }
  return digests;
}

async function auditRows(
  digests: ReadonlyMap<string, RowsDigest>,
  target: EmbeddedDatabase,
  pause: () => Promise<void>,
): Promise<void> {
  for (const [table, wanted] of digests) {
    const { count, hashSum } = await scanTable(target, table, pause);
    if (count === wanted.count && hashSum === wanted.hashSum) continue;
    throw new Error(`the ${count} new rows of ${table} differ from the ${wanted.count} old ones. Check the disk`);
  }
}

/** Calls `visit` with a query for each piece of the table. */
async function scanTable(
  database: EmbeddedDatabase,
  table: string,
  visit: (query: string) => Promise<void>,
): Promise<RowsDigest> {
  const [pages, columns] = (await database.table(TABLE_SHAPE_SQL, [table])).rows[0]!;
  let [count, hashSum] = [0n, 0n];
  for (let first = 0, length = PIECE_PAGES; first < Number(pages);) {
    const source = `FROM ONLY ${table} WHERE ctid >= '(${first},0)' AND ctid < '(${first + length},0)'`;
    const piece = await database.table(`
      SELECT count(*), coalesce(sum(hashtextextended(line, 0)), 0), coalesce(sum(octet_length(line)), 0)
        FROM (SELECT ROW(piece.*)::text COLLATE "C" AS line FROM (SELECT * ${source}) piece OFFSET 0) lines`);
    const [pieceCount, pieceSum, bytes] = piece.rows[0]!.map((value) => BigInt(value!));
    if (bytes! > PIECE_BYTES && length > 1) {
      length /= 2;
      continue;
    }
    await visit(`SELECT ${columns ?? ''} ${source}`);
    [count, hashSum, first] = [count + pieceCount!, hashSum + pieceSum!, first + length];
    if (bytes! < PIECE_BYTES / 2) length = Math.min(PIECE_PAGES, 2 * length);
  }
  return { count, hashSum };
}
