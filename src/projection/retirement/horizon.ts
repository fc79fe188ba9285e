/** How far the history of a partition has been retired. */
import { type Queries, type TextRow } from '../database';
import { microsSql } from '../history/sql-fragments';

export interface Horizon {
  /** The history before this time is retired. It is in microseconds since the Unix epoch, and 0 if nothing is. */
  readonly before: number;
  /** All rows from this offset on exist, and so does the balance of every account just before it. */
  readonly firstOffset: number;
  /** The ends of the retired periods, at which the balances can still be read. The last one is `before`. */
  readonly closes: readonly number[];
  /** Whether the retired rows have been removed. */
  readonly isSwept: boolean;
}

export const RETIRED_ADVICE =
  'Ask about a later time. Older history is in the log or its archive, from which a node without --history-retention ' +
  'fills an empty database. See "Retire closed periods" in docs/postgres.md.';

export const NOTHING_RETIRED: Horizon = { before: 0, firstOffset: 0, closes: [], isSwept: true };

export const RETIRED_BEFORE_SQL = `coalesce(${microsSql('ledger.retired_before()')}, '0')`;

export const HORIZON_SQL = `
SELECT ${RETIRED_BEFORE_SQL} AS before, ledger.first_kept_offset()::text AS first_offset,
       (ledger.swept_before() IS NOT DISTINCT FROM ledger.retired_before())::text AS is_swept,
       (SELECT string_agg(${microsSql('c.before')}, ',' ORDER BY c.before) FROM ledger.retired_closes() c) AS closes`;

/** Converts the row of {@link HORIZON_SQL}. */
export function horizonIn(row: TextRow | undefined): Horizon {
  if (!row) throw new Error('The query for the retired history returned no row; expected one.');
  return {
    before: Number(row['before']),
    firstOffset: Number(row['first_offset']),
    closes: row['closes']?.split(',').map(Number) ?? [],
    isSwept: row['is_swept'] === 'true',
  };
}

/** Also works in the schema of an older release. */
export async function readHorizon(queries: Queries): Promise<Horizon> {
  const { affected } = await queries.query(`SELECT WHERE to_regproc('ledger.retired_before') IS NOT NULL`);
  return affected === 0 ? NOTHING_RETIRED : horizonIn((await queries.query(HORIZON_SQL)).rows[0]);
}

/** Returns a time in UTC, with a fraction only if it has one. */
export function horizonText(micros: number): string {
  const fraction = micros % 1_000_000 === 0 ? '' : `.${String(micros % 1_000_000).padStart(6, '0')}`;
  return `${new Date(Math.floor(micros / 1000)).toISOString().slice(0, 19)}${fraction}Z`;
}
