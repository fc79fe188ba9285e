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
  type RowsPart,
  shareAccount,
  splitRows,
  transferAt,
  withFollowers,
  writeOutcome,
} from './packed-rows';
import { type RoutedWriter } from './routed-writer';
import { mustRepeat, NOT_WRITTEN_OUTCOME } from './write-request';

/**
 * Writes packed rows to several partitions, and resolves to their outcome rows. Rows whose accounts and id all belong
 * to one partition stay packed, and the other rows are converted to commands. So is a row that shares an account with an
 * earlier converted one, which it would otherwise overtake.
 * @param writeCommands writes those commands. `isPostponed` says that their partition has already failed to decide them
 */
export async function writePackedRows(
  rows: Buffer,
  writer: RoutedWriter,
  writeCommands: (commands: readonly Command[], isPostponed: boolean) => Promise<readonly Outcome[]>,
): Promise<Buffer> {
  await writer.prepare();
  const count = rows.length / PACKED_ROW_BYTES;
  const outcomes = Buffer.alloc(count * OUTCOME_ROW_BYTES);
  const unpack = async (rowIndexes: readonly number[], isPostponed: boolean): Promise<void> => {
    if (rowIndexes.length === 0) return;
    const commands = rowIndexes.map((rowIndex) => transferAt(rows, rowIndex));
    const written = await writeCommands(commands, isPostponed);
    rowIndexes.forEach((rowIndex, i) => writeOutcome(outcomes, rowIndex, written[i] as Outcome));
  };
  const { localRows, crossPartitionRows } = splitRows(rows, writer.partitions.count);
  const all = crossPartitionRows.length === 0 ? [] : new Array<undefined>(count).keys();
  const later = withFollowers(rows, all, new Set(crossPartitionRows));
  const packed = later.size === 0 ? localRows : localRows.map((own) => own.filter((rowIndex) => !later.has(rowIndex)));
  const writes = packed.map((rowIndexes, partition) =>
    writeLocalRows(rows, { partition, rowIndexes }, outcomes, writer),
  );
  if (later.size === 0 || !shareAccount(rows, [...later], packed.flat())) {
    await settleWrites([...writes.map(async (left) => unpack(await left, true)), unpack([...later], false)]);
    return outcomes;
  }
  await settleWrites(writes);
  const left = [...later, ...(await Promise.all(writes)).flat()].sort((a, b) => a - b);
  if (writer.hasTime) await unpack(left, false);
  else for (const rowIndex of left) writeOutcome(outcomes, rowIndex, NOT_WRITTEN_OUTCOME);
  return outcomes;
}

/** Commits rows of one partition as they are, and fills in their outcomes. Resolves to the rows that are left undecided. */
async function writeLocalRows(rows: Buffer, part: RowsPart, outcomes: Buffer, writer: RoutedWriter): Promise<number[]> {
  const { partitions, pathCounts } = writer.routing;
  const { partition } = part;
  const isAtHome = (rowIndex: number): boolean => homeOfRow(rows, rowIndex, partitions.count) === partition;
  // An id that is at home needs no claim, and an object for each such row would cost more than applying the row.
  const checkedRows = partitions.hasOnlyClaimedIds
    ? part.rowIndexes.filter((rowIndex) => !isAtHome(rowIndex))
    : part.rowIndexes;
  const ids = checkedRows.map((rowIndex): WantedId => ({ id: rowId(rows, rowIndex), isTransaction: false, partition }));
  const freeIds = new Set(await unusedElsewhere(ids, writer));
  const denials = await writer.claim([...freeIds]);
  for (const wanted of denials) freeIds.delete(wanted);
  const deniedRows = new Set(checkedRows.filter((_, i) => !freeIds.has(ids[i] as WantedId)));
  const heldBack = deniedRows.size === 0 ? deniedRows : withFollowers(rows, part.rowIndexes, deniedRows);
  const rowIndexes = part.rowIndexes.filter((rowIndex) => !heldBack.has(rowIndex));
  if (rowIndexes.length > 0) {
    const chunk = encodeRows(copyRowsForPartition(rows, rowIndexes, partition));
    const committed = await writer.commit(partition, chunk, rowIndexes.length);
    placeOutcomes({ partition, rowIndexes }, committed.outcomes, outcomes);
  }
  const left: number[] = [];
  for (const rowIndex of part.rowIndexes) {
    if (heldBack.has(rowIndex) || mustRepeat(outcomes[rowIndex * OUTCOME_ROW_BYTES])) left.push(rowIndex);
    else if (isAtHome(rowIndex)) pathCounts.local++;
    else pathCounts.claimed++;
  }
  return left;
}
