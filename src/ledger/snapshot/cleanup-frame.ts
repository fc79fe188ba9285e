/** The snapshot frame that says what has moved to note rows, and what is left to migrate. */
import { messageCodec, safeUint, texts } from '../codecs/message-codec';
import type { Tables } from '../tables/tables';
import { SnapshotFormatError } from './snapshot-format';

const CODEC = messageCodec({
  noteRows: safeUint(1),
  holds: safeUint(2),
  transactions: safeUint(3),
  newestIds: texts(4),
  rowsLeft: safeUint(5),
  holdBlocksLeft: safeUint(6),
  fixedArenaBytes: safeUint(7),
});

/** The result is empty under older rules, so that their states keep their hashes. */
export function encodeCleanup({ cleanup, holds, noteRows, transactions }: Tables): Buffer {
  const { rowsLeft, holdBlocksLeft, fixedArenaBytes } = cleanup;
  return CODEC.encode({
    noteRows: noteRows.count,
    holds: holds.storedCount,
    transactions: transactions.storedCount,
    newestIds: transactions.newestIds,
    rowsLeft,
    holdBlocksLeft,
    fixedArenaBytes,
  });
}

export function restoreCleanup(tables: Tables, body: Buffer): void {
  const stored = CODEC.decode(body);
  if (stored === undefined) throw new SnapshotFormatError('The counts of the note rows in the snapshot are malformed.');
  const { noteRows, holds, transactions, newestIds, ...cleanup } = stored;
  tables.noteRows.count = noteRows;
  tables.holds.storedCount = holds;
  tables.transactions.storedCount = transactions;
  tables.transactions.newestIds = [...newestIds];
  Object.assign(tables.cleanup, cleanup);
}
