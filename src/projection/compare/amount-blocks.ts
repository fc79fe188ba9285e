import { type Queries } from '../database';
import { blockRowsSql, BLOCKS_END_SQL, OFFSETS_PER_BLOCK } from '../schema/migrations/amount-blocks';
import { type Differences } from './differences';
import { readHorizon } from '../retirement/horizon';

const OFFSETS_PER_STATEMENT = 256 * OFFSETS_PER_BLOCK;

/** Checks that the index of amounts has every transfer, so that no list omits one. */
export async function compareAmountBlocks(queries: Queries, group: number, differences: Differences): Promise<void> {
  const end = Number((await queries.query(`SELECT ${BLOCKS_END_SQL}::text AS "end"`)).rows[0]?.['end']);
  const firstBlock = Math.ceil((await readHorizon(queries)).firstOffset / OFFSETS_PER_BLOCK);
  for (let from = firstBlock * OFFSETS_PER_BLOCK; from < end; from += OFFSETS_PER_STATEMENT) {
    const to = Math.min(from + OFFSETS_PER_STATEMENT, end);
    const { rows } = await queries.query(`
      SELECT DISTINCT first_offset::text FROM (${blockRowsSql(group, `${from}::bigint`, String(to))}
      EXCEPT SELECT * FROM ledger.amount_blocks WHERE first_offset BETWEEN ${from} AND ${to}) missing`);
    for (const row of rows)
      differences.add(`The amounts of the block at offset ${row['first_offset']} differ from its transfers.`);
  }
}
