import { writeOriginKey } from '../commands/origin-key';
import { IdFields, IdKind } from '../codecs/transfer-fields';
import { type TransferTable } from './transfer-table';

/**
 * Finds a transfer that came from another partition. The transfer's row stores the id as text, but is indexed by the
 * transfer's origin.
 * @param from the payer's partition
 * @param start offset of the `start_crossing` record in that partition
 * @returns the transfer's row, or -1
 */
export function findIncomingTransfer(transfers: TransferTable, from: number, start: number, id: Uint8Array): number {
  const key = new IdFields();
  key.kind = IdKind.TEXT;
  key.textLength = id.length;
  writeOriginKey(from, start, key.words);
  return transfers.find(transfers.hashOf(key.words, 0), id, key);
}
