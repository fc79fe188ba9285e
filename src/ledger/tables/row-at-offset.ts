import { type TransferTable } from './transfer-table';

/** Returns the row of the transfer that the record at this offset has stored, or -1. It may read spilled rows. */
export function findRowAtOffset(transfers: TransferTable, offset: number): number {
  for (let low = transfers.origin, high = transfers.count; ;) {
    const row = centralTransfer(transfers, low, high);
    if (row < 0 || transfers.offset(row) === offset) return row;
    if (transfers.offset(row) < offset) low = row + 1;
    else high = row;
  }
}

/** Returns the row of the first transfer from this offset on, or the number of rows. It may read spilled rows. */
export function firstRowFromOffset(transfers: TransferTable, offset: number): number {
  for (let low = transfers.origin, high = transfers.count; ;) {
    const row = centralTransfer(transfers, low, high);
    if (row < 0) return high;
    if (transfers.offset(row) < offset) low = row + 1;
    else high = row;
  }
}

/** Notes and claims have no offset and can fill long ranges, so the search tries rows at ever smaller distances. */
function centralTransfer(transfers: TransferTable, low: number, high: number): number {
  for (let step = 2 ** Math.floor(Math.log2(high - low)); step >= 1; step /= 2)
    for (let row = low + step - 1; row < high; row += 2 * step) if (transfers.offset(row) >= 0) return row;
  return -1;
}
