/** Changes the horizon. Reads obey it at once, and the rows before it are removed afterwards. */
import { type Queries, type Transaction } from '../database';
import { timestampOfSql } from '../history/sql-fragments';
import {
  CLOSE_MARGIN_SQL,
  constantSql,
  KEPT_PART_PREFIX,
  NOTHING_RETIRED_SQL,
  retiredClosesSql,
} from '../schema/migrations/retired-history';
import { REQUIRED_SCHEMA_VERSION } from '../schema/migrate';
import { attachedParts } from '../rows/part-list';
import { horizonText } from './horizon';

/** The migration that a program must know to use a database with retired history. */
const RETIREMENT_MIGRATION = 'retired history';

/** @param closes the ends of the periods to retire, in ascending order; all are later than the current horizon */
export async function moveHorizon(
  transaction: Transaction,
  partition: number,
  closes: readonly number[],
): Promise<void> {
  const before = `'${horizonText(closes.at(-1)!)}'`;
  const { rows } = await transaction.query(`
    WITH closes AS (
      SELECT * FROM ledger.retired_closes()
      UNION ALL
      SELECT moment, ledger.offset_at(moment - ${CLOSE_MARGIN_SQL}, ${partition}) + 1, ledger.offset_at(moment, ${partition})
        FROM unnest('{${closes.join()}}'::bigint[]) micros, LATERAL (SELECT ${timestampOfSql('micros')}) m (moment))
    SELECT array_agg(to_json(before) #>> '{}' ORDER BY before)::text AS times,
           array_agg(first_offset ORDER BY before)::text AS firsts, array_agg(last_offset ORDER BY before)::text AS lasts,
           greatest(ledger.first_kept_offset(), least(max(first_offset), ${firstShiftedSql(partition, before)}))::text AS first_kept
      FROM closes`);
  const columns = ['times', 'firsts', 'lasts', 'first_kept'].map((name) => rows[0]?.[name] ?? '');
  await transaction.script(`
    ${constantSql('retired_before', before)}
    ${constantSql('first_kept_offset', columns[3]!)}
    ${retiredClosesSql(columns)}
    INSERT INTO ledger.migrations SELECT * FROM ledger.compatible_migrations WHERE name = '${RETIREMENT_MIGRATION}'
        ON CONFLICT DO NOTHING`);
}

/** A record can have a time from the horizon on, although its batch is earlier. That whole batch is kept. */
function firstShiftedSql(partition: number, before: string): string {
  return `(SELECT min(b.first_offset) FROM ledger.shifted_across(${before}) s, ledger.batches b
            WHERE b.partition = ${partition} AND b.time = s.batch_time)`;
}

export function markSwept(queries: Queries, before: number): Promise<void> {
  return queries.script(constantSql('swept_before', `'${horizonText(before)}'`));
}

/** Call this in a transaction that goes on to restore all rows. Older releases can then use the database again. */
export async function removeHorizon(transaction: Transaction): Promise<void> {
  for (const { name } of await attachedParts(transaction))
    if (name.startsWith(KEPT_PART_PREFIX)) await transaction.script(`DROP TABLE ledger.${name}`);
  await transaction.script(`${NOTHING_RETIRED_SQL}
    DELETE FROM ledger.migrations WHERE version > ${REQUIRED_SCHEMA_VERSION} AND name = '${RETIREMENT_MIGRATION}'`);
}
