import { type Database } from '../database';
import { blockRowsSql, BLOCKS_END_SQL, OFFSETS_PER_BLOCK } from '../schema/amount-blocks';

/** A list reads fewer offsets than this quickly, so they are not worth a transaction. */
const MIN_OFFSETS = 4 * OFFSETS_PER_BLOCK;
/** New rows wait meanwhile, so an existing history is indexed in steps. */
const MAX_OFFSETS = 64 * OFFSETS_PER_BLOCK;

/** Extends `ledger.amount_blocks` from the committed transfers, which an older release may have written. */
export class AmountBlocks {
  private end = 0;

  constructor(
    private readonly database: Database,
    private readonly group: number,
  ) {}

  /** @param lastOffset the offset of the checkpoint */
  async extend(lastOffset: number): Promise<void> {
    if (lastOffset + 1 - this.end < MIN_OFFSETS) return;
    const { database, group } = this;
    const endSql = `least(${BLOCKS_END_SQL} + ${MAX_OFFSETS}, (SELECT log_offset + 1 FROM ledger.checkpoint WHERE partition = ${group}))`;
    // The planner expects a thousand blocks, for which it would compile the statement.
    await database.script(
      `SET LOCAL jit = off; INSERT INTO ledger.amount_blocks ${blockRowsSql(group, BLOCKS_END_SQL, endSql)}`,
    );
    this.end = Number((await database.query(`SELECT ${BLOCKS_END_SQL}::text AS "end"`)).rows[0]?.['end']);
  }
}
