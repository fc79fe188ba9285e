/**
 * `ledger.transfers` is a Postgres partitioned table, split by offset. Its pieces are called parts here, to distinguish
 * them from ledger partitions. Each part has its own indexes, so the cost of inserting a row doesn't grow with the
 * history. Also, a bulk-loaded part can be indexed afterwards by sorting, which costs a fifth as much as indexing row
 * by row.
 */
import { type Database, FULL_SCAN_TIMEOUT_MS, type Queries, type Transaction } from '../database';
import { AMOUNT_SQL, approximateSql } from '../schema/migrations/amount-blocks';
import { PART_IDENTITY_SQL } from '../schema/replication';
import { protectCopySql } from '../schema/row-copies';
import { addToPartList, attachedParts } from './part-list';

/** Number of offsets in the first parts. Smaller parts make queries slower, and larger parts make writes slower. */
const OFFSETS_PER_PART = 2 ** 21;
/** A new part has up to this fraction of the offsets that are not retired, so a query has to plan and lock few parts. */
const GROWTH_FRACTION = 1 / 16;
/** The embedded Postgres sends no heartbeat while it builds an index. */
const MAX_OFFSETS_PER_PART = { LOGGED: 2 ** 32, UNLOGGED: 2 ** 24 };

/** Partial indexes that cover few rows, and therefore cost little to maintain while a part is being loaded. */
const SMALL_INDEXES_SQL = `
CREATE INDEX %_debit_effective ON ledger.% (debit_account, effective_time, log_offset) WHERE effective_time IS NOT NULL;
CREATE INDEX %_credit_effective ON ledger.% (credit_account, effective_time, log_offset) WHERE effective_time IS NOT NULL;
CREATE INDEX %_effective ON ledger.% (effective_time, log_offset) WHERE effective_time IS NOT NULL;
CREATE INDEX %_refers_to ON ledger.% (refers_to, log_offset) WHERE refers_to IS NOT NULL;
`;
/**
 * The conditions of the partial indexes. These indexes let a list query find rare transfers without reading all other
 * transfers.
 */
export const IS_REFUSED_SQL = `result <> 'ok'`;
export const IS_REFUSED_BY_NAME_SQL = `unknown_credit IS NOT NULL AND ${IS_REFUSED_SQL}`;
export const IS_NOT_PLAIN_SQL = `kind NOT IN ('plain', 'arrival_plain', 'crossing')`;
/**
 * With statistics from before the first dated transfer, all indexes of such transfers look equally cheap. This form of
 * the condition matches only one of them.
 */
export const IS_DATED_SQL = 'num_nonnulls(effective_time) = 1';
export const APPROXIMATE_AMOUNT_SQL = approximateSql(AMOUNT_SQL.replaceAll(/\bt\./g, ''));

/** The condition for the rows in a list of all transfers that name an account which this partition lacks. */
export function hasAbsentAccountSql(side: 'debit' | 'credit'): string {
  return `unknown_${side} IS NOT NULL AND kind <> 'crossing' AND NOT starts_with(kind, 'arrival_')`;
}

/** That account as `LEDGER/NAME`. After a refusal its ledger is unknown, which gives `/NAME`. */
export function absentPathSql(side: 'debit' | 'credit'): string {
  return `((CASE WHEN result = 'ok' THEN ledger ELSE '' END) || '/' || unknown_${side})`;
}

/** Every search by label reads the index's whole list of pending entries, so it is far shorter than the default of 4 MB. */
export const PENDING_LIST_KB = 128;

/**
 * The large indexes, keyed by name suffix. They are built after a bulk load, or later if a part lacks them. The account
 * indexes also serve balance lookups: the balance at an offset is stored in the account's last row up to that offset.
 */
const LARGE_INDEXES = {
  id: '(id)',
  debit: '(debit_account, log_offset)',
  credit: '(credit_account, log_offset)',
  // Without the offset in the key, Postgres stores the id of a transaction only once.
  group: '(group_id) WHERE group_id IS NOT NULL',
  labels: `USING gin (labels jsonb_path_ops) WITH (gin_pending_list_limit = ${PENDING_LIST_KB}) WHERE labels IS NOT NULL`,
  time: 'USING brin (time)',
  refused: `(partition, log_offset) WHERE ${IS_REFUSED_SQL}`,
  refused_payee: `(unknown_credit, log_offset) WHERE ${IS_REFUSED_BY_NAME_SQL}`,
  not_plain: `(partition, log_offset) WHERE ${IS_NOT_PLAIN_SQL}`,
  forced: '(log_offset) WHERE force IS TRUE',
  absent_debit: `(${absentPathSql('debit')}) WHERE ${hasAbsentAccountSql('debit')}`,
  absent_credit: `(${absentPathSql('credit')}) WHERE ${hasAbsentAccountSql('credit')}`,
  dated_amount: `(coalesce(ledger, ''), (${APPROXIMATE_AMOUNT_SQL})) WHERE ${IS_DATED_SQL}`,
} as const;
const LARGE_INDEX_ENTRIES = Object.entries(LARGE_INDEXES);

