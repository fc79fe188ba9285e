import { readHeader } from '../../src/log/batch';
import { compareCheckpoint } from '../../src/projection/compare/checkpoint';
import { compareDatedTotals } from '../../src/projection/compare/dated-totals';
import { Differences } from '../../src/projection/compare/differences';
import { LogComparison } from '../../src/projection/compare/log';
import { compareNameGroups } from '../../src/projection/compare/name-groups';
import { compareState } from '../../src/projection/compare/rows';
import { type Transaction } from '../../src/projection/database';
import { applyTo, type History } from './history';

/**
 * Compares the rows of partition 0 with its log, as `verify --projection` does, and returns the differences.
 * @param begin the index of the entry from whose state the comparison starts
 */
export async function compared(
  queries: Transaction,
  history: History,
  begin = 0,
  partitions = 1,
): Promise<readonly string[]> {
  const differences = new Differences();
  const state = history.stateAt(begin);
  const log = await LogComparison.open(queries, 0, state.nextOffset, differences, state.reader);
  for (const { batch } of history.batches.slice(begin)) {
    const pending = log.before(batch, readHeader(batch), state.reader);
    await log.after(pending, applyTo(state, batch), state.reader);
  }
  const reader = log.visibleState(state.reader);
  await compareCheckpoint(queries, 0, await log.end(), differences);
  await compareState(queries, 0, reader, differences, (handle) => log.lastChangeOf(handle), partitions);
  await compareDatedTotals(queries, reader, differences);
  await compareNameGroups(queries, 0, differences);
  return differences.list();
}
