/** Compares the checkpoint with the log batch that it refers to. */
import { type LastBatch } from './log';
import { bytesText, timeText } from './text';
import { type Queries } from '../database';
import { type Differences } from './differences';

/**
 * Reports any difference between the checkpoint and the last batch.
 * @param last undefined if the log had no batch
 */
export async function compareCheckpoint(
  queries: Queries,
  group: number,
  last: LastBatch | undefined,
  differences: Differences,
): Promise<void> {
  if (last === undefined) return;
  const expected = {
    log_offset: String(last.lastOffset),
    batch_hash: bytesText(last.hash),
    batch_time: timeText(last.time),
  };
  const { rows } = await queries.query(
    `SELECT ${Object.keys(expected).join(', ')} FROM ledger.checkpoint WHERE partition = $1::text::integer`,
    [String(group)],
  );
  for (const [column, value] of Object.entries(expected)) {
    const storedValue = rows[0]?.[column] ?? null;
    if (storedValue === value) continue;
    differences.add(
      `The checkpoint at entry ${last.index} has ${column} ${storedValue ?? 'null'} in the rows; the log has ${value}.`,
    );
  }
}