/**
 * Memory settings for building indexes. Sorting two million rows is 20% faster if the sort runs fit in the CPU cache
 * than it is with the default setting of 64 MB.
 */
const SORT_SETTINGS_SQL = `SET LOCAL maintenance_work_mem = '8MB'; SET LOCAL max_parallel_maintenance_workers = 0;`;
/** The advisory lock that is held while a part's large indexes are built. Its two keys are arbitrary constants. */
const INDEX_LOCK_SQL = `pg_advisory_xact_lock(1818517351, 1768842355)`;

/** One part of `ledger.transfers`, with the offsets from `first` up to, but not including, `end`. */
export class TransferPart {
  /**
   * @param end the planned end. A bulk-loaded part may end later, because it includes the whole batch that reaches the
   *   planned end
   */
  constructor(
    readonly first: number,
    readonly end: number,
    readonly name = `transfers_${first}`,
  ) {}

  /** Creates the table without the large indexes. The table isn't attached yet, so readers are not blocked. */
  async create(transaction: Transaction, persistence: Database['persistence']): Promise<void> {
    const unloggedKeyword = persistence === 'UNLOGGED' ? 'UNLOGGED ' : '';
    await transaction.script(`
      CREATE ${unloggedKeyword}TABLE ledger.${this.name} (LIKE ledger.transfers INCLUDING DEFAULTS INCLUDING CONSTRAINTS);
      DO $identity$ BEGIN
        EXECUTE 'ALTER TABLE ledger.${this.name} REPLICA IDENTITY ' || ${PART_IDENTITY_SQL};
      END $identity$;
      ${protectCopySql(`ledger.${this.name}`, ['ledger.transfers'])};
      ${SMALL_INDEXES_SQL.replaceAll('%', this.name)}`);
  }

  /**
   * Attaches the part to `ledger.transfers`.
   * @param end the offset after the last offset in the part
   */
  async attach(transaction: Transaction, end: number): Promise<void> {
    const { name, first } = this;
    await transaction.script(
      `ALTER TABLE ledger.transfers ATTACH PARTITION ledger.${name} FOR VALUES FROM (${first}) TO (${end})`,
    );
    await addToPartList(transaction, { name, first, end });
  }

  /** Creates the primary key and the large indexes, in the transaction that created the table. */
  async createIndexes(transaction: Transaction): Promise<void> {
    const { name } = this;
    const primaryKeySql = `ALTER TABLE ledger.${name} ADD CONSTRAINT ${name}_pkey PRIMARY KEY (partition, log_offset)`;
    await transaction.script(`${SORT_SETTINGS_SQL} ${primaryKeySql}`, FULL_SCAN_TIMEOUT_MS);
    for (const [suffix, columns] of LARGE_INDEX_ENTRIES)
      await transaction.script(largeIndexSql(name, suffix, columns), FULL_SCAN_TIMEOUT_MS);
  }
}

/**
 * Creates the missing large indexes and primary key of a part that is no longer written to. Each is created in a
 * separate transaction, so that readers are not blocked. Two sessions may safely do this at the same time.
 */
export async function createMissingIndexes(database: Database, part: string): Promise<void> {
  const primaryKeySql = `CREATE UNIQUE INDEX IF NOT EXISTS ${part}_pkey ON ledger.${part} (partition, log_offset);`;
  for (const index of [
    `${SORT_SETTINGS_SQL} ${primaryKeySql}`,
    ...LARGE_INDEX_ENTRIES.map(([suffix, columns]) => largeIndexSql(part, suffix, columns)),
  ]) {
    await database.transaction((transaction) =>
      transaction.script(`SELECT ${INDEX_LOCK_SQL}; ${index}`, FULL_SCAN_TIMEOUT_MS),
    );
  }
  await database.transaction((transaction) => transaction.script(addPrimaryKeySql(part)));
}

/**
 * Returns SQL that promotes the unique index to the primary key. This is quick but needs an exclusive lock. While the
 * statement waits for a reader, later readers queue behind the statement. The statement therefore has a short timeout,
 * and the next session retries.
 */
