import { settleWrites } from '../errors/settle-writes';
import { PACKED_ROW_BYTES } from '../ledger/codecs/packed-rows';
import { type Command } from '../ledger/commands/commands';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { encodeRows } from '../log/chunk';
import { unusedElsewhere } from './direct-write';
import { type WantedId } from './id-claims';
import { type Outcome } from './ledger';
import {
  copyRowsForPartition,
  homeOfRow,
  placeOutcomes,
  rowId,
  splitRows,
  transferAt,
  writeOutcome,
} from './packed-rows';
import { type RoutedWriter } from './routed-writer';
import { mustRepeat } from './write-request';

/**
 * Writes packed rows to several partitions, and resolves to their outcome rows. Rows whose accounts and id all belong
 * to one partition stay packed, and the other rows are converted to commands.
 * @param writeCommands writes those commands. `isPostponed` says that their partition has already failed to decide them
 */
export async function writePackedRows(
  rows: Buffer,
  writer: RoutedWriter,
  writeCommands: (commands: readonly Command[], isPostponed: boolean) => Promise<readonly Outcome[]>,
): Promise<Buffer> {
  const { partitions, pathCounts } = writer.routing;
  await writer.prepare();
  const { localRows, crossPartitionRows } = splitRows(rows, partitions.count);
  const outcomes = Buffer.alloc((rows.length / PACKED_ROW_BYTES) * OUTCOME_ROW_BYTES);
  const unpack = async (rowIndexes: readonly number[], isPostponed: boolean): Promise<void> => {
    if (rowIndexes.length === 0) return;
    const commands = rowIndexes.map((rowIndex) => transferAt(rows, rowIndex));
    const written = await writeCommands(commands, isPostponed);
    rowIndexes.forEach((rowIndex, i) => writeOutcome(outcomes, rowIndex, written[i] as Outcome));
  };
  const writePacked = async (partitionRowIndexes: readonly number[], partition: number): Promise<void> => {
    const isAtHome = (rowIndex: number): boolean => homeOfRow(rows, rowIndex, partitions.count) === partition;
    // An id that is at home needs no claim, and an object for each such row would cost more than applying the row.
    const checkedRows = partitions.hasOnlyClaimedIds
      ? partitionRowIndexes.filter((rowIndex) => !isAtHome(rowIndex))
      : partitionRowIndexes;
    const ids = checkedRows.map((rowIndex): WantedId => ({
      id: rowId(rows, rowIndex),
      isTransaction: false,
      partition,
    }));
    const freeIds = new Set(await unusedElsewhere(ids, writer));
    const denials = await writer.claim([...freeIds]);
    for (const wanted of denials) freeIds.delete(wanted);
    const deniedRows = new Set(checkedRows.filter((_, i) => !freeIds.has(ids[i] as WantedId)));
    const rowIndexes = partitionRowIndexes.filter((rowIndex) => !deniedRows.has(rowIndex));
    if (rowIndexes.length > 0) {
      const chunk = encodeRows(copyRowsForPartition(rows, rowIndexes, partition));
      const committed = await writer.commit(partition, chunk, rowIndexes.length);
      placeOutcomes({ partition, rowIndexes }, committed.outcomes, outcomes);
    }
    const resubmitted: number[] = [];
    for (const rowIndex of partitionRowIndexes) {
      if (deniedRows.has(rowIndex) || mustRepeat(outcomes[rowIndex * OUTCOME_ROW_BYTES])) resubmitted.push(rowIndex);
      else if (isAtHome(rowIndex)) pathCounts.local++;
      else pathCounts.claimed++;
    }
    await unpack(resubmitted, true);
  };
  await settleWrites([...localRows.map(writePacked), unpack(crossPartitionRows, false)]);
  return outcomes;
}