function addPrimaryKeySql(part: string): string {
  return `
    SELECT ${INDEX_LOCK_SQL};
    SET LOCAL lock_timeout = '500ms';
    DO $declare$ BEGIN
      IF NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = 'ledger.${part}'::regclass AND contype = 'p') THEN
        ALTER TABLE ledger.${part} ADD CONSTRAINT ${part}_pkey PRIMARY KEY USING INDEX ${part}_pkey;
      END IF;
    EXCEPTION WHEN lock_not_available THEN
      NULL;
    END $declare$;`;
}

const INDEX_NAMES_SQL = LARGE_INDEX_ENTRIES.map(([suffix]) => `c.relname || '_${suffix}'`).join(', ');
/** Lists the parts, and says whether each has all its large indexes. */
export const PARTS_SQL = `
  SELECT c.oid, c.relname::text AS name,
         (SELECT count(*) FROM pg_class n WHERE n.relnamespace = c.relnamespace
             AND n.relname = ANY (ARRAY[${INDEX_NAMES_SQL}]::name[])) = ${LARGE_INDEX_ENTRIES.length} AS is_indexed
    FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid WHERE i.inhparent = 'ledger.transfers'::regclass`;

/** Returns the parts whose indexes or primary key were incomplete when a projector stopped. */
export async function partsWithoutIndexes(queries: Queries): Promise<string[]> {
  const { rows } = await queries.query(
    `SELECT name FROM (${PARTS_SQL}) p
      WHERE NOT is_indexed OR NOT EXISTS (SELECT FROM pg_constraint k WHERE k.conrelid = p.oid AND k.contype = 'p')
      ORDER BY p.oid`,
  );
  return rows.map((row) => row['name'] ?? '');
}

/** The offsets from `first` up to, but not including, `end`. */
export interface OffsetRange {
  readonly first: number;
  readonly end: number;
}

/**
 * Creates and attaches a part for each piece of a range that no part covers.
 * @returns the new parts, which still lack their large indexes
 */
export async function coverRange(
  transaction: Transaction,
  persistence: Database['persistence'],
  range: OffsetRange,
): Promise<TransferPart[]> {
  const parts: TransferPart[] = [];
  let first = range.first;
  for (const existing of [...(await attachedParts(transaction)), { first: range.end, end: range.end }]) {
    const end = Math.min(existing.first, range.end);
    if (first < end) parts.push(new TransferPart(first, end));
    first = Math.max(first, existing.end);
  }
  for (const part of parts) {
    await part.create(transaction, persistence);
    await part.attach(transaction, part.end);
  }
  return parts;
}

export class TransferParts {
  /** The offsets before this one are retired. */
  firstKeptOffset = 0;

  /**
   * @param endOffset the first offset for which no part exists
   * @param size the number of offsets in the first parts
   * @param maxSize the number to which later parts can grow
   */
  constructor(
    private endOffset: number,
    readonly size: number,
    private readonly maxSize = size,
  ) {}

  /** @param size gives all parts this size */
  static async load(database: Database, size?: number): Promise<TransferParts> {
    const end = (await attachedParts(database)).at(-1)?.end ?? 0;
    return new TransferParts(end, size ?? OFFSETS_PER_PART, size ?? MAX_OFFSETS_PER_PART[database.persistence]);
  }

  /** The first offset for which no part exists. */
  get end(): number {
    return this.endOffset;
  }

  /** Whether a row at this offset needs a new part. */
  needsNewPart(lastOffset: number): boolean {
    return lastOffset >= this.endOffset;
  }

  /** Yields the new parts that rows in this offset range need. The caller must create their tables. */
  *allocate(firstOffset: number, lastOffset: number): Generator<TransferPart> {
    while (this.needsNewPart(lastOffset)) yield this.next(firstOffset);
  }

  /** Allocates the next part, for rows starting at `firstOffset`. */
  next(firstOffset: number): TransferPart {
    const wanted = Math.min(this.maxSize, (this.endOffset - this.firstKeptOffset) * GROWTH_FRACTION);
    let { size } = this;
    while (2 * size <= wanted) size *= 2;
    const partStartOffset = Math.floor(Math.max(this.endOffset, firstOffset) / size) * size;
    const first = Math.max(this.endOffset, partStartOffset);
    this.endOffset = partStartOffset + size;
    return new TransferPart(first, this.endOffset);
  }

  /** Extends the newest part up to `end`. Used when the part has received more rows than planned. */
  extendTo(end: number): void {
    this.endOffset = Math.max(this.endOffset, end);
  }
}

function largeIndexSql(part: string, suffix: string, columns: string): string {
  return `${SORT_SETTINGS_SQL} CREATE INDEX IF NOT EXISTS ${part}_${suffix} ON ledger.${part} ${columns};`;
}
